// What follows a player from page to page: their turns, the end of their token, and the deck roots.

import assert from "node:assert/strict";
import { sign } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { click, download, follow, newTab, shows, watch } from "./support/browser.js";
import { Visitor } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { eventually, test } from "./support/process.js";
import { Room, TIMID } from "./support/room.js";
import { FAIR, verify } from "./support/verify.js";

async function coversNothing(tab: Page): Promise<void> {
  await tab.setViewportSize({ width: 390, height: 664 });
  const covered = await tab.evaluate(() => {
    scrollTo(0, 0);
    const end = document.getElementById("alerts")?.getBoundingClientRect().bottom ?? Infinity;
    const boxes = [...document.querySelectorAll("main :is(.card, button)")].map((it) => it.getBoundingClientRect());
    return boxes.filter((box) => box.height && box.top < end).length;
  });
  assert.equal(covered, 0);
}

test("every page says whose turn it is, and rings if the player wants that", async () => {
  const room = await Room.open({ builtIn: true });
  const [past, tab] = [await room.play(await room.table()), await newTab(await room.visitor("ann"))];
  await tab.addInitScript("window.rings = 0; OscillatorNode.prototype.stop = () => rings++");
  await tab.goto(`/hands/${past.handId}`);
  const displayName = "<x-y>Late table with a name that is long";
  const hand = await room.turnOf("ann", await room.table(undefined, { displayName, currency: "cup" }));
  for (const path of ["", "/", "/verify", `/tables/${past.tableId}`]) {
    if (path) await tab.goto(path);
    await shows(tab, "#turns", `Your turn at ${displayName}`);
    assert.match(await tab.title(), /^Your turn · /);
    assert.equal(await tab.evaluate("rings"), 0);
  }
  await inspect(tab, "your-turn");
  await coversNothing(tab);
  await room.finish(hand, () => TIMID);
  await shows(tab, "#turns", /^$/);
  assert.doesNotMatch(await tab.title(), /Your turn/);

  await tab.getByLabel("Play a sound on my turn").check();
  await tab.goto("/");
  await tab.click("h1");
  await room.turnOf("ann", hand.tableId);
  await eventually(async () => assert.equal(await tab.evaluate("rings"), 1));
  await tab.click("#turns a");
  await shows(tab, "#actions", "Your turn");
  for (const path of ["/verify", "/check-a-hand.html"]) {
    const visitor = path === "/verify" ? new Visitor(room.url) : await room.visitor("ann");
    assert.doesNotMatch(await visitor.page(path), /alerts\.js/);
  }
});

test("the end of a token is announced, whatever the date on the phone", async () => {
  const room = await Room.open({ builtIn: true });
  const [header, claims] = room.token("ann").split(".");
  const exp = Math.floor(Date.now() / 1000) + 29 * 60;
  const short = { ...JSON.parse(Buffer.from(claims, "base64url").toString()), exp };
  const signed = `${header}.${Buffer.from(JSON.stringify(short)).toString("base64url")}`;
  const signature = sign(null, Buffer.from(signed), readFileSync(join(room.folder, "tokens.pem")));
  const tab = await newTab(await new Visitor(room.url).signIn(`${signed}.${signature.toString("base64url")}`));
  await tab.clock.install({ time: new Date("2001-01-01") });
  await watch(tab, (await room.deal(await room.table())).tableId);
  await shows(tab, "#alerts", /expires in 2\d min. Ask for a new link/);
  await coversNothing(tab);
  await click(tab, "OK");
  await shows(tab, "#alerts", /^$/);

  const cashier = await newTab(await room.visitor("cashier"));
  await cashier.clock.install();
  await cashier.goto("/players");
  await shows(cashier, "#alerts", /^$/);
  await cashier.clock.fastForward("23:40:00");
  await shows(cashier, "#alerts", "expires in");
  await click(cashier, "OK");
  await cashier.clock.fastForward("20:00");
  await shows(cashier, "#alerts", "has ended");
});

test("the first deck root that was seen in an open hand is checked on the players' page", async () => {
  const room = await Room.open({ builtIn: true });
  const [tableId, tab] = [await room.table(), await newTab(await room.visitor("ann"))];
  const cases: [when: string, atHand: RegExp, verdict: RegExp, says: RegExp, omits: RegExp][] = [
    ["start", /before the first action/, FAIR, /root that you kept/, /stayed the same/],
    ["middle", /in mid-hand/, FAIR, /root that you kept.*stayed the same until/s, /during play/],
    ["end", /has no deck root/, FAIR, /stayed the same during play/, /root that you kept/],
    ["changed", /another root/, /ROOT_MISMATCH/, /kept the deck root 0{64}/, /root that you kept/],
  ];
  for (const [when, atHand, verdict, says, omits] of cases) {
    // This page has no stream.
    await tab.goto("/sign-in");
    let hand = await room.deal(tableId);
    if (when === "middle") hand = await room.act(hand);
    if (when === "end") hand = await room.finish(hand, () => TIMID);
    const other = JSON.stringify([{ handId: hand.handId, root: "0".repeat(64), isLate: false }]);
    if (when === "changed") await tab.evaluate((it) => localStorage.setItem("razz-deck-roots", it), other);
    await watch(tab, tableId);
    await shows(tab, "#deck-root", Buffer.from(hand.deckRoot).toString("hex"));
    await room.finish(hand, () => TIMID);
    await tab.goto(`/hands/${hand.handId}`);
    await shows(tab, "#kept-root", atHand);
    await shows(tab, "#verdict", when === "changed" ? "has changed" : "verifies");
    const evidence = await download(tab, "Download the evidence");
    await follow(tab, "check it yourself");
    await verify(tab, evidence, verdict);
    await shows(tab, "main", says);
    assert.doesNotMatch(await tab.innerText("main"), omits);
  }
});
