// Decides which errors to retry and when, following docs/api/libraries.md#errors-and-retries.

import { Code } from "@connectrpc/connect";
import type { RazzError } from "./errors.js";

const FIRST_DELAY_MS = 50;
export const MAX_DELAY_MS = 2000;
export const TRANSIENT = [Code.Unavailable, Code.DeadlineExceeded, Code.ResourceExhausted];

/** Exponential backoff for one series of consecutive failures. */
export class Backoff {
  failures = 0;
  private hasRenewed = false;
  private delayMs = FIRST_DELAY_MS;

  constructor(private readonly canRenewToken: boolean) {}

  /** Returns the milliseconds to wait before retrying, or `undefined` to give up. */
  after(error: RazzError): number | undefined {
    if (error.code === Code.Unauthenticated) {
      // Renew the token only once: if the new one is rejected too, a third will not help.
      const shouldRenew = this.canRenewToken && !this.hasRenewed;
      this.hasRenewed = true;
      return shouldRenew ? 0 : undefined;
    }
    this.hasRenewed = false;

    // An error without a reason comes from the network or a proxy, and is always retried.
    if (error.reason && !TRANSIENT.includes(error.code)) return undefined;

    this.failures += 1;
    const delayMs = this.delayMs;
    this.delayMs = Math.min(delayMs * 2, MAX_DELAY_MS);
    // Add jitter, so that clients do not all retry together after a dealer restarts.
    return Math.max(delayMs, error.retryAfterMs ?? 0) * (1 + Math.random() / 4);
  }
}
