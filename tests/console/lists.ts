// A player's first page, currencies, and CSV files.

import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { newTab, shows } from "./support/browser.js";
import { all } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { eventually, run, test } from "./support/process.js";
import { present, Room } from "./support/room.js";
import { pages } from "./support/routes.js";

test("a player's first page has their balance, and finds their tables by itself", async () => {
  const room = await Room.open({ builtIn: true });
  const tab = await newTab(await room.visitor("ann"));
  await tab.goto("/");
  await shows(tab, "main", /Your balance\s+0\s+There is no table for you yet/);
  if (SCREENSHOTS) await inspect(tab, "home-empty");
  await room.table({ ann: 500 }, { displayName: "Kitchen" });
  await room.table({}, { displayName: "Cellar", selfService: true, guests: { playerIds: ["ann"] } });
  await room.table({}, { displayName: "Garden", selfService: true });
  await room.table({}, { displayName: "Stage" });
  await shows(tab, "main", /1,000\s+Your tables\s+Kitchen.*invited\s+Cellar private.*Free seats\s+Garden.*Stage/s);
  assert.doesNotMatch(await tab.content(), /checkpoint/i);
  await inspect(tab, "home-full");
  await tab.setViewportSize({ width: 375, height: 664 });
  assert(present(await tab.locator("header").boundingBox()).height < 50);
});

test("no page speaks of currencies until there is a second one, and none offers players to a player", async () => {
  const room = await Room.open({ builtIn: true });
  const [owner, ann] = [await room.visitor("owner"), await room.visitor("ann")];
  assert.doesNotMatch(await owner.page("/?wait=1"), /currenc/i);
  const hand = await room.play(await room.table(undefined, { selfService: true }));
  for (const path of Object.keys(pages(hand)).filter((it) => !it.includes("."))) {
    assert.doesNotMatch((await owner.get(path)).body, /currenc|\(default\)/i, path);
    assert.doesNotMatch((await ann.get(path)).body, /currenc|\(default\)|<option/i, path);
  }
  assert.match(await owner.page("/do/deposit?currency=eur"), /name="currency" value="eur"/);
  await owner.confirm("/do/deposit", { player_id: "ann", amount: "5", currency: "eur" });
  for (const path of ["/", "/players", "/player?id=ann", "/pair", "/do/withdraw", "/do/create-table"]) {
    assert.match(await owner.page(path), />Currency/, path);
  }
});

test("each list links to a CSV file with all its rows, as the command line prints them", async () => {
  const room = await Room.open({ builtIn: true });
  const hand = await room.play(await room.table(undefined, { displayName: "=1+1" }));
  await room.api.openDeck({ handId: hand.handId, openedBy: "ida", reason: "@why" });
  await room.api.restoreTokens({ name: "dan", reason: "-lost" });
  for (let batch = 0; batch < 50; batch++) {
    const ids = Array.from({ length: 20 }, (_, index) => `p${batch}-${index}`);
    await Promise.all(ids.map((playerId) => room.api.deposit({ playerId, amount: 1n })));
  }
  await eventually(async () => assert.equal((await room.api.listResults()).handCount, 1n));
  const owner = await room.visitor("owner");
  writeFileSync(join(room.folder, "token"), room.token("owner"), { mode: 0o600 });
  const options = `--csv --connect ${room.address} --token-file token`;
  const cases: [page: string, list: string, content: RegExp, command?: string][] = [
    ["/", "tables", /,'=1\+1,open,/, "tables"],
    ["/?wait=1", "rake", /\n[\d-]+,1,/, "report rake"],
    ["/hands", "hands", /,'=1\+1,1,settled,/, "hands"],
    ["/players", "wallets", /^(.*\r\n){1003}$/, "wallets"],
    ["/player?id=ann", "transfers", /,buy_in,-500,1000,.*,deposit,1500,1500,/s],
    ["/player?id=ann&wait=1", "sessions", /\nann,/, "report sessions ann"],
    ["/pair?a=ann&b=bob", "pair", /,'=1\+1,1,/, "report pair ann bob"],
    ["/staff-records", "staff-records", /,'-lost,/, "staff-records --with-cases"],
    ["/audit", "opened-decks", /,ida,owner,'@why,false/],
  ];
  for (const [page, list, content, command] of cases) {
    const [link] = all(await owner.page(page), new RegExp(`href="(/${list}\\.csv.*?)"`, "g"));
    const file = await owner.page(link.replaceAll("&amp;", "&"));
    assert.match(file, content);
    if (command) assert.equal(file.trim(), run(room.folder, ...`${command} ${options}`.split(" ")));
  }
  assert.match(await owner.page("/do/deposit"), /only the first players/);
});
