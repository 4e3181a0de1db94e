// The tests of the proxies that the arguments name. `run` prepares the working directory.
import assert from "node:assert/strict";
import { afterEach, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Client, ORIGIN } from "./client.mjs";
import { ALL_PROTOCOLS, codeBlocks, MINIMAL, NGINX_KEEPALIVE } from "./configurations.mjs";
import { restartDealersInTurn } from "./restart.mjs";
import { Room, times } from "./room.mjs";
import { eventually, startDatabaseRelay, startDealer, startProxy } from "./servers.mjs";

const [MANUAL_OPTIONS] = codeBlocks("Set up the dealers");
const MINIMAL_OPTIONS = `http-json = true\ngrpc-web-origin = ["${ORIGIN}"]`;
/** After eight minutes, streams would end because of the maximum age of their connections. */
const LIMIT = { timeout: 8 * 60_000 };
const FAST_TABLES = 3;
const WATCHED_TABLES = 25;
const GROUP = 50;
const ACTION_PAUSE_MS = 500;
/** Keeps a table's two players within their rate limits. */
const FAST_ACTION_PAUSE_MS = 60;
/** Outlasts the proxies' default timeouts of one minute. */
const WATCH_MS = 65_000;
const HEARTBEAT_MS = 15_000;

async function openRoom(t, proxy, { files, protocols }, dealers) {
  const address = await startProxy(t, proxy, files, dealers);
  const room = new Room(await Client.connect(dealers[0], { protocol: "grpc" }), address, protocols);
  for (let count = 0; count < FAST_TABLES + WATCHED_TABLES; count++) await room.addTable();
  return room;
}

/** Spectators arrive in groups. Most of a group share a connection, because TLS handshakes take much CPU time. */
async function addSpectators(room, count) {
  for (let added = 0; added < count; added += GROUP) {
    const shared = await Client.connect(room.proxy);
    const logins = times(GROUP, (index) => room.logIn(index < GROUP / 5 ? { mayUseHttp1: true } : { shared }));
    await openStreams(room, await Promise.all(logins));
  }
}

/** Spectators arrive all at once, as after a restart. */
async function addBurst(room, count) {
  const connections = await Promise.all(times(count / GROUP, () => Client.connect(room.proxy)));
  const logins = connections.flatMap((shared) => times(GROUP, () => room.logIn({ shared })));
  await openStreams(room, await Promise.all(logins));
}

/** Players act meanwhile, so that calls race the streams. Tables without spectators can do that often and cheaply. */
async function openStreams(room, spectators) {
  const [fast, watched] = [room.tables.slice(0, FAST_TABLES), room.tables.slice(FAST_TABLES)];
  const opening = Promise.all(
    spectators.map(({ client }, index) => room.watch("spectator", client, watched[index % watched.length])),
  );

  await Promise.all([
    room.playDuring(opening, watched, ACTION_PAUSE_MS),
    ...fast.map((table) => room.playDuring(opening, [table], FAST_ACTION_PAUSE_MS)),
  ]);
  room.assertNoFailures();
}

async function watchWhileReadersStall(t, room, count) {
  // The stalled readers come in the middle, so that a proxy puts them on connections with other streams.
  await addSpectators(room, count / 2);
  const stalled = await room.addStalledReaders();
  await addBurst(room, count / 2);

  await room.playDuring(Promise.all([room.overflow(stalled), sleep(WATCH_MS)]), room.tables, ACTION_PAUSE_MS);

  await room.assertAllEventsArrived();
  t.diagnostic(`${room.watchers.length} streams, ${room.tables.flatMap((table) => table.actions).length} actions`);
}

async function playWithTooManySpectators(t, room) {
  room.mayRefuse = true;

  await addSpectators(room, 500);
  await addBurst(room, 300);
  await room.playDuring(sleep(5000), room.tables, FAST_ACTION_PAUSE_MS);

  await room.assertAllEventsArrived();
  assert(room.refused > 0 && room.watchers.length >= 400, `${room.watchers.length} streams were admitted`);
  t.diagnostic(`${room.watchers.length} streams, ${room.refused} refused`);
}

/** Asks for readiness with so many routing keys that every dealer in use gets a request. */
async function allRespondWith(status, address) {
  const client = await Client.connect(address);
  const requests = times(40, () => client.send("GET", "/readyz", { "razz-table": crypto.randomUUID() }));
  return (await Promise.all(requests)).every((response) => response.status === status);
}

async function assertCommandsSucceed(address) {
  for (const protocol of ALL_PROTOCOLS) {
    const client = await Client.connect(address, { protocol });
    for (let count = 0; count < 15; count++) {
      await client.command("WalletService/Deposit", { playerId: "ann", amount: 1 }, crypto.randomUUID());
    }
  }
}

async function avoidUnreadyDealer(t, proxy) {
  const relays = [await startDatabaseRelay(t), await startDatabaseRelay(t)];
  const dealers = [];
  for (const relay of relays) dealers.push(await startDealer(t, MANUAL_OPTIONS, relay.url));
  const address = await startProxy(t, proxy, codeBlocks(proxy), dealers);

  // The second round also shows that the proxy takes the first dealer back.
  for (const [index, relay] of relays.entries()) {
    relay.cut();
    await eventually("the dealer is not ready", () => allRespondWith(503, dealers[index]));
    await eventually("the proxy uses only the other dealer", () => allRespondWith(200, address));

    await assertCommandsSucceed(address);
    relay.restore();
  }
}

async function avoidStoppedDealer(t, proxy) {
  const dealers = [await startDealer(t, MANUAL_OPTIONS), await startDealer(t, MANUAL_OPTIONS)];
  const address = await startProxy(t, proxy, codeBlocks(proxy), dealers);
  await assertCommandsSucceed(address);

  await dealers[0].stop();

  await assertCommandsSucceed(address);
}

/** Each player has one stream, on a connection of her own. The dealer's heartbeats would reveal its end much later. */
async function noticeClosedApps(t, proxy) {
  const dealers = [await startDealer(t, MANUAL_OPTIONS), await startDealer(t, MANUAL_OPTIONS)];
  const address = await startProxy(t, proxy, codeBlocks(proxy), dealers);
  const room = new Room(await Client.connect(dealers[0], { protocol: "grpc" }), address, ALL_PROTOCOLS);

  // Twelve players cover each protocol with each version of HTTP.
  const apps = [];
  for (let count = 0; count < 12; count++) apps.push(await room.addApp());
  for (const { client } of apps) client.socket.destroy();
  const closedAt = Date.now();

  for (const { tableId, client } of apps) {
    await eventually("the player is disconnected", async () => {
      const { table } = await room.platform.call("TableService/GetTable", { tableId });
      return table.players[0].disconnected;
    });
    const took = Date.now() - closedAt;
    assert(took < HEARTBEAT_MS * 0.8, `${client.protocol} over HTTP/${client.session ? 2 : 1}: after ${took} ms`);
  }
}

afterEach(Client.closeAll);

for (const proxy of process.argv.slice(2)) {
  test(`${proxy} serves 2,000 watchers with the manual's settings`, LIMIT, async (t) => {
    const dealers = [await startDealer(t, MANUAL_OPTIONS), await startDealer(t, MANUAL_OPTIONS)];
    const room = await openRoom(t, proxy, { files: codeBlocks(proxy), protocols: ALL_PROTOCOLS }, dealers);
    await watchWhileReadersStall(t, room, 2000);
  });

  for (const configuration of MINIMAL[proxy]) {
    test(`${proxy} serves 300 watchers with defaults and ${configuration.name}`, LIMIT, async (t) => {
      const room = await openRoom(t, proxy, configuration, [await startDealer(t, MINIMAL_OPTIONS)]);
      await watchWhileReadersStall(t, room, 300);
    });
  }

  test(`${proxy} tells the dealer at once that an app has closed`, LIMIT, (t) => noticeClosedApps(t, proxy));
  test(`a rolling restart behind ${proxy} interrupts nobody`, LIMIT, (t) => restartDealersInTurn(t, proxy));

  if (proxy !== "nginx") {
    test(`${proxy} avoids a dealer that has lost its database`, LIMIT, (t) => avoidUnreadyDealer(t, proxy));
    continue;
  }

  test("nginx avoids a dealer that has stopped", LIMIT, (t) => avoidStoppedDealer(t, proxy));
  for (const configuration of [...MINIMAL.nginx, ...NGINX_KEEPALIVE]) {
    test(`too many spectators disturb no player behind nginx with ${configuration.name}`, LIMIT, async (t) => {
      const room = await openRoom(t, proxy, configuration, [await startDealer(t, MINIMAL_OPTIONS)]);
      await playWithTooManySpectators(t, room);
    });
  }
}
