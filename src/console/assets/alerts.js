// Notifies the player of their turns and of their token's expiry, on every page.

import "./awake.js";
import "./visitor.js";
import { byId, here, stopwatch, stored } from "./dom.js";
import { listen } from "./tabs.js";
/** @import { News, Status } from "./stream.js" */

/** The times at which to show a warning, in minutes before the token expires. */
const WARNINGS = [0, 5, 30];

const { left, plays, signIn } = byId("alerts").dataset;
const title = document.title;
const sound = /** @type {HTMLInputElement | null} */ (document.getElementById("sound"));
let token = { millisLeft: Number(left ?? Infinity), since: stopwatch() };
let warning = "";
let banner = "";
/** @type {Status["seats"]} */
let seats = {};
/** The tables that have a tab in this browser. @type {string[]} */
let shownTables = [];
/** @type {AudioContext | undefined} */
let audio;

/**
 * Sets an element's text only if it has changed, because a screen reader would otherwise repeat it.
 * @param {string} id @param {string} text
 */
function say(id, text) {
  if (byId(id).textContent !== text) byId(id).textContent = text;
}

function showExpiry() {
  const minutes = Math.ceil((token.millisLeft - token.since()) / 60_000);
  const stage = WARNINGS.find((limit) => minutes <= limit);
  warning = `${signIn} ${stage}`;
  byId("expiry").hidden = stage === undefined || stored("sessionStorage", "razz-warned") === warning;
  if (stage === undefined) return;
  const soon = `Your sign-in expires in ${minutes} min. Ask for a new link or token, and sign in with it.`;
  say("expiry-text", stage ? soon : "Your sign-in has ended. Reload this page, or ask for a new link or token.");
}

function ring() {
  if (!audio) return;
  const [tone, volume, now] = [audio.createOscillator(), audio.createGain(), audio.currentTime];
  tone.frequency.setValueAtTime(660, now).setValueAtTime(880, now + 0.12);
  volume.gain.setValueAtTime(0.25, now).exponentialRampToValueAtTime(0.001, now + 0.6);
  tone.connect(volume).connect(audio.destination);
  tone.start();
  tone.stop(now + 0.6);
}

/** Starts or resumes audio, which a browser may block until the user interacts with the page. */
function wakeAudio() {
  if (!sound?.checked) return;
  audio ??= new AudioContext();
  void audio.resume();
}

/**
 * A link must not replace one table with another. So at a table, it opens a new tab, unless there is one already.
 * @param {{ table: string, link: string }} turn
 */
function bannerFor({ table, link }) {
  if (!document.getElementById("felt")) return link;
  if (!shownTables.includes(table)) return link.replace("<a ", '<a target="_blank" ');
  return `${link.replace(/^<a [^>]*/, "<a")} <span>in another tab</span>`;
}

function showTurns() {
  const turns = Object.entries(seats).flatMap(([table, seat]) => (seat?.turn ? [{ table, ...seat.turn }] : []));
  const elsewhere = turns.filter(({ table }) => here.toLowerCase() !== `/tables/${table}`);
  const links = elsewhere.map(bannerFor);
  // Keep the current link until its turn ends, so that it does not change just as the player taps it.
  const first = links.find((link) => banner.startsWith(link)) ?? links[0] ?? "";
  const html = links.length > 1 ? `${first} <span>and ${links.length - 1} more</span>` : first;
  if (html !== banner) byId("turns").innerHTML = html;
  banner = html;
  // The title must lead the player to the right tab, so a table's own tab announces its turn alone.
  const isAnnounced = elsewhere.length < turns.length || elsewhere.some(({ table }) => !shownTables.includes(table));
  document.title = isAnnounced ? `Your turn · ${title}` : title;
  // Play the sound only once per turn, across all tabs.
  const rung = stored("localStorage", "razz-rung");
  if (!sound?.checked || audio?.state !== "running" || turns.every(({ id }) => rung.includes(`${id};`))) return;
  if (stored("localStorage", "razz-rung", `${rung}${turns.map(({ id }) => `${id};`).join("")}`.slice(-4000))) ring();
}

/** @param {News} news */
function take(news) {
  if (news.kind === "update") return;
  if (news.kind === "status") {
    const { status } = news;
    // A tab that an older console served does not send this.
    shownTables = news.shownTables ?? [];
    // A new stream reports the tables gradually, so keep the previous state of those that it has not reported yet.
    const known = Object.entries(status.seats).map(([table, seat]) => [table, seat ?? seats[table]]);
    seats = { ...(status.isListed ? {} : seats), ...Object.fromEntries(known) };
    token = { millisLeft: status.millisLeft ?? Infinity, since: stopwatch() };
  } else if (news.kind === "offline") {
    seats = Object.fromEntries(Object.keys(seats).map((table) => [table, { isUnknown: true }]));
  } else {
    seats = {};
    token.millisLeft = 0;
  }
  const unknown = Object.keys(seats).filter((table) => seats[table]?.isUnknown && here !== `/tables/${table}`).length;
  say("unwatched", unknown ? `No connection to ${unknown} of your tables. You may miss a turn.` : "");
  showTurns();
}

function restoreSound() {
  if (sound) sound.checked = stored("localStorage", "razz-sound") === "on";
  wakeAudio();
}

sound?.addEventListener("change", () => {
  stored("localStorage", "razz-sound", sound.checked ? "on" : "");
  wakeAudio();
  if (sound.checked) ring();
});
byId("expiry-seen").addEventListener("click", () => {
  stored("sessionStorage", "razz-warned", warning);
  showExpiry();
});
addEventListener("storage", restoreSound);
addEventListener("click", wakeAudio);
addEventListener("keydown", wakeAudio);
restoreSound();
showExpiry();
setInterval(showExpiry, 1000);
if (plays !== undefined) listen(take);
