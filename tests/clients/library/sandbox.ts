// The sandbox helper, with the real command and with shell scripts that misbehave in its place.

import { deepEqual, equal, match, rejects, throws } from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { type TestContext, test } from "node:test";
import { startSandbox } from "razz-dealer";
import { eventually } from "./cases.js";

const { RAZZ_DEALER, PATH } = process.env;
const timeout = 120_000;
const REAL = `"${RAZZ_DEALER}" "$@" && echo >"$0.exited"`;

/** Puts a script into RAZZ_DEALER, and checks after the test that its process is gone. Returns its folder. */
function command(t: TestContext, script: string | null): string {
  const folder = mkdtempSync(`${tmpdir()}/razz-test-`);
  const path = `${folder}/razz-dealer`;
  if (script) writeFileSync(path, `#!/bin/sh\necho $$ >"$0.pid"\n${script}\n`, { mode: 0o700 });
  process.env.RAZZ_DEALER = path;
  t.after(() => {
    Object.assign(process.env, { RAZZ_DEALER, PATH });
    // A script that times out may be stopped before its first line.
    const pid = existsSync(`${path}.pid`) && Number(readFileSync(`${path}.pid`, "utf8"));
    rmSync(folder, { recursive: true });
    if (pid) throws(() => process.kill(pid, 0), { code: "ESRCH" });
  });
  return folder;
}

for (const [script, expected] of JSON.parse(readFileSync(new URL("failed_starts.json", import.meta.url), "utf8"))) {
  test(`a failed start is explained: ${script}`, async (t) => {
    command(t, script);
    const timeoutMs = expected.includes("timeout") ? 50 : timeout;
    await rejects(startSandbox({ timeoutMs }), { name: "SandboxError", message: new RegExp(expected) });
  });
}

test("much output does not stall the sandbox while the event loop is blocked", async (t) => {
  const waitFor = (file: string) => `until [ -e "${file}" ]; do sleep 0.02; done`;
  const [ready, noise] = [`echo '{"address": "127.0.0.1:0", "verifier_key": "key"}'`, "yes | head -n 500000"];
  const cwd = command(t, `${ready}; ${waitFor("$0.go")}; ${noise}; ${noise} >&2; touch "$0.done"; cat`);
  const { verifierKey, close } = await startSandbox();
  execFileSync("sh", ["-c", `touch razz-dealer.go; ${waitFor("razz-dealer.done")}`], { cwd, timeout });
  equal(verifierKey, "key");
  await Promise.all([close(), close()]);
});

test("the command on the PATH takes options, and leaves nothing behind", async (t) => {
  const cwd = command(t, REAL);
  const tokens = (...args: string[]) => execFileSync(String(RAZZ_DEALER), ["tokens", ...args], { cwd }).toString();
  tokens("new-key", "key.pem", "--jwks=keys.json");
  const token = tokens("issue", "--key=key.pem", "--name=shop", "--role=platform");
  Object.assign(process.env, { RAZZ_DEALER: "", PATH: `${cwd}:${PATH}` });
  const args = [`--token-keys=${cwd}/keys.json`, "--console=127.0.0.1:0"];
  const { client, consoleUrl, close } = await startSandbox({ args, token });
  equal((await client.getServerInfo()).callerName, "shop");
  match(String(consoleUrl), /^http:..127/);
  await close();
  equal(existsSync(`${cwd}/razz-dealer.exited`), true);
});

test("`using` closes a client, and `await using` a sandbox", async (t) => {
  const folder = command(t, REAL);
  {
    await using sandbox = await startSandbox();
    {
      using client = sandbox.client;
      await client.getServerInfo();
    }
    await rejects(sandbox.client.getServerInfo(), /closed/);
  }
  equal(existsSync(`${folder}/razz-dealer.exited`), true);
});

test("a program that forgets to close exits, and its sandbox stops", async (t) => {
  // An orphan keeps its process id until init reaps it, which some containers never do.
  const folder = command(t, `rm "$0.pid"; ${REAL}`);
  const program = 'require("razz-dealer").startSandbox().then(({ address }) => console.log(typeof address))';
  const { status, stdout } = spawnSync("node", ["-e", program], { cwd: new URL(".", import.meta.url), timeout });
  deepEqual([status, stdout.toString()], [0, "string\n"]);
  await eventually("the exit", () => existsSync(`${folder}/razz-dealer.exited`));
});
