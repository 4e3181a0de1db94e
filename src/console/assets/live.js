// The live table. It reads server-sent events with `fetch`, because `EventSource` gives up after an error status,
// and does not notice a silent connection.

import { byId, here, post, readLines, request } from "./dom.js";

/** The dealer sends something every 15 seconds. */
const SILENCE_MS = 45_000;
const MAX_EVENTS = 300;

const title = document.title;
let resume = "";
let drawnAt = performance.now();
let stream = new AbortController();
let isSending = false;

/** Over HTTP/1.1 a browser has six connections for all its tabs. So a hidden tab of a spectator gives its own up. */
const isWanted = () => !document.hidden || document.querySelector(".seat.own") !== null;

/**
 * Replaces a region, and keeps the keyboard's place.
 * @param {string} id
 * @param {string} html
 */
function replace(id, html) {
  const region = byId(id);
  const focused = region.contains(document.activeElement) ? document.activeElement?.outerHTML : undefined;
  region.innerHTML = html;
  if (id === "felt") drawnAt = performance.now();
  if (id === "actions") byId("refusal").textContent = "";
  if (!focused) return;
  // No new action gets the focus: a late key must not bet.
  const same = [...region.querySelectorAll("*")].find((element) => element.outerHTML === focused);
  (id !== "actions" && same instanceof HTMLElement ? same : byId("bar")).focus({ preventScroll: true });
}

/** @param {{ regions: Record<string, string>, events: string, resume: string }} update */
function draw(update) {
  resume = update.resume;
  for (const [id, html] of Object.entries(update.regions)) replace(id, html);
  const log = byId("events");
  const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40;
  log.insertAdjacentHTML("beforeend", update.events);
  while (log.childElementCount > MAX_EVENTS) log.firstElementChild?.remove();
  if (isAtEnd) log.scrollTop = log.scrollHeight;
  document.title = document.querySelector(".seat.own.turn") ? `Your turn · ${title}` : title;
}

/** @param {boolean} isLive */
function showConnection(isLive) {
  const [status, text] = [byId("connection"), isLive ? "Live" : "Reconnecting"];
  if (status.textContent !== text) status.textContent = text;
  status.className = isLive ? "tag good" : "tag warn";
  byId("felt").classList.toggle("stale", !isLive);
  byId("offline").hidden = isLive;
}

async function follow() {
  for (let pause = 100; ; pause = Math.min(pause * 2, 3000)) {
    while (!isWanted()) {
      await new Promise((wake) => document.addEventListener("visibilitychange", wake, { once: true }));
    }
    stream = new AbortController();
    let silence = setTimeout(() => stream.abort(), SILENCE_MS);
    try {
      const response = await request(`${here}/events?resume=${encodeURIComponent(resume)}`, { signal: stream.signal });
      await readLines(response, (line) => {
        clearTimeout(silence);
        silence = setTimeout(() => stream.abort(), SILENCE_MS);
        draw(JSON.parse(line.slice("data: ".length)));
        showConnection(true);
        if (resume) pause = 100;
      });
    } catch {
      // Whatever has ended the stream, the next one resumes it.
    }
    clearTimeout(silence);
    // The dealer ends each stream after some minutes. Only a failed retry is worth a warning.
    if (pause > 100) showConnection(false);
    await new Promise((wake) => setTimeout(wake, pause * (1 + Math.random())));
  }
}

function countDown() {
  const clock = document.querySelector("[data-ms]");
  if (!clock) return;
  const millis = Number(clock.getAttribute("data-ms")) - (performance.now() - drawnAt);
  const left = Math.max(0, Math.floor(millis / 1000));
  clock.textContent = `${Math.floor(left / 60)}:${String(left % 60).padStart(2, "0")}`;
}

/** @param {SubmitEvent} event */
async function play(event) {
  event.preventDefault();
  if (isSending) return;
  isSending = true;
  try {
    byId("refusal").innerHTML = await (await post(event)).text();
  } catch {
    byId("refusal").textContent = "There was no answer. Try again: nothing is done twice.";
  }
  isSending = false;
}

byId("main").addEventListener("submit", (event) => void play(event));
// The second half of a double click could hit a button of the next turn.
byId("bar").addEventListener("click", (event) => {
  if (event.detail > 1) event.preventDefault();
});
document.addEventListener("visibilitychange", () => {
  if (!isWanted()) stream.abort();
});
// On a small screen, a player's own cards and buttons would be out of sight.
if (document.querySelector(".seat.own")) byId("bar").scrollIntoView({ block: "nearest" });
setInterval(countDown, 250);
void follow();
