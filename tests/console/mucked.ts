// R32: the players of a hand may see mucked cards in its replay, but never at the live table.

import assert from "node:assert/strict";
import { ActionType, HandPlayerStatus } from "razz-dealer";
import { follow, newTab, shows, watch } from "./support/browser.js";
import { drawnCards } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { CALM, Room } from "./support/room.js";

/** Ann loses. Her down cards are the only kings and queens. */
const CARDS = ["Ks Qs Js Ts 9s 8s Kd", "Ah 2h 3h 4h 5h 6h 7h"];
const DOWN_CARDS_OF_ANN = /(king|queen) of|[KQ][♠♦]/;

test("mucked cards are in the opponent's replay, but not on the table or among its events", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table();
  const visitor = await room.visitor("bob");
  const [ann, bob] = [await newTab(await room.visitor("ann")), await newTab(visitor)];
  for (const tab of [ann, bob]) await watch(tab, tableId);
  const live = await visitor.watch(tableId);
  const { resume } = live[0];

  const dealt = await room.script(tableId, CARDS);
  const hand = await room.finish(dealt, () => [ActionType.MUCK, ActionType.BET, ...CALM]);

  assert.equal(hand.players[0].status, HandPlayerStatus.MUCKED);
  for (const revisit of [() => undefined, () => bob.reload(), () => watch(bob, tableId)]) {
    await revisit();
    await shows(bob, "#felt", "Mucked");
    await shows(bob, "#events", /ann gets J♠\S* up and two cards down.*ann gets one card down.*Replay hand 1/s);
    assert.doesNotMatch(await bob.content(), DOWN_CARDS_OF_ANN);
  }
  for (const updates of [live, await visitor.watch(tableId, { resume })]) {
    await eventually(() => assert.match(JSON.stringify(updates), /Replay hand 1/));
    assert.doesNotMatch(JSON.stringify(updates), DOWN_CARDS_OF_ANN);
  }
  assert.doesNotMatch(await visitor.page(`/tables/${tableId}`), DOWN_CARDS_OF_ANN);

  await shows(ann, "#felt", "Mucked");
  assert.deepEqual(drawnCards(await ann.innerHTML("#felt")).sort(), CARDS.join(" ").split(" ").sort());
  await follow(bob, "Replay hand 1");
  await bob.keyboard.press("End");
  await eventually(async () => assert.match(await bob.innerHTML("#frame"), /king of diamonds/));
});
