// All checks of docs/audit/evidence-format.md, in their order.
import { checkActors } from "./actors.js";
import { checkCards } from "./cards.js";
import { readEvidence } from "./file.js";
import { checkIncluded, checkSigned } from "./log.js";
import { leafOf, readHand } from "./records.js";
import { checkPlay } from "./referee.js";
import { warningsOf } from "./warnings.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Evidence } from "./file.js" */
/** @import { Key } from "./log.js" */

/** @typedef {Awaited<ReturnType<typeof checkHand>>} Checked */
/** @typedef {{ signers: string[], checked?: Checked, error?: unknown }} Outcome Nothing is proved without a signer. */

/** @param {Evidence} file @param {Bytes | null} keptRoot */
async function checkHand(file, keptRoot) {
  await checkIncluded(file.ended, await leafOf(file));
  const hand = readHand(file);
  const { known, areOpenCardsProved } = await checkCards(hand, file, keptRoot);
  const play = checkPlay(hand, known);
  checkActors(hand);
  return { file, hand, play, keptRoot, areOpenCardsProved, warnings: [...warningsOf(hand, play)] };
}

/** @param {Bytes} bytes @param {Key[]} keys @param {Bytes | null} keptRoot @returns {Promise<Outcome>} */
export async function verify(bytes, keys, keptRoot) {
  /** @type {string[]} */
  let signers = [];
  try {
    const file = readEvidence(bytes);
    if (keys.length) signers = await checkSigned(file.ended, keys);
    return { signers, checked: await checkHand(file, keptRoot) };
  } catch (error) {
    return { signers, error };
  }
}
