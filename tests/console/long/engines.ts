// A guest's first hand in the engines of Safari and Firefox.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ActionType, HandStatus, startSandbox } from "razz-dealer";
import { defer, eventually, PATIENCE_MS, run, test } from "../support/process.js";
import { present, Room, WILD } from "../support/room.js";
import { type Session, startFirefox, startWebKit } from "./webdriver.js";

/** Ann must open with her king, and wins with 5-4-3-2-A. */
const CARDS = ["As 2s Ks 3s 4s Qs 5s", "2h 3h 4h 6h 8h Kh Qh"];
/** Quicker clicks on one spot can count as a double click, whose second half the table ignores. */
const DOUBLE_CLICK_MS = 700;
const RECORD_FAULTS = `
  window.faults = [];
  for (const type of ["error", "unhandledrejection", "securitypolicyviolation"]) {
    addEventListener(type, (event) => faults.push(String(event.message ?? event.reason ?? event.violatedDirective)));
  }`;

async function openSandbox(): Promise<Room> {
  const room = new Room();
  run(room.folder, "tokens", "new-key", "tokens.pem", "--jwks", "tokens.json");
  const args = ["--console", "127.0.0.1:0", "--token-keys", join(room.folder, "tokens.json")];
  const sandbox = await startSandbox({ args, token: room.token("owner"), timeoutMs: PATIENCE_MS });
  defer(sandbox.close);
  return Object.assign(room, { api: sandbox.client, url: new URL(present(sandbox.consoleUrl)).origin });
}

/** Ann bets in the browser, and Bob calls through the API. */
async function playHand(room: Room, tableId: string, browser: Session): Promise<void> {
  const seats = CARDS.map((cards, index) => ({ seat: index + 1, cards: cards.split(" ") }));
  await room.api.scriptHand({ tableId, handNumber: 1, seats });
  let hand = await room.deal(tableId);
  while (hand.turn) {
    const { handId, seq, turn } = hand;
    if (turn.playerId === "bob") {
      hand = await room.act(hand);
      continue;
    }
    const action = present(WILD.find((wish) => turn.legalActions.some((legal) => legal.action === wish)));
    await sleep(DOUBLE_CLICK_MS);
    await browser.click(`#actions button[value="ACTION_TYPE_${ActionType[action]}"]:not([aria-disabled="true"])`);
    await eventually(async () => assert((await room.hand(handId)).seq > seq, `${ActionType[action]} did not arrive`));
    // Bob waits for the button to go, so that it cannot be mistaken for that of the next turn.
    const clicked = `return document.querySelector("#actions button[value=ACTION_TYPE_${ActionType[action]}]")`;
    await eventually(async () => assert.equal(await browser.evaluate(clicked), null));
    hand = await room.hand(handId);
  }
  assert.equal(hand.status, HandStatus.SETTLED);
  assert.match(hand.result, /seat 1 wins \d+ with 5-4-3-2-A/i);
}

for (const [name, start] of Object.entries({ WebKit: startWebKit, Firefox: startFirefox })) {
  test(`in ${name}, a guest signs in, plays a hand to the showdown, and verifies it`, async () => {
    const [room, browser] = [await openSandbox(), await start()];
    const tableId = await room.table();
    await browser.goto(`${room.url}/sign-in?next=/tables/${tableId}#${room.token("ann")}`);
    await browser.shows("#connection", /Live/);
    await browser.evaluate(RECORD_FAULTS);
    await playHand(room, tableId, browser);
    await browser.shows(".seat.winner", /ann/);
    assert.deepEqual(await browser.evaluate("return window.faults"), []);

    await browser.click("#last a");
    // The warning is about the scripted deck.
    await browser.shows("#verdict", /Signed, but with a warning/);
    await browser.shows("#kept-root", /^This browser kept the deck root/);
    const evidence = await browser.evaluate<string>(
      `return fetch(document.querySelector('a[href$="evidence.json"]').href).then((response) => response.text())`,
    );
    await browser.click('#evidence a[href^="/verify"]');
    const verify = async (file: string, text: string, verdict: RegExp) => {
      writeFileSync(join(room.folder, file), text);
      await browser.chooseFile("#file", join(room.folder, file));
      await browser.shows("#answer", verdict);
    };
    await verify("evidence.json", evidence, /Signed by the house, but the deck was not random$/m);
    // One letter of the checkpoint's signature changes, so only Ed25519 can detect this forgery.
    const forged = JSON.parse(evidence);
    forged.ended = forged.ended.replace(/(?<=— \S+ \S{60})\S/, (letter: string) => (letter === "A" ? "B" : "A"));
    await verify("forged.json", JSON.stringify(forged), /The signature of the key .* does not match/);
  });
}
