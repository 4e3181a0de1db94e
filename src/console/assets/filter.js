// Remembers the currency that the visitor chooses, and lets the link to a period keep what the visitor has typed into
// the filter, but not sent yet.

import { byId } from "./dom.js";

const YEAR_SECONDS = 365 * 24 * 60 * 60;

const form = /** @type {HTMLFormElement} */ (byId("filter"));
const currency = form.querySelector("select");

currency?.addEventListener("change", () => {
  const value = encodeURIComponent(currency.value);
  // biome-ignore lint/suspicious/noDocumentCookie: the Cookie Store API needs TLS and a newer Safari
  document.cookie = `razz_currency=${value}; Path=/; Max-Age=${YEAR_SECONDS}; SameSite=Strict`;
});

form.addEventListener("input", () => {
  for (const link of document.getElementById("periods")?.querySelectorAll("a") ?? []) {
    const url = new URL(link.href);
    const isOneDay = url.searchParams.get("from") === url.searchParams.get("to");
    const dropped = isOneDay ? ["from", "to"] : ["from", "to", "at"];
    for (const [name, value] of new FormData(form)) {
      if (!dropped.includes(name)) url.searchParams.set(name, String(value));
    }
    link.href = url.href;
  }
});
