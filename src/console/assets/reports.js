// Loads the reports that were too slow to be part of the page.

import { byId, request } from "./dom.js";

async function loadReports() {
  const placeholder = byId("reports");
  const link = /** @type {HTMLAnchorElement} */ (placeholder.querySelector("a"));
  const notice = /** @type {HTMLElement} */ (link.parentElement);
  notice.textContent = "The reports are loading.";

  try {
    const response = await request(link.href);
    const reports = new DOMParser().parseFromString(await response.text(), "text/html").getElementById("reports");
    if (!reports) throw new Error("the page has no reports");
    placeholder.replaceWith(reports);
  } catch {
    notice.className = "notice bad";
    notice.textContent = "The reports did not load. Reload the page.";
  }
}

void loadReports();
