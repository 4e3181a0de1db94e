// What a player learns from evidence, in `verify`, on the players' page and in the console.

import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { inspect as print } from "node:util";
import { gzipSync } from "node:zlib";
import type { Page } from "playwright-core";
import { ActionType, createClient } from "razz-dealer";
import { newTab, shows } from "./support/browser.js";
import { Visitor } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { defer, eventually, newFolder, PATIENCE_MS, run, test } from "./support/process.js";
import { present, Room, TIMID, WILD } from "./support/room.js";
import { FAIR, verify } from "./support/verify.js";

const RUST = [present(process.env.RAZZ_DEALER), "verify"];
const PYTHON = ["python3", "-B", "docs/examples/verify_evidence.py"];
const SCREENS = [{ width: 390, height: 664 }, { width: 1280, height: 720 }];

function outputOf([program, ...words]: string[], path: string, key: string): string {
  const options = key ? ["--verifier-key", key] : [];
  const { stdout, stderr } = spawnSync(program, [...words, path, ...options], { encoding: "utf8" });
  return stdout + stderr;
}

async function saveEvidence(room: Room, handId: string, asPlayer = "ann"): Promise<string> {
  const path = join(room.folder, `${handId}.json`);
  writeFileSync(path, (await room.api.getEvidence({ handId, asPlayer })).evidence);
  return path;
}

async function openPlayersPage(room: Room, path = "/verify") {
  const tab = await newTab(new Visitor(room.url));
  await tab.goto(`${path}#key=${(await room.api.getCheckpoint()).verifierKeys[0]}`);
  return tab;
}

const warningsOn = (page: Page) =>
  page.locator("[data-warning]").evaluateAll((all) => all.map((it) => it.dataset.warning));

async function playWithCut(room: Room) {
  const settings = { cutTime: { seconds: 10n }, timeToAct: { seconds: 3000n }, seatCount: 7 };
  const [tableId, cut] = [await room.table(undefined, settings), randomBytes(32)];
  const pledge = createHash("sha256").update("razz.pledge.v1").update(cut).digest();
  await room.api.pledgeCut({ tableId, playerId: "bob", pledge });

  const { handId } = await room.deal(tableId);
  await room.api.cut({ handId, playerId: "bob", cut });
  return room.finish(await room.hand(handId), () => TIMID);
}

test("the released page is the console's, and lists each street and each pot offline", async () => {
  const [room, folder] = [await Room.sandbox(), newFolder()];
  execFileSync("deploy/release", ["--page-only", folder]);
  const released = join(folder, "check-a-hand.html");
  assert(readFileSync(released, "utf8") === (await new Visitor(room.url).get("/check-a-hand.html")).body);

  const tableId = await room.table({ ann: 30, bob: 60, cy: 500 });
  const dealt = await room.script(tableId, ["Ac 2c 3c 4c 5c 9c Tc", "Ad 2d 4d 6d 7d 9d Td", "Ah 2h Kh Qh Jh 9h Th"]);
  const { handId } = await room.finish(dealt, () => WILD);
  const tab = await openPlayersPage(room, pathToFileURL(released).href);
  await tab.context().setOffline(true);
  await verify(tab, await saveEvidence(room, handId), /PROVED/);

  await shows(tab, ".streets", /ann pays an ante.*Third street\s+cy completes to 20.*ann [\w ]+, and is all-in/s);
  await shows(tab, ".streets", /Fourth street\s+Nobody could bet.*Fifth street.*Sixth street.*Seventh street/s);
  const pots = (await tab.locator(".awards section").allInnerTexts()).map((text) => text.replace(/\s+/g, " "));
  assert.deepEqual(pots, [
    "Main pot: 90 Player Put in Paid out ann 30 81 bob 30 cy 30 Rake 9",
    "Side pot 1: 60 Player Put in Paid out bob 30 54 cy 30 Rake 6",
  ]);
});

test("the players' page says who acted for a player, and names stay text", async () => {
  const room = await Room.open({ builtIn: true });
  const options = ["--key", "tokens.pem", "--role", "platform", "--name", "<img>support\u202e"];
  const { handId, turn, seq } = await room.deal(await room.table());
  const [first, second] = turn?.playerId === "ann" ? ["ann", "bob"] : ["bob", "ann"];
  const tokens = [room.token(first), run(room.folder, "tokens", "issue", ...options)];
  const [player, support] = tokens.map((token) => createClient(room.address, { token, timeoutMs: PATIENCE_MS }));
  for (const client of [player, support]) defer(() => client.close());
  const { hand } = await player.act({ handId, playerId: first, action: ActionType.BRING_IN, expectedSeq: seq });
  await support.act({ handId, playerId: second, action: ActionType.FOLD, expectedSeq: hand?.seq });

  const tab = await openPlayersPage(room);
  await verify(tab, await saveEvidence(room, handId, second), /sent 1 of your actions for you, as “<img>support/);
  const sent = await tab.locator(".streets li:has(.actor)").allTextContents();
  assert.deepEqual(sent, [`${second} folds. Sent for the player by “<img>support\\u{202e}” at the poker site.`]);
  await inspect(tab, "verify-actions");

  const late = await room.deal(await room.table(undefined, { timeToAct: { seconds: 1n } }));
  await eventually(async () => assert((await room.hand(late.handId)).endTime));
  await verify(tab, await saveEvidence(room, late.handId), /was timed out/);
  await shows(tab, ".streets", /folds\.\s+Timed out\. The dealer acted for the player/);
});

test("verify, the players' page and the console give the same verdicts and warnings", async () => {
  const room = await Room.sandbox();
  const [key] = (await room.api.getCheckpoint()).verifierKeys;
  const scripted = await room.finish(await room.script(await room.table(), ["Ac 2c 3c", "Ad 2d Kd"]), () => TIMID);
  const real = await Room.open({ builtIn: true });
  const won = await real.play(await real.table(undefined, { settleAfter: { seconds: 600n } }), () => TIMID);
  await real.api.voidHand({ handId: won.handId, reason: "A complaint" });
  const cases: [name: string, Room, handId: string, key: string, warnings: string[]][] = [
    ["uncut", real, (await real.play(await real.table())).handId, real.verifierKey, []],
    ["cut", real, (await playWithCut(real)).handId, real.verifierKey, []],
    ["voided", real, won.handId, real.verifierKey, ["voided after the win"]],
    ["keyless", real, won.handId, "", []],
    ["scripted", room, scripted.handId, key, ["scripted deck"]],
  ];

  const [page, usual] = [await openPlayersPage(real), await newTab(await real.visitor("ann"))];
  for (const [name, house, handId, given, warnings] of cases) {
    const [file, word] = [await saveEvidence(house, handId), given ? "PROVED" : "UNCHECKED"];
    const output = outputOf(RUST, file, given);
    await page.fill("#key", given);
    await verify(page, file, new RegExp(`${word} · ${handId}`));
    const url = given ? house.url : await house.startConsole();
    const tab = url === real.url ? usual : await newTab(await house.visitor("ann", url));
    await tab.goto(`/hands/${handId}`);

    assert.deepEqual(output.match(/^[A-Z]+|(?<=\nWARNING: )[^:]+/g), [word, ...warnings], name);
    assert.deepEqual([await warningsOn(page), await warningsOn(tab)], [warnings, warnings], name);
    for (const amber of [page.locator("#answer .warn"), tab.locator("#verdict.warn")]) {
      assert.equal(await amber.count(), Number(!given || warnings.length > 0), name);
    }
    for (const text of [output, await page.innerText("#answer"), await tab.innerText("#evidence")]) {
      assert.equal(text.includes("house could have picked this deal"), word === "PROVED", name);
    }
    if (name === "cut") await inspect(page, "verify-cut");
    if (name === "scripted") await inspect(tab, "hand-warning");
  }
});

test("an alert never covers the verdict that the browser has scrolled to", async () => {
  const room = await Room.open({ builtIn: true });
  const [{ handId, tableId }, tab] = [await room.play(await room.table()), await newTab(await room.visitor("ann"))];
  const file = await saveEvidence(room, (await playWithCut(room)).handId);
  await room.turnOf("ann", tableId);
  const assertUncovered = async (selector: string) => {
    await shows(tab, "#turns", "Your turn");
    const [alerts, box] = [await tab.locator("#alerts").boundingBox(), await tab.locator(selector).boundingBox()];
    assert(present(box).y >= present(alerts).height, `${selector} is at ${box?.y}`);
  };

  for (const screen of SCREENS) {
    await tab.setViewportSize(screen);
    await tab.goto(`/hands/${handId}`);
    await tab.click("#verdict");
    await assertUncovered("#evidence");
    await tab.goto(`/verify#key=${room.verifierKey}`);
    await verify(tab, file, FAIR);
    await assertUncovered("#answer");
  }
});

/** What people save, and what the verifiers must say about it. */
async function savedFiles(room: Room, handId: string): Promise<[string | Buffer, string][]> {
  const headers = { authorization: `Bearer ${room.token("ann")}`, "content-type": "application/json" };
  const post = async (method: string, request: object) => {
    const url = `http://${room.address}/razz.dealer.v1.${method}`;
    return (await fetch(url, { method: "POST", headers, body: JSON.stringify(request) })).text();
  };
  // The library waits until the hand is in the signed log. A plain POST before that would get NOT_LOGGED_YET.
  const message = await room.api.getEvidence({ handId });
  const [body, ann] = [await post("LogService/GetEvidence", { handId }), await room.visitor("ann")];
  const exports = ["phhs", "txt", "jsonl", "csv"].map((type) => ann.get(`/hands/${handId}/hand.${type}`));

  return [
    [body, "PROVED"],
    [JSON.stringify(message), "PROVED"],
    [JSON.stringify(message.evidence), "PROVED"],
    [Buffer.from(`\ufeff${JSON.stringify(JSON.parse(body), null, 4).replaceAll("\n", "\r\n")}`, "utf16le"), "PROVED"],
    [body.replace(/index \d+/, "index 0"), "NOT_IN_LOG"],
    [body.replace("{", '{"evidence":"",'), "changed"],
    [body.replace("{", '{"records":[],'), "changed"],
    [JSON.stringify(body), "changed"],
    [body.slice(0, 900), "cut off"],
    [body + body, "more than once"],
    [body.replace("evidence.v1", "evidence.v2"), "another format"],
    [`HTTP/1.1 200 OK\r\n\r\n${body}`, "headers of a response"],
    [`evidence: ${JSON.stringify(message.evidence)}`, "as a program prints it"],
    [print(message), "as a program prints it"],
    ["", "is empty"],
    [gzipSync(body), "compressed file"],
    [`{\\rtf1 ${body}}`, "document or a picture"],
    [(await ann.get(`/hands/${handId}`)).body, "web page"],
    [await post("LogService/GetEvidence", {}), "error message"],
    [await post("DealerService/GetHand", { handId }), "hand history"],
    ...(await Promise.all(exports)).map((it): [string, string] => [it.body, "hand history"]),
  ];
}

test("the verifiers accept a saved response, and say what any other file is", async () => {
  const [room, folder] = [await Room.sandbox(), newFolder()];
  const [key] = (await room.api.getCheckpoint()).verifierKeys;
  const files = await savedFiles(room, (await room.play(await room.table())).handId);
  const pathOf = (index: number) => join(folder, `saved-${index}.json`);
  for (const [index, [content]] of files.entries()) writeFileSync(pathOf(index), content);

  const outputs = [RUST, PYTHON].map((verifier) => outputOf(verifier, folder, key).split("\n"));
  const tab = await openPlayersPage(room);
  for (const [index, [, answer]] of files.entries()) {
    const [rust, python] = outputs.map((lines) => present(lines.find((line) => line.includes(pathOf(index)))));
    assert(rust.includes(answer), `${answer}: ${rust}`);
    assert.equal(/^[A-Z_]+:/.exec(python)?.[0], /^[A-Z_]+:/.exec(rust)?.[0], python);
    await verify(tab, pathOf(index), new RegExp(`${answer}.*saved-${index}\\.json`, "s"));
  }
});
