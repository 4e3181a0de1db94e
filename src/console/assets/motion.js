// Briefly animates new cards and chips, to draw attention to what has changed.

import { byId } from "./dom.js";

const TIMING = { duration: 250, easing: "ease-out" };
export const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

/** Returns the cards and chips on the table, each under a key that is stable across redraws. */
function pieces() {
  /** @type {Map<string, Element>} */
  const found = new Map();
  for (const spot of byId("felt").querySelectorAll("[data-seat]")) {
    const seat = `${spot.parentElement?.dataset.hand} ${spot.getAttribute("data-seat")}`;
    for (const [place, card] of spot.querySelectorAll(".card").entries()) found.set(`${seat} ${place}`, card);
    for (const chips of spot.querySelectorAll(".bet, .won")) found.set(`${seat} ${chips.textContent}`, chips);
  }
  return found;
}

/** @param {() => void} redraw A callback that redraws the table. */
export function withMotion(redraw) {
  const before = pieces();
  redraw();
  if (reducedMotion.matches || document.hidden) return;
  for (const [key, piece] of pieces()) {
    const stack = piece.closest(".seat")?.querySelector(".stack");
    const source = piece.matches(".bet") ? stack : document.querySelector(".pot");
    if (before.has(key) || !source) continue;
    const [from, to] = [source.getBoundingClientRect(), piece.getBoundingClientRect()];
    piece.animate({ transform: [`translate(${from.right - to.right}px, ${from.y - to.y}px)`, "none"] }, TIMING);
  }
}
