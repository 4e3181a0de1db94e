// What `buf curl` can do with `serve --http-json`. It has no proto files, so it uses reflection.

import { equal } from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Dealer } from "./dealer.js";
import { type Call, dealHand, playWatched } from "./hand.js";
import { startProgram } from "./programs.js";

export async function testBuf(t: TestContext, dealer: Dealer) {
  function buf(method: string, request: object) {
    const url = `${dealer.url}/razz.dealer.v1.${method}`;
    return startProgram(t, "buf", ["curl", "--http2-prior-knowledge", "-d", JSON.stringify(request), url]);
  }
  const call: Call = async (method, fields) => {
    const running = buf(method, { requestId: crypto.randomUUID(), ...fields });
    equal(await running.exitCode, 0, running.errors);
    return JSON.parse(running.output);
  };

  const hand = await dealHand(call);
  const watcher = buf("WatchService/WatchHand", { handId: hand.handId });
  await playWatched(t, call, hand, () => (watcher.output.match(/^{$.*?^}$/gms) ?? []).map((it) => JSON.parse(it)));
  equal(await watcher.exitCode, 0, watcher.errors);
}
