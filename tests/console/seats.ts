// Sitting down, arriving and rebuying, and what a table says about itself.

import assert from "node:assert/strict";
import { click, follow, newTab, shows, submit, watch } from "./support/browser.js";
import { all, type Values, words } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";

const SELF = { selfService: true, maxBuyIn: 1000n };

/** The hidden fields of a form. */
function fields(html: string): Values {
  return Object.fromEntries([...html.matchAll(/type="hidden" name="(\w+)" value="(.*?)"/g)].map((it) => it.slice(1)));
}

test("the amount on the button works, also without a script, and only once", async () => {
  const room = await Room.open({ builtIn: true });
  const ann = await room.visitor("ann");
  const returnWindow = { seconds: 3600n };
  // Ann has left each table with 700 chips. Then: its settings, her balance, the bar, and what a tap moves.
  const cases: [Parameters<Room["table"]>[1], bigint, RegExp, bigint?][] = [
    [{ maxBuyIn: 1000n }, 1500n, /Sit down with 1,000/, 1000n],
    [{ maxBuyIn: 1000n }, 600n, /Sit down with 600/, 600n],
    [{}, 1500n, /Sit down with 400/, 400n],
    [{ minBuyIn: 500n }, 1500n, /Sit down with 500/, 500n],
    [{ returnWindow }, 1500n, /Sit down with 700/, 700n],
    [{ returnWindow }, 650n, /You need 50 more. Ask the host/],
    [{ minBuyIn: 500n }, 300n, /You need 200 more. Ask the host/],
    [{}, 0n, /Your wallet is empty. Ask the host/],
    [{ selfService: false }, 1500n, /^A hand needs two players.$/],
  ];
  for (const [index, [settings, balance, text, chips]] of cases.entries()) {
    const currency = `case-${index}`;
    const tableId = await room.table({ ann: 700 }, { selfService: true, currency, ...settings });
    await room.api.leaveSeat({ tableId, playerId: "ann" });
    await room.api.withdraw({ playerId: "ann", currency, amount: 1700n - balance });
    const path = `/tables/${tableId}`;
    const [bar] = all(await ann.page(path), /id="actions">(.*?)<\/form>/g);
    assert.match(words(bar), text);
    const tap = () => ann.post(`${path}/play`, { move: "sit-down", amount: "400", ...fields(bar) });
    for (const { headers } of await Promise.all([tap(), tap()])) assert.equal(headers.location, chips && path);
    assert.equal((await room.api.getTable({ tableId })).table?.players[0]?.chips, chips, String(text));
  }
});

test("a guest takes a free seat, and a player without chips rebuys after a deposit", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table({}, { ...SELF, guests: { playerIds: ["ann", "bob", "cat"] } });
  const players = async () => present((await room.api.getTable({ tableId })).table).players;
  for (const playerId of ["ann", "bob"]) await room.api.deposit({ playerId, amount: 10n });
  await room.api.takeSeat({ tableId, playerId: "bob", buyIn: 10n, displayName: "cat" });
  const ann = await newTab(await room.visitor("ann"));
  await watch(ann, tableId);
  await shows(ann, "#title", "private");
  await shows(ann, "#seats", /Guests:\s+ann\s+bob\s+cat/);
  await shows(ann, ".seat", /cat\s+bob/);
  await shows(ann, "#actions", /Sit down with 10\s+Other amount or name/);
  await click(ann, "Take seat 5");
  await shows(ann, '[data-seat="5"] .own', /ann\s+10/);

  // Both are all-in. Only a split pot needs a further hand.
  while ((await players()).every((player) => player.chips > 0n)) await room.play(tableId, () => WILD);
  const { playerId } = present((await players()).find((player) => player.chips === 0n));
  await shows(ann, "#events", "cat (bob)");
  await follow(ann, "Replay and verify");
  await shows(ann, "#frame", /cat\s+bob/);
  await room.api.sitOut({ tableId, playerId });
  const tab = await newTab(await room.visitor(playerId));
  await watch(tab, tableId);
  await shows(tab, "#actions", "Your wallet is empty. Ask the host");
  await click(tab, "Rebuy 1,000");
  await shows(tab, "#refusal", /Ask the host/);
  await room.api.deposit({ playerId, amount: 2500n });
  await tab.getByText("Rebuy 1,000").dblclick();
  await shows(tab, "#actions", /^You are in the next hand.$/);
  await shows(tab, "#refusal", /^$/);
  assert.equal(await room.balance(playerId), 1500);
});

test("a player sits down from the first page or the form, and loses no ante if staff seat them", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, cat] = [await room.table(undefined, SELF), await newTab(await room.visitor("cat"))];
  await room.api.deposit({ playerId: "cat", amount: 2000n });
  await cat.goto("/");
  await follow(cat, "Sit down with 1,000");
  await shows(cat, ".own", /cat\s+1,000/);
  await room.api.leaveSeat({ tableId, playerId: "cat" });
  await follow(cat, "Other amount or name");
  await submit(cat, { "Buy-in": "600", Name: "Big C" }, "Continue");
  await follow(cat, "Take the seat");
  await shows(cat, ".own", /Big C\s+cat\s+600/);
  await room.api.leaveSeat({ tableId, playerId: "cat" });

  const host = await room.visitor("host");
  const form = fields(await host.page(`/do/seat?table_id=${tableId}`));
  await host.confirm("/do/seat", { ...form, player_id: "cat", buy_in: "700" });
  assert.equal((await room.play(tableId)).players.length, 2);
  await watch(cat, tableId);
  await shows(cat, ".own", /700\s+Sitting out/);
  await shows(cat, "#actions", "Sit in to get cards");
  await click(cat, "Sit in");
  await shows(cat, "#actions", "You are in the next hand");
  assert.equal((await room.deal(tableId)).players.length, 3);
});

test("the seat form names the currency in which a player has no wallet", async () => {
  const room = await Room.open({ builtIn: true });
  const host = await room.visitor("host");
  await room.api.deposit({ playerId: "ann", amount: 500n, currency: "usd" });

  for (const [currency, named] of [["", "the default currency"], ["eur", "the currency eur"]]) {
    const form = fields(await host.page(`/do/seat?table_id=${await room.table({}, { currency })}`));
    const { body } = await host.confirm("/do/seat", { ...form, player_id: "ann", buy_in: "400", stage: "" });

    assert.match(words(body), new RegExp(`no wallet for ${named}`));
  }
});

test("a rebuy fills up a short stack once, with what the wallet has by then", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, ann] = [await room.table({ ann: 150, bob: 500 }, SELF), await room.visitor("ann")];
  const path = `/tables/${tableId}`;
  assert.match(await ann.page(path), /Rebuy 850/);
  await room.deal(tableId);
  assert.doesNotMatch(await ann.page(path), /Rebuy/);
  await room.api.withdraw({ playerId: "ann", amount: 700n });
  const tap = () => ann.post(`${path}/play`, { move: "rebuy", amount: "850", request_id: "tap" });
  assert.deepEqual([(await tap()).status, await room.balance("ann")], [303, 0]);
  await room.api.deposit({ playerId: "ann", amount: 100n });
  assert.deepEqual([(await tap()).status, await room.balance("ann")], [303, 100]);
});

test("a tournament table shows its level, its clock and the next stakes, and has no rake to collect", async () => {
  const room = await Room.open({ builtIn: true });
  const [host, duration] = [await room.visitor("host"), { seconds: 3600n }];
  const levels = [20n, 40n, 0n, 100n].map((smallBet) => ({ stakes: smallBet ? { smallBet } : undefined, duration }));
  const cases: [minutes: number, running: RegExp, paused: RegExp][] = [
    [-29, /Play starts in 2\d:\d\d · next 20\/40, ante 4/, /Play paused · next 20\/40/],
    [1, /Level 1 ends in 5\d:\d\d · next 40\/80, ante 8/, /Level 1 paused at 5\d:\d\d · next/],
    [61, /Level 2 ends in 5\d:\d\d · a break, then 100\/200/, /Level 2 paused at/],
    [121, /Break ends in 5\d:\d\d · next 100\/200/, /Break paused at/],
    [181, /Level 3 · the stakes rise no more/, /Level 3 paused · /],
  ];
  for (const [minutes, running, paused] of cases) {
    const tournament = { startTime: { seconds: BigInt(Date.now() - minutes * 60_000) / 1000n }, levels };
    const game = { tournament, timeToAct: duration, stakes: undefined, rake: undefined };
    const tableId = await room.table({}, { currency: "cup", ...game });
    const before = words(await host.page(`/tables/${tableId}`));
    assert.match(before, running);
    assert.doesNotMatch(before, /Collect rake|level 4/);
    assert.match(words(await host.page(`/do/change-table?table_id=${tableId}`)), /jump ahead.*only the coming levels/);
    await room.api.pauseTournament({ tableId, reason: "dinner" });
    const after = await host.page(`/tables/${tableId}`);
    for (const text of [paused, /“Pause again” stops/]) assert.match(words(after), text);
    assert.doesNotMatch(after, /role="timer"/);
  }
});

test("the last showdown stays on a closed table, and a player who leaves is not lost", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table({ ann: 50, bob: 50, cat: 50 }, { ...SELF, guests: { playerIds: ["ann"] } });
  const [ann, cat, path] = [await room.visitor("ann"), await room.visitor("cat"), `/tables/${tableId}`];
  assert.match(words(await cat.page(`/do/remove?table_id=${tableId}`)), /Leave the table.*Your stack\s*50/s);
  assert.equal((await cat.confirm("/do/remove", { table_id: tableId })).headers.location, "/?done=remove");
  let hand = await room.deal(tableId);
  await room.api.closeTable({ tableId, afterHand: true });
  assert.match(await ann.page(path), /last hand/);
  while (hand.turn) hand = await room.act(hand, WILD);
  await eventually(async () => assert.match(words(await ann.page(path)), /Wins \d+.*Your results.*Nobody sits here/s));
});
