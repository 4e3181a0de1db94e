// The schema of the `HandRecord` message in proto/razz/record/v1, with the valid range of each field.
/** @import { Bytes } from "./bytes.js" */
/** @import { Scalar, Schema } from "./protobuf.js" */

/**
 * These types include only the fields that the page reads. Eight stacks add up to less than 2^53, so a `number` holds
 * any amount of chips exactly.
 * @typedef {{ players: number, cap: number }} RakeCap
 * @typedef {{ amount: number, step: number, caps: RakeCap[], noneOnThirdStreet: number }} Rake
 * @typedef {{ suitOrder: number, bringInMayFold: number, foldWithoutBet: number, maxRaises: number,
 *   headsUpCap: number, firstToShow: number, losingHands: number, openAllInHands: number, oddChip: number,
 *   rake?: Rake }} Rules
 * @typedef {{ smallBet: number, ante: number, bringIn: number }} Stakes
 * @typedef {{ stakes: Stakes, rules: Rules, settleAfterMs: number, openDecks: number, timeToActMs: number,
 *   timeBankMs: number }} Settings
 * @typedef {{ seat: number, playerId: string, stack: number, displayName: string, cutPledge: Bytes }} DealtIn
 * @typedef {{ number: bigint, rulesRevision: number, settings: Settings, dealtIn: DealtIn[], deckOrigin: number,
 *   root: Bytes, timeUsed: { seat: number, bankMs: number }[], currency: string, level: number,
 *   cutTimeMs: number }} Opening
 * @typedef {{ position: number, card: number }} OpenCard
 * @typedef {{ seat: number, chips: number }} SeatChips
 * @typedef {{ pot: number, amount: number, rake: number, shares: SeatChips[] }} Award
 * @typedef {{ seat: number, to: number, allIn: number }} Wager
 * @typedef {{ seat: number, amount: number }} Amount
 * @typedef {{ handOpened: Opening, cardDealt: { seat: number, position: number, card?: number },
 *   commonCardDealt: OpenCard, antePosted: Amount, excessReturned: Amount, called: Wager, broughtIn: Wager,
 *   completed: Wager, betMade: Wager, raised: Wager, folded: { seat: number }, handMucked: { seat: number },
 *   handShown: { seat: number, cards: OpenCard[] }, potAwarded: Award, handVoided: { reason: string },
 *   handSettled: { stacks: SeatChips[], rake: number }, checked: { seat: number }, showOffered: { seat: number },
 *   timedOut: { seat: number, away: number }, timeBankUsed: { seat: number, millis: number },
 *   clockRestarted: { seat: number }, cutMade: { seat: number, cut: Bytes }, deckCut: { positions: Bytes } }} Kinds
 * @typedef {keyof Kinds} Kind
 * @typedef {Partial<Kinds>} HandEvent An event, which has exactly one of the properties of `Kinds`.
 * @typedef {{ atUs: bigint, actor: string, caller: string }} Origin
 * @typedef {{ seed: Bytes } | { script: { order: Bytes, saltsKey: Bytes } }} DeckSecret
 * @typedef {{ format: number, origin: Origin, events: HandEvent[], salts: Bytes, proofNodes: Bytes,
 *   deck?: DeckSecret, start?: { tableId: Bytes, previousHandHash: Bytes } }} HandRecord
 */

/** The enum values that the checks depend on. */
export const [SCRIPTED, CLUBS_HIGH, HIGH_CARD, NOT_HEADS_UP, ALL_SHOWN] = [2, 2, 2, 2, 2];
export const [LAST_AGGRESSOR, SEAT_ORDER, THEN_BOARD] = [1, 3, 4];

/** @type {(least: number, most: number) => Scalar} */
const range = (least, most) => ({ type: "number", allows: (value) => value >= least && value <= most });
/** @type {(...lengths: number[]) => Scalar} */
const sized = (...lengths) => ({ type: "bytes", allows: (length) => lengths.includes(length) });
/** @type {(size: number) => Scalar} */
const blocks = (size) => ({ type: "bytes", allows: (length) => length % size === 0 });
/** @type {Scalar} */
const INT64 = { type: "bigint", allows: () => true };
/** @type {Scalar} */
const TEXT = { type: "text", allows: () => true };
const [BOOL, UINT32, SEAT, CHIPS] = [range(0, 1), range(0, 2 ** 32 - 1), range(1, 8), range(0, 1e15)];

/** @type {Schema} */
const RAKE = [
  ["amount", CHIPS],
  ["step", range(1, 1e15)],
  ["caps", [["players", range(2, 8)], ["cap", CHIPS]], "repeated"],
  ["noneOnThirdStreet", BOOL],
];
/** @type {Schema} */
const HOUSE_RULES = [
  ["suitOrder", range(1, 2)],
  ["bringInMayFold", BOOL],
  ["foldWithoutBet", BOOL],
  ["maxRaises", range(1, 20)],
  ["headsUpCap", range(1, 2)],
  ["firstToShow", range(1, 4)],
  ["losingHands", range(1, 2)],
  ["openAllInHands", BOOL],
  ["muckedHands", range(1, 2)],
  ["oddChip", range(1, 2)],
  ["rake", RAKE, "optional"],
  ["preset", range(1, 5)],
];
/** @type {Schema} */
const STAKES = [["smallBet", range(2, 5e14)], ["ante", CHIPS], ["bringIn", CHIPS]];
/** @type {Schema} */
const SETTINGS = [
  ["stakes", STAKES, "required"],
  ["rules", HOUSE_RULES, "required"],
  ["settleAfterMs", UINT32],
  ["openDecks", BOOL],
  ["timeToActMs", UINT32],
  ["timeBankMs", UINT32],
  ["reconnectMs", UINT32],
  ["spectatorDelayMs", UINT32],
];
/** @type {Schema} */
const OF_SEAT = [["seat", SEAT]];
/** @type {Schema} */
const AMOUNT = [["seat", SEAT], ["amount", CHIPS]];
/** @type {Schema} */
const SEAT_CHIPS = [["seat", SEAT], ["chips", CHIPS]];
/** @type {Schema} */
const WAGER = [["seat", SEAT], ["to", CHIPS], ["allIn", BOOL]];
/** @type {Schema} */
const OPEN_CARD = [["position", range(0, 51)], ["card", range(0, 51), "required"]];
/** @type {Schema} */
const DEALT_IN = [
  ["seat", SEAT],
  ["playerId", TEXT],
  ["stack", CHIPS],
  ["cardKey", sized(0, 32)],
  ["displayName", TEXT],
  ["cutPledge", sized(0, 32)],
];
/** @type {Schema} */
const HAND_OPENED = [
  ["number", INT64],
  ["rulesRevision", range(1, 2)],
  ["settings", SETTINGS, "required"],
  ["dealtIn", DEALT_IN, "repeated"],
  ["deckOrigin", range(1, 2)],
  ["root", sized(32)],
  ["timeUsed", [["seat", SEAT], ["bankMs", UINT32], ["missedTurns", range(0, 255)]], "repeated"],
  ["currency", TEXT],
  ["level", UINT32],
  ["cutTimeMs", { type: "number", allows: (millis) => !millis || (millis >= 100 && millis <= 10_000) }],
];
/** @type {Schema} */
const POT_AWARDED = [["pot", range(0, 7)], ["amount", CHIPS], ["rake", CHIPS], ["shares", SEAT_CHIPS, "repeated"]];
/** @type {Schema} */
const HAND_EVENT = [
  ["cardDealt", [["seat", SEAT], ["position", range(0, 51)], ["card", range(0, 51), "optional"]], "oneof"],
  ["folded", OF_SEAT, "oneof"],
  ["checked", OF_SEAT, "oneof"],
  ["called", WAGER, "oneof"],
  ["broughtIn", WAGER, "oneof"],
  ["completed", WAGER, "oneof"],
  ["betMade", WAGER, "oneof"],
  ["raised", WAGER, "oneof"],
  ["antePosted", AMOUNT, "oneof"],
  ["excessReturned", AMOUNT, "oneof"],
  ["showOffered", OF_SEAT, "oneof"],
  ["handShown", [["seat", SEAT], ["cards", OPEN_CARD, "repeated"]], "oneof"],
  ["handMucked", OF_SEAT, "oneof"],
  ["potAwarded", POT_AWARDED, "oneof"],
  ["handSettled", [["stacks", SEAT_CHIPS, "repeated"], ["rake", CHIPS]], "oneof"],
  ["handOpened", HAND_OPENED, "oneof"],
  ["commonCardDealt", OPEN_CARD, "oneof"],
  ["timedOut", [["seat", SEAT], ["away", BOOL]], "oneof"],
  ["handVoided", [["reason", TEXT]], "oneof"],
  ["timeBankUsed", [["seat", SEAT], ["millis", UINT32]], "oneof"],
  ["clockRestarted", OF_SEAT, "oneof"],
  ["cutMade", [["seat", SEAT], ["cut", sized(32)], ["nextPledge", sized(0, 32)]], "oneof"],
  ["deckCut", [["positions", sized(52)]], "oneof"],
];
/** @type {Schema} */
const ORIGIN = [
  ["atUs", INT64],
  ["actor", TEXT],
  ["requestId", TEXT],
  ["requestHash", sized(32)],
  ["trace", TEXT],
  ["caller", TEXT],
];
/** @type {Schema} */
const DECK_SECRET = [
  ["seed", sized(32), "oneof"],
  ["script", [["order", sized(52)], ["saltsKey", sized(32)]], "oneof"],
];
/** @type {Schema} */
const HAND_START = [
  ["tableId", sized(16)],
  ["tableSeq", INT64],
  ["tableHash", sized(32)],
  ["previousHandHash", sized(0, 32)],
];
/** @type {Schema} */
export const HAND_RECORD = [
  ["format", range(1, 5)],
  ["origin", ORIGIN, "required"],
  ["events", HAND_EVENT, "repeated"],
  ["salts", blocks(16)],
  ["proofNodes", blocks(32)],
  ["deck", DECK_SECRET, "optional"],
  ["start", HAND_START, "optional"],
];
