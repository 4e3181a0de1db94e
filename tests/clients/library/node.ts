// Runs the cases in Node, with those that a browser cannot have. A connection that stays open would prevent the exit.

import { mock } from "node:test";
import { setTimeout } from "node:timers/promises";
import { eventually, failure, rethrow, run, same } from "./cases.js";

await run(String(process.env.STAGE), {
  async "TLS needs the right authority"({ connect, setup }) {
    same((await connect("tls", { tls: { ca: setup.ca } }).getServerInfo()).callerName, "staff");
    const stranger = connect("tls", { timeoutMs: 200 });
    same((await failure(stranger.getServerInfo())).reason, undefined);
    same((await failure(stranger.watchLog().next())).reason, undefined);
  },

  async "oversized headers name the limit"({ connect }) {
    const client = connect("direct", { headers: { baggage: "a".repeat(8192) }, onRetry: rethrow });

    const error = await failure(client.getServerInfo());

    same(error.message.includes("under 8 KiB"), true);
  },

  async "pings find a dead connection"({ connect, stage, retries, playerId }) {
    const intervals = mock.method(globalThis, "setInterval");
    const client = connect("faulty");
    await client.getServerInfo();
    const [ping] = intervals.mock.calls[0].arguments;
    mock.reset();
    await stage("mute");
    const deposit = client.deposit({ playerId, amount: 5n });
    await eventually("a retry", async () => {
      await setTimeout(10);
      if (retries.length === 0) ping();
      return retries.length > 0;
    });
    same([(await deposit).wallet?.balance, retries[0].message.includes("does not answer")], [5n, true]);
  },

  async "many streams leave room for calls"({ connect, retries, table }) {
    const [client, tableId] = [connect("direct"), await table()];
    for (let count = 0; count < 110; count++) await client.watchTable({ tableId }).next();
    same([(await client.getServerInfo()).callerName, retries], ["staff", []]);
  },
});
