// The entry point for Node, which uses gRPC.
//
// With bundler resolution, TypeScript cannot tell Node from a browser, so both get these types.

import { createGrpcTransport } from "@connectrpc/connect-node";
import { type Addresses, parseAddresses } from "./address.js";
import type { ClientOptions } from "./calls.js";
import { type Client, makeClient } from "./client.js";
import { Endpoints, FAILOVER_MS } from "./endpoints.js";
import { checkClientOptions } from "./input.js";
import { receiptFile } from "./receipt-file.js";
import { Remedies } from "./remedies.js";
import { runSandbox, type Sandbox, type SandboxOptions } from "./sandbox.js";
import { Session } from "./session.js";
import { checkTls } from "./tls.js";

export * from "./common.js";
export { type Sandbox, SandboxError, type SandboxOptions } from "./sandbox.js";

// biome-ignore lint/suspicious/noTsIgnore: The error occurs only in some users' projects.
/** @ts-ignore Browser projects lack this module. This is a doc comment so that the declaration files keep it. */
type SecureContextOptions = import("node:tls").SecureContextOptions;

export interface NodeOptions extends ClientOptions {
  /** TLS options, to trust your own CA (`ca`) or to present a client certificate (`cert` and `key`). */
  tls?: SecureContextOptions;
}

/**
 * Creates a client, which connects at its first call. `address` is HOST:PORT, or https://HOST:PORT for TLS. With a
 * token, HOST:PORT beyond loopback means TLS too, and http://HOST:PORT turns it off. For several dealers, pass an
 * array, or put commas between them.
 */
export function createClient(address: Addresses = "127.0.0.1:50051", options: NodeOptions = {}): Client {
  checkClientOptions(options, "tls");
  const addresses = parseAddresses(address, options.token);
  if (options.tls) checkTls(options.tls);

  const endpoints = new Endpoints(addresses, ({ url, hasTls, optOut }, hasAlternative) => {
    if (options.tls && !hasTls) throw new TypeError("with tls, the address must begin with https://");

    const connect = () => {
      const sessionManager = new Session(url, options.tls, hasAlternative ? FAILOVER_MS : undefined);
      return { transport: createGrpcTransport({ baseUrl: url, sessionManager }), close: () => sessionManager.close() };
    };
    return { connect, remedies: new Remedies(hasTls, "node", options.tls ? undefined : optOut) };
  });
  return makeClient(endpoints, options, receiptFile);
}

/** Starts a temporary dealer for a test. Runs the command in `RAZZ_DEALER`, or else `razz-dealer` from the PATH. */
export function startSandbox(options: SandboxOptions = {}): Promise<Sandbox> {
  return runSandbox(options, (address) => createClient(address, { token: options.token }));
}
