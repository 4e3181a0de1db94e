// Signs in with the token in the URL fragment of an invitation link. The token stays inside this script, so the tab's
// history never contains it, not even as form data to resubmit.

import { AUDIT_KEY, byId, stored } from "./dom.js";

const main = byId("main");
const form = byId("sign-in");
const unreachable = byId("unreachable");
const { next = "/", check } = form.dataset;
/** The number of sign-in attempts. Only the response to the latest attempt is shown. */
let attempts = 0;

/** @param {HTMLElement} panel */
function show(panel) {
  panel.hidden = false;
  main.replaceChildren(panel);
  document.getElementById("token")?.focus();
}

/**
 * Sends a sign-in request. Without a token, the request only checks whether the browser is already signed in.
 * @param {Record<string, string>} values
 * @returns {Promise<void>}
 */
async function send(values) {
  const attempt = ++attempts;
  if (values.token) main.textContent = "Signing in…";
  let answer = null;
  try {
    const response = await fetch("/sign-in", { method: "POST", body: new URLSearchParams({ ...values, link: "1" }) });
    if (response.status === 204) return location.replace(next);
    answer = new DOMParser().parseFromString(await response.text(), "text/html").querySelector("section");
  } catch {
    // The code below reports a failed sign-in by showing the `unreachable` panel.
  }
  if (attempt !== attempts) return;
  show(values.token ? (answer ?? unreachable) : form);
  const button = values.token ? main.querySelector("button") : null;
  if (button) button.onclick = () => send({ ...values, [button.name]: "1" });
}

/** @returns {boolean} Whether the URL contained a token. */
function takeToken() {
  const token = location.hash.slice(1);
  // The fragment #main is not a token, but the target of the "Skip to the content" link.
  if (!token || token === main.id) return false;
  history.replaceState(null, "", location.pathname + location.search);
  void send({ token });
  return true;
}

// Signing out leads here, so `visitor.js` in the other tabs must check whether their visitor is still signed in.
new BroadcastChannel("razz-visitor").postMessage("");
stored("sessionStorage", AUDIT_KEY, "");

addEventListener("hashchange", takeToken);
if (!takeToken()) {
  if (check) void send({});
  else show(form);
}
