// Auditors and operators see who did what.

import assert from "node:assert/strict";
import { ActionType, createClient } from "razz-dealer";
import { newTab } from "./support/browser.js";
import { inspect } from "./support/inspect.js";
import { defer, PATIENCE_MS, run, test } from "./support/process.js";
import { Room, STAFF } from "./support/room.js";
import { EVERYBODY } from "./support/routes.js";

test("only auditors and operators see the caller's name, and it stays text", async () => {
  const room = await Room.open({ builtIn: true });
  const options = [...STAFF.flatMap((role) => ["--role", role]), "--name", "=<img>desk\u202e", "--days", "1"];
  const token = run(room.folder, "tokens", "issue", "--key", "tokens.pem", ...options);
  const desk = createClient(room.address, { token, timeoutMs: PATIENCE_MS });
  defer(() => desk.close());
  const tableId = await room.table();
  const { handId, turn, seq } = await room.act(await room.deal(tableId));
  await desk.act({ handId, playerId: turn?.playerId, action: ActionType.FOLD, expectedSeq: seq });
  const voided = (await room.deal(tableId)).handId;
  await desk.voidHand({ handId: voided, reason: "a misdeal" });
  await desk.updateTable({ tableId, settings: { rake: { amount: 2n, step: 10n } }, updateMask: { paths: ["rake"] } });
  await desk.withdraw({ playerId: "ann", amount: 1000n });

  const pages = [`/hands/${handId}`, `/hands/${voided}`, `/tables/${tableId}/history`, "/player?id=ann&wait=1"];
  const files = ["/transfers.csv?id=ann&actors=1", `/table-history.csv?table=${tableId}`];
  for (const name of EVERYBODY) {
    const visitor = await room.visitor(name);
    for (const path of [...pages, ...files]) {
      const { body } = await visitor.get(path);
      const escaped = files.includes(path) ? ",'=<img>desk\\u{202e}," : "=&lt;img&gt;desk\\u{202e}";
      const sees = name === "auditor" || name === "operator";
      assert(sees ? body.includes(escaped) : !body.includes("desk"), `${name} at ${path}`);
    }
    assert.match(await visitor.page("/transfers.csv?id=ann"), /^player_id,.*,reference\r\n/);
  }
  const tab = await newTab(await room.visitor("auditor"));
  for (const [index, path] of pages.entries()) {
    await tab.goto(path);
    await inspect(tab, `actors-${index}`);
  }
});
