// Processes and folders that end with their test.

import assert from "node:assert/strict";
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test as nodeTest } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

/** Only a test that fails waits this long. */
export const PATIENCE_MS = Number(process.env.RAZZ_PATIENCE_MS ?? 60_000);
const PROGRAM = resolve(process.env.RAZZ_DEALER ?? assert.fail("start the tests with tests/console/run"));

const endings: (() => unknown)[] = [];

/** Runs at the end of the current test, the newest first. If it throws, the test fails. */
export function defer(ending: () => unknown): void {
  endings.unshift(ending);
}

/** Fails a step that hangs, for example on a stream or a process that never ends. */
function inTime(what: string, step: () => unknown): Promise<unknown> {
  return new Promise((done, fail) => {
    const timer = setTimeout(() => fail(new Error(`"${what}" does not end`)), 8 * PATIENCE_MS);
    Promise.resolve().then(step).finally(() => clearTimeout(timer)).then(done, fail);
  });
}

export function test(name: string, body: () => Promise<void>): void {
  nodeTest(name, async () => {
    const errors: unknown[] = [];
    const attempt = (step: () => unknown) => inTime(name, step).catch((error) => errors.push(error));
    await attempt(body);
    for (const ending of endings.splice(0)) await attempt(ending);
    for (const error of errors.slice(1)) console.error(error);
    if (errors.length > 0) throw errors[0];
  });
}

/** Repeats a check until it passes. */
export async function eventually<T>(check: () => T | Promise<T>): Promise<T> {
  const deadline = performance.now() + PATIENCE_MS;
  for (let pause = 10; ; pause = Math.min(pause * 2, 200)) {
    try {
      return await check();
    } catch (error) {
      if (performance.now() > deadline) throw error;
    }
    await sleep(pause);
  }
}

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "razz-console-"));
  defer(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** The output of a command of the program. */
export function run(folder: string, ...words: string[]): string {
  const options = { cwd: folder, env: {}, timeout: PATIENCE_MS };
  return execFileSync(PROGRAM, words, { ...options, encoding: "utf8", stdio: "pipe" }).trim();
}

/** A command of the program that keeps running. */
export class Server {
  output = "";
  private readonly child: ChildProcess;
  private readonly closed: Promise<unknown[]>;

  constructor(folder: string, ...words: string[]) {
    this.child = spawn(PROGRAM, words, { cwd: folder, env: { TMPDIR: folder, TZ: "UTC" } });
    this.closed = once(this.child, "close");
    for (const pipe of [this.child.stdout, this.child.stderr]) {
      pipe?.on("data", (text) => {
        this.output += text;
      });
    }
    defer(async () => {
      await this.stop();
      assert.doesNotMatch(this.output, /panicked|eyJ[\w-]+\.eyJ/, "a panic or a token is in the log");
    });
  }

  /** Waits for a pattern in the output, and gives its first group. */
  prints(pattern: RegExp): Promise<string> {
    return eventually(() => pattern.exec(this.output)?.[1] ?? assert.fail(`no ${pattern} in: ${this.output}`));
  }

  async consoleUrl(): Promise<string> {
    return this.prints(/(http:\/\/127\.0\.0\.1:\d+)\D/);
  }

  /** Gives the exit code. */
  async stop(signal: NodeJS.Signals = "SIGKILL"): Promise<unknown> {
    this.child.kill(signal);
    return (await this.closed)[0];
  }
}
