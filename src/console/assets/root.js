// Shows the deck root that this browser saved while the hand was being played.

import { seenRoot } from "../verify/roots.js";
import { byId } from "./dom.js";

const note = byId("kept-root");
const seen = seenRoot(note.dataset.hand ?? "");
if (seen) {
  const root = Object.assign(document.createElement("code"), { textContent: seen.root });
  const isSame = seen.root === note.dataset.root;
  const use = isSecureContext ? "Your own check here uses this one." : "Enter it when you check the hand yourself.";
  note.className = isSame ? "muted" : "notice bad";
  note.append(`This browser kept the deck root ${seen.isLate ? "in mid-hand" : "before the first action"}: `, root);
  note.append(`. ${use}`);
  if (!isSame) {
    note.prepend("The house now shows another root (ROOT_MISMATCH). ");
    // Override the console's verdict, which does not take the saved root into account.
    document.querySelector("#findings:not(.bad)")?.remove();
    Object.assign(byId("verdict"), { className: "button bad", textContent: "The deck root has changed" });
  }
} else {
  note.className = "muted";
  note.textContent = "This browser has no deck root from while the hand was played.";
}
