// Check 12: verifies that each command came from an actor who is allowed to issue it.
import { commandOf, eventText, seatOf } from "./events.js";
import { check } from "./faults.js";
/** @import { Hand } from "./records.js" */
/** @import { HandEvent, Opening } from "./schema.js" */

const [BY_DEALER, BY_PLATFORM] = ["the dealer", "the poker site"];

/** @param {string} id */
const byPlayer = (id) => `the player ${id}`;

/** @param {string} actor */
function whoIs(actor) {
  if (actor === "dealer") return BY_DEALER;
  return actor.startsWith("player:") ? byPlayer(actor.slice("player:".length)) : BY_PLATFORM;
}

/** @param {HandEvent} command @param {Opening} opening */
function whoMayGive(command, { dealtIn }) {
  if (command.timedOut || command.clockRestarted || command.deckCut) return [BY_DEALER];
  if (command.handOpened || command.handSettled) return [BY_DEALER, BY_PLATFORM];
  const seated = dealtIn.find(({ seat }) => seat === seatOf(command));
  return seated ? [byPlayer(seated.playerId), BY_PLATFORM] : [BY_PLATFORM];
}

/** @param {Hand} hand A hand that has passed check 11. */
export function checkActors({ records, opening }) {
  for (const [index, record] of records.entries()) {
    const [command, who] = [commandOf(record), whoIs(record.origin.actor)];
    const entitled = whoMayGive(command, opening);
    const claim = `In record ${index + 1}, ${eventText(command)}. It says that ${who} asked for this`;
    check(entitled.includes(who), "WRONG_ACTOR", `${claim}, but only ${entitled.join(" or ")} can.`);
    check(who === BY_PLATFORM || !record.origin.caller, "WRONG_ACTOR", `${claim}, but also that ${BY_PLATFORM} did.`);
  }
}
