// Tests `serve --http-json` with stock clients: `tsx json/main.ts ../refusals.json`. It needs curl, buf and nginx on
// the PATH. CONNECT_PYTHON names a Python environment with Connect, and with the generated code in `gen`.

import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { testBuf } from "./buf.js";
import { testConnect } from "./connect.js";
import { testCurl } from "./curl.js";
import { type Dealer, POSTGRES, TLS, TOKENS, withDealer } from "./dealer.js";
import { testEventSource } from "./event-source.js";

const LIMIT = { timeout: 600_000 };
// On Postgres, each response passes through one more layer.
const SETUPS = [
  { name: "plaintext", options: [] },
  { name: "TLS and tokens", options: [...TLS, TOKENS], postgres: POSTGRES },
];

if (!POSTGRES) console.log("NOT RUN: the JSON clients on Postgres. Use tests/run --stage clients");

for (const { name, options, postgres } of SETUPS) {
  test(name, LIMIT, (t) => {
    async function testClients(dealer: Dealer) {
      for (const httpVersion of ["1.1", "2"] as const) {
        await t.test(`curl, HTTP/${httpVersion}`, (t) => testCurl(t, dealer, httpVersion));
        for (const useBinaryFormat of [false, true]) {
          await t.test(`Connect, HTTP/${httpVersion}, ${useBinaryFormat ? "binary" : "JSON"}`, (t) =>
            testConnect(t, dealer, { httpVersion, useBinaryFormat }, process.argv[2]),
          );
        }
      }
    }
    return withDealer(["--http-json", ...options], testClients, postgres);
  });
}

test("buf curl", LIMIT, (t) => withDealer(["--http-json"], (dealer) => testBuf(t, dealer)));

// A dealer serves gRPC-Web only if it allows some origin.
test("Connect for Python", LIMIT, ({ signal }) =>
  withDealer(["--http-json", "--grpc-web-origin=http://127.0.0.1"], async ({ url }) => {
    const folder = process.env.CONNECT_PYTHON;
    const script = fileURLToPath(new URL("connect_python.py", import.meta.url));
    await promisify(execFile)(`${folder}/bin/python`, ["-B", script, url], { env: { PYTHONPATH: folder }, signal });
  }),
);

// These mostly wait for a reconnect, so they run side by side.
test("server-sent events", { ...LIMIT, concurrency: true }, testEventSource);
