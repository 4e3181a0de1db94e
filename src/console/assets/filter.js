// Lets the link to a period keep what the visitor has typed into the filter, but not sent yet.

import { byId } from "./dom.js";

const form = /** @type {HTMLFormElement} */ (byId("filter"));

form.addEventListener("input", () => {
  for (const link of byId("periods").querySelectorAll("a")) {
    const url = new URL(link.href);
    for (const [name, value] of new FormData(form)) {
      if (name !== "from" && name !== "to") url.searchParams.set(name, String(value));
    }
    link.href = url.href;
  }
});
