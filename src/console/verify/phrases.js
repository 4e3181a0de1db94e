// Formats amounts, times, seats and lists for use in sentences.
/** @import { Opening, Rake, Stakes } from "./schema.js" */

/** @param {number} amount */
export const amountText = (amount) => amount.toLocaleString("en");

/** @param {number} count @param {string} noun */
export const countText = (count, noun) => `${amountText(count)} ${noun}${count === 1 ? "" : "s"}`;

/** @param {number} millis */
export const timeText = (millis) => countText(millis / 1000, "second");

/** Joins the items into an English list, without duplicates. @param {string[]} items */
export const listText = (items) => new Intl.ListFormat("en").format(new Set(items));

/** @param {Opening} opening @param {number} seat */
export function seatText({ dealtIn }, seat) {
  return `Seat ${seat} (${dealtIn.find((one) => one.seat === seat)?.playerId})`;
}

/** @param {Stakes} stakes */
export function stakesText({ smallBet, ante, bringIn }) {
  const bets = `${amountText(smallBet)}/${amountText(2 * smallBet)}`;
  return `bets ${bets}, ante ${amountText(ante)}, bring-in ${amountText(bringIn)}`;
}

/** @param {Rake | undefined} rake @param {number} seatCount */
export function rakeText(rake, seatCount) {
  if (!rake) return "no rake";
  const cap = rake.caps.find(({ players }) => players === seatCount)?.cap;
  const limit = cap === undefined ? "no limit" : `at most ${amountText(cap)}`;
  const free = rake.noneOnThirdStreet ? ", none if the hand ends on third street" : "";
  return `a rake of ${amountText(rake.amount)} for each ${amountText(rake.step)} in the pot (${limit}${free})`;
}
