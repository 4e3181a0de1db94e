// Determines the order of the showdown and which players may muck: R29, R30 and R41 of docs/rules.md.
import { ANY_CARD } from "./events.js";
import { potsOf } from "./payments.js";
import { clockwise, SEVENTH } from "./play.js";
import { canBeWorse, lowOf } from "./ranking.js";
import { ALL_SHOWN, LAST_AGGRESSOR, SEAT_ORDER, THEN_BOARD } from "./schema.js";
/** @import { Play, Player } from "./play.js" */
/** @import { HandEvent } from "./schema.js" */

/** @param {Play} play */
function firstToShowIn(play) {
  const rule = play.rules.firstToShow;
  if (rule === SEAT_ORDER) return play.live[0];
  const last = play.leads.findLast(({ player }) => player.isLive);
  if (last && (rule === LAST_AGGRESSOR || last.street === SEVENTH)) return last.player;
  return rule === THEN_BOARD ? play.lowestBoard : play.live[0];
}

/** Returns the players who have not shown yet, in showdown order. @param {Play} play */
export const showOrder = (play) => clockwise(play.live, firstToShowIn(play).seat).filter(({ hasShown }) => !hasShown);

/** Returns whether all hands are turned face up once the betting has ended. @param {Play} play */
export const opensAllHands = (play) => Boolean(play.rules.openAllInHands) && play.able.length < play.live.length;

/**
 * Returns the event that is expected when the player shows their hand.
 * @param {Play} play @param {Player} player @returns {HandEvent}
 */
export function showing(play, player) {
  const down = play.dealsOf(player).filter(({ isUp }) => !isUp);
  return { handShown: { seat: player.seat, cards: down.map(({ position }) => ({ position, card: ANY_CARD })) } };
}

/** @param {Play} play */
function unseenCards({ known }) {
  const seen = new Set(known.values());
  return Array.from({ length: 52 }, (_, at) => 51 - at).filter((card) => !seen.has(card));
}

/**
 * Returns whether the player may muck. If some of their cards are unknown, it is enough that the hand could lose.
 * @param {Play} play @param {Player} player
 */
export function mayMuck(play, player) {
  if (play.rules.losingHands === ALL_SHOWN || opensAllHands(play)) return false;
  const contests = potsOf(play.players).map(({ contenders }) => contenders);
  const bestShown = contests
    .filter((contenders) => contenders.length > 1 && contenders.includes(player))
    .map((contenders) => contenders.filter(({ hasShown }) => hasShown))
    .map((shown) => Math.min(...shown.map((other) => lowOf(play.handOf(other)).value)));
  return canBeWorse(play.handOf(player), unseenCards(play), Math.max(...bestShown));
}
