// Other sites cannot use a visitor's browser, and users' text stays text.

import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expectFault, follow, newTab, shows, submit, watch } from "./support/browser.js";
import { type Values, Visitor, withQuery } from "./support/http.js";
import { defer, newFolder, Server, test } from "./support/process.js";
import { Room } from "./support/room.js";
import { commands, pages } from "./support/routes.js";

test("a POST from another origin changes nothing, and neither does a GET", async () => {
  const room = await Room.open();
  const origins = ["", "null", "https://other.example", "http://127.0.0.1", `${room.url}.other.example`];
  const foreign: Values[] = [...origins.map((origin) => ({ origin })), { "sec-fetch-site": "cross-site" }];
  for await (const [who, path, values] of commands(room)) {
    const [visitor, before] = [await room.visitor(who), await room.state()];
    for (const headers of foreign) assert.equal((await visitor.confirm(path, values, headers)).status, 403);
    await visitor.get(withQuery(path, { ...values, stage: "confirmed", request_id: crypto.randomUUID() }));
    assert.deepEqual(await room.state(), before, path);
    await visitor.confirm(path, values);
    assert.notDeepEqual(await room.state(), before, path);
  }
  const owner = await room.visitor("owner");
  for (const path of ["/sign-in", "/sign-out", "/audit/reconcile"]) {
    const { status, headers } = await owner.post(path, { token: room.token("ann") }, { origin: origins[2] });
    assert.deepEqual([status, headers["set-cookie"]], [403, undefined]);
  }

  // Another port is the same site, so the browser sends the cookie.
  const fields = Object.entries({ player_id: "eve", amount: "5", request_id: "1", stage: "confirmed" });
  const inputs = fields.map(([name, value]) => `<input name=${name} value=${value}>`).join("");
  const html = `<!doctype html><form method=post action=${room.url}/do/deposit>${inputs}<button>Send</button>`;
  const site = createServer((_, response) => response.end(html)).listen(0, "127.0.0.1");
  defer(() => site.close());
  await once(site, "listening");
  const [tab, url] = [await newTab(owner), `http://127.0.0.1:${(site.address() as AddressInfo).port}/`];
  await tab.goto(url);
  await follow(tab, "Send");
  await shows(tab, "main", "did not come from the console");
  await expectFault(tab, new RegExp(`a request to ${url}|403.*/do/deposit`));
  assert.equal(await room.balance("eve"), 0);
});

test("without access control, the console answers only under a name of this machine", async () => {
  const dealer = new Server(newFolder(), "serve", "--listen", "127.0.0.1:0", "--console", "127.0.0.1:0");
  const visitor = new Visitor(await dealer.consoleUrl());
  for (const host of ["localhost:80", "127.0.0.1", "[::1]:80"]) {
    assert.equal((await visitor.get("/", { host })).status, 200, host);
  }
  for (const host of ["other.example", "localhost.other.example", "127.0.0.1.other.example:80"]) {
    const headers = { host, origin: `http://${host}` };
    assert.equal((await visitor.get("/", headers)).status, 403, host);
    assert.equal((await visitor.confirm("/do/deposit", { player_id: "eve", amount: "5" }, headers)).status, 403, host);
  }
  assert.equal((await visitor.get("/", { "x-forwarded-for": "192.0.2.1" })).status, 403);
  assert.match(await visitor.page("/players"), /No wallet yet/);
});

test("signing in sets a guarded cookie for a valid token, and never leads to another site", async () => {
  const room = await Room.open();
  const [visitor, token] = [new Visitor(room.url), room.token("ann")];
  const flags = async (origin: string) =>
    (await visitor.post("/sign-in", { token }, { origin })).headers["set-cookie"]?.[0].split("; ").slice(1);
  assert.deepEqual(await flags(room.url), ["Path=/", "HttpOnly", "SameSite=Strict"]);
  assert.deepEqual(await flags(room.url.replace("http", "https")), ["Path=/", "HttpOnly", "SameSite=Strict", "Secure"]);

  for (const start of ["https://", "//", "/\\", "/\t/", " //", "javascript:", "/\r\nLocation: //"]) {
    const next = `${start}other.example`;
    assert.equal((await visitor.post("/sign-in", { token, next })).headers.location, "/", next);
    const { body } = await visitor.get(withQuery("/sign-in", { next }), { "sec-fetch-site": "cross-site" });
    assert.match(body, /content="0; url=\/".*data-next="\/"/, next);
  }

  const unsigned = room.token("owner").replace(/[^.]*$/, token.split(".")[2]);
  for (const wrong of ["", "a; Domain=example", unsigned]) {
    const { headers, body } = await visitor.post("/sign-in", { token: wrong });
    assert(!headers["set-cookie"] && body.includes('class="error"') && !body.includes(unsigned), wrong);
  }
  await visitor.signIn(token);
  const { headers, body } = await visitor.get("/");
  assert(!body.includes(token));
  assert.equal(headers["cache-control"], "no-store");
  assert.match(String(headers["content-security-policy"]), /script-src 'self';.*frame-ancestors 'none'/);
  const ended = await visitor.get("/", { cookie: visitor.cookie.replace(token, unsigned) });
  assert.match(ended.headers.location ?? "", /^\/sign-in.*ended=1/);
});

test("names and reasons with HTML, quotes and right-to-left marks stay text", async () => {
  const playerId = `"'><x-y/id=z>&lt;#?`;
  const text = `</title>${playerId}\u200fשלום`;
  const reversed = `${text}\u202eabc`;
  const room = await Room.open();
  const tableId = await room.table({ ann: 500 }, { displayName: reversed });
  const owner = await room.visitor("owner");
  const tab = await newTab(owner);
  const staysText = async (selector: string, expected = text) => {
    await shows(tab, selector, expected);
    assert.equal(await tab.locator("x-y").count(), 0, tab.url());
    const loose = await tab.evaluate(() => {
      const copy = document.body.cloneNode(true) as HTMLElement;
      for (const isolated of copy.querySelectorAll("bdi")) isolated.remove();
      return /\u200f/.test(copy.textContent) || /\u202e/.test(document.documentElement.textContent);
    });
    assert(!loose, `a mark of direction acts on other text at ${tab.url()}`);
  };

  await tab.goto("/do/deposit");
  await submit(tab, { Player: playerId, Amount: "500", Reference: text }, "Continue");
  await staysText(".facts");
  await follow(tab, "Deposit");
  await staysText("#transfers");
  await staysText("h1", playerId);
  await watch(tab, tableId);
  await room.api.takeSeat({ tableId, playerId, buyIn: 500n, displayName: text });
  const hand = await room.play(tableId);
  const { handId } = await room.deal(tableId);
  await room.api.voidHand({ handId, reason: reversed });
  await room.api.openDeck({ handId, openedBy: reversed, reason: reversed });
  await shows(tab, "#events", "Replay hand 2");
  for (const region of ["h1", "#felt", "#events", "#seats"]) await staysText(region);
  await tab.goto(`/hands/${handId}`);
  await tab.keyboard.press("End");
  await shows(tab, ".middle", "voided");
  for (const region of ["#frame", ".notice.warn"]) await staysText(region);
  const pair = withQuery("/pair", { a: playerId, b: "ann" });
  for (const path of ["/?wait=1", "/audit", "/hands", pair, withQuery("/search", { q: `${reversed}!` })]) {
    await tab.goto(path);
    await staysText("main");
  }
  await tab.goto(`/do/change-table?table_id=${tableId}`);
  assert.equal(await tab.getByLabel("Name").inputValue(), reversed);

  const { body: shared } = await owner.get(`/events?watch=${tableId}.${tableId}.`);
  assert(shared.includes("&lt;x-y") && !shared.includes("<x-y"));
  const tooMany = Array.from({ length: 33 }, () => `${crypto.randomUUID()}.${tableId}.`).join("&watch=");
  for (const wrong of ["", tableId, `${encodeURIComponent(playerId)}.${tableId}.`, tooMany]) {
    assert.equal((await owner.get(`/events?watch=${wrong}`)).status, 400, wrong);
  }

  // The same text in each parameter that a page can repeat.
  const names = "q id a b from currency player table hands next done player_id reason before".split(" ");
  for (const path of ["/sign-in", ...Object.keys(pages(hand))].filter((path) => !path.includes("."))) {
    for (const url of [path, ...names.map((name) => withQuery(path.split("?")[0], { [name]: reversed, wait: "1" }))]) {
      const { status, body } = await owner.get(url);
      assert(status < 500 && !body.includes("<x-y"), `${url}: ${status}`);
    }
  }
});
