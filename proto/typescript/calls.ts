// Runs calls, lists and streams. `client.ts` adds the typed methods.

import type { DescMessage, DescMethodStreaming, DescMethodUnary, Message } from "@bufbuild/protobuf";
import { getOption, isMessage } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { createAsyncIterable } from "@connectrpc/connect/protocol";
import type { Endpoints } from "./endpoints.js";
import { failure, RazzError } from "./errors.js";
import { methods } from "./gen/api.js";
import { FieldBehavior, field_behavior } from "./gen/google/api/field_behavior_pb.js";
import { checkHeaderSource, type HeaderSource, readHeaders } from "./headers.js";
import { milliseconds } from "./input.js";
import { Link, type Token } from "./link.js";
import { Omissions } from "./pages.js";
import { Backoff } from "./retry.js";
import { CHECK_MS } from "./room.js";
import { Routes } from "./routing.js";
import { Scope } from "./scope.js";
import { StreamState } from "./stream-state.js";
import { Withdrawal } from "./withdrawal.js";

export interface ClientOptions {
  /** A token, or a function that returns one. The function is called again if the dealer rejects its token. */
  token?: Token;
  /** The time limit for each call in milliseconds, including retries. Default: 30 seconds. */
  timeoutMs?: number;
  /** A stream resumes on a new connection after this many milliseconds without a message. Default: 45 seconds. */
  silenceMs?: number;
  /** Called with the error before each retry. Throw from it to abort the call. */
  onRetry?: (error: RazzError) => void;
  /** Headers to add, or a function that returns them. It runs before each attempt, in the caller's context. */
  headers?: HeaderSource;
}

export interface CallOptions {
  /** The time limit for this call in milliseconds. Overrides the client's `timeoutMs`. */
  timeoutMs?: number;
  /** Abort this signal to cancel the call, which then fails with the code `Canceled`. */
  signal?: AbortSignal;
}

/** Any message, with the optional fields that the library uses. */
type Fields = Message & { requestId?: string; resumeToken?: string; pageToken?: string; nextPageToken?: string };

/** Returns whether a message requires a `requestId`. An optional one, as in `ListTransfers`, is a filter. */
function hasIdempotencyKey(schema: DescMessage): boolean {
  const field = schema.field.requestId;
  return field !== undefined && getOption(field, field_behavior).includes(FieldBehavior.REQUIRED);
}

/** Returns a command's `requestId`, generating one if it is empty. `GetEvidence` has it in a nested message. */
function identify(schema: DescMessage, request: Fields): string | undefined {
  if (hasIdempotencyKey(schema)) {
    if (request.requestId === "") request.requestId = randomId();
    return request.requestId;
  }

  let nestedId: string | undefined;
  for (const field of schema.fields) {
    const value: unknown = Reflect.get(request, field.localName);
    if (!field.message || !isMessage(value)) continue;
    const id = identify(field.message, value);
    nestedId ??= id;
  }
  return nestedId;
}

function randomId(): string {
  // Avoid `crypto.randomUUID`, which is missing on pages served without HTTPS.
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}

/** Holds back an export's last chunk until the status arrives. Resuming after that chunk would hide a `DataLoss`. */
async function* heldBack(parts: AsyncIterable<Fields>): AsyncGenerator<Fields> {
  let held: Fields[] = [];
  try {
    for await (const part of parts) {
      yield* held;
      held = [part];
    }
  } catch (error) {
    // After a network error, the resumed stream sends the held chunk again.
    const isFromDealer = error instanceof RazzError && error.reason;
    if (isFromDealer) yield* held;
    throw error;
  }
  yield* held;
}

/** Runs calls, lists and streams with retries. Its methods modify the requests passed to them. */
export class Caller {
  private readonly link: Link;
  private readonly timeoutMs: number;
  private readonly silenceMs: number;
  private readonly scopes = new Set<Scope>();
  private readonly routes = new Routes();
  private isClosed = false;

  constructor(
    endpoints: Endpoints,
    private readonly options: ClientOptions,
  ) {
    checkHeaderSource(options.headers);

    this.link = new Link(endpoints, options.token);
    this.timeoutMs = milliseconds("timeoutMs", options.timeoutMs ?? 30_000);
    this.silenceMs = milliseconds("silenceMs", options.silenceMs ?? 45_000);
  }

  close(): void {
    this.isClosed = true;
    for (const scope of this.scopes) scope.cancel();
    this.link.close();
  }

  /** Sends a unary call with retries. */
  async call(method: DescMethodUnary, request: Fields, options: CallOptions = {}): Promise<Fields> {
    const deadline = performance.now() + this.limitMs(options);
    const requestId = identify(method.input, request);
    const backoff = this.backoff();
    const scope = this.scope(options);
    const withdrawal = Withdrawal.of(request);
    const send = (called: DescMethodUnary, sent: Fields) => this.send(called, sent, backoff.failures, scope, deadline);
    let mayHaveRun = false;

    try {
      for (;;) {
        try {
          if (withdrawal) await withdrawal.prepare((read) => send(methods.getWallet, read));
          return await send(method, request);
        } catch (error) {
          if (!(error instanceof RazzError)) throw error;
          error.requestId = requestId;
          if ([undefined, "OUTCOME_UNKNOWN", "INTERNAL"].includes(error.reason)) mayHaveRun = true;

          const resendMs = withdrawal?.resendAfter(error);
          const leftMs = deadline - performance.now();
          if (resendMs === undefined) {
            await this.pause(error, backoff.after(error), deadline, scope);
          } else if (leftMs > 0) {
            await scope.sleep(Math.min(resendMs, leftMs / 2));
          } else {
            // As after any timeout, the caller must retry to learn the outcome.
            mayHaveRun = true;
            throw failure(Code.DeadlineExceeded, "other transfers kept changing the wallet");
          }
        }
      }
    } catch (error) {
      // The final error tells the caller how to retry safely.
      if (error instanceof RazzError && requestId) {
        error.requestId = requestId;
        error.outcomeUnknown = mayHaveRun;
      }
      throw error;
    } finally {
      scope.end();
    }
  }

  /** Yields the items in the field `list` of every page, and then throws if the dealer left anything out. */
  async *items(method: DescMethodUnary, list: string, request: Fields, options?: CallOptions): AsyncGenerator<unknown> {
    const omissions = new Omissions();

    // Continue until there is no page token, because an empty page is not necessarily the last.
    do {
      const page = await this.call(method, request, options);
      request.pageToken = page.nextPageToken;
      omissions.onPage(page);
      yield* Reflect.get(page, list);
    } while (request.pageToken);

    omissions.requireNone();
  }

  /** Yields a stream's messages, and reopens the stream after each error that allows a retry. */
  async *stream(method: DescMethodStreaming, request: Fields, options: CallOptions = {}): AsyncGenerator<Fields> {
    const state = new StreamState(method.name, request, this.limitMs(options), () => this.backoff());
    const scope = this.scope(options);

    try {
      for (;;) {
        try {
          let messages = this.read(method, request, state.failures, scope);
          if (method.name === "ExportHands") messages = heldBack(messages);

          for await (const message of messages) {
            state.onMessage(message);
            yield message;
            if (state.isComplete) return;
          }
          state.onEnd();
          return;
        } catch (error) {
          if (!(error instanceof RazzError)) throw error;
          const delayMs = state.delayAfter(error, performance.now());
          await this.pause(error, delayMs, state.deadline, scope);
        }
      }
    } finally {
      scope.end();
    }
  }

  /** Waits before a failed stream is reopened, with the same cancellation and `onRetry` handling as a retry. */
  pauseBetween(error: RazzError, delayMs: number | undefined, options: CallOptions): Promise<void> {
    const scope = this.scope(options);
    return this.pause(error, delayMs, Infinity, scope).finally(() => scope.end());
  }

  /** Sends a unary call once, without retrying. */
  private async send(
    method: DescMethodUnary,
    request: Fields,
    failures: number,
    scope: Scope,
    deadline: number,
  ): Promise<Fields> {
    // Pass at least 1 ms, because the transport treats 0 as no deadline.
    const leftMs = () => Math.max(1, Math.ceil(deadline - performance.now()));
    const late = () => Promise.reject(failure(Code.DeadlineExceeded, "the answer did not come in time"));
    const added = readHeaders(this.options.headers);
    const attempt = await this.link.attempt(this.routes.tableOf(request), failures, scope, leftMs());
    const { transport, headers, signal, checkRoom, onResponse, fail, end } = attempt;

    try {
      const metadata = { ...added, ...headers };
      if (checkRoom) await checkRoom(metadata, leftMs());

      const ask = () => transport.unary(method, signal, leftMs(), metadata, request);
      const { message } = await scope.wait(ask, leftMs(), late);
      onResponse();
      this.routes.learn(message);
      return message;
    } catch (error) {
      throw fail(error);
    } finally {
      end();
    }
  }

  /** Opens the stream once and yields its messages. Time spent in the reader does not count as silence. */
  private async *read(
    method: DescMethodStreaming,
    request: Fields,
    failures: number,
    scope: Scope,
  ): AsyncGenerator<Fields> {
    // Only resumable streams have a heartbeat, so the silence limit applies only to them.
    const limitMs = request.resumeToken === undefined ? Infinity : this.silenceMs;
    const late = () => Promise.reject(failure(Code.Unavailable, `the stream was silent for ${limitMs} ms`));
    const added = readHeaders(this.options.headers);
    const attempt = await this.link.attempt(this.routes.tableOf(request), failures, scope, this.timeoutMs);
    const { transport, headers, signal, checkRoom, onResponse, fail, end } = attempt;

    try {
      const metadata = { ...added, ...headers };
      if (checkRoom) await checkRoom(metadata, CHECK_MS);

      const open = () => transport.stream(method, signal, undefined, metadata, createAsyncIterable([request]));
      const response = await scope.wait(open, limitMs, late);
      const messages = response.message[Symbol.asyncIterator]();

      for (;;) {
        const next = await scope.wait(() => messages.next(), limitMs, late);
        if (next.done) return;
        onResponse();
        this.routes.learn(next.value);
        yield next.value;
      }
    } catch (error) {
      throw fail(error);
    } finally {
      end();
    }
  }

  /** Waits `delayMs` before a retry, or throws `error` if the call cannot be retried. */
  private async pause(error: RazzError, delayMs: number | undefined, deadline: number, scope: Scope): Promise<void> {
    const canRetry = delayMs !== undefined && performance.now() + delayMs < deadline;
    if (scope.isCancelled || !canRetry) throw error;

    if (this.options.onRetry) this.options.onRetry(error);
    await scope.sleep(delayMs);
  }

  private limitMs({ timeoutMs }: CallOptions): number {
    return milliseconds("timeoutMs", timeoutMs ?? this.timeoutMs);
  }

  private backoff(): Backoff {
    return new Backoff(typeof this.options.token === "function");
  }

  private scope({ signal }: CallOptions): Scope {
    return new Scope(this.scopes, this.isClosed ? AbortSignal.abort() : signal);
  }
}
