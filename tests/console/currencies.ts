// No page says something false because it has looked at only one currency.

import assert from "node:assert/strict";
import { basename } from "node:path";
import { click, download, follow, newTab, shows, submit } from "./support/browser.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { Room } from "./support/room.js";
import { pages } from "./support/routes.js";

const EMPTY = /Nothing was deposited|no chips|shared no|Nobody has played|No (wallet|hand|sessions|transfers)/;

async function openEuroRoom() {
  const room = await Room.open({ builtIn: true });
  const hand = await room.play(await room.table(undefined, { currency: "eur" }));
  await eventually(async () => assert.equal((await room.api.listResults({ currency: "eur" })).handCount, 1n));
  return { room, hand, tab: await newTab(await room.visitor("owner")) };
}

test("every page of a room with only a named currency shows that currency", async () => {
  const { room, hand, tab } = await openEuroRoom();
  const player = await newTab(await room.visitor("ann"));
  const isPage = (path: string) => !/\.|events|steps/.test(path);
  const withAmounts = /^\/(\?|players|player\?id=(ann|bob)|pair|results|books|statement|suspicious|hands$|payments)/;

  for (const [path, roles] of Object.entries(pages(hand)).filter(([it]) => isPage(it) && !it.includes("house"))) {
    for (const visitor of roles.includes("ann") ? [tab, player] : [tab]) {
      await visitor.goto(path);

      const text = await visitor.innerText("main");
      if (!path.startsWith("/do/")) assert.doesNotMatch(text, EMPTY, path);
      if (withAmounts.test(path)) assert.match(text, /\beur\b/, path);
      const fields = await visitor.locator('[name="currency"], [name="settings.currency"]').all();
      for (const field of fields) assert.equal(await field.inputValue(), "eur", path);
    }
    if (SCREENSHOTS && withAmounts.test(path)) await inspect(tab, `eur${path.split("?")[0].replace("/", "-")}`);
  }
});

test("a chosen currency is remembered, but links and files keep their own", async () => {
  const { room, tab } = await openEuroRoom();
  await room.api.deposit({ playerId: "ann", amount: 7n });
  await room.api.deposit({ playerId: "dan", amount: 9n, currency: "usd" });

  await tab.goto("/results");
  assert.deepEqual(await tab.locator("#filter option").allTextContents(), ["eur", "(default)", "usd"]);
  await tab.selectOption("#filter select", "(default)");
  await follow(tab, "Show");
  await shows(tab, "#results", "Nobody has played in the default currency");
  for (const path of ["/do/deposit", "/books", "/results"]) {
    await tab.goto(path);
    assert.match(await tab.getByLabel("Currency").inputValue(), /^(\(default\))?$/, path);
  }
  await tab.selectOption("#filter select", "eur");
  await follow(tab, "Show");
  await inspect(tab, "currency-list");

  await follow(tab, "Books");
  await submit(tab, { "First day": "2020-01-01", "Last day": "2020-01-31" }, "Show");
  await shows(tab, "#scope", "From 2020-01-01 to 2020-01-31, in eur.");
  await tab.goto("/results?from=2020-01-01&to=2020-01-31T21:07");
  assert.equal(basename(await download(tab, "Download CSV")), "results-eur-2020-01-01-to-2020-01-31T2107.csv");

  await tab.goto("/player?id=dan");
  await shows(tab, "#transfers", "+9");
  await tab.goto("/payments");
  await tab.locator("tr", { hasText: "+7" }).getByRole("link").click();
  await shows(tab, "#transfers", "+7");
  assert.match(basename(await download(tab, "Download CSV")), /^transfers-default-currency-to-/);

  // An emptied field means the default currency, also after "Back".
  await tab.goto("/do/deposit");
  await submit(tab, { Player: "ann", Amount: "5", Currency: "" }, "Continue");
  await tab.goBack();
  assert.equal(await tab.getByLabel("Currency").inputValue(), "");
});

test("one wallet in the default currency does not hide the room's usual one, and is named", async () => {
  const { room, tab } = await openEuroRoom();
  await room.api.deposit({ playerId: "eve", amount: 7n });

  await tab.goto("/players");
  await shows(tab, "main table", /ann\s+eur/);
  assert.match(await (await tab.request.get("/wallets.csv")).text(), /eve/);

  await tab.goto("/player?id=eve");
  await shows(tab, "h1", /eve\s+\(default\)/);
  await tab.goto("/players?currency=(default)");
  await shows(tab, "main table", /eve\s+\(default\)/);
});

test("a player's pages begin with the currency that she uses most", async () => {
  const { room, tab } = await openEuroRoom();
  for (const currency of ["", "chf"]) await room.api.deposit({ playerId: "ann", amount: 7000n, currency });

  for (const path of ["/player?id=ann", "/pair?a=ann&b=bob", "/statement?id=ann"]) {
    await tab.goto(path);

    assert.match(await tab.innerText("main"), /ann\s+eur|, in eur\./, path);
    assert.doesNotMatch(await tab.innerText("main"), EMPTY, path);
  }
});

test("a new game is in the room's currency, and asks before it adds another", async () => {
  const { room, tab } = await openEuroRoom();
  await tab.goto("/do/new-game");
  await submit(tab, { Players: "cy", Currency: "" }, "Continue");
  await shows(tab, "main", "The currency (default) is new here");

  await tab.goto("/do/new-game");
  await submit(tab, { Players: "cy" }, "Continue");
  await follow(tab, "Start the game");

  const { wallets } = await room.api.listWallets({ playerId: "cy", allCurrencies: true });
  assert.deepEqual(wallets.map(({ currency, balance }) => [currency, balance]), [["eur", 3000n]]);
  assert.equal((await room.api.listTables({ currency: "eur" })).tables.length, 2);
  await tab.goto("/do/new-game");
  await submit(tab, { Players: "cy" }, "Continue");
  await shows(tab, "main", "is still open for some of these players");
});

test("a new currency needs a confirmation", async () => {
  const { room, tab } = await openEuroRoom();
  const countTables = async () => (await room.api.listTables({ currency: "ure" })).tables.length;

  for (const [Currency, label] of [["eru", "eru"], ["", "(default)"]]) {
    const balance = async () => (await room.api.getWallet({ playerId: "cy", currency: Currency })).wallet?.balance;
    await tab.goto("/do/deposit");
    await submit(tab, { Player: "cy", Amount: "5", Currency }, "Continue");
    await shows(tab, "main", `The currency ${label} is new here`);
    await follow(tab, "Change");
    await follow(tab, "Continue");

    await click(tab, "Deposit");
    await shows(tab, "h1", "Is this right?");
    assert.equal(await balance(), 0n);
    await tab.getByLabel("Add the currency").check();
    await follow(tab, "Deposit");
    assert.equal(await balance(), 5n);
  }

  await tab.goto("/do/create-table?settings.currency=ure");
  await follow(tab, "Create the table");
  await inspect(tab, "new-currency");
  assert.equal(await countTables(), 0);
  await tab.getByLabel("Add the currency ure").check();
  await follow(tab, "Create the table");
  assert.equal(await countTables(), 1);
});

test("a deposit's notice stands above the wallet that it has changed", async () => {
  const { tab } = await openEuroRoom();
  await tab.goto("/do/deposit");
  await submit(tab, { Player: "ann", Amount: "5", Currency: "" }, "Continue");
  await tab.getByLabel("Add the currency").check();

  await follow(tab, "Deposit");

  await shows(tab, "h1", /ann\s+\(default\)/);
  await shows(tab, "#transfers", "+5");
});

test("a new table is never in a tournament's currency without a question", async () => {
  const { room, tab } = await openEuroRoom();
  await room.tournament("cup");
  for (const playerId of ["cy", "dan", "eve"]) await room.api.deposit({ playerId, amount: 1500n, currency: "cup" });

  await tab.goto("/do/create-table");
  assert.ok(await tab.getByLabel("Currency").isVisible());
  assert.equal(await tab.getByLabel("Currency").inputValue(), "eur");
  await submit(tab, { Currency: "cup" }, "Create the table");

  await shows(tab, "main", "cup is the currency of a tournament");
  assert.equal((await room.api.listTables({ currency: "cup" })).tables.length, 1);
});

test("the books and a statement keep a tournament's payments apart from deposits", async () => {
  const { tab } = await openEuroRoom();
  for (const [title, Amount] of [["Take an entry", "100"], ["Take a fee", "10"], ["Pay a prize", "60"]]) {
    await tab.goto("/player?id=ann");
    await tab.getByText("Other payments").click();
    await follow(tab, title);
    await submit(tab, { Amount }, "Continue");
    await follow(tab, title);
  }
  await inspect(tab, "tournament-payments");

  await tab.goto("/statement?id=ann");
  await shows(tab, "#statement .figures", /Withdrawals\s*0.*Entries\s*100\s*Prizes\s*60\s*Fees\s*10/s);
  await tab.goto("/books");
  await shows(tab, "#books", /In the prize pool\s*0\s*40/);
  await inspect(tab, "tournament-books");
  await tab.goto("/players");
  await follow(tab, "prize pool");
  await shows(tab, "#transfers", /To ann.*From ann/s);
});

test("a player's home page shows cash that comes after a thousand other wallets", async () => {
  const room = await Room.open();
  for (let batch = 0; batch < 20; batch++) {
    const currencies = Array.from({ length: 50 }, (_, number) => `cup-${batch}-${number}`);
    await Promise.all(currencies.map((currency) => room.api.deposit({ playerId: "ann", amount: 1n, currency })));
  }
  await room.api.deposit({ playerId: "ann", amount: 77n, currency: "usd" });
  const tab = await newTab(await room.visitor("ann"));

  await tab.goto("/");

  await shows(tab, "#balance", /in usd\s+77/);
});
