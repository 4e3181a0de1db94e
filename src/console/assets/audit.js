// Runs Reconcile, and shows its progress. The tab keeps the result, so that it survives "Back" and a reload.

import { AUDIT_KEY, byId, post, readLines, stored } from "./dom.js";

/** @typedef {{ outcome: string, csv?: string }} Result */

const progress = /** @type {HTMLProgressElement} */ (byId("progress"));
const { visitor } = byId("alerts").dataset;
let isRunning = false;

/** @param {Result} result */
function show({ outcome, csv = "" }) {
  byId("outcome").innerHTML = outcome;
  const file = new Blob([csv], { type: "text/csv" });
  byId("outcome").querySelector("a[download]")?.setAttribute("href", URL.createObjectURL(file));
}

/** @param {SubmitEvent} event */
async function run(event) {
  event.preventDefault();
  if (isRunning) return;
  isRunning = true;
  progress.hidden = false;
  progress.value = 0;
  byId("outcome").textContent = "Checking…";
  stored("sessionStorage", AUDIT_KEY, "");

  /** @type {Result} */
  let result = { outcome: '<p class="notice bad">The check did not finish. Run it again.</p>' };
  try {
    await readLines(await post(event), (line) => {
      /** @type {Result | { checked: number, total: number }} */
      const update = JSON.parse(line);
      if ("outcome" in update) result = update;
      else progress.value = update.checked / Math.max(update.total, 1);
    });
  } catch {
    // `result` already holds the error message.
  }

  if (result.csv) stored("sessionStorage", AUDIT_KEY, JSON.stringify({ ...result, visitor }));
  show(result);
  progress.hidden = true;
  isRunning = false;
}

byId("run").addEventListener("submit", (event) => void run(event));

/** @type {(Result & { visitor?: string }) | null} */
const kept = JSON.parse(stored("sessionStorage", AUDIT_KEY) || "null");
if (kept && kept.visitor === visitor) show(kept);
