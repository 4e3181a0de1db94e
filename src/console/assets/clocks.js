// Runs the countdowns of a live table, and drains the bar of the player who must act.

import { stopwatch } from "./dom.js";
import { reducedMotion } from "./motion.js";

/** The time elapsed since each clock was rendered. @type {WeakMap<Element, () => number>} */
const clocks = new WeakMap();
/** The time that a full bar stands for. The page keeps it, because the dealer reports only what is left of a bank. */
let scale = { turn: "", fullMs: 0 };

/**
 * @param {HTMLElement} bar
 * @param {number} leftMs
 */
function drain(bar, leftMs) {
  const { turn = "", fullMs } = bar.dataset;
  if (turn !== scale.turn) scale = { turn, fullMs: Math.max(Number(fullMs), leftMs, 1) };

  const shownMs = reducedMotion.matches ? leftMs - (leftMs % 1000) : leftMs;
  bar.style.setProperty("--left", String(Math.min(1, shownMs / scale.fullMs)));
}

export function countDown() {
  for (const clock of document.querySelectorAll("[data-ms]")) {
    const since = clocks.get(clock) ?? stopwatch();
    clocks.set(clock, since);
    const leftMs = Math.max(0, Number(clock.getAttribute("data-ms")) - since());

    const left = Math.floor(leftMs / 1000);
    const parts = [Math.floor(left / 3600), Math.floor(left / 60) % 60, left % 60].slice(left < 3600 ? 1 : 0);
    const text = parts.map((part, index) => String(part).padStart(index ? 2 : 1, "0")).join(":");
    if (clock.textContent !== text) clock.textContent = text;
    clock.classList.toggle("soon", left < 10);

    const bar = clock.nextElementSibling;
    if (bar instanceof HTMLElement && bar.matches(".drain")) drain(bar, leftMs);
  }
}
