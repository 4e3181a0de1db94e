// An HTTP/2 connection for the transport of Node.
//
// The `Http2SessionManager` of Connect stops listening to a session when it is aborted. If that session has just
// failed, its error then ends the whole process.

import { type ClientHttp2Session, type ClientHttp2Stream, connect, type OutgoingHttpHeaders } from "node:http2";
import type { SecureContextOptions } from "node:tls";

/** Pings find a dead connection while a call still has time for a retry. */
const PING_MS = 10_000;

export class Session {
  readonly authority: string;
  private session?: ClientHttp2Session;
  private streams = 0;

  constructor(
    url: string,
    private readonly tls?: SecureContextOptions,
  ) {
    this.authority = new URL(url).origin;
  }

  async request(method: string, path: string, headers: OutgoingHttpHeaders): Promise<ClientHttp2Stream> {
    // After a GOAWAY, the old session ends by itself with its last stream.
    if (!this.session || this.session.closed || this.session.destroyed) this.session = this.open();
    const stream = this.session.request({ ...headers, ":method": method, ":path": path });
    // An idle connection does not keep the process alive.
    this.streams += 1;
    this.session.ref();
    stream.once("close", () => {
      this.streams -= 1;
      if (this.streams === 0) this.session?.unref();
    });
    // The transport listens only while its call is open.
    return stream.on("error", () => {});
  }

  /** The transport calls this. The pings do not depend on it. */
  notifyResponseByteRead(): void {}

  close(): void {
    this.session?.destroy();
  }

  private open(): ClientHttp2Session {
    const session = connect(this.authority, this.tls);
    let isAnswered = true;
    const pings = setInterval(() => {
      if (!isAnswered || session.connecting) return session.destroy(new Error("the connection does not answer"));
      if (session.closed || session.destroyed || this.streams === 0) return;
      isAnswered = false;
      session.ping(() => {
        isAnswered = true;
      });
    }, PING_MS).unref();
    // Its streams get each error too.
    return session.on("error", () => {}).once("close", () => clearInterval(pings));
  }
}
