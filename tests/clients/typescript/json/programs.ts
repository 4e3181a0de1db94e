// Runs the programs that a test needs beside the dealer.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

/** Waits for a condition, until the test's timeout. */
export async function waitUntil({ signal }: TestContext, condition: () => unknown) {
  while (!condition()) await sleep(10, undefined, { signal });
}

/** Starts a program, and collects what it prints. It ends with the test at the latest. */
export function startProgram(t: TestContext, program: string, words: string[], env = {}) {
  const child = spawn(program, words, { env: { PATH: process.env.PATH, HOME: process.env.HOME, ...env } });
  const running = { output: "", errors: "", exitCode: once(child, "close").then(([code]) => code) };
  child.stdout.on("data", (text) => {
    running.output += text;
  });
  child.stderr.on("data", (text) => {
    running.errors += text;
  });
  t.after(async () => {
    child.kill();
    if ((await running.exitCode) !== 0 && running.errors) t.diagnostic(`${program}: ${running.errors}`);
  });
  return running;
}

/** nginx takes no port 0. */
async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return port;
}

/** Starts nginx with a plain `proxy_pass`. */
export async function startNginx(t: TestContext, upstream: string) {
  const folder = mkdtempSync(`${tmpdir()}/razz-nginx-`);
  const address = `127.0.0.1:${await freePort()}`;
  const paths = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((it) => `${it}_temp_path ${it};`).join(" ");
  writeFileSync(
    `${folder}/nginx.conf`,
    `daemon off; master_process off; pid pid; error_log errors; events {}
    http { access_log requests; ${paths} server { listen ${address}; location / { proxy_pass ${upstream}; } } }`,
  );
  startProgram(t, "nginx", ["-p", folder, "-c", "nginx.conf"]);
  t.after(() => rmSync(folder, { recursive: true }));
  // It writes this file once it listens.
  await waitUntil(t, () => existsSync(`${folder}/pid`));
  return { url: `http://${address}`, accessLog: () => readFileSync(`${folder}/requests`, "utf8") };
}
