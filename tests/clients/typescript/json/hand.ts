// Plays a hand with any client that takes and returns JSON, and checks what its watcher receives.

import { deepEqual, equal } from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import http from "node:http";
import https from "node:https";
import { json } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { Dealer } from "./dealer.js";
import { waitUntil } from "./programs.js";

export interface Hand {
  handId: string;
  seq: number;
  status: string;
  street: string;
  players: { stack: string }[];
  turn?: { playerId: string; legalActions: { action: string }[] };
}

/** A `WatchHandResponse`. Some clients leave out an empty list. */
export type Update = { hand: Hand; events?: { type: string; text: string; action: string; playerId: string }[] };

/** Makes a call that must succeed, with a new `requestId`. */
export type Call = (method: string, fields: object) => Promise<{ hand: Hand }>;

/** Uses a connection for each call, so that a restart of the dealer breaks none. */
export function callsTo({ url, caFile, token }: Dealer): Call {
  const headers = { "content-type": "application/json", ...(token && { authorization: `Bearer ${token}` }) };
  const options = { method: "POST", headers, agent: false, ca: readFileSync(caFile) };
  return async (method, fields) => {
    const request = (url.startsWith("https") ? https : http).request(`${url}/razz.dealer.v1.${method}`, options);
    request.end(JSON.stringify({ requestId: crypto.randomUUID(), ...fields }));
    const [response] = await once(request, "response");
    const body = await json(response);
    equal(response.statusCode, 200, `${method}: ${JSON.stringify(body)}`);
    return body as { hand: Hand };
  };
}

export async function dealHand(call: Call) {
  const tableId = crypto.randomUUID();
  const settings = { stakes: { smallBet: 20 }, rake: { none: true }, rules: { preset: "RULES_PRESET_FULL_TILT" } };
  await call("TableService/CreateTable", { tableId, settings });
  for (const playerId of [`ann-${tableId}`, `bob-${tableId}`]) {
    await call("WalletService/Deposit", { playerId, amount: 1000 });
    await call("TableService/TakeSeat", { tableId, playerId, buyIn: 1000 });
  }
  return (await call("DealerService/Deal", { tableId, handNumber: 1 })).hand;
}

/** Folding comes first in the list, so this choice reaches the showdown. */
const nextAction = ({ turn }: Hand) => ({ playerId: turn?.playerId, action: turn?.legalActions[1].action });

export async function act(call: Call, hand: Hand) {
  return (await call("DealerService/Act", { handId: hand.handId, expectedSeq: hand.seq, ...nextAction(hand) })).hand;
}

/**
 * Plays the hand to its end, and checks that `updates` has each action once and in order. Each action waits until the
 * watcher has seen the one before, so a client or proxy that buffers the stream stalls the hand.
 */
export async function playWatched(t: TestContext, call: Call, dealt: Hand, updates: () => Update[]) {
  const actions: ReturnType<typeof nextAction>[] = [];
  let hand = dealt;
  while (hand.turn) {
    await waitUntil(t, () => updates().at(-1)?.hand.seq === hand.seq);
    actions.push(nextAction(hand));
    hand = await act(call, hand);
  }
  deepEqual([hand.status, hand.street], ["HAND_STATUS_SETTLED", "STREET_SEVENTH"]);
  equal(Number(hand.players[0].stack) + Number(hand.players[1].stack), 2000);

  const events = (type: string) => updates().flatMap(({ events = [] }) => events.filter((it) => it.type === type));
  await waitUntil(t, () => events("GAME_EVENT_TYPE_HAND_SETTLED").length);
  const watched = events("GAME_EVENT_TYPE_ACTED").map(({ playerId, action }) => ({ playerId, action }));
  deepEqual(watched, actions);
}
