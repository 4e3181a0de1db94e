// Parses an evidence file. See "The file" in docs/audit/evidence-format.md.
import { fromBase64, fromHex } from "./bytes.js";
import { adviceFor, readDownload } from "./download.js";
import { expect, Unreadable } from "./faults.js";
import { expectFields, listOf, objectOf, stringOf } from "./json.js";
import { readInclusion } from "./log.js";
/** @import { Bytes } from "./bytes.js" */

/** @typedef {ReturnType<typeof readEvidence>} Evidence */

export const UUID = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;
export const PLAYER_ID = /^[!-~]{1,64}$/;

/** @param {unknown} value */
const readId = (value) => stringOf(value, UUID, "a hand id in lower case");

/** @param {unknown} value */
function readCard(value) {
  const [rank, suit] = stringOf(value, /^[A2-9TJQK][cdhs]$/, "a card such as Ac or Td");
  return 4 * "A23456789TJQK".indexOf(rank) + "cdhs".indexOf(suit);
}

/** @param {Record<string, unknown>} proof @param {string} kind @param {string[]} fields */
function readProofHead(proof, kind, fields) {
  expect(proof.format === "razz.proof.v1" && proof.kind === kind, `a proof of kind "${kind}"`);
  expectFields(proof, ["format", "kind", "hand_id", "root", ...fields]);
  return { handId: readId(proof.hand_id), root: fromHex(proof.root, 32) };
}

/** @param {Record<string, unknown>} proof */
function readCardProof(proof) {
  const head = readProofHead(proof, "card", ["position", "card", "salt", "path"]);
  expect(typeof proof.position === "number" && proof.position <= 255, "a position from 0 to 255");
  const path = listOf(proof.path, "hashes").map((hash) => fromHex(hash, 32));
  return { ...head, position: proof.position, card: readCard(proof.card), salt: fromHex(proof.salt, 16), path };
}

/** @param {Record<string, unknown>} proof */
function readDeckProof(proof) {
  const isScripted = "salts_key" in proof;
  const secret = isScripted ? "salts_key" : "seed";
  const head = readProofHead(proof, "deck", ["order", secret]);
  return { ...head, order: listOf(proof.order, "cards").map(readCard), isScripted, secret: fromHex(proof[secret], 32) };
}

/** @param {Bytes} bytes */
export function readEvidence(bytes) {
  let isProof = false;
  try {
    const file = objectOf(readDownload(bytes));
    isProof = file.format === "razz.proof.v1";
    return evidenceOf(file);
  } catch (error) {
    const aboutProof = "It is a proof file, for razz-dealer verify. Download the evidence of the whole hand instead.";
    if (error instanceof Unreadable) error.advice = isProof ? aboutProof : adviceFor(bytes);
    throw error;
  }
}

/** @param {Record<string, unknown>} file */
function evidenceOf(file) {
  expect(file.format === "razz.evidence.v1", 'the format "razz.evidence.v1"');
  const optional = ["player_id", "sealed_cards", "sealed_paths", "deck"];
  expectFields(file, ["format", "hand_id", "records", "ended", "cards"], optional);
  const records = listOf(file.records, "at least one record", 1).map(fromBase64);
  for (const record of records) expect(record.length <= 256 << 10, "records of at most 256 KiB");
  for (const path of "sealed_paths" in file ? listOf(file.sealed_paths, "at most 3 sealed paths", 0, 3) : []) {
    for (const hash of listOf(path, "6 hashes", 6, 6)) fromHex(hash, 32);
  }
  const handId = readId(file.hand_id);
  return {
    handId,
    id: fromHex(handId.replaceAll("-", ""), 16),
    records,
    ended: readInclusion(stringOf(file.ended, /./, 'a text in "ended"')),
    cards: listOf(file.cards, "at most 52 cards", 0, 52).map(objectOf).map(readCardProof),
    playerId: "player_id" in file ? stringOf(file.player_id, PLAYER_ID, "a player id without spaces") : null,
    sealedCards: "sealed_cards" in file ? fromBase64(file.sealed_cards) : null,
    deck: "deck" in file ? readDeckProof(objectOf(file.deck)) : null,
  };
}
