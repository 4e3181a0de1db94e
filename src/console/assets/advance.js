// Lets a player choose an action in advance. The choice exists only in this page, which clicks the real button when the
// player's turn begins.

import { byId } from "./dom.js";

/** The minimum delay before the click. An instant action would reveal that the player chose it in advance. */
const MIN_DELAY_MS = 700;
const DELAY_RANGE_MS = 1000;

const region = byId("actions");
/**
 * The action that the player chose in advance, and the result of `terms` at that moment.
 * @type {{ kind: string, terms: string } | undefined}
 */
let choice;
let mucks = false;
let timer = 0;
let hadTurn = false;

/** @param {string} selector */
const find = (selector) => /** @type {HTMLElement | null} */ (region.querySelector(selector));
/** @param {string} name */
const action = (name) => find(`[value="ACTION_TYPE_${name}"]`);

/**
 * Returns the state that must stay the same for a choice to remain valid. "Check/fold" costs nothing, so it does not
 * depend on the amount to call.
 * @param {string} kind
 */
function terms(kind) {
  const { round, price } = find("[data-round]")?.dataset ?? {};
  const call = action("CALL") ?? find('[data-advance="call"]');
  return kind === "call" ? `${round} ${price} ${call?.dataset.chips}` : `${round}`;
}

/** Returns the button of the chosen action. Mucking is safe, because the dealer offers it only for a losing hand. */
function chosenButton() {
  if (action("MUCK")) return mucks ? action("MUCK") : null;
  return choice && (choice.kind === "call" ? action("CALL") : (action("CHECK") ?? action("FOLD")));
}

/** Discards an outdated choice, or schedules the click for a valid one. Call it whenever the action bar changes. */
export function checkAdvance() {
  clearTimeout(timer);
  const hasTurn = find('[name="seq"]') !== null;
  // Also discard the choice when the turn ends, because the player may have acted on another device.
  if (choice && (choice.terms !== terms(choice.kind) || (hadTurn && !hasTurn))) choice = undefined;
  hadTurn = hasTurn;
  for (const toggle of region.querySelectorAll("[data-advance]")) {
    const kind = toggle.getAttribute("data-advance");
    toggle.setAttribute("aria-pressed", String(kind === "muck" ? mucks : kind === choice?.kind));
  }
  const button = chosenButton();
  if (!button) return;
  button.classList.add("chosen");
  // A late click is safe: the form carries the hand's sequence number, so the dealer rejects it after any change.
  const press = () => {
    button.removeAttribute("aria-disabled");
    button.click();
  };
  timer = window.setTimeout(press, MIN_DELAY_MS + Math.random() * DELAY_RANGE_MS);
}

export function dropAdvance() {
  clearTimeout(timer);
  choice = undefined;
  find(".chosen")?.classList.remove("chosen");
  find('[aria-pressed="true"]:not([data-advance="muck"])')?.setAttribute("aria-pressed", "false");
}

region.addEventListener("submit", dropAdvance);
// Touching the buttons during the player's turn cancels the choice, even if the tap itself is ignored.
for (const type of ["pointerdown", "keydown"]) region.addEventListener(type, () => hadTurn && dropAdvance());
region.addEventListener("click", ({ target }) => {
  const kind = target instanceof HTMLElement && target.dataset.advance;
  if (!kind) return;
  if (kind === "muck") mucks = !mucks;
  else choice = kind === choice?.kind ? undefined : { kind, terms: terms(kind) };
  checkAdvance();
});
checkAdvance();
