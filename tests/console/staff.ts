// What staff do to players and tables.

import assert from "node:assert/strict";
import { HandStatus } from "razz-dealer";
import { withQuery, words } from "./support/http.js";
import { test } from "./support/process.js";
import { present, Room } from "./support/room.js";

test("a table manager cannot hurry or fold a player, and pays a hand that waits", async () => {
  const room = await Room.open({ builtIn: true });
  const table_id = await room.table(undefined, { settleAfter: { seconds: 3600n } });
  const [manager, hand] = [await room.visitor("table-manager"), await room.deal(table_id)];
  const settings = { "settings.rules": "RULES_PRESET_FULL_TILT", "settings.stakes.small_bet": "20" };
  const refused = await manager.confirm("/do/change-table", { table_id, ...settings, "settings.time_to_act": "1" });
  assert.match(words(refused.body), /Only a platform may add a clock/);

  const seat = { table_id, player_id: present(hand.turn).playerId };
  assert.match(await manager.page(withQuery("/do/remove", seat)), /plays it to its end/);
  await manager.confirm("/do/remove", seat);
  const { players } = present((await room.api.getTable({ tableId: table_id })).table);
  assert.deepEqual(players.filter((it) => it.playsOn).map((it) => it.playerId), [seat.player_id]);

  await room.finish(hand);
  assert.match(await manager.page(`/tables/${table_id}`), /value="settle"/);
  await manager.confirm(`/tables/${table_id}/play`, { move: "settle", hand_id: hand.handId });
  assert.equal((await room.hand(hand.handId)).status, HandStatus.SETTLED);
});
