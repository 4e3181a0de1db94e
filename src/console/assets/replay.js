// The hand replayer. The slider holds the current step, and the URL is updated to match.

import { byId, here, request } from "./dom.js";

const slider = /** @type {HTMLInputElement} */ (byId("slider"));
const last = Number(slider.max);
const stops = [0, ...(slider.dataset.streets ?? "").split(" ").map(Number), last];
/** @type {Map<number, string>} */
const frames = new Map();
let isLoading = false;
let urlTimer = 0;

/** @type {Record<string, ((step: number) => number) | undefined>} */
const MOVES = {
  ArrowLeft: (step) => step - 1,
  ArrowRight: (step) => step + 1,
  ShiftArrowLeft: (step) => Math.max(0, ...stops.filter((stop) => stop < step)),
  ShiftArrowRight: (step) => stops.find((stop) => stop > step) ?? last,
  Home: () => 0,
  End: () => last,
};

/** @param {number} step */
function mark(step) {
  const list = byId("steps");
  for (const link of list.querySelectorAll("a")) {
    if (!link.dataset.step) continue;
    const isCurrent = Number(link.dataset.step) === step;
    link.ariaCurrent = isCurrent ? "step" : null;
    // The whole list is a single tab stop, and the arrow keys move within it.
    link.tabIndex = isCurrent ? 0 : -1;
    if (isCurrent) list.scrollTop = link.offsetTop - list.clientHeight / 2;
  }
  slider.ariaValueText = byId("caption").textContent;
}

/** Renders the step selected by the slider. Only one request runs at a time, however fast the slider moves. */
async function draw() {
  const step = slider.valueAsNumber;
  const frame = frames.get(step);
  if (frame) {
    byId("frame").innerHTML = frame;
    mark(step);
    // Debounce the URL update, because browsers limit how often a page may change its URL.
    clearTimeout(urlTimer);
    urlTimer = window.setTimeout(() => history.replaceState(null, "", `?step=${step}`), 150);
    return;
  }
  if (isLoading) return;
  isLoading = true;
  /** @type {[number, string][]} */
  const loaded = await request(`${here}/steps?step=${step}`).then((response) => response.json()).catch(() => []);
  isLoading = false;
  for (const [index, html] of loaded) frames.set(index, html);
  if (frames.has(step)) await draw();
  else byId("caption").textContent = "This step could not be loaded. Try again.";
}

/**
 * @param {Event} event
 * @param {number | undefined} step
 */
function go(event, step) {
  if (step === undefined) return;
  event.preventDefault();
  slider.valueAsNumber = step;
  void draw();
}

slider.addEventListener("input", () => void draw());
document.addEventListener("keydown", (event) => {
  const isTyping = event.target instanceof HTMLInputElement && event.target !== slider;
  if (isTyping || event.altKey || event.ctrlKey || event.metaKey) return;
  go(event, MOVES[(event.shiftKey ? "Shift" : "") + event.key]?.(slider.valueAsNumber));
});
document.addEventListener("click", (event) => {
  const control = event.target instanceof Element && event.target.closest("[data-key], [data-step]");
  if (!(control instanceof HTMLElement) || event.ctrlKey || event.metaKey) return;
  const { key, step } = control.dataset;
  go(event, key ? MOVES[key]?.(slider.valueAsNumber) : Number(step));
});
mark(slider.valueAsNumber);
