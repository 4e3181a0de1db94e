// The whole game fits on the first screen. This is asserted from the positions of the elements.

import assert from "node:assert/strict";
import { join } from "node:path";
import { type Hand, Street } from "razz-dealer";
import { newTab, shows, type Tab, watch } from "./support/browser.js";
import { SCREENSHOTS } from "./support/inspect.js";
import { test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";

const PHONE = { width: 390, height: 664 };
const OTHERS = [[360, 640], [740, 340], [1280, 800]].map(([width, height]) => ({ width, height }));

/** Runs in the page. */
function faultsOfLayout(): string[] {
  const faults: string[] = [];
  const check = (selector: string, fault: string, isGood: (box: DOMRect, element: Element) => boolean) => {
    for (const element of document.querySelectorAll(selector)) {
      if (isGood(element.getBoundingClientRect(), element)) continue;
      faults.push(`${element.className} "${element.textContent?.slice(0, 20)}" ${fault}`);
    }
  };
  const reaches = (one: DOMRect, other: DOMRect) => one.right > other.left + 1 && one.bottom > other.top + 1;
  const overlap = (one: DOMRect, other: DOMRect) => reaches(one, other) && reaches(other, one);
  const blocks = "nav, h1, .level, .plate, .cards, .free, .middle > *, .moves > :not(input)";
  const needed = "nav a, .level, #felt :is(.card, .name, .id, .stack, .wager, .acts, .pot), .moves > :not(input)";
  check("html", "scrolls", (_, it) => scrollY === 0 && it.scrollWidth <= innerWidth);
  check(needed, "is outside", (it) => it.x >= 0 && it.y >= 0 && it.right <= innerWidth && it.bottom <= innerHeight);
  check(needed, "is covered", ({ x, y, width, height }, it) =>
    [0.2, 0.5, 0.8].every((part) => it.contains(document.elementFromPoint(x + width * part, y + height * part))),
  );
  const boxes = [...document.querySelectorAll(blocks)].map((it) => it.getBoundingClientRect());
  check(blocks, "overlaps", (box) => boxes.filter((other) => overlap(box, other)).length <= 1);
  check(".plate > div, .moves > :not(input)", "overflows", (_, it) => it.scrollWidth <= it.clientWidth + 1);
  check("#felt .card", "is small", (box) => box.width >= 26);
  check("#felt .card", "has small print", (_, it) => Number.parseFloat(getComputedStyle(it).fontSize) >= 15);
  check(".moves > :not(input), button.free", "is small", (box) => box.width >= 44 && box.height >= 44);
  return faults;
}

/** Gives the place of the bar on the phone. */
async function measure(tab: Tab, name: string, others: typeof OTHERS): Promise<string> {
  for (const size of [...others, PHONE]) {
    await tab.setViewportSize(size);
    tab.faults.push(...(await tab.evaluate(faultsOfLayout)).map((fault) => `${name} at ${size.width}: ${fault}`));
    if (SCREENSHOTS) await tab.screenshot({ path: join(SCREENSHOTS, `${name}-${size.width}.png`), caret: "initial" });
  }
  return tab.evaluate(() => JSON.stringify(document.querySelector("#bar")?.getBoundingClientRect()));
}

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
  const room = await Room.open({ builtIn: true });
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
  await room.deal(tableId);
  await room.api.pauseTournament({ tableId, reason: "dinner" });
  // Neither the notice of a form nor that of the pause may push the table down.
  await watch(tab, `${tableId}?done=seat`);
  bars.add(await measure(tab, "tournament", OTHERS.slice(0, 2)));
  assert.equal(bars.size, 1, `the bar moves: ${[...bars]}`);
});
