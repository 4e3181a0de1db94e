// The whole game fits on the first screen.

import assert from "node:assert/strict";
import { type Hand, Street } from "razz-dealer";
import { newTab, shows, watch } from "./support/browser.js";
import { checkAllWindows, measure, OTHERS } from "./support/fit.js";
import { test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";

const SMALL_LAPTOP = { width: 1280, height: 600 };
const FULL_TABLE = { ann: 900, bob: 900, cat: 900, dan: 900, eve: 900, fay: 900, gus: 900, hal: 900 };
/** Ann has the highest up card, and wins with a wheel. */
const ANN_OPENS = [
  "As 2s Ks 3s 4s 5s",
  "2h 3h 4h 5h 6h 7h",
  "2d 3d 4d 5d 6d 8d",
  "2c 3c 4c 5c 6c 9c",
  "6s 7s 8s 9s Ts Js",
  "8h 9h Th Jh Qh Ah",
  "7d 9d Td Jd Qd Ad",
  "7c 8c Tc Jc Qc Ac",
];
const COMMON_CARD = "Kh";

const playerId = (index: number) => `${index}`.padEnd(64, "W");

async function seventhStreet(room: Room, stacks: bigint[]): Promise<Hand> {
  const game = { stakes: { smallBet: 20_000n }, timeToAct: { seconds: 3000n } };
  const seatCount = stacks.length;
  const tableId = await room.table({}, { ...game, seatCount, displayName: "W".repeat(100), selfService: true });
  for (const [index, amount] of stacks.entries()) {
    await room.api.deposit({ playerId: playerId(index), amount });
    await room.api.takeSeat({ tableId, playerId: playerId(index), buyIn: amount, displayName: "W".repeat(40) });
  }
  let hand = await room.deal(tableId);
  while (hand.street < Street.SEVENTH) hand = await room.act(hand);
  while (present(hand.turn).seat === 1) hand = await room.act(hand);
  hand = await room.act(hand, WILD);
  while (present(hand.turn).seat !== 1) hand = await room.act(hand);
  return hand;
}

/**
 * Runs in the page. Only the visitor of `demo --web` is both staff and a player, and a test cannot steer its bots. This
 * gives a player's page the parts that are larger there.
 */
function copyHeaderAndButtons(staffPage: string): void {
  const source = new DOMParser().parseFromString(staffPage, "text/html");
  for (const selector of ["header", "#title .buttons"]) {
    document.querySelector(selector)?.replaceWith(source.querySelector(selector) as Element);
  }
}

test("2 to 8 players with long names fit on a phone and a laptop, on seventh street and at showdown", async () => {
  const room = await Room.sandbox();
  const tab = await newTab(await room.visitor(playerId(0)));
  const rich = (count: number) => Array.from({ length: count }, () => 12_500_000n);
  const cases = [2, 3, 4, 5, 6, 7, 8].map((count): [string, bigint[]] => [`${count}-players`, rich(count)]);
  cases.push(["side-pots", [...rich(2), 1500n, 3000n, 4500n, 6000n, 7000n, 8000n]]);
  const bars = new Set<string>();
  for (const [name, stacks] of cases) {
    const [hand, others] = [await seventhStreet(room, stacks), stacks.length >= 7 ? OTHERS : []];
    await watch(tab, hand.tableId);
    await shows(tab, "#actions", /Fold\s+Call 40,000\s+Raise to 80,000/);
    assert.equal(await tab.locator(".seat .card").count(), hand.players.flatMap((player) => player.cards).length);
    if (stacks.length === 8) await checkAllWindows(tab, `${name}-seventh`);
    bars.add(await measure(tab, `${name}-seventh`, [...OTHERS, SMALL_LAPTOP]));
    await room.finish(hand);
    await shows(tab, "#felt", "Wins");
    bars.add(await measure(tab, `${name}-showdown`, [...others, SMALL_LAPTOP]));
  }
  await watch(tab, await room.table(undefined, { selfService: true }));
  bars.add(await measure(tab, "free-seats", OTHERS));
  const tableId = await room.tournament("cup");
  for (let index = 0; index < 6; index++) {
    await room.api.deposit({ playerId: playerId(index), amount: 500n, currency: "cup" });
    await room.api.takeSeat({ tableId, playerId: playerId(index), buyIn: 500n });
  }
  // The longest name opens, for the longest reason.
  await room.script(tableId, ["2c", "3c", "4c", "Ts", "Th", "5c", "6c", "7c"].map((door) => `?? ?? ${door}`));
  await room.api.pauseTournament({ tableId, reason: "dinner" });
  // Neither the notice of a form nor that of the pause may push the table down.
  await watch(tab, `${tableId}?done=seat`);
  await checkAllWindows(tab, "tournament");
  bars.add(await measure(tab, "tournament", OTHERS.slice(0, 2)));
  assert.equal(bars.size, 1, `the bar moves: ${[...bars]}`);
});

test("a full table fits in every window below the menu and the buttons of staff", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(FULL_TABLE, { timeToAct: { seconds: 3000n } });
  const tab = await newTab(await room.visitor("ann"));
  const staffPage = await (await room.visitor("owner")).page(`/tables/${tableId}`);
  let hand = await room.script(tableId, ANN_OPENS, COMMON_CARD);

  for (const street of [Street.THIRD, Street.FIFTH, Street.SEVENTH]) {
    while (hand.street < street || present(hand.turn).playerId !== "ann") hand = await room.act(hand);
    await watch(tab, tableId);
    // The first update brings the events, and redraws the buttons that are replaced below.
    await shows(tab, "#events", /street/);
    await shows(tab, "#actions", "Your turn");
    await shows(tab, ".own [role=timer]", /\d:\d\d/);
    await tab.evaluate(copyHeaderAndButtons, staffPage);

    await checkAllWindows(tab, `staff-${Street[street].toLowerCase()}`);
    assert(await tab.locator("#title").getByText("Collect rake").isVisible(), "the buttons of staff are gone");
  }
});

test("the replay of a full table and its controls fit in every window", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(FULL_TABLE, { displayName: "W".repeat(100) });
  const { handId } = await room.finish(await room.script(tableId, ANN_OPENS, COMMON_CARD));

  for (const [visitor, step] of [["ann", 1], ["owner", 999]] as const) {
    const tab = await newTab(await room.visitor(visitor));
    await tab.goto(`/hands/${handId}?step=${step}`);

    assert.equal(await tab.locator("#frame .seat").count(), 8);
    await checkAllWindows(tab, `replay-${visitor}`);
  }
});

test("the list of events follows the game after the window has become lower", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(FULL_TABLE);
  await room.finish(await room.script(tableId, ANN_OPENS, COMMON_CARD));
  const tab = await newTab(await room.visitor("ann"));
  await watch(tab, tableId);
  await shows(tab, "#events", /street/);

  await tab.setViewportSize(SMALL_LAPTOP);

  await tab.waitForFunction(() => {
    const log = document.getElementById("events") as HTMLElement;
    return innerHeight === 600 && log.scrollTop > 0 && log.scrollHeight - log.scrollTop - log.clientHeight < 2;
  });
});

test("the longest menu and the visitor's name fit on a laptop and on a tablet", async () => {
  const room = await Room.sandbox();
  const tab = await newTab(await room.visitor("owner"));
  await tab.goto("/hands");

  for (const width of [1280, 768]) {
    await tab.setViewportSize({ width, height: 800 });

    const isCut = await tab.$$eval("nav, .who bdi", (all) => all.some((it) => it.scrollWidth > it.clientWidth));
    assert(!isCut, `the header is cut off at ${width} pixels`);
  }
});
