// Reads the stream that all tabs share. It uses `fetch`, because `EventSource` gives up after an error status, and
// does not notice a silent connection.

import { keepRoot } from "../verify/roots.js";
import { readLines } from "./dom.js";
/** @import { SeenRoot } from "../verify/roots.js" */

/** @typedef {{ table: string, resume: string, attempt: number }} Watch A table page's subscription. */
/** @typedef {{ turn?: { id: string, link: string }, deck?: SeenRoot, isUnknown?: boolean }} Seat */
/**
 * @typedef {{ signIn: string, millisLeft?: number, seats: Record<string, Seat | null>, isListed: boolean,
 *   links: string }} Status
 */
/**
 * @typedef {{ regions: Record<string, string>, events: string, resume: string, isFirst?: boolean, rewind?: string,
 *   hand?: number, runout?: string[], streetMs?: number }} Change
 */
/** @typedef {Change | { trouble: string } | { end: string }} Update */
/**
 * @typedef {{ kind: "status", status: Status, pages: string[], shownTables: string[] }
 *   | { kind: "update", page: string, after: Watch, update: Update }
 *   | { kind: "offline" }
 *   | { kind: "signed-out" }} News
 */

/** The console sends its status every 3 seconds. */
export const SILENCE_MS = 10_000;
const MAX_PAGES = 32;

/**
 * Streams updates for the pages in `watches` until `stop` is aborted, and advances their resume tokens.
 * @param {string} signIn
 * @param {Map<string, Watch>} watches
 * @param {AbortSignal} stop
 * @param {(news: News) => void} tell
 */
export async function readStream(signIn, watches, stop, tell) {
  const served = new Map([...watches].slice(0, MAX_PAGES));
  /** @type {Status["seats"]} */
  let seats = {};

  /** @param {Status | { page: string, update: Update }} message */
  function take(message) {
    if ("page" in message) {
      const watch = served.get(message.page);
      if (!watch) return;
      const after = { ...watch };
      if ("resume" in message.update) watch.resume = message.update.resume;
      return tell({ kind: "update", after, ...message });
    }
    // A mismatch means that another tab has signed in with a different token.
    if (message.signIn !== signIn) return tell({ kind: "signed-out" });
    for (const [table, seat] of Object.entries(message.seats)) {
      if (seat?.deck && seat.deck.handId !== seats[table]?.deck?.handId) keepRoot(seat.deck);
    }
    seats = message.seats;
    const shownTables = [...watches.values()].map(({ table }) => table);
    tell({ kind: "status", status: message, pages: [...served.keys()], shownTables });
  }

  for (let pause = 100; !stop.aborted; pause = Math.min(pause * 2, 2000)) {
    const stream = new AbortController();
    const abort = () => stream.abort();
    let silence = setTimeout(abort, SILENCE_MS);
    stop.addEventListener("abort", abort);
    try {
      const query = new URLSearchParams([...served].map(([page, it]) => ["watch", `${page}.${it.table}.${it.resume}`]));
      const response = await fetch(`/events?${query}`, { signal: stream.signal, cache: "no-store" });
      if (response.redirected) tell({ kind: "signed-out" });
      await readLines(response, (line) => {
        if (stop.aborted) return;
        take(JSON.parse(line.slice("data: ".length)));
        clearTimeout(silence);
        silence = setTimeout(abort, SILENCE_MS);
        pause = 100;
      });
    } catch {
      // Whatever the error, the next iteration reconnects and resumes the stream.
    }
    abort();
    clearTimeout(silence);
    stop.removeEventListener("abort", abort);
    if (!stop.aborted) tell({ kind: "offline" });
    await new Promise((wake) => setTimeout(wake, pause * (1 + Math.random())));
  }
}
