// Keeps the screen on while the page shows a live table. Browsers offer this only over HTTPS and at localhost.

import { byId } from "./dom.js";

/** @type {WakeLockSentinel | undefined} */
let lock;
/** Updates run one at a time, so the page never holds two locks. */
let updates = Promise.resolve();

const showsTable = () => document.getElementById("connection") !== null;

async function update() {
  try {
    if (document.hidden || !showsTable()) await lock?.release();
    else if (!lock || lock.released) lock = await navigator.wakeLock.request("screen");
  } catch {
    // The browser may refuse, for example on a low battery. The table works without the lock.
  }
}

function queueUpdate() {
  updates = updates.then(update);
}

if (navigator.wakeLock && showsTable()) {
  // A hidden page loses its lock, and Safari may grant one only after a gesture.
  for (const type of ["visibilitychange", "pageshow", "click", "touchend"]) addEventListener(type, queueUpdate, true);
  // Release the lock when a notice replaces the table, which happens when the table's stream ends permanently.
  new MutationObserver(queueUpdate).observe(byId("main"), { childList: true });
  queueUpdate();
}
