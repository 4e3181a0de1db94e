// Classifies files as evidence or receipts by their content, so that the player can add a file to either input.
import { Unreadable } from "./faults.js";
import { encodingOf, MAX_FILE_BYTES } from "./json.js";
import { MAX_RECEIPTS_BYTES, readReceipts } from "./receipts.js";
/** @import { Receipt } from "./receipts.js" */

/** @typedef {{ name: string, receipts: Receipt[], torn: number, fault?: string }} ReceiptsFile */
/** @typedef {{ evidence: File[], kept: ReceiptsFile[] }} Chosen */

/**
 * Reads up to `limit + 1` bytes, so that the caller can detect a file that is too large.
 * @param {File} file @param {number} limit
 */
export async function bytesOf(file, limit) {
  try {
    return new Uint8Array(await file.slice(0, limit + 1).arrayBuffer());
  } catch {
    throw new Unreadable("It is a folder, or it has changed since you chose it.");
  }
}

/** @param {File} file @param {boolean} inDoubt */
async function hasReceipts(file, inDoubt) {
  const bytes = await bytesOf(file, MAX_FILE_BYTES).catch(() => new Uint8Array());
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes);
  // The backslashes are those of evidence inside a response. A hand history has a `hand_number` too.
  if (/"format\\?"\s*:\s*\\?"razz\.(evidence|proof)\.|"(evidence|hand)"\s*:/.test(text)) return false;
  return inDoubt || text.includes('"hand_number"');
}

/** Reads a receipts file immediately, because the cutting program may append to it later. @param {File} file */
function receiptsFileOf(file) {
  const reading = bytesOf(file, MAX_RECEIPTS_BYTES).then(readReceipts);
  return reading.then(
    (lines) => ({ name: file.name, ...lines }),
    (error) => ({ name: file.name, receipts: [], torn: 0, fault: String(error.message) }),
  );
}

/**
 * Adds `files` to the selection. New evidence replaces the old. Receipts files accumulate, even if they have the same
 * name, because each device has its own file.
 * @param {Chosen} before @param {File[]} files
 * @param {boolean} areForReceipts Whether the player added the files to the receipts input.
 * @returns {Promise<Chosen>}
 */
export async function withFiles(before, files, areForReceipts) {
  const [evidence, kept] = [/** @type {File[]} */ ([]), [...before.kept]];
  for (const file of files) {
    if (await hasReceipts(file, areForReceipts)) kept.push(await receiptsFileOf(file));
    else evidence.push(file);
  }
  return { evidence: evidence.length ? evidence : before.evidence, kept };
}
