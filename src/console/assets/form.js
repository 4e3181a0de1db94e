// Gives the answer to a POST the URL of its empty form. Otherwise "Back" would lead to an error of the browser.

import { byId } from "./dom.js";

history.replaceState(null, "", byId("form").dataset.url);
