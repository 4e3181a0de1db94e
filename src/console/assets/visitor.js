// Clears this page once the browser has signed out, or has signed in as somebody else. The console stores nothing, so
// it cannot end a stream that was opened with the earlier token. The tabs therefore tell each other.
//
// Each page announces its visitor. The sign-in page cannot tell whether anybody is still signed in, so it announces "",
// and the other tabs ask the console.

import { byId } from "./dom.js";
import { stopListening } from "./tabs.js";

const visitor = byId("alerts").dataset.visitor;
let hasEnded = false;

function end() {
  if (hasEnded) return;
  hasEnded = true;
  stopListening();
  document.body.hidden = true;
  document.title = "Razz dealer";
  // A reload would send this page's form again, with the new visitor's token.
  location.replace(location.pathname + location.search);
}

async function check() {
  try {
    const response = await fetch("/visitor", { redirect: "manual" });
    const isSignedOut = response.type === "opaqueredirect";
    if (isSignedOut || (response.ok && (await response.text()) !== visitor)) end();
  } catch {
    // A lost connection signs nobody out.
  }
}

/** Checks before a page from the back/forward cache is seen again. */
async function checkUnseen() {
  document.body.hidden = true;
  await check();
  document.body.hidden = hasEnded;
}

if (visitor) {
  const channel = new BroadcastChannel("razz-visitor");
  channel.onmessage = ({ data }) => {
    if (!data) void check();
    else if (data !== visitor) end();
  };
  channel.postMessage(visitor);

  // A tab that was frozen or cached may have missed an announcement.
  addEventListener("pageshow", (event) => event.persisted && checkUnseen());
  document.addEventListener("visibilitychange", () => document.hidden || check());
}
