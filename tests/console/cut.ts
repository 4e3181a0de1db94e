// A table whose players cut the deck: its forms, the wait, the replayer and the opened deck.

import assert from "node:assert/strict";
import { createHash, randomBytes } from "node:crypto";
import { click, follow, newTab, shows, submit, watch } from "./support/browser.js";
import { drawnCards } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { test } from "./support/process.js";
import { present, Room } from "./support/room.js";

test("the console sets up a table with a cut, and shows its hands", async () => {
  const room = await Room.open({ builtIn: true });
  const tab = await newTab(await room.visitor("owner"));
  const picture = (name: string) => (SCREENSHOTS ? inspect(tab, name) : undefined);
  await tab.goto("/do/create-table");
  await click(tab, "More");
  await submit(tab, { "Time to cut": "10 s", Seats: "8", "Time to act": "" }, "Create the table");
  await shows(tab, "main", /from 2 to 7 seats.*a time to act/s);
  await picture("cut-form");
  await submit(tab, { Seats: "", "Time to act": "3000 s", "Pause between hands": "" }, "Create the table");
  await follow(tab, "Settings");
  assert.equal(await tab.getByLabel("Time to cut", { exact: true }).inputValue(), "10 s");
  await submit(tab, { Name: "Kitchen" }, "Change the settings");
  const [{ tableId, settings }] = (await room.api.listTables()).tables;
  assert.deepEqual([settings?.displayName, settings?.seatCount, settings?.cutTime?.seconds], ["Kitchen", 7, 10n]);

  for (const playerId of ["ann", "bob", "cat"]) {
    await room.api.deposit({ playerId, amount: 500n });
    await room.api.takeSeat({ tableId, playerId, buyIn: 500n });
  }
  const pledgeCut = async (playerId: string) => {
    const cut = randomBytes(32);
    const pledge = createHash("sha256").update("razz.pledge.v1").update(cut).digest();
    await room.api.pledgeCut({ tableId, playerId, pledge });
    return { playerId, cut };
  };
  await watch(tab, tableId);
  const [ann, cat] = [await pledgeCut("ann"), await pledgeCut("cat")];
  await shows(tab, "#title", "10 s to cut");
  await shows(tab, "#seats", /ann\s+pledged a cut.*bob\s+Add chips.*cat\s+pledged a cut/s);
  const { handId } = await room.deal(tableId);
  await room.api.cut({ handId, ...ann });
  await shows(tab, "#felt", /waiting for cuts.*Seat 1\s+bob.*Seat 2\s+cat.*To cut/s);
  await room.api.cut({ handId, ...cat });
  await shows(tab, "#events", "The deck is cut by seats 1, 3");
  await room.finish(await room.hand(handId));
  await pledgeCut("bob");
  const voided = await room.deal(tableId);
  await room.api.voidHand({ handId: voided.handId, reason: "A misdeal" });
  if (SCREENSHOTS) {
    await pledgeCut("ann");
    await room.deal(tableId);
    await pledgeCut("bob");
    await inspect(tab, "cut-table");
  }

  await tab.goto(`/hands/${voided.handId}`);
  await shows(tab, "main", /voided while it waited for cuts: A misdeal.*no card was dealt/s);
  await picture("cut-voided");
  await tab.goto(`/hands/${handId}`);
  await shows(tab, "#caption", "Third street");
  await shows(tab, "main", /came from one deck, and were dealt in the order that the cut gave.*Only a player who cut/s);
  await picture("cut-hand");
  for (const step of ["The deck is cut by seats 1, 3", "waiting for cuts"]) {
    await tab.keyboard.press("ArrowLeft");
    await shows(tab, "#frame", step);
  }

  await follow(tab, "Open the deck");
  await submit(tab, { Reason: "A complaint" }, "Open the deck");
  const { deck, hand } = await room.api.openDeck({ handId, openedBy: "ida", reason: "A test" });
  const cards = [...present(hand).players.flatMap((player) => player.cards), ...deck];
  const positions = (await tab.locator(".placed small").allInnerTexts()).map((at) => deck[Number(at)]);
  const html = await tab.locator(".placed").evaluateAll((all) => all.map((it) => it.innerHTML).join());
  assert.deepEqual([drawnCards(html), positions], [cards, cards]);
  await inspect(tab, "cut-deck");
});
