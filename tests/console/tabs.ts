// All tabs of a browser share one stream.

import assert from "node:assert/strict";
import type { Page } from "playwright-core";
import { click, expectFault, newTab, shows, watch } from "./support/browser.js";
import { eventually, test } from "./support/process.js";
import { eventLine, present, Room, WILD } from "./support/room.js";

const lines = (tab: Page) => tab.locator("#events p").allTextContents();

test("a player acts at twelve tables, also when the tab with the stream hangs or closes", async () => {
  const room = await Room.open({ builtIn: true });
  const first = await newTab(await room.visitor("ann"));
  // A phone on plain HTTP has none of these.
  const missing = ["window.SharedWorker", "Navigator.prototype.locks", "Navigator.prototype.serviceWorker"];
  missing.push("Crypto.prototype.subtle", "Crypto.prototype.randomUUID");
  await first.context().addInitScript(missing.map((name) => `delete ${name};`).join(""));
  let leader: Page = first;
  first.context().on("request", (request) => {
    if (request.url().includes("/events?")) leader = request.frame().page();
  });
  const games = [];
  for (let count = 0; count < 12; count++) {
    const [tab, hand] = [count ? await first.context().newPage() : first, await room.turnOf("ann", await room.table())];
    await tab.goto(`/tables/${hand.tableId}`);
    games.push({ tab, hand });
  }
  await shows(first, "#turns", "and 10 more");
  for (const { tab, hand } of games) {
    await shows(tab, "#connection", "Live");
    // A click of the mouse would wait for twelve windows to be painted.
    await tab.evaluate(() => document.querySelector<HTMLElement>("[value=ACTION_TYPE_COMPLETE]")?.click());
    await shows(tab, "#events", "ann completes");
    assert.equal((await room.hand(hand.handId)).turn?.playerId, "bob");
  }
  const other = await first.context().newPage();
  await other.goto("/hands");

  const frozen = await first.context().newCDPSession(leader);
  const { tab } = present(games.find((game) => game.tab !== leader));
  await frozen.send("Debugger.enable");
  await frozen.send("Debugger.pause");
  for (const game of games) await room.act(await room.hand(game.hand.handId), WILD);
  await shows(tab, "#events", "bob raises");
  await frozen.detach();
  await shows(other, "#turns", "and 11 more");
  await leader.close();
  for (const game of games.filter((it) => !it.tab.isClosed())) {
    const { handId } = game.hand;
    await room.api.voidHand({ handId, reason: "a misdeal" });
    await shows(game.tab, "#events", "Replay hand 1");
    assert.equal((await lines(game.tab)).length, (await room.api.getHandHistory({ handId })).events.length);
  }
});

test("a click without an answer says so, and a silent stream is not live", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, tab] = [await room.table(), await newTab(await room.visitor("ann"))];
  await tab.clock.install();
  await watch(tab, tableId);
  void room.dealer.stop("SIGSTOP");
  await tab.clock.fastForward(11_000);
  await shows(tab, "#connection", "Reconnecting");
  await click(tab, "Sit out");
  await tab.clock.fastForward(3000);
  await shows(tab, "#refusal", "may not have arrived");
  void room.dealer.stop("SIGCONT");
  await shows(tab, "#connection", "Live");
  await shows(tab, "#felt", "Sitting out");
  await shows(tab, "#refusal", /^$/);
});

test("a visit in mid-hand and a reload have the hand's events, and a removed guest's table ends", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table(undefined, { guests: { playerIds: ["ann", "bob", "eve"] } });
  const [ann, eve] = [await newTab(await room.visitor("ann")), await newTab(await room.visitor("eve"))];
  await watch(eve, tableId);
  let hand = await room.act(await room.deal(tableId));
  await watch(ann, tableId);
  for (const [asPlayer, tab] of Object.entries({ ann, eve })) {
    await shows(tab, "#events", "brings");
    [hand] = await Promise.all([room.act(hand), tab.reload()]);
    const { events } = await room.api.getHandHistory({ handId: hand.handId, asPlayer: tab === ann ? asPlayer : "" });
    const expected = events.map(eventLine);
    await eventually(async () => assert.deepEqual(await lines(tab), expected));
  }
  await room.api.updateTable({ tableId, settings: { guests: {} }, updateMask: { paths: ["guests"] } });
  await shows(eve, "main", /You can no longer see this table.*add you as a guest/s);
  await eve.reload();
  await expectFault(eve, /404/);
});

test("a tournament's clock runs, and a new level is drawn without an event", async () => {
  const room = await Room.open({ builtIn: true });
  const tab = await newTab(await room.visitor("ann"));
  await tab.clock.install();
  const [duration, startTime] = [{ seconds: 9000n }, { seconds: BigInt(Date.now()) / 1000n - 8998n }];
  const tournament = { startTime, levels: [20n, 40n, 80n].map((smallBet) => ({ stakes: { smallBet }, duration })) };
  const settings = { currency: "open", tournament, timeToAct: { seconds: 3000n }, stakes: undefined, rake: undefined };
  await watch(tab, await room.table(undefined, settings));
  await shows(tab, "#title", "40/80");
  await shows(tab, "[data-ms]", /^2:2\d:\d\d$/);
  const before = await tab.innerText("[data-ms]");
  await tab.clock.fastForward(2000);
  await eventually(async () => assert((await tab.innerText("[data-ms]")) < before));
});
