// Computes the pots, rake and payouts of a hand. See "The payments" in docs/audit/evidence-format.md.
import { THIRD } from "./play.js";
import { lowOf, sortKey, suitPlace } from "./ranking.js";
import { HIGH_CARD } from "./schema.js";
/** @import { Play, Player } from "./play.js" */
/** @import { Award, Rules } from "./schema.js" */

/** @param {number[]} numbers */
const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

/**
 * Returns a sort key for the suits of a hand's best five cards. Better suits give a smaller key.
 * @param {number[]} cards @param {Rules} rules
 */
function suitsKey(cards, rules) {
  const place = (/** @type {number} */ card) => suitPlace(card, rules);
  return sortKey(lowOf(cards).ranks.map((rank) => Math.min(...cards.filter((card) => card >> 2 === rank).map(place))));
}

/**
 * Returns the winners of a pot, in the order in which they receive odd chips.
 * @param {Player[]} contenders @param {Play} play
 */
function winnersOf(contenders, play) {
  if (contenders.length === 1) return contenders;
  const shown = contenders.filter(({ hasShown }) => hasShown);
  const values = shown.map((player) => lowOf(play.handOf(player)).value);
  const winners = shown.filter((_, at) => values[at] === Math.min(...values));
  const suits = (/** @type {Player} */ player) => suitsKey(play.handOf(player), play.rules);
  return play.rules.oddChip === HIGH_CARD ? winners.sort((a, b) => suits(a) - suits(b)) : winners;
}

/** @param {Player[]} seats */
export function potsOf(seats) {
  const live = seats.filter(({ isLive, putIn }) => isLive && putIn > 0);
  const levels = [...new Set(live.map(({ putIn }) => putIn))].sort((a, b) => a - b);
  return levels.map((level, at) => {
    const [below, top] = [levels[at - 1] ?? 0, at === levels.length - 1 ? Infinity : level];
    const parts = seats.map(({ seat, putIn }) => ({ seat, chips: Math.min(putIn, top) - below }));
    const paid = parts.filter(({ chips }) => chips > 0);
    return { amount: sum(paid.map(({ chips }) => chips)), paid, contenders: live.filter(({ putIn }) => putIn > below) };
  });
}

/** @param {Rules} rules @param {number} total @param {number} seatCount @param {boolean} isOverOnThird */
function rakeOf({ rake }, total, seatCount, isOverOnThird) {
  if (!rake || (rake.noneOnThirdStreet && isOverOnThird)) return 0;
  const cap = rake.caps.find(({ players }) => players === seatCount)?.cap ?? Infinity;
  return Math.min(rake.amount * Math.floor(total / rake.step), cap);
}

/** Returns the award of each pot, starting with the main pot. @param {Play} play @returns {Award[]} */
export function awardsOf(play) {
  const pots = potsOf(play.players);
  const total = sum(pots.map(({ amount }) => amount));
  const allRake = rakeOf(play.rules, total, play.players.length, play.street === THIRD);
  // Use `BigInt`, because the product can exceed 2^53.
  const parts = pots.map(({ amount }) => Number((BigInt(amount) * BigInt(allRake)) / BigInt(total)));
  return pots.map(({ amount, contenders }, pot) => {
    const rake = parts[pot] + Number(pot < allRake - sum(parts));
    const winners = winnersOf(contenders, play);
    const [each, odd] = [Math.floor((amount - rake) / winners.length), (amount - rake) % winners.length];
    const shares = winners.map(({ seat }, place) => ({ seat, chips: each + Number(place < odd) }));
    return { pot, amount, rake, shares: shares.sort((a, b) => a.seat - b.seat) };
  });
}
