// Check 11: the order of dealing, and the payments. The rules of betting are not checked. AGAINST_RULES is only for
// what no betting could lead to, such as half a street, or a pot that is never paid.
import { same } from "./bytes.js";
import { check } from "./faults.js";
import { awardsOf, sum } from "./payments.js";
/** @import { Award, DealtIn, HandEvent, OpenCard, Opening, SeatChips } from "./schema.js" */

/** @typedef {{ seat?: number, position: number, isUp: boolean }} Deal The common card has no seat. */
/** @typedef {DealtIn & { putIn: number, earlier: number, won: number, isLive: boolean, hasShown: boolean }} Player */

const [THIRD, SEVENTH] = [3, 7];

/** @param {unknown} holds @param {string} reason @returns {asserts holds} */
function possible(holds, reason) {
  check(holds, "AGAINST_RULES", reason);
}

// These texts have every field of their value, so equal texts mean equal values.
/** @type {(deal: Deal) => string} */
const dealText = ({ seat, position, isUp }) =>
  `position ${position} face ${isUp ? "up" : "down"} for ${seat ? `seat ${seat}` : "all"}`;
/** @type {(shares: SeatChips[], rake: number) => string} */
const chipsText = (shares, rake) =>
  `${shares.map(({ seat, chips }) => `${chips} for seat ${seat}`).join(", ")} and a rake of ${rake}`;
/** @type {(award: Award) => string} */
const awardText = ({ pot, amount, shares, rake }) => `pot ${pot} of ${amount}, with ${chipsText(shares, rake)}`;

/** @param {string} word @param {string} found @param {string} due */
const checkDue = (word, found, due) => check(found === due, word, `Recorded: ${found}. Due: ${due}.`);

/** A hand after the events so far. */
export class Play {
  street = THIRD - 1;
  rake = 0;
  isOver = false;
  /** @type {Deal[]} */
  dealt = [];
  /** @type {Deal[]} */
  cardsDue = [];
  /** Null until the first award. @type {Award[] | null} */
  awardsDue = null;

  /** @param {Opening} opening @param {Map<number, number>} known Cards by position. */
  constructor({ settings, dealtIn }, known) {
    this.known = known;
    this.rules = settings.rules;
    /** @type {Player[]} */
    this.players = dealtIn.map((one) => ({ ...one, putIn: 0, earlier: 0, won: 0, isLive: true, hasShown: false }));
  }

  get live() {
    return this.players.filter(({ isLive }) => isLive);
  }

  /** With the common card, if the seat is live. @param {Player} player */
  dealsOf(player) {
    return this.dealt.filter(({ seat }) => (seat ? seat === player.seat : player.isLive));
  }

  /** @param {HandEvent} event */
  apply(event) {
    possible(!this.isOver && !event.handOpened, "An event lies outside the hand.");
    const card = event.cardDealt ?? event.commonCardDealt;
    if (card) {
      this.#deal({ ...card, isUp: card.card !== undefined });
      return;
    }
    if (event.handShown) this.#show(event.handShown);
    possible(!this.cardsDue.length, "A card of the street is missing.");
    possible(!this.awardsDue?.length || event.potAwarded, "A pot is not awarded.");
    const [body] = Object.values(event);
    if ("seat" in body) this.#act(this.#player(body.seat), event);
    if (event.potAwarded) this.#award(event.potAwarded);
    if (event.handSettled) this.#settle(event.handSettled);
    this.isOver = Boolean(event.handSettled || event.handVoided);
  }

  /** @param {number} seat */
  #player(seat) {
    const player = this.players.find((one) => one.seat === seat);
    possible(player, `Seat ${seat} was not dealt in.`);
    return player;
  }

  /** @param {Player} player @param {HandEvent} event */
  #act(player, event) {
    possible(!this.awardsDue, `Seat ${player.seat} acts after the awards.`);
    const wager = event.called ?? event.broughtIn ?? event.completed ?? event.betMade ?? event.raised;
    if (wager) player.putIn = player.earlier + wager.to;
    if (event.antePosted) player.putIn += event.antePosted.amount;
    if (event.excessReturned) player.putIn -= event.excessReturned.amount;
    possible(player.putIn >= 0 && player.putIn <= player.stack, `Seat ${player.seat} cannot put in ${player.putIn}.`);
    if (event.folded) {
      possible(player.isLive && this.live.length > 1, `Seat ${player.seat} cannot fold.`);
      player.isLive = false;
    }
  }

  /** @returns {Omit<Deal, "position">[]} */
  #faces() {
    const { live, street } = this;
    if (street === THIRD) return [false, false, true].flatMap((isUp) => live.map(({ seat }) => ({ seat, isUp })));
    if (street === SEVENTH && 52 - this.dealt.length < live.length) return [{ isUp: true }];
    return live.map(({ seat, hasShown }) => ({ seat, isUp: street < SEVENTH || hasShown }));
  }

  /** @param {Deal} found */
  #deal(found) {
    if (!this.cardsDue.length) {
      possible(this.street < SEVENTH && this.live.length > 1 && !this.awardsDue, "A card is dealt, but none is due.");
      this.street++;
      for (const player of this.players) player.earlier = player.putIn;
      this.cardsDue = this.#faces().map((face, at) => ({ ...face, position: this.dealt.length + at }));
    }
    checkDue("WRONG_DEAL", dealText(found), dealText(this.cardsDue[0]));
    this.cardsDue.shift();
    this.dealt.push(found);
  }

  /** @param {{ seat: number, cards: OpenCard[] }} shown */
  #show({ seat, cards }) {
    const due = this.dealt.filter((deal) => deal.seat === seat && !deal.isUp).map(({ position }) => position);
    const found = cards.map(({ position }) => position);
    check(same(found, due), "WRONG_DEAL", `Seat ${seat} shows other cards than it was dealt.`);
    this.#player(seat).hasShown = true;
  }

  /** @param {Award} found */
  #award(found) {
    possible(this.live.length === 1 || this.street === SEVENTH, "A pot is awarded before the play is over.");
    const contenders = this.players.map((player) => ({
      ...player,
      cards: this.dealsOf(player).flatMap(({ position }) => this.known.get(position) ?? []),
    }));
    this.awardsDue ??= awardsOf(contenders, this.rules, this.street === THIRD);
    const due = this.awardsDue.pop();
    possible(due, "A pot is awarded, but none is left.");
    checkDue("WRONG_PAYMENT", awardText(found), awardText(due));
    for (const { seat, chips } of due.shares) this.#player(seat).won += chips;
    this.rake += due.rake;
  }

  /** @param {{ stacks: SeatChips[], rake: number }} found */
  #settle({ stacks, rake }) {
    const hasNoPot = this.live.length === 1 && sum(this.players.map(({ putIn }) => putIn)) === 0;
    possible(this.awardsDue || hasNoPot, "The hand is settled, but no pot was awarded.");
    const due = this.players.map(({ seat, stack, putIn, won }) => ({ seat, chips: stack - putIn + won }));
    checkDue("WRONG_PAYMENT", `stacks of ${chipsText(stacks, rake)}`, `stacks of ${chipsText(due, this.rake)}`);
  }
}
