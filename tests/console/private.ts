// To a stranger, a private table does not exist.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import type { Hand } from "razz-dealer";
import { type Values, type Visitor, withQuery } from "./support/http.js";
import { test } from "./support/process.js";
import { Room } from "./support/room.js";
import { FORMS, pages } from "./support/routes.js";

const MOVES = ["deal", "settle", "sit-in", "sit-out", "sit-down", "rebuy", "ACTION_TYPE_BRING_IN"];
const UUID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g;
/** What is left of the token, and each status of the shared stream that says nothing of a table. */
const TIMED = /data-left="\d+"|^data: .*"seats":\{("[\w-]+":(null|\{"isUnknown":false\}))?\}.*\n\n/gm;

function requests(hand: Hand): [path: string, form?: Values][] {
  const { tableId: table_id, handId: hand_id } = hand;
  const values = { table_id, hand_id, player_id: "ann", buy_in: "100", amount: "100", reason: "a", hand_number: "3" };
  const searches = [table_id, hand_id].map((q) => withQuery("/search", { q }));
  const paths = [...Object.keys(pages(hand)), ...searches, `/hands?table=${table_id}`, "/hands.csv", "/?closed=1"];
  const list: [string, Values?][] = paths.map((path) => [path]);
  for (const form of Object.keys(FORMS)) {
    for (const stage of ["", "confirmed"]) list.push([`/do/${form}`, { ...values, stage }]);
  }
  for (const move of MOVES) {
    for (const script of ["", "1"]) list.push([`/tables/${table_id}/play`, { ...values, move, script, seq: "1" }]);
  }
  return list;
}

/** Each answer, without what differs between any two visits. It may have only the ids that its request has. */
async function walk(visitor: Visitor, hand: Hand): Promise<string[]> {
  const answers: string[] = [];
  for (const [path, form] of requests(hand)) {
    const { status, headers, body } = await (form ? visitor.confirm(path, form) : visitor.get(path));
    const answer = `${path} ${status} ${headers.location} ${headers["content-type"]}\n${body}`;
    const unasked = [hand.tableId, hand.handId].filter((id) => !form && !path.includes(id));
    for (const secret of ["Cellar", ...unasked]) assert(!answer.includes(secret), `${path} has ${secret}`);
    // The log and the reports can still be catching up.
    const settled = answer.replace(/<details>.*<\/details>|<p class="notice warn">These figures.*?<\/p>/gs, "");
    answers.push(settled.replace(TIMED, "").replace(UUID, "ID").replaceAll(hand.tableId.slice(28), "ID"));
  }
  return answers;
}

test("each route and form answers a stranger as if the private table and its hands did not exist", async () => {
  const room = await Room.open({ builtIn: true });
  await room.api.deposit({ playerId: "ann", amount: 1000n });
  const settings = { displayName: "Cellar", selfService: true, guests: { playerIds: ["dan"] } };
  const tableId = await room.table({ bob: 500, cat: 500 }, settings);
  const hands = [await room.play(tableId), await room.deal(tableId)];
  const [ann, before] = [await room.visitor("ann"), await room.state()];
  const handId = hands[0].handId.slice(0, 24) + randomUUID().slice(24);
  const expected = await walk(ann, { ...hands[0], tableId: randomUUID(), handId });
  for (const hand of hands) {
    for (const [index, answer] of (await walk(ann, hand)).entries()) assert.equal(answer, expected[index]);
  }
  assert.deepEqual(await room.state(), before);
  assert.match(await ann.page("/search?q=cell"), /Nothing that you may see/);
  await assert.rejects(walk(await room.visitor("dan"), hands[0]), /has Cellar/);
});
