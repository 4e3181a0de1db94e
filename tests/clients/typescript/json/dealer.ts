// Starts dealers for the tests of JSON calls. RAZZ_DEALER names the program.

import { execFileSync, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { resolve } from "node:path";
import type { Interceptor } from "@connectrpc/connect";

const PROGRAM = resolve(process.env.RAZZ_DEALER ?? "target/debug/razz-dealer");
const POSTGRES_SCRIPT = resolve("tests/postgres");
const CERTIFICATE = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes
  -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -out server.pem -keyout server.key`;

/** The URL of a Postgres superuser, if the tests have a server. */
export const POSTGRES = process.env.RAZZ_TEST_POSTGRES_URL;

export const TLS = ["--tls-certificate=server.pem", "--tls-key=server.key"];
export const TOKENS = "--token-keys=tokens.json";

export type HttpVersion = "1.1" | "2";

export interface Dealer {
  url: string;
  caFile: string;
  /** The token to send, if the dealer has access control. */
  token?: string;
  issueToken(name: string, ...roles: string[]): string;
  /** Ends the process with this signal, and keeps its database. */
  stop(signal: NodeJS.Signals): Promise<void>;
  /** Starts it again after `stop`, by default on a new port. Returns its URL. */
  start(port?: string): Promise<string>;
}

/** Runs `serve` with these options and a new database, until `use` has finished. Without `postgres`, it uses SQLite. */
export async function withDealer(options: string[], use: (dealer: Dealer) => Promise<void>, postgres?: string) {
  const folder = mkdtempSync(`${tmpdir()}/razz-json-`);
  const place = { cwd: folder, env: { PATH: process.env.PATH } };
  const run = (program: string, ...words: string[]) => `${execFileSync(program, words, { ...place, stdio: "pipe" })}`;
  run("openssl", ...CERTIFICATE.split(/\s+/));
  run(PROGRAM, "tokens", "new-key", "tokens.pem", "--jwks=tokens.json");
  function issueToken(name: string, ...roles: string[]) {
    const claims = [`--name=${name}`, ...roles.map((role) => `--role=${role}`)];
    return run(PROGRAM, "tokens", "issue", "--key=tokens.pem", ...claims).trim();
  }

  const database = `json_${randomUUID().replaceAll("-", "")}`;
  const psql = (url: string, sql: string) =>
    run(`${run(POSTGRES_SCRIPT, "programs", folder).trim()}/psql`, url, "-Xc", sql);
  if (postgres) {
    psql(postgres, `CREATE DATABASE ${database} TEMPLATE template0`);
    run(PROGRAM, "keys", "new", "deck.key");
    options = [...options, `--database=${new URL(database, postgres)}`, "--migrate", "--key-file=deck.key"];
  }

  let stop: Dealer["stop"] = async () => {};
  async function start(port = "0") {
    const child = spawn(PROGRAM, ["serve", `--listen=127.0.0.1:${port}`, ...options], place);
    const closed = once(child, "close");
    stop = async (signal) => {
      child.kill(signal);
      await closed;
    };
    const address = await new Promise((found, fail) => {
      let log = "";
      for (const output of [child.stdout, child.stderr]) {
        output.on("data", (text) => {
          log += text;
          const match = log.match(/127\.0\.0\.1:[1-9]\d*(?=\D)/);
          if (match) found(match[0]);
        });
      }
      closed.then(() => fail(new Error(`the dealer did not start:\n${log}`)));
    });
    return `${options.includes(TLS[0]) ? "https" : "http"}://${address}`;
  }

  try {
    const url = await start();
    const token = options.includes(TOKENS) ? issueToken("lobby", "platform", "cashier", "operator") : undefined;
    await use({ url, caFile: `${folder}/server.pem`, token, issueToken, start, stop: (signal) => stop(signal) });
  } finally {
    await stop("SIGKILL");
    if (postgres) psql(postgres, `DROP DATABASE ${database} WITH (FORCE)`);
    rmSync(folder, { recursive: true });
  }
}

/** The options that Node's Connect and gRPC transports share. */
export function transportOptions({ url, caFile, token }: Dealer) {
  const authorize: Interceptor = (next) => (request) => {
    if (token) request.header.set("authorization", `Bearer ${token}`);
    return next(request);
  };
  const nodeOptions = { ca: readFileSync(caFile) };
  return { baseUrl: url, nodeOptions, interceptors: [authorize] };
}
