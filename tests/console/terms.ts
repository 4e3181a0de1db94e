// What a player is told about the stakes, the rake, the rules and the clocks, and about a change to them.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { click, follow, newTab, shows, submit, type Tab, watch } from "./support/browser.js";
import { measure, OTHERS } from "./support/fit.js";
import { all, type Values, words } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { present, Room } from "./support/room.js";

const SIZES = [[390, 664], [360, 640], [1280, 800]].map(([width, height]) => ({ width, height }));
const CAPS = [10n, 20n, 20n, 30n, 30n, 30n, 30n].map((maxRake, index) => ({ playerCount: index + 2, maxRake }));
const RAKE = { amount: 1n, step: 20n, caps: CAPS };
const FULL_RAKE =
  "5% (1 for each full 20 in the pot, cap 10 with 2 players, cap 20 with 3-4 players, cap 30 with 5+ players)";
const CHANGED = "The settings of the table have changed";

type Settings = Parameters<Room["table"]>[1];

function update(room: Room, tableId: string, settings: Settings, more = {}) {
  const paths = Object.keys(present(settings)).map((name) => name.replace(/[A-Z]/g, (it) => `_${it.toLowerCase()}`));
  return room.api.updateTable({ tableId, settings, updateMask: { paths }, ...more });
}

async function sittingOut(room: Room, tableId: string): Promise<boolean[]> {
  return present((await room.api.getTable({ tableId })).table).players.map((player) => player.sittingOut);
}

/** Checks that the whole text is on the first screen of a phone and of a laptop. */
async function showsAtOnce(tab: Tab, selector: string, text: string): Promise<void> {
  await shows(tab, selector, text);
  for (const size of SIZES) {
    await tab.setViewportSize(size);
    const isWhole = await tab.locator(selector).evaluate((it) => {
      const { x, y, width, height, bottom } = it.getBoundingClientRect();
      const fits = it.scrollWidth <= it.clientWidth + 1 && it.scrollHeight <= it.clientHeight + 2;
      return fits && bottom <= innerHeight && it.contains(document.elementFromPoint(x + width / 2, y + height / 2));
    });
    assert(isWhole, `${selector} at ${size.width}`);
  }
}

test("a player sees the rake and its cap before sitting down, and at the table", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table({ bob: 500 }, { rake: RAKE, selfService: true });
  await room.api.deposit({ playerId: "ann", amount: 5000n });
  const ann = await room.visitor("ann");
  const tab = await newTab(ann);

  await tab.goto("/");
  await showsAtOnce(tab, ".offer .muted", "Rake 5%, cap 10 to 30");
  assert(words(await ann.page(`/do/seat?table_id=${tableId}`)).includes(FULL_RAKE));
  await watch(tab, tableId);
  await showsAtOnce(tab, ".rake", "Rake 5%, cap 10 to 30");
  await measure(tab, "terms-rake", OTHERS);
  await tab.getByText("All terms of this table").click();
  await shows(tab, "#terms", FULL_RAKE);
  await inspect(tab, "terms-all");

  const [terms] = all(await ann.page("/"), /name="terms" value="(\w+)"/g);
  for (const [settings, summary] of [
    [{ seatCount: 2 }, "Rake 5%, cap 10 "],
    [{ rake: { amount: 1n, step: 30n } }, "Rake 3.34%, no cap"],
    [{ rake: { none: true } }, "No rake"],
  ] as [Settings, string][]) {
    await update(room, tableId, settings);
    assert(words(await ann.page("/")).includes(summary), summary);
  }
  const late = await ann.confirm(`/tables/${tableId}/play`, { move: "sit-down", amount: "400", terms });
  assert.match(late.body, /terms of this table have just changed/);
  assert.equal(await room.balance("ann"), 5000);
});

test("a manager is asked before the stakes change, and the players are told and sat out", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table();
  const hand = await room.turnOf("ann", tableId);
  const [ann, bob, manager] = await Promise.all(
    ["ann", "bob", "table-manager"].map(async (name) => newTab(await room.visitor(name))),
  );
  for (const tab of [ann, bob]) await watch(tab, tableId);
  await bob.goto("/hands");

  await manager.goto(`/do/change-table?table_id=${tableId}`);
  await submit(manager, { "Small bet": "2000", Ante: "400" }, "Change the settings");
  await shows(manager, "main", /2 players.*Small bet\s*from 20 to 2,000\s*Ante\s*from 4 to 400.*stays 5/s);
  await inspect(manager, "terms-question");
  assert.equal((await room.api.getTable({ tableId })).table?.settings?.stakes?.smallBet, 20n);
  await follow(manager, "Change the settings");

  await watch(bob, tableId);
  for (const tab of [ann, bob]) {
    await showsAtOnce(tab, "#changed-terms", "Stakes: 2,000/4,000 instead of 20/40.");
  }
  await showsAtOnce(ann, ".moves > .stay", "");
  await inspect(ann, "terms-changed");
  await shows(ann, "#events", `${CHANGED}: stakes from 20/40 to 2,000/4,000; ante from 4 to 400`);
  await click(ann, "Got it");
  await watch(ann, tableId);
  assert(await ann.locator("#new-terms").isHidden());

  await ann.setViewportSize(SIZES[0]);
  await update(room, tableId, { rake: RAKE, timeToAct: { seconds: 3600n } });
  await click(ann, "More");
  await showsAtOnce(ann, "#changed-terms", "Time to act: 60 min instead of no limit.");
  await click(ann, "Got it");

  await room.finish(hand);
  await assert.rejects(room.deal(tableId), { reason: "NOT_ENOUGH_PLAYERS" });
  await shows(ann, "#actions", "You are sitting out");
});

test("only a valid and new request with sit_players_out sits anybody out", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, cup] = [await room.table(), await room.tournament("cup")];
  const higher = { stakes: { smallBet: 40n } };
  const once = { sitPlayersOut: true, requestId: "once" };

  await assert.rejects(update(room, tableId, { stakes: { smallBet: 1n } }, once), { reason: "FIELD_INVALID" });
  await assert.rejects(update(room, cup, { timeBank: { seconds: 5n } }, once), /still pay antes/);
  await update(room, tableId, { rake: RAKE });
  assert.deepEqual([await sittingOut(room, tableId), await sittingOut(room, cup)], [[false, false], [false, false]]);

  await update(room, tableId, higher, once);
  await room.api.sitIn({ tableId, playerId: "ann" });
  await update(room, tableId, higher, once);
  await assert.rejects(update(room, tableId, higher, { requestId: "once" }), { reason: "REQUEST_ID_REUSED" });
  assert.deepEqual(await sittingOut(room, tableId), [false, true]);

  const manager = await room.visitor("table-manager");
  const kept = { "settings.rules": "RULES_PRESET_FULL_TILT", "settings.stakes.small_bet": "40" };
  const form = { ...kept, before: String(new URLSearchParams(kept)), "settings.time_to_act": "2 h" };
  const question = await manager.confirm("/do/change-table", { ...form, table_id: cup, stage: "review" });
  assert.match(words(question.body), /Is this right.*from 3600 s to 2 h/);
  assert.doesNotMatch(question.body, /sit_players_out/);
  const released = { ...form, table_id: tableId, "settings.time_to_act": "", "settings.stakes.small_bet": "80" };
  assert.equal((await manager.confirm("/do/change-table", released)).status, 303);
  assert.deepEqual(await sittingOut(room, tableId), [false, true]);
});

test("live and resumed streams name the changed terms, and never a guest", async () => {
  const room = await Room.open({ builtIn: true });
  const [cash, cup] = [await room.table({}, { rake: { none: true } }), await room.tournament("cup")];
  const { settings } = present((await room.api.getTable({ tableId: cup })).table);
  const { startTime, levels } = present(settings?.tournament);
  const cases: [string, Settings, string][] = [
    [cash, { rake: RAKE }, `: rake from none to ${FULL_RAKE}`],
    [cash, { guests: { playerIds: ["zoe"] }, displayName: "Zoe's" }, ""],
    [cash, { rules: { preset: settings?.rules?.preset, maxRaises: 5 } }, ": raises in a round from 3 to 5"],
    [cash, { timeToAct: { seconds: 30n } }, ": time to act from no limit to 30 s"],
    [cash, { timeBank: { seconds: 120n } }, ": time bank from none to 2 min"],
    [
      cup,
      { tournament: { startTime, levels: [levels[0], { duration: { seconds: 300n } }, levels[0]] } },
      ": the break before level 2 from none to 5 min; " +
        "level 2 from 40/80 (ante 8, bring-in 10, 60 min) to 20/40 (ante 4, bring-in 5, 60 min)",
    ],
  ];
  const manager = await room.visitor("table-manager");

  for (const tableId of [cash, cup]) {
    const live = await manager.watch(tableId);
    await eventually(() => assert(live.length > 0));
    const own = cases.filter(([id]) => id === tableId);
    for (const [, settings] of own) await update(room, tableId, settings);

    for (const updates of [live, await manager.watch(tableId, { resume: live[0].resume })]) {
      const lines = () => all(updates.map(({ events }) => events).join(""), /<bdi>(.*?)<\/bdi>/g);
      await eventually(() => assert.deepEqual(lines(), own.map(([, , text]) => CHANGED + text)));
    }
  }
});

test("caps are typed as ranges, and a gap is refused", async () => {
  const room = await Room.open({ builtIn: true });
  const manager = await room.visitor("table-manager");
  const create = async (caps: string, more: Values = {}) => {
    const tableId = randomUUID();
    const values = { rules: "RULES_PRESET_FULL_TILT", "stakes.small_bet": "20", "rake.amount": "1", "rake.step": "20" };
    const entries = Object.entries({ ...values, "rake.caps": caps, ...more });
    const form = Object.fromEntries(entries.map(([name, value]) => [`settings.${name}`, value]));
    const { body } = await manager.confirm("/do/create-table", { ...form, request_id: tableId, stage: "review" });
    if (body) return words(body);
    return present((await room.api.getTable({ tableId })).table?.settings?.rake).caps.map((it) => it.maxRake).join();
  };

  for (const caps of ["2=10 3-4=20 5+=30", "5 + = 30; 2 = 10, 3 – 4 = 20", "2=10 3=20 4=20 5-10=30"]) {
    assert.equal(await create(caps), "10,20,20,30,30,30,30", caps);
  }
  assert.equal(await create("2=10 3=20", { seat_count: "3" }), "10,20");
  assert.match(await create("2-3=1,500 4+=20,000"), /^1500,1500,20000,/);
  assert.match(await create("30", { "stakes.small_bet": "100,200" }), /stakes with a slash/);
  assert.match(await create("3-4=20 6=30"), /Hands with 2 or 5 or 7\+ players have no rake cap/);
  assert.match(await create("2-4=20 4+=30"), /at most once/);
  for (const caps of ["4-2=20", "2-=20", "2+=", "2-999=1", "100,200,300", "50,100", "2-4=100,200,300"]) {
    assert.match(await create(caps), /xpected one amount/, caps);
  }

  const tab = await newTab(manager);
  await tab.goto("/do/create-table");
  await tab.getByText("More", { exact: true }).click();
  await submit(tab, { Rake: "1", "Rake step": "20", "Rake cap": "2=10 3=20 4=20" }, "Create the table");
  await shows(tab, ".error", "Hands with 5+ players have no rake cap. To cap them, add a range such as 5+=20.");
  await inspect(tab, "terms-gap");
  await submit(tab, { Seats: "4" }, "Create the table");
  await follow(tab, "Settings");
  assert.equal(await tab.getByLabel("Rake cap", { exact: true }).inputValue(), "2=10 3-4=20");
  await submit(tab, { Seats: "6" }, "Change the settings");
  await shows(tab, ".error", "Hands with 5+ players have no rake cap");
});
