// A payment is booked in the currency that was meant, and only once.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { follow, newTab, shows, submit } from "./support/browser.js";
import { consoleWith } from "./support/errors.js";
import { all, type Values, words } from "./support/http.js";
import { test } from "./support/process.js";
import { Room } from "./support/room.js";

test("a payment form keeps its currency through Back and a reload", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.deposit({ playerId: "ann", amount: 500n, currency: "eur" });
  await room.api.suspendPlayer({ playerId: "ann", caseId: "checks", reason: "fraud" });
  const tab = await newTab(await room.visitor("owner"));
  const forms: [path: string, fields: Values, button: string][] = [
    ["/do/deposit?currency=eur", { Player: "ann" }, "Deposit"],
    ["/do/deposit", { Player: "ann", Currency: "eur" }, "Deposit"],
    ["/do/withdraw?currency=usd", { Player: "ann", Currency: "eur" }, "Withdraw"],
    ["/do/seize?player_id=ann&case_id=checks", { Reason: "fraud", Currency: "eur" }, "Seize chips"],
  ];

  for (const [path, fields, button] of forms) {
    const ways = [() => tab.reload(), () => tab.goBack(), () => follow(tab, button).then(() => tab.goBack())];
    for (const [index, comeBack] of ways.entries()) {
      await tab.goto(path);
      await submit(tab, { ...fields, Amount: "5" }, "Continue");
      await comeBack();

      assert.equal(await tab.getByLabel("Currency").inputValue(), "eur", `${path}, way ${index}`);
    }
  }
});

test("each confirmation that moves chips names the default currency, once the room has another", async () => {
  const room = await Room.open({ builtIn: true });
  const [owner, table_id] = [await room.visitor("owner"), await room.table()];
  const game = { players: "ann", "settings.stakes.small_bet": "20", chips: "100" };
  const values = { ...game, table_id, player_id: "ann", amount: "5", buy_in: "5", reason: "a test", stage: "" };
  const forms = "deposit withdraw seize seat add-chips remove collect-rake close-table new-game".split(" ");
  const naming = async () => {
    const pages = await Promise.all(forms.map((form) => owner.confirm(`/do/${form}`, values)));
    return forms.filter((_, index) => /Is this right.*Currency \(default\)/.test(words(pages[index].body)));
  };

  const before = await naming();
  await room.api.deposit({ playerId: "cat", amount: 1n, currency: "eur" });

  assert.deepEqual([before, await naming()], [[], forms]);
});

test("a confirmation shows an equal payment that was just booked", async () => {
  const room = await Room.open({ builtIn: true });
  const wallet = { playerId: "ann", currency: "eur" };
  await room.api.deposit({ ...wallet, amount: 500n, reference: "bank-1001" });
  await room.api.withdraw({ ...wallet, amount: 70n });
  await room.api.suspendPlayer({ playerId: "ann", caseId: "checks", reason: "fraud" });
  await room.api.seizeChips({ ...wallet, caseId: "checks", amount: 30n, reason: "fraud" });
  const owner = await room.visitor("owner");
  const usual = { player_id: "ann", currency: "eur", case_id: "checks", reason: "fraud", stage: "" };
  const cases: [form: string, values: Values, isEqual: boolean][] = [
    ["deposit", { amount: "500" }, true],
    ["withdraw", { amount: "70" }, true],
    ["seize", { amount: "30" }, true],
    ["deposit", { amount: "70" }, false],
    ["withdraw", { amount: "30" }, false],
    ["deposit", { amount: "500", currency: "" }, false],
    ["deposit", { amount: "500", player_id: "bob" }, false],
  ];

  for (const [form, values, isEqual] of cases) {
    const page = words((await owner.confirm(`/do/${form}`, { ...usual, ...values })).body);
    assert.equal(/Is this right.*An equal/.test(page), isEqual, `${form} ${JSON.stringify(values)}`);
  }

  const tab = await newTab(owner);
  await tab.goto("/do/deposit?currency=eur");
  await submit(tab, { Player: "ann", Amount: "500" }, "Continue");
  await shows(tab, ".notice", /An equal deposit of 500 was booked at .*bank-1001/);
  await follow(tab, "Deposit");
  assert.equal((await room.api.getWallet(wallet)).wallet?.balance, 500n - 70n - 30n + 500n);
});

test("a withdrawal expects the wallet that it has read, and is sent again if that has changed", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.deposit({ playerId: "ann", amount: 100n });
  const reasons: string[] = [];
  let overtaking = 2;
  const url = await consoleWith(
    room,
    (error) => {
      reasons.push(error.reason);
      return error;
    },
    (path) => path.endsWith("/Withdraw") && overtaking-- > 0 && room.api.deposit({ playerId: "ann", amount: 1n }),
  );
  const cashier = await room.visitor("cashier", url);
  const form = { player_id: "ann", amount: "100", request_id: randomUUID() };
  reasons.length = 0;

  const first = await cashier.confirm("/do/withdraw", form);
  const retry = await cashier.confirm("/do/withdraw", form);

  assert.deepEqual(reasons, ["WALLET_CHANGED", "WALLET_CHANGED"]);
  assert.deepEqual([first.status, retry.status, await room.balance("ann")], [303, 303, 2]);
});

test("a player's transfers.csv has every currency, unless one is chosen", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.deposit({ playerId: "ann", amount: 111n });
  await room.api.deposit({ playerId: "ann", amount: 222n, currency: "eur" });
  const cashier = await room.visitor("cashier");

  const queries = ["", "&currency=eur", "&currency=(default)"];
  const files = await Promise.all(queries.map((query) => cashier.page(`/transfers.csv?id=ann${query}`)));

  const amounts = files.map((file) => all(file, /,deposit,(\d+),/g).sort().join());
  assert.deepEqual(amounts, ["111,222", "222", "111"]);
});

test("the confirmation of a bonus names a suspension, and a caller's payments include the bonus", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.deposit({ playerId: "house", amount: 50n });
  await room.api.deposit({ playerId: "ann", amount: 1n });
  const owner = await room.visitor("owner");
  const form = { player_id: "ann", amount: "7", request_id: randomUUID() };
  const ask = async () => words((await owner.post("/do/pay-bonus", form)).body);

  assert.doesNotMatch(await ask(), /suspended/i);
  await room.api.suspendPlayer({ playerId: "ann", caseId: "self-exclusion", reason: "asked by her" });
  assert.match(await ask(), /Suspended since .*asked by her/s);

  await owner.confirm("/do/pay-bonus", form);
  assert.match(await owner.page("/payments.csv?caller=owner"), /,ann,,2,bonus,7,/);
  assert.match(await owner.page("/transfers.csv?id=house"), /,paying_player_id\r\n.*,bonus,-7,.*,ann,\r\n/);
});
