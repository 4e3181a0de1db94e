// Makes calls for `relayed.py`: `calls_node.mjs ADDRESSES`. Each line of input is a method and its request, in JSON.
//
// For each, it prints "ok" or the message of the first error, which ends the call.

import { createInterface } from "node:readline";
import { createClient } from "razz-dealer";

const onRetry = (error) => {
  throw error;
};
const dealer = createClient(process.argv[2], { onRetry, timeoutMs: 120_000 });

for await (const line of createInterface({ input: process.stdin })) {
  const [method, request] = JSON.parse(line);
  try {
    const result = dealer[method](request);
    await ("next" in result ? result.next() : result);
    console.log("ok");
  } catch (error) {
    console.log(error.message);
  }
}
dealer.close();
