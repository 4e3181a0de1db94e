// Runs `razz-dealer sandbox` for the duration of a test. Only for Node.

import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { closeSync, fstatSync, openSync, readSync, unlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Client } from "./client.js";
import { errorFields } from "./errors.js";
import { checkFields, checkToken, milliseconds } from "./input.js";
import type { Token } from "./link.js";

const POLL_MS = 10;
/** How long the process has to exit after its stdin closes, and again after SIGTERM. */
const STOP_MS = 5000;
const TAIL_BYTES = 8192;
const INSTALL = "Install a current razz-dealer on the PATH, or set RAZZ_DEALER to its path.";
/** Capture the real timers, because a test may install fake ones later. */
const { setTimeout, clearTimeout } = globalThis;

export interface SandboxOptions {
  /** Arguments for `razz-dealer sandbox`, such as `["--token-keys=tokens.json"]`. */
  args?: string[];
  /** The token that `client` sends. */
  token?: Token;
  /** How many milliseconds to wait for the sandbox to start. Default: 60 seconds. */
  timeoutMs?: number;
}

/** A temporary dealer for tests, with a client. The dealer also stops if this program exits or dies. */
export interface Sandbox {
  readonly address: string;
  readonly verifierKey: string;
  /** The URL of the console, if `args` includes `--console`. */
  readonly consoleUrl?: string;
  readonly client: Client;
  /** Closes the client, and waits until the sandbox has exited. */
  close(): Promise<void>;
  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void>;
}

/** The error for a sandbox that could not be started. */
export class SandboxError extends Error {
  override readonly name = "SandboxError";

  /** Returns the name and the message, for `JSON.stringify`. */
  toJSON(): Record<string, unknown> {
    return errorFields(this);
  }
}

/** Opens an unnamed file for the process's output. A pipe would fill up while a test blocks the event loop. */
function unnamedFile(): number {
  const path = join(tmpdir(), `razz-output-${randomUUID()}`);
  // Append, because on Windows a read briefly moves the position that the process writes at.
  const file = openSync(path, "ax+", 0o600);
  unlinkSync(path);
  return file;
}

function tail(file: number): string {
  const buffer = Buffer.alloc(TAIL_BYTES);
  const start = Math.max(0, fstatSync(file).size - TAIL_BYTES);
  const length = readSync(file, buffer, 0, TAIL_BYTES, start);
  return buffer.toString("utf8", 0, length);
}

type Ready = Pick<Sandbox, "address" | "verifierKey" | "consoleUrl">;

function parseReady(line: string): Ready | undefined {
  try {
    const { address, verifier_key: verifierKey, console: consoleUrl } = JSON.parse(line);
    const isValid = typeof address === "string" && typeof verifierKey === "string";
    return isValid ? { address, verifierKey, consoleUrl } : undefined;
  } catch {
    return undefined;
  }
}

async function launch(args: string[], stdout: number, stderr: number): Promise<ChildProcess> {
  const command = process.env.RAZZ_DEALER || "razz-dealer";
  return new Promise<ChildProcess>((resolve, reject) => {
    const child = spawn(command, ["sandbox", "--until-stdin-closes", ...args], {
      stdio: ["pipe", stdout, stderr],
      // Start a new process group, so that signals also reach the children of a wrapper script.
      detached: true,
    });
    child.once("spawn", () => resolve(child)).on("error", reject);
  }).catch((cause) => {
    throw new SandboxError(`Cannot run ${command}: ${cause.code}. ${INSTALL}`, { cause });
  });
}

async function waitUntilReady(child: ChildProcess, stdout: number, stderr: number, timeoutMs: number): Promise<Ready> {
  const command = child.spawnfile;
  const deadline = performance.now() + timeoutMs;
  const failure = (problem: string) => new SandboxError(`${command} sandbox ${problem}.\n${tail(stderr)}`.trim());

  while (isRunning(child)) {
    const [line, ...rest] = tail(stdout).split("\n");
    const isLineComplete = rest.length > 0;
    if (isLineComplete) {
      const ready = parseReady(line);
      if (!ready) throw failure(`printed ${JSON.stringify(line)} instead of its address`);
      return ready;
    }

    if (performance.now() > deadline) throw failure(`was not ready within the timeout of ${timeoutMs} ms`);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }

  if (tail(stderr).includes("unrecognized subcommand 'sandbox'")) {
    throw new SandboxError(`${command} is too old: it has no sandbox command. ${INSTALL}`);
  }
  throw failure(`exited with status ${child.exitCode ?? child.signalCode} before it was ready`);
}

function isRunning(child: ChildProcess): boolean {
  return child.exitCode === null && child.signalCode === null;
}

/** Ends the process by closing its stdin, after `graceMs` with SIGTERM, and finally with SIGKILL. */
async function stop(child: ChildProcess, graceMs: number): Promise<void> {
  child.stdin?.destroy();
  if (!isRunning(child)) return;

  const send = (signal: NodeJS.Signals) => {
    try {
      // A negative ID stands for the process group.
      if (child.pid) process.kill(-child.pid, signal);
    } catch {
      // The process has just exited, or the system has no process groups.
      child.kill(signal);
    }
  };

  const timers = [setTimeout(send, graceMs, "SIGTERM"), setTimeout(send, graceMs + STOP_MS, "SIGKILL")];
  child.ref();
  await new Promise((resolve) => child.once("exit", resolve));
  for (const timer of timers) clearTimeout(timer);
}

export async function runSandbox(options: SandboxOptions, connect: (address: string) => Client): Promise<Sandbox> {
  checkFields("options", options, ["args", "token", "timeoutMs"]);
  checkToken(options.token);
  const args = options.args ?? [];
  const timeoutMs = milliseconds("timeoutMs", options.timeoutMs ?? 60_000);
  if (!Array.isArray(args)) throw new TypeError("options.args: expected an array of strings");

  const stdout = unnamedFile();
  const stderr = unnamedFile();
  try {
    const child = await launch(args, stdout, stderr);
    try {
      const ready = await waitUntilReady(child, stdout, stderr, timeoutMs);
      const client = connect(`http://${ready.address}`);

      // A forgotten `close` must not keep the test runner alive.
      child.unref();
      const close = () => {
        client.close();
        return stop(child, STOP_MS);
      };
      return { ...ready, client, close, [Symbol.asyncDispose]: close };
    } catch (error) {
      await stop(child, 0);
      throw error;
    }
  } finally {
    for (const file of [stdout, stderr]) closeSync(file);
  }
}
