// After an all-in, shows the remaining streets one by one and delays the result until the last has been shown. The
// dealer does not wait for this animation.

/** @import { Change } from "./stream.js" */

const DEALING = '<span class="prompt">Dealing the last cards.</span>';

/**
 * Returns a handler that draws each change, or queues it while the remaining streets are being shown.
 * @param {(id: string, html: string) => void} replace Draws one region.
 * @param {(change: Change) => void} draw Draws a whole change.
 * @returns {(change: Change) => void}
 */
export function paced(replace, draw) {
  /** @type {Change[]} */
  const held = [];
  let timer = 0;
  let bar = "";

  function finish() {
    clearTimeout(timer);
    for (const change of held.splice(0)) draw(change);
    if (bar) replace("actions", bar);
  }

  /**
   * @param {string[]} tables
   * @param {number} dueAt When the first of them is due. A late one leaves less time for the next.
   */
  function show([table, ...later], dueAt = performance.now()) {
    if (!table) return finish();
    replace("felt", table);
    const nextAt = dueAt + (held[0].streetMs ?? 0);
    timer = window.setTimeout(() => show(later, nextAt), nextAt - performance.now());
  }

  return ({ regions: { actions, ...regions }, ...rest }) => {
    bar = actions ?? bar;
    if (held.length > 0 && rest.hand && rest.hand !== held[0].hand) finish();
    held.push({ regions, ...rest });
    // Skip the animation if the result is known: a reloaded page shows the showdown before it receives the events.
    const isKnown = rest.isFirst || document.querySelector(`[data-hand="${rest.hand}"] .shown`);
    if (held.length === 1) show(isKnown || document.hidden ? [] : (rest.runout ?? []));
    // The delay must not cost a player time to act, so a turn is shown immediately, and a new hand ends the delay.
    if (held.length > 0) replace("actions", bar.includes('name="seq"') ? bar : DEALING);
  };
}
