// Helpers that inspect the events of a hand and describe them as text.
/** @import { HandEvent, HandRecord, Kind, Kinds, SeatChips, Wager } from "./schema.js" */

/** A placeholder for the card in an expected event. Comparisons ignore the card: see `eventText`. */
export const ANY_CARD = -1;

/** @param {HandEvent} event */
export const kindOf = (event) => /** @type {Kind} */ (Object.keys(event)[0]);

/** @param {HandEvent} event */
export function seatOf(event) {
  const [body] = Object.values(event);
  return "seat" in body ? body.seat : null;
}

/**
 * Returns the event that identifies the record's command. The record must have passed check 11.
 * @param {HandRecord} record
 */
export const commandOf = ({ events }) => events[events[0].timeBankUsed ? 1 : 0];

/**
 * Returns the seat's time-outs, each with the action that the dealer took for the player.
 * @param {HandEvent[]} events @param {number} seat
 */
export function timeOutsOf(events, seat) {
  return events.flatMap(({ timedOut }, at) => (timedOut?.seat === seat ? { ...timedOut, action: events[at + 1] } : []));
}

/** @type {(verb: string) => (body: { seat: number }) => string} */
const seatClause = (verb) => (body) => `seat ${body.seat} ${verb}`;
/** @type {(verb: string) => (wager: Wager) => string} */
const wagerClause = (verb) => (wager) => `seat ${wager.seat} ${verb} ${wager.to}${wager.allIn ? ", all-in" : ""}`;
/** @type {(shares: SeatChips[], rake: number) => string} */
const chipsText = (shares, rake) =>
  `${shares.map(({ seat, chips }) => `${chips} for seat ${seat}`).join(", ")}, with a rake of ${rake}`;

/** @type {{ [K in Kind]: (body: Kinds[K]) => string }} */
const CLAUSES = {
  handOpened: () => "the hand begins",
  cutMade: seatClause("cuts"),
  deckCut: () => "the wait for cuts ends",
  antePosted: ({ seat, amount }) => `seat ${seat} pays an ante of ${amount}`,
  cardDealt: ({ seat, position, card }) =>
    `seat ${seat} gets position ${position} of the deck, face ${card === undefined ? "down" : "up"}`,
  commonCardDealt: ({ position }) => `position ${position} of the deck is the common card`,
  folded: seatClause("folds"),
  checked: seatClause("checks"),
  called: wagerClause("calls"),
  broughtIn: wagerClause("brings in"),
  completed: wagerClause("completes to"),
  betMade: wagerClause("bets"),
  raised: wagerClause("raises to"),
  excessReturned: ({ seat, amount }) => `seat ${seat} gets ${amount} back`,
  timeBankUsed: seatClause("uses the time bank"),
  timedOut: seatClause("is timed out"),
  clockRestarted: seatClause("has its clock restarted"),
  showOffered: seatClause("may show or muck"),
  handShown: ({ seat, cards }) => `seat ${seat} shows positions ${cards.map(({ position }) => position).join(", ")}`,
  handMucked: seatClause("mucks"),
  potAwarded: ({ pot, amount, shares, rake }) =>
    `${pot ? `side pot ${pot}` : "the main pot"} of ${amount} pays ${chipsText(shares, rake)}`,
  handSettled: ({ stacks, rake }) => `the final stacks are ${chipsText(stacks, rake)}`,
  handVoided: () => "the hand is voided",
};

/**
 * Describes an event. Events are compared by this text, so it includes every field that the rules determine. It omits
 * cards, which check 10 has already tied to their positions, and the values of cuts, which check 7a covers.
 * @param {HandEvent | undefined} event
 */
export function eventText(event) {
  if (!event) return "nothing more happens";
  const kind = kindOf(event);
  return CLAUSES[kind](/** @type {never} */ (event[kind]));
}
