// Check 11: replays the hand according to docs/rules.md, taking only the players' choices from the records.
// Both revisions of the rules produce the same events within a hand.
import { Round } from "./betting.js";
import { areDistinct } from "./bytes.js";
import { pledgesOf } from "./cut.js";
import { ANY_CARD } from "./events.js";
import { check } from "./faults.js";
import { awardsOf } from "./payments.js";
import { Play, SEVENTH, setWager, THIRD } from "./play.js";
import { mayMuck, opensAllHands, showing, showOrder } from "./showdown.js";
import { Transcript } from "./transcript.js";
/** @import { Deal, Player } from "./play.js" */
/** @import { Hand } from "./records.js" */
/** @import { HandEvent } from "./schema.js" */

/**
 * Returns, for each card of the current street, the seat that receives it and whether it is dealt face up.
 * @param {Play} play @returns {Omit<Deal, "position">[]}
 */
function facesOf({ live, street, dealt }) {
  if (street === THIRD) return [false, false, true].flatMap((isUp) => live.map(({ seat }) => ({ seat, isUp })));
  if (street === SEVENTH && 52 - dealt.length < live.length) return [{ isUp: true }];
  return live.map(({ seat, hasShown }) => ({ seat, isUp: street < SEVENTH || hasShown }));
}

/** Replays a hand. The generators yield wherever the dealer waits for a command, which is where a record ends. */
class Referee {
  /** @param {Play} play @param {Transcript} transcript */
  constructor(play, transcript) {
    this.play = play;
    this.transcript = transcript;
  }

  /** @param {Hand} hand */
  *run({ opening }) {
    this.transcript.take({ handOpened: opening });
    if (opening.cutTimeMs) yield* this.#awaitCuts(pledgesOf(opening).size);
    this.#postAntes();
    yield* this.#playStreets();
    if (this.play.live.length > 1) yield* this.#showDown();
    this.#award();
    yield* this.#settle();
  }

  /**
   * Consumes the cut events (R46). Check 7a has verified their content, so this checks only where they occur.
   * @param {number} pledges
   */
  *#awaitCuts(pledges) {
    const { transcript } = this;
    for (let awaited = pledges; awaited; awaited--) {
      yield;
      if (transcript.next?.deckCut) break;
      if (!transcript.next?.cutMade) throw transcript.foul("a seat cuts, or the wait for cuts ends");
      transcript.take(transcript.next);
    }
    const deckCut = transcript.next?.deckCut ?? { positions: new Uint8Array() };
    transcript.take({ deckCut });
    this.play.positions = deckCut.positions;
  }

  #postAntes() {
    const { ante } = this.play.settings.stakes;
    if (!ante) return;
    for (const player of this.play.players) {
      setWager(player, Math.min(ante, player.stack));
      this.transcript.take({ antePosted: { seat: player.seat, amount: player.wager } });
    }
    this.#endRound();
  }

  /** Ends the betting round, and gives any uncalled chips back to the player who wagered them (R21). */
  #endRound() {
    const [top, second] = this.play.players.toSorted((a, b) => b.wager - a.wager);
    const amount = top.wager - second.wager;
    if (amount) this.transcript.take({ excessReturned: { seat: top.seat, amount } });
    setWager(top, second.wager);
    for (const player of this.play.players) player.wager = 0;
  }

  *#playStreets() {
    const { play } = this;
    for (; ; play.street++) {
      this.#deal();
      yield* this.#bet();
      if (play.live.length === 1 || play.street === SEVENTH) return;
      if (play.able.length <= 1 && opensAllHands(play)) yield* this.#showDown();
    }
  }

  #deal() {
    for (const { seat, isUp } of facesOf(this.play)) {
      const position = this.play.deal({ seat, isUp });
      if (seat) this.transcript.take({ cardDealt: { seat, position, card: isUp ? ANY_CARD : undefined } });
      else this.transcript.take({ commonCardDealt: { position, card: ANY_CARD } });
    }
  }

  *#bet() {
    const round = new Round(this.play);
    const first = this.play.street === THIRD ? this.play.highestCard : this.play.lowestBoard;
    for (let player = round.nextFrom(first.seat); player; player = round.nextFrom(player.seat + 1)) {
      round.apply(player, yield* this.#turn(player, round.actionsOf(player)));
    }
    this.#endRound();
  }

  /**
   * Consumes the events of one turn, and returns the player's action.
   * @param {Player} player @param {HandEvent[]} legal The legal actions. The first is the one taken on a time-out.
   */
  *#turn(player, legal) {
    const [{ transcript }, { seat }] = [this, player];
    yield;
    while (transcript.next?.clockRestarted) {
      this.#takeOfClock({ clockRestarted: { seat } });
      yield;
    }
    if (transcript.next?.timeBankUsed) this.#useBank(player, transcript.next.timeBankUsed.millis);
    if (!transcript.next?.timedOut) return transcript.takeOneOf(legal);
    transcript.take({ timedOut: { ...transcript.next.timedOut, seat } });
    transcript.take(legal[0]);
    return legal[0];
  }

  /** @param {HandEvent} due */
  #takeOfClock(due) {
    if (!this.play.settings.timeToActMs) throw this.transcript.foul("this table has no clock");
    this.transcript.take(due);
  }

  /** @param {Player} player @param {number} millis */
  #useBank(player, millis) {
    const { seat, bankMs } = player;
    if (!millis || millis > bankMs) throw this.transcript.foul(`seat ${seat} cannot use ${millis} of its ${bankMs} ms`);
    this.#takeOfClock({ timeBankUsed: { seat, millis } });
    player.bankMs -= millis;
  }

  *#showDown() {
    for (const player of showOrder(this.play)) {
      const [{ seat }, shown] = [player, showing(this.play, player)];
      const hasChoice = mayMuck(this.play, player);
      if (!hasChoice && this.transcript.next?.showOffered?.seat === seat) {
        throw this.transcript.foul("the dealer must show this hand, so it cannot be mucked");
      }
      this.transcript.take(hasChoice ? { showOffered: { seat } } : shown);
      const action = hasChoice ? yield* this.#turn(player, [{ handMucked: { seat } }, shown]) : shown;
      player.hasShown = action === shown;
    }
  }

  #award() {
    for (const award of awardsOf(this.play).reverse()) {
      this.transcript.take({ potAwarded: award });
      this.play.rake += award.rake;
      for (const player of this.play.players) {
        player.won += award.shares.find(({ seat }) => seat === player.seat)?.chips ?? 0;
      }
    }
  }

  *#settle() {
    const { settings, players, rake } = this.play;
    const stacks = players.map(({ seat, stack, putIn, won }) => ({ seat, chips: stack - putIn + won }));
    if (!settings.settleAfterMs && this.transcript.next) {
      this.transcript.take({ handSettled: { stacks, rake } });
    } else {
      yield;
      this.transcript.takeOneOf([{ handSettled: { stacks, rake } }]);
    }
  }
}

/** Checks that at least two players are dealt in, each with chips and only one seat (R1). @param {Player[]} players */
function checkPlayers(players) {
  check(players.length >= 2, "AGAINST_RULES", "A hand needs two players.");
  check(players.every(({ stack }) => stack > 0), "AGAINST_RULES", "A player without chips is dealt in.");
  check(areDistinct(players.map(({ playerId }) => playerId)), "AGAINST_RULES", "A player has two seats.");
}

/**
 * Checks every event of the hand against the rules, and returns the hand's final state.
 * @param {Hand} hand @param {Map<number, number>} known Cards by position.
 */
export function checkPlay(hand, known) {
  const play = new Play(hand.opening, known);
  checkPlayers(play.players);
  const transcript = new Transcript(play);
  const course = new Referee(play, transcript).run(hand);
  let isOver = false;
  for (const record of hand.records) {
    transcript.begin(record);
    if (isOver) throw transcript.foul("the hand is already over");
    const handVoided = transcript.next?.handVoided;
    if (handVoided) transcript.take({ handVoided });
    isOver = Boolean(handVoided || course.next().done);
    transcript.take(undefined);
  }
  return play;
}
