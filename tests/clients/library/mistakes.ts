// Wrong connections and wrong arguments, with the servers of `endpoints.py`. `test_mistakes.py` does this for Python.

import { deepEqual, doesNotMatch, equal, match, ok } from "node:assert/strict";
import dns from "node:dns";
import { readFileSync } from "node:fs";
import { after, test } from "node:test";
import { inspect } from "node:util";
import * as razz from "razz-dealer";
import * as web from "razz-dealer/web";
import { eventually, failure, rethrow } from "./cases.js";

const path = (name: string) => `${process.env.ENDPOINTS}/${name}`;
const read = (name: string) => readFileSync(path(name));
const addresses: Record<string, string> = JSON.parse(read("addresses.json").toString());
const token = read("shop.token").toString().trim();
const [https, ca] = [`https://${addresses.tls}`, read("ca.pem")];
const identity = (cert: string, key = cert) => ({ ca, cert: read(`${cert}.pem`), key: read(`${key}.key`) });

const clients: razz.Client[] = [];
after(() => {
  for (const client of clients) client.close();
});

function connect(address: unknown, options: object = {}, library: typeof web = razz): razz.Client {
  const client = library.createClient(address as string, { token, timeoutMs: 120_000, onRetry: rethrow, ...options });
  clients.push(client);
  return client;
}

const callAndStream = (client: razz.Client) => [() => client.getServerInfo(), () => client.watchLog().next()];

function checkPrinting(error: Error): void {
  const json = JSON.stringify(error);
  if (error.name !== "TypeError" && error.name !== "RangeError") equal(JSON.parse(json).message, error.message);
  equal(structuredClone(error).message, error.message);
  equal(`${json}${inspect(error, { depth: null })}`.includes(token), false);
}

const ADD_HTTPS = /If the dealer uses TLS, begin the address with https:\/\/.*may be restarting/;
const ADD_CA = /not trusted.*tls: \{ ca: readFileSync/;
const ADD_CERTIFICATE = /client certificate.*tls: \{ ca, cert, key \}/;
const WRONG_PORT = /--listen port, not its console or metrics port/;
const CONNECTIONS: [scheme: string, server: string, remedy: RegExp, tls?: object][] = [
  ["http", "tls", ADD_HTTPS],
  ["https", "plain", /begin the address with http:\/\//],
  ["https", "tls", ADD_CA],
  ["https", "tls", ADD_CA, { ca: read("other-ca.pem") }],
  ["https", "tls", ADD_CA, { caFile: path("ca.pem") }],
  ["https", "renamed", /for another host name/, { ca }],
  ["https", "expired", /has expired or is not yet valid/, { ca }],
  ["https", "mutual", ADD_CERTIFICATE, { ca }],
  ["https", "mutual", ADD_CERTIFICATE, identity("stranger")],
  ["http", "unused", /the dealer is running/],
  ["https", "unused", /the dealer is running/],
  ["http", "console", WRONG_PORT],
  ["https", "tls_console", WRONG_PORT, { ca }],
  ["http", "metrics", WRONG_PORT],
  ["http", "web", WRONG_PORT],
];

for (const [scheme, server, remedy, tls] of CONNECTIONS) {
  test(`a connection error names the remedy: ${scheme}, ${server}, ${Object.keys(tls ?? {})}`, async () => {
    const address = `${scheme}://${addresses[server]}`;
    const calls = callAndStream(connect(address, { tls }));
    for (const call of tls ? calls : [...calls, ...callAndStream(connect(address, {}, web))]) {
      const error = await failure(call());
      const cause = error.cause as { code: razz.Code; rawMessage: string };
      match(error.message, remedy);
      deepEqual([error.code, error.reason], [cause.code, undefined]);
      ok(error.message.endsWith(`. Cause: ${cause.rawMessage.trim()}`));
      checkPrinting(error);
    }
  });
}

test("a dealer without gRPC-Web is explained", async () => {
  match((await failure(connect(addresses.plain, {}, web).getServerInfo())).message, /--grpc-web-origin/);
});

test("an unknown host is explained", async (t) => {
  const error = Object.assign(new Error("getaddrinfo ENOTFOUND"), { code: "ENOTFOUND" });
  const lookup = (...rest: unknown[]) => setImmediate(rest.at(-1) as (error: Error) => void, error);
  t.mock.method(dns, "lookup", lookup);
  const address = addresses.unused.replace("127.0.0.1", "localhost");
  match((await failure(connect(address).getServerInfo())).message, /could not be resolved/);
});

test("a silent server is not blamed on TLS", async () => {
  for (const call of callAndStream(connect(addresses.silent, { timeoutMs: 100, silenceMs: 100 }))) {
    match((await failure(call())).message, /: no dealer has responded yet/);
  }
});

test("a late last attempt keeps the remedy", async (t) => {
  const client = connect(addresses.unused.replace("127.0.0.1", "localhost"));
  await failure(client.getServerInfo());
  t.mock.method(dns, "lookup", () => {});
  const error = await failure(client.getServerInfo({}, { timeoutMs: 50 }));
  equal(error.code, razz.Code.DeadlineExceeded);
  match(error.message, /An earlier attempt failed: .*the dealer is running/);
});

test("a dealer that stops is not blamed on TLS", async () => {
  const sandbox = await razz.startSandbox();
  const client = connect(sandbox.address, { token: undefined });
  const stream = client.watchLog();
  await stream.next();
  await sandbox.close();
  await eventually("the end of the stream", () => stream.next().then(() => false, isEnd(/./)));
  await eventually("a refusal", () => client.getServerInfo().then(() => false, isEnd(/the dealer is running/)));

  function isEnd(expected: RegExp): (error: Error) => boolean {
    return ({ message }) => {
      doesNotMatch(message, /TLS/);
      return expected.test(message);
    };
  }
});

const call = (options: object, address: unknown = addresses.plain) => connect(address, options).getServerInfo();
const cut = (request: object, options?: object) => {
  const defaults = { tableId: crypto.randomUUID(), playerId: "ann", receipts: path("receipts") };
  return connect(addresses.plain).cutDecks({ ...defaults, ...request }, options);
};
const ARGUMENTS: [mistake: () => unknown, advice: RegExp][] = [
  [() => call({}, { address: https, token }), /address: expected a string.*second argument/],
  [() => call({}, 1n), /address: expected a string/],
  [() => call({}, []), /list of addresses is empty/],
  [() => call({}, [addresses.plain, "nowhere"]), /address must be HOST:PORT/],
  [() => call({}, token), /address must be HOST:PORT/],
  [() => call({}, `https://shop:${token}@127.0.0.1:65536`), /address must be HOST:PORT/],
  [() => connect(`https://shop:${token}@${addresses.tls}`, {}, web), /no user or password/],
  [() => razz.createClient(https, token as never), /options: expected an object with any of token/],
  [() => call({ tls: path("ca.pem") }, https), /options.tls: .*got String.*readFileSync/],
  [() => call({ tls: ca }, https), /options.tls: expected \{ ca, cert, key \}/],
  [() => call({ tls: true }), /https:\/\/ is enough/],
  [() => call({ tls: { ca: path("ca.pem") } }, https), /tls.ca: .*not a path.*readFileSync/],
  [() => call({ tls: { ca: [new URL(`file://${path("ca.pem")}`)] } }, https), /tls.ca: .*not a path/],
  [() => call({ tls: { ca, cert: path("client.pem"), key: path("client.key") } }, https), /not paths/],
  [() => call({ tls: identity("client", "stranger") }, https), /a key that matches the certificate/],
  [() => call({ token: Buffer.from(token) }), /options.token: expected a string.*"utf8"/],
  [() => call({ token: Promise.resolve(token) }), /options.token: .*Await it/],
  [() => call({ token: () => Buffer.from(token) }), /token function: expected a string/],
  [() => call({ token: async () => ({ token }) }), /token function: expected a string, got Object/],
  [() => call({ token: () => {} }), /token function: expected a string, got Undefined/],
  [() => call({ token: `Bearer ${token}` }), /without 'Bearer'/],
  [() => call({ token: "" }), /token is empty/],
  [() => call({ timeoutMs: "5s" }), /timeoutMs: expected a number of milliseconds/],
  [() => call({ silenceMs: token }), /silenceMs: expected a number of milliseconds/],
  [() => call({ onRetry: console }), /onRetry: expected a function/],
  [() => connect(https).getServerInfo({}, 5000 as never), /an object with any of timeoutMs, signal/],
  [() => connect(https).watchLog({}, { signal: new AbortController() as never }), /controller.signal/],
  [() => cut({ receipts: new URL(`file://${path("receipts")}`) }), /the path of a file as a string, got URL/],
  [() => cut({}, { onReceipt: [] }), /onReceipt: expected a function/],
  [() => cut({}, { onMiss: "log" }), /onMiss: expected a function/],
  [() => cut({}, { signal: new AbortController() }), /controller.signal/],
  [() => razz.startSandbox(["--log=info"] as never), /an object with any of args/],
  [() => razz.startSandbox({ token: Buffer.from(token) as never }), /options.token: expected a string/],
  [() => razz.startSandbox({ timeoutMs: true as never }), /timeoutMs: expected a number of milliseconds/],
];

for (const [index, [mistake, advice]] of ARGUMENTS.entries()) {
  test(`wrong argument ${index} says what is right: ${advice.source}`, async () => {
    const error = await (async () => mistake())().catch((error) => error);
    ok(error instanceof TypeError, `got ${error}`);
    match(error.message, advice);
    checkPrinting(error);
  });
}

const VARIANTS: [name: string, options: object, address?: unknown][] = [
  ["a URL", {}, new URL(`http://${addresses.plain}`)],
  ["an address from a file", {}, `${addresses.plain}\n`],
  ["a token from a file", { token: `\ufeff${token}\r\n` }],
  ["numbers from the environment", { timeoutMs: "120000", silenceMs: "120000" }],
  ["a bigint", { timeoutMs: 120_000n }],
  ["unset options", { token: null, tls: { ca, cert: null }, timeoutMs: null, onRetry: false }, https],
  ["a list of CAs", { token: null, tls: { ca: ["", ca.toString()] } }, https],
  ["other options of Node", { token: null, tls: { ca, servername: "dealer.example" } }, `https://${addresses.renamed}`],
  ["a client certificate", { token: null, tls: identity("client") }, `https://${addresses.mutual}`],
];

for (const [name, options, address] of VARIANTS) {
  test(`a call works with ${name}`, async () => ok((await call(options, address)).version));
}

test("a failed start of a sandbox can be printed", async () => {
  const error = await razz.startSandbox({ args: ["--tls-key=none"] }).catch((error) => error);
  ok(error instanceof razz.SandboxError);
  checkPrinting(error);
});
