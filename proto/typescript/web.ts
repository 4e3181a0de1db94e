// The entry point for browsers, which uses gRPC-Web.

import { createGrpcWebTransport } from "@connectrpc/connect-web";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { checkClientOptions } from "./input.js";
import { baseUrl } from "./link.js";
import { Remedies } from "./remedies.js";

export * from "./common.js";

/**
 * Creates a client. `address` is HOST:PORT, or https://HOST:PORT for TLS. The dealer must allow the page's origin with
 * `--grpc-web-origin`.
 */
export function createClient(address: string | URL = "127.0.0.1:50051", options: ClientOptions = {}): Client {
  checkClientOptions(options);

  const url = new URL(baseUrl(address));
  // `fetch` would reject the URL, and repeat the password in its error.
  if (url.username || url.password) throw new TypeError("the address must have no user or password: pass token");

  const transport = createGrpcWebTransport({ baseUrl: url.href });
  // The browser manages the connections.
  const connect = () => ({ transport });
  const hasTls = url.protocol === "https:";
  return makeClient(connect, new Remedies(hasTls, "web"), options);
}
