// Restarts two dealers in turn behind a proxy, while clients play and watch. These clients retry as the manual says.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, enumNumber } from "./client.mjs";
import { ALL_PROTOCOLS, codeBlocks } from "./configurations.mjs";
import { times } from "./room.mjs";
import { eventually, startDealer, startProxy } from "./servers.mjs";

const [OPTIONS] = codeBlocks("Set up the dealers");
const ACTED = enumNumber("GameEventType", "ACTED");
const TABLES = 10;
const WATCHERS_PER_TABLE = 10;
const PAUSE_MS = 100;
/** Long enough for every proxy's health check to notice. */
const DOWN_MS = 7000;
/** By default, nginx shuns a failed dealer for ten seconds at a time. */
const MAX_GAP_MS = 9000;

class Site {
  isOpen = true;
  longestGap = 0;
  retries = 0;

  constructor(proxy) {
    this.proxy = proxy;
  }

  /** Runs `work` with a client until it succeeds. It keeps the connection, unless the proxy has closed that. */
  async retry(holder, work) {
    for (let attempt = 0; this.isOpen; attempt++) {
      try {
        const { session } = holder.client ?? {};
        if (!session || session.closed || session.destroyed) {
          holder.client = await Client.connect(this.proxy, { protocol: holder.protocol });
        }
        return await work(holder.client);
      } catch {
        this.retries++;
        await sleep(Math.min(50 * 2 ** attempt, 500));
      }
    }
  }

  async command(table, name, fields) {
    const [began, request] = [performance.now(), { ...fields, requestId: crypto.randomUUID() }];
    const call = this.retry(table, (client) => client.call(name, request, table.id));
    const response = await Promise.race([call, sleep(MAX_GAP_MS, undefined, { ref: false })]);
    assert(response, `${name} got no answer for ${MAX_GAP_MS} ms`);
    this.longestGap = Math.max(this.longestGap, performance.now() - began);
    return response;
  }

  async addTable(protocol) {
    const table = { id: crypto.randomUUID(), protocol, actions: 0 };
    const settings = { stakes: { smallBet: 20 }, rake: { none: true }, rules: { preset: "RULES_PRESET_FULL_TILT" } };
    await this.command(table, "TableService/CreateTable", { tableId: table.id, settings });
    for (const playerId of ["ann", "bob"]) {
      await this.command(table, "WalletService/Deposit", { playerId, amount: 100_000 });
      await this.command(table, "TableService/TakeSeat", { tableId: table.id, playerId, buyIn: 100_000 });
    }
    return table;
  }

  watch(table, protocol) {
    const watcher = { table, protocol, actions: 0, resumeToken: "" };
    this.retry(watcher, async (client) => {
      const request = { tableId: table.id, resumeToken: watcher.resumeToken };
      for await (const { events, resumeToken } of client.stream("WatchService/WatchTable", request)) {
        watcher.actions += events.filter((event) => event.type === ACTED).length;
        watcher.resumeToken = resumeToken;
      }
      assert.fail("the stream ended");
    });
    return watcher;
  }

  async play(table, isDone) {
    for (let hand; !isDone(); await sleep(PAUSE_MS)) {
      if (hand?.turn) {
        const { playerId, legalActions } = hand.turn;
        const request = { handId: hand.handId, playerId, expectedSeq: hand.seq, action: legalActions[0].action };
        ({ hand } = await this.command(table, "DealerService/Act", request));
        table.actions++;
      } else {
        const request = { tableId: table.id, handNumber: (hand?.handNumber ?? 0) + 1 };
        ({ hand } = await this.command(table, "DealerService/Deal", request));
      }
    }
  }
}

export async function restartDealersInTurn(t, proxy) {
  const dealers = [await startDealer(t, OPTIONS), await startDealer(t, OPTIONS)];
  const site = new Site(await startProxy(t, proxy, codeBlocks(proxy), dealers));
  t.after(() => {
    site.isOpen = false;
  });
  const protocol = (index) => ALL_PROTOCOLS[index % ALL_PROTOCOLS.length];
  const tables = await Promise.all(times(TABLES, (index) => site.addTable(protocol(index))));
  const watchers = tables.flatMap((table) => times(WATCHERS_PER_TABLE, (index) => site.watch(table, protocol(index))));
  await eventually("every watcher has a message", () => watchers.every((watcher) => watcher.resumeToken));

  let isDone = false;
  const playing = Promise.all(tables.map((table) => site.play(table, () => isDone)));
  for (const dealer of dealers) {
    await dealer.stop("SIGTERM");
    // The worst case: the second dealer stops before the proxy has taken the first one back.
    await sleep(DOWN_MS);
    await startDealer(t, OPTIONS, undefined, dealer.port);
  }
  isDone = true;
  await playing;

  await eventually("every watcher has every action", () => watchers.every((it) => it.actions >= it.table.actions));
  t.diagnostic(`the slowest call took ${Math.round(site.longestGap)} ms, and there were ${site.retries} retries`);
  assert(watchers.every((watcher) => watcher.actions === watcher.table.actions && watcher.actions > 0));
}
