// Playing at a live table, and checking the hand afterwards.

import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Page } from "playwright-core";
import { ActionType, HandStatus } from "razz-dealer";
import { click, download, expectFault, follow, newTab, shows, watch } from "./support/browser.js";
import { all, drawnCards, words } from "./support/http.js";
import { eventually, run, test } from "./support/process.js";
import { CALM, eventLine, present, Room, TIMID, WILD } from "./support/room.js";
import { FAIR, verify } from "./support/verify.js";

/** Reaches a button with the Tab key, and presses it. Gives the number of stops. */
async function press(page: Page, selector: string): Promise<number> {
  for (let stops = 1; stops < 30; stops++) {
    await page.keyboard.press("Tab");
    if (!(await page.evaluate((it) => document.activeElement?.matches(it), selector))) continue;
    await page.keyboard.press("Enter");
    return stops;
  }
  assert.fail(`the Tab key does not reach ${selector}`);
}

test("two players play a hand, by mouse and by keyboard, download its files, and verify it", async () => {
  const room = await Room.open();
  const [tableId, visitor] = [await room.table(), await room.visitor("ann")];
  const [ann, bob] = [await newTab(visitor), await newTab(await room.visitor("bob"))];
  for (const tab of [ann, bob]) await watch(tab, tableId);
  await click(ann, "Sit out");
  await shows(bob, "#felt", "Sitting out");
  await click(ann, "Sit in");
  await shows(ann, "#actions", "You are in the next hand");

  let hand = await room.deal(tableId);
  const stops: number[] = [];
  while (hand.turn) {
    const [{ playerId, legalActions }, { seq, handId }] = [hand.turn, hand];
    const [tab, other] = playerId === "ann" ? [ann, bob] : [bob, ann];
    await tab.waitForSelector(`[name=seq][value="${seq}"]`, { state: "attached" });
    await shows(other, "#actions .prompt", /^Waiting for the others.$/);
    assert.doesNotMatch(await other.innerHTML("#actions"), /ACTION_TYPE/);
    const legal = legalActions.map(({ action }) => action);
    assert.deepEqual(all(await tab.innerHTML("#actions"), /ACTION_TYPE_(\w+)/g), legal.map((it) => ActionType[it]));
    const cards = (await room.hand(handId, playerId)).players.flatMap((player) => player.cards);
    assert.deepEqual(drawnCards(await tab.innerHTML("#felt")), cards);

    const action = present((seq < 3 ? WILD : CALM).find((wish) => legal.includes(wish)));
    const button = `button[value=ACTION_TYPE_${ActionType[action]}]`;
    await tab.waitForSelector(`${button}:not([aria-disabled])`);
    const answer = tab.waitForResponse(/\/play$/);
    if (tab === ann) await tab.dblclick(button);
    else stops.push(await press(tab, button));
    assert.equal((await answer).status(), 200);
    hand = await room.hand(handId);
    const last = (await room.api.getHandHistory({ handId })).events.findLast((event) => event.action);
    assert(hand.seq > seq && (action === ActionType.SHOW || last?.action === action), `${button} did not act`);
  }
  assert.equal(hand.status, HandStatus.SETTLED);
  assert(Math.max(...stops.slice(1)) <= 3, `the keyboard loses its place between turns: ${stops}`);
  await shows(bob, "#events", /(ann|bob) wins/);
  await press(bob, "#last a");
  await shows(bob, "#verdict", "The evidence verifies");
  await shows(bob, "main", "The house has signed this hand. Its cards came from one deck, and were dealt in order.");

  await follow(ann, "Replay and verify");
  // It must be in none of the files.
  const { handId: next } = await room.play(tableId);
  const text = async (label: string) => readFileSync(await download(ann, label), "utf8");
  assert.match(run(room.folder, "replay", await download(ann, "PHH")), /1 hand: 1 ok/);
  assert.equal(all(await text("PokerStars text"), /(Hand #)/g).length, 1);
  for (const file of [await text("JSON"), await text("CSV")]) {
    assert(file.includes(hand.handId) && !file.includes(next), file);
  }
  const evidence = await download(ann, "Download the evidence");
  run(room.folder, "verify", evidence, "--verifier-key", room.verifierKey);
  await follow(ann, "check it yourself");
  await verify(ann, evidence, FAIR);

  const offline = join(room.folder, "check-a-hand.html");
  writeFileSync(offline, await visitor.page("/check-a-hand.html"));
  // A page of the console can open its stream at any moment, and would log the failure.
  await ann.goto("about:blank");
  await ann.context().setOffline(true);
  await ann.goto(pathToFileURL(offline).href);
  await ann.getByRole("textbox").first().fill(room.verifierKey);
  await verify(ann, evidence, FAIR);
});

test("evidence does not verify with a wrong verifier key, or with none", async () => {
  const room = await Room.open({ builtIn: true });
  const path = `/hands/${(await room.play(await room.table())).handId}`;
  assert.match(await (await room.visitor("ann")).page(path), /The evidence verifies/);
  const cases: [string[], RegExp, RegExp, RegExp][] = [
    [["--verifier-key", room.newLogKey("other.key")], /None of the/, /does not verify.*NOT_SIGNED/, /NOT_SIGNED/],
    [[], /signature is not checked/, /signature is not checked/, /UNCHECKED/],
  ];
  for (const [options, inRoom, atHand, inBrowser] of cases) {
    const visitor = await room.visitor("ann", await room.startConsole(...options));
    assert.match(await visitor.page("/player"), inRoom);
    const tab = await newTab(visitor);
    await tab.goto(path);
    await shows(tab, "#evidence", atHand);
    const evidence = await download(tab, "Download the evidence");
    await follow(tab, "check it yourself");
    await verify(tab, evidence, inBrowser);
    assert.doesNotMatch(await tab.innerText("#answer"), FAIR);
  }
});

test("the clock runs, and the live view goes on without a gap after the dealer was killed", async () => {
  const room = await Room.open();
  const tableId = await room.table(undefined, { timeToAct: { seconds: 3000n } });
  const auditor = await room.visitor("auditor");
  const tab = await newTab(auditor);
  await watch(tab, tableId);
  let hand = await room.act(await room.deal(tableId));
  await shows(tab, "#events", "brings");
  // An update from the dealer would replace this element.
  await eventually(async () => {
    const clock = await tab.waitForSelector(".turn [role=timer]");
    const before = await clock.innerText();
    await tab.waitForTimeout(1300);
    assert(/^4\d:\d\d$/.test(before) && (await clock.innerText()) < before, `the clock stays at ${before}`);
  });

  await room.dealer.stop();
  await shows(tab, "#connection", "Reconnecting");
  await eventually(() => assert.match(tab.faults.join(), /503/));
  // The hand goes on before the tab can be back.
  await tab.context().setOffline(true);
  await room.startDealer();
  for (let actions = 0; actions < 4; actions++) hand = await room.act(hand);
  await tab.context().setOffline(false);
  await shows(tab, "#connection", "Live");
  // After a showdown, the history would name more cards than the stream did.
  await room.finish(await room.act(hand, WILD), () => TIMID);
  await shows(tab, "#events", "Replay hand 1");
  const { events } = await room.api.getHandHistory({ handId: hand.handId });
  const lines = (await tab.locator("#events p").allTextContents()).map((line) => line.replace(". Replay hand 1", ""));
  assert.deepEqual(lines, events.map(eventLine));
  await expectFault(tab, /(503|ERR_INTERNET_DISCONNECTED).*\/events\?watch=./);
});

test("300 live views get an update while a page loads", async () => {
  const room = await Room.open();
  const [tableId, auditor] = [await room.table(), await room.visitor("auditor")];
  const views = await Promise.all(Array.from({ length: 300 }, () => auditor.watch(tableId)));
  const [page] = await Promise.all([auditor.page("/?wait=1"), room.deal(tableId)]);
  assert.match(words(page), /Friday night.*Every chip is accounted for/);
  const updated = () => views.filter((updates) => updates.some(({ regions }) => regions.felt?.includes("Hand 1")));
  await eventually(() => assert.equal(updated().length, 300));
});
