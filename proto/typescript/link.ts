// Manages the connections and the token that calls use.

import { Code, ConnectError, type Transport } from "@connectrpc/connect";
import type { Endpoint, Endpoints } from "./endpoints.js";
import { failure, RazzError } from "./errors.js";
import { methods } from "./gen/api.js";
import { typeOf, wrongToken } from "./input.js";
import { willNameRoomLater } from "./room.js";
import type { Scope } from "./scope.js";

/** The dealer's limit on concurrent streams per connection. */
const CALLS_PER_CONNECTION = 100;

export type Token = string | (() => string | Promise<string>);
type Metadata = Record<string, string>;

interface Connection extends ReturnType<Endpoint["connect"]> {
  endpoint: Endpoint;
  calls: number;
  /** A retired connection gets no new calls, and is closed when its last call ends. */
  isRetired: boolean;
  /** Whether the dealer must name its room before it gets a call on this connection. */
  needsRoomCheck: boolean;
}

/** The connection and headers that one attempt of a call uses. */
interface Attempt {
  transport: Transport;
  headers: Metadata;
  signal: AbortSignal;
  /** Set if the dealer must name its room first. Asks for it, and throws if that is not the client's room. */
  checkRoom?: (metadata: Metadata, limitMs: number) => Promise<void>;
  /** Records that the dealer has responded. */
  onResponse(): void;
  /**
   * Converts `cause` to a `RazzError`, and stops using the dealer, connection or token if it is to blame. If the server
   * lacks the TLS that the token needs, the result is a `TypeError`, which is never retried.
   */
  fail(cause: unknown): Error;
  /** Aborts the attempt if it is still running, and releases its connection. A second call does nothing. */
  end(): void;
}

/** Fetches and checks the token, and returns its header. */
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

/** A connection pool that also caches the token. */
export class Link {
  private readonly connections = new Set<Connection>();
  /** The token's header, cached as a promise so that concurrent calls share one token fetch. */
  private headers?: Promise<Metadata>;

  constructor(
    private readonly endpoints: Endpoints,
    private readonly token?: Token,
  ) {}

  /** Acquires a token, and a connection to the table's dealer, for a call that has failed `failures` times. */
  async attempt(tableId: string | undefined, failures: number, scope: Scope, limitMs: number): Promise<Attempt> {
    // This attempt may forget only the token that it has used, because another call may have renewed it since.
    let usedHeaders: Promise<Metadata> | undefined;
    const forgetToken = () => {
      if (this.headers === usedHeaders) this.headers = undefined;
    };

    const getToken = () => {
      this.headers ??= authorize(this.token);
      usedHeaders = this.headers;
      usedHeaders.catch(forgetToken);
      return usedHeaders;
    };
    const onLateToken = async () => {
      forgetToken();
      throw failure(Code.DeadlineExceeded, "the token did not come in time");
    };
    const headers = { ...(await scope.wait(getToken, limitMs, onLateToken)) };
    if (tableId) headers["razz-table"] = tableId;

    const endpoint = this.endpoints.choose(tableId, failures);
    const { remedies } = endpoint;
    const connection = this.acquire(endpoint);
    const controller = new AbortController();

    const fail = (cause: unknown) => {
      const error = cause instanceof RazzError ? cause : new RazzError(ConnectError.from(cause));
      if (error.code === Code.Unauthenticated) forgetToken();

      const isConnectionFull = error.reason === "OVERLOADED" && error.retryAfterMs === undefined;
      const isNetworkError = !error.reason && !scope.isCancelled;
      if (isConnectionFull || isNetworkError) connection.isRetired = true;

      // A dealer without its database keeps each call until the deadline, so the next call must not wait there too.
      const isDown = isNetworkError || (error.code === Code.DeadlineExceeded && !scope.isCancelled);
      if (isDown || error.code === Code.Unavailable) this.endpoints.suspect(endpoint, isDown);
      return scope.isCancelled ? error : (remedies.missingTls(error) ?? remedies.explain(error));
    };

    const end = () => {
      if (controller.signal.aborted) return;
      controller.abort();
      this.release(connection);
    };

    scope.onCancel = end;
    const onResponse = () => remedies.onResponse();
    const { transport } = connection;
    const { signal } = controller;

    const askForRoom = async (metadata: Metadata, checkMs: number) => {
      const ask = () => transport.unary(methods.getServerInfo, signal, checkMs, metadata, {});
      const late = () => Promise.reject(failure(Code.DeadlineExceeded, "the answer did not come in time"));
      const { message } = await scope.wait(ask, checkMs, late);
      onResponse();
      this.endpoints.requireSameRoom(endpoint, message);
      connection.needsRoomCheck = willNameRoomLater(message);
    };
    const checkRoom = connection.needsRoomCheck ? askForRoom : undefined;
    return { transport, headers, signal, checkRoom, onResponse, fail, end };
  }

  close(): void {
    this.endpoints.close();
    for (const connection of this.connections) connection.close?.();
    this.connections.clear();
  }

  private acquire(endpoint: Endpoint): Connection {
    const usable = [...this.connections].find(
      (each) => each.endpoint === endpoint && !each.isRetired && each.calls < CALLS_PER_CONNECTION,
    );
    const needsRoomCheck = this.endpoints.hasSeveral;
    const connection = usable ?? { ...endpoint.connect(), endpoint, calls: 0, isRetired: false, needsRoomCheck };
    this.connections.add(connection);
    connection.calls += 1;
    return connection;
  }

  private release(connection: Connection): void {
    connection.calls -= 1;
    if (!connection.isRetired || connection.calls > 0) return;

    const wasOpen = this.connections.delete(connection);
    if (wasOpen) connection.close?.();
  }
}
