// Decides where "Back" and a reload lead: to the empty form, with the currency that was chosen. Without it, the next
// payment could be in another currency. The entry of a POST response would also lead to a browser error page.

import { byId } from "./dom.js";

const DEFAULT_CURRENCY = "(default)";

const form = byId("form");
const currency = /** @type {HTMLInputElement | null} */ (form.querySelector('input[name$="currency"]'));

function replaceHistoryEntry() {
  const url = new URL(form.dataset.url ?? "", location.href);
  if (currency) url.searchParams.set(currency.name, currency.value || DEFAULT_CURRENCY);
  history.replaceState(null, "", url);
}

currency?.addEventListener("input", replaceHistoryEntry);
replaceHistoryEntry();

// A page from the back/forward cache still has its request ID, so the dealer would take a new payment for a retry.
addEventListener("pageshow", ({ persisted }) => {
  if (!persisted) return;
  form.hidden = true;
  // Unlike a reload, this never sends the form again.
  location.replace(location.pathname + location.search);
});
