// A stock client for server-sent events, and the program in docs/api/streams.md, which must be in manual.mjs.

import { deepEqual, equal, ok } from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import type { TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { createEventSource, type EventSourceMessage } from "eventsource-client";
import { type Dealer, TOKENS, withDealer } from "./dealer.js";
import { act, callsTo, dealHand, type Hand, playWatched, type Update } from "./hand.js";
import { startNginx, startProgram, waitUntil } from "./programs.js";

/** Watches a hand with the library's default settings. */
function watch(t: TestContext, url: string, handId: string) {
  const messages: EventSourceMessage[] = [];
  const source = createEventSource({
    url: `${url}/razz.dealer.v1.WatchService/WatchHand`,
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ handId }),
    onMessage(message) {
      messages.push(message);
      if (message.event === "end") source.close();
    },
  });
  t.after(() => source.close());
  const updates = (): Update[] => messages.filter(({ event }) => !event).map(({ data }) => JSON.parse(data));
  return { updates, hasEnded: () => messages.at(-1)?.event === "end" };
}

/** Stops the dealer, and plays two actions on another port, where no watcher can see them. */
async function playUnseen(dealer: Dealer, signal: NodeJS.Signals, hand: Hand) {
  await dealer.stop(signal);
  const call = callsTo({ ...dealer, url: await dealer.start() });
  const later = await act(call, await act(call, hand));
  await dealer.stop("SIGKILL");
  return later;
}

/** A history names the hole cards that were shown later, and a live stream cannot. */
const withoutHoleCards = (text: string) => text.replace(/gets .+ down/, "gets a hole card");

/** The text of each event in the hand's history, after the first `skipped`. */
async function recordedEvents({ url, token }: Dealer, handId: string, skipped = 0): Promise<string[]> {
  const response = await fetch(`${url}/razz.dealer.v1.HistoryService/GetHandHistory`, {
    method: "POST",
    headers: { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) },
    body: JSON.stringify({ handId }),
  });
  const { events }: Required<Update> = await response.json();
  return events.slice(skipped).map(({ text }) => withoutHoleCards(text));
}

async function survivesKill(t: TestContext, dealer: Dealer, isProxied: boolean) {
  const nginx = isProxied ? await startNginx(t, dealer.url) : undefined;
  const call = callsTo(dealer);
  let hand = await dealHand(call);
  const dealt = await recordedEvents(dealer, hand.handId);
  const watcher = watch(t, nginx?.url ?? dealer.url, hand.handId);
  await waitUntil(t, () => watcher.updates().length);
  hand = await act(call, hand);
  await waitUntil(t, () => watcher.updates().at(-1)?.hand.seq === hand.seq);

  hand = await playUnseen(dealer, "SIGKILL", hand);
  if (nginx) await waitUntil(t, () => nginx.accessLog().includes('" 502 '));
  await dealer.start(new URL(dealer.url).port);
  while (hand.turn) hand = await act(call, hand);
  await waitUntil(t, watcher.hasEnded);
  const watched = watcher.updates().flatMap(({ events = [] }) => events.map(({ text }) => withoutHoleCards(text)));
  deepEqual(watched, await recordedEvents(dealer, hand.handId, dealt.length));
}

async function isNotBuffered(t: TestContext, dealer: Dealer) {
  const nginx = await startNginx(t, dealer.url);
  const call = callsTo(dealer);
  const hand = await dealHand(call);
  await playWatched(t, call, hand, watch(t, nginx.url, hand.handId).updates);
}

function startManual(t: TestContext, dealer: Dealer, handId: string) {
  const code = readFileSync(new URL("manual.mjs", import.meta.url), "utf8");
  ok(code.includes("http://127.0.0.1:50051"));
  const file = fileURLToPath(new URL(`manual-${handId}.mjs`, import.meta.url));
  writeFileSync(file, code.replace("http://127.0.0.1:50051", dealer.url));
  return startProgram(t, process.execPath, [file, handId], { TOKEN: dealer.issueToken("watcher", "platform") });
}

async function manualResumesAndEnds(t: TestContext, dealer: Dealer) {
  const call = callsTo(dealer);
  let hand = await dealHand(call);
  const dealt = await recordedEvents(dealer, hand.handId);
  const program = startManual(t, dealer, hand.handId);
  await waitUntil(t, () => program.output);
  // SIGTERM ends the stream with a retryable error.
  hand = await playUnseen(dealer, "SIGTERM", hand);
  await dealer.start(new URL(dealer.url).port);
  while (hand.turn) hand = await act(call, hand);
  equal(await program.exitCode, 0, program.errors);
  const printed = [...program.output.matchAll(/^\d+ (.+)$/gm)].flatMap((it) => it[1].split("; "));
  deepEqual(printed.map(withoutHoleCards), await recordedEvents(dealer, hand.handId, dealt.length));
}

async function manualStopsOnErrors(t: TestContext, dealer: Dealer) {
  const refused = startManual(t, dealer, crypto.randomUUID());
  deepEqual([await refused.exitCode, JSON.parse(refused.errors).code], [1, "not_found"]);

  const call = callsTo(dealer);
  const revoked = startManual(t, dealer, (await dealHand(call)).handId);
  await waitUntil(t, () => revoked.output);
  await call("StaffService/RevokeTokens", { name: "watcher", reason: "test" });
  deepEqual([await revoked.exitCode, JSON.parse(revoked.errors).code], [1, "unauthenticated"]);
}

export async function testEventSource(t: TestContext) {
  // Behind a buffer, each action would wait for a heartbeat, and a hand would take longer than this.
  const limit = { timeout: 120_000 };
  const test = (name: string, options: string[], run: (t: TestContext, dealer: Dealer) => Promise<void>) =>
    t.test(name, limit, (t) => withDealer(["--http-json", ...options], (dealer) => run(t, dealer)));
  await Promise.all([
    test("no gap or duplicate after kill -9", [], (t, dealer) => survivesKill(t, dealer, false)),
    test("no gap or duplicate after kill -9 and a 502 from nginx", [], (t, dealer) => survivesKill(t, dealer, true)),
    test("nginx does not buffer", [], isNotBuffered),
    test("the manual's program resumes, and closes on end", [TOKENS], manualResumesAndEnds),
    test("the manual's program closes on errors that are not retryable", [TOKENS], manualStopsOnErrors),
  ]);
}
