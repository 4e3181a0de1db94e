// What forms take, and the words in which forms and pages refuse.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { consoleWith, reworded } from "./support/errors.js";
import { all, type Values, Visitor, withQuery, words } from "./support/http.js";
import { newFolder, Server, test } from "./support/process.js";
import { present, Room } from "./support/room.js";
import { FORMS, pages } from "./support/routes.js";

/** Names of fields, calls and reasons, ids, numbers of rules, and a programmer's terms. */
const API_WORDS = /\w_\w|[a-z][A-Z]|[a-z]\.[a-z]|[\da-f]{8}-|[{[]|\bR\d+|\b(UUID|ASCII|seq|method|request|false)\b/;

/** The text of all refusals on a page. */
function refusals(html: string): string {
  const text = words(all(html, /<p class="(?:error|notice bad" role="alert)">(.*?)<\/p>/g).join(" "));
  assert.doesNotMatch(text, API_WORDS);
  return text;
}

function settings(more: Values): Values {
  const values = { rules: "RULES_PRESET_FULL_TILT", "stakes.small_bet": "20", ...more };
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [`settings.${name}`, value]));
}

/** Opens a form, and sends it as a browser would. */
async function fill(visitor: Visitor, form: string, table_id: string, more: Values): Promise<string> {
  const [path, values] = [`/do/${form}`, {} as Values];
  const html = await visitor.page(withQuery(path, { table_id }));
  for (const [, name, value] of html.matchAll(/name="([\w.]+)" (?:value="(.*?)"|checked)/g)) {
    values[name] = value?.replaceAll("&amp;", "&") ?? "on";
  }
  const { status, body } = await visitor.confirm(path, { ...settings({}), ...values, ...more });
  assert.equal(status, 303, refusals(body));
  return html;
}

test("forms take what the console prints, and refuse what is ambiguous", async () => {
  const room = await Room.open({ builtIn: true });
  const owner = await room.visitor("owner");
  const create = async (values: Values) => {
    const tableId = randomUUID();
    const { body } = await owner.confirm("/do/create-table", { ...settings(values), request_id: tableId });
    return { why: refusals(body), made: body ? undefined : (await room.api.getTable({ tableId })).table?.settings };
  };
  const amounts = { "1000": 1000, "1,000": 1000, "+1,234,567": 1_234_567, "007": 7, "1,000 chips": 1000 };
  for (const [max_buy_in, chips] of Object.entries(amounts)) {
    assert.equal((await create({ max_buy_in })).made?.maxBuyIn, BigInt(chips), max_buy_in);
  }
  for (const max_buy_in of ["1.000", "1,5", "0,500", "1000,000", ",100", "1,", "1k", "-1", "9".repeat(30)]) {
    assert.match((await create({ max_buy_in })).why, /1500 or 1,500/, max_buy_in);
  }
  const times = { "30": 30, "1.500": 1.5, "30 s": 30, "1.500s": 1.5, "5 Min": 300, "1.5 hours": 5400, "1h 5m": 3900 };
  for (const [sit_out_limit, expected] of Object.entries(times)) {
    const { seconds, nanos } = present((await create({ sit_out_limit })).made?.sitOutLimit);
    assert.equal(Number(seconds) + nanos / 1e9, expected, sit_out_limit);
  }
  for (const time of ["1,5", "1,500 s", "1.000 min", "1:30", "1 h 30", "1 s 1 s", "min", "5 ms", "-1 h", "5 é"]) {
    assert.match((await create({ sit_out_limit: time })).why, /30 s, 1.5 s/, time);
  }
  const rake = { "rake.amount": "1", "rake.step": "20", "rake.caps": "2=1,000, 3=2,000, 4+=3,000" };
  const { made } = await create({ ...rake, "stakes.small_bet": "1,000/2,000", currency: "(default)" });
  assert.deepEqual([made?.stakes?.smallBet, made?.rake?.caps[1].maxRake, made?.currency], [1000n, 2000n, ""]);
  assert.equal(refusals(await owner.page("/results?currency=(default)&from=2026-01-31+20:15")), "");

  const tableId = await room.table({}, { guests: { playerIds: ["a,b", "old;"] } });
  const changes: [Values, boolean, string[]?][] = [
    [{ guests: "a,b ann; bob ; c;d old; z;" }, false, ["a,b", "ann", "bob", "c;d", "old;", "z"]],
    [{ guests: "a,b ann, bob ann" }, false, ["a,b", "ann", "bob"]],
    [{ self_service: "on", time_to_act: "30 s" }, true, ["a,b", "ann", "bob"]],
    [{ private: "" }, true],
    [{ private: "on", self_service: "" }, false, []],
  ];
  for (const [values, selfService, guests] of changes) {
    await fill(owner, "change-table", tableId, settings(values));
    const now = (await room.api.getTable({ tableId })).table?.settings;
    assert.deepEqual([now?.selfService, now?.guests?.playerIds], [selfService, guests]);
  }
});

test("a time without a unit is shown in seconds before it is saved", async () => {
  const room = await Room.open({ builtIn: true });
  const [owner, table_id] = [await room.visitor("owner"), await room.table({})];
  const before = String(new URLSearchParams(settings({})));
  const labels = {
    time_to_act: "Time to act",
    sit_out_limit: "Limit for sitting out",
    time_bank: "Time bank",
    cut_time: "Time to cut",
    deal_after: "Pause between hands",
    spectator_delay: "Delay for spectators",
  };
  const send = (path: string, values: Values, stage: string) =>
    owner.confirm(path, { ...settings(values), table_id, before, stage });
  const savedLimit = async () => (await room.api.getTable({ tableId: table_id })).table?.settings?.sitOutLimit?.seconds;

  for (const path of ["/do/create-table", "/do/change-table"]) {
    for (const [name, label] of Object.entries(labels)) {
      const question = words((await send(path, { [name]: "10" }, "review")).body);
      assert.match(question, new RegExp(`without a unit is in seconds.*${label}\\s*10 s`), `${path} ${name}`);
    }
  }
  assert.equal(await savedLimit(), undefined);

  await send("/do/change-table", { sit_out_limit: "10" }, "confirmed");
  assert.equal(await savedLimit(), 10n);
  await send("/do/change-table", { sit_out_limit: "10 min" }, "review");
  assert.equal(await savedLimit(), 600n);
});

test("a player whom staff seat sits out, unless nobody has asked for it or they could not sit in", async () => {
  const room = await Room.open({ builtIn: true });
  const [host, dan] = [await room.visitor("host"), await room.visitor("dan")];
  const [table_id, cup] = [await room.table({}, { selfService: true }), await room.tournament("cup")];
  for (const playerId of ["ann", "bob", "cat", "dan"]) await room.api.deposit({ playerId, amount: 2000n });
  await room.api.deposit({ playerId: "cat", amount: 1000n, currency: "cup" });
  const buy_in = "1,000";
  const form = await fill(host, "seat", table_id, { player_id: "ann", buy_in });
  assert.match(form, /pay no antes/);
  assert.deepEqual(all(form, /<option value="(.*?)"/g), ["ann", "bob", "cat", "dan"]);
  const question = await host.post("/do/seat", { table_id, player_id: "bob", buy_in, sitting_out: "on" });
  assert.match(question.body, /Is this right.*name="sitting_out"/);
  await fill(host, "seat", table_id, { player_id: "bob", buy_in, deal_in: "on" });
  await host.confirm("/do/seat", { table_id, player_id: "cat", buy_in });
  await fill(host, "seat", cup, { player_id: "cat", buy_in });
  for (const own of ["seat", "add-chips"]) {
    assert.doesNotMatch(await fill(dan, own, table_id, { buy_in, amount: "5" }), /player_id|<option|deal_in/);
  }
  const out = async (tableId: string) =>
    (await room.api.getTable({ tableId })).table?.players.map((it) => it.sittingOut).join();
  assert.deepEqual([await out(table_id), await out(cup)], ["true,false,false,false", "false,false,false"]);
  assert.equal(await room.balance("dan"), 995);

  const dealer = new Server(newFolder(), "serve", "--listen", "127.0.0.1:0", "--console", "127.0.0.1:0");
  const anybody = new Visitor(await dealer.consoleUrl());
  await anybody.confirm("/do/create-table", { ...settings({}), request_id: table_id });
  assert.doesNotMatch(await anybody.page(withQuery("/do/seat", { table_id })), /sitting_out|deal_in/);
});

test("a tournament keeps its all-in hands open when its rules change", async () => {
  const room = await Room.open({ builtIn: true });
  const host = await room.visitor("host");
  const values = settings({ rules: "RULES_PRESET_POKERSTARS" });
  const before = String(new URLSearchParams(settings({})));
  const isOpen = async (tableId: string) => {
    await host.confirm("/do/change-table", { ...values, table_id: tableId, before });
    const rules = (await room.api.getTable({ tableId })).table?.settings?.rules;
    return [rules?.preset, rules?.openAllInHands];
  };
  const [cash, cup] = [await isOpen(await room.table({})), await isOpen(await room.tournament("cup"))];
  assert.deepEqual([cash[1], cup], [false, [cash[0], true]]);
});

const WRONG_SETTINGS: [Values, string][] = [
  [{ min_buy_in: "2000", max_buy_in: "1" }, "at least the smallest buy-in, 2,000"],
  [{ "stakes.ante": "20" }, "less than the small bet, 20"],
  [{ "stakes.small_bet": "20/50" }, "whole number"],
  [{ "stakes.small_bet": "0.25" }, "count in cents"],
  [{ time_bank: "5" }, "unless a time to act is also set"],
  [{ cut_time: "1", time_to_act: "9", seat_count: "8" }, "with a time to cut"],
  [{ "rake.amount": "5", "rake.step": "2" }, "from 1 to the step, 2"],
  [{ "rake.amount": "1", "rake.step": "2", "rake.caps": "9=1" }, "number of players from 2 to 8"],
  [{ private: "on", guests: "house é" }, "wallet of the house"],
  [{ private: "on", guests: "ann,bob" }, "a space between"],
  [{ private: "on", guests: [...new Array(101).keys()].join(" ") }, "up to 100 players"],
];

test("each refusal is in people's words, with the figures that help, however the dealer words it", async () => {
  const room = await Room.open({ builtIn: true });
  const table_id = await room.table(undefined, { maxBuyIn: 2000n, seatCount: 3 });
  const [full, closed] = [await room.table(undefined, { seatCount: 2 }), await room.table({})];
  const [cup, empty] = [await room.tournament("cup"), await room.table({})];
  const [past, open] = [await room.play(full), await room.deal(table_id)];
  await room.api.closeTable({ tableId: closed });
  await room.api.pauseTournament({ tableId: cup, reason: "dinner" });
  for (const playerId of ["cat", "dan"]) await room.api.deposit({ playerId, amount: 1500n });
  await room.api.suspendPlayer({ playerId: "dan", reason: "a chargeback" });
  const names = present(open.turn).playerId === "ann" ? ["ann", "bob"] : ["bob", "ann"];
  const [host, cat, first, second] = await Promise.all(["host", "cat", ...names].map((it) => room.visitor(it)));
  const usual = { table_id, hand_id: open.handId, player_id: "cat", buy_in: "9", amount: "9", reason: "a test" };
  const [play, turn] = [`/tables/${table_id}/play`, { move: "ACTION_TYPE_CHECK", seq: String(open.seq) }];
  const cash = { self_service: "on", min_buy_in: "5", "rake.amount": "1", "rake.step": "2" };
  const before = String(new URLSearchParams(settings({})));
  type Case = [Visitor, string, Values, string];
  const cases: Case[] = [
    ...WRONG_SETTINGS.map(([values, why]): Case => [host, "/do/create-table", settings(values), why]),
    [host, "/do/create-table", { ...settings({}), request_id: full }, "already made a table"],
    [host, "/do/change-table", settings({ time_to_act: "5" }), "shorten the time to act"],
    [host, "/do/change-table", { ...settings(cash), table_id: cup }, "its levels set the stakes"],
    [host, "/do/change-table", { ...settings(cash), table_id: cup, before }, "no rake at a tournament table"],
    [host, "/do/seat", { buy_in: "2001" }, "from 1 to 2,000"],
    [host, "/do/seat", { buy_in: "1501" }, "1,500 chips"],
    [host, "/do/seat", { seat: "1" }, "That seat is taken"],
    [host, "/do/seat", { seat: "4" }, "from 1 to 3"],
    [host, "/do/seat", { player_id: "ann" }, "already has seat 1"],
    [host, "/do/seat", { player_id: "dan" }, "is suspended"],
    [host, "/do/seat", { table_id: full }, "All seats are taken"],
    [host, "/do/seat", { table_id: closed }, "is closed"],
    [cat, "/do/seat", {}, "only staff can seat you"],
    [host, "/do/add-chips", { player_id: "ann", amount: "1501" }, "at most 1,500"],
    [host, "/do/add-chips", {}, "no seat"],
    [first, "/do/remove", {}, "your own"],
    [first, "/do/remove", { table_id: cup, player_id: names[0] }, "you can sit out"],
    [host, "/do/deposit", { amount: String(1e15) }, "at most 1,000,000,000,000,000"],
    [host, "/do/withdraw", { player_id: "7" }, "It has 0 chips"],
    [host, "/do/void", { hand_id: past.handId }, "already settled"],
    [host, "/do/open-deck", { opened_by: "me" }, "still open"],
    [host, "/do/suspend", { player_id: "no_body" }, "no such player"],
    [host, "/do/suspend", { player_id: "self_service" }, "no such player"],
    [host, "/do/pause", {}, "This is a cash table"],
    [host, play, { move: "deal", hand_number: "1" }, "already dealt"],
    [host, play, { move: "settle" }, "not finished"],
    [host, `/tables/${cup}/play`, { move: "deal", hand_number: "1" }, "is paused"],
    [host, `/tables/${full}/play`, { move: "deal", hand_number: "9" }, "is number 2"],
    [host, `/tables/${empty}/play`, { move: "deal", hand_number: "1" }, "at least 2 players"],
    [first, play, turn, "not possible now"],
    [first, play, { ...turn, seq: "99" }, "moved on"],
    [first, play, { move: "dance" }, "incomplete"],
    [second, play, turn, "not your turn"],
    [cat, play, turn, "not dealt into"],
  ];
  const other = await consoleWith(room, reworded);
  for (const [visitor, path, values, expected] of cases) {
    const send = async (sender: Visitor) => refusals((await sender.confirm(path, { ...usual, ...values })).body);
    const text = await send(visitor);
    assert(text.includes(expected), `${path} lacks "${expected}": ${text}`);
    const token = visitor.cookie.split("=")[1];
    assert.equal(await send(await new Visitor(other).signIn(token)), text);
  }
});

test("a wrong value in any field or parameter is refused without the API's words", async () => {
  const room = await Room.open({ builtIn: true });
  const hand = await room.play(await room.table());
  const [owner, ann] = [await room.visitor("owner"), await room.visitor("ann")];
  const ids = { table_id: hand.tableId, hand_id: hand.handId, player_id: "ann" };
  const usual = { ...ids, ...settings({}), buy_in: "9", amount: "9", reason: "a test", name: "dan", opened_by: "me" };
  for (const path of Object.keys(FORMS).map((form) => `/do/${form}`)) {
    const fields = all(await owner.page(withQuery(path, ids)), /<(?:input|select)[^>]* name="(.*?)"/g);
    for (const name of fields.filter((it) => !["q", "before"].includes(it))) {
      for (const wrong of ["é\té", ...(name === "request_id" ? [] : ["9".repeat(17)])]) {
        refusals((await owner.confirm(path, { ...usual, [name]: wrong })).body);
      }
    }
  }
  const tokens =
    "tables hands wallets sessions transfers results pairs quick-losses records opened-decks days payments";
  for (const path of Object.keys(pages(hand)).filter((it) => !it.startsWith("/do/"))) {
    refusals((await ann.get(path)).body);
    for (const names of [tokens, "id player a subject currency", "table", "from"]) {
      const wrong = new URLSearchParams(names.split(" ").map((name) => [name, "é\té"]));
      const [start, query = ""] = path.split("?");
      refusals((await owner.get(`${start}?${wrong}&${query}`)).body);
    }
    for (const id of ["x", randomUUID()]) refusals((await owner.get(path.replace(/[\da-f-]{36}/, id))).body);
  }
  assert.match(refusals(await owner.page("/pair?a=ann&b=ann")), /two different players/);
});
