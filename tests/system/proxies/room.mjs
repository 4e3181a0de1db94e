// Tables whose players and watchers each have their own token, and connect through the proxy.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { isDeepStrictEqual } from "node:util";
import { Client, enumNumber } from "./client.mjs";
import { codeBlocks } from "./configurations.mjs";
import { eventually } from "./servers.mjs";

writeFileSync("login.mjs", codeBlocks("Sign a player's token at login")[0]);
const { signPlayerToken } = await import(pathToFileURL("login.mjs"));

const ACTED = enumNumber("GameEventType", "ACTED");
const FOLD = enumNumber("ActionType", "FOLD");
const GUESTS = 100;
const ID_BYTES = 64;

export const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));
const newPlayerId = () => crypto.randomUUID().padEnd(ID_BYTES, "x");
/** A number that grows with each action at a table. */
const positionOf = (hand) => (hand ? hand.handNumber * 1_000_000 + hand.seq : 0);

export class Room {
  tables = [];
  watchers = [];
  /** How often each failure occurred. */
  failures = {};
  /** Whether a spectator may get OVERLOADED instead of a first message. */
  mayRefuse = false;
  refused = 0;
  #logins = 0;

  /** `platform` is connected directly to a dealer. */
  constructor(platform, proxy, protocols) {
    Object.assign(this, { platform, proxy, protocols });
  }

  #recordFailure(what, client, error) {
    const key = `${what} (${client.protocol}): ${error.message}`;
    this.failures[key] = (this.failures[key] ?? 0) + 1;
  }

  assertNoFailures() {
    assert(Object.keys(this.failures).length === 0, JSON.stringify(this.failures, null, 2));
  }

  /** Connects a new player. Successive players take turns with the protocols, and with the versions of HTTP. */
  async logIn({ mayUseHttp1 = false, shared } = {}) {
    const index = this.#logins++;
    const protocol = this.protocols[index % this.protocols.length];
    const isHttp1 = mayUseHttp1 && protocol !== "grpc" && index % 4 < 2;
    const id = newPlayerId();
    const options = { token: await signPlayerToken(id), protocol, isHttp1 };
    return { id, client: shared?.share(options) ?? (await Client.connect(this.proxy, options)) };
  }

  async #createTable(players, extraSettings) {
    const tableId = crypto.randomUUID();
    const rules = { preset: "RULES_PRESET_FULL_TILT" };
    const settings = { stakes: { smallBet: 20 }, rake: { none: true }, rules, ...extraSettings };
    await this.platform.command("TableService/CreateTable", { tableId, settings });
    for (const player of players) await this.#seat(tableId, player.id);
    return tableId;
  }

  async #seat(tableId, playerId) {
    await this.platform.command("WalletService/Deposit", { playerId, amount: 100_000 });
    await this.platform.command("TableService/TakeSeat", { tableId, playerId, buyIn: 100_000 });
  }

  /** Adds a table with two players, who watch it. The platform's direct stream is the reference for all others. */
  async addTable() {
    const players = [await this.logIn(), await this.logIn()];
    const table = { id: await this.#createTable(players), players, actions: [] };
    this.tables.push(table);

    table.reference = await this.watch("platform", this.platform, table);
    for (const { client } of players) await this.watch("player", client, table);
    this.assertNoFailures();
    return table;
  }

  /** Seats a player at a table of her own with a clock, and opens her stream. */
  async addApp() {
    const player = await this.logIn({ mayUseHttp1: true });
    const tableId = await this.#createTable([player], { timeToAct: "30s", reconnectTime: "30s" });
    const stream = player.client.stream("WatchService/WatchTable", { tableId });
    await stream.next();
    return { tableId, client: player.client };
  }

  /** Waits for a stream's first message, and collects its events from then on. */
  async watch(role, client, table) {
    const stream = client.stream("WatchService/WatchTable", { tableId: table.id });
    const watcher = { table, events: [] };
    try {
      watcher.start = positionOf((await stream.next()).value.table.hand);
    } catch (error) {
      if (this.mayRefuse && role === "spectator" && error.message.includes("OVERLOADED")) this.refused++;
      else this.#recordFailure(`opening a ${role}'s stream`, client, error);
      return;
    }

    this.watchers.push(watcher);
    collectEvents(stream, watcher.events).catch((error) => this.#recordFailure(`a ${role}'s stream`, client, error));
    return watcher;
  }

  async #act(table) {
    if (!table.hand?.turn) {
      const request = { tableId: table.id, handNumber: (table.hand?.handNumber ?? 0) + 1 };
      table.hand = (await this.platform.command("DealerService/Deal", request)).hand;
    }

    const { handId, seq, turn } = table.hand;
    const { id, client } = table.players.find((player) => player.id === turn.playerId);
    const { action } = turn.legalActions.find((legal) => legal.action !== FOLD);
    try {
      const request = { handId, playerId: id, action, expectedSeq: seq };
      table.hand = (await client.command("DealerService/Act", request, table.id)).hand;
      table.actions.push(positionOf(table.hand));
    } catch (error) {
      this.#recordFailure("an action", client, error);
    }
  }

  /** Acts at each of these tables in turn, until `work` is done. */
  async playDuring(work, tables, pauseMs) {
    let isDone = false;
    Promise.allSettled([work]).then(() => {
      isDone = true;
    });

    for (let turn = 0; !isDone; turn++) {
      await Promise.all([this.#act(tables[turn % tables.length]), sleep(pauseMs)]);
    }
    return work;
  }

  /** Seats one player for each protocol at a table of their own. Each reads only the first message of its stream. */
  async addStalledReaders() {
    const readers = await Promise.all(this.protocols.map(() => this.logIn()));
    // Every message repeats the guest list, so a long one fills the buffers with few commands.
    const playerIds = times(GUESTS, (index) => readers[index]?.id ?? newPlayerId());
    // The dealer records disconnects only at a table with `reconnect_time`.
    const settings = { guests: { playerIds }, timeToAct: "60s", reconnectTime: "60s" };
    const tableId = await this.#createTable(readers, settings);

    const streams = readers.map(({ client }) => client.stream("WatchService/WatchTable", { tableId }));
    for (const stream of streams) await stream.next();
    return { tableId, streams };
  }

  /**
   * Changes the stalled readers' table until the dealer no longer has their streams. That takes megabytes, because Go's
   * HTTP/2 client buffers 4 MiB of a stream, and so can each socket on the way.
   */
  async overflow({ tableId, streams }) {
    await eventually("the stalled readers are disconnected", async () => {
      this.assertNoFailures();
      // nginx closes a client's connection after 1,000 calls, so each round has its own.
      const platform = await Client.connect(this.proxy, { protocol: this.protocols[0] });
      for (let count = 0; count < 20; count++) {
        const request = { tableId, settings: { displayName: crypto.randomUUID() }, updateMask: "displayName" };
        await platform.command("TableService/UpdateTable", request);
      }
      platform.session.close();

      const { table } = await this.platform.call("TableService/GetTable", { tableId });
      return table.players.every((player) => player.disconnected);
    });

    // A reader that wakes up must find its stream ended, or it would never resume.
    for (const stream of streams) await assert.rejects(collectEvents(stream, []));
  }

  /** Checks that each watcher has exactly the events since its first message. Play must have stopped. */
  async assertAllEventsArrived() {
    for (const table of this.tables) await this.#act(table);

    await eventually("every watcher has the last event", () => {
      this.assertNoFailures();
      return this.watchers.every(
        (it) => countMissingActions(it) <= 0 && isDeepStrictEqual(it.events.at(-1), it.table.reference.events.at(-1)),
      );
    });

    for (const watcher of this.watchers) {
      assert(watcher.table.actions.at(-1) > watcher.start, "a watcher had no action to see");
      assert.equal(countMissingActions(watcher), 0);
      assert.deepEqual(watcher.events, watcher.table.reference.events.slice(-watcher.events.length));
    }

    // An action and a change of the table may race at two dealers. Both must arrive, in either order.
    const newcomer = newPlayerId();
    for (const table of this.tables) {
      await this.#act(table);
      await this.#seat(table.id, newcomer);
    }
    await eventually("every watcher has seen the new player", () => {
      this.assertNoFailures();
      return this.watchers.every(
        (it) => countMissingActions(it) === 0 && it.events.some((event) => event.playerId === newcomer),
      );
    });
  }
}

function countMissingActions({ table, start, events }) {
  const played = table.actions.filter((position) => position > start);
  return played.length - events.filter((event) => event.type === ACTED).length;
}

/** Keeps the fields that are the same for every viewer. It fails when the stream ends, even without an error. */
async function collectEvents(stream, events) {
  for await (const message of stream) {
    for (const { type, playerId, action, chips, time } of message.events) {
      events.push({ type, playerId, action, chips, time });
    }
  }
  assert.fail("the stream ended");
}
