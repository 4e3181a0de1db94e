// Tells a player which terms of the table differ from those that they last saw in this browser. Unlike an event, this
// also covers a change that was made while the page was closed. The notice stays until the player dismisses it.

import { byId, here, stored } from "./dom.js";

/** Only players have this element. */
const notice = document.getElementById("new-terms");
const key = `razz-terms-${here.slice(here.lastIndexOf("/") + 1).toLowerCase()}-${notice?.dataset.player}`;
let seen = new URLSearchParams(stored("localStorage", key));

function readTerms() {
  const names = [...byId("terms").querySelectorAll("dt")];
  return new URLSearchParams(names.map((name) => [name.textContent ?? "", name.nextSibling?.textContent ?? ""]));
}

function acceptTerms() {
  seen = readTerms();
  stored("localStorage", key, String(seen));
  showChangedTerms();
}

export function showChangedTerms() {
  if (!notice) return;
  const terms = readTerms();
  const names = [...new Set([...terms.keys(), ...seen.keys()])].filter((name) => terms.get(name) !== seen.get(name));
  const changes = names.map((name) => `${name}: ${terms.get(name) ?? "none"} instead of ${seen.get(name) ?? "none"}.`);

  notice.hidden = changes.length === 0;
  byId("changed-terms").textContent = notice.hidden ? "" : ["New hands have new terms.", ...changes].join("\n");
  setExpanded(false);
}

/** @param {boolean} isExpanded */
function setExpanded(isExpanded) {
  notice?.classList.toggle("expanded", isExpanded);
  byId("accept-terms").textContent = isClipped() ? "More" : "Got it";
}

/** A long notice is clipped so that it covers no card. The player must expand it before they can dismiss it. */
function isClipped() {
  const text = byId("changed-terms");
  return !notice?.classList.contains("expanded") && text.scrollHeight > text.clientHeight + 2;
}

if (notice) {
  byId("accept-terms").addEventListener("click", () => (isClipped() ? setExpanded(true) : acceptTerms()));
  addEventListener("resize", () => setExpanded(notice.classList.contains("expanded")));
  if (String(seen)) showChangedTerms();
  else acceptTerms();
}
