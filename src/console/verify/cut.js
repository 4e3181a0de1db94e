// Checks 7a and 7b, and the grading of a hand's cut. See docs/audit/cut-format.md.
import { same, sha256, toHex } from "./bytes.js";
import { check } from "./faults.js";
import { orderOf } from "./shuffle.js";
/** @import { Bytes } from "./bytes.js" */
/** @import { Receipt } from "./receipts.js" */
/** @import { Hand } from "./records.js" */
/** @import { Opening } from "./schema.js" */

/**
 * The reason why a cut is graded `none`.
 * @typedef {"notCut" | "noReceipt" | "noPledge" | "notSent" | "leftOut" | "usedTwice"} Lack
 */

/** Returns the pledges in hex, keyed by seat. @param {Opening} opening */
export function pledgesOf({ dealtIn }) {
  return new Map(dealtIn.filter((one) => one.cutPledge.length).map((one) => [one.seat, toHex(one.cutPledge)]));
}

/** @param {Bytes} firstHash @param {{ seat: number, cut: Bytes }[]} cuts */
export function cutSeed(firstHash, cuts) {
  const parts = cuts.toSorted((a, b) => a.seat - b.seat).flatMap(({ seat, cut }) => [[seat], cut]);
  return sha256("razz.cut.v1", firstHash, ...parts);
}

/** @param {Hand} hand */
export async function checkCut({ opening, events, firstHash }) {
  const [pledges, word] = [pledgesOf(opening), "WRONG_CUT"];
  check(!pledges.size || opening.dealtIn.length <= 7, word, "More than seven seats cannot cut.");
  /** @type {{ seat: number, cut: Bytes }[]} */
  const cuts = [];
  let isCut = false;
  for (const { cutMade, deckCut, cardDealt, commonCardDealt } of events) {
    if (cutMade) {
      const [{ seat }, pledge] = [cutMade, toHex(await sha256("razz.pledge.v1", cutMade.cut))];
      check(pledges.get(seat) === pledge, word, `Seat ${seat} has not pledged its cut.`);
      check(!cuts.some((one) => one.seat === seat), word, `Seat ${seat} cuts twice.`);
      check(!isCut, word, `Seat ${seat} cuts after the deck was cut.`);
      cuts.push(cutMade);
    } else if (deckCut) {
      check(pledges.size, word, "The deck is cut, but no seat has a pledge.");
      check(!isCut, word, "The deck is cut twice.");
      check(same(deckCut.positions, await orderOf(await cutSeed(firstHash, cuts))), word, "The cuts give other cards.");
      isCut = true;
    } else if (cardDealt || commonCardDealt) {
      check(isCut || !pledges.size, word, "A card is dealt before the deck is cut.");
    }
  }
}

/** @param {Hand} hand @param {Receipt} receipt */
const hasNumberOf = (hand, { tableId, number }) => tableId === hand.tableId && BigInt(number) === hand.opening.number;

/** @param {Hand} hand @param {Receipt[]} receipts */
export function checkReceipts(hand, receipts) {
  const [pledges, word] = [pledgesOf(hand.opening), "NOT_YOUR_CUT"];
  for (const receipt of receipts.filter(({ handId }) => handId === hand.handId)) {
    const { tableId, number, seat, playerId, pledge, opening } = receipt;
    check(hasNumberOf(hand, receipt), word, `You were shown it as hand ${number} of table ${tableId}, and it is not.`);
    const isSeated = hand.opening.dealtIn.some((one) => one.seat === seat && one.playerId === playerId);
    check(isSeated, word, `Your receipt has ${playerId} in seat ${seat}, but the evidence does not.`);
    check(!pledge || pledge === pledges.get(seat), word, `The evidence does not have your pledge at seat ${seat}.`);
    check(!opening || opening === toHex(hand.firstHash), word, "Its first record is not the one that you were shown.");
  }
}

/** @param {Hand} hand A hand that has passed checks 7a and 7b. @param {Receipt[]} receipts */
export function gradeOf(hand, receipts) {
  const [pledges, firstHash] = [pledgesOf(hand.opening), toHex(hand.firstHash)];
  const own = receipts.filter(({ handId }) => handId === hand.handId);
  const seats = [...new Set(own.map(({ seat }) => seat))];
  const missing = [...pledges.keys()].filter((seat) => !hand.events.some(({ cutMade }) => cutMade?.seat === seat));
  const ownPledges = seats.map((seat) => pledges.get(seat));
  /** @type {[Lack, boolean][]} */
  const lacks = [
    ["notCut", pledges.size > 0 && !hand.events.some(({ deckCut }) => deckCut)],
    ["noPledge", !pledges.size || ownPledges.includes(undefined)],
    ["noReceipt", !own.length],
    ["notSent", seats.some((seat) => !own.some((one) => one.seat === seat && one.pledge))],
    ["leftOut", seats.some((seat) => missing.includes(seat))],
    ["usedTwice", receipts.some(({ pledge, opening }) => ownPledges.includes(pledge) && opening !== firstHash)],
  ];
  const lack = lacks.find(([, applies]) => applies)?.[0];
  return {
    grade: lack ? "none" : missing.length ? "partial" : "full",
    lack,
    seats,
    missing,
    otherPledges: pledges.size - seats.length,
    hasRival: receipts.some((one) => one.handId && one.handId !== hand.handId && hasNumberOf(hand, one)),
    keptOpening: own.some(({ pledge }) => pledge),
  };
}
