// In no mode of `serve` can a page of another origin deposit chips or read a stream: `tsx browser/origins.ts`.

import { deepEqual, equal, fail, match } from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { after, test } from "node:test";
import { create, toBinary, toJsonString } from "@bufbuild/protobuf";
import { createClient } from "@connectrpc/connect";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { createGrpcTransport } from "@connectrpc/connect-node";
import { chromium, type Page } from "playwright-core";
import { DepositRequestSchema, WalletService } from "../gen/razz/dealer/v1/wallet_service_pb.js";
import { WatchHandRequestSchema } from "../gen/razz/dealer/v1/watch_service_pb.js";
import { type Dealer, TLS, transportOptions, withDealer } from "../json/dealer.js";
import { act, callsTo, dealHand } from "../json/hand.js";

/** A browser sends these content types without a preflight request. The empty one sends no header. */
const SIMPLE_TYPES = ["", "text/plain", "application/x-www-form-urlencoded", "multipart/form-data"];
const TYPES = [...SIMPLE_TYPES, "application/json", "application/grpc", "application/grpc-web"];

const browser = await chromium.launch({
  executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
  // Chromium's own protection does not work as root.
  chromiumSandbox: process.getuid?.() !== 0,
});

async function pageWithNewOrigin() {
  const server = createServer((_, response) => response.setHeader("content-type", "text/html").end("<body></body>"));
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  const page = await browser.newPage({ ignoreHTTPSErrors: true });
  await page.goto(`http://127.0.0.1:${(server.address() as AddressInfo).port}/`, { timeout: 120_000 });
  return page;
}

/** Posts a deposit as JSON and as a gRPC frame with each content type, and returns the attempts that were booked. */
async function bookedFrom(page: Page, dealer: Dealer) {
  const playerId = crypto.randomUUID();
  const url = `${dealer.url}/razz.dealer.v1.WalletService/Deposit`;
  for (const type of TYPES) {
    for (const format of ["JSON", "frame"]) {
      const fields = { playerId, amount: 1n, requestId: crypto.randomUUID(), reference: `${format} as "${type}"` };
      const request = create(DepositRequestSchema, fields);
      const json = Buffer.from(toJsonString(DepositRequestSchema, request));
      const bytes = [...(format === "JSON" ? json : encodeEnvelope(0, toBinary(DepositRequestSchema, request)))];
      const mode: RequestMode = SIMPLE_TYPES.includes(type) ? "no-cors" : "cors";
      const isAnswered = await page.evaluate(
        async ({ url, type, bytes, mode }) => {
          const body = new Blob([new Uint8Array(bytes)], { type });
          const [result] = await Promise.allSettled([fetch(url, { method: "POST", mode, body })]);
          return result.status === "fulfilled";
        },
        { url, type, bytes, mode },
      );
      if (mode === "no-cors") equal(isAnswered, true, `the dealer did not answer ${fields.reference}`);
    }
  }
  const wallets = createClient(WalletService, createGrpcTransport(transportOptions(dealer)));
  return (await wallets.listTransfers({ playerId })).transfers.map((transfer) => transfer.reference).sort();
}

/** Reads a stream until it contains `until`. Returns all that the page can see, or nothing if `fetch` fails. */
function readFrom(page: Page, url: string, init: RequestInit, body: Uint8Array, until: string) {
  return page.evaluate(
    async ({ url, init, bytes, until }) => {
      const response = await fetch(url, { ...init, method: "POST", body: new Uint8Array(bytes) }).catch(() => {});
      if (!response) return;
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      let text = "";
      while (reader && !new RegExp(until).test(text)) {
        const { done, value } = await reader.read();
        if (done) break;
        text += value;
      }
      await reader?.cancel();
      return { status: response.status, type: response.headers.get("content-type"), text };
    },
    { url, init, bytes: [...body], until },
  );
}

async function checkStreams(dealer: Dealer) {
  const call = callsTo(dealer);
  const hand = await dealHand(call);
  const url = `${dealer.url}/razz.dealer.v1.WatchService/WatchHand`;
  const json = Buffer.from(JSON.stringify({ handId: hand.handId }));
  const frame = encodeEnvelope(0, json);
  const headers = { "content-type": "application/json" };

  const first = await readFrom(allowed, url, { headers }, json, "\n\n");
  equal(first?.type, "text/event-stream");
  const resume = { ...headers, "Last-Event-ID": first.text.match(/^retry: 500\nid: (.+)/)?.[1] ?? fail(first.text) };
  await act(call, hand);
  // Only a resumed stream has events in its first message.
  match((await readFrom(allowed, url, { headers: resume }, json, "\n\n"))?.text ?? "", /GAME_EVENT_TYPE_ACTED/);
  const connect = { headers: { "content-type": "application/connect+json" } };
  match((await readFrom(allowed, url, connect, frame, "resumeToken"))?.text ?? "", /resumeToken/);

  equal(await readFrom(foreign, url, { headers: resume }, json, "."), undefined);
  const request = create(WatchHandRequestSchema, { handId: hand.handId });
  const binary = encodeEnvelope(0, toBinary(WatchHandRequestSchema, request));
  for (const type of [...TYPES, "application/connect+json", "application/connect+proto"]) {
    for (const body of [json, frame, binary]) {
      const headers: HeadersInit = type ? { "content-type": type } : {};
      equal(await readFrom(foreign, url, { headers }, body, "."), undefined, type);
      const opaque = await readFrom(foreign, url, { headers, mode: "no-cors" }, body, ".");
      deepEqual(opaque, { status: 0, type: null, text: "" }, type);
    }
  }
}

const [allowed, foreign] = [await pageWithNewOrigin(), await pageWithNewOrigin()];
const web = `--grpc-web-origin=${new URL(allowed.url()).origin}`;
/** The options of each mode, and what the allowed page can book in it. */
const MODES: [string[], string[]][] = [
  [[], []],
  [["--http-json"], []],
  [[web], ['frame as "application/grpc-web"']],
  [["--http-json", web], ['JSON as "application/json"', 'frame as "application/grpc-web"']],
];

after(() => browser.close());
// Chromium uses HTTP/2 only with TLS.
for (const tls of [[], TLS]) {
  for (const [options, expected] of MODES) {
    test(["serve", ...options, ...tls].join(" "), () =>
      withDealer([...options, ...tls], async (dealer) => {
        deepEqual(await bookedFrom(foreign, dealer), []);
        if (expected.length === 0) return;
        const booked = await bookedFrom(allowed, dealer);
        for (const attempt of expected) equal(booked.includes(attempt), true, `${attempt} is not in ${booked}`);
      }),
    );
  }
  test(["only the allowed page reads streams", ...tls].join(" "), { timeout: 300_000 }, () =>
    withDealer(["--http-json", web, ...tls], checkStreams),
  );
}
