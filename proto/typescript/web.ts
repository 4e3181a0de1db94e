// The entry point for browsers, which uses gRPC-Web.

import { createGrpcWebTransport } from "@connectrpc/connect-web";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { checkClientOptions } from "./input.js";
import { baseUrl } from "./link.js";

export * from "./common.js";

/**
 * Creates a client. `address` is HOST:PORT, or https://HOST:PORT for TLS. The dealer must allow the page's origin with
 * `--grpc-web-origin`.
 */
export function createClient(address = "127.0.0.1:50051", options: ClientOptions = {}): Client {
  checkClientOptions(options);
  const transport = createGrpcWebTransport({ baseUrl: baseUrl(address) });
  // The browser manages the connections.
  return makeClient(() => ({ transport }), options);
}
