// A staff form asks or refuses before it saves a likely mistake.

import assert from "node:assert/strict";
import { click, follow, newTab, shows, submit } from "./support/browser.js";
import { type Values, words } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { Room } from "./support/room.js";

test("doubtful settings get a question, and forbidden ones a refusal, before anything is confirmed", async () => {
  const room = await Room.open({ builtIn: true });
  const clock = { timeToAct: { seconds: 30n } };
  const [empty, seated] = [await room.table({}, clock), await room.table(undefined, clock)];
  const tab = await newTab(await room.visitor("table-manager"));
  const before = await room.state();
  const cases: [tableId: string, Values, expected: RegExp][] = [
    [empty, { "Small bet": "200" }, /Is this right.*ante stays 4, .* 20\/40 to 200\/400.*bring-in stays 5/s],
    [empty, { "Small bet": "5" }, /^Change the settings.*Bring-in\s+Expected less than the small bet, 5, or nothing/s],
    [empty, { "Small bet": "4", "Bring-in": "" }, /^Change the settings.*Ante\s+Expected less than the small bet, 4/s],
    [empty, { Rake: "20", "Rake step": "20" }, /Is this right.*The rake is 100%/s],
    [seated, { "Time to act": "5 s" }, /^Change the settings.*Only a platform may add a clock/s],
    ["", { "Small bet": "1/2" }, /^Create the table.*count in cents: 100\/200/s],
    ["", { "Small bet": "2/4" }, /Is this right.*count in cents: 200\/400/s],
  ];

  for (const [tableId, fields, expected] of cases) {
    await tab.goto(tableId ? `/do/change-table?table_id=${tableId}` : "/do/create-table");
    await submit(tab, fields, tableId ? "Change the settings" : "Create the table");
    await shows(tab, "#form", expected);
  }
  assert.deepEqual(await room.state(), before);

  await tab.goto(`/do/change-table?table_id=${empty}`);
  await tab.getByLabel("Private").check();
  const usual = { "Small bet": "200", Ante: "", "Bring-in": "", "Time to act": "5 s", Guests: "ann; cy;" };
  await submit(tab, usual, "Change the settings");
  const { stakes, guests } = (await room.api.getTable({ tableId: empty })).table?.settings ?? {};
  assert.deepEqual([stakes?.ante, guests?.playerIds], [40n, ["ann", "cy"]]);
});

test("an amount that its wallet does not cover is refused before the confirmation", async () => {
  const room = await Room.open({ builtIn: true });
  const ids = `table_id=${await room.table({ bob: 500 })}&case_id=checks`;
  await room.api.withdraw({ playerId: "bob", amount: BigInt(await room.balance("bob")) });
  for (const playerId of ["ann", "bob", "cat"]) await room.api.deposit({ playerId, amount: 11n });
  await room.api.suspendPlayer({ playerId: "cat", caseId: "checks", reason: "fraud" });
  const tab = await newTab(await room.visitor("owner"));
  const send = async (path: string, fields: Values) => {
    await tab.goto(`/do/${path}&${ids}`);
    await submit(tab, fields, "Continue");
  };
  const ofPlayer: [path: string, field: string, others?: Values][] = [
    ["withdraw?player_id=ann", "Amount"],
    ["seize?player_id=cat", "Amount", { Reason: "fraud" }],
    ["seat?player_id=ann", "Buy-in"],
    ["add-chips?player_id=bob", "Amount"],
  ];

  for (const [path, field, others] of ofPlayer) {
    await send(path, { ...others, [field]: "12" });
    await shows(tab, ".error", "That is more than the wallet holds. It has 11 chips.");
    await submit(tab, { [field]: "11" }, "Continue");
    await shows(tab, "h1", "Is this right?");
  }

  const ofHouse = "That is more than the house's wallet holds. It has 0 chips.";
  for (const form of ["pay-bonus", "pay-refund"]) {
    await send(`${form}?player_id=ann`, { Amount: "1" });
    await shows(tab, ".error", ofHouse);
  }
  const late = await (await room.visitor("owner")).confirm("/do/pay-bonus", { player_id: "ann", amount: "1" });
  assert(words(late.body).includes(ofHouse));

  await send("withdraw?player_id=anne", { Amount: "1" });
  await shows(tab, ".error", "This player has no such wallet");
  await room.api.withdraw({ playerId: "ann", amount: 11n });
  await send("withdraw?player_id=ann", { Amount: "11" });
  await shows(tab, "#form", /An equal withdrawal of 11 was booked.*It has 0 chips/s);
});

test("a suspension without a wallet stays on its form, and a seizure's record has its amount", async () => {
  const room = await Room.open({ builtIn: true });
  const tab = await newTab(await room.visitor("owner"));
  await tab.goto("/do/suspend?player_id=zoe");
  await submit(tab, { Reason: "self-exclusion" }, "Continue");
  await shows(tab, "#allow_no_wallet-note", "This player has no wallet");
  await tab.getByLabel("Even without a wallet").check();
  await follow(tab, "Continue");
  await follow(tab, "Suspend the player");
  await shows(tab, "main", "The suspension is recorded");

  for (const [currency, amount] of [["eur", 1200n], ["", 30n]] as const) {
    await room.api.deposit({ playerId: "zoe", amount: 5000n, currency });
    const [{ caseId }] = (await room.api.listStaffRecords({ subject: "zoe" })).openCases;
    await room.api.seizeChips({ playerId: "zoe", currency, amount, caseId, reason: "fraud" });
  }
  await eventually(async () => {
    await tab.goto("/staff-records");
    assert.match(await tab.innerText("#records"), /Chips seized: 30 \(default\).*Chips seized: 1,200 eur/s);
  });
});

test("a payment form that the back/forward cache restores gets a new request id", async () => {
  const room = await Room.open({ builtIn: true });
  const tab = await newTab(await room.visitor("cashier"));
  const requestId = () => tab.inputValue("[name=request_id]");
  await tab.goto("/do/deposit");
  await submit(tab, { Player: "ann", Amount: "5" }, "Continue");
  const old = await requestId();

  // Playwright turns that cache off, so the test sends its event.
  const restore = () => setTimeout(() => dispatchEvent(new PageTransitionEvent("pageshow", { persisted: true })));
  await Promise.all([tab.waitForEvent("load"), tab.evaluate(restore)]);

  assert.notEqual(await requestId(), old);
  await submit(tab, { Player: "ann", Amount: "5" }, "Continue");
  await click(tab, "Deposit");
  await shows(tab, "main", "The deposit is booked");
  assert.equal(await room.balance("ann"), 5);
});
