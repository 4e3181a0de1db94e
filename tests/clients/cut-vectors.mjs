// The modules of the players' page pass the vectors of the cut. tests/clients/steps bundles and runs this file.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { checkCut, checkReceipts, cutSeed, gradeOf } from "../../src/console/verify/cut.js";
import { Play } from "../../src/console/verify/play.js";
import { readReceipts } from "../../src/console/verify/receipts.js";
import { orderOf } from "../../src/console/verify/shuffle.js";

const [VECTORS, ID] = ["docs/audit/cut-vectors.json", "0198c0de-0000-7000-8000-00000000000a"];

/** @param {string} hex */
const bytes = (hex) => Buffer.from(hex, "hex");
/** @param {number} card */
const cardText = (card) => "A23456789TJQK"[card >> 2] + "cdhs"[card % 4];

/** @param {Record<string, any>} vector */
async function resultOf(vector) {
  const dealtIn = vector.dealt_in.map(({ seat, pledge }) => ({ seat, playerId: `p${seat}`, cutPledge: bytes(pledge) }));
  const cuts = vector.cuts.map(({ seat, cut }) => ({ seat, cut: bytes(cut) }));
  const events = [...cuts.map((cutMade) => ({ cutMade })), { deckCut: { positions: vector.positions } }];
  const opening = { number: 1n, dealtIn, settings: {}, timeUsed: [] };
  const hand = { handId: ID, tableId: ID, firstHash: bytes(vector.opening), opening, events };
  const line = { table_id: ID, hand_id: ID, hand_number: 1, player_id: `p${vector.player_seat}`, ...vector.receipt };
  const { receipts } = readReceipts(Buffer.from(JSON.stringify(line)));
  try {
    await checkCut(hand);
    checkReceipts(hand, receipts);
  } catch (error) {
    return { expected: error.word ?? error };
  }
  const [play, deck] = [new Play(opening, new Map()), await orderOf(bytes(vector.deck_seed))];
  play.positions = vector.positions;
  const cards = dealtIn.map(({ seat }) => [seat, Array.from({ length: 7 }, () => deck[play.deal({ seat })])]);
  return {
    expected: gradeOf(hand, receipts).grade,
    cut_seed: Buffer.from(await cutSeed(hand.firstHash, cuts)).toString("hex"),
    cards: Object.fromEntries(cards.map(([seat, held]) => [seat, held.map(cardText).join(" ")])),
  };
}

const { cases } = JSON.parse(readFileSync(VECTORS, "utf8"));
assert(cases.length >= 16);
for (const vector of cases) assert.deepEqual({ ...vector, ...(await resultOf(vector)) }, vector);
console.log(`The players' page has passed ${cases.length} vectors of the cut.`);
