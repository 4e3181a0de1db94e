// Verifies card, hand and deck proofs. See "The checks" in docs/audit/proof-formats.md.
import { areDistinct, same, sha256 } from "./bytes.js";
import { check } from "./faults.js";
import { orderOf, saltsOf } from "./shuffle.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Hand } from "./records.js" */

/** @typedef {{ position: number, card: number, salt: Bytes }} Salted */

/** @param {Hand} hand @param {Salted} salted */
const cardLeaf = (hand, { position, salt, card }) => sha256("razz.card.v1", hand.id, [position], salt, [card]);

/** @param {Bytes} left @param {Bytes} right */
const deckNode = (left, right) => sha256("razz.node.v1", left, right);

/** @param {Hand} hand @param {Salted & { path: Bytes[] }} proof */
export async function proveCard(hand, proof) {
  const { position, path } = proof;
  check(path.length === 6, "PATH_LENGTH", "The path of a card does not have 6 nodes.");
  check(position < 52, "POSITION_BEYOND", `A deck has no position ${position}.`);
  let hash = await cardLeaf(hand, proof);
  for (const [level, other] of path.entries()) {
    hash = await ((position >> level) & 1 ? deckNode(other, hash) : deckNode(hash, other));
  }
  check(same(hash, hand.root), "ROOT_MISMATCH", `The card at position ${position} does not lead to the deck's root.`);
}

/** @param {Hand} hand @param {Salted[]} cards In any order. Positions must be below 52. @param {Bytes[]} nodes */
export async function proveCards(hand, cards, nodes) {
  check(cards.length, "NO_CARDS", "No card was revealed.");
  check(areDistinct(cards.map(({ position }) => position)), "REPEATED_POSITION", "A position is revealed twice.");
  let used = 0;
  /** @type {(first: number, width: number) => Promise<Bytes>} */
  const subtree = async (first, width) => {
    const known = cards.find(({ position }) => position >= first && position < first + width);
    if (!known && first + width <= 52) {
      check(used < nodes.length, "MISSING_NODES", "The proof of the open cards has too few nodes.");
      return nodes[used++];
    }
    if (width === 1) return known ? cardLeaf(hand, known) : sha256("razz.padding.v1");
    return deckNode(await subtree(first, width / 2), await subtree(first + width / 2, width / 2));
  };
  const root = await subtree(0, 64);
  check(used === nodes.length, "EXTRA_NODES", "The proof of the open cards has too many nodes.");
  check(same(root, hand.root), "ROOT_MISMATCH", "The cards do not lead to the deck's root.");
  check(areDistinct(cards.map(({ card }) => card)), "REPEATED_CARD", "A card is at two positions.");
}

/**
 * Verifies a whole deck against the hand's deck root, and returns the deck's cards.
 * @param {Hand} hand @param {{ order: number[], secret: Bytes, isScripted: boolean }} deck
 */
export async function proveDeck(hand, { order, secret, isScripted }) {
  check(isScripted === hand.isScripted, "WRONG_DECK_ORIGIN", "The deck has another origin than the hand says.");
  check(order.length === 52, "ORDER_LENGTH", "The deck does not have 52 cards.");
  check(isScripted || same(order, await orderOf(secret)), "ORDER_MISMATCH", "The seed gives another order.");
  const salts = await saltsOf(secret, isScripted);
  const cards = order.map((card, position) => ({ position, card, salt: salts[position] }));
  await proveCards(hand, cards, []);
  return cards;
}
