// All checks of docs/audit/evidence-format.md, in their order.
import { checkActors } from "./actors.js";
import { checkCards } from "./cards.js";
import { readEvidence } from "./file.js";
import { checkIncluded, checkSigned } from "./log.js";
import { leafOf, readHand } from "./records.js";
import { checkPlay } from "./referee.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Key } from "./log.js" */

/** @typedef {Awaited<ReturnType<typeof verify>>} Checked It is proved only if it has a `signer`. */

/** Throws `Unreadable` or `Refused`. @param {Bytes} bytes @param {Key[]} keys @param {Bytes | null} keptRoot */
export async function verify(bytes, keys, keptRoot) {
  const file = readEvidence(bytes);
  const signer = keys.length ? await checkSigned(file.ended, keys) : null;
  await checkIncluded(file.ended, await leafOf(file));
  const hand = readHand(file);
  const { known, areOpenCardsProved } = await checkCards(hand, file, keptRoot);
  const play = checkPlay(hand, known);
  checkActors(hand);
  return { file, signer, hand, play, keptRoot, areOpenCardsProved };
}
