// Polls the home page of a player who has no seat, or during a stop of play, so that changes appear automatically.

import { byId } from "./dom.js";

const LONGEST_PAUSE_MS = 10_000;

/** @param {number} pause */
async function look(pause) {
  try {
    if (document.hidden) return;
    // Safari before 16 has no `AbortSignal.timeout`.
    const timeout = new AbortController();
    setTimeout(() => timeout.abort(), 30_000);
    const response = await fetch(location.href, { signal: timeout.signal });
    // A redirect means that the visitor is no longer signed in.
    if (response.redirected) location.reload();
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("home");
    if (fresh && fresh.textContent !== byId("home").textContent) byId("home").replaceWith(fresh);
  } catch {
    // Ignore the error, because the next poll may succeed.
  } finally {
    setTimeout(look, pause, Math.min(pause * 1.1, LONGEST_PAUSE_MS));
  }
}

setTimeout(look, 2000, 2000);
