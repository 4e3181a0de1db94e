// The callers of deploy/try-envoy. The dealers need --http-json.
//
//   node envoy-callers.mjs URL calls SECONDS    JSON and then gRPC calls, each on a connection of its own
//   node envoy-callers.mjs URL streams          server-sent events and a Connect stream

import { equal, ok } from "node:assert/strict";
import { once } from "node:events";
import { request } from "node:http";
import { connect } from "node:http2";
import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const [url, check, seconds] = process.argv.slice(2);
const CALLERS = 20;
const OFFERED_RATE = 300;
const REQUIRED_RATE = 200;
/** Longer than the `idle_timeout` in envoy.yaml, which must not end a quiet stream. */
const QUIET_MS = 3000;
/** Shorter than the 15 seconds after which a heartbeat could flush a buffer. */
const DELIVERY_MS = 10_000;

function frame(message) {
  const header = Buffer.alloc(5);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, Buffer.from(message)]);
}

async function post(method, type, body) {
  const options = { method: "POST", agent: false, headers: { "content-type": type } };
  const [response] = await once(request(`${url}/razz.dealer.v1.${method}`, options).end(body), "response");
  if (response.statusCode !== 200) throw new Error(`HTTP ${response.statusCode}: ${await text(response)}`);
  return response;
}

const callJson = async (method, fields) => text(await post(method, "application/json", JSON.stringify(fields)));

async function callGrpc(method, message) {
  const session = connect(url);
  const headers = { ":method": "POST", ":path": `/razz.dealer.v1.${method}`, "content-type": "application/grpc" };
  const call = session.request({ ...headers, te: "trailers" });
  const metadata = {};
  for (const part of ["response", "trailers"]) call.on(part, (received) => Object.assign(metadata, received));
  await once(call.end(frame(message)).resume(), "close");
  session.close();
  equal(metadata["grpc-status"], "0", decodeURIComponent(metadata["grpc-message"]));
}

async function sustain(name, call) {
  const start = performance.now();
  let calls = 0;
  async function caller() {
    while (performance.now() - start < seconds * 1000) {
      await Promise.all([call(), sleep((1000 * CALLERS) / OFFERED_RATE)]);
      calls++;
    }
  }
  await Promise.all(Array.from({ length: CALLERS }, caller)).catch((error) => {
    throw new Error(`${name} failed after ${calls} calls: ${error.message}`);
  });
  const rate = Math.floor((1000 * calls) / (performance.now() - start));
  console.log(`${name}: ${calls} calls on as many connections, ${rate} a second`);
  ok(rate >= REQUIRED_RATE, `expected at least ${REQUIRED_RATE} calls a second`);
}

async function checkCalls() {
  await callJson("WalletService/Deposit", { playerId: "ann", amount: 1, requestId: "envoy" });
  await sustain("JSON", () => callJson("WalletService/GetWallet", { playerId: "ann" }));
  await sustain("gRPC", () => callGrpc("WalletService/GetWallet", "\x0a\x03ann"));
}

async function checkStream(type, encode, completeMessage) {
  const tableId = crypto.randomUUID();
  const settings = { stakes: { smallBet: 20 }, rake: { none: true }, rules: { preset: "RULES_PRESET_FULL_TILT" } };
  await callJson("TableService/CreateTable", { tableId, settings, requestId: "create" });
  await callJson("WalletService/Deposit", { playerId: tableId, amount: 400, requestId: "pay" });
  const stream = await post("WatchService/WatchTable", type, encode(JSON.stringify({ tableId })));
  await sleep(QUIET_MS);
  await callJson("TableService/TakeSeat", { tableId, playerId: tableId, buyIn: 400, requestId: "sit" });
  const start = performance.now();
  const timer = setTimeout(() => stream.destroy(new Error(`${type}: the event did not arrive`)), DELIVERY_MS);
  let received = "";
  for await (const chunk of stream) {
    received += chunk;
    if (completeMessage.test(received)) break;
  }
  clearTimeout(timer);
  ok(completeMessage.test(received), `${type}: the stream ended early: ${received}`);
  console.log(`${stream.headers["content-type"]}: the event arrived after ${Math.round(performance.now() - start)} ms`);
}

async function checkStreams() {
  await checkStream("application/json", String, /SEAT_TAKEN.*\n\n/);
  await checkStream("application/connect+json", frame, /SEAT_TAKEN.*"eventsHandNumber":0}/);
}

await { calls: checkCalls, streams: checkStreams }[check]();
