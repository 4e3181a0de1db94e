// Takes the key, the root and the file from the player, and checks again whenever one of them changes.
import { fromBase64, fromHex } from "./bytes.js";
import { drawHand, drawVerdict } from "./draw.js";
import { expect, Unreadable } from "./faults.js";
import { MAX_FILE_BYTES } from "./json.js";
import { importKey, readKey, splitKeys } from "./log.js";
import { verify } from "./verify.js";
import { verdictOf, verdictOfSeveral } from "./words.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Key } from "./log.js" */
/** @import { Outcome } from "./verify.js" */

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const keyField = /** @type {HTMLTextAreaElement} */ (part("key"));
const rootField = /** @type {HTMLInputElement} */ (part("root"));
const fileField = /** @type {HTMLInputElement} */ (part("file"));

/** @type {File[]} */
let chosen = [];
let isKeyFromLink = false;
/** Counts the checks, so that a slow one cannot overwrite the result of a later one. */
let newest = 0;

/** The id of the notice that says why this browser cannot check, if it cannot. */
async function findObstacle() {
  if (!isSecureContext) return "insecure";
  try {
    await importKey(fromHex(`58${"66".repeat(31)}`, 32)); // The base point of Ed25519.
    return null;
  } catch {
    return "unsupported";
  }
}

/** @param {string} text */
function readRoot(text) {
  if (!text) return null;
  expect(/^([0-9a-f]{64}|[a-z0-9+/]{43}=)$/i.test(text), "64 hex digits, or 44 characters of base64");
  return text.length === 64 ? fromHex(text.toLowerCase(), 32) : fromBase64(text);
}

/** @param {HTMLElement} field @param {PromiseSettledResult<unknown>} read */
function markField(field, read) {
  field.ariaInvalid = read.status === "rejected" ? "true" : null;
  part(`${field.id}-error`).textContent = read.status === "rejected" ? read.reason.message : "";
}

/** @param {File} file @param {Key[]} keys @param {Bytes | null} root @returns {Promise<Outcome>} */
function outcomeOf(file, keys, root) {
  const start = file.slice(0, MAX_FILE_BYTES + 1);
  return start.arrayBuffer().then(
    (buffer) => verify(new Uint8Array(buffer), keys, root),
    () => ({ signers: [], error: new Unreadable("It is a folder, or it has changed since you chose it.") }),
  );
}

/** @param {File[]} files @param {Key[]} keys @param {Bytes | null} root */
async function resultOf(files, keys, root) {
  if (files.length > 1) return [drawVerdict(verdictOfSeveral(files.length), [])];
  const outcome = await outcomeOf(files[0], keys, root);
  const { signers, checked } = outcome;
  const notes = signers.map((label) => `log signed with the key ${label}, from ${isKeyFromLink ? "the link" : "you"}`);
  // Cards that nobody has signed would look like a result.
  const hand = checked && signers.length ? drawHand(checked) : [];
  return [drawVerdict(verdictOf(outcome), [files[0].name, ...notes]), ...hand];
}

async function refresh() {
  const turn = ++newest;
  const texts = splitKeys(keyField.value);
  const source = texts.length ? (isKeyFromLink ? "link" : "player") : "nobody";
  for (const name of ["link", "player", "nobody"]) part(`from-${name}`).hidden = name !== source;
  part("answer").replaceChildren(chosen.length ? "Checking…" : "");
  part("hand").replaceChildren();
  const [keys, root] = await Promise.allSettled([
    Promise.all(texts.map(readKey)),
    Promise.resolve(rootField.value.trim()).then(readRoot),
  ]);
  if (turn !== newest) return;
  markField(keyField, keys);
  markField(rootField, root);
  if (!chosen.length) return;
  const isValid = keys.status === "fulfilled" && root.status === "fulfilled";
  const [answer, ...hand] = isValid ? await resultOf(chosen, keys.value, root.value) : ["Correct the marked field."];
  if (turn !== newest) return;
  part("answer").replaceChildren(answer);
  part("hand").replaceChildren(...hand);
}

/** @param {FileList | null} files */
async function choose(files) {
  if (!files?.length) return;
  chosen = [...files];
  fileField.value = ""; // Otherwise choosing the same name again would do nothing.
  await refresh();
  part("answer").scrollIntoView({ block: "nearest" });
}

function takeKeysFromLink() {
  // A link never replaces the player's own key.
  if (isKeyFromLink || !keyField.value.trim()) {
    // Keys have plus signs, and no spaces.
    keyField.value = new URLSearchParams(location.hash.slice(1).replaceAll("+", "%2B")).getAll("key").join("\n");
    isKeyFromLink = true;
  }
  return refresh();
}

/** @param {DragEvent} event */
function drag(event) {
  if (!event.dataTransfer?.types.includes("Files")) return;
  event.preventDefault();
  part("drop").classList.toggle("over", event.type === "dragover");
  if (event.type === "drop") choose(event.dataTransfer.files);
}

const obstacle = await findObstacle();
if (obstacle) {
  part(obstacle).hidden = false;
  part("inputs").hidden = true;
} else {
  keyField.addEventListener("input", () => {
    isKeyFromLink = false;
    refresh();
  });
  rootField.addEventListener("input", refresh);
  fileField.addEventListener("change", () => choose(fileField.files));
  addEventListener("dragover", drag);
  addEventListener("dragleave", drag);
  addEventListener("drop", drag);
  addEventListener("hashchange", takeKeysFromLink);
  takeKeysFromLink();
  choose(fileField.files); // The player may have been faster than this script.
}
