// Decides whether and where a failed stream resumes. It does no I/O and reads no clock.

import { isMessage, type Message } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { failure, type RazzError } from "./errors.js";
import { ReconcileResponseSchema } from "./gen/api.js";
import type { Backoff } from "./retry.js";

/** A stream's request or response. Only those of a resumable stream have a token. */
type StreamMessage = Message & { resumeToken?: string };

/** The retry state of one stream. It keeps the resume token of `request` up to date. */
export class StreamState {
  isComplete = false;
  /** When the retries end: `patienceMs` after the first error since the last message. */
  deadline = Infinity;
  private canRepeat = true;
  private backoff: Backoff;

  constructor(
    private readonly methodName: string,
    private readonly request: StreamMessage,
    private patienceMs: number,
    private readonly newBackoff: () => Backoff,
  ) {
    this.backoff = newBackoff();
  }

  /** The number of attempts that have failed in a row. */
  get failures(): number {
    return this.backoff.failures;
  }

  /** Records that the reader gets `message`, so that a retry continues after it. */
  onMessage(message: StreamMessage): void {
    this.backoff = this.newBackoff();
    this.deadline = Infinity;
    // A message proves that the address is correct, so keep retrying through an outage of any length.
    if (this.methodName.startsWith("Watch")) this.patienceMs = Infinity;

    const isReconcile = isMessage(message, ReconcileResponseSchema);
    const isProgressUpdate = isReconcile && message.findings.length === 0 && message.currencyTotals.length === 0;
    const canResume = this.request.resumeToken !== undefined;
    if (canResume) {
      if (message.resumeToken) this.request.resumeToken = message.resumeToken;
    } else if (!isProgressUpdate) {
      // Restarting would deliver this message twice, which is acceptable only for progress updates.
      this.canRepeat = false;
    }

    if (isReconcile && message.summary) this.isComplete = true;
  }

  /** Handles a stream that ended with the status OK. Throws a retryable error if it should have continued. */
  onEnd(): void {
    if (["WatchTable", "WatchLog", "Reconcile"].includes(this.methodName)) {
      throw failure(Code.Unavailable, "the stream ended early");
    }
  }

  /** Returns the milliseconds to wait before retrying, or `undefined` to give up. */
  delayAfter(error: RazzError, now: number): number | undefined {
    this.deadline = Math.min(this.deadline, now + this.patienceMs);
    const delayMs = this.canRepeat ? this.backoff.after(error) : undefined;

    // Only these two streams can restart without a token, because each message carries the full state. The feed or an
    // export would deliver everything twice.
    const canStartOver = ["WatchTable", "WatchHand"].includes(this.methodName) && this.request.resumeToken;
    if (error.reason === "RESUME_TOKEN_INVALID" && canStartOver) {
      this.request.resumeToken = "";
      return 0;
    }
    return delayMs;
  }
}
