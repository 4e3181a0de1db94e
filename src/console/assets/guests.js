// Adds the player selected in the list to the input field above the list.

import { byId } from "./dom.js";

const list = /** @type {HTMLSelectElement} */ (byId("pick"));
const field = /** @type {HTMLInputElement} */ (byId(list.dataset.field ?? ""));

list.addEventListener("change", () => {
  field.value = [...new Set([...field.value.split(/\s+/), list.value])].join(" ").trim();
  list.value = "";
});
