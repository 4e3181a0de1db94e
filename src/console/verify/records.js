// Decodes the records of a hand, computes their hash chain and log leaf, and implements checks 3 to 5.
import { concat, same, sha256, toHex, u64 } from "./bytes.js";
import { check, expect, Refused, Unreadable } from "./faults.js";
import { decode } from "./protobuf.js";
import { HAND_RECORD, SCRIPTED } from "./schema.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Evidence } from "./file.js" */
/** @import { HandRecord, Opening } from "./schema.js" */

/** @typedef {Awaited<ReturnType<typeof readHand>>} Hand */

const NEWEST_FORMAT = 6;
const NOT_IN_NAME = /[\p{Cc}\u2028-\u202e\u2066-\u2069]|^\p{White_Space}|\p{White_Space}$/u;
const INVISIBLE = /^([\s\xad\u061c\u115f\u1160\u200b-\u200f\u2060-\u2064\u2800\u3164\uffa0]|[\ufe00-\ufe0f])+$/;

/**
 * Calls `read`, and reports a malformed record as a failure of the check `word`, rather than as an unreadable file.
 * @param {string} word @param {number} index @param {() => unknown} read
 */
function recordOr(word, index, read) {
  try {
    return /** @type {HandRecord} */ (read());
  } catch (error) {
    throw error instanceof Unreadable ? new Refused(word, `Record ${index + 1} is malformed. ${error.message}`) : error;
  }
}

/** @param {Bytes} id @param {Bytes[]} records */
async function lastHashOf(id, records) {
  let hash = new Uint8Array(32);
  for (const [index, record] of records.entries()) {
    hash = await sha256("razz.record.v1", hash, "H", [16], id, u64(index + 1), record);
  }
  return hash;
}

/** Returns the leaf that the log must contain for these records. @param {Evidence} file */
export async function leafOf({ id, records }) {
  const { events, start } = recordOr("NOT_IN_LOG", 0, () => decode(HAND_RECORD, records[0], false));
  const opening = events.at(0)?.handOpened;
  check(opening && start?.tableId.length === 16, "NOT_IN_LOG", "The first record does not open a hand at a table.");
  return concat("E", [16], start.tableId, u64(opening.number), await lastHashOf(id, records), id);
}

/** Returns the record's timestamp, in microseconds since 1970. @param {HandRecord} record */
export const timeOf = ({ origin }) => BigInt.asIntN(64, origin.atUs);

/** Returns the cards that the record reveals, in the same order as its salts. @param {HandRecord} record */
export function revealedBy(record) {
  return record.events.flatMap(({ cardDealt, commonCardDealt, handShown }) => {
    if (cardDealt?.card !== undefined) return { position: cardDealt.position, card: cardDealt.card };
    return commonCardDealt ?? handShown?.cards ?? [];
  });
}

/** @param {number[]} numbers */
const ascend = (numbers) => numbers.every((number, at) => at === 0 || numbers[at - 1] < number);

/** @param {Opening} opening */
function validateOpening({ dealtIn, currency, settings, cutTimeMs }) {
  const [{ smallBet, ante, bringIn }, { rake }] = [settings.stakes, settings.rules];
  for (const { playerId, displayName: name } of dealtIn) {
    expect(/^[!-~]{1,64}$/.test(playerId), "a valid player id");
    expect([...name].length <= 40 && !NOT_IN_NAME.test(name) && !INVISIBLE.test(name), "a valid display name");
  }
  expect(/^[a-z0-9_-]{0,40}$/.test(currency), "a valid currency");
  expect(bringIn > 0 && bringIn < smallBet && ante < smallBet, "valid stakes");
  expect(!rake || (rake.amount >= 1 && rake.amount <= rake.step), "a rake from 1 to its step");
  expect(!rake || ascend(rake.caps.map(({ players }) => players)), "the caps of the rake in order");
  const hasPledge = dealtIn.some(({ cutPledge }) => cutPledge.length);
  expect(hasPledge === Boolean(cutTimeMs), "a cut time if a seat has a pledge, and only then");
  expect(!hasPledge || settings.timeToActMs, "a clock at a table that cuts");
}

/** @param {HandRecord} record */
function oldestFormat({ events }) {
  const opening = events.at(0)?.handOpened;
  if (opening?.cutTimeMs || events.some(({ cutMade, deckCut }) => cutMade || deckCut)) return 5;
  if (!opening) return 1;
  const { currency, level, dealtIn, rulesRevision } = opening;
  if (currency || level || dealtIn.some(({ displayName }) => displayName)) return 4;
  return rulesRevision === 2 ? 2 : 1;
}

/** @param {Bytes} stored */
function validRecord(stored) {
  const record = /** @type {HandRecord} */ (decode(HAND_RECORD, stored, true));
  const { events, salts, format, deck, start } = record;
  for (const { handOpened } of events) if (handOpened) validateOpening(handOpened);
  const first = events.at(0)?.handOpened;
  expect(!start === !first, "a start if it opens the hand, and only then");
  expect(!start || !same(start.previousHandHash, new Uint8Array(32)), "no hash of zeros for the previous hand");
  expect(salts.length === 16 * revealedBy(record).length, "one salt for each revealed card");
  expect(format === oldestFormat(record), "the oldest format that can hold it");
  expect(!deck || "seed" in deck || Math.max(...deck.script.order) < 52, "only cards in the deck");
  return record;
}

/** @param {Bytes} stored @param {number} index */
function readRecord(stored, index) {
  try {
    return recordOr("BAD_RECORD", index, () => validRecord(stored));
  } catch (error) {
    const { format } = recordOr("BAD_RECORD", index, () => decode(HAND_RECORD, stored, false));
    expect(format <= NEWEST_FORMAT, `records up to format ${NEWEST_FORMAT}. Get a newer copy of this page`);
    throw error;
  }
}

/** @param {Evidence} file */
export async function readHand(file) {
  const records = file.records.map(readRecord);
  const events = records.flatMap((record) => record.events);
  const [{ start }, opening, last] = [records[0], events[0].handOpened, records.at(-1)?.events.at(-1)];
  check(start && opening, "BAD_RECORD", "The first event does not open a hand.");
  check(opening.number, "BAD_RECORD", "Hands are numbered from 1.");
  for (const seats of [opening.dealtIn, opening.timeUsed]) {
    check(ascend(seats.map(({ seat }) => seat)), "BAD_RECORD", "The seats are not in order.");
  }
  const { stakes, rules } = opening.settings;
  check(!opening.level || (stakes.ante && !rules.rake), "BAD_RECORD", "A tournament has an ante and no rake.");
  check(last?.handSettled || last?.handVoided, "NOT_ENDED", "The hand is neither settled nor voided.");
  let live = opening.dealtIn.length;
  const endOfPlay = records.find((record) => {
    live -= record.events.filter((event) => event.folded).length;
    return live === 1 || record.events.some((event) => event.potAwarded || event.handVoided);
  });
  for (const [index, record] of records.entries()) {
    const mayOpen = opening.settings.openDecks && record.events.some((event) => event.handSettled);
    check(!record.proofNodes.length || record === endOfPlay, "MISPLACED_PROOF", `Record ${index + 1} has proof nodes.`);
    check(!record.deck || mayOpen, "MISPLACED_PROOF", `Record ${index + 1} has a deck.`);
  }
  const [{ id, handId }, isScripted, voided] = [file, opening.deckOrigin === SCRIPTED, last.handVoided];
  const tableId = toHex(start.tableId).replace(/(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
  const firstHash = await lastHashOf(id, file.records.slice(0, 1));
  return { id, handId, tableId, firstHash, root: opening.root, records, events, opening, isScripted, voided };
}
