// Support finds the hand of a complaint, and a player can export and check her own.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ActionType } from "razz-dealer";
import { click, download, expectFault, follow, newTab, shows, submit } from "./support/browser.js";
import { all, Visitor } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { CALM, present, Room, TIMID } from "./support/room.js";
import { verify } from "./support/verify.js";

const CARDS = ["Ks Qs Js Ts 9s 8s 7s", "Ah 2h 3h 4h 5h 6h 7h"];

/** Changes the hash of one record of a hand, while the dealer is stopped. */
async function damage(room: Room, handId: string) {
  await room.dealer.stop();
  const hand = `hand = x'${handId.replaceAll("-", "")}'`;
  const sql = `DROP TRIGGER hand_records_stay; UPDATE hand_records SET hash = zeroblob(32) WHERE seq = 2 AND ${hand}`;
  const script = `import sqlite3; sqlite3.connect("razz.db").executescript("${sql}")`;
  execFileSync("python3", ["-c", script], { cwd: room.folder });
  await room.startDealer();
}

test("a hand is found by its time, and leads to its neighbours", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, other] = [await room.table(), await room.table()];
  const first = await room.play(tableId, () => TIMID);
  // More hands than one page of the search for the next hand holds.
  for (let count = 0; count < 22; count++) await room.play(count === 0 ? other : tableId, () => TIMID);
  const tab = await newTab(await room.visitor("auditor"));
  // The console's time zone is UTC.
  const minute = (offset: number) => new Date((Number(first.startTime?.seconds) + 60 * offset) * 1000).toISOString();

  for (const [offset, expected] of [[-5, /Hand 22/], [9, /Hand 22/], [-30, /No hands/], [30, /No hands/]] as const) {
    await tab.goto("/hands");
    await submit(tab, { "First day": minute(offset).slice(0, 10), "At about": minute(offset).slice(11, 16) }, "Show");
    await shows(tab, "#hands", expected);
  }
  const addresses = [
    [`at=${minute(0).slice(11, 16)}`, /Hand 22/],
    [`from=${minute(0).slice(0, 16)}&to=${minute(0).slice(0, 16)}`, /Hand 1\b/],
    [`from=${minute(30).slice(0, 16)}`, /No hands/],
    [`to=${minute(-1)}`, /No hands/],
    ["at=21:07&from=2020-01-01&to=2020-01-02", /needs one date/],
  ] as const;
  for (const [query, expected] of addresses) {
    await tab.goto(`/hands?${query}`);
    await follow(tab, "Show");
    await shows(tab, "#hands", expected);
  }

  // A period of several days drops the time of day, whether that was sent or only typed.
  for (const path of ["/hands?at=21:07", "/hands"]) {
    await tab.goto(path);
    if (path === "/hands") await tab.getByLabel("At about").fill("21:07");
    await follow(tab, "Last month");
    await shows(tab, "#hands", /No hands/);
  }

  await tab.goto(`/hands/${first.handId}`);
  const steps = [["Next hand", "Hand 2 at"], ["Next hand", "Hand 3 at"], ["Previous hand", "Hand 2 at"]];
  for (const [button, expected] of [...steps, ["Previous hand", "Hand 1 at"], ["Previous hand", "no earlier hand"]]) {
    await follow(tab, button);
    await shows(tab, "main", expected);
  }
  await tab.goto(`/hands/${(await room.api.getTable({ tableId })).table?.hand?.handId}`);
  await follow(tab, "Next hand");
  await shows(tab, "main", "no later hand");
});

test("a player exports her hands with her cards and results, and an opened deck names a mucked low", async () => {
  const room = await Room.sandbox();
  const tableId = await room.table();
  const folded = await room.finish(await room.script(tableId, CARDS), ({ turn }) =>
    turn?.playerId === "bob" ? TIMID : CALM,
  );
  const mucked = await room.finish(await room.script(tableId, CARDS), () => [ActionType.MUCK, ActionType.BET, ...CALM]);
  const bob = await newTab(await room.visitor("bob"));
  await bob.goto("/hands");
  const save = async (label: string) => readFileSync(await download(bob, label), "utf8");

  const results = [mucked, folded].map(({ players }) => String(players[1].won - players[1].paidIn));
  assert.deepEqual(all(await save("Download CSV"), /,([^,]*)\r\n/g), ["net", ...results]);
  assert.deepEqual(all(await save("PHH"), /d dh p1 (\S{4})Js/g), ["????", "KsQs"]);
  assert.equal(all(await save("PokerStars text"), /(Dealt to bob \[Ah 2h 3h\])$/gm).length, 2);
  assert.equal((await save("JSON")).trim().split("\n").length, 2);
  assert.equal((await save("CSV")).trim().split("\n").length, 1 + 2 * 2);
  await inspect(bob, "own-hands");

  const auditor = await newTab(await room.visitor("auditor"));
  await auditor.goto(`/do/open-deck?hand_id=${mucked.handId}`);
  await submit(auditor, { Reason: "a complaint" }, "Open the deck");
  await shows(auditor, "#result", "Mucked J-10-9-8-7");
});

test("an export leaves out a damaged hand, and its name says so", async () => {
  const room = await Room.open();
  const [damaged, whole] = [await room.play(await room.table()), await room.play(await room.table())];
  const tab = await newTab(await room.visitor("auditor"));
  await damage(room, damaged.handId);

  await tab.goto("/hands");
  for (const label of ["PHH", "PokerStars text", "CSV"]) assert.match(await download(tab, label), /-incomplete\.\w+$/);
  const file = await download(tab, "JSON");
  assert.match(file, /-incomplete\.jsonl$/);
  assert.deepEqual(all(readFileSync(file, "utf8"), /^.*?"handId":"(.*?)".*$/gm), [whole.handId]);

  await tab.goto(`/hands?table=${whole.tableId}`);
  assert.doesNotMatch(await download(tab, "JSON"), /incomplete/);
  await tab.goto("/hands?table=00000000-0000-4000-8000-00000000dead");
  await shows(tab, "main", "No table that you may see has the id");
  await tab.goto(`/export/hand.jsonl?table=${damaged.tableId}`);
  await shows(tab, "main", `nothing was exported, because these hands cannot be read: ${damaged.handId}`);
  await expectFault(tab, /503/);
});

test("an old closed table keeps its name in lists, and the search finds it", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table(undefined, { displayName: "Opening night" });
  await room.play(tableId, () => TIMID);
  await room.api.closeTable({ tableId, afterHand: true });
  await Promise.all(Array.from({ length: 101 }, () => room.table({})));
  const tab = await newTab(await room.visitor("auditor"));

  await tab.goto("/hands");
  await shows(tab, "#hands", "Opening night");
  await tab.goto("/search?q=opening");
  await shows(tab, "h1", "Opening night");
});

test("the audit's findings outlast Back and a reload, have a file, and explain a damaged hand", async () => {
  const room = await Room.open();
  const { handId } = await room.play(await room.table());
  const tab = await newTab(await room.visitor("auditor"));
  await damage(room, handId);

  await tab.goto("/audit");
  await click(tab, "Run the check");
  await follow(tab, "See the hand");
  await shows(tab, "main", /The dealer reports: .*restore a backup/s);
  await expectFault(tab, new RegExp(`503.*${handId}`));

  for (const comeBack of [() => tab.goBack(), () => tab.reload()]) {
    await comeBack();
    await shows(tab, "#outcome", /finding.*See the hand.*This check ended at/s);
  }
  const file = readFileSync(await download(tab, "Download the findings"), "utf8");
  assert.match(file, new RegExp(`^kind,text,.*\\nfinding,[^\\n]*,${handId},.*\\nnot_checked,`, "s"));

  await follow(tab, "Sign out");
  await tab.waitForSelector("#token");
  assert.equal(await tab.evaluate(() => sessionStorage.getItem("razz-audit")), "");
});

test("the players' page is green only with her own cards, and explains a removal and a mistyped key", async () => {
  const room = await Room.open({ builtIn: true });
  const tableId = await room.table();
  const { handId } = await room.deal(tableId);
  await room.api.leaveSeat({ tableId, playerId: "ann", afterHand: true });
  // The dealer acts for her a moment later, and folds at the first bet.
  await eventually(async () => {
    const hand = await room.hand(handId);
    if (hand.turn?.playerId === "bob") await room.act(hand, [ActionType.COMPLETE, ActionType.RAISE]);
    assert(hand.endTime);
  });
  const evidence = async (asPlayer: string) => JSON.parse((await room.api.getEvidence({ handId, asPlayer })).evidence);
  const [own, open] = [await evidence("ann"), await evidence("")];
  const tab = await newTab(new Visitor(room.url));
  await tab.goto(`/verify#key=${room.verifierKey}`);

  const cases = [
    [own, /ann\) was away or leaving the table/, "good"],
    [open, /Hidden cards were not checked/, "plain"],
    [{ ...open, player_id: "ann" }, /But your down cards are not proved/, "warn"],
  ] as const;
  for (const [content, verdict, tone] of cases) {
    const path = join(room.folder, `${tone}.json`);
    writeFileSync(path, JSON.stringify(content));
    await verify(tab, path, verdict);

    assert.match(present(await tab.getAttribute(".verdict", "class")), new RegExp(tone));
    assert.doesNotMatch(await tab.innerText("main"), /timed out/i);
  }

  await tab.fill("#key", room.verifierKey.replace(/.$/, (last) => (last === "A" ? "B" : "A")));
  await shows(tab, "#key-error", "A character of this one is wrong");
});
