// Explains the grade of a cut in plain language for the player.
import { timeOutsOf } from "./events.js";
import { listText, seatText } from "./phrases.js";
/** @import { Lack } from "./cut.js" */
/** @import { Checked } from "./verify.js" */
/** @import { Verdict } from "./words.js" */

/** @type {Record<Lack, string>} */
const LACKS = {
  notCut: "The hand was voided before the deck was cut. The house may already have known the deal.",
  noReceipt:
    "This page has no receipt of yours for this hand. If you cut it, add your newest file of receipts above. " +
    "The cuts of others prove nothing to you: the house can make them up.",
  noPledge: "The hand did not wait for a cut of yours. Your program had pledged none, or the house ignored it.",
  notSent: "By your receipts, your program did not cut this hand. If another device did, add its receipts too.",
  leftOut: "Your program cut, but the hand was dealt without your cut. It came too late, or the house held it back.",
  usedTwice: "Your receipts show the same cut for two deals, so the house may have known it. Use another program.",
};

const MANY_HANDS =
  "One hand says little, because the house can spoil the hands that it dislikes. " +
  "This command judges all your hands together:";

/**
 * Returns the reason why a hand graded `full` would not count as full in a summary of many hands, or "" if it would.
 * @param {Checked} checked
 */
function flawOf({ file, hand, play, cut }) {
  if (hand.voided) return "it was voided";
  if (cut.hasRival) return "your receipts have another hand under its number";
  const timeOuts = cut.seats.flatMap((seat) => timeOutsOf(hand.events, seat));
  if (timeOuts.length) return timeOuts.every(({ away }) => away) ? "the dealer acted for you" : "you were timed out";
  if (play.dealt.every(({ seat = 0, position }) => !cut.seats.includes(seat) || play.known.has(position))) return "";
  return `your down cards are not proved${file.sealedCards ? " until razz-dealer verify --card-key opens them" : ""}`;
}

/** @param {Checked} checked @param {boolean} hasReceiptsFile @returns {Verdict} */
export function verdictOfCut(checked, hasReceiptsFile) {
  const { grade: word, lack, missing, otherPledges } = checked.cut;
  if (lack) {
    const meaning = lack === "notCut" ? "No cards were dealt" : "The house could have picked this deal";
    // To a player who does not cut, this hand proves as much as one without a cut, which gets no warning either.
    const tone = hasReceiptsFile ? "warn" : "plain";
    return { word, tone, title: `Cut: none. ${meaning}`, lines: [LACKS[lack], MANY_HANDS] };
  }
  if (missing.length) {
    const seats = listText(missing.map((seat) => seatText(checked.hand.opening, seat)));
    const facts = `Your cut was used. ${seats} had pledged one too, but it came too late, or the house held it back.`;
    const title = `Cut: partial. The house had up to ${2 ** otherPledges} deals to pick from`;
    return { word, tone: "warn", title, lines: [facts, MANY_HANDS] };
  }
  const flaw = flawOf(checked);
  const facts = "The deck was fixed first. Then your cut and all other pledged cuts decided who gets which card.";
  const meaning = flaw ? `But it counts against the house: ${flaw}` : "Nobody could pick the cards of this deal";
  return { word, tone: flaw ? "warn" : "good", title: `Cut: full. ${meaning}`, lines: [facts, MANY_HANDS] };
}
