// The table shows the present: this street, this hand, the time that is left, and where the visitor sits.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { Street } from "razz-dealer";
import { click, follow, newTab, shows, watch, watchWithoutTime } from "./support/browser.js";
import { checkAllWindows } from "./support/fit.js";
import { eventually, test } from "./support/process.js";
import { CALM, present, Room, TIMID, WILD } from "./support/room.js";

const SCRIPT = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];

async function lacks(page: Page, selector: string, text: RegExp): Promise<void> {
  await eventually(async () => assert.doesNotMatch(await page.innerText(selector), text));
}

test("the actions of the last street and the last winner fade after three seconds, each time", async () => {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.table(), await newTab(await room.visitor("ann"))];
  await ann.emulateMedia({ reducedMotion: "reduce" });
  await watchWithoutTime(ann, tableId);
  const fades = async (selector: string, text: RegExp) => {
    await shows(ann, selector, text);
    await ann.clock.runFor(2900);
    assert.match(await ann.innerText(selector), text);
    await ann.clock.runFor(100);
    await lacks(ann, selector, text);
  };

  let hand = await room.script(tableId, SCRIPT);
  for (const number of [1, 2]) {
    while (hand.street < Street.FOURTH) hand = await room.act(hand);
    await fades("#felt", /Brought in.*Called|Called.*Brought in/s);
    hand = await room.act(await room.act(hand, WILD), CALM);
    await fades("#felt", /Bet 20/);

    await room.finish(hand, () => TIMID);
    await shows(ann, "#winners", `Hand ${number}:`);
    await ann.clock.runFor(4000);
    assert.match(await ann.innerText("#winners"), / wins /, "the result stays until the next deal");

    hand = await room.script(tableId, SCRIPT);
    await shows(ann, ".middle", `Hand ${number + 1}`);
    await fades("#winners", / wins /);
  }

  assert.match(await ann.innerText("#events"), /bets 20.* wins /s);
  await ann.reload();
  assert.equal(await ann.innerText("#winners"), "");
});

test("chips stand beside each amount, hole cards have a frame, and the clock drains", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(undefined, { timeToAct: { seconds: 3000n } });
  const ann = await newTab(await room.visitor("ann"));
  await watchWithoutTime(ann, tableId);
  const share = () =>
    ann.$eval(".drain", (it) => it.getBoundingClientRect().width / (it.closest(".plate")?.clientWidth ?? 0));

  const hand = await room.act(await room.act(await room.script(tableId, SCRIPT), WILD), WILD);
  await shows(ann, "#felt", "Raise to 40");

  // A chip stands for half of the small bet of 20.
  const chipCounts = () => ann.$$eval(".wager, .pot", (all) => all.map((it) => it.querySelectorAll("g").length));
  assert.deepEqual(await chipCounts(), [6, 2, 4]);
  const frames = await ann.$$eval(".own .card", (all) => all.map((it) => getComputedStyle(it).borderLeftWidth));
  assert.deepEqual(frames.map((width) => width !== "1px"), [true, true, false]);

  const atFirst = await share();
  assert(atFirst > 0.9, `the bar starts at ${atFirst}`);
  await eventually(async () => {
    await ann.clock.runFor(1000);
    assert((await share()) < atFirst);
  });

  await room.finish(hand);
  await ann.goto(`/hands/${hand.handId}`);
  await ann.locator("#steps a", { hasText: "raises to 40" }).click();
  await shows(ann, "#caption", "raises to 40");
  assert.deepEqual(await chipCounts(), [6, 2, 4], "the replay has the same chips");
});

test("the streets of an all-in take at most half of the pause before the next deal", async () => {
  const room = await Room.sandbox();
  const eve = await room.visitor("eve");

  for (const [seconds, streetMs] of [[3n, 375], [60n, 700]] as const) {
    const tableId = await room.table({ ann: 500, bob: 20 });
    const hand = await room.script(tableId, SCRIPT);
    const settings = { dealAfter: { seconds } };
    await room.api.updateTable({ tableId, settings, updateMask: { paths: ["deal_after"] } });
    const updates = await eve.watch(tableId);

    await room.finish(hand, () => WILD);

    await eventually(() => assert.equal(updates.find((it) => it.runout?.length === 4)?.streetMs, streetMs));
  }
});

test("a player sits out, sits in and leaves without scrolling", async () => {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.table(), await newTab(await room.visitor("ann"))];
  await room.script(tableId, SCRIPT);
  await watch(ann, tableId);

  await click(ann, "Sit out");
  await shows(ann, "#own-seat", /^Sit in\s+Leave$/);
  await checkAllWindows(ann, "own-seat");
  await click(ann, "Sit in");
  await shows(ann, "#own-seat", /^Sit out\s+Leave$/);
  await follow(ann, "Leave");

  await shows(ann, "h1", "Leave the table");
  assert.equal((await room.api.getTable({ tableId })).table?.players[0].leaving, false);
});

test("a moved player gets a link to her new table, and not to an unrelated one", async () => {
  const room = await Room.sandbox();
  const visitor = await room.visitor("ann");
  const ann = await newTab(visitor);
  const first = await room.tournament("cup");
  const settings = present((await room.api.getTable({ tableId: first })).table?.settings);
  const final = await room.table({}, { ...settings, $typeName: undefined, displayName: "Final table" });
  await watch(ann, first);
  await shows(ann, "#own-seat", /^Sit out$/);

  await room.api.leaveSeat({ tableId: first, playerId: "ann" });
  await room.api.closeTable({ tableId: first, afterHand: true });
  await shows(ann, "#actions", "Any new seat appears here");
  await room.table({ ann: 500 });
  await room.api.takeSeat({ tableId: final, playerId: "ann", buyIn: 500n });

  await shows(ann, "#actions", /You have a seat at Final table\.\s+Go to your table/);
  assert.match(await visitor.page(`/tables/${first}`), /Go to your table/);
  await checkAllWindows(ann, "moved");
  await follow(ann, "Go to your table");
  await shows(ann, "h1", "Final table");

  // With a delay for spectators, her view still shows the seat that she has left.
  const delayed = { spectatorDelay: { seconds: 600n } };
  await room.api.updateTable({ tableId: final, settings: delayed, updateMask: { paths: ["spectator_delay"] } });
  const last = await room.table({}, { ...settings, $typeName: undefined, displayName: "Last table" });
  await shows(ann, "#title", "late");
  await room.api.leaveSeat({ tableId: final, playerId: "ann" });
  await room.api.takeSeat({ tableId: last, playerId: "ann", buyIn: 500n });
  await shows(ann, "#actions", "You have a seat at Last table.");
});

test("a player who is moved away from a private table gets a link to her new one", async () => {
  const room = await Room.sandbox();
  const ann = await newTab(await room.visitor("ann"));
  const first = await room.tournament("cup");
  await room.api.updateTable({ tableId: first, settings: { guests: {} }, updateMask: { paths: ["guests"] } });
  const settings = present((await room.api.getTable({ tableId: first })).table?.settings);
  const final = await room.table({}, { ...settings, $typeName: undefined, displayName: "<b>Final</b>" });
  await room.play(first);
  await watch(ann, first);

  await room.api.leaveSeat({ tableId: first, playerId: "ann" });
  await shows(ann, "main", /Any new seat appears here\.\s+Replay Hand 1\.\s+Back to the room/);
  await room.api.takeSeat({ tableId: final, playerId: "ann", buyIn: 500n });

  await shows(ann, "#own-tables", /^You have a seat at <b>Final<\/b>\.$/);
  await follow(ann, "<b>Final</b>");
  await shows(ann, "h1", "<b>Final</b>");
});
