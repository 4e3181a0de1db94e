// Cancellation and time limits.

import { Code } from "@connectrpc/connect";
import { failure } from "./errors.js";

/** The life of one call or stream. It waits for one thing at a time. */
export class Scope {
  isCancelled: boolean;
  /** Ends the present attempt, also while nobody reads from it. */
  onCancel?: () => void;
  private interrupt?: () => void;

  /** The scope is a member of `open` until it ends. */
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

  /** Starts some work, and waits for it. If that takes too long, `late` gives the result. */
  async wait<T>(work: () => Promise<T>, limitMs: number, late: () => Promise<T>): Promise<T> {
    let timer: ReturnType<typeof setTimeout> | undefined;
    try {
      return await new Promise<T>((resolve, reject) => {
        this.interrupt = () => reject(failure(Code.Canceled, "the call was cancelled, or the client was closed"));
        if (this.isCancelled) return this.interrupt();
        if (limitMs < Infinity) timer = setTimeout(() => resolve(late()), limitMs);
        work().then(resolve, reject);
      });
    } finally {
      clearTimeout(timer);
    }
  }

  sleep(ms: number): Promise<void> {
    const never = () => new Promise<void>(() => {});
    return this.wait(never, ms, () => Promise.resolve());
  }
}
