// A club without a programmer: the forms, the search and the audit.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { TableStatus } from "razz-dealer";
import { click, follow, newTab, shows, submit } from "./support/browser.js";
import { all, drawnCards, Visitor, withQuery, words } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { present, Room, WILD } from "./support/room.js";
import { commands } from "./support/routes.js";

test("a host runs a club through every form, without the role platform", async () => {
  const room = await Room.open();
  const tab = await newTab(new Visitor(room.url));
  const refuses = async (label: string, why: RegExp) => {
    const field = tab.getByLabel(label, { exact: true });
    assert.equal(await field.getAttribute("aria-invalid"), "true", await tab.innerText("main"));
    await shows(tab, `[id="${await field.getAttribute("aria-describedby")}"] .error`, why);
    await field.and(tab.locator(":focus")).waitFor();
  };
  await tab.goto("/players");
  await submit(tab, { Token: room.token("host") }, "Sign in");
  await shows(tab, "h1", "Players");
  assert.equal(await tab.evaluate(() => document.cookie), "");

  await follow(tab, "Deposit");
  await submit(tab, { Player: "ann", Amount: "1.000" }, "Continue");
  await refuses("Amount", /1500 or 1,500/);
  await submit(tab, { Amount: "100" }, "Continue");
  await shows(tab, "main", /Is this right.*ann.*100.*A new wallet/s);
  await follow(tab, "Change");
  await submit(tab, { Amount: "1,000" }, "Continue");
  assert.equal(await room.balance("ann"), 0);
  await tab.getByRole("button", { name: "Deposit" }).dblclick();
  await shows(tab, "main", "The deposit is booked");
  await tab.reload();
  assert.equal(await room.balance("ann"), 1000);
  await tab.goBack();
  await shows(tab, "h1", "Deposit");
  await submit(tab, { Player: "ann", Amount: "0" }, "Continue");
  await refuses("Amount", /more than 0/);

  await follow(tab, "Room");
  await follow(tab, "New table");
  assert.equal(await tab.locator("main :is(input, select):visible").count(), 5);
  await click(tab, "More");
  const noClocks = { "Time to act": "", "Pause between hands": "" };
  await submit(tab, { Name: "Kitchen", Seats: "9", Rake: "1", "Rake step": "20", ...noClocks }, "Create the table");
  await refuses("Seats", /8/);
  await click(tab, "More");
  await tab.getByLabel("Add a player").selectOption("ann");
  await submit(tab, { Seats: "4" }, "Create the table");
  await refuses("Guests", /tick “Private”/);
  await tab.getByLabel("Private").check();
  await follow(tab, "Create the table");
  const [{ tableId, settings }] = (await room.api.listTables()).tables;
  const table = async () => present((await room.api.getTable({ tableId })).table);
  assert.deepEqual([settings?.displayName, settings?.seatCount, settings?.rake?.step], ["Kitchen", 4, 20n]);
  assert.deepEqual(settings?.guests?.playerIds, ["ann"]);
  await follow(tab, "Settings");
  // What a colleague changes meanwhile stays.
  await room.api.updateTable({ tableId, settings: { seatCount: 5 }, updateMask: { paths: ["seat_count"] } });
  await submit(tab, { "Largest buy-in": "600" }, "Change the settings");
  assert.deepEqual((await table()).settings, { ...settings, seatCount: 5, maxBuyIn: 600n });

  for (const label of ["Collect rake", "Collect the rake"]) await follow(tab, label);
  await shows(tab, "main", "no rake to collect");
  await follow(tab, "Seat a player");
  await submit(tab, { Player: "nan", "Buy-in": "700" }, "Continue");
  await refuses("Player", /no wallet/);
  await tab.getByLabel("Deal them in at once").check();
  await submit(tab, { Player: "ann", "Buy-in": "700", Name: "Big A" }, "Continue");
  await follow(tab, "Take the seat");
  await refuses("Buy-in", /600/);
  await submit(tab, { "Buy-in": "400" }, "Continue");
  await follow(tab, "Take the seat");
  await follow(tab, "Add chips");
  await submit(tab, { Amount: "100" }, "Continue");
  await follow(tab, "Add chips");
  await shows(tab, "#felt", /Big A\s+500/);
  await room.api.deposit({ playerId: "bob", amount: 2000n });
  await room.api.takeSeat({ tableId, playerId: "bob", buyIn: 600n });

  await click(tab, "Deal");
  await follow(tab, "Void this hand");
  await submit(tab, { Reason: "A misdeal" }, "Continue");
  await follow(tab, "Void the hand");
  await shows(tab, "main", "This hand was voided: A misdeal");
  await follow(tab, "Open the deck");
  await submit(tab, { Reason: "A complaint" }, "Open the deck");
  const handId = (await table()).hand?.handId;
  const { deck } = await room.api.openDeck({ handId, openedBy: "test", reason: "to compare" });
  assert.deepEqual(drawnCards(await tab.innerHTML(".deck")), deck);

  const { rake } = await room.play(tableId, (hand) => WILD.slice(hand.seq < 4 ? 0 : 3));
  await tab.getByRole("searchbox").fill("kitch");
  await tab.keyboard.press("Enter");
  await shows(tab, "#connection", "Live");
  for (const label of ["Remove", "Free the seat"]) await follow(tab, label);
  assert.deepEqual((await table()).players.map((player) => player.playerId), ["bob"]);
  for (const label of ["Collect rake", "Collect the rake", "Withdraw"]) await follow(tab, label);
  await submit(tab, { Amount: String(rake + 1n) }, "Continue");
  await refuses("Amount", new RegExp(String(rake)));
  await submit(tab, { Amount: String(rake) }, "Continue");
  for (const label of ["Withdraw", "Kitchen", "Close", "Close the table", "Room"]) await follow(tab, label);
  assert.equal((await table()).status, TableStatus.CLOSED);
  await shows(tab, "#books", new RegExp(`Every chip is accounted for.\\s+Deposits\\s+3,000\\s+Withdrawals\\s+${rake}`));
  await shows(tab, "#rake", new RegExp(`Rake in 7 days\\s+${rake}\\b`));

  await follow(tab, "Audit");
  await shows(tab, "#opened-decks", /Hand 1.*Kitchen.*host.*A complaint/s);
  // The request waits until the bar is there.
  await tab.route("/audit/reconcile", (route) => tab.waitForSelector("progress").then(() => route.continue()));
  await click(tab, "Run the check");
  await shows(tab, "#outcome", /No findings.*2 hands, 1 table, 3 wallets and 2 decks/);
  await shows(tab, "#outcome", /reports were compared.*Not checked:.*500000 hands apart.*positions of webhooks/s);
  await follow(tab, "Sign out");
  await tab.goto("/");
  await shows(tab, "h1", "Sign in");
  const lost = await new Visitor(room.url).confirm("/do/deposit", { player_id: "ann", amount: "1" });
  await tab.goto(present(lost.headers.location));
  await shows(tab, "main", "Your last click did nothing");
});

test("no form acts before its last button, and one that is sent many times at once acts once", async () => {
  const room = await Room.open();
  for await (const [who, path, values] of commands(room)) {
    const [visitor, before] = [await room.visitor(who), await room.state()];
    if (path.startsWith("/do/")) {
      assert.match((await visitor.confirm(path, { ...values, stage: "" })).body, /Is this right/);
      assert.deepEqual(await room.state(), before, path);
    }
    await visitor.confirm(path, values);
  }
  const cashier = await room.visitor("cashier");
  for (const balance of [7, 14]) {
    const [request_id] = all(await cashier.page("/do/deposit"), /name="request_id" value="(.*?)"/g);
    const send = (amount: string) => cashier.confirm("/do/deposit", { player_id: "eve", amount, request_id });
    for (const { status } of await Promise.all(["7", "7", "7", "7"].map(send))) assert.equal(status, 303);
    assert.match((await send("8")).body, /already carried out/);
    assert.equal(await room.balance("eve"), balance);
  }
});

test("the search finds hands, tables and players", async () => {
  const room = await Room.open();
  const { handId, tableId } = await room.play(await room.table());
  await room.table({}, { displayName: "Sunday night" });
  await room.api.deposit({ playerId: "..", amount: 1n, currency: "eur" });
  const cases = [
    ["auditor", ` ${handId.toUpperCase()} `, `/hands/${handId}`],
    ["auditor", tableId, `/tables/${tableId}`],
    ["auditor", "FRIDAY", `/tables/${tableId}`],
    ["auditor", "night", "Sunday night 20/40 Rake 10%, no cap 0 of 8 Friday night"],
    ["auditor", crypto.randomUUID(), "Nothing that you may see"],
    ["cashier", "bob", "/player?id=bob"],
    ["cashier", "..", "/player?id=.."],
    ["cashier", handId, "Nothing that you may see"],
    ["ann", handId, `/hands/${handId}`],
    ["ann", "bob", "Nothing that you may see"],
  ];
  for (const [who, q, expected] of cases) {
    const { headers, body } = await (await room.visitor(who)).get(withQuery("/search", { q }));
    const found = headers.location ?? words(body);
    assert(found.includes(expected), `${who} searches ${q}: ${found}`);
  }
});

test("the audit and the books show a balance that was changed in the database", async () => {
  const room = await Room.open();
  await room.play(await room.table());
  const operator = await room.visitor("operator");
  await room.dealer.stop();
  const script = `import sqlite3
base = sqlite3.connect("razz.db")
(guard,) = base.execute("SELECT sql FROM sqlite_master WHERE name = 'wallets_follow'").fetchone()
base.executescript("DROP TRIGGER wallets_follow; UPDATE wallets SET balance = 1077 WHERE player = 'bob';" + guard)`;
  execFileSync("python3", ["-c", script], { cwd: room.folder });
  await room.startDealer();
  assert.match(await eventually(() => operator.page("/?wait=1")), /The books differ by .?77/);
  const tab = await newTab(operator);
  await tab.goto("/audit");
  await click(tab, "Run the check");
  await shows(tab, "#outcome .bad", /\d findings?/);
  await shows(tab, "#outcome", /bob.*1,?077/);
});
