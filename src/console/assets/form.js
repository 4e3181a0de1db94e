// Replaces the history entry of a POST response with the URL of the empty form. Otherwise "Back" would lead to a
// browser error page.

import { byId } from "./dom.js";

history.replaceState(null, "", byId("form").dataset.url);
