// Ranks suits and low hands: R11 and R28 of docs/rules.md.
import { CLUBS_HIGH } from "./schema.js";
/** @import { Rules } from "./schema.js" */

/** Packs a list into a number that preserves the order of lists of equal length. @param {number[]} digits */
export const sortKey = (digits) => digits.reduce((key, digit) => 13 * key + digit, 0);

/** Returns the rank of the card's suit, where 0 is the highest. @param {number} card @param {Rules} rules */
export const suitPlace = (card, rules) => (rules.suitOrder === CLUBS_HIGH ? card % 4 : 3 - (card % 4));

/** @param {number[]} items @param {number} count @returns {number[][]} */
function choices(items, count) {
  if (count === 0) return [[]];
  return items.flatMap((item, at) => choices(items.slice(at + 1), count - 1).map((rest) => [item, ...rest]));
}

/**
 * Returns the best low: its five ranks (or all ranks of a board) in descending order, and a `value` for comparisons.
 * A smaller value is better.
 * @param {number[]} cards
 */
export function lowOf(cards) {
  const all = cards.map((card) => card >> 2).sort((a, b) => b - a);
  const lows = choices(all, Math.min(5, all.length)).map((ranks) => {
    const count = (/** @type {number} */ rank) => ranks.filter((other) => other === rank).length;
    const grouped = ranks.toSorted((a, b) => count(b) - count(a));
    return { ranks, value: sortKey([...grouped.map(count), ...grouped]) };
  });
  return lows.sort((a, b) => a.value - b.value)[0];
}

/**
 * Returns whether `held` can be completed with unseen cards to a hand that is worse than `value`.
 * @param {number[]} held @param {number[]} unseen Must be sorted. @param {number} value @returns {boolean}
 */
export function canBeWorse(held, unseen, value) {
  if (held.length === 7) return lowOf(held).value > value;
  return unseen.some((card, at) => {
    const isNewRank = at === 0 || unseen[at - 1] >> 2 !== card >> 2;
    return isNewRank && canBeWorse([...held, card], unseen.slice(at + 1), value);
  });
}
