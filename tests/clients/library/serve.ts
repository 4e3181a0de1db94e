// A server with scripted methods, for either entry point of the library.

import { once } from "node:events";
import * as http from "node:http";
import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import type { ConnectRouter } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import * as node from "razz-dealer/node";
import * as web from "razz-dealer/web";

export const ENTRIES = { node, web };
export type Entry = keyof typeof ENTRIES;

/** Starts the server, and returns a client of it. Both end with the test. */
export async function serve(
  t: TestContext,
  entry: Entry,
  routes: (router: ConnectRouter) => void,
  options: node.ClientOptions = {},
): Promise<node.Client> {
  const handler = connectNodeAdapter({ routes });
  const server = entry === "node" ? http2.createServer(handler) : http.createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());

  const client = ENTRIES[entry].createClient(`127.0.0.1:${(server.address() as AddressInfo).port}`, options);
  t.after(() => client.close());
  return client;
}
