// `tokens invite`, its links, and "New game".

import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { click, expectFault, shows } from "./support/browser.js";
import { type Values, Visitor, words } from "./support/http.js";
import { inspect, SCREENSHOTS } from "./support/inspect.js";
import { assertNoToken, linksIn, newPhone, withClaims } from "./support/invitations.js";
import { defer, newFolder, run, test } from "./support/process.js";
import { present, Room } from "./support/room.js";

function invite(folder: string, options: string): string {
  return run(folder, "tokens", "invite", "--key", "tokens.pem", ...options.split(" "));
}

test("invitations go into a new private file, and wrong ones are refused with advice", async () => {
  const folder = newFolder();
  run(folder, "tokens", "new-key", "tokens.pem", "--jwks", "tokens.json");
  const [file, url] = [join(folder, "invitations.html"), "--url https://club.test"];
  const many = (length: number) => Array.from({ length }, (_, index) => String(index).padStart(64, "x")).join(" ");
  const refusals: [string, RegExp][] = [
    [url, /<PLAYER>/],
    [`${url} ann bob ann`, /ann is listed twice/],
    [`${url} ann house`, /house is reserved/],
    [`${url} --host ann ann`, /needs two names/],
    [`${url} José`, /without accents/],
    [`${url} ann, bob`, /commas/],
    [`${url} ${many(101)}`, /at most 100/],
    [`${url} --host host ${many(50)}`, /invite fewer/],
    [`${url}/poker ann`, /without a path/],
    ["--url https://me@club.test ann", /or user/],
    ["--url club.test:8080 ann", /such as https:/],
    ["--url http://0.0.0.0:8080 --plain-http ann", /no phone can open/],
    ["--url http://club.test ann", /add --plain-http/],
  ];
  for (const [options, stderr] of refusals) assert.throws(() => invite(folder, options), { status: 2, stderr });
  assert(!existsSync(file));
  const house = "tokens issue --key tokens.pem --role player --name house".split(" ");
  assert.throws(() => run(folder, ...house), { status: 2, stderr: /house is reserved/ });

  const odd = `"'><x-y>&+#`;
  assert.doesNotMatch(invite(folder, `--url http://[::1]:8080 --host <x-y> ann ${odd}`), /eyJ/);
  const written = readFileSync(file, "utf8");
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.doesNotMatch(written, /<x-y|<script|src=/);
  assert.equal(new URL(linksIn(folder)[0]).searchParams.get("players"), `ann ${odd}`);
  assert.throws(() => invite(folder, `${url} bob`), { status: 2, stderr: /already exists: .*--out/ });
  assert.equal(readFileSync(file, "utf8"), written);
});

test("over plain HTTP, a link signs in or says what to do, also from another site", async () => {
  const room = await Room.open({ builtIn: true });
  const url = room.url.replace("127.0.0.1", "club.test");
  invite(room.folder, `--url ${url} --plain-http ann bob`);
  const [[ann, bob], phone] = [linksIn(room.folder), await newPhone(url)];
  const changed = (claims: object) => `${url}/sign-in#${withClaims(room.folder, ann, claims)}`;
  await phone.goto("/sign-in#");
  await shows(phone, "main", "open the whole link");
  // Each of these changes only the fragment.
  for (const [link, advice] of [
    [ann.slice(0, -10), /cut off. Scan the code again/],
    [changed({ exp: 1 }), /has expired\s+Ask your host/],
    [ann.slice(0, 60), /cut off/],
    [changed({ aud: "other" }), /Ask your host.*another audience/s],
    [`${ann.slice(0, 200)}…`, /cut off/],
  ] as const) {
    await phone.goto(link);
    await shows(phone, "main", advice);
  }
  if (SCREENSHOTS) await inspect(phone, "link-cut");
  await phone.context().setOffline(true);
  await phone.goto(ann);
  await shows(phone, "main", "Check your Wi-Fi");
  await phone.context().setOffline(false);
  await click(phone, "Try again");
  await shows(phone, ".who", "ann");
  const [cookie] = await phone.context().cookies();
  assert.equal(Math.round((cookie.expires - Date.now() / 1000) / 3600), 7 * 24);

  const targets = { hands: `${url}/hands`, ann, bob };
  const html = Object.entries(targets).map(([name, to]) => `<a rel=noreferrer href=${to}>${name}</a> `);
  const site = createServer((_, response) => response.end(`<!doctype html>${html.join("")}`)).listen(0, "127.0.0.1");
  defer(() => site.close());
  await once(site, "listening");
  const chat = `http://127.0.0.1:${(site.address() as AddressInfo).port}/`;
  for (const [name, selector, text] of [
    ["hands", "h1", "Hands"],
    ["ann", ".who", "ann"],
    ["bob", "main", "signed in as ann. The link is for bob"],
  ]) {
    await phone.goto(chat);
    await click(phone, name);
    await shows(phone, selector, text);
  }
  await inspect(phone, "link-switch");
  assert.equal((await phone.context().cookies())[0].value, cookie.value);
  await click(phone, "Switch");
  await shows(phone, ".who", "bob");
  await assertNoToken(phone);
  await expectFault(phone, /ERR_INTERNET_DISCONNECTED/);
  await expectFault(phone, new RegExp(`a request to ${chat}`));
});

test("a new game is checked before any deposit, and a reload finishes it", async () => {
  const room = await Room.open({ builtIn: true });
  const [host, path] = [await room.visitor("host"), "/do/new-game"];
  const game = { players: "ann, bob cat", "settings.stakes.small_bet": "20", chips: "1,000", rebuys: "1" };
  const before = await room.state();
  const refusals: [Values, RegExp][] = [
    [{ players: "ann bob ann" }, /ann is there twice/],
    [{ players: "ann; bob; ann" }, /ann is there twice/],
    [{ players: "ann house" }, /house is reserved/],
    [{ players: "ann José" }, /without accents/],
    [{ players: "," }, /1 to 100 names/],
    [{ chips: "39" }, /at least one big bet: 40/],
    [{ chips: "9000000000000000000" }, /at most/],
    [{ rebuys: "101" }, /at most 100/],
    [{ "settings.stakes.small_bet": "1" }, /at least 5/],
    [{ "settings.stakes.small_bet": "2/4" }, /count in cents: 200\/400/],
    [{ "settings.stakes.small_bet": "0.50/1" }, /count in cents: 25\/50/],
  ];
  for (const [wrong, advice] of refusals) {
    for (const stage of ["", "confirmed"]) {
      assert.match(words((await host.confirm(path, { ...game, ...wrong, stage })).body), advice);
    }
  }
  for (const who of ["table-manager", "cashier", "ann"]) {
    assert.equal((await (await room.visitor(who)).confirm(path, game)).status, 403, who);
  }
  assert.equal((await new Visitor(room.url).confirm(path, game)).headers.location, "/sign-in?form=1");
  assert.deepEqual(await room.state(), before);

  // A full wallet stops it halfway.
  const form = { ...game, request_id: crypto.randomUUID() };
  await room.api.deposit({ playerId: "bob", amount: 10n ** 15n });
  assert.match(words((await host.confirm(path, form)).body), /table is open, but .* no chips yet: bob, cat/);
  await room.api.withdraw({ playerId: "bob", amount: 10n ** 15n - 7n });
  for (const _ of [1, 2]) assert.equal((await host.confirm(path, form)).status, 303);
  for (const other of [{ rebuys: "2" }, { players: "dan ann" }]) {
    assert.match((await host.confirm(path, { ...form, ...other })).body, /already carried out/);
  }
  const balances = await Promise.all(["ann", "bob", "cat", "dan"].map((it) => room.balance(it)));
  assert.deepEqual(balances, [2000, 2007, 2000, 0]);
  const { tables } = await room.api.listTables();
  const { selfService, guests, maxBuyIn, timeToAct, dealAfter } = present(tables[0].settings);
  assert.deepEqual([tables.length, guests?.playerIds, maxBuyIn], [1, ["ann", "bob", "cat"], 1000n]);
  assert(selfService && timeToAct);
  assert(present(dealAfter).seconds >= 9n, "an all-in leaves too little time to read its cards");

  // A second game and a misspelt revocation are allowed, but get a warning.
  for (const name of ["ann", "Ann"]) {
    assert.equal((await host.page(`${path}?players=${name}`)).includes("is still open"), name === "ann");
    const question = await host.confirm("/do/revoke-tokens", { name, reason: "lost", stage: "" });
    assert.equal(question.body.includes("No player named"), name === "Ann");
  }
});
