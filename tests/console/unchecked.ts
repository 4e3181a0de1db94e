// The console calls nothing sound that it has not checked.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { click, newTab, shows } from "./support/browser.js";
import { words } from "./support/http.js";
import { eventually, run, test } from "./support/process.js";
import { Room } from "./support/room.js";

test("the audit checks the decks by default, and is not clean if the key of one is lost", async () => {
  const room = await Room.open();
  await room.play(await room.table());
  const operator = await room.visitor("operator");
  await room.dealer.stop();
  run(room.folder, "keys", "new", "other.key");
  await room.startDealer("--key-file", "other.key");
  await eventually(() => operator.page("/audit"));
  const tab = await newTab(operator);

  await tab.goto("/audit");
  await click(tab, "Run the check");

  await shows(tab, "#outcome .bad", "1 deck could not be checked");
});

test("the first page finds a difference in the books of another currency", async () => {
  const room = await Room.open();
  await room.api.deposit({ playerId: "ann", amount: 100n });
  await room.api.deposit({ playerId: "bob", amount: 1000n, currency: "eur" });
  const operator = await room.visitor("operator");
  const script = `import sqlite3
base = sqlite3.connect("razz.db")
(guard,) = base.execute("SELECT sql FROM sqlite_master WHERE name = 'wallets_follow'").fetchone()
base.executescript("DROP TRIGGER wallets_follow; UPDATE wallets SET balance = 1777 WHERE balance = 1000;" + guard)`;

  await room.dealer.stop();
  execFileSync("python3", ["-c", script], { cwd: room.folder });
  await room.startDealer();

  const page = words(await eventually(() => operator.page("/?wait=1")));
  assert.match(page, /The books of eur differ by .?777/);
  assert.doesNotMatch(page, /Every chip is accounted for/);
});
