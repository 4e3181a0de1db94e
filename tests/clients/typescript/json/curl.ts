// What real curl can do with `serve --http-json`.

import { deepEqual, equal, match } from "node:assert/strict";
import { execFile } from "node:child_process";
import type { TestContext } from "node:test";
import { promisify } from "node:util";
import { createClient } from "@connectrpc/connect";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { WalletService } from "../gen/razz/dealer/v1/wallet_service_pb.js";
import { type Dealer, type HttpVersion, transportOptions } from "./dealer.js";
import { dealHand, playWatched } from "./hand.js";
import { startProgram } from "./programs.js";

const DEPOSIT = "WalletService/Deposit";
/** The ways in which curl uploads a large body. Over HTTP/1.1, it waits for "100 Continue" by default. */
const UPLOADS = {
  "curl's defaults": [],
  "no Expect header": ["--header", "Expect:"],
  "an unknown length": ["--header", "Transfer-Encoding: chunked", "--header", "Content-Length:"],
};

function curlArguments(dealer: Dealer, version: HttpVersion, method: string) {
  const http2 = dealer.url.startsWith("https") ? "--http2" : "--http2-prior-knowledge";
  return [
    ...["--disable", "--silent", "--show-error", "--noproxy", "*", "--max-time", "120", "--cacert", dealer.caFile],
    ...(dealer.token ? ["--header", `authorization: Bearer ${dealer.token}`] : []),
    ...[version === "2" ? http2 : "--http1.1", `${dealer.url}/razz.dealer.v1.${method}`],
  ];
}

/** Posts a JSON body. It fails if curl reports an error, or uses another HTTP version. */
async function curl(dealer: Dealer, version: HttpVersion, method: string, body: string, options: string[] = []) {
  const running = promisify(execFile)("curl", [
    ...curlArguments(dealer, version, method),
    ...["--write-out", "%{stderr}%{http_version} %{http_code} %header{razz-reason}", ...options, "--json", "@-"],
  ]);
  running.child.stdin?.end(body);
  const { stdout, stderr } = await running;
  const [usedVersion, status, reason] = stderr.split(" ");
  equal(usedVersion, version);
  return { status: Number(status), reason, json: JSON.parse(stdout) };
}

export async function testCurl(t: TestContext, dealer: Dealer, version: HttpVersion) {
  async function call(method: string, fields: object) {
    const request = JSON.stringify({ requestId: crypto.randomUUID(), ...fields });
    const { status, json } = await curl(dealer, version, method, request);
    equal(status, 200, `${method}: ${JSON.stringify(json)}`);
    return json;
  }

  await t.test("plays a hand and watches it", async (t) => {
    const hand = await dealHand(call);
    const request = ["-N", "--json", JSON.stringify({ handId: hand.handId })];
    const watcher = startProgram(t, "curl", [...curlArguments(dealer, version, "WatchService/WatchHand"), ...request]);
    const messages = () => [...watcher.output.matchAll(/^id: .+\ndata: (.+)\n\n/gm)].map((it) => JSON.parse(it[1]));
    await playWatched(t, call, hand, messages);
    equal(await watcher.exitCode, 0);
    match(watcher.output, /\n\nevent: end\ndata: .*\n\n$/);
  });

  await t.test("a retry over gRPC is booked once", async () => {
    const request = { playerId: crypto.randomUUID(), requestId: "pay-17" };
    equal((await call(DEPOSIT, { ...request, amount: 1000 })).wallet.balance, "1000");
    const wallets = createClient(WalletService, createGrpcTransport(transportOptions(dealer)));
    await wallets.deposit({ ...request, amount: 1000n });
    equal((await wallets.getWallet({ playerId: request.playerId })).wallet?.balance, 1000n);
  });

  await t.test("an error has an HTTP status, a code and a reason", async () => {
    const { status, reason, json } = await curl({ ...dealer, token: undefined }, version, DEPOSIT, "{}");
    const anonymous = [401, "unauthenticated", "NOT_AUTHENTICATED"];
    deepEqual([status, json.code, reason], dealer.token ? anonymous : [400, "invalid_argument", "FIELD_INVALID"]);
  });

  const huge = JSON.stringify({ playerId: "ann", amount: 1, requestId: "huge" }).padEnd(100_000_000);
  for (const [name, options] of Object.entries(UPLOADS)) {
    await t.test(`100 MB with ${name} gets a refusal that names the limit`, async () => {
      const { status, json } = await curl(dealer, version, DEPOSIT, huge, options);
      deepEqual([status, json.message], [400, "the request is longer than 65536 bytes"]);
    });
  }
}
