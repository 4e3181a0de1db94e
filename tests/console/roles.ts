// The console has no rights of its own.

import assert from "node:assert/strict";
import { all, Visitor, withQuery } from "./support/http.js";
import { eventually, test } from "./support/process.js";
import { Room } from "./support/room.js";
import { commands, EVERYBODY, FORMS, pages, READERS } from "./support/routes.js";

const MENUS: Record<string, string> = {
  platform: "/ /hands /players /results /books /payments /suspicious /suspicious#quick-losses /staff-records",
  "table-manager": "/ /hands /players /results /books /payments /suspicious /suspicious#quick-losses /staff-records",
  reader: "/ /hands /players /results /books /payments /suspicious /suspicious#quick-losses",
  cashier: "/ /players /payments",
  auditor: "/ /hands /players /results /books /payments /suspicious /suspicious#quick-losses /staff-records /audit",
  operator: "/ /hands /players /results /books /payments /suspicious /suspicious#quick-losses /staff-records /audit",
  ann: "/ /hands /player",
};

test("each role gets its pages, is offered its forms, and finds no link that it may not follow", async () => {
  const room = await Room.open({ builtIn: true });
  const hand = await room.play(await room.table());
  await room.deal(hand.tableId);
  const [running, paused] = [await room.tournament("cup"), await room.tournament("open")];
  await room.api.pauseTournament({ tableId: paused, reason: "dinner" });
  await room.api.suspendPlayer({ playerId: "bob", reason: "a chargeback" });
  const tournaments = { [`/tables/${running}`]: READERS, [`/tables/${paused}`]: READERS };

  // Only a room whose lease has lapsed offers to end it.
  await room.api.renewLease();
  const owner = await room.visitor("owner");
  await eventually(async () => assert.match(await owner.page(`/tables/${hand.tableId}`), /has not renewed its lease/));
  assert.match(await (await room.visitor("ann")).page(`/tables/${hand.tableId}`), /Clocks are paused/);
  const duringLapse: Record<string, string[]> = {};
  for (const name of EVERYBODY) {
    duringLapse[name] = all(await (await room.visitor(name)).page("/"), /href="(\/do\/end-lease[^"#]*)/g);
  }
  await room.api.endLease();

  for (const name of EVERYBODY) {
    const [visitor, links] = [await room.visitor(name), new Set(duringLapse[name])];
    for (const [path, allowed] of Object.entries({ ...pages(hand), ...tournaments })) {
      for (const url of [path, withQuery(path, { as_player: "bob", role: "operator" })]) {
        const { status, body } = await visitor.get(url);
        assert.equal(status, allowed.includes(name) ? 200 : 403, `${status} for ${name} at ${url}`);
        for (const link of all(body, /href="(\/[^"#]*)/g)) links.add(link.replaceAll("&amp;", "&"));
      }
    }
    // Only a stopped room offers to resume play.
    await room.api.stopPlay({ reason: "an incident" });
    for (const link of all(await visitor.page("/"), /href="(\/do\/[^"#]*)/g)) links.add(link.replaceAll("&amp;", "&"));
    await room.api.resumePlay();

    const [menu] = all(await visitor.page("/"), /<nav(.*?)<\/nav>/g);
    assert.equal(all(menu, /href="(.*?)"/g).join(" "), MENUS[name]);
    const offered = new Set(all([...links].join(" "), /\/do\/([\w-]+)/g));
    assert.deepEqual(offered, new Set(Object.keys(FORMS).filter((form) => FORMS[form].includes(name))));
    for (const link of links) {
      const { status, body } = await visitor.get(link);
      assert(status < 400 && !body.includes('class="notice bad" role'), `${name} is offered ${link}: ${status}`);
    }
    const audit = await visitor.post("/audit/reconcile", {});
    assert.equal(audit.status, MENUS[name].includes("/audit") ? 200 : 403, name);
  }
  const stranger = new Visitor(room.url);
  for (const path of Object.keys(pages(hand))) {
    const { headers, body } = await stranger.get(path);
    assert.deepEqual([headers.location, body], [withQuery("/sign-in", { next: path }), ""]);
  }
});

for (const builtIn of [false, true]) {
  test(`a command works only for its role, and only once: ${builtIn ? "serve --console" : "console"}`, async () => {
    const room = await Room.open({ builtIn });
    const visitors: Record<string, Visitor> = { stranger: new Visitor(room.url) };
    for (const name of [...EVERYBODY, "bob"]) visitors[name] = await room.visitor(name);
    for await (const [first, path, values, peer = first] of commands(room)) {
      const who = builtIn ? peer : first;
      const others = EVERYBODY.filter((it) => it !== first && it !== peer);
      const before = await room.state();
      const disguise = { as_player: values.player_id ?? "bob" };
      for (const name of ["stranger", ...others, ...(who === "ann" ? ["bob"] : [])]) {
        for (const more of [{}, disguise]) {
          const { status, headers, body } = await visitors[name].confirm(withQuery(path, more), { ...values, ...more });
          const isRefused = name === "stranger" ? headers.location === "/sign-in?form=1" : /role="alert"/.test(body);
          assert(isRefused && status < 500, `${name} at ${path}: ${status} ${body}`);
        }
      }
      assert.deepEqual(await room.state(), before, `${path} has worked for another role`);

      const form = { ...values, request_id: crypto.randomUUID() };
      await visitors[who].confirm(path, form);
      const after = await room.state();
      assert.notDeepEqual(after, before, `${path} has not worked for ${who}`);
      assert.doesNotMatch((await visitors[who].confirm(path, form)).body, /role="alert"|class="error"/);
      assert.deepEqual(await room.state(), after, `${path} has worked twice`);
    }
  });
}
