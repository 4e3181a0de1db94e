// Stopping and resuming play in the whole room.

import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { expectFault, follow, newTab, shows, submit, watch } from "./support/browser.js";
import { measure, OTHERS } from "./support/fit.js";
import { all, words } from "./support/http.js";
import { inspect } from "./support/inspect.js";
import { defer, Server, test } from "./support/process.js";
import { Room } from "./support/room.js";
import { EVERYBODY, FORMS, pages } from "./support/routes.js";

const NOTICE = /Play is stopped/;
const NO_NOTICE = /^(?!.*Play is stopped)./s;
const REASON = "private-reason";

/** Starts a console behind a proxy that holds its calls to ReportService until `release`. */
async function consoleWithHeldReports(room: Room): Promise<{ url: string; release: () => void }> {
  const gate = new EventTarget();
  const released = once(gate, "release");
  // The console cancels slow calls, and the end of a test breaks the connections.
  const ignore = () => {};
  const dealer = connect(`http://${room.address}`).on("error", ignore);

  const proxy = createServer(async (request, response) => {
    if (request.url.includes(".ReportService/")) await released;
    if (request.stream.destroyed) return;

    const call = dealer.request(request.headers).on("error", ignore);
    call.on("response", ({ ":status": status = 200, ...headers }) => response.writeHead(status, headers));
    call.on("trailers", (trailers) => response.addTrailers(trailers));
    request.pipe(call).pipe(response);
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  defer(() => {
    proxy.close();
    dealer.destroy();
  });

  const { port } = proxy.address() as AddressInfo;
  const server = new Server(room.folder, "console", "--connect", `127.0.0.1:${port}`, "--listen", "127.0.0.1:0");
  return { url: await server.consoleUrl(), release: () => gate.dispatchEvent(new Event("release")) };
}

test("an operator stops and resumes play, and a player and a spectator see that live, but not why", async () => {
  const room = await Room.open();
  const tableId = await room.table();
  const hand = await room.turnOf("ann", tableId);
  const operator = await newTab(await room.visitor("operator"));
  const [player, spectator] = [await newTab(await room.visitor("ann")), await newTab(await room.visitor("eve"))];
  for (const tab of [player, spectator]) {
    await watch(tab, tableId);
    await shows(tab, "body", NO_NOTICE);
  }

  await operator.goto("/");
  await follow(operator, "Stop play");
  await submit(operator, { Reason: REASON }, "Continue");
  await follow(operator, "Stop play");
  for (const tab of [operator, player, spectator]) await shows(tab, "body", NOTICE);
  for (const tab of [player, spectator]) assert(!(await tab.content()).includes(REASON));

  // The open hand goes on, so the notice must leave room for it on a phone.
  await measure(player, "stopped-turn", OTHERS);
  await room.finish(hand);
  await spectator.reload();
  await shows(spectator, "body", NOTICE);
  await inspect(spectator, "table-stopped");
  await operator.goto("/");
  await inspect(operator, "room-stopped");

  await follow(operator, "Resume play");
  await follow(operator, "Continue");
  await follow(operator, "Resume play");
  for (const tab of [operator, player, spectator]) await shows(tab, "body", NO_NOTICE);
  await room.deal(tableId);
  await operator.goto("/staff-records");
  await shows(operator, "main", /Play resumed.*operator.*Play stopped.*operator.*private-reason/s);
});

test("slow reports do not delay a stop, and the page loads them later or says that it could not", async () => {
  const room = await Room.open();
  await room.table();
  const { url, release } = await consoleWithHeldReports(room);
  const operator = await newTab(await room.visitor("operator", url));

  await operator.route(/wait=1/, (route) => route.abort(), { times: 1 });
  await operator.goto("/");
  await shows(operator, "#reports", "The reports did not load");
  await expectFault(operator, /ERR_FAILED.*wait=1/);

  await operator.reload();
  await shows(operator, "#reports", "The reports are loading");
  await follow(operator, "Stop play");
  await submit(operator, { Reason: REASON }, "Continue");
  await follow(operator, "Stop play");
  await shows(operator, "body", NOTICE);

  await operator.goto("/");
  await shows(operator, "#reports", "The reports are loading");
  release();
  await shows(operator, "#rake", "Rake today");
  await shows(operator, "#books", "Every chip is accounted for");
});

test("everybody sees a stop, but only operators and the platform have its buttons", async () => {
  const room = await Room.open({ builtIn: true });
  const visitors = await Promise.all(EVERYBODY.map((name) => room.visitor(name)));

  for (const form of ["stop-play", "resume-play"]) {
    if (form === "resume-play") await room.api.stopPlay({ reason: REASON });
    for (const [index, name] of EVERYBODY.entries()) {
      assert.match(await visitors[index].page("/"), form === "resume-play" ? NOTICE : NO_NOTICE, name);
      for (const path of ["/", "/staff-records"]) {
        const offered = new Set(all((await visitors[index].get(path)).body, /href="\/do\/(\w+-play)/g));
        assert.deepEqual([...offered], FORMS[form].includes(name) ? [form] : [], `${name} at ${path}`);
      }
    }
  }
});

test("a rejected deal or buy-in names the stop, and no page gives a player its reason", async () => {
  const room = await Room.open({ builtIn: true });
  const [hand, cup] = [await room.play(await room.table()), await room.tournament("cup")];
  const [manager, ann] = [await room.visitor("table-manager"), await room.visitor("ann")];
  await room.api.stopPlay({ reason: REASON });

  for (const [path, form] of [
    ["/do/add-chips", { table_id: hand.tableId, player_id: "ann", amount: "1" }],
    [`/tables/${hand.tableId}/play`, { move: "deal", hand_number: "2" }],
    [`/tables/${cup}/play`, { move: "deal", hand_number: "1" }],
  ] as const) {
    const alerts = all((await manager.confirm(path, form)).body, /role="alert"[^>]*>(.*?)<\//gs);
    assert.match(words(alerts.join()), /stopped/, path);
  }
  for (const path of [...Object.keys(pages(hand)), `/tables/${cup}`]) {
    assert(!(await ann.get(path)).body.includes(REASON), path);
  }
});
