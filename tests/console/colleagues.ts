// A form saves what was typed into it, and nothing else: it undoes no colleague's change, and drops no input.

import assert from "node:assert/strict";
import { click, follow, newTab, shows, submit, type Tab } from "./support/browser.js";
import { all, type Values, words } from "./support/http.js";
import { test } from "./support/process.js";
import { present, Room } from "./support/room.js";

const SAVE = "Change the settings";
const CAPS = [2, 3, 4, 5, 6, 7, 8].map((playerCount) => ({ playerCount, maxRake: 30n }));
const TERMS = { rake: { amount: 1n, step: 20n, caps: CAPS }, guests: { playerIds: ["ann", "bob"] } };

async function openForm(room: Room, path: string): Promise<Tab> {
  const tab = await newTab(await room.visitor("host"));
  await tab.goto(path);
  return tab;
}

const openSettings = (room: Room, tableId: string) => openForm(room, `/do/change-table?table_id=${tableId}`);

async function savedSettings(room: Room, tableId: string) {
  return present((await room.api.getTable({ tableId })).table?.settings);
}

test("two managers change the stakes, the rake and the guests, and both changes stay", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table({}, TERMS);
  const [first, second] = [await openSettings(room, tableId), await openSettings(room, tableId)];
  const posted = second.waitForRequest((request) => request.method() === "POST");

  await submit(first, { "Small bet": "40", "Rake cap": "50", Guests: "ann cat" }, SAVE);
  await shows(first, "main", "The ante stays 4");
  await follow(first, SAVE);
  await submit(second, { Ante: "2", "Rake step": "25", Guests: "ann, bob, dan" }, SAVE);

  const { stakes, rake, guests } = await savedSettings(room, tableId);
  assert.deepEqual([stakes?.smallBet, stakes?.ante, rake?.caps[0].maxRake, rake?.step], [40n, 2n, 50n, 25n]);
  assert.deepEqual(guests?.playerIds, ["ann", "dan", "cat"]);

  // A double click sends the same form to a table that has its changes already.
  const [form, state] = [new URLSearchParams(present((await posted).postData())), await room.state()];
  const again = await (await room.visitor("host")).post("/do/change-table", Object.fromEntries(form));
  assert.deepEqual([again.status, await room.state()], [303, state]);
});

test("a change that does not fit a colleague's is shown again, with the table as it is now", async () => {
  const room = await Room.open({ builtIn: true });
  const cases: [theirs: (tab: Tab) => Promise<void>, own: Values, refusal: RegExp][] = [
    [(tab) => tab.getByLabel("Rake cap").fill("2=10 3+=30"), { "Rake cap": "2-7=30 8=40" }, /out of date.*2=10 3\+=30/],
    [(tab) => tab.getByLabel("Rake", { exact: true }).fill(""), { "Rake step": "25" }, /need a rake/],
    [(tab) => tab.getByLabel("Private").uncheck(), { Guests: "ann bob cat" }, /tick “Private”/],
  ];

  for (const [theirs, own, refusal] of cases) {
    const tableId = await room.table({}, TERMS);
    const [first, second] = [await openSettings(room, tableId), await openSettings(room, tableId)];
    await theirs(first);
    await submit(first, { Name: "Renamed" }, SAVE);
    const state = await room.state();
    await submit(second, own, SAVE);

    await shows(second, ".error", refusal);
    assert.deepEqual(await room.state(), state);
    assert.equal(await second.getByLabel("Name").inputValue(), "Renamed");
    if (!own["Rake cap"]) continue;
    await follow(second, SAVE);
    assert.equal((await savedSettings(room, tableId)).rake?.caps[6].maxRake, 40n);
  }
});

test("the question names only the visitor's own changes", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table();
  const tab = await openSettings(room, tableId);
  const higher = { settings: { stakes: { smallBet: 40n } }, updateMask: { paths: ["stakes.small_bet"] } };
  await room.api.updateTable({ tableId, ...higher });

  await submit(tab, { Ante: "2" }, SAVE);

  await shows(tab, "main", /Small bet\s*stays 40\s*Ante\s*from 4 to 2/);
});

test("an old form neither opens a case again, nor undoes or ends a colleague's change of it", async () => {
  const room = await Room.open({ builtIn: true });
  const id = { playerId: "ann", caseId: "checks" };
  const end = () => room.api.reinstatePlayer(id);
  const tighten = () => room.api.suspendPlayer({ ...id, reason: "fraud", blockWithdrawals: true });
  const change = ["Continue", "Change the suspension"];
  const cases: [link: string, buttons: string[], meanwhile: () => Promise<unknown>][] = [
    ["Change the suspension", change, end],
    ["Change the suspension", change, tighten],
    ["Reinstate", ["Reinstate the player"], tighten],
  ];

  for (const [link, buttons, meanwhile] of cases) {
    await room.api.suspendPlayer({ ...id, reason: "an age check", allowNoWallet: true });
    const tab = await openForm(room, "/player?id=ann");
    await follow(tab, link);
    await tab.getByLabel("Reason").fill("a new passport");
    await meanwhile();
    const state = await room.state();
    for (const button of buttons) await follow(tab, button);

    await shows(tab, ".notice.bad", "This form is out of date");
    assert.deepEqual(await room.state(), state);
  }
});

test("a change of a case keeps its block through a reload, and can be sent twice", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.suspendPlayer({ playerId: "ann", reason: "fraud", blockWithdrawals: true, allowNoWallet: true });
  const tab = await openForm(room, "/player?id=ann");
  await follow(tab, "Change the suspension");
  await submit(tab, { Reason: "a first draft" }, "Continue");

  await tab.reload();
  await submit(tab, { Reason: "chip dumping" }, "Continue");
  const fields = (await tab.content()).matchAll(/type="hidden" name="(\w+)" value="(.*?)"/g);
  const form = Object.fromEntries([...fields].map((it) => it.slice(1)));
  await follow(tab, "Change the suspension");
  const again = await (await room.visitor("host")).confirm("/do/suspend", form);

  const { openCases } = await room.api.listStaffRecords({ subject: "ann" });
  assert.deepEqual(openCases.map((it) => [it.reason, it.blockWithdrawals]), [["chip dumping", true]]);
  assert.equal(again.status, 303);
});

test("a setting that would have no effect is refused, and emptying the rake still ends it", async () => {
  const room = await Room.open({ builtIn: true });
  const [host, raked] = [await room.visitor("host"), await room.table({}, TERMS)];
  const table_id = await room.table({}, { rake: { none: true } });
  const before = all(await host.page(`/do/change-table?table_id=${table_id}`), /name="before" value="(.*?)"/g)[0];
  const shown = new URLSearchParams(before.replaceAll("&amp;", "&"));
  const cases: [name: string, value: string, refusal: RegExp][] = [
    ["rake.step", "20", /need a rake/],
    ["rake.caps", "30", /need a rake/],
    ["rake.none_on_third_street", "on", /need a rake/],
    ["max_buy_in", "0", /more than 0/],
    ["seat_count", "0", /more than 0/],
    ["stakes.bring_in", "0", /more than 0/],
  ];

  for (const [name, value, refusal] of cases) {
    const form = { ...Object.fromEntries(shown), before: String(shown), table_id, [`settings.${name}`]: value };
    for (const path of ["/do/create-table", "/do/change-table"]) {
      for (const stage of ["review", "confirmed"]) {
        assert.match(words((await host.confirm(path, { ...form, stage })).body), refusal, `${path} ${name}`);
      }
    }
  }
  await submit(await openSettings(room, raked), { Rake: "" }, SAVE);
  assert((await savedSettings(room, raked)).rake?.none);
});

test("a table that gets self-service gets a clock, and the manager is told", async () => {
  const room = await Room.open({ builtIn: true });
  const forms = [
    ["/do/create-table", "Create the table"],
    [`/do/change-table?table_id=${await room.table({})}`, SAVE],
  ];

  for (const [path, button] of forms) {
    const tab = await openForm(room, path);
    await tab.getByLabel("Self-service").check();
    await submit(tab, { "Time to act": "" }, button);
    await shows(tab, ".notice", "The time to act will be 60 s");
    await click(tab, button);
    await tab.waitForURL(/\/tables\//);

    const { selfService, timeToAct } = await savedSettings(room, new URL(tab.url()).pathname.split("/")[2]);
    assert.deepEqual([selfService, timeToAct?.seconds], [true, 60n]);
  }
});
