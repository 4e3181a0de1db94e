// Fades what belongs to an earlier street or hand, so that the table shows the present. The list of events keeps it.

import { byId } from "./dom.js";

const VISIBLE_MS = 3000;

/** What each region shows of the past, and the timer that fades it. @type {Map<string, [string, number]>} */
const pending = new Map();

/**
 * @param {string} id
 * @param {string} past Identifies what the region shows of the past. It is empty if the region shows only the present.
 */
function fadeLater(id, past) {
  const [known, timer] = pending.get(id) ?? [];
  if (past === known) return;

  const { classList } = byId(id);
  classList.remove("faded");
  clearTimeout(timer);
  pending.set(id, [past, past ? window.setTimeout(() => classList.add("faded"), VISIBLE_MS) : 0]);
}

export function fadeThePast() {
  const { hand, street } = byId("felt").querySelector("div")?.dataset ?? {};
  const result = byId("winners").querySelector("p")?.dataset.result;

  fadeLater("felt", byId("felt").querySelector(".earlier") ? `${hand} ${street}` : "");
  fadeLater("winners", result && hand && result !== hand ? result : "");
}
