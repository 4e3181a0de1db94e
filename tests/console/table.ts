// A guest can follow a hand: who must act and why, who did what, and who won with which cards.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { type ActionType, RulesPreset } from "razz-dealer";
import { click, newTab, shows, watch, watchWithoutTime } from "./support/browser.js";
import { measure, OTHERS } from "./support/fit.js";
import { drawnCards, words } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { CALM, Room, TIMID, WILD } from "./support/room.js";

const GAME = { rake: { none: true }, timeToAct: { seconds: 3000n } };
const OPEN_HANDS = { ...GAME, rules: { preset: RulesPreset.FULL_TILT, openAllInHands: true } };
const seat = (number: number) => `[data-seat="${number}"]`;

async function cards(page: Page, selector: string): Promise<string> {
  return drawnCards(await page.$$eval(selector, (found) => found.map((it) => it.outerHTML).join())).join(" ");
}

test("a hand explains its opening, each action, and its split pot, whatever happens to the seats", async () => {
  const room = await Room.sandbox();
  const stacks = { ann: 50_000, bob: 50_000, cat: 50_000, dan: 50_000 };
  const tableId = await room.table(stacks, { ...GAME, stakes: { smallBet: 1000n, ante: 100n, bringIn: 300n } });
  const [ann, eve] = [await newTab(await room.visitor("ann")), await room.visitor("eve")];
  await watch(ann, tableId);
  await click(ann, "How to play");
  await shows(ann, "#how-to-play ol", "The lowest hand wins");
  await inspect(ann, "how-to-play");
  await click(ann, "How to play");
  const script = ["As 2s Ks 4s 7s Ts 2d", "Ah 2h 4h 7h Th Qh Jh", "3c 5c 6c Jc Qc Kc 3d", "9d 9h 8d"];
  let hand = await room.script(tableId, script);
  await shows(ann, ".why", /You must open: K♠.? is the highest up card\./);
  assert.equal(await ann.locator(".spot").count(), 4);
  await measure(ann, "opening", OTHERS);
  const play = async (...moves: [ActionType[], string][]) => {
    for (const [wishes, label] of moves) {
      const actor = seat(hand.turn?.seat ?? 0);
      hand = await room.act(hand, wishes);
      await eventually(async () => assert((await ann.textContent(actor))?.includes(label), label));
    }
  };
  await play([CALM, "Bring in 300"], [WILD, "Complete to 1,000"], [WILD, "Raise to 2,000"], [TIMID, "Folded"]);
  await ann.reload();
  await shows(ann, "#events", "cat raises to 2,000");
  await shows(ann, "#felt", /Bring in 300.*Complete to 1,000.*Raise to 2,000/s);
  // Another player may not read the history, but the hand itself has the last actions.
  assert.match(words(await eve.page(`/tables/${tableId}`)), /Bring in 300.*Complete to 1,000.*Raise to 2,000/s);
  assert.equal(await cards(ann, `${seat(4)} .card`), "");
  assert.doesNotMatch(await ann.innerText("#events"), /8♦/);
  await measure(ann, "raised", OTHERS);
  await inspect(ann, "raised-page");
  await play([CALM, "Call 1,700"], [CALM, "Called 1,000"], [CALM, "Check"], [WILD, "Bet 1,000"]);
  await room.finish(hand);
  const result = "Hand 1: ann and bob split 9,400 with 10-7-4-2-A.";
  await shows(ann, "#winners", result);
  await shows(ann, "#events", /ann gets 10♠.*ann wins 4,700 with 10-7-4-2-A/s);
  await shows(ann, ".middle", "showdown");
  await measure(ann, "split-pot", OTHERS);
  await inspect(ann, "split-pot-page");

  await room.api.leaveSeat({ tableId, playerId: "bob" });
  await room.api.deposit({ playerId: "eve", amount: 9000n });
  await room.api.takeSeat({ tableId, playerId: "eve", seat: 2, buyIn: 9000n });
  await shows(ann, "#events", "eve sits down with 9,000");
  await shows(ann, seat(2), /bob\s+Left.*Wins 4,700/s);
  assert.equal(await cards(ann, ".winner .counts"), "As 2s 4s 7s Ts Ah 2h 4h 7h Th");
  await room.script(tableId, ["?? ?? Qd", "?? ?? Qs", "?? ?? 5c", "?? ?? 5d"]);
  await shows(ann, ".why", /eve must open: Q♠.? is the highest up card, by its suit/);
  await measure(ann, "next-hand", OTHERS);
  await ann.goto(`/hands/${hand.handId}?step=999`);
  assert.equal(await cards(ann, `#frame ${seat(4)} .card`), "?? ?? 8d");
});

test("eight players see two side pots and the common card", async () => {
  const room = await Room.sandbox();
  const stacks = { ann: 500, bob: 30, cat: 60, dan: 500, eve: 500, fay: 500, gus: 500, hal: 500 };
  const [tableId, ann] = [await room.table(stacks, GAME), await newTab(await room.visitor("ann"))];
  const script = ["2s 3s 4s 7s Ks Kh", "2h 3h 4h 5h Qs Qh", "2d 3d 4d 6d Js Jh", "2c 8s 9s Ts Kd 8h"];
  script.push("3c 8d 9h Th Qd 9d", "4c 8c 9c Td Jd Tc", "5s 5d 6s 6h Kc Qc", "5c 6c 7h 7d Jc 7c");
  const isUnopened = (bets: bigint[]) => bets.every((bet) => bet < 20n);
  const dealt = await room.script(tableId, script, "Ac");
  await room.finish(dealt, ({ players }) => (isUnopened(players.map((it) => it.bet)) ? WILD : CALM));
  await watchWithoutTime(ann, tableId);
  const wins = ["ann wins 624 from side pot 2 with 7-4-3-2-A.", "bob wins 240 from the main pot with 5-4-3-2-A."];
  await shows(ann, "#winners", `${wins.join(" ")} cat wins 210 from side pot 1 with 6-4-3-2-A.`);
  assert.equal(await cards(ann, ".own .counts"), "2s 3s 4s 7s Ac");
  for (const name of ["common-card", "after-common-card"]) {
    await measure(ann, name, OTHERS);
    await ann.setViewportSize(OTHERS[0]);
    assert(await ann.$eval("#winners", (it) => it.scrollHeight <= it.clientHeight + 1), `${name}: the result is cut`);
    if (name === "common-card") await room.script(tableId, script, "Ac");
    await shows(ann, ".why", "by its suit");
  }
});

test("an all-in shows its streets one by one, but no turn and no new hand waits for that", async () => {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.table({ ann: 500, bob: 20 }, OPEN_HANDS), await newTab(await room.visitor("ann"))];
  await watchWithoutTime(ann, tableId);
  const script = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];
  const allIn = async () => {
    await room.finish(await room.script(tableId, script), () => WILD);
    await eventually(async () => assert.equal(await cards(ann, `${seat(2)} .card`), "Ah 2h 3h"));
  };
  await allIn();
  for (const count of [3, 4, 5, 6]) {
    assert.equal(await ann.locator(".own .card").count(), count);
    assert.doesNotMatch(await ann.innerText(".stage"), /Wins|bob wins|7♥/);
    await ann.clock.runFor(700);
  }
  await shows(ann, "#winners", "Hand 1: bob wins 40 with 5-4-3-2-A.");
  await allIn();
  await room.script(tableId, script);
  await shows(ann, "#actions", "Your turn");
  await shows(ann, ".middle", "Hand 3");
  await shows(ann, "#winners", "Hand 2: bob wins 80");
});

test("neither the hole cards nor the bar give away the result of an all-in", async () => {
  const room = await Room.sandbox();
  const rules = { ...OPEN_HANDS.rules, openAllInHands: false };
  const tableId = await room.table({ ann: 20, bob: 500 }, { ...GAME, rules, selfService: true });
  const ann = await newTab(await room.visitor("ann"));
  await watchWithoutTime(ann, tableId);
  await room.finish(await room.script(tableId, ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"]), () => WILD);
  await shows(ann, "#actions", /^Dealing the last cards.$/);
  assert.equal(await cards(ann, "#felt .card"), "Ks Qs Js ?? ?? 3h");
  await ann.clock.runFor(4 * 700);
  await shows(ann, "#actions", "Rebuy");
});

test("the table says why somebody without the highest card must open", async () => {
  const room = await Room.sandbox();
  const [eve, rules] = [await room.visitor("eve"), { preset: RulesPreset.FULL_TILT, bringInMayFold: true }];
  for (const [ann, why] of [[4, "the highest up card is all-in"], [500, "the player before has folded"]] as const) {
    const tableId = await room.table({ ann, bob: 500, cat: 500 }, { rules });
    const hand = await room.script(tableId, ["?? ?? Ks", "?? ?? 5h", "?? ?? 9h"]);
    if (hand.turn?.playerId === "ann") await room.act(hand, TIMID);
    assert.match(await eve.page(`/tables/${tableId}`), new RegExp(`must open or fold: ${why}`));
  }
});

test("a stream that has missed the end of a hand tells its result, and an idle table says why", async () => {
  const room = await Room.sandbox();
  const [tableId, eve] = [await room.table({ ann: 500, bob: 500, cat: 500 }, GAME), await room.visitor("eve")];
  const [{ resume }] = await eve.watch(tableId);
  await room.play(tableId, () => TIMID);
  const hand = await room.deal(tableId);
  const updates = await eve.watch(tableId, { resume });
  const outcomes = () => words(updates.map(({ regions }) => regions.winners).join());
  await eventually(() => assert.match(outcomes(), /Hand 1:.* wins \d+, because the others folded/));
  await room.finish(hand);
  for (const playerId of ["bob", "cat"]) await room.api.sitOut({ tableId, playerId });
  assert.match(await eve.page(`/tables/${tableId}`), /2 of 3 are sitting out\. A hand needs two players/);
});

test("cards move, unless the user prefers reduced motion", async () => {
  const room = await Room.sandbox();
  const ann = await newTab(await room.visitor("ann"));
  for (const [reducedMotion, count] of [["no-preference", 6], ["reduce", 0]] as const) {
    const tableId = await room.table();
    await ann.emulateMedia({ reducedMotion });
    await watch(ann, tableId);
    await ann.evaluate(() => {
      const record = () => {
        if (document.querySelector(".card")) document.body.dataset.moving ??= String(document.getAnimations().length);
      };
      new MutationObserver(record).observe(document.getElementById("felt") as Node, { childList: true });
    });
    await room.deal(tableId);
    await ann.waitForSelector(`[data-moving="${count}"] .card`);
  }
});
