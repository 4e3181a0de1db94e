// Signs in with the token in the fragment of an invitation. The token stays in this script, so no entry of the tab's
// history has it, not even as a form to send again.

import { byId } from "./dom.js";

const main = byId("main");
const form = byId("sign-in");
const unreachable = byId("unreachable");
const { next = "/", check } = form.dataset;
/** Counts the attempts. Only the answer to the newest one is shown. */
let attempts = 0;

/** @param {HTMLElement} panel */
function show(panel) {
  panel.hidden = false;
  main.replaceChildren(panel);
  document.getElementById("token")?.focus();
}

/**
 * Without a token, it only asks whether the browser is signed in.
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
    // The panel `unreachable` says so.
  }
  if (attempt !== attempts) return;
  show(values.token ? (answer ?? unreachable) : form);
  const button = values.token ? main.querySelector("button") : null;
  if (button) button.onclick = () => send({ ...values, [button.name]: "1" });
}

/** @returns {boolean} whether the address had a token */
function takeToken() {
  const token = location.hash.slice(1);
  // "Skip to the content" leads to #main.
  if (!token || token === main.id) return false;
  history.replaceState(null, "", location.pathname + location.search);
  void send({ token });
  return true;
}

addEventListener("hashchange", takeToken);
if (!takeToken()) {
  if (check) void send({});
  else show(form);
}
