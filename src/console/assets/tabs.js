// Shares one stream between tabs, because over HTTP/1.1 a browser has only six connections for all its tabs. One tab,
// the leader, reads the stream and forwards its messages to the others.
//
// Web Locks are unavailable over plain HTTP, and phones may lack shared workers. Each tab therefore pings the leader,
// and takes over if it gets no response. The latest claim wins. Having two leaders is harmless, because a page accepts
// an update only if it directly follows the page's previous one.

import { byId, stopwatch } from "./dom.js";
import { readStream } from "./stream.js";
/** @import { News, Watch } from "./stream.js" */

/** @typedef {{ page: string, term: number, isHidden: boolean }} Leader */
/**
 * @typedef {News
 *   | { kind: "ping", page: string, watch?: Watch }
 *   | { kind: "lead", leader: Leader }
 *   | { kind: "leave", page: string }} Message
 */

const PING_MS = 2000;
/** How long a tab may be silent before the leader drops it. The timers of a hidden tab may run only once a minute. */
const FORGET_MS = 150_000;
/** Throttles restarts, because a new stream makes one call per table, and a player is limited to 20 calls a second. */
const RESTART_MS_PER_TABLE = 100;

/** The random ID of this page. */
export const page = [...crypto.getRandomValues(new Uint32Array(4))]
  .map((part) => part.toString(16).padStart(8, "0"))
  .join("");
const signIn = byId("alerts").dataset.signIn ?? "";
/** @type {((news: News) => void)[]} */
const listeners = [];
/** @type {BroadcastChannel | undefined} */
let channel;
/** @type {Watch | undefined} */
let own;
/** @type {Leader} */
let leader = { page: "", term: 0, isHidden: false };
let answers = 0;
let isSignedOut = false;

// State that only the leader uses.
/** @type {Map<string, Watch>} */
const watches = new Map();
/** How long each page has been silent. @type {Map<string, () => number>} */
const silences = new Map();
/** @type {News | undefined} */
let lastStatus;
let stream = new AbortController();
let openedAt = -Infinity;
let isRestarting = false;

const leads = () => leader.page === page;

/** @param {Message} message */
function send(message) {
  channel?.postMessage(message);
  if (channel) receive(message);
}

/** @param {Message} message */
function receive(message) {
  if (message.kind === "ping") return answer(message.page, message.watch);
  if (message.kind === "lead") return accept(message.leader);
  if (message.kind === "leave") return message.page === leader.page ? claim() : forget(message.page);
  if (message.kind !== "update") lastStatus = message;
  if (message.kind === "signed-out") stopListening();
  for (const listener of listeners) listener(message);
}

function claim() {
  send({ kind: "lead", leader: { page, term: Math.max(Date.now(), leader.term + 1), isHidden: document.hidden } });
}

/** @param {Leader} other */
function accept(other) {
  if (other.term < leader.term || (other.term === leader.term && other.page < leader.page)) return;
  const isNew = other.page !== leader.page || other.term !== leader.term;
  answers++;
  leader = other;
  if (!isNew) return;
  stream.abort();
  watches.clear();
  lastStatus = undefined;
  restart();
  send({ kind: "ping", page, watch: own });
}

/** @param {string} from @param {Watch | undefined} watch */
function answer(from, watch) {
  if (!leads()) return;
  send({ kind: "lead", leader: { ...leader, isHidden: document.hidden } });
  if (!silences.has(from) && lastStatus) send(lastStatus);
  silences.set(from, stopwatch());
  if (watch?.attempt === watches.get(from)?.attempt) return;
  if (watch) watches.set(from, { ...watch });
  else watches.delete(from);
  restart();
}

/** @param {string} other */
function forget(other) {
  silences.delete(other);
  if (watches.delete(other)) restart();
}

/** Reopens the stream after a short delay. The old stream keeps running while the leader collects the tabs' pings. */
function restart() {
  if (isRestarting || !leads()) return;
  isRestarting = true;
  const seats = lastStatus?.kind === "status" ? lastStatus.status.seats : {};
  const tables = Math.max(watches.size, Object.keys(seats).length);
  const open = () => {
    isRestarting = false;
    stream.abort();
    stream = new AbortController();
    openedAt = performance.now();
    if (leads()) void readStream(signIn, watches, stream.signal, send);
  };
  setTimeout(open, Math.max(30, openedAt + tables * RESTART_MS_PER_TABLE - performance.now()));
}

/** @param {number} patienceMs */
function ping(patienceMs) {
  const before = answers;
  send({ kind: "ping", page, watch: own });
  setTimeout(() => answers === before && claim(), patienceMs);
}

function join() {
  if (isSignedOut || !listeners.length) return;
  channel ??= new BroadcastChannel(`razz-${signIn}`);
  channel.onmessage = (event) => receive(event.data);
  ping(150);
}

function leave() {
  channel?.postMessage({ kind: "leave", page });
  channel?.close();
  channel = undefined;
  stream.abort();
  leader = { page: "", term: 0, isHidden: false };
}

/** Ends this tab's stream, and its share of another tab's, for good. */
export function stopListening() {
  isSignedOut = true;
  leave();
}

/** @param {(news: News) => void} listener */
export function listen(listener) {
  listeners.push(listener);
  if (!channel) join();
}

/**
 * Subscribes this page to a table, or unsubscribes it if `watch` is undefined. A new `attempt` restarts the stream.
 * @param {Watch | undefined} watch
 */
export function ask(watch) {
  own = watch;
  send({ kind: "ping", page, watch });
}

setInterval(() => {
  for (const [other, silence] of silences) if (silence() > FORGET_MS) forget(other);
  // A visible tab takes over from a hidden leader, because a phone may freeze a hidden tab without notice.
  if (leader.isHidden && !document.hidden && !leads()) claim();
  else ping(PING_MS);
}, PING_MS);
addEventListener("pagehide", leave);
addEventListener("pageshow", (event) => event.persisted && join());
addEventListener("offline", () => send({ kind: "offline" }));
addEventListener("online", restart);
document.addEventListener("freeze", leave);
document.addEventListener("resume", join);
document.addEventListener("visibilitychange", () => document.hidden || join());
