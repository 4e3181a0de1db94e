// Runs all checks of docs/audit/evidence-format.md in the specified order.
import { checkActors } from "./actors.js";
import { checkCards } from "./cards.js";
import { gradeOf } from "./cut.js";
import { readEvidence } from "./file.js";
import { checkIncluded, checkSigned } from "./log.js";
import { leafOf, readHand } from "./records.js";
import { checkPlay } from "./referee.js";
import { warningsOf } from "./warnings.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Evidence } from "./file.js" */
/** @import { Key } from "./log.js" */
/** @import { Receipt } from "./receipts.js" */

/** @typedef {Awaited<ReturnType<typeof checkHand>>} Checked */
/**
 * The result of verifying a file. Nothing is proved if `signers` is empty.
 * @typedef {{ signers: string[], checked?: Checked, error?: unknown }} Outcome
 */

/** @param {Evidence} file @param {Bytes | null} keptRoot @param {Receipt[]} receipts */
async function checkHand(file, keptRoot, receipts) {
  await checkIncluded(file.ended, await leafOf(file));
  const hand = await readHand(file);
  const { known, areOpenCardsProved } = await checkCards(hand, file, keptRoot, receipts);
  const play = checkPlay(hand, known);
  checkActors(hand);
  const cut = gradeOf(hand, receipts);
  return { file, hand, play, cut, keptRoot, areOpenCardsProved, warnings: [...warningsOf(hand, play)] };
}

/**
 * @param {Bytes} bytes @param {Key[]} keys @param {Bytes | null} keptRoot @param {Receipt[]} receipts
 * @returns {Promise<Outcome>}
 */
export async function verify(bytes, keys, keptRoot, receipts) {
  /** @type {string[]} */
  let signers = [];
  try {
    const file = readEvidence(bytes);
    if (keys.length) signers = await checkSigned(file.ended, keys);
    return { signers, checked: await checkHand(file, keptRoot, receipts) };
  } catch (error) {
    return { signers, error };
  }
}
