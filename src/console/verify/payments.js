// What a hand must pay: "The payments" in docs/audit/evidence-format.md.
import { check } from "./faults.js";
import { CLUBS_HIGH, HIGH_CARD } from "./schema.js";
/** @import { Award, Rules } from "./schema.js" */

/** @typedef {{ seat: number, putIn: number, isLive: boolean, hasShown: boolean, cards: number[] }} Contender */

/** @param {number[]} numbers */
export const sum = (numbers) => numbers.reduce((total, number) => total + number, 0);

/** A number that sorts like the list, among lists of one length. @param {number[]} digits */
const sortKey = (digits) => digits.reduce((key, digit) => 13 * key + digit, 0);

/** @param {number[]} items @param {number} count @returns {number[][]} */
function choices(items, count) {
  if (count === 0) return [[]];
  return items.flatMap((item, at) => choices(items.slice(at + 1), count - 1).map((rest) => [item, ...rest]));
}

/** The best five ranks (R28), from the highest down. A smaller value is better. @param {number[]} cards */
function lowOf(cards) {
  const all = cards.map((card) => card >> 2).sort((a, b) => b - a);
  const lows = choices(all, 5).map((ranks) => {
    const count = (/** @type {number} */ rank) => ranks.filter((other) => other === rank).length;
    const grouped = ranks.toSorted((a, b) => count(b) - count(a));
    return { ranks, value: sortKey([...grouped.map(count), ...grouped]) };
  });
  return lows.sort((a, b) => a.value - b.value)[0];
}

/** Smaller for better suits. @param {number[]} cards @param {Rules} rules */
function suitsKey(cards, rules) {
  const place = (/** @type {number} */ card) => (rules.suitOrder === CLUBS_HIGH ? card % 4 : 3 - (card % 4));
  return sortKey(lowOf(cards).ranks.map((rank) => Math.min(...cards.filter((card) => card >> 2 === rank).map(place))));
}

/** In the order in which they get odd chips. @param {Contender[]} contenders @param {Rules} rules */
function winnersOf(contenders, rules) {
  if (contenders.length === 1) return contenders;
  const known = contenders.filter(({ cards }) => cards.length === 7);
  check(known.length, "AGAINST_RULES", "A contested pot is awarded, but no hand was shown for it.");
  const values = known.map(({ cards }) => lowOf(cards).value);
  const winners = known.filter((_, at) => values[at] === Math.min(...values));
  for (const { seat, hasShown } of winners) check(hasShown, "AGAINST_RULES", `Seat ${seat} mucked a hand that wins.`);
  if (rules.oddChip === HIGH_CARD) winners.sort((a, b) => suitsKey(a.cards, rules) - suitsKey(b.cards, rules));
  return winners;
}

/** @param {Contender[]} seats */
function potsOf(seats) {
  const live = seats.filter(({ isLive, putIn }) => isLive && putIn > 0);
  const levels = [...new Set(live.map(({ putIn }) => putIn))].sort((a, b) => a - b);
  return levels.map((level, at) => {
    const [below, top] = [levels[at - 1] ?? 0, at === levels.length - 1 ? Infinity : level];
    const amount = sum(seats.map(({ putIn }) => Math.max(0, Math.min(putIn, top) - below)));
    return { amount, contenders: live.filter(({ putIn }) => putIn > below) };
  });
}

/** @param {Rules} rules @param {number} total @param {number} seatCount @param {boolean} isOverOnThird */
function rakeOf({ rake }, total, seatCount, isOverOnThird) {
  if (!rake || (rake.noneOnThirdStreet && isOverOnThird)) return 0;
  const cap = rake.caps.find(({ players }) => players === seatCount)?.cap ?? Infinity;
  return Math.min(rake.amount * Math.floor(total / rake.step), cap);
}

/** Main pot first. @param {Contender[]} seats @param {Rules} rules @param {boolean} isOverOnThird @returns {Award[]} */
export function awardsOf(seats, rules, isOverOnThird) {
  const pots = potsOf(seats);
  const total = sum(pots.map(({ amount }) => amount));
  const allRake = rakeOf(rules, total, seats.length, isOverOnThird);
  // The product can exceed 2^53.
  const parts = pots.map(({ amount }) => Number((BigInt(amount) * BigInt(allRake)) / BigInt(total)));
  return pots.map(({ amount, contenders }, pot) => {
    const rake = parts[pot] + Number(pot < allRake - sum(parts));
    const winners = winnersOf(contenders, rules);
    const [each, odd] = [Math.floor((amount - rake) / winners.length), (amount - rake) % winners.length];
    const shares = winners.map(({ seat }, place) => ({ seat, chips: each + Number(place < odd) }));
    return { pot, amount, rake, shares: shares.sort((a, b) => a.seat - b.seat) };
  });
}
