// What the stock Connect client for Node can do with `serve --http-json`.

import { deepEqual, equal, fail, match } from "node:assert/strict";
import type { TestContext } from "node:test";
import { Code, createClient } from "@connectrpc/connect";
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { checkRefusals } from "../check-refusals.js";
import { type Choose, play, refusal } from "../game.js";
import { WalletService } from "../gen/razz/dealer/v1/wallet_service_pb.js";
import { WatchService } from "../gen/razz/dealer/v1/watch_service_pb.js";
import { type Dealer, type HttpVersion, transportOptions } from "./dealer.js";

type Protocol = { httpVersion: HttpVersion; useBinaryFormat: boolean };

export async function testConnect(t: TestContext, dealer: Dealer, protocol: Protocol, refusalsFile: string) {
  const connectAs = (token?: string) =>
    createConnectTransport({ ...transportOptions({ ...dealer, token }), ...protocol });
  const connect = connectAs(dealer.token);
  const grpc = createGrpcTransport(transportOptions(dealer));

  await t.test("plays a hand and watches it", async () => {
    // Folding comes first in the list, so this reaches the showdown.
    const stayIn: Choose = ({ turn }) => turn?.legalActions[1] ?? fail("expected two legal actions");
    const results: string[] = [];
    await play(connect, 1, stayIn, (result) => results.push(result));
    match(results.join(), /wins \d+/);
  });

  await t.test("decodes errors and their details", () => checkRefusals(connect, refusalsFile));

  await t.test("a retry over the other protocol is booked once", async () => {
    const clients = [connect, grpc].map((transport) => createClient(WalletService, transport));
    for (const [first, retry] of [clients, clients.toReversed()]) {
      const request = { playerId: crypto.randomUUID(), amount: 1000n, requestId: "pay-17" };
      const response = await first.deposit(request, { timeoutMs: 120_000 });
      deepEqual(await retry.deposit(request), response);
      equal((await retry.getWallet({ playerId: request.playerId })).wallet?.balance, 1000n);
    }
  });

  await t.test("decodes a stream's error and its details", async () => {
    const stream = createClient(WatchService, connect).watchTable({ tableId: crypto.randomUUID() });
    const { code, reason } = await refusal(stream[Symbol.asyncIterator]().next());
    deepEqual([code, reason], [Code.NotFound, "TABLE_NOT_FOUND"]);
  });

  if (!dealer.token) return;
  await t.test("a deposit needs a cashier's token", async () => {
    for (const [token, code] of [
      [undefined, Code.Unauthenticated],
      [dealer.issueToken("ann", "player"), Code.PermissionDenied],
    ] as const) {
      const wallets = createClient(WalletService, connectAs(token));
      equal((await refusal(wallets.deposit({ playerId: "ann", amount: 1n, requestId: "pay" }))).code, code);
    }
  });
}
