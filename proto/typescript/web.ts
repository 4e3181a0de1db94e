// The entry point for browsers, which uses gRPC-Web.

import { createGrpcWebTransport } from "@connectrpc/connect-web";
import { parseAddress } from "./address.js";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { checkClientOptions } from "./input.js";
import { Remedies } from "./remedies.js";

export * from "./common.js";

/**
 * Creates a client. `address` is HOST:PORT, or https://HOST:PORT for TLS. With a token, HOST:PORT beyond loopback means
 * TLS too, and http://HOST:PORT turns it off. The dealer must allow the page's origin with `--grpc-web-origin`.
 */
export function createClient(address: string | URL = "127.0.0.1:50051", options: ClientOptions = {}): Client {
  checkClientOptions(options);

  const { url, hasTls, optOut } = parseAddress(address, options.token);
  const { username, password } = new URL(url);
  // `fetch` would reject the URL, and repeat the password in its error.
  if (username || password) throw new TypeError("the address must have no user or password: pass token");

  const transport = createGrpcWebTransport({ baseUrl: url });
  // The browser manages the connections.
  const connect = () => ({ transport });
  return makeClient(connect, new Remedies(hasTls, "web", optOut), options);
}
