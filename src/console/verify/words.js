// What a result means, in the words of a player.
import { Refused, Unreadable } from "./faults.js";
/** @import { Checked } from "./verify.js" */

/** @typedef {{ word: string, tone: "good" | "warn" | "bad", title: string, lines: string[] }} Verdict */

/** @type {Record<string, string>} */
const MEANINGS = {
  NOT_SIGNED: "This key did not sign the file. Either it is the wrong key, or the file is forged or damaged.",
  NOT_IN_LOG: "The hand in this file is not the one in the log. The file was changed or damaged.",
  BAD_RECORD: "A record of the hand is not valid.",
  NOT_ENDED: "The hand has no end.",
  ROOT_MISMATCH: "The cards do not match the deck that was fixed for this hand.",
  REPEATED_CARD: "The same card is in the deck twice.",
  NOT_DEALT: "The file has a card that nobody was dealt.",
  WRONG_SEAT: "The file gives its player a card that was due to another seat.",
  WRONG_DEAL: "A seat got a card that was not due to it.",
  WRONG_PAYMENT: "The chips were not paid as they were due.",
  AGAINST_RULES: "Something happened that the rules of Razz do not allow.",
};

/** @param {unknown} error @returns {Verdict} */
export function verdictOfError(error) {
  if (error instanceof Refused) {
    const meaning = MEANINGS[error.word] ?? "The proof of the cards does not hold.";
    const advice = "Keep this file, and download it once more. If that one fails too, ask the house or its auditor.";
    const lines = [meaning, error.message, advice];
    return { word: error.word, tone: "bad", title: "This evidence does not hold", lines };
  }
  if (error instanceof Unreadable) {
    const lines = [error.message, "That says nothing about the hand. Choose its evidence as the house gave it to you."];
    return { word: "UNREADABLE", tone: "warn", title: "This file cannot be read as evidence", lines };
  }
  const lines = [String(error), "That says nothing about the hand. Try another browser, or razz-dealer verify."];
  return { word: "FAILED", tone: "warn", title: "The check could not be finished", lines };
}

/** @param {Checked} checked */
function aboutOwnCards({ file, play }) {
  const own = play.players.find(({ playerId }) => playerId === file.playerId);
  if (!own) return "This file is for no particular seat. Compare the cards below with those that you saw.";
  if (play.dealsOf(own).every(({ position }) => play.known.has(position))) {
    return `This file is for seat ${own.seat}. Compare its cards below with those that you saw.`;
  }
  const reason = file.sealedCards ? "They are sealed, and this page does not open them" : "The file does not have them";
  return `The down cards of your seat ${own.seat} are not proved. ${reason}.`;
}

/** @param {Checked} checked @returns {Verdict} */
export function verdictOf(checked) {
  if (!checked.signer) {
    const lines = ["The file agrees with itself, but anybody can write such a file. Paste the house's key above."];
    return { word: "UNCHECKED", tone: "warn", title: "Not checked yet: the key is missing", lines };
  }
  const [title, summary] = checked.hand.voided
    ? ["Proved: this hand was voided", "It paid nothing, and every player kept their stack."]
    : ["Proved: this hand was dealt and paid correctly", "Each card shown here was the one due to its seat."];
  const lines = [`${summary} The rules of betting were not checked.`, aboutOwnCards(checked)];
  return { word: "PROVED", tone: "good", title, lines };
}

/** @param {Checked} checked */
export function whatIsProved({ hand, play, keptRoot, areOpenCardsProved }) {
  return [
    "The owner of the key signed this hand into its log. No record of it has changed since.",
    areOpenCardsProved && "Each card shown here comes from the one deck that the first record fixes.",
    keptRoot && "That deck has the root that you kept.",
    "The cards were dealt from the top, in seat order. None was skipped.",
    play.known.size === 52 && "The deck has each of the 52 cards once.",
    !hand.voided && "The pots, the rake and the winners follow from the recorded bets and cards.",
  ].filter((line) => typeof line === "string");
}

/** @param {Checked} checked */
export function whatIsNotProved({ file, hand, play, keptRoot, areOpenCardsProved }) {
  const script = hand.isScripted ? " This deck was scripted: the house did choose it." : "";
  return [
    "The rules of betting: whose turn it was, and what they could bet. This page does not check them.",
    `That the house did not choose the order of the deck.${script}`,
    !keptRoot && "That the deck stayed the same during play. For that, enter the deck root from the start of the hand.",
    !areOpenCardsProved && "That the open cards come from the deck. The hand was voided without its key.",
    file.sealedCards && "The sealed cards. razz-dealer verify --card-key opens and checks them.",
    play.known.size < 52 && "What the hidden cards are, also in mucked hands, and that the deck has each card once.",
    "That the players chose the recorded actions, and that nobody else saw their cards.",
    "That the house shows the same log to everybody.",
  ].filter((line) => typeof line === "string");
}
