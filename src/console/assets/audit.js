// Runs Reconcile, and shows its progress.

import { byId, post, readLines } from "./dom.js";

const progress = /** @type {HTMLProgressElement} */ (byId("progress"));
let isRunning = false;

/** @param {SubmitEvent} event */
async function run(event) {
  event.preventDefault();
  if (isRunning) return;
  isRunning = true;
  progress.hidden = false;
  progress.value = 0;
  byId("outcome").textContent = "Checking…";
  let outcome = '<p class="notice bad">The check did not finish. Run it again.</p>';
  try {
    await readLines(await post(event), (line) => {
      /** @type {{ outcome: string } | { checked: number, total: number }} */
      const update = JSON.parse(line);
      if ("outcome" in update) outcome = update.outcome;
      else progress.value = update.checked / Math.max(update.total, 1);
    });
  } catch {
    // `outcome` already holds the error message.
  }
  byId("outcome").innerHTML = outcome;
  progress.hidden = true;
  isRunning = false;
}

byId("run").addEventListener("submit", (event) => void run(event));
