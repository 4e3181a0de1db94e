// The option `headers` of both entry points, as a server receives it.

import { deepEqual, rejects, throws } from "node:assert/strict";
import { once } from "node:events";
import * as http from "node:http";
import * as http2 from "node:http2";
import type { AddressInfo } from "node:net";
import { type TestContext, test } from "node:test";
import { Code, ConnectError, type ConnectRouter, type HandlerContext } from "@connectrpc/connect";
import { connectNodeAdapter } from "@connectrpc/connect-node";
import { context, propagation, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import * as node from "razz-dealer/node";
import * as web from "razz-dealer/web";

new NodeTracerProvider().register();

const tableId = "0198c0de-0000-7000-8000-00000000000a";
const MISTAKES: [unknown, string][] = [
  ["secret", "expected a plain object"],
  [new Headers({ a: "secret" }), "expected a plain object"],
  [async () => ({}), "a synchronous function"],
  [{ "a: secret": "" }, "ASCII letters"],
  [{ a: ["secret"] }, "a: expected a string"],
  [{ a: "secret\n" }, "printable ASCII"],
  [{ a: "secret♠" }, "printable ASCII"],
  [{ a: "secret", A: "secret" }, "appears twice"],
  [{ "a-bin": "secret" }, "without -bin"],
  [{ Authorization: "secret" }, "Use the option token"],
  [{ "razz-table": "secret" }, "is reserved"],
  [{ "grpc-timeout": "secret" }, "is reserved"],
  [{ te: "secret" }, "is reserved"],
];

function traceHeaders(): Record<string, string> {
  const headers = {};
  propagation.inject(context.active(), headers);
  return headers;
}

/** Starts a server that sends the queued `answers`, and adds the headers of each attempt to `received`. */
async function startServer(t: TestContext, entry: string) {
  const received: Headers[] = [];
  const answers: object[] = [];
  const unary = (_: unknown, { requestHeader }: HandlerContext) => {
    received.push(requestHeader);
    const answer = answers.shift() ?? {};
    if (answer instanceof Error) throw answer;
    return answer;
  };
  async function* stream(request: unknown, call: HandlerContext) {
    yield unary(request, call);
  }

  const routes = (router: ConnectRouter) => {
    router.rpc(node.methods.listHands, unary);
    router.rpc(node.methods.watchTable, stream);
  };
  const handler = connectNodeAdapter({ routes });
  const server = entry === "node" ? http2.createServer(handler) : http.createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());

  const connect = (headers: node.ClientOptions["headers"]) => {
    const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const client = (entry === "node" ? node : web).createClient(address, { token: "token", headers });
    t.after(() => client.close());
    return client;
  };
  return { connect, answers, received };
}

for (const entry of ["node", "web"]) {
  test(`${entry}: fixed headers are sent beside the token and the table`, async (t) => {
    const { connect, received } = await startServer(t, entry);

    await connect({ "X-Brand": " red " }).listHands({ filter: { tableId } });

    const values = ["x-brand", "authorization", "razz-table"].map((name) => received[0].get(name));
    deepEqual(values, ["red", "Bearer token", tableId]);
  });

  test(`${entry}: each retry, page and reconnect has the caller's trace`, async (t) => {
    const { connect, answers, received } = await startServer(t, entry);
    const client = connect(traceHeaders);
    const outage = new ConnectError("down", Code.Unavailable);
    const pages = [outage, { nextPageToken: "more" }, {}];
    const messages = [{}, outage, {}];
    answers.push(...pages, ...messages);

    const listTrace = await trace.getTracer("test").startActiveSpan("list", async (span) => {
      await client.each.listHands().next();
      return span.spanContext().traceId;
    });
    const watchTrace = await trace.getTracer("test").startActiveSpan("watch", async (span) => {
      const stream = client.watchTable();
      await stream.next();
      await stream.next();
      return span.spanContext().traceId;
    });

    const traces = received.map((headers) => headers.get("traceparent")?.split("-")[1]);
    deepEqual(traces, [...pages.map(() => listTrace), ...messages.map(() => watchTrace)]);
  });

  test(`${entry}: bad headers are explained without their values, and nothing is sent`, async (t) => {
    const { connect, received } = await startServer(t, entry);

    for (const [headers, advice] of MISTAKES) {
      const isExplained = (error: unknown) =>
        error instanceof TypeError && error.message.includes(advice) && !error.message.includes("secret");
      const client = connect(() => headers as never);

      throws(() => connect(headers as never), isExplained);
      await rejects(client.listHands(), isExplained);
      await rejects(client.watchTable().next(), isExplained);
    }

    deepEqual(received, []);
  });
}
