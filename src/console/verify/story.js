// Describes the actions and the pots of a hand that has passed all checks.
import { commandOf, kindOf, seatOf } from "./events.js";
import { potsOf } from "./payments.js";
import { amountText, timeText } from "./phrases.js";
import { SEVENTH, THIRD } from "./play.js";
/** @import { Hand } from "./records.js" */
/** @import { HandEvent, HandRecord, Kind, Kinds, Wager } from "./schema.js" */
/** @import { Checked } from "./verify.js" */

/**
 * One line of the list. `caller` is set if the poker site sent the request, and is empty if the caller has no name.
 * @typedef {{ seat: number | null, deed: string, note?: string, caller?: string }} Action
 */

const STREET_NAMES = ["Third", "Fourth", "Fifth", "Sixth", "Seventh"];

/** @type {(verb: string) => (wager: Wager) => string} */
const wagerDeed = (verb) => (wager) => `${verb} ${amountText(wager.to)}${wager.allIn ? ", and is all-in" : ""}`;

/** @type {{ [K in Kind]?: (body: Kinds[K]) => string }} */
const DEEDS = {
  cutMade: () => "cuts the deck",
  antePosted: ({ amount }) => `pays an ante of ${amountText(amount)}`,
  folded: () => "folds",
  checked: () => "checks",
  called: wagerDeed("calls for a total of"),
  broughtIn: wagerDeed("brings in for"),
  completed: wagerDeed("completes to"),
  betMade: wagerDeed("bets"),
  raised: wagerDeed("raises to"),
  excessReturned: ({ amount }) => `gets back ${amountText(amount)} that nobody called`,
  timeBankUsed: ({ millis }) => `uses ${timeText(millis)} of the time bank`,
  clockRestarted: () => "gets more time, because the dealer restarts the clock",
  handShown: () => "shows",
  handMucked: () => "mucks",
  handVoided: () => "The hand is voided",
};

/** Says who acted, unless it was the player. @param {HandRecord} record @param {HandEvent} event */
function senderOf(record, event) {
  const [{ events, origin }, command] = [record, commandOf(record)];
  if (command.timedOut && event === events[events.indexOf(command) + 1]) {
    const why = command.timedOut.away ? "Away or leaving" : "Timed out";
    return { note: `${why}. The dealer acted for the player.` };
  }

  // A request causes only one event of its record. The others follow from the rules.
  const isBySite = event === command && origin.actor !== "dealer" && !origin.actor.startsWith("player:");
  return isBySite ? { caller: origin.caller } : {};
}

/** Returns the actions under the name of each street, in order. @param {Hand} hand */
export function streetsOf({ records }) {
  /** @type {Map<string, Action[]>} */
  const streets = new Map();
  const cardsBySeat = Array(9).fill(0);
  let title = "Before the cards";

  for (const record of records) {
    for (const event of record.events) {
      const street = event.cardDealt ? ++cardsBySeat[event.cardDealt.seat] : event.commonCardDealt ? SEVENTH : 0;
      if (street >= THIRD) title = `${STREET_NAMES[street - THIRD]} street`;
      if (title === "Seventh street" && (event.showOffered || event.handShown)) title = "Showdown";

      const deed = DEEDS[kindOf(event)]?.(/** @type {never} */ (event[kindOf(event)]));
      if ((deed || street >= THIRD) && !streets.has(title)) streets.set(title, []);
      if (deed) streets.get(title)?.push({ seat: seatOf(event), deed, ...senderOf(record, event) });
    }
  }
  return streets;
}

/** Returns the pots that were awarded, starting with the main pot. @param {Checked} checked */
export function awardedPots({ hand, play }) {
  const awards = hand.events.flatMap((event) => event.potAwarded ?? []).reverse();
  const pots = potsOf(play.players);
  const mainName = awards.length > 1 ? "Main pot" : "Pot";
  return awards.map((award, at) => ({ ...pots[at], ...award, name: at ? `Side pot ${at}` : mainName }));
}
