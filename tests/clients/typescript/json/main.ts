// Tests `serve --http-json` with stock clients: `tsx json/main.ts ../refusals.json`. It needs curl, buf and nginx on
// the PATH. CONNECT_PYTHON names a Python environment with Connect, and with the generated code in `gen`.

import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { testBuf } from "./buf.js";
import { testConnect } from "./connect.js";
import { testCurl } from "./curl.js";
import { TLS, TOKENS, withDealer } from "./dealer.js";
import { testEventSource } from "./event-source.js";

const LIMIT = { timeout: 600_000 };
const SETUPS = { plaintext: [], "TLS and tokens": [...TLS, TOKENS] };

for (const [name, options] of Object.entries(SETUPS)) {
  test(name, LIMIT, (t) =>
    withDealer(["--http-json", ...options], async (dealer) => {
      for (const httpVersion of ["1.1", "2"] as const) {
        await t.test(`curl, HTTP/${httpVersion}`, (t) => testCurl(t, dealer, httpVersion));
        for (const useBinaryFormat of [false, true]) {
          await t.test(`Connect, HTTP/${httpVersion}, ${useBinaryFormat ? "binary" : "JSON"}`, (t) =>
            testConnect(t, dealer, { httpVersion, useBinaryFormat }, process.argv[2]),
          );
        }
      }
    }),
  );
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
