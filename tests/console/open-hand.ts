// A small phone shows the open hand as it is, whatever has changed for the next one.

import assert from "node:assert/strict";
import { join } from "node:path";
import { ActionType, MuckedHands, RulesPreset } from "razz-dealer";
import { click, expectFault, newTab, shows, type Tab, watch } from "./support/browser.js";
import { SCREENSHOTS } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { present, Room } from "./support/room.js";

/** Seat 1 brings in, acts last on later streets, and loses. */
const CARDS = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];
const MUCK_IN_ADVANCE = '[data-advance="muck"]';
const HIGHER_STAKES = { settings: { stakes: { smallBet: 2000n } }, updateMask: { paths: ["stakes"] } };

async function newPhone(room: Room, name: string): Promise<Tab> {
  const tab = await newTab(await room.visitor(name));
  await tab.setViewportSize({ width: 360, height: 640 });
  return tab;
}

/** Checks that an element has this text, and is neither cut off nor outside the first screen. */
async function showsWhole(tab: Tab, selector: string, text: string | RegExp): Promise<void> {
  await shows(tab, selector, text);
  const isWhole = await tab.evaluate((wanted) => {
    const element = document.querySelector(wanted) as Element;
    const { right, bottom } = element.getBoundingClientRect();
    return element.scrollWidth <= element.clientWidth && right <= innerWidth && bottom <= innerHeight;
  }, selector);
  assert(isWhole, `${selector} is cut off`);
}

async function screenshot(tab: Tab, name: string): Promise<void> {
  if (SCREENSHOTS) await tab.screenshot({ path: join(SCREENSHOTS, `open-hand-${name}.png`), caret: "initial" });
}

test("a spectator who arrives after a check sees it", async () => {
  const room = await Room.sandbox();
  const [tableId, eve] = [await room.table(), await newPhone(room, "eve")];
  let hand = await room.script(tableId, CARDS);
  for (const action of [ActionType.BRING_IN, ActionType.CALL, ActionType.CHECK]) hand = await room.act(hand, [action]);

  await watch(eve, tableId);

  await showsWhole(eve, '[data-seat="2"] .wager', /^Check$/);
  await screenshot(eve, "check");
});

test("new terms, added chips and sitting out are shown as part of the next hand", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table(undefined, { timeToAct: { seconds: 3000n } });
  const ann = await newPhone(room, "ann");
  await room.act(await room.script(tableId, CARDS));
  await watch(ann, tableId);
  const stack = await ann.innerText(".own .stack");

  await room.api.addChips({ tableId, playerId: "ann", amount: 100n });
  await room.api.updateTable({ tableId, settings: { rake: { none: true } }, updateMask: { paths: ["rake"] } });
  await showsWhole(ann, ".rake", "Next hand: 20/40 · No rake");
  await room.api.updateTable({ tableId, ...HIGHER_STAKES, sitPlayersOut: true });

  await showsWhole(ann, ".rake", "Next hand: 2,000/4,000 · No rake");
  await showsWhole(ann, ".stakes", /^20\/40$/);
  await shows(ann, ".own", "Next hand out");
  await shows(ann, "#actions", /^Waiting for the others.\s+Check\/fold/);
  await showsWhole(ann, MUCK_IN_ADVANCE, "(may be seen)");
  assert.equal(await ann.innerText(".own .stack"), stack);
  while (await ann.isVisible("#accept-terms")) await ann.click("#accept-terms");
  await screenshot(ann, "new-stakes");
});

test("a player for whom the dealer acts can sit in, even in the last hand", async () => {
  const room = await Room.sandbox();
  const [tableId, ann] = [await room.tournament("cup"), await newPhone(room, "ann")];
  await room.act(await room.script(tableId, CARDS));
  await room.api.sitOut({ tableId, playerId: "ann" });
  await room.api.closeTable({ tableId, afterHand: true });
  await watch(ann, tableId);
  await screenshot(ann, "last-hand");

  await click(ann, "Sit in");

  await shows(ann, "#actions", "Check/fold");
});

test("a player who has missed two turns can sit in, and is told the next stakes", async () => {
  const room = await Room.sandbox();
  const clock = { timeToAct: { nanos: 100_000_000 }, reconnectTime: { seconds: 3000n } };
  const [tableId, ann] = [await room.table(undefined, clock), await newPhone(room, "ann")];
  // Bob gets the time to reconnect in every turn, so only ann's clock runs out.
  await room.api.setConnected({ tableId, playerId: "bob", connected: false });
  const { handId } = await room.script(tableId, CARDS);
  const missTurn = async () => {
    await eventually(async () => assert.equal((await room.hand(handId)).turn?.playerId, "bob"));
    return room.hand(handId);
  };

  const fourthStreet = await room.act(await missTurn());
  await room.act(fourthStreet);
  await missTurn();
  await room.api.updateTable({ tableId, ...HIGHER_STAKES });
  await watch(ann, tableId);

  await showsWhole(ann, ".prompt", "The dealer acts for you in this hand.");
  await showsWhole(ann, ".moves button", "Sit in (next hand 2,000/4,000)");
  await screenshot(ann, "away");
});

test("neither a long name nor a tag cuts off the stakes", async () => {
  const room = await Room.sandbox();
  const ann = await newPhone(room, "ann");
  const crowded = { displayName: "The long Friday night game", guests: { playerIds: ["ann", "bob"] } };

  for (const [smallBet, stakes] of [[10n, "10/20"], [1_000_000n, "1,000,000/2,000,000"]] as const) {
    await watch(ann, await room.table(undefined, { ...crowded, stakes: { smallBet } }));

    await showsWhole(ann, ".stakes", stakes);
    await screenshot(ann, `stakes-${smallBet}`);
  }
});

test("a loser is told if the replay will show mucked cards", async () => {
  const room = await Room.sandbox();
  const ann = await newPhone(room, "ann");
  const cases = [
    [MuckedHands.OWNER, /^Muck losing hands$/, /You have lost.*muck to keep them hidden/],
    [MuckedHands.PLAYERS_OF_THE_HAND, "(seen in replay)", /You have lost.*only the replay shows them/],
  ] as const;

  for (const [muckedHands, advanceLabel, prompt] of cases) {
    const tableId = await room.table(undefined, { rules: { preset: RulesPreset.FULL_TILT, muckedHands } });
    let hand = await room.act(await room.script(tableId, CARDS));
    await watch(ann, tableId);

    await showsWhole(ann, MUCK_IN_ADVANCE, advanceLabel);
    await screenshot(ann, "muck-in-advance");

    while (!present(hand.turn).legalActions.some(({ action }) => action === ActionType.MUCK)) {
      hand = await room.act(hand, [ActionType.BET, ActionType.BRING_IN, ActionType.CALL]);
    }

    await showsWhole(ann, ".prompt", prompt);
  }
  await screenshot(ann, "muck");
});

test("a page warns if one of its scripts does not load", async () => {
  const room = await Room.sandbox();
  const [table, ann] = [`/tables/${await room.table()}`, await newPhone(room, "ann")];
  const cases = [["/verify", "cards.js"], ["/", "alerts.js"], [table, "taps.js"], [table, "*.js"]];

  for (const [path, script] of cases) {
    await ann.route(`**/${script}`, (route) => route.abort());
    await ann.goto(path);
    // Without any script, only the style sheet's delay can show the warning.
    if (script === "*.js") await ann.$eval("#not-loaded", (warning) => warning.getAnimations()[0].finish());

    await showsWhole(ann, "#not-loaded", "Reload the page");
    await screenshot(ann, "not-loaded");
    await ann.unrouteAll();
  }

  await ann.reload();
  await ann.waitForSelector("#not-loaded", { state: "detached" });
  await expectFault(ann, /ERR_FAILED/);
});
