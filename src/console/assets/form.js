// Decides where "Back" and a reload lead: to the empty form, with the currency that was chosen. Without it, the next
// payment would be in the default currency. The entry of a POST response would also lead to a browser error page.

import { byId } from "./dom.js";

const form = byId("form");
const currency = /** @type {HTMLInputElement | null} */ (form.querySelector('input[name$="currency"]'));

function replaceHistoryEntry() {
  const url = new URL(form.dataset.url ?? "", location.href);
  if (currency?.value) url.searchParams.set(currency.name, currency.value);
  else if (currency) url.searchParams.delete(currency.name);
  history.replaceState(null, "", url);
}

currency?.addEventListener("input", replaceHistoryEntry);
replaceHistoryEntry();
