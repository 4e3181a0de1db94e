// The console calls nothing sound that it has not checked.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { click, newTab, shows } from "./support/browser.js";
import { words } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { Room } from "./support/room.js";

/** Runs SQL while the dealer is stopped, and the triggers that would prevent it are gone. */
async function tamper(room: Room, sql: string): Promise<void> {
  const script = `import sqlite3, sys
base = sqlite3.connect("razz.db")
guards = base.execute("SELECT name, sql FROM sqlite_master WHERE type = 'trigger'").fetchall()
base.executescript(";".join([f"DROP TRIGGER {name}" for name, _ in guards] + sys.argv[1:] + [it for _, it in guards]))`;
  await room.dealer.stop();
  execFileSync("python3", ["-c", script, sql], { cwd: room.folder });
  await room.startDealer();
}

test("the audit checks the decks by default, and is not clean if one does not open", async () => {
  const room = await Room.open();
  const tableId = await room.table();
  for (const _ of [1, 2]) await room.play(tableId);
  const operator = await room.visitor("operator");
  await tamper(room, "UPDATE hands SET key_id = zeroblob(length(key_id)) WHERE hand = (SELECT min(hand) FROM hands)");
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

  await tamper(room, "UPDATE wallets SET balance = 1777 WHERE balance = 1000");

  const page = words(await eventually(() => operator.page("/?wait=1")));
  assert.match(page, /The books of eur differ by .?777/);
  assert.doesNotMatch(page, /Every chip is accounted for/);
});
