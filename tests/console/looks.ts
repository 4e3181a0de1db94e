// Each page, empty and full. The demo has the pages that need many hands.

import assert from "node:assert/strict";
import { Street } from "razz-dealer";
import { click, download, expectFault, follow, newTab, shows, submit, type Tab, watch } from "./support/browser.js";
import { type Values, Visitor } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";

async function tour(tab: Tab, state: string, pages: Values): Promise<void> {
  for (const [name, path] of Object.entries(pages)) {
    await tab.goto(path);
    await inspect(tab, `${name}-${state}`);
  }
}

test("the pages of a full room pass axe, are small, and fit a phone", async () => {
  const room = await Room.open();
  const stacks = { ann: 900, bob: 900, cat: 30, dan: 70, eve: 900, fay: 900, gus: 1_250_000, ["W".repeat(64)]: 900 };
  const past = await room.table(stacks, { displayName: "W".repeat(100) });
  const { handId } = await room.play(past, () => WILD);
  const tableId = await room.table(stacks, { timeToAct: { seconds: 3000n } });
  let hand = await room.deal(tableId);
  while (hand.street < Street.SEVENTH) hand = await room.act(hand);
  hand = await room.act(hand, WILD);

  const player = await newTab(await room.visitor(present(hand.turn).playerId));
  await watch(player, tableId);
  await inspect(player, "table-full");
  const tab = await newTab(await room.visitor("owner"));
  await room.api.suspendPlayer({ playerId: "ann", reason: "W".repeat(200) });
  await tour(tab, "full", {
    "staff-records": "/staff-records",
    room: "/?wait=1",
    hands: "/hands",
    players: "/players",
    player: "/player?id=ann&wait=1",
    pair: `/pair?a=ann&b=${"W".repeat(64)}`,
    hand: `/hands/${handId}?step=999`,
  });
  const evidence = await download(tab, "Download the evidence");
  await follow(tab, "Open the deck");
  await submit(tab, { Reason: "A player has complained" }, "Open the deck");
  await inspect(tab, "deck-full");
  await tab.goto("/audit");
  await click(tab, "Run the check");
  await shows(tab, "#outcome", "No findings");
  await inspect(tab, "audit-full");

  await tab.goto("/do/withdraw");
  await submit(tab, { Player: "ann", Amount: "99999" }, "Continue");
  await inspect(tab, "form-refused");
  await submit(tab, { Amount: "1" }, "Continue");
  await shows(tab, "h1", "Is this right?");
  await inspect(tab, "form-question");
  // One function draws all forms. The first one here has every kind of field.
  const others = "create-table close-table seat add-chips remove deposit collect-rake void open-deck".split(" ");
  for (const form of ["change-table", ...(SCREENSHOTS ? others : [])]) {
    await tour(tab, form, { form: `/do/${form}?table_id=${tableId}&hand_id=${hand.handId}&player_id=ann` });
  }
  await room.table({}, { displayName: "Annex" });
  await tour(tab, "full", { search: "/search?q=ann" });
  await follow(tab, "Check a hand yourself");
  await tab.setInputFiles("#file", evidence);
  await tab.locator("#hand .card").first().waitFor();
  await inspect(tab, "verify-full");
});

test("so do the pages of an empty room", async () => {
  const room = await Room.open();
  const tab = await newTab(await room.visitor("owner"));
  await tour(tab, "empty", { room: "/?wait=1", suspicious: "/suspicious", "sign-in": "/sign-in" });
  await tab.goto("/");
  // The header has two rows, of which the second is the menu.
  for (const [width, most] of [[375, 90], [1280, 100]]) {
    await tab.setViewportSize({ width, height: 664 });
    const { height } = present(await tab.locator("header").boundingBox());
    assert(height <= most, `with all roles, the header is ${height} pixels high at ${width}`);
  }
  // These differ from the full ones only by the words for an empty list.
  const lists = { hands: "/hands", players: "/players", player: "/player?id=ann", pair: "/pair", audit: "/audit" };
  if (SCREENSHOTS) await tour(tab, "empty", { ...lists, search: "/search?q=ann" });
  await watch(tab, await room.table({}));
  await inspect(tab, "table-empty");
  await tour(tab, "empty", { verify: "/verify", "not-found": "/nowhere" });
  await expectFault(tab, /404.*\/nowhere/);
});

test("a page with faults fails its test", async () => {
  const [room, other] = [await Room.open(), await Room.open()];
  const tab = await newTab(new Visitor(room.url));
  await tab.goto(`${other.url}/sign-in`);
  await tab.evaluate(() => {
    document.body.appendChild(document.createElement("button")).style.minWidth = "500px";
    console.error("planted in the log");
    document.body.appendChild(document.createElement("script")).text = "0";
  });
  await inspect(tab, "planted");
  const faults = [/a request to/, /planted in the log/, /Content Security Policy/, /button-name/, /of 390 pixels/];
  for (const fault of faults) await expectFault(tab, fault);
});
