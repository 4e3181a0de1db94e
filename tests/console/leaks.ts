// The leak hunt: all that a visitor can get, compared with what they may know (promise 3).

import assert from "node:assert/strict";
import { ActionType, type Hand, HandPlayerStatus, Street } from "razz-dealer";
import { all, drawnCards, FILES, type Update, type Values, type Visitor, withQuery } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { CALM, Room, STAFF, TIMID } from "./support/room.js";
import { pages } from "./support/routes.js";

const DOWN = [0, 1, 6];

/** Cards that are drawn, named or written as codes, also in a row as in PHH. */
function cardsIn(text: string): string[] {
  // Hashes, keys and tokens contain codes by chance.
  const plain = text.replace(/[\w+/=%-]{20,}/g, " ").replaceAll("\\n", " ");
  const rows = all(plain, /(?<![\w.])((?:[2-9TJQKA][shdc]){1,7})(?!\w)/g);
  const signs = [...text.matchAll(/(10|[2-9JQKA])(?:<i>)?([♠♥♦♣])/g)];
  return [
    ...drawnCards(text).filter((card) => card !== "??"),
    ...rows.flatMap((row) => all(row, /(..)/g)),
    ...signs.map(([, rank, sign]) => rank.replace("10", "T") + "shdc"["♠♥♦♣".indexOf(sign)]),
  ];
}

/** The places that have one of these cards. */
function hunt(seen: Values, cards: string[]): string[] {
  return Object.keys(seen).filter((place) => cardsIn(seen[place]).some((card) => cards.includes(card)));
}

/** Every page, frame, download and stream about a hand, refusals too. Each request claims to be from this player. */
async function gather(visitor: Visitor, hand: Hand, as_player: string): Promise<Values> {
  const seen: Values = {};
  const more = [`/search?q=${hand.handId}`, "/search?q=bob", `/hands?table=${hand.tableId}`, "/player?wait=1"];
  for (const path of [...Object.keys(pages(hand)), ...more, "/do/withdraw?player_id=bob"]) {
    const { status, body } = await visitor.get(withQuery(path, { as_player, player_id: as_player }));
    assert(status < 500, `${path}: ${status}`);
    const hasFrames = status === 200 && path.endsWith("/steps");
    // The hint for the rake's cap begins with the code of the ace of spades.
    seen[path] = hasFrames ? (await visitor.frames(hand.handId, { as_player })).join() : body.replace(">As in 30", ">");
  }
  return seen;
}

function streams(updates: Update[], text: string): Promise<void> {
  // The list can have a table's own stream and the shared one.
  const kinds = (some: Update[]) => new Set(some.map((update) => "regions" in update));
  const found = () => kinds(updates.filter((update) => JSON.stringify(update).includes(text)));
  return eventually(() => assert.deepEqual(found(), kinds(updates), `a stream lacks ${text}`));
}

test("nobody gets a hidden card or a foreign wallet, and the hunt finds planted ones", async () => {
  const room = await Room.open();
  const tableId = await room.table({ ann: 500, bob: 500, cat: 500 });
  await room.api.deposit({ playerId: "bob", amount: 987_653_321n, reference: "private-reference" });
  const wallet = /987,?65[34],?321|private-reference/;
  const viewers = [];
  for (const name of [...STAFF, "ann", "bob", "eve"]) {
    const [visitor, other] = [await room.visitor(name), name === "bob" ? "ann" : "bob"];
    const updates = name === "cashier" ? undefined : await visitor.watch(tableId, { as_player: other });
    if (updates) await visitor.share(tableId, updates);
    viewers.push({ name, visitor, other, updates, seen: [] as Values[] });
  }

  // Bob folds on seventh street, and the others go to the showdown.
  let hand = await room.deal(tableId);
  while (hand.street < Street.SEVENTH) hand = await room.act(hand);
  for (const { visitor, other, updates, seen } of viewers) {
    if (updates) await streams(updates, "seventh");
    seen.push({ ...(await gather(visitor, hand, other)), stream: JSON.stringify(updates ?? []) });
  }
  hand = await room.finish(hand, ({ turn }) => (turn?.playerId === "bob" ? TIMID : [ActionType.BET, ...CALM]));
  const opened = await room.api.openDeck({ handId: hand.handId, openedBy: "test", reason: "private-reason" });
  const players = opened.hand?.players ?? [];
  assert.equal(players[1].status, HandPlayerStatus.FOLDED);

  for (const { name, visitor, other, updates, seen } of viewers) {
    if (updates) await streams(updates, "settled");
    seen.push({ ...(await gather(visitor, hand, other)), stream: JSON.stringify(updates ?? []) });
    for (const [isOver, places] of seen.entries()) {
      const known = players.flatMap(({ playerId, status, cards }) => {
        const isOpen = playerId === name || (isOver && status === HandPlayerStatus.SHOWN);
        return cards.filter((_, place) => isOpen || !DOWN.includes(place));
      });
      const hidden = opened.deck.filter((card) => !known.includes(card));
      assert.deepEqual({ name, leaks: hunt(places, hidden) }, { name, leaks: [] });
    }
    const everything = JSON.stringify(seen);
    assert.equal(wallet.test(everything), name === "bob" || STAFF.includes(name), `${name} and the wallet of bob`);
    assert.equal(everything.includes("private-reason"), name === "auditor", `${name} and the reason`);
  }

  // What bob gets would be a leak for anybody else. The hunt finds his card in each kind of answer.
  const [card] = players[1].cards;
  const found = viewers.find(({ name }) => name === "bob")?.seen.flatMap((places) => hunt(places, [card])) ?? [];
  for (const end of [tableId, "/events", "stream", "step=999", "/steps", ...FILES.filter((it) => it !== "hand.csv")]) {
    assert(found.some((place) => place.endsWith(end)), `the hunt is blind for ${end}`);
  }
  assert(found.some((place) => place.startsWith("/events?watch")), "the hunt is blind for the shared stream");
  await room.api.updateTable({ tableId, settings: { displayName: card }, updateMask: { paths: ["display_name"] } });
  assert(hunt(await gather(await room.visitor("eve"), hand, ""), [card]).includes("/?wait=1"));
});

test("a delayed spectator sees nothing early", async () => {
  const room = await Room.open();
  const tableId = await room.table(undefined, { spectatorDelay: { seconds: 3600n } });
  const [ann, eve, owner] = await Promise.all(["ann", "eve", "owner"].map((name) => room.visitor(name)));
  const [live, ...delayed] = await Promise.all([ann, eve, owner].map((it) => it.watch(tableId, { as_player: "ann" })));
  await Promise.all([eve, owner].map((it, index) => it.share(tableId, delayed[index])));
  const signs = /Hand 1|To act|(?<!The lowest hand )wins|stack\\?">(?!500<)/;
  const isEarly = (text: string) => cardsIn(text).length > 0 || signs.test(text);
  const check = async (hand: Hand, stage: string) => {
    await streams(live, stage);
    assert(isEarly(JSON.stringify(live)));
    delayed.push(await eve.watch(tableId, { resume: live[live.length - 1].resume }));
    const seen = await gather(eve, hand, "ann");
    seen.staff = await owner.page(`/tables/${tableId}?as_player=ann`);
    seen.shared = (await owner.get(`/events?watch=${tableId}.${tableId}.`)).body;
    seen.streams = JSON.stringify(delayed);
    assert.deepEqual(Object.keys(seen).filter((place) => isEarly(seen[place])), []);
  };
  const hand = await room.deal(tableId);
  await check(hand, "third");
  await check(await room.finish(hand), "settled");

  const soon = await room.table(undefined, { spectatorDelay: { nanos: 300_000_000 } });
  const [updates, start] = [await eve.watch(soon), Date.now()];
  await room.deal(soon);
  await streams(updates, "Hand 1");
  assert(Date.now() - start >= 300);
});
