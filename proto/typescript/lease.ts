// Keeps the platform's lease, following docs/api/tables.md#when-your-platform-is-down.

import { create } from "@bufbuild/protobuf";
import type { Caller } from "./calls.js";
import { methods } from "./gen/api.js";

const INTERVAL_MS = 1000;
/** A renewal lasts 3 seconds. If a dealer hangs, this leaves time to renew through another one. */
const RENEWAL_TIMEOUT_MS = 1500;

export class LeaseKeeper {
  private timer?: ReturnType<typeof setTimeout>;
  private isStopped = false;

  constructor(private readonly caller: Caller) {}

  async start(): Promise<void> {
    await this.renew();
    if (!this.timer) this.schedule(INTERVAL_MS);
  }

  stop(): void {
    this.isStopped = true;
    clearTimeout(this.timer);
  }

  private renew(timeoutMs?: number): Promise<unknown> {
    return this.caller.call(methods.renewLease, create(methods.renewLease.input), { timeoutMs });
  }

  private schedule(delayMs: number): void {
    if (this.isStopped) return;

    this.timer = setTimeout(async () => {
      const began = performance.now();
      try {
        await this.renew(RENEWAL_TIMEOUT_MS);
      } catch (error) {
        // Nobody awaits this renewal, and the next one may succeed.
        if (!this.isStopped) console.warn(`razz-dealer: the lease was not renewed: ${error}`);
      }
      this.schedule(Math.max(0, began + INTERVAL_MS - performance.now()));
    }, delayMs);
  }
}
