// The whole game fits on the first screen.

import assert from "node:assert/strict";
import { type Hand, Street } from "razz-dealer";
import { newTab, shows, watch } from "./support/browser.js";
import { measure, OTHERS } from "./support/fit.js";
import { test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";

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

test("2 to 8 players with long names fit on a phone, on seventh street and at the showdown", async () => {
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
    bars.add(await measure(tab, `${name}-seventh`, others));
    await room.finish(hand);
    await shows(tab, "#felt", "Wins");
    bars.add(await measure(tab, `${name}-showdown`, others));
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
  bars.add(await measure(tab, "tournament", OTHERS.slice(0, 2)));
  assert.equal(bars.size, 1, `the bar moves: ${[...bars]}`);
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
