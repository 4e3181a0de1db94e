// Checks 6 to 10: verifies each card against the deck root, and against the seat that it was dealt to.
import { areDistinct, chunks, same, toHex } from "./bytes.js";
import { checkCut, checkReceipts } from "./cut.js";
import { check } from "./faults.js";
import { proveCard, proveCards, proveDeck } from "./proofs.js";
import { revealedBy } from "./records.js";
import { orderOf } from "./shuffle.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Evidence } from "./file.js" */
/** @import { Receipt } from "./receipts.js" */
/** @import { Hand } from "./records.js" */
/** @import { DeckSecret, OpenCard } from "./schema.js" */

/** @param {DeckSecret} deck */
async function recordedDeck(deck) {
  if ("seed" in deck) return { order: await orderOf(deck.seed), secret: deck.seed, isScripted: false };
  return { order: [...deck.script.order], secret: deck.script.saltsKey, isScripted: true };
}

/** @param {Hand} hand @param {Evidence} file @param {{ handId: string, root: Bytes }} proof */
function checkSameHand(hand, file, { handId, root }) {
  check(handId === file.handId && same(root, hand.root), "OTHER_HAND", "A proof is for another hand or deck.");
}

/** @param {Hand} hand @param {Evidence} file @param {OpenCard[]} revealed */
async function checkHidden(hand, file, revealed) {
  const own = hand.opening.dealtIn.filter(({ playerId }) => playerId === file.playerId);
  const visible = [...own, ...hand.events.flatMap((event) => event.handMucked ?? [])];
  const seesAll = !file.playerId || file.deck || hand.opening.settings.openDecks;
  for (const proof of file.cards) {
    const { position } = proof;
    checkSameHand(hand, file, proof);
    await proveCard(hand, proof);
    const dealt = hand.events.find((event) => (event.cardDealt ?? event.commonCardDealt)?.position === position);
    check(dealt, "NOT_DEALT", `Position ${position} was never dealt.`);
    const seat = dealt.cardDealt?.seat;
    const maySee = revealed.some((one) => one.position === position) || visible.some((one) => one.seat === seat);
    check(seesAll || maySee, "WRONG_SEAT", `Position ${position} went to seat ${seat}, not to ${file.playerId}.`);
  }
}

/**
 * @param {Hand} hand @param {Evidence} file
 * @param {Bytes | null} root The deck root that the player saved, if any.
 * @param {Receipt[]} receipts
 */
export async function checkCards(hand, file, root, receipts) {
  const revealed = hand.records.flatMap((record) => {
    const salts = chunks(record.salts, 16);
    return revealedBy(record).map((card, at) => ({ ...card, salt: salts[at] }));
  });
  const nodes = hand.records.flatMap((record) => chunks(record.proofNodes, 32));
  // Only a hand that was voided without its key, or before its first card, may lack this proof.
  const needsProof = nodes.length > 0 || hand.events.some((event) => event.potAwarded || event.handSettled);
  if (needsProof) await proveCards(hand, revealed, nodes);
  const all = [...revealed, ...file.cards];
  for (const { deck } of hand.records) if (deck) all.push(...(await proveDeck(hand, await recordedDeck(deck))));
  await checkCut(hand);
  checkReceipts(hand, receipts);
  check(!root || same(root, hand.root), "ROOT_MISMATCH", `The deck's root is ${toHex(hand.root)}, not yours.`);
  await checkHidden(hand, file, revealed);
  if (file.deck) {
    checkSameHand(hand, file, file.deck);
    all.push(...(await proveDeck(hand, file.deck)));
  }
  const known = new Map(all.map(({ position, card }) => [position, card]));
  for (const { position, card } of all) {
    check(known.get(position) === card, "CARD_MISMATCH", `Position ${position} has two different cards.`);
  }
  check(areDistinct([...known.values()]), "REPEATED_CARD", "A card is at two positions.");
  return { known, areOpenCardsProved: needsProof || file.deck !== null };
}
