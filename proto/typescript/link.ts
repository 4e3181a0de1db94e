// Manages the connections and the token that calls use.

import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import { failure, RazzError } from "./errors.js";
import { typeOf, wrong, wrongToken } from "./input.js";
import type { Remedies } from "./remedies.js";
import type { Scope } from "./scope.js";

/** The dealer's limit on concurrent streams per connection. */
const CALLS_PER_CONNECTION = 100;

export type Token = string | (() => string | Promise<string>);
export type Connect = () => { transport: Transport; close?: () => void };
type Metadata = Record<string, string>;
type Connection = ReturnType<Connect> & { calls: number; isRetired: boolean };

interface Attempt {
  transport: Transport;
  headers: Metadata;
  signal: AbortSignal;
  /** Converts `cause` to a `RazzError`, and stops using the connection or token if it is to blame. */
  fail(cause: unknown): RazzError;
  end(): void;
}

/** Returns the URL for an address. Its errors leave out the address, because a token may be passed in its place. */
export function baseUrl(address: unknown): string {
  const form = "HOST:PORT or https://HOST:PORT";
  // Any object with a suitable `toString` works, such as a URL.
  const text = String(address).trim();
  try {
    if (/^([\w.-]+|\[[\w:.]+\]):\d+\/?$/.test(text)) return new URL(`http://${text}`).href;
    if (/^https?:\/\//.test(text)) return new URL(text).href;
  } catch {
    // The URL is invalid, which is reported below.
  }

  if (["String", "URL"].includes(typeOf(address))) {
    throw new TypeError(`the address must be ${form}, such as 127.0.0.1:50051`);
  }
  throw wrong("address", `a string with ${form}`, address, "Options are the second argument");
}

async function authorize(source?: Token): Promise<Metadata> {
  if (source === undefined || source === null) return {};

  const given = typeof source === "function" ? await source() : source;
  if (typeOf(given) !== "String") throw wrongToken("the result of the token function", "a string", given);

  const token = given.trim();
  if (!token) throw new TypeError("the token is empty. To call without one, leave out the option");
  if (token.includes("\0")) throw new TypeError("the token seems to come from a file in UTF-16: save it as UTF-8");
  if (!/^[!-~]+$/.test(token)) throw new TypeError("the token must be one word of ASCII characters, without 'Bearer'");
  return { authorization: `Bearer ${token}` };
}

export class Link {
  private readonly connections = new Set<Connection>();
  /** The token's header, cached as a promise so that concurrent calls share one token fetch. */
  private headers?: Promise<Metadata>;

  constructor(
    private readonly connect: Connect,
    private readonly remedies: Remedies,
    private readonly token?: Token,
  ) {}

  /** Acquires a connection and a token for one attempt of a call. */
  async attempt(scope: Scope, limitMs: number): Promise<Attempt> {
    let pending: Promise<Metadata> | undefined;
    const forgetToken = () => {
      if (this.headers === pending) this.headers = undefined;
    };
    const getToken = () => {
      pending = this.headers ??= authorize(this.token);
      pending.catch(forgetToken);
      return pending;
    };
    const headers = await scope.wait(getToken, limitMs, async () => {
      forgetToken();
      throw failure(Code.DeadlineExceeded, "the token did not come in time");
    });

    const connection = this.acquire();
    const controller = new AbortController();
    const fail = (cause: unknown) => {
      const error = cause instanceof RazzError ? cause : new RazzError(ConnectError.from(cause));
      if (error.code === Code.Unauthenticated) forgetToken();
      const isFull = error.reason === "OVERLOADED" && error.retryAfterMs === undefined;
      if (isFull || !(error.reason || scope.isCancelled)) connection.isRetired = true;
      return scope.isCancelled ? error : this.remedies.explain(error);
    };

    const end = () => {
      if (controller.signal.aborted) return;
      controller.abort();
      connection.calls -= 1;
      if (connection.isRetired && connection.calls === 0 && this.connections.delete(connection)) connection.close?.();
    };

    scope.onCancel = end;
    return { transport: connection.transport, headers, signal: controller.signal, fail, end };
  }

  close(): void {
    for (const connection of this.connections) connection.close?.();
    this.connections.clear();
  }

  private acquire(): Connection {
    const usable = [...this.connections].find(({ isRetired, calls }) => !isRetired && calls < CALLS_PER_CONNECTION);
    const connection = usable ?? { ...this.connect(), calls: 0, isRetired: false };
    this.connections.add(connection);
    connection.calls += 1;
    return connection;
  }
}
