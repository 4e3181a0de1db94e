// The results, the quick losses, the books and the payments.

import assert from "node:assert/strict";
import { ActionType } from "razz-dealer";
import { follow, newTab, shows, submit } from "./support/browser.js";
import { inspect } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { present, Room } from "./support/room.js";

test("a closed table leads to its results, and its dump is beside the suspicious pairs", async () => {
  const room = await Room.open();
  const stakes = { smallBet: 10n, ante: 9n, bringIn: 5n };
  const tableId = await room.table({ bob: 900 }, { stakes, rake: { none: true } });
  const displayName = '=1+1, "<img src=x>"';
  await room.api.deposit({ playerId: "ann", amount: 900n });
  await room.api.takeSeat({ tableId, playerId: "ann", buyIn: 900n, displayName });
  const { BRING_IN, COMPLETE, FOLD, RAISE } = ActionType;
  for (let count = 0; count < 13; count++) {
    await room.play(tableId, (hand) => (hand.turn?.playerId === "ann" ? [COMPLETE, RAISE, FOLD] : [BRING_IN, RAISE]));
  }
  for (const playerId of ["ann", "bob"]) await room.api.leaveSeat({ tableId, playerId });
  await room.api.closeTable({ tableId });
  await eventually(async () => assert.equal((await room.api.listResults()).totalCashedOut, 1800n));

  const auditor = await room.visitor("auditor");
  const tab = await newTab(auditor);
  await tab.goto(`/tables/${tableId}`);
  await tab.locator("main").getByRole("link", { name: "Results" }).click();
  await shows(tab, "h1", "Results at Friday night");
  await shows(tab, "#results tbody", /bob.*\+507.*ann\s+=1\+1, "<img src=x>"\s+13\s+900\s+393\s+0\s+−507/s);
  await inspect(tab, "results-full");
  await tab.setViewportSize({ width: 375, height: 664 });
  const edges = await tab.locator("#results td.n").evaluateAll((all) => all.map((it) => it.getBoundingClientRect().x));
  assert.deepEqual(edges.slice(0, 5), edges.slice(5), "a row with a name wraps unlike one without");
  const file = await auditor.get(present(await tab.getByRole("link", { name: "Download CSV" }).getAttribute("href")));
  assert.deepEqual(file.body.split("\r\n"), [
    "player_id,display_name,hand_count,bought_in,cashed_out,rake,result",
    "bob,,13,900,1407,0,507",
    `ann,"'=1+1, ""<img src=x>""",13,900,393,0,-507`,
    "",
  ]);
  await follow(tab, "Quick losses");
  await shows(tab, "#quick-losses", /ann sat down at .* and lost to bob.*507.*100%.*example 5/s);
  await inspect(tab, "quick-losses-full");
  await tab.getByRole("link", { name: "All hands with bob" }).click();
  await shows(tab, "#hands", /Shared hands\s+13/);

  const cases: [string, number, RegExp][] = [
    ["/results?to=2020-01-01", 200, /Nobody has played/],
    ["/quick-losses.csv", 200, /\r\nann,bob,.*,13,900,507,/],
    ["/results?from=soon", 200, /Expected a date/],
    ["/results.csv?from=soon", 400, /Expected a date/],
    ["/results?table=x", 400, /names no table/],
    [`/results.csv?table=${crypto.randomUUID()}`, 404, /Not found/],
    ["/suspicious?to=2020-01-01", 200, /No quick loss was found/],
  ];
  for (const [path, status, text] of cases) {
    const answer = await auditor.get(path);
    assert.equal(answer.status, status, path);
    assert.match(answer.body, text);
  }
});

test("the books, the payments and a statement show the same chips", async () => {
  const room = await Room.open();
  await room.api.deposit({ playerId: "eve", amount: 900n, reference: "<b>card</b>" });
  await room.api.withdraw({ playerId: "eve", amount: 200n });
  const auditor = await room.visitor("auditor");
  const tab = await newTab(auditor);
  await tab.goto("/");

  await follow(tab, "Books");
  await shows(tab, "#books", /provisional.*In players' wallets\s+\d+\s+700/s);
  await inspect(tab, "books-full");

  await follow(tab, "Payments");
  await shows(tab, "#payments tbody", /eve\s+withdrawal.*−200.*eve\s+deposit.*<b>card<\/b>\s+\+900/s);
  await inspect(tab, "payments-full");

  await tab.goto("/player?id=eve");
  await follow(tab, "Statement");
  await shows(tab, "#statement tbody", /700\s*$/);
  await inspect(tab, "statement-full");

  const file = await auditor.get(present(await tab.getByRole("link", { name: "Download CSV" }).getAttribute("href")));
  assert.match(file.body, /closing_at_seats,bonuses,refunds,entries,.*,corrections\r\n.*,700,700(,0){8}\r\n$/s);
});

test("a report offers the usual periods, and warns of a mistyped player, currency or year", async () => {
  const room = await Room.open();
  await room.api.deposit({ playerId: "eve", amount: 900n });
  const auditor = await room.visitor("auditor");
  const tab = await newTab(auditor);

  await tab.goto("/statement?id=eve");
  await follow(tab, "This month");
  await shows(tab, "#statement tbody", /900\s*$/);
  assert.equal(await tab.getByText("Check the").count(), 0);

  await follow(tab, "Last month");
  await shows(tab, "main", /before the first deposit/);
  assert.equal(await tab.getByText("Check the").count(), 0);

  await tab.goto("/hands");
  await submit(tab, { Player: "typed" }, "Today");
  await shows(tab, "main", /No player with the id “typed”/);

  await tab.goto("/player?id=eve&currency=eru");
  await shows(tab, "main", /has the currency “eru”/);

  const cases: [string, RegExp][] = [
    ["/statement?id=Eve&to=2999-01-01", /No player with the id “Eve”.*There were no chips/s],
    ["/pair?a=eve&b=bbo", /No player with the id “bbo”/],
    ["/hands?player=bbo", /No player with the id “bbo”/],
    ["/books?currency=eru&to=2999-01-01", /has the currency “eru”.*There were no chips/s],
    ["/books?from=2017-01-01&to=2017-01-31", /before the first deposit.*There were no chips/s],
    ["/results?from=2999-01-01", /2999-01-01, is in the future/],
    ["/payments?to=2017-01-31", /before the first deposit/],
    ["/payments?caller=onwer", /by a caller with this spelling/],
  ];
  for (const [path, warning] of cases) {
    await tab.goto(path);
    await shows(tab, "main", warning);
    await shows(tab, "main", /Today\s*Yesterday\s*This month\s*Last month/);
  }
});
