// Who shows when, and who may muck: R29, R30 and R41 of docs/rules.md.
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

/** Those who have yet to show, in their order. @param {Play} play */
export const showOrder = (play) => clockwise(play.live, firstToShowIn(play).seat).filter(({ hasShown }) => !hasShown);

/** Whether all hands are turned up once the betting is over. @param {Play} play */
export const opensAllHands = (play) => Boolean(play.rules.openAllInHands) && play.able.length < play.live.length;

/** The event of a player who shows. @param {Play} play @param {Player} player @returns {HandEvent} */
export function showing(play, player) {
  const down = play.dealsOf(player).filter(({ isUp }) => !isUp);
  return { handShown: { seat: player.seat, cards: down.map(({ position }) => ({ position, card: ANY_CARD })) } };
}

/** @param {Play} play */
function unseenCards({ known }) {
  const seen = new Set(known.values());
  return Array.from({ length: 52 }, (_, at) => 51 - at).filter((card) => !seen.has(card));
}

/** Cards that are not known get the benefit of the doubt. @param {Play} play @param {Player} player */
export function mayMuck(play, player) {
  if (play.rules.losingHands === ALL_SHOWN || opensAllHands(play)) return false;
  const contests = potsOf(play.players).map(({ contenders }) => contenders);
  const bestShown = contests
    .filter((contenders) => contenders.length > 1 && contenders.includes(player))
    .map((contenders) => contenders.filter(({ hasShown }) => hasShown))
    .map((shown) => Math.min(...shown.map((other) => lowOf(play.handOf(other)).value)));
  return canBeWorse(play.handOf(player), unseenCards(play), Math.max(...bestShown));
}
