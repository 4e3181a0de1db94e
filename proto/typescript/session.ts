// An HTTP/2 connection for the Node transport.
//
// This replaces Connect's `Http2SessionManager`, which removes its listeners from a session when it is aborted. If the
// session has just failed, the unhandled error then crashes the process.

import dns from "node:dns";
import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from "node:http2";
import type { LookupFunction } from "node:net";
import type { SecureContextOptions } from "node:tls";

/** The ping interval, short enough to detect a dead connection while a call still has time to retry. */
const PING_MS = 10_000;

/** The callbacks that wait for each running DNS lookup. */
const pendingLookups = new Map<string, Parameters<LookupFunction>[2][]>();

/**
 * Runs at most one lookup of a host at a time. Node cannot cancel a lookup, and has only two threads for them. So if
 * DNS hung for one dealer, its probes would otherwise block every other lookup of the process.
 */
const lookup: LookupFunction = (host, options, callback) => {
  const key = JSON.stringify([host, options]);
  const callbacks = pendingLookups.get(key) ?? [];
  pendingLookups.set(key, callbacks);
  if (callbacks.push(callback) > 1) return;

  dns.lookup(host, options, (...result) => {
    pendingLookups.delete(key);
    for (const each of callbacks) each(...result);
  });
};

export class Session {
  readonly authority: string;
  private session?: ClientHttp2Session;
  private streams = 0;

  constructor(
    url: string,
    private readonly tls?: SecureContextOptions,
    private readonly pingMs = PING_MS,
  ) {
    this.authority = new URL(url).origin;
  }

  async request(method: string, path: string, headers: OutgoingHttpHeaders): Promise<ClientHttp2Stream> {
    // After a GOAWAY, the old session needs no cleanup: it closes automatically when its last stream ends.
    if (!this.session || this.session.closed || this.session.destroyed) this.session = this.open();
    const stream = this.session.request({ ...headers, ":method": method, ":path": path });

    // Reference the session only while it has streams, so that an idle connection does not keep the process alive.
    this.streams += 1;
    this.session.ref();
    stream.once("close", () => {
      this.streams -= 1;
      if (this.streams === 0) this.session?.unref();
    });

    // Ignore late errors, because the transport listens for them only while its call is open.
    return stream.on("error", () => {});
  }

  /** Required by the transport. Does nothing, because pings are sent regardless of received data. */
  notifyResponseByteRead(): void {}

  close(): void {
    this.session?.destroy();
  }

  private open(): ClientHttp2Session {
    const session = connect(this.authority, { lookup, ...this.tls });

    let isAnswered = true;
    const pings = setInterval(() => {
      const isDead = !isAnswered || session.connecting;
      if (isDead) {
        session.destroy(new Error("the connection does not answer"));
        return;
      }

      const isInUse = !session.closed && !session.destroyed && this.streams > 0;
      if (!isInUse) return;

      isAnswered = false;
      session.ping(() => {
        isAnswered = true;
      });
    }, this.pingMs).unref();

    // Ignore session errors, because the session's streams receive them too.
    session.on("error", () => {});
    session.once("close", () => clearInterval(pings));
    return session;
  }
}
