// Reads the keys, deck root and files that the player provides, and reruns the check whenever any of them changes.
import { fromBase64, fromHex } from "./bytes.js";
import { bytesOf, withFiles } from "./chosen.js";
import { drawCut, drawHand, drawReceiptsFile, drawVerdict } from "./draw.js";
import { expect } from "./faults.js";
import { readEvidence } from "./file.js";
import { verdictOfCut } from "./grade.js";
import { MAX_FILE_BYTES } from "./json.js";
import { importKey, readKey, splitKeys } from "./log.js";
import { seenRoot } from "./roots.js";
import { verify } from "./verify.js";
import { verdictOf, verdictOfBadReceipts, verdictOfSeveral } from "./words.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Chosen, ReceiptsFile } from "./chosen.js" */
/** @import { Key } from "./log.js" */
/** @import { SeenRoot } from "./roots.js" */
/** @import { Outcome } from "./verify.js" */

/** @typedef {{ answer: (Node | string)[], hand?: Node[] }} Result */

/** @param {string} id */
const part = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const keyField = /** @type {HTMLTextAreaElement} */ (part("key"));
const rootField = /** @type {HTMLInputElement} */ (part("root"));
const fileField = /** @type {HTMLInputElement} */ (part("file"));
const receiptsField = /** @type {HTMLInputElement} */ (part("receipts"));

/** The selected files. Changes are chained on this promise, so they apply in order. @type {Promise<Chosen>} */
let chosen = Promise.resolve({ evidence: [], kept: [] });
let isKeyFromLink = false;
/** Counts the checks, so that a slow one cannot overwrite the result of a later one. */
let newest = 0;

/** Returns the ID of the notice that explains why this browser cannot run the check, or `null` if it can. */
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

/**
 * Returns the deck root to check against. A root that the player entered takes precedence over one that this browser
 * saved.
 * @param {Bytes} bytes @param {Bytes | null} entered
 */
function rootFor(bytes, entered) {
  const seen = entered ? undefined : seenRoot(readEvidence(bytes).handId);
  return { seen, root: seen ? fromHex(seen.root, 32) : entered };
}

/** @param {Chosen} files @param {Key[]} keys @param {Bytes | null} entered @returns {Promise<Result>} */
async function resultOf({ evidence, kept }, keys, entered) {
  if (evidence.length > 1) return { answer: [drawVerdict(verdictOfSeveral(evidence.length), [])] };
  for (const { name, fault } of kept) if (fault) return { answer: [drawVerdict(verdictOfBadReceipts(fault), [name])] };
  const receipts = kept.flatMap((file) => file.receipts);
  /** @type {Outcome & { seen?: SeenRoot }} */
  const outcome = await bytesOf(evidence[0], MAX_FILE_BYTES)
    .then(async (bytes) => {
      const { seen, root } = rootFor(bytes, entered);
      return { seen, ...(await verify(bytes, keys, root, receipts)) };
    })
    .catch((error) => ({ signers: [], error }));
  const { signers, checked, seen } = outcome;
  const notes = signers.map((label) => `log signed with the key ${label}, from ${isKeyFromLink ? "the link" : "you"}`);
  if (seen) notes.push(`this browser kept the deck root ${seen.root}`);
  const answer = [drawVerdict(verdictOf(outcome), [evidence[0].name, ...notes])];
  // Show the cards only if a signature was verified, because the player could otherwise mistake them for proved.
  if (!checked || !signers.length) return { answer };
  if (checked.hand.opening.cutTimeMs || kept.length) answer.push(drawCut(verdictOfCut(checked, kept.length > 0)));
  return { answer, hand: drawHand(checked, seen?.isLate) };
}

/** @param {Result} result */
function show({ answer, hand = [] }) {
  part("answer").replaceChildren(...answer);
  part("hand").replaceChildren(...hand);
}

/** @param {ReceiptsFile} file */
function removeReceipts(file) {
  chosen = chosen.then(({ evidence, kept }) => ({ evidence, kept: kept.filter((one) => one !== file) }));
  receiptsField.focus();
  refresh();
}

async function refresh() {
  const turn = ++newest;
  const texts = splitKeys(keyField.value);
  const source = texts.length ? (isKeyFromLink ? "link" : "player") : "nobody";
  for (const name of ["link", "player", "nobody"]) part(`from-${name}`).hidden = name !== source;
  show({ answer: [] });
  const files = await chosen;
  const [keys, root] = await Promise.allSettled([
    Promise.all(texts.map(readKey)),
    Promise.resolve(rootField.value.trim()).then(readRoot),
  ]);
  if (turn !== newest) return;
  markField(keyField, keys);
  markField(rootField, root);
  part("kept").replaceChildren(...files.kept.map((file) => drawReceiptsFile(file, () => removeReceipts(file))));
  if (!files.evidence.length) return show({ answer: files.kept.length ? ["Now add the evidence of a hand."] : [] });
  if (keys.status === "rejected" || root.status === "rejected") return show({ answer: ["Correct the marked field."] });
  show({ answer: ["Checking…"] });
  const result = await resultOf(files, keys.value, root.value);
  if (turn === newest) show(result);
}

/** @param {HTMLInputElement} field The input to which the player added the files. */
async function choose(field, files = [...(field.files ?? [])]) {
  if (!files.length) return;
  chosen = chosen.then((before) => withFiles(before, files, field === receiptsField));
  field.value = ""; // Otherwise choosing the same name again would do nothing.
  await refresh();
  part("answer").scrollIntoView({ block: "nearest" });
}

function takeKeysFromLink() {
  // A link never replaces the player's own key.
  if (isKeyFromLink || !keyField.value.trim()) {
    // Escape plus signs, which `URLSearchParams` would decode as spaces. Keys contain plus signs, but never spaces.
    keyField.value = new URLSearchParams(location.hash.slice(1).replaceAll("+", "%2B")).getAll("key").join("\n");
    isKeyFromLink = true;
  }
  return refresh();
}

/** @param {DragEvent} event */
function drag(event) {
  if (!event.dataTransfer?.types.includes("Files")) return;
  event.preventDefault();
  const isOnCuts = event.composedPath().includes(part("cuts"));
  part("drop").classList.toggle("over", event.type === "dragover" && !isOnCuts);
  part("cuts").classList.toggle("over", event.type === "dragover" && isOnCuts);
  if (event.type === "drop") choose(isOnCuts ? receiptsField : fileField, [...event.dataTransfer.files]);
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
  addEventListener("dragover", drag);
  addEventListener("dragleave", drag);
  addEventListener("drop", drag);
  addEventListener("hashchange", takeKeysFromLink);
  takeKeysFromLink();
  for (const field of [fileField, receiptsField]) {
    field.addEventListener("change", () => choose(field));
    choose(field); // The player may have chosen files before this script ran.
  }
}
