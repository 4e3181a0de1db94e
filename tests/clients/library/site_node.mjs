// The site of `site_blocking.py`, for Node. The benchmark of two dealers runs it with PAUSE_MS=0.

import { text } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { createClient, GameEventType, RulesPreset } from "razz-dealer";

const [addresses, ...tables] = process.argv.slice(2);
const dealer = createClient(addresses.split(","), { token: process.env.RAZZ_TOKEN });
let isDone = false;

async function runTable(tableId) {
  const settings = { stakes: { smallBet: 20n }, rake: { none: true }, rules: { preset: RulesPreset.FULL_TILT } };
  await dealer.createTable({ tableId, settings });
  for (const playerId of ["ann", "bob"]) {
    await dealer.deposit({ playerId, amount: 10n ** 6n });
    await dealer.takeSeat({ tableId, playerId, buyIn: 10n ** 6n });
  }

  const stream = dealer.watchTable({ tableId })[Symbol.asyncIterator]();
  await stream.next();
  for (let handNumber = 1; !isDone; handNumber++) {
    let { hand } = await dealer.deal({ tableId, handNumber });
    let unseen = 0;
    for (; hand.turn; unseen++) {
      const { playerId, legalActions } = hand.turn;
      const request = { handId: hand.handId, playerId, expectedSeq: hand.seq, action: legalActions[0].action };
      ({ hand } = await dealer.act(request));
    }
    while (unseen) unseen -= (await stream.next()).value.events.filter((it) => it.type === GameEventType.ACTED).length;
    console.log(tableId);
    await sleep(Number(process.env.PAUSE_MS ?? 50));
  }
}

await dealer.keepLease();
const playing = Promise.all(tables.map(runTable));
await text(process.stdin);
isDone = true;
await playing;
dealer.close();
