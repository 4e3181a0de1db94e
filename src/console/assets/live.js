// Drives the live table: renders updates, runs the clocks, and submits the player's actions.

import { checkAdvance, dropAdvance } from "./advance.js";
import { countDown } from "./clocks.js";
import { byId, here, post, stopwatch, stored } from "./dom.js";
import { fadeThePast } from "./fade.js";
import { withMotion } from "./motion.js";
import { paced } from "./runout.js";
import { SILENCE_MS } from "./stream.js";
import { ask, listen, page } from "./tabs.js";
import { guardTaps } from "./taps.js";
import { showChangedTerms } from "./terms.js";
/** @import { Change, News, Status } from "./stream.js" */

const MAX_EVENTS = 300;
/** How long to wait for the response to a click before showing a warning and letting the player click again. */
const CLICK_MS = 3000;
const NO_ANSWER = "There was no answer, so your click may not have arrived. Try again: nothing is done twice.";

const table = here.slice(here.lastIndexOf("/") + 1).toLowerCase();
/** The storage key of the resume token from which a reloaded page receives the latest hand's events again. */
const rewindKey = `razz-rewind-${table}`;
const isReload = performance.getEntriesByType("navigation").some((entry) => "type" in entry && entry.type === "reload");
const watch = { table, resume: isReload ? stored("sessionStorage", rewindKey) : "", attempt: 0 };
const offlineText = byId("offline").innerHTML;
/** @type {Map<string, string>} */
const drawn = new Map();
let silence = stopwatch();
let click = new AbortController();
let isSending = false;
let hasEnded = false;

/**
 * Replaces the content of a region, and preserves the keyboard focus.
 * @param {string} id
 * @param {string} html
 */
function replace(id, html) {
  // Skip unchanged content, because a new stream sends all regions again.
  if (hasEnded || drawn.get(id) === html) return;
  const region = byId(id);
  const focused = region.contains(document.activeElement) ? document.activeElement?.outerHTML : undefined;
  const redraw = () => {
    region.innerHTML = html;
    drawn.set(id, html);
  };
  if (id === "actions") {
    guardTaps(() => {
      redraw();
      checkAdvance();
    });
    byId("refusal").textContent = "";
  } else if (id === "felt") withMotion(redraw);
  else redraw();
  if (id === "felt" || id === "winners") fadeThePast();
  if (id === "terms") showChangedTerms();
  if (!focused) return;
  // Never move the focus to a new action button, because a late key press could place a bet.
  const same = [...region.querySelectorAll("*")].find((element) => element.outerHTML === focused);
  (id !== "actions" && same instanceof HTMLElement ? same : byId("bar")).focus({ preventScroll: true });
}

/** @param {Change} change */
function draw(change) {
  if (hasEnded) return;
  for (const [id, html] of Object.entries(change.regions)) replace(id, html);
  const log = byId("events");
  const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  if (change.isFirst) log.replaceChildren();
  log.insertAdjacentHTML("beforeend", change.events);
  hideFoldedCards(log);
  while (log.childElementCount > MAX_EVENTS) log.firstElementChild?.remove();
  if (isAtEnd) log.scrollTop = log.scrollHeight;
  countDown();
}

const drawInTurn = paced(replace, draw);

/**
 * Hides the cards of folded hands in the list of events, because remembering them is part of the game.
 * @param {HTMLElement} log
 */
function hideFoldedCards(log) {
  const folded = new Set();
  for (const line of [...log.querySelectorAll("p")].reverse()) {
    if ("start" in line.dataset) folded.clear();
    if (line.dataset.folds) folded.add(line.dataset.folds);
    if (folded.has(line.dataset.dealt)) line.hidden = true;
  }
}

/** @param {boolean} isLive */
function showConnection(isLive, why = offlineText) {
  if (hasEnded) return;
  const [status, text] = [byId("connection"), isLive ? "Live" : "Reconnecting"];
  if (status.textContent !== text) status.textContent = text;
  status.className = isLive ? "tag good" : "tag warn";
  byId("felt").classList.toggle("stale", !isLive);
  if (!isLive) dropAdvance();
  else if (!byId("offline").hidden) checkAdvance();
  byId("offline").hidden = isLive;
  replace("offline", why);
}

/** Requests a new stream that resumes after the last update that this page accepted. */
function askAgain() {
  watch.attempt++;
  ask(hasEnded ? undefined : watch);
}

function reconnect() {
  silence = stopwatch();
  showConnection(false);
  askAgain();
}

/**
 * Lists the visitor's own tables in the notice that has replaced this one.
 * @param {Status} status
 */
function showOwnTables({ isListed, links }) {
  if (!isListed || drawn.get("own-tables") === links) return;
  drawn.set("own-tables", links);
  byId("own-tables").innerHTML = links;
}

/** @param {News} news */
function take(news) {
  if (hasEnded && news.kind === "status") showOwnTables(news.status);
  if (hasEnded) return;
  if (news.kind === "signed-out") return location.reload();
  if (news.kind === "offline") return showConnection(false);
  if (news.kind === "status" && news.pages.includes(page)) silence = stopwatch();
  if (news.kind !== "update" || news.page !== page || news.after.attempt !== watch.attempt) return;
  if (news.after.resume !== watch.resume) return askAgain();
  const { update } = news;
  if ("trouble" in update) return showConnection(false, `${update.trouble} Trying again.`);
  if ("end" in update) {
    hasEnded = true;
    byId("main").innerHTML = update.end;
    return ask(undefined);
  }
  watch.resume = update.resume;
  if (typeof update.rewind === "string") stored("sessionStorage", rewindKey, update.rewind);
  drawInTurn(update);
  showConnection(true);
}

/** @param {SubmitEvent} event */
async function play(event) {
  if (!(event.target instanceof HTMLFormElement && event.target.action.endsWith("/play"))) return;
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  // Abort the previous request, so that unanswered requests cannot exhaust the browser's connections.
  click.abort();
  click = new AbortController();
  const [{ signal }, refusal] = [click, byId("refusal")];
  const warn = () => {
    isSending = false;
    refusal.textContent = NO_ANSWER;
    reconnect();
  };
  const late = setTimeout(warn, CLICK_MS);
  refusal.textContent = "";
  try {
    refusal.innerHTML = await (await post(event, signal)).text();
    isSending = false;
  } catch {
    if (!signal.aborted) warn();
  }
  clearTimeout(late);
}

byId("main").addEventListener("submit", (event) => void play(event));
addEventListener("keydown", ({ key }) => {
  const help = document.getElementById("how-to-play");
  if (key === "Escape") help?.removeAttribute("open");
});
// A player's first press of Tab leads to their buttons, and not through the menu.
const isFocusFree = document.activeElement === document.body;
if (isFocusFree && document.querySelector("#felt .own")) byId("bar").focus({ preventScroll: true });
// A list that shrinks is no longer scrolled to its end, so `draw` would stop following it.
new ResizeObserver(([{ target }]) => target.scrollTo(0, target.scrollHeight)).observe(byId("events"));
setInterval(() => {
  countDown();
  if (silence() > SILENCE_MS) reconnect();
}, 250);
countDown();
fadeThePast();
ask(watch);
listen(take);
