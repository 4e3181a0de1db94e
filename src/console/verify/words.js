// Explains the result of a check in plain language for the player.
import { timeOutsOf } from "./events.js";
import { OtherKey, Refused, Unreadable } from "./faults.js";
import { listText, rakeText, seatText, stakesText } from "./phrases.js";
import { streetsOf } from "./story.js";
import { WARNINGS } from "./warnings.js";
/** @import { Hand } from "./records.js" */
/** @import { HandEvent } from "./schema.js" */
/** @import { Checked, Outcome } from "./verify.js" */
/** @import { Warning } from "./warnings.js" */

/**
 * @typedef {{ word: string, tone: "good" | "plain" | "warn" | "bad", title: string, lines: string[],
 *   warnings?: Warning[] }} Verdict
 */

/** @type {Record<string, string>} */
const MEANINGS = {
  NOT_SIGNED: "The file has no valid signature. It was damaged or forged.",
  NOT_IN_LOG: "The hand in this file is not the one in the log. The file was changed or damaged.",
  BAD_RECORD: "A record of the hand is not valid.",
  NOT_ENDED: "The hand has no end.",
  WRONG_CUT: "The deck was not cut as the players had decided.",
  NOT_YOUR_CUT: "This is not the hand that your cutting program was shown. Keep your receipts.",
  ROOT_MISMATCH: "The cards do not match the deck that was fixed for this hand.",
  REPEATED_CARD: "The same card is in the deck twice.",
  NOT_DEALT: "The file has a card that nobody was dealt.",
  WRONG_SEAT: "The file gives its player a card that was due to another seat.",
  WRONG_DEAL: "A seat got a card that was not due to it.",
  WRONG_PAYMENT: "The chips were not paid as they were due.",
  AGAINST_RULES: "Something happened that the rules of Razz do not allow.",
  WRONG_ACTOR: "Something was done at the request of somebody who had no right to ask for it.",
};

/** @param {number} count @returns {Verdict} */
export function verdictOfSeveral(count) {
  const lines = [
    `None of these ${count} files was checked. Drop them one after the other.`,
    "The command razz-dealer verify takes many files at once, and also compares them with each other.",
  ];
  return { word: "UNREADABLE", tone: "warn", title: "This page checks one file at a time", lines };
}

/** @param {string} fault @returns {Verdict} */
export function verdictOfBadReceipts(fault) {
  const advice = "The hand was not checked. Remove this file above, and add it as your cutting program wrote it.";
  return { word: "UNREADABLE", tone: "warn", title: "This file cannot be read as receipts", lines: [fault, advice] };
}

/** @param {OtherKey} error @returns {Verdict} */
function verdictOfOtherKey({ word, message }) {
  const lines = [
    message,
    "If the house has changed its keys or restored a backup since this hand, you need its older published key. " +
      "Paste it above. You can paste several keys.",
    "Use only keys that the house publishes for everybody. If this one is not among them, do not trust the file.",
  ];
  return { word, tone: "warn", title: "Nothing is proved: this file needs another key", lines };
}

/** @param {unknown} error @returns {Verdict} */
function verdictOfError(error) {
  if (error instanceof OtherKey) return verdictOfOtherKey(error);
  if (error instanceof Refused) {
    const meaning = MEANINGS[error.word] ?? "The proof of the cards does not hold.";
    const advice = "Keep this file, and download it once more. If that one fails too, ask the house or its auditor.";
    const lines = [meaning, error.message, advice];
    return { word: error.word, tone: "bad", title: "This evidence does not hold", lines };
  }
  if (error instanceof Unreadable) {
    const { advice = "Download the evidence of the hand, and save it unchanged." } = error;
    const lines = [advice, `Details: ${error.message}`, "That says nothing about the hand."];
    return { word: "UNREADABLE", tone: "warn", title: "This file cannot be read as evidence", lines };
  }
  const lines = [String(error), "That says nothing about the hand. Try another browser, or razz-dealer verify."];
  return { word: "FAILED", tone: "warn", title: "The check could not be finished", lines };
}

/**
 * Returns the players in the user's own seats. Receipts take precedence over the file's `player_id`, which is unsigned.
 * @param {Checked} checked
 */
export function ownPlayers({ file, play, cut: { seats } }) {
  return play.players.filter((one) => (seats.length ? seats.includes(one.seat) : one.playerId === file.playerId));
}

/**
 * Returns the user's seat, and whether the file proves all of its cards. Without a seat, any could be the user's.
 * @param {Checked} checked
 */
function findOwnCards(checked) {
  const [{ file, play }, players] = [checked, ownPlayers(checked)];
  const own = players.find(({ playerId }) => playerId === file.playerId) ?? players.at(0);
  return { own, areProved: (own ? play.dealsOf(own) : play.dealt).every(({ position }) => play.known.has(position)) };
}

/** @param {Checked} checked */
function aboutOwnCards(checked) {
  const [{ file, play }, { own, areProved }] = [checked, findOwnCards(checked)];
  if (!play.dealt.length) return "No cards were dealt.";
  if (!own) return "This file is for no particular seat. Compare the cards below with those that you saw.";
  if (areProved) {
    const source = own.playerId === file.playerId ? "This file is" : "Your receipts are";
    return `${source} for seat ${own.seat}. Compare its cards below with those that you saw.`;
  }
  const reason = file.sealedCards ? "They are sealed, and this page does not open them" : "The file does not have them";
  return `The down cards of your seat ${own.seat} are not proved. ${reason}.`;
}

/** @param {HandEvent} action */
function forcedText({ checked, broughtIn, handMucked }) {
  if (checked) return "checked";
  if (broughtIn) return "posted the bring-in";
  return handMucked ? "mucked" : "gave up the hand";
}

/** @param {Hand} hand */
function aboutTimeOuts({ opening, events }) {
  return opening.dealtIn.flatMap(({ seat }) => {
    const timeOuts = timeOutsOf(events, seat);
    if (!timeOuts.length) return [];
    const actions = listText(timeOuts.map(({ action }) => forcedText(action)));
    const why = timeOuts.every(({ away }) => away) ? "was away or leaving the table" : "was timed out";
    const line = `${seatText(opening, seat)} ${why}, and the dealer ${actions} for them.`;
    if (!timeOuts.some(({ away }) => away)) return line;
    return `${line} The dealer need not wait for a player who is away or leaving. That is only the house's word.`;
  });
}

/** @param {Checked} checked */
function aboutOwnActions(checked) {
  const seats = ownPlayers(checked).map(({ seat }) => seat);
  const actions = [...streetsOf(checked.hand).values()].flat();
  const sent = actions.filter(({ seat, caller }) => seat && seats.includes(seat) && caller !== undefined);
  if (!sent.length) return [];

  const names = listText(sent.flatMap(({ caller }) => (caller ? `“${caller}”` : [])));
  const advice = "That is normal if you play through its app. Compare the list below with what you chose.";
  return [`The poker site sent ${sent.length} of your actions for you${names && `, as ${names}`}. ${advice}`];
}

/** @param {Hand} hand */
function aboutStakes({ opening: { settings, dealtIn } }) {
  const terms = `${stakesText(settings.stakes)}, and ${rakeText(settings.rules.rake, dealtIn.length)}`;
  return `Checked against the stakes in the file: ${terms}. Compare them with those of your table.`;
}

/** @param {Checked} checked @returns {Verdict} */
function verdictOfProved(checked) {
  const { hand, warnings } = checked;
  const summary = hand.voided
    ? "The hand does not count: every player kept the chips that they began it with."
    : "The order of dealing, the bets and the winnings follow the rules.";
  const uncut = hand.opening.cutTimeMs ? [] : "The house could have picked this deal, because no player cut the deck.";
  const facts = [aboutTimeOuts(hand), aboutOwnActions(checked), aboutStakes(hand), aboutOwnCards(checked)];
  const lines = [summary, uncut, ...facts].flat();

  if (warnings.length) {
    const title = `Signed by the house, but ${listText(warnings.map(({ name }) => WARNINGS[name].matter))}`;
    return { word: "PROVED", tone: "warn", title, lines, warnings };
  }
  const title = `Proved: this hand was ${hand.voided ? "voided" : "dealt and paid correctly"}`;
  const { own, areProved } = findOwnCards(checked);
  if (areProved) return { word: "PROVED", tone: "good", title, lines };
  if (own) return { word: "PROVED", tone: "warn", title: `${title}. But your down cards are not proved`, lines };
  return { word: "PROVED", tone: "plain", title: `${title}. Hidden cards were not checked`, lines };
}

/** @param {Outcome} outcome @returns {Verdict} */
export function verdictOf({ signers, checked, error }) {
  if (!checked) return verdictOfError(error);
  if (signers.length) return verdictOfProved(checked);
  const lines = ["The file agrees with itself, but anybody can write such a file. Paste the house's key above."];
  const title = "Not checked yet: the key is missing";
  return { word: "UNCHECKED", tone: "warn", title, lines };
}

/** @param {Checked} checked */
export function whatIsProved({ hand, play, cut, keptRoot, areOpenCardsProved }) {
  const hasCards = play.dealt.length > 0;
  return [
    "The owner of the key signed this hand into its log. No record of it has changed since.",
    hasCards && areOpenCardsProved && "Each card shown here comes from the one deck that the first record fixes.",
    keptRoot && `${hasCards ? "That" : "The"} deck has the root that you kept.`,
    cut.keptOpening && "The deck and the seats were fixed before your program cut this hand.",
    play.positions && "Each seat got the places in the deck that the recorded cuts give it. No fold changed a card.",
    hasCards && !play.positions && "The cards were dealt from the top, in seat order. None was skipped.",
    cut.grade === "full" && "Nobody could pick those places, even if the house held all other seats.",
    play.known.size === 52 && "The deck has each of the 52 cards once.",
    hasCards &&
      "The antes, the bring-in and all bets had the right size. Each action was allowed, and came in its turn.",
    !hand.voided && "The pots, the rake and the winners follow from the recorded bets and cards.",
  ].filter((line) => typeof line === "string");
}

/** @param {Checked} checked */
export function whatIsNotProved({ file, hand, play, cut, keptRoot, areOpenCardsProved }, isRootLate = false) {
  const script = hand.isScripted ? " This deck was scripted: the house did choose it." : "";
  const hasCards = play.dealt.length > 0;
  const mayChange = hasCards && !keptRoot && !cut.keptOpening;
  const lacksKey = hasCards && !areOpenCardsProved;
  return [
    "That the stakes, rules and stacks in the file are those that you saw at the table.",
    cut.grade === "none" && `That the house did not choose the order of the deck.${script}`,
    cut.grade === "partial" && "That the house did not pick among several deals.",
    play.positions && cut.missing.length > 0 && "That a missing cut was really late. The house may have held it back.",
    hand.voided && hand.opening.cutTimeMs > 0 && "That the house did not void the hand because of its cards.",
    cut.grade !== "none" && "That the house kept the cards secret. After the cut, it knows them all.",
    mayChange && "That the deck stayed the same during play. For that, enter the deck root from the start of the hand.",
    isRootLate && !cut.keptOpening && "That the deck stayed the same until this browser saw its root, in mid-hand.",
    lacksKey && "That the open cards come from the deck. The hand was voided without its key.",
    file.sealedCards && "The sealed cards. razz-dealer verify --card-key opens and checks them.",
    play.known.size < 52 && "What the hidden cards are, also in mucked hands, and that the deck has each card once.",
    "That the players chose the recorded actions, and that nobody else saw their cards.",
    "That the recorded times are true, and that the dealer allowed extra time after a lost connection.",
    "That the house shows the same log to everybody.",
  ].filter((line) => typeof line === "string");
}
