// The gateway of docs/api/gateway.md, with the TypeScript library.

import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { createClient, toJson } from "razz-dealer";

const [addresses, caFile, tokenFile] = process.argv.slice(2);
const urls = addresses.split(",").map((address) => `https://${address}`);
const dealer = createClient(urls, { token: readFileSync(tokenFile, "utf8"), tls: { ca: readFileSync(caFile) } });

const commands = {
  async watch(tableId, asPlayer) {
    for await (const update of dealer.watchTable({ tableId, asPlayer })) {
      console.log(asPlayer, JSON.stringify(toJson(update)));
    }
  },
  act: (handId, playerId, seq, action) => dealer.act({ handId, playerId, expectedSeq: Number(seq), action }),
};

await dealer.keepLease();
for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(" ");
  commands[command](...words).catch((error) => console.error(`${line}: ${error}`));
}
