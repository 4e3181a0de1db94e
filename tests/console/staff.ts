// What staff do to players and tables.

import assert from "node:assert/strict";
import { HandStatus } from "razz-dealer";
import { newTab, shows, watch } from "./support/browser.js";
import { all, withQuery, words } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { present, Room } from "./support/room.js";
import { pages } from "./support/routes.js";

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

test("staff see that a player is suspended and why, and the player never reads the reason", async () => {
  const room = await Room.open({ builtIn: true });
  const hand = await room.play(await room.table());
  const [operator, manager, ann] = await Promise.all(["operator", "table-manager", "ann"].map((n) => room.visitor(n)));
  const form = { player_id: "ann", reason: "<i>private-reason", block_withdrawals: "on" };
  assert.match((await operator.confirm("/do/suspend", { ...form, reason: "" })).body, /field is required/);
  assert.match((await operator.confirm("/do/suspend", { ...form, player_id: "Ann" })).body, /no such player/);
  assert.match(await manager.page("/staff-records"), /No records/);
  assert.match(words((await operator.confirm("/do/suspend", { ...form, stage: "" })).body), /Block withdrawals Yes/);
  await operator.confirm("/do/suspend", form);
  // A later record of another kind does not hide it.
  await operator.confirm("/do/restore-tokens", { name: "ann" });
  for (const path of ["/player?id=ann", "/staff-records?subject=ann"]) {
    assert.match(words(await manager.page(path)), /Suspended, withdrawals blocked.*operator.*&lt;i&gt;private-reason/);
  }
  assert.match(await manager.page("/staff-records?subject=bob"), /No records/);
  for (const path of Object.keys(pages(hand))) assert.doesNotMatch((await ann.get(path)).body, /private-reason/);
  const seat = () => manager.confirm("/do/seat", { table_id: hand.tableId, player_id: "ann", buy_in: "100" });
  assert.match((await seat()).body, /is suspended/);

  // Each form opens a case of its own, and a link ends only its case.
  await operator.confirm("/do/suspend", { player_id: "ann", reason: "self-exclusion" });
  await room.api.suspendPlayer({ playerId: "ann", caseId: "shared case", reason: "an age check" });
  const page = await operator.page("/player?id=ann");
  assert.match(words(page), /an age check.*shared.*self-exclusion.*withdrawals blocked.*private-reason/);
  const links = (name: string) => all(page.replaceAll("&amp;", "&"), new RegExp(`href="(/do/${name}.*?)"`, "g"));
  const submit = async (link: string, values = {}) => {
    const hidden = (await operator.page(link)).matchAll(/type="hidden" name="(\w+)" value="(.*?)"/g);
    const kept = Object.fromEntries([...hidden].map(([, name, value]) => [name, value]));
    assert.equal((await operator.confirm(link.split("?")[0], { ...kept, ...values })).status, 303);
  };
  for (const link of links("suspend").slice(0, 2)) await submit(link, { reason: "changed" });
  const { openCases } = await room.api.listStaffRecords({ subject: "ann" });
  assert.equal(openCases.map((it) => it.reason).join(), "changed,changed,<i>private-reason");
  for (const link of links("reinstate")) {
    assert.match((await seat()).body, /is suspended/);
    await submit(link);
  }
  assert.match(await manager.page("/staff-records"), /Case ended; still suspended, withdrawals blocked/);
  assert.match(await manager.page("/player?id=ann"), /Not suspended/);
  assert.equal((await seat()).status, 303);

  assert.match(await operator.page("/search?q=zoe"), /href="\/player\?id=zoe"/);
  await operator.confirm("/do/suspend", { player_id: "zoe", reason: "on a register", allow_no_wallet: "on" });
  assert.match(words(await manager.page("/player?id=zoe")), /Suspended since.*on a register/);
  assert.match(String((await operator.get("/do/reinstate?player_id=zoe")).headers.location), /case_id=console-/);
});

test("staff seize chips once, and the player sees neither the case nor the reason", async () => {
  const room = await Room.open({ builtIn: true });
  const [owner, ann] = [await room.visitor("owner"), await room.visitor("ann")];
  await room.api.deposit({ playerId: "ann", amount: 100n });
  await room.api.suspendPlayer({ playerId: "ann", caseId: "secret-case", reason: "fraud", blockWithdrawals: true });

  const [link] = all((await owner.page("/player?id=ann")).replaceAll("&amp;", "&"), /href="(\/do\/seize.*?)"/g);
  const hidden = (await owner.page(link)).matchAll(/type="hidden" name="(\w+)" value="(.*?)"/g);
  const kept = Object.fromEntries([...hidden].map(([, name, value]) => [name, value]));
  const submit = () => owner.confirm("/do/seize", { ...kept, amount: "30", reason: "secret-reason" });
  const statuses = [(await submit()).status, (await submit()).status];

  assert.deepEqual(statuses, [303, 303]);
  assert.equal((await room.api.getWallet({ playerId: "ann" })).wallet?.balance, 100n - 30n);
  assert.match(words(await owner.page("/staff-records")), /Chips seized.*secret-reason\s*secret-case/);
  assert.match(words(await owner.page("/player?id=ann")), /Suspended, withdrawals blocked/);
  assert.match(await ann.page("/player"), /Seizure/);
  assert.doesNotMatch(await ann.page("/player?wait=1"), /secret-/);
});

test("the live table shows a pause, and ends when its viewer is revoked", async () => {
  const room = await Room.open();
  const table_id = await room.tournament("cup");
  const [host, tab] = [await room.visitor("host"), await newTab(await room.visitor("ann"))];
  const table = `/tables/${table_id}`;
  await watch(tab, table_id);
  const updates = await host.watch(table_id);
  await host.confirm("/do/pause", { table_id, reason: "private-reason" });
  await shows(tab, "#title", /paused.*clock stands at 5\d:\d\d/s);
  assert.doesNotMatch(await tab.content(), /private-reason/);
  assert.doesNotMatch(await host.page(table), /value="deal"/);
  assert.match(await host.page("/?currency=cup"), /level 1, paused/);
  assert.match(words(await host.page("/staff-records")), /Tournament paused Friday night host private-reason/);

  const settings = async () => (await room.api.getTable({ tableId: table_id })).table?.settings;
  const [paused, form] = [await settings(), await host.page(withQuery("/do/change-table", { table_id }))];
  const before = all(form, /name="before" value="(.*?)"/g)[0].replaceAll("&amp;", "&");
  const values = { ...Object.fromEntries(new URLSearchParams(before)), "settings.display_name": "Final" };
  await host.confirm("/do/change-table", { table_id, before, ...values });
  assert(paused?.tournament?.stopsInOutage);
  assert.deepEqual(await settings(), { ...paused, displayName: "Final" });

  await host.confirm("/do/revoke-tokens", { name: "ann", reason: "a lost phone" });
  await tab.waitForURL(/sign-in/);
  updates.length = 0;
  await host.confirm("/do/resume", { table_id });
  await eventually(() => assert(updates.some(({ regions }) => regions.actions?.includes('value="deal"'))));
  assert.doesNotMatch(await (await room.visitor("ann")).page(table), /paused/);
});
