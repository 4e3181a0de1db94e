// Reads the events of a hand one by one, and rejects the first one that differs from the expected event.
import { eventText, kindOf, seatOf } from "./events.js";
import { Refused } from "./faults.js";
import { showing } from "./showdown.js";
/** @import { Play } from "./play.js" */
/** @import { HandEvent, HandRecord } from "./schema.js" */

/** @param {HandEvent} event */
const isCard = (event) => Boolean(event.cardDealt ?? event.commonCardDealt);

/** @param {Play} play @param {HandEvent} event */
function showsOwnCards(play, event) {
  const player = play.players.find(({ seat }) => seat === event.handShown?.seat);
  return player !== undefined && eventText(event) === eventText(showing(play, player));
}

/** @param {Play} play @param {HandEvent | undefined} found @param {HandEvent | undefined} due */
function nameOfFoul(play, found, due) {
  if (found?.handShown && !showsOwnCards(play, found)) return "WRONG_DEAL";
  if (!found || !due) return "AGAINST_RULES";
  if (isCard(found) && isCard(due)) return "WRONG_DEAL";
  return (due.potAwarded || due.handSettled) && kindOf(found) === kindOf(due) ? "WRONG_PAYMENT" : "AGAINST_RULES";
}

export class Transcript {
  #seq = 0;
  #at = 0;
  /** @type {HandEvent[]} */
  #events = [];

  /** @param {Play} play */
  constructor(play) {
    this.play = play;
  }

  /** @param {HandRecord} record */
  begin({ events }) {
    [this.#seq, this.#at, this.#events] = [this.#seq + 1, 0, events];
  }

  /** The next event of this record, if there is one. */
  get next() {
    return this.#events.at(this.#at);
  }

  /** @param {HandEvent | undefined} due The expected event, or `undefined` if the record must end here. */
  take(due) {
    const text = eventText(due);
    if (eventText(this.next) !== text) throw this.foul(text, nameOfFoul(this.play, this.next, due));
    this.#at++;
  }

  /** Consumes the next event, which must be one of `legal`, and returns it. @param {HandEvent[]} legal */
  takeOneOf(legal) {
    const found = this.next;
    const due = found && legal.find((one) => kindOf(one) === kindOf(found) && seatOf(one) === seatOf(found));
    if (!due) throw this.foul(legal.map(eventText).join(", or "));
    this.take(due);
    return due;
  }

  /** Returns the error that rejects the next event. @param {string} due A description of what the rules expect. */
  foul(due, word = "AGAINST_RULES") {
    return new Refused(word, `In record ${this.#seq}, ${eventText(this.next)}. By the rules, ${due}.`);
  }
}
