// The entry point for Node: gRPC.
//
// With bundler resolution, TypeScript cannot tell Node from a browser, so both get these types.

import { createGrpcTransport } from "@connectrpc/connect-node";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { checkClientOptions } from "./input.js";
import { baseUrl } from "./link.js";
import { receiptFile } from "./receipt-file.js";
import { Session } from "./session.js";

export * from "./common.js";

// biome-ignore lint/suspicious/noTsIgnore: The error exists only in some projects of users.
/** @ts-ignore A project for browsers lacks this module. Only a doc comment is kept in the declarations. */
type SecureContextOptions = import("node:tls").SecureContextOptions;

export interface NodeOptions extends ClientOptions {
  /** For your own authority (`ca`), or a client certificate (`cert` and `key`). */
  tls?: SecureContextOptions;
}

/** The address is HOST:PORT, or https://HOST:PORT for TLS. The client connects at its first call. */
export function createClient(address = "127.0.0.1:50051", options: NodeOptions = {}): Client {
  checkClientOptions(options, "tls");
  const url = baseUrl(address);
  if (options.tls && !url.startsWith("https:")) throw new TypeError("with tls, the address must begin with https://");
  const connect = () => {
    const sessionManager = new Session(url, options.tls);
    return { transport: createGrpcTransport({ baseUrl: url, sessionManager }), close: () => sessionManager.close() };
  };
  return makeClient(connect, options, receiptFile);
}
