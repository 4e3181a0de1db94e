// Renders the result of a check. All text goes through `element`, so it is never interpreted as markup.
import { toHex } from "./bytes.js";
import { timeOutsOf } from "./events.js";
import { amountText, countText, stakesText, timeText } from "./phrases.js";
import { timeOf } from "./records.js";
import { awardedPots, streetsOf } from "./story.js";
import { WARNINGS } from "./warnings.js";
import { ownPlayers, whatIsNotProved, whatIsProved } from "./words.js";
/** @import { ReceiptsFile } from "./chosen.js" */
/** @import { Deal, Player } from "./play.js" */
/** @import { Hand } from "./records.js" */
/** @import { Action } from "./story.js" */
/** @import { Checked } from "./verify.js" */
/** @import { Warning } from "./warnings.js" */
/** @import { Verdict } from "./words.js" */

const RANK_SIGNS = "A 2 3 4 5 6 7 8 9 10 J Q K".split(" ");
const RANK_NAMES = "ace 2 3 4 5 6 7 8 9 10 jack queen king".split(" ");
const SUIT_NAMES = ["clubs", "diamonds", "hearts", "spades"];

/** Escapes characters that could hide or reorder text. @param {string} text */
function printable(text) {
  return text.replace(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, (sign) => `\\u{${sign.charCodeAt(0).toString(16)}}`);
}

/** @param {string} selector A tag and its classes, such as `p.muted`. @param {...(Node | string)} children */
function element(selector, ...children) {
  const [tag, ...classes] = selector.split(".");
  const made = document.createElement(tag);
  made.classList.add(...classes);
  made.append(...children.map((child) => (typeof child === "string" ? printable(child) : child)));
  return made;
}

/** @param {Deal} deal @param {number | undefined} card */
function drawCard({ seat, isUp }, card) {
  const drawn = element(isUp ? "span.card" : "span.card.down");
  drawn.setAttribute("role", "img");
  if (card === undefined) {
    drawn.classList.add("back");
    drawn.title = "hidden card";
  } else {
    const [rank, suit] = [card >> 2, card % 4];
    drawn.classList.add(SUIT_NAMES[suit]);
    // U+FE0E prevents phones from rendering the suit as an emoji.
    drawn.append(RANK_SIGNS[rank], element("i", `${"♣♦♥♠"[suit]}\ufe0e`));
    drawn.title = `${RANK_NAMES[rank]} of ${SUIT_NAMES[suit]}, ${seat ? (isUp ? "face up" : "face down") : "common"}`;
  }
  drawn.setAttribute("aria-label", drawn.title);
  return drawn;
}

/** Describes how the hand ended for a player who got no chips from it. @param {Hand} hand @param {Player} player */
function fateOf({ events }, { seat, won, isLive }) {
  if (won) return `had won ${amountText(won)}`;
  const forcedOut = timeOutsOf(events, seat).find(({ action }) => action.folded || action.handMucked);
  if (forcedOut) return forcedOut.away ? "away or leaving" : "timed out";
  if (!isLive) return "folded";
  return events.some((event) => event.handMucked?.seat === seat) ? "mucked" : "";
}

/** @param {Checked} checked @param {Player} player */
function drawSeat(checked, player) {
  const { hand, play } = checked;
  const { seat, playerId, displayName, stack, putIn, won } = player;
  const isOwn = ownPlayers(checked).includes(player);
  const head = element("div.holder", element("bdi", displayName || playerId));
  if (won && !hand.voided) head.append(element("span.tag.prize", `won ${amountText(won)}`));
  else head.append(element("small", fateOf(hand, player)));
  const stacks = `stack ${amountText(stack)} → ${amountText(hand.voided ? stack : stack - putIn + won)}`;
  const about = [`${isOwn ? "Your seat" : "Seat"} ${seat}`, displayName && playerId, stacks].filter(Boolean);
  const cards = play.dealsOf(player).map((deal) => drawCard(deal, play.known.get(deal.position)));
  return element(isOwn ? "li.own" : "li", head, element("div.cards", ...cards), element("small", about.join(" · ")));
}

/** @param {string} title @param {...Node} content */
const drawPanel = (title, ...content) => element("section.panel", element("h2", title), ...content);

/** Adds the id to a display name, which two players can share. @param {Checked} checked @param {number} seat */
function drawName({ play }, seat) {
  const { playerId, displayName } = /** @type {Player} */ (play.players.find((one) => one.seat === seat));
  return element("span", element("b", element("bdi", displayName || playerId)), displayName ? ` (${playerId})` : "");
}

/** @param {Checked} checked @param {Action} action */
function drawAction(checked, { seat, deed, note, caller }) {
  const line = element("li", ...(seat ? [drawName(checked, seat), " "] : []), `${deed}. `);
  line.classList.toggle("own", ownPlayers(checked).some((one) => one.seat === seat));
  if (note) line.append(element("small.actor", note));
  if (caller !== undefined) {
    const who = caller ? ["“", element("b", element("bdi", caller)), "” at "] : [];
    line.append(element("small.actor", `Sent ${seat ? "for the player " : ""}by `, ...who, "the poker site."));
  }
  return line;
}

/** @param {Checked} checked */
function drawActions(checked) {
  const streets = [...streetsOf(checked.hand)].map(([title, actions]) => {
    const list = element("ol");
    for (const action of actions) list.append(drawAction(checked, action));
    return element("div", element("h3", title), actions.length ? list : element("p.muted", "Nobody could bet."));
  });

  const legend = "The house signed this list, and the players did not. A note says if somebody acted for a player.";
  return drawPanel("The actions", element("div.streets", ...streets), element("p.muted", legend));
}

/** @param {Checked} checked @param {ReturnType<typeof awardedPots>[number]} pot */
function drawPot(checked, { name, amount, rake, paid, contenders, shares }) {
  const { voided } = checked.hand;
  /** @type {(cell: string, who: Node | string, ...amounts: string[]) => Node} */
  const row = (cell, who, ...amounts) =>
    element("tr", element(cell, who), ...amounts.map((text) => element(`${cell}.n`, text)));

  const rows = paid.map(({ seat, chips }) => {
    const [who, share] = [drawName(checked, seat), shares.find((one) => one.seat === seat)];
    if (!contenders.some((one) => one.seat === seat)) who.append(" ", element("small", "folded"));
    return row("td", who, amountText(chips), share ? amountText(share.chips) : "");
  });

  const head = row("th", "Player", "Put in", voided ? "Was due" : "Paid out");
  const table = element("table", head, ...rows, row("td", "Rake", "", amountText(rake)));
  return drawPanel(`${name}: ${amountText(amount)}${voided ? ", given back when the hand was voided" : ""}`, table);
}

/** @param {Checked} checked */
function drawFacts({ file, hand, play }) {
  const { stakes, timeToActMs } = hand.opening.settings;
  const facts = {
    Hand: file.handId,
    Dealt: new Date(Number(timeOf(hand.records[0]) / 1000n)).toUTCString(),
    Stakes: stakesText(stakes),
    "Time to act": timeToActMs ? timeText(timeToActMs) : "no clock",
    Currency: hand.opening.currency,
    "Rake taken": hand.voided ? "" : amountText(play.rake),
    "Voided because": hand.voided?.reason ?? "",
    "Deck root": toHex(hand.root),
    Log: `${file.ended.origin}, entry ${file.ended.index}`,
  };
  const given = Object.entries(facts).filter(([, value]) => value);
  const rows = given.map(([name, value]) => element("div", element("dt", name), element("dd", element("bdi", value))));
  return drawPanel(`Hand ${hand.opening.number} of its table`, element("dl.facts", ...rows));
}

/** @param {Checked} checked */
export function drawHand(checked, isRootLate = false) {
  const seats = element("ul.dealt", ...checked.play.players.map((player) => drawSeat(checked, player)));
  const order = "In the order dealt. Cards that lie lower were dealt face down.";
  const legend = element("p.muted", checked.play.dealt.length ? order : "The hand was voided before its first card.");
  const claims = [whatIsProved(checked), whatIsNotProved(checked, isRootLate)];
  const [yes, no] = claims.map((all) => all.map((it) => element("li", it)));
  const proved = drawPanel("What is proved", element("ul.claims.yes", ...yes));
  const notProved = drawPanel("What is not proved", element("ul.claims", ...no));

  return [
    drawPanel("The cards", seats, legend),
    drawActions(checked),
    element("div.columns.awards", ...awardedPots(checked).map((pot) => drawPot(checked, pot))),
    element("div.columns", proved, notProved),
    drawFacts(checked),
  ];
}

/** @param {ReceiptsFile} file @param {() => void} remove */
export function drawReceiptsFile({ name, receipts, torn, fault }, remove) {
  const damage = torn ? `, and ${countText(torn, "damaged line")} that cannot be used` : "";
  const about = fault ? element("span.error", fault) : `${countText(receipts.length, "receipt")}${damage}`;
  const button = element("button", "Remove");
  button.ariaLabel = `Remove ${printable(name)}`;
  button.addEventListener("click", remove);
  return element("li", element("span", element("b", element("bdi", name)), ": ", about), button);
}

/** @param {Warning} warning */
function drawWarning({ name, facts }) {
  const drawn = element("p", element("b", facts), " ", WARNINGS[name].cause);
  drawn.dataset.warning = name;
  return drawn;
}

/** @param {Verdict} verdict @param {...Node} foot */
function drawBox({ tone, title, lines, warnings = [] }, ...foot) {
  const sign = element("span.sign", { good: "✓", plain: "i", warn: warnings.length ? "!" : "?", bad: "✕" }[tone]);
  sign.setAttribute("aria-hidden", "true");
  const text = element("div", element("h2", title));
  for (const warning of warnings) text.append(drawWarning(warning));
  text.append(...lines.map((line) => element("p", line)), ...foot);
  return element(`section.verdict.${tone}`, sign, text);
}

/** @param {Verdict} verdict @param {string[]} notes */
export function drawVerdict(verdict, notes) {
  const foot = element("small", verdict.word, ...notes.flatMap((note) => [" · ", element("bdi", note)]));
  const drawn = drawBox(verdict, foot);
  drawn.dataset.verdict = verdict.word;
  return drawn;
}

/** @param {Verdict} verdict */
export function drawCut(verdict) {
  const drawn = drawBox(verdict, element("code", "razz-dealer verify FOLDER --verifier-key KEY --receipts FILE"));
  drawn.dataset.cut = verdict.word;
  return drawn;
}
