// Cancellation and time limits.

import { Code } from "@connectrpc/connect";
import { failure } from "./errors.js";

/** The cancellation scope of one call or stream. It supports only one `wait` at a time. */
export class Scope {
  isCancelled: boolean;
  /** Aborts the current attempt, even while nothing is reading from it. */
  onCancel?: () => void;
  /** Rejects the current `wait`. */
  private interrupt?: () => void;

  /** Adds the new scope to `open`, where it stays until it ends. */
  constructor(
    private readonly open: Set<Scope>,
    private readonly signal?: AbortSignal,
  ) {
    this.isCancelled = signal?.aborted ?? false;
    signal?.addEventListener("abort", this.cancel);
    open.add(this);
  }

  readonly cancel = (): void => {
    this.isCancelled = true;
    this.interrupt?.();
    this.onCancel?.();
    this.end();
  };

  end(): void {
    this.signal?.removeEventListener("abort", this.cancel);
    this.open.delete(this);
  }

  /** Calls `work` and awaits its result. After `limitMs`, settles with the result of `late` instead. */
  async wait<T>(work: () => Promise<T>, limitMs: number, late: () => Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        this.interrupt = () => reject(failure(Code.Canceled, "the call was cancelled, or the client was closed"));
        if (this.isCancelled) {
          this.interrupt();
          return;
        }

        if (limitMs < Infinity) timer = setTimeout(() => resolve(late()), limitMs);
        work().then(resolve, reject);
      });
    } finally {
      clearTimeout(timer);
    }
  }

  /** Waits for `ms`, but rejects as soon as the scope is cancelled. */
  sleep(ms: number): Promise<void> {
    const never = () => new Promise<void>(() => {});
    return this.wait(never, ms, () => Promise.resolve());
  }
}
