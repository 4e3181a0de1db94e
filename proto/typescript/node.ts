// The entry point for Node: gRPC.

import type { SecureContextOptions } from "node:tls";
import { createGrpcTransport } from "@connectrpc/connect-node";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { checkClientOptions } from "./input.js";
import { baseUrl } from "./link.js";
import { Session } from "./session.js";

export * from "./common.js";

export interface NodeOptions extends ClientOptions {
  /** For your own authority (`ca`), or a client certificate (`cert` and `key`). */
  tls?: SecureContextOptions;
}

/** The address is HOST:PORT, or https://HOST:PORT for TLS. The client connects at its first call. */
export function createClient(address = "127.0.0.1:50051", options: NodeOptions = {}): Client {
  checkClientOptions(options, "tls");
  const url = baseUrl(address);
  if (options.tls && !url.startsWith("https:")) throw new TypeError("with tls, the address must begin with https://");
  return makeClient(() => {
    const sessionManager = new Session(url, options.tls);
    return { transport: createGrpcTransport({ baseUrl: url, sessionManager }), close: () => sessionManager.close() };
  }, options);
}
