// Actions in advance, and taps on a button that has just changed. The tests move the page's clock.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { ActionType, HandPlayerStatus } from "razz-dealer";
import { click, newTab, shows, watch, watchWithoutTime } from "./support/browser.js";
import { eventually, test } from "./support/process.js";
import { CALM, Room, WILD } from "./support/room.js";

/** On every street, the order is bob, cat, ann. Bob has the highest card first, and the others then pair. */
const CARDS = ["Ks Kd Js Jh Jd Qc Kc", "Ah 2h Qh 3h 4h 5h 6h", "9s 9d Ts Th Td 8c 7c"];
/** Longer than the guard of a new button, and than the delay of an action in advance. */
const PAUSE_MS = 1800;

/** Bob has completed to 20, and it is cat's turn. */
async function start() {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.table({ ann: 500, bob: 500, cat: 500 }), await newTab(await room.visitor("ann"))];
  const { handId } = await room.act(await room.script(tableId, CARDS), WILD);
  await watchWithoutTime(ann, tableId);
  const posts: string[] = [];
  ann.on("request", (request) => request.method() === "POST" && posts.push(request.url()));
  const act = async (wishes = CALM) => room.act(await room.hand(handId), wishes);
  const own = async () => (await room.hand(handId)).players[0];
  return { room, tableId, handId, ann, posts, act, own };
}

async function choose(page: Page, label: string): Promise<void> {
  await shows(page, "#actions:has([data-advance])", label);
  await page.clock.runFor(700);
  await click(page, label);
  await shows(page, "[aria-pressed=true]", label);
}

/** Gives a pending action the time to be sent, and returns how many there were. */
async function takeTurn(page: Page): Promise<number> {
  await shows(page, "#actions", /Your turn|You have lost/);
  const pending = await page.locator(".chosen").count();
  await page.clock.runFor(PAUSE_MS);
  return pending;
}

test("a call and a check in advance are played after a pause, and nothing leaves the page before", async () => {
  const { room, ann, posts, act, own } = await start();
  const before = await room.state();
  await choose(ann, "Call 20");
  assert.deepEqual(await room.state(), before);
  await act();
  await shows(ann, ".chosen", "Call 20");
  assert.deepEqual(posts, []);
  await takeTurn(ann);
  await shows(ann, "#events", "ann calls 20");
  await choose(ann, "Check/fold");
  await act();
  await act();
  await takeTurn(ann);
  await shows(ann, "#events", "ann checks");
  assert.deepEqual([posts.length, await ann.locator("[aria-pressed=true]").count(), (await own()).paidIn], [2, 0, 24n]);
});

test("check/fold folds to a raise", async () => {
  const { ann, act } = await start();
  await choose(ann, "Check/fold");
  await act(WILD);
  await takeTurn(ann);
  await shows(ann, "#events", "ann folds");
});

test("check/fold does not outlive a check on another device", async () => {
  const { room, tableId, handId, ann, posts } = await start();
  await room.api.voidHand({ handId, reason: "a misdeal" });
  // On fourth street, the order is cat, ann, bob.
  let hand = await room.script(tableId, ["?? ?? Ks Qs", "?? ?? 9h Th", "?? ?? 5d 6d"]);
  for (const _ of hand.players) hand = await room.act(hand);
  await shows(ann, ".middle", "fourth street");
  await choose(ann, "Check/fold");
  hand = await room.act(hand);
  await shows(ann, ".chosen", "Check");
  hand = await room.act(hand);
  await shows(ann, "#events", "ann checks");
  await room.act(await room.act(hand, WILD));
  assert.deepEqual([await takeTurn(ann), posts], [0, []]);
});

test("a losing hand is mucked", async () => {
  const { ann, act, own } = await start();
  await choose(ann, "Muck losing hands (seen in replay)");
  let { turn } = await act();
  while (turn?.playerId !== "ann" || turn.legalActions.every(({ action }) => action !== ActionType.MUCK)) {
    ({ turn } = await act());
  }
  await shows(ann, ".chosen", "Muck");
  await takeTurn(ann);
  await eventually(async () => assert.equal((await own()).status, HandPlayerStatus.MUCKED));
});

/** Each ends with ann's turn, in which a call is legal. */
const RACES: Record<string, (game: Awaited<ReturnType<typeof start>>) => Promise<unknown>> = {
  "a raise": ({ act }) => act(WILD),
  "a tap that cancels it just as the turn comes": async ({ ann, act }) => {
    await act();
    await ann.click(".chosen", { force: true });
  },
  "a reload": async ({ ann, tableId, act }) => {
    await ann.clock.resume();
    await watch(ann, tableId);
    await act();
  },
  "a new street with the same wager": async ({ ann, act }) => {
    for (const wishes of [CALM, CALM, WILD, CALM]) await act(wishes);
    await shows(ann, "#events", /bob bets 20\s+cat calls 20/);
  },
  "a new hand with the same wager": async ({ room, tableId, handId }) => {
    await room.api.voidHand({ handId, reason: "a misdeal" });
    await room.act(await room.act(await room.script(tableId, CARDS), WILD));
  },
};

for (const [name, race] of Object.entries(RACES)) {
  test(`a call in advance is dropped after ${name}`, async () => {
    const game = await start();
    await choose(game.ann, "Call 20");
    await race(game);
    assert.deepEqual([await takeTurn(game.ann), game.posts], [0, []]);
  });
}

test("a call in advance that a second tab overtakes pays nothing", async () => {
  const { room, tableId, ann, act, own } = await start();
  const second = await newTab(await room.visitor("ann"));
  await choose(ann, "Call 20");
  await act();
  const held = new Promise<() => Promise<void>>((done) => void ann.route("**/play", (it) => done(() => it.continue())));
  await watch(second, tableId);
  await takeTurn(ann);
  const release = await held;
  await click(second, "Raise to 40");
  await shows(second, "#events", "ann raises");
  await act(WILD);
  await act();
  await Promise.all([ann.waitForResponse(/\/play$/), release()]);
  assert.equal((await own()).bet, 40n);
});

test("a tap at Rebuy does not bet when the next hand is dealt", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table({ ann: 100, bob: 500 }, { selfService: true });
  const ann = await newTab(await room.visitor("ann"));
  await ann.setViewportSize({ width: 360, height: 640 });
  await watchWithoutTime(ann, tableId);
  await shows(ann, "#actions", "Rebuy");
  await room.script(tableId, ["?? ?? Ks", "?? ?? 5h"]);
  await ann.getByText("Complete to 20").click({ force: true });
  // A slow press begins in time, and ends later.
  await ann.mouse.down();
  await ann.clock.runFor(PAUSE_MS);
  await ann.mouse.up();
  await ann.clock.runFor(100);
  const colours = await ann.$$eval("#actions .primary", (all) => all.map((it) => getComputedStyle(it).backgroundColor));
  assert.equal(new Set(colours).size, 2);
  await ann.getByText(/^Bring in \d+$/).click();
  await shows(ann, "#events", "ann brings it in");
});
