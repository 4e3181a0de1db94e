// The state of a hand: who holds which cards and chips.
import { lowOf, suitPlace } from "./ranking.js";
/** @import { DealtIn, Opening } from "./schema.js" */

/** @typedef {{ seat?: number, position: number, isUp: boolean }} Deal A dealt card. The common card has no seat. */
/**
 * A player's state. `stack` is their starting stack, and `wager` is their total in the current round.
 * @typedef {ReturnType<typeof newPlayer>} Player
 */

export const [THIRD, FIFTH, SEVENTH] = [3, 5, 7];

/**
 * Returns the seat's time bank at the start of the hand, in milliseconds.
 * @param {Opening} opening @param {number} seat
 */
export function bankOf({ settings, timeUsed }, seat) {
  return Math.max(0, settings.timeBankMs - (timeUsed.findLast((used) => used.seat === seat)?.bankMs ?? 0));
}

/** @param {DealtIn} dealtIn @param {number} bankMs */
const newPlayer = (dealtIn, bankMs) => ({
  ...dealtIn,
  bankMs,
  wager: 0,
  putIn: 0,
  won: 0,
  isLive: true,
  hasShown: false,
});

/** @param {Player} player @param {number} total */
export function setWager(player, total) {
  player.putIn += total - player.wager;
  player.wager = total;
}

/** Returns the players in clockwise order from seat `first`. @param {Player[]} players @param {number} first */
export function clockwise(players, first) {
  return [...players.filter(({ seat }) => seat >= first), ...players.filter(({ seat }) => seat < first)];
}

export class Play {
  street = THIRD;
  rake = 0;
  /** @type {Deal[]} */
  dealt = [];
  /** The order of deck positions that the cuts determine, if the deck was cut. @type {Uint8Array | undefined} */
  positions;
  /** The players who brought in, bet or raised, in order. @type {{ player: Player, street: number }[]} */
  leads = [];

  /** @param {Opening} opening @param {Map<number, number>} known Cards by position. */
  constructor(opening, known) {
    this.known = known;
    this.settings = opening.settings;
    this.rules = opening.settings.rules;
    this.players = opening.dealtIn.map((one) => newPlayer(one, bankOf(opening, one.seat)));
  }

  get live() {
    return this.players.filter(({ isLive }) => isLive);
  }

  /** The live players who are not all-in. */
  get able() {
    return this.live.filter(({ putIn, stack }) => putIn < stack);
  }

  /** Deals the seat its next deck position (R47), and returns that position. @param {Omit<Deal, "position">} face */
  deal({ seat, isUp }) {
    const held = this.dealt.filter((one) => one.seat === seat).length;
    const index = this.players.findIndex((one) => one.seat === seat);
    const position = this.positions ? this.positions[held * this.players.length + index] : this.dealt.length;
    this.dealt.push({ seat, position, isUp });
    return position;
  }

  /** Returns the cards dealt to the player, plus the common card if they are live. @param {Player} player */
  dealsOf(player) {
    return this.dealt.filter(({ seat }) => (seat ? seat === player.seat : player.isLive));
  }

  /** @param {Deal[]} deals */
  #cardsOf(deals) {
    return deals.flatMap(({ position }) => this.known.get(position) ?? []);
  }

  /** Returns those of the player's cards that are known. @param {Player} player */
  handOf(player) {
    return this.#cardsOf(this.dealsOf(player));
  }

  /**
   * Returns the live player whose up cards from third to sixth street give the lowest value of `placeOf`.
   * @param {(board: number[]) => number} placeOf
   */
  #firstBy(placeOf) {
    const places = this.live.map((player) => placeOf(this.#cardsOf(this.dealsOf(player).slice(2, 6))));
    return this.live[places.indexOf(Math.min(...places))];
  }

  /** The player with the highest up card on third street (R10, R11). */
  get highestCard() {
    return this.#firstBy(([card]) => suitPlace(card, this.rules) - 4 * (card >> 2));
  }

  /** The player with the lowest board (R25, R26). */
  get lowestBoard() {
    return this.#firstBy((board) => lowOf(board).value);
  }
}
