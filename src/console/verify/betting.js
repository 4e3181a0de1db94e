// One round of betting: R12 to R22 of docs/rules.md.
import { clockwise, FIFTH, setWager, THIRD } from "./play.js";
import { NOT_HEADS_UP } from "./schema.js";
/** @import { Play, Player } from "./play.js" */
/** @import { HandEvent, Wager } from "./schema.js" */

/** Returns the player's total wager in this round if they go all-in. @param {Player} player */
const reachOf = ({ stack, putIn, wager }) => stack - putIn + wager;

/**
 * Returns a wager of `total`, or an all-in wager if the player has fewer chips (R18).
 * @param {Player} player @param {number} total @returns {Wager}
 */
function wagerUpTo(player, total) {
  return { seat: player.seat, to: Math.min(total, reachOf(player)), allIn: Number(reachOf(player) <= total) };
}

export class Round {
  price = 0;
  fullLevel = 0;
  fullBets = 0;
  /** The total of the last bet or raise, full or not. */
  lastBet = 0;
  /** The amount that the opener posted as the bring-in. */
  posted = 0;
  /** The players who have acted since the betting was last reopened (R19). @type {Set<Player>} */
  acted = new Set();

  /** @param {Play} play */
  constructor(play) {
    this.play = play;
    this.bet = play.settings.stakes.smallBet * (play.street < FIFTH ? 1 : 2);
    const isUncapped = play.rules.headsUpCap === NOT_HEADS_UP && play.able.length === 2;
    this.cap = isUncapped ? Infinity : 1 + play.rules.maxRaises;
  }

  /**
   * Returns the next player to act, starting at `seat`, or `undefined` if the round has ended (R20, R22).
   * @param {number} seat
   */
  nextFrom(seat) {
    const { live, able } = this.play;
    if (live.length === 1) return undefined;
    return clockwise(able, seat).find((player) => this.#owes(player) || (able.length > 1 && !this.acted.has(player)));
  }

  /**
   * Returns the player's legal actions. The first is the action taken on a time-out (R38).
   * @param {Player} player @returns {HandEvent[]}
   */
  actionsOf(player) {
    const [{ seat }, { street, rules }] = [player, this.play];
    const fold = { folded: { seat } };
    if (street === THIRD && !this.price) return [...this.#openings(player), ...(rules.bringInMayFold ? [fold] : [])];
    const increases = this.#mayIncrease(player) ? [this.#increase(player)] : [];
    if (this.#owes(player)) return [fold, { called: wagerUpTo(player, this.#priceFor(player)) }, ...increases];
    return [{ checked: { seat } }, ...increases, ...(rules.foldWithoutBet ? [fold] : [])];
  }

  /** @param {Player} player @param {HandEvent} action One of the player's legal actions. */
  apply(player, action) {
    const increase = action.completed ?? action.betMade ?? action.raised;
    const wager = increase ?? action.broughtIn ?? action.called;
    if (wager) setWager(player, wager.to);
    if (increase) this.#raiseTo(increase.to);
    if (action.broughtIn) [this.price, this.posted] = [this.play.settings.stakes.bringIn, action.broughtIn.to];
    if (increase || action.broughtIn) this.play.leads.push({ player, street: this.play.street });
    player.isLive = !action.folded;
    this.acted.add(player);
  }

  /**
   * Returns the total that the player must match, which can be lower after a short bring-in (R14).
   * @param {Player} player
   */
  #priceFor(player) {
    const { live, able } = this.play;
    const hasNoMore = (/** @type {Player} */ other) => other === player || other.wager <= this.posted;
    return !this.lastBet && able.length === 1 && live.every(hasNoMore) ? this.posted : this.price;
  }

  /** @param {Player} player */
  #owes(player) {
    return player.wager < this.#priceFor(player);
  }

  /** @param {number} chips */
  #reachesHalfBet(chips) {
    return 2 * chips >= this.bet;
  }

  /** @param {Player} player @returns {HandEvent[]} */
  #openings(player) {
    const broughtIn = wagerUpTo(player, this.play.settings.stakes.bringIn);
    return broughtIn.allIn ? [{ broughtIn }] : [{ broughtIn }, { completed: wagerUpTo(player, this.bet) }];
  }

  /** @param {Player} player */
  #mayIncrease(player) {
    const isOpen = !this.acted.has(player) || this.#reachesHalfBet(this.price - player.wager);
    return isOpen && this.fullBets < this.cap && this.play.able.length > 1 && reachOf(player) > this.price;
  }

  /** @param {Player} player @returns {HandEvent} */
  #increase(player) {
    const wager = wagerUpTo(player, this.fullLevel + this.bet);
    if (!this.price) return { betMade: wager };
    const completes = this.price > this.fullLevel && this.#reachesHalfBet(wager.to - this.fullLevel);
    return completes ? { completed: wager } : { raised: wager };
  }

  /** @param {number} total */
  #raiseTo(total) {
    if (this.#reachesHalfBet(total - this.lastBet)) this.acted.clear();
    if (this.#reachesHalfBet(total - this.fullLevel)) {
      this.fullLevel = total;
      this.fullBets++;
    }
    [this.price, this.lastBet] = [total, total];
  }
}
