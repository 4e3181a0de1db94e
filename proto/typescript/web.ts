// The entry point for browsers, which uses gRPC-Web.

import { createGrpcWebTransport } from "@connectrpc/connect-web";
import { type Addresses, parseAddresses } from "./address.js";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { Endpoints } from "./endpoints.js";
import { checkClientOptions } from "./input.js";
import { Remedies } from "./remedies.js";

export * from "./common.js";

/**
 * Creates a client. `address` is HOST:PORT, or https://HOST:PORT for TLS. With a token, HOST:PORT beyond loopback means
 * TLS too, and http://HOST:PORT turns it off. For several dealers, pass an array. Each dealer must allow the page's
 * origin with `--grpc-web-origin`.
 */
export function createClient(address: Addresses = "127.0.0.1:50051", options: ClientOptions = {}): Client {
  checkClientOptions(options);

  const endpoints = new Endpoints(parseAddresses(address, options.token), ({ url, hasTls, optOut }) => {
    const { username, password } = new URL(url);
    // `fetch` would reject the URL, and repeat the password in its error.
    if (username || password) throw new TypeError("the address must have no user or password: pass token");

    // The browser manages the connections.
    const transport = createGrpcWebTransport({ baseUrl: url });
    return { connect: () => ({ transport }), remedies: new Remedies(hasTls, "web", optOut) };
  });
  return makeClient(endpoints, options);
}
