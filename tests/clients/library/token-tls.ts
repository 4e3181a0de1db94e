// A token leaves this machine only with TLS, unless the address opts out. `test_token_tls.py` does this for Python.
//
// The servers are those of `endpoints.py`. A mock resolves the name of the remote dealer to the loopback address.

import { deepEqual, equal, match, ok, rejects } from "node:assert/strict";
import dns from "node:dns";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import type * as razz from "razz-dealer";
import { failure, rethrow } from "./cases.js";
import { ENTRIES, type Entry } from "./serve.js";

const read = (name: string) => readFileSync(`${process.env.ENDPOINTS}/${name}`, "utf8");
const addresses: Record<string, string> = JSON.parse(read("addresses.json"));
const token = read("shop.token");
const hostsFile = new URL("bare_addresses.json", import.meta.url);
const hosts: Record<string, string[]> = JSON.parse(readFileSync(hostsFile, "utf8"));
const remote = (server: string) => addresses[server].replace("127.0.0.1", "dealer.example");

function connect(t: TestContext, entry: Entry, address: string, options: razz.NodeOptions = {}): razz.Client {
  t.mock.method(dns, "lookup", (_: string, { all }: dns.LookupOptions, done: (...result: unknown[]) => void) => {
    setImmediate(() => (all ? done(null, [{ address: "127.0.0.1", family: 4 }]) : done(null, "127.0.0.1", 4)));
  });
  const client = ENTRIES[entry].createClient(address, { token, timeoutMs: 120_000, onRetry: rethrow, ...options });
  t.after(() => client.close());
  return client;
}

for (const entry of ["node", "web"] as const) {
  test(`${entry}: a server without TLS gets no token, and is not retried`, async (t) => {
    const client = connect(t, entry, remote("plain"), { token: () => token });

    for (const call of [() => client.getServerInfo(), () => client.watchLog().next()]) {
      await rejects(call, { name: "TypeError", message: new RegExp(`does not use TLS.* http://${remote("plain")}$`) });
    }
  });
}

test("http:// opts out, and a client without a token needs no TLS", async (t) => {
  const optedOut = connect(t, "node", `http://${remote("plain")}`);
  const anonymous = connect(t, "node", remote("plain"), { token: undefined });

  equal((await optedOut.getServerInfo()).callerName, "shop");
  equal((await failure(anonymous.getServerInfo())).reason, "NOT_AUTHENTICATED");
});

test("a bare address checks the certificate", async (t) => {
  const trusting = connect(t, "node", remote("renamed"), { tls: { ca: read("ca.pem") } });
  const stranger = connect(t, "node", remote("renamed"));

  ok((await trusting.getServerInfo()).version);
  match((await failure(stranger.getServerInfo())).message, /not trusted/);
});

test("only loopback goes without TLS, and a browser's hidden error names the opt-out at once", async (t) => {
  const fetch = t.mock.method(globalThis, "fetch", () => Promise.reject(new TypeError("Failed to fetch")));

  for (const host of [...hosts.loopback, ...hosts.beyond]) {
    const error = await connect(t, "web", `${host}:80`).getServerInfo().catch((error) => error);

    const { protocol, port } = new URL(String(fetch.mock.calls.at(-1)?.arguments[0]));
    const isBeyond = hosts.beyond.includes(host);
    const expected = isBeyond ? ["https:", "80", "TypeError", true] : ["http:", "", "RazzError", false];
    deepEqual([protocol, port, error.name, error.message.includes(` http://${host}:80`)], expected, host);
  }
});

test("an oversized token is named", async (t) => {
  const client = connect(t, "node", addresses.plain, { token: "a".repeat(9000) });

  match((await failure(client.getServerInfo())).message, /under 8 KiB in total, including the token/);
});
