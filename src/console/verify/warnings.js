// Detects anomalies that may indicate fraud, but may also have an innocent cause. See "Warnings" in
// docs/audit/evidence-format.md.
import { commandOf, eventText } from "./events.js";
import { amountText, seatText, timeText } from "./phrases.js";
import { bankOf } from "./play.js";
import { timeOf } from "./records.js";
/** @import { Play } from "./play.js" */
/** @import { Hand } from "./records.js" */
/** @import { HandRecord, Opening } from "./schema.js" */

/** @typedef {{ name: keyof typeof WARNINGS, facts: string }} Warning */
/** @typedef {{ opening: Opening, record: HandRecord, tookMs: number, banks: Record<number, number> }} Step */

const MARGIN_MS = 10;
const SET_BACK = "This can also happen if the house's clock was set back.";

/** The headline phrase and the possible innocent cause of each warning. */
export const WARNINGS = {
  "scripted deck": { matter: "the deck was not random", cause: "This is normal only in a test or a demo." },
  "early time-out": {
    matter: "a player was timed out too early",
    cause: "Version 0.1.0 of the dealer did this by mistake if a player was away and came back at that moment.",
  },
  "time bank overcharged": { matter: "too much was taken from a time bank", cause: SET_BACK },
  "early settlement": { matter: "the hand was settled too early", cause: SET_BACK },
  "cuts not awaited": { matter: "the dealer did not wait for all cuts", cause: SET_BACK },
  "time runs backwards": { matter: "the recorded time runs backwards", cause: SET_BACK },
  "voided after the win": {
    matter: "the hand was voided after it was won",
    cause: "The rules let the house void a hand until it is settled.",
  },
};

/** @param {number} tookMs @param {number} dueMs */
const isEarly = (tookMs, dueMs) => tookMs < dueMs - MARGIN_MS;

/** @param {number} tookMs */
const intoTurn = (tookMs) => `${timeText(Math.abs(tookMs))} ${tookMs < 0 ? "before" : "after"} the turn began`;

/** @param {Step} step @returns {Warning | null} */
function earlyTimeOut({ opening, record, tookMs, banks }) {
  const [{ timedOut }, { timeToActMs }] = [commandOf(record), opening.settings];
  if (!timedOut || timedOut.away) return null;
  const allowedMs = timeToActMs + banks[timedOut.seat];
  if (timeToActMs && !isEarly(tookMs, allowedMs)) return null;
  const due = timeToActMs ? `had ${timeText(allowedMs)}` : "the table has no clock";
  const facts = `${seatText(opening, timedOut.seat)} was timed out ${intoTurn(tookMs)}, but ${due}.`;
  return { name: "early time-out", facts };
}

/** @param {Step} step @returns {Warning | null} */
function overchargedBank({ opening, record, tookMs }) {
  const [used, { timeToActMs }] = [record.events[0].timeBankUsed, opening.settings];
  if (!used || !isEarly(tookMs, timeToActMs + used.millis)) return null;
  const loss = `${seatText(opening, used.seat)} lost ${timeText(used.millis)} of the time bank`;
  const facts = `${loss}. But that was ${intoTurn(tookMs)}, and a turn is free for ${timeText(timeToActMs)}.`;
  return { name: "time bank overcharged", facts };
}

/** @param {Step} step @returns {Warning | null} */
function earlySettlement({ opening, record, tookMs }) {
  const dueMs = opening.settings.settleAfterMs;
  const isByTimer = commandOf(record).handSettled && record.origin.actor === "dealer";
  if (!isByTimer || tookMs < 0 || !isEarly(tookMs, dueMs)) return null;
  const facts = `The dealer settled the hand after ${timeText(tookMs)}, but had to wait ${timeText(dueMs)}.`;
  return { name: "early settlement", facts };
}

/** @param {Step} step @param {HandRecord} first @returns {Warning | null} */
function earlyDeal({ opening: { cutTimeMs }, record, tookMs }, first) {
  const waitedMs = Math.max(Number(timeOf(record) - timeOf(first)) / 1000, tookMs);
  if (!commandOf(record).deckCut || tookMs < 0 || !isEarly(waitedMs, cutTimeMs)) return null;
  const facts = `The dealer dealt after ${timeText(waitedMs)}, but had to wait ${timeText(cutTimeMs)} for the cuts.`;
  return { name: "cuts not awaited", facts };
}

/** @param {HandRecord} record @param {bigint} latest @returns {Warning | null} */
function stepBack(record, latest) {
  const backMs = Number(latest - timeOf(record)) / 1000;
  if (backMs <= 1000) return null;
  const jump = `The time jumps back by ${timeText(backMs)} where ${eventText(commandOf(record))}.`;
  return { name: "time runs backwards", facts: `${jump} That could hide an early time-out.` };
}

/** @param {Hand} hand @returns {Generator<Warning>} */
function* warningsOfTime({ opening, records }) {
  const banks = Object.fromEntries(opening.dealtIn.map(({ seat }) => [seat, bankOf(opening, seat)]));
  let latest = timeOf(records[0]);
  for (const [before, record] of records.slice(1).entries()) {
    const step = { opening, record, banks, tookMs: Number(timeOf(record) - timeOf(records[before])) / 1000 };
    const back = stepBack(record, latest);
    if (back || timeOf(record) > latest) latest = timeOf(record);
    const early = earlyTimeOut(step) ?? overchargedBank(step) ?? earlySettlement(step) ?? earlyDeal(step, records[0]);
    const warning = early ?? back;
    if (warning) yield warning;
    const used = record.events[0].timeBankUsed;
    if (used) banks[used.seat] -= used.millis;
  }
}

/** @param {Hand} hand A hand that has passed all checks. @param {Play} play @returns {Generator<Warning>} */
export function* warningsOf(hand, play) {
  if (hand.isScripted) yield { name: "scripted deck", facts: "The house chose the order of the cards." };
  yield* warningsOfTime(hand);
  const shares = hand.events.flatMap((event) => event.potAwarded?.shares ?? []);
  if (!hand.voided || !shares.length) return;
  const winners = play.players.filter(({ seat }) => shares.some((share) => share.seat === seat));
  const wins = winners.map(({ seat, won }) => `${seatText(hand.opening, seat)} had won ${amountText(won)}.`);
  yield { name: "voided after the win", facts: `${wins.join(" ")} Then the house voided the hand.` };
}
