// The table tells a player what has happened to her, and what she can do, on every screen.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { ActionType } from "razz-dealer";
import { click, follow, newTab, shows, watch } from "./support/browser.js";
import { checkAllWindows } from "./support/fit.js";
import { eventually, test } from "./support/process.js";
import { present, Room, TIMID, WILD } from "./support/room.js";

/** Seat 1 brings in, and loses. */
const CARDS = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];
const PHONE = { width: 360, height: 640 };

test("only the tab of a table announces its turn, and the banner never replaces a table", async () => {
  const room = await Room.sandbox();
  const [kitchen, cellar] = [await room.table(), await room.table(undefined, { displayName: "Cellar" })];
  const first = await newTab(await room.visitor("ann"));
  await watch(first, kitchen);
  await room.turnOf("ann", cellar);

  const [second] = await Promise.all([first.context().waitForEvent("page"), first.click("#turns a")]);

  await shows(second, "#actions", "Your turn");
  await shows(first, "#turns", /Your turn at Cellar\s+in another tab/);
  const titles = (...tabs: Page[]) => Promise.all(tabs.map(async (tab) => (await tab.title()).split(" · ")[0]));
  await eventually(async () => assert.deepEqual(await titles(first, second), ["Friday night", "Your turn"]));
  assert(first.url().endsWith(kitchen));
  assert.equal(await first.locator("#turns [href]").count(), 0);
});

test("a player reads that her time ran out, also on a page that she opens later", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(undefined, { timeToAct: { seconds: 1n } });
  const ann = await newTab(await room.visitor("ann"));
  await watch(ann, tableId);

  const { handId } = await room.script(tableId, CARDS);
  await eventually(async () => assert((await room.hand(handId)).endTime));
  await shows(ann, "#actions", "Your time ran out.");

  await room.api.sitOut({ tableId, playerId: "ann" });
  const settings = { timeToAct: { seconds: 3000n } };
  await room.api.updateTable({ tableId, settings, updateMask: { paths: ["time_to_act"] } });
  await room.api.deposit({ playerId: "cat", amount: 500n });
  await room.api.takeSeat({ tableId, playerId: "cat", buyIn: 500n });
  await room.api.sitIn({ tableId, playerId: "bob" });
  await room.deal(tableId);
  await watch(ann, tableId);
  await click(ann, "Got it");
  await shows(ann, "#actions", "Your time ran out. You are sitting out.");
  await checkAllWindows(ann, "missed-turn");

  await click(ann, "Sit in");
  await shows(ann, "#actions", /^You are in the next hand.$/);
});

test("a player who leaves in mid-hand can stay, and a closed table says so", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table({ ann: 500, bob: 500, cat: 500 });
  const ann = await newTab(await room.visitor("ann"));
  const hand = await room.script(tableId, ["?? ?? 2s", "?? ?? Kd", "?? ?? 3s"]);
  await watch(ann, tableId);
  await follow(ann, "Leave");
  await follow(ann, "Leave the table");
  await shows(ann, "#actions", /You leave after this hand.*Stay/s);
  await checkAllWindows(ann, "leaving");

  await click(ann, "Stay");
  await shows(ann, "#own-seat", /^Sit out\s+Leave$/);
  await room.finish(await room.hand(hand.handId));
  assert.equal((await room.api.getTable({ tableId })).table?.players.length, 3);

  await room.table(undefined, { displayName: "Cellar" });
  await room.api.closeTable({ tableId, afterHand: true });
  await shows(ann, "#actions", "This table is closed. You have a seat at Cellar.");
});

test("a player whom staff remove in mid-hand reads that she leaves, and plays on", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table();
  const ann = await newTab(await room.visitor("ann"));
  await room.act(await room.script(tableId, CARDS));
  await watch(ann, tableId);
  await shows(ann, "#actions", "Waiting for the others.");

  await room.api.leaveSeat({ tableId, playerId: "ann", playOn: true });

  await shows(ann, "#actions", /^You leave after this hand.\s+Check\/fold/);
  await checkAllWindows(ann, "removed");
});

test("her turn has no link above its buttons on a phone, is close to the keyboard, and explains a loss", async () => {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.table(), await newTab(await room.visitor("ann"))];
  await room.play(tableId, () => TIMID);
  await ann.setViewportSize(PHONE);
  await watch(ann, tableId);
  await shows(ann, "#last", "Replay and verify");
  let hand = await room.act(await room.act(await room.script(tableId, CARDS)), WILD);
  await shows(ann, "#actions", /^Your turn\s+Fold\s+Call/);
  assert(await ann.locator("#last").isHidden());

  await watch(ann, tableId);
  await shows(ann, "#events", "completes");
  for (const _ of ["Fold", "Call"]) await ann.keyboard.press("Tab");
  await shows(ann, ":focus", "Call");
  await click(ann, "How to play");
  await ann.keyboard.press("Escape");
  assert(await ann.locator("#how-to-play ol").isHidden());

  while (!present(hand.turn).legalActions.some(({ action }) => action === ActionType.MUCK)) {
    hand = await room.act(hand, [ActionType.BET, ActionType.CALL]);
  }
  await shows(ann, "#actions", "You have lost.");
  await checkAllWindows(ann, "lost");
});

test("with seven pots, each winner has one sentence, and the largest win is first", async () => {
  const room = await Room.sandbox();
  const stacks = { ann: 10, bob: 15, cat: 20, dan: 25, eve: 30, fay: 35, gus: 300, hal: 300 };
  const lengthen = ([name, chips]: [string, number]) => [name === "ann" ? name : `${name}_from_berlin`, chips];
  const tableId = await room.table(Object.fromEntries(Object.entries(stacks).map(lengthen)), { rake: { none: true } });
  const script = ["2s 3s 4s 5s Ks Kh", "2h 3h 4h 7h Qs Qh", "2d 3d 4d 7d Js Jh", "2c 8s 9s Ts Kd 8h"];
  script.push("3c 8d 9h Th Qd 9d", "4c 8c 9c Td Jd Tc", "5h 5d 6s 6h Kc Qc", "5c 6c 6d 7s 7c As");
  await room.finish(await room.script(tableId, script, "Ac"), () => WILD);
  const ann = await newTab(await room.visitor("ann"));
  await ann.setViewportSize({ width: 1366, height: 768 });
  await watch(ann, tableId);

  await shows(ann, "#winners", /^Hand 1: gus_from_berlin wins 530 with .* cat_from_berlin wins 47\./);
  const wins = [...(await ann.innerText("#winners")).matchAll(/(\w+) wins (\d+)/g)];
  const amounts = wins.map(([, , amount]) => Number(amount));
  assert.equal(new Set(wins.map(([, name]) => name)).size, await ann.locator(".winner").count());
  assert.deepEqual(amounts, [...amounts].sort((one, other) => other - one));
  for (const size of [{ width: 1280, height: 600 }, { width: 1366, height: 768 }]) {
    await ann.setViewportSize(size);
    assert(await ann.$eval("#winners", (it) => it.scrollHeight <= it.clientHeight + 1), "the result is cut off");
  }
  const isOnTop = (chips: Element) => {
    const { x, y, width, height } = chips.getBoundingClientRect();
    return chips.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  };
  assert(await ann.$eval(".won .chips", isOnTop), "the winner's chips are covered");
  await checkAllWindows(ann, "seven-pots");
});
