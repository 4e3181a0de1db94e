// Prevents a tap that was aimed at one button from hitting the button that has just replaced it.

import { byId } from "./dom.js";

/** How long a replacement button ignores taps: slightly longer than a person needs to notice the change and stop. */
const GUARD_MS = 700;

/** The buttons that were removed within the last `GUARD_MS`. @type {Set<{ label: string, box: DOMRect }>} */
const vanished = new Set();
let isPressing = false;

const region = byId("actions");
const buttons = () => [...region.querySelectorAll("button, a")];

/**
 * Returns a label for what a tap on the button does. Tapping an action that was chosen in advance cancels it.
 * @param {Element} button
 */
const meaning = (button) => `${button.getAttribute("aria-pressed") === "true" ? "Not " : ""}${button.textContent}`;

/** @type {(one: DOMRect, other: DOMRect) => boolean} */
const reaches = (one, other) => one.right > other.left && one.bottom > other.top;

function markGuarded() {
  for (const button of buttons()) {
    const own = button.getBoundingClientRect();
    const replaced = [...vanished].filter(({ box }) => reaches(box, own) && reaches(own, box));
    if (replaced.some(({ label }) => label !== meaning(button))) button.setAttribute("aria-disabled", "true");
    else button.removeAttribute("aria-disabled");
  }
}

/** @param {() => void} redraw A callback that redraws the action bar. */
export function guardTaps(redraw) {
  const old = buttons().map((button) => ({ label: meaning(button), box: button.getBoundingClientRect() }));
  const forget = () => {
    // Extend the guard while a press is in progress, because the press may have begun while the guard was active.
    if (isPressing) return void setTimeout(forget, 100);
    for (const button of old) vanished.delete(button);
    markGuarded();
  };
  for (const button of old) vanished.add(button);
  setTimeout(forget, GUARD_MS);
  redraw();
  markGuarded();
}

for (const type of ["pointerdown", "pointerup", "pointercancel", "contextmenu", "blur"]) {
  addEventListener(type, () => {
    isPressing = type === "pointerdown";
  });
}

/** @param {MouseEvent} event */
function ignoreAccident(event) {
  if (!(event.target instanceof Element)) return;
  // Ignore the second click of a double click, which could hit a button of the next turn.
  const isRepeated = event.detail > 1 && event.target.closest("#bar form, #felt, #own-seat");
  if (!isRepeated && !event.target.closest('[aria-disabled="true"]')) return;
  event.preventDefault();
  event.stopPropagation();
}

byId("main").addEventListener("click", ignoreAccident, { capture: true });
