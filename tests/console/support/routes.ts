// Every route of the console, and who may use it. "ann" stands for the role of a player.

import type { Hand } from "razz-dealer";
import { FILES, type Values } from "./http.js";
import { type Room, STAFF } from "./room.js";

export const EVERYBODY = [...STAFF, "ann"];
const MANAGERS = ["platform", "table-manager"];
const ANALYSTS = [...MANAGERS, "auditor", "operator", "reader"];
const SUPERVISORS = [...MANAGERS, "auditor", "operator"];
export const READERS = [...ANALYSTS, "ann"];

export const FORMS: Record<string, string[]> = {
  // These two need two roles.
  "new-game": [],
  seize: [],
  "create-table": MANAGERS,
  "change-table": MANAGERS,
  "close-table": MANAGERS,
  seat: MANAGERS,
  "add-chips": MANAGERS,
  remove: [...MANAGERS, "ann"],
  deposit: ["cashier"],
  withdraw: ["cashier", "operator"],
  "pay-bonus": ["cashier"],
  "pay-refund": ["cashier"],
  "pay-prize": ["cashier"],
  "return-entry": ["cashier"],
  "take-fee": ["cashier"],
  "take-back": ["cashier"],
  "take-entry": ["cashier"],
  "pay-guarantee": ["cashier"],
  "collect-rake": ["operator"],
  void: ["operator"],
  "open-deck": ["auditor"],
  suspend: ["platform", "operator"],
  reinstate: ["platform", "operator"],
  "revoke-tokens": ["operator"],
  "restore-tokens": ["operator"],
  pause: MANAGERS,
  resume: MANAGERS,
  "stop-play": ["platform", "operator"],
  "resume-play": ["platform", "operator"],
  "end-lease": ["platform", "operator"],
};

/** The pages about a hand of ann and bob. With `wait`, a page includes its reports even if they are slow. */
export function pages({ tableId, handId }: Hand): Record<string, string[]> {
  const about = `table_id=${tableId}&hand_id=${handId}&player_id=ann`;
  return {
    "/?wait=1": EVERYBODY,
    "/search?q=nothing": EVERYBODY,
    "/players": EVERYBODY,
    "/player?id=ann&wait=1": EVERYBODY,
    "/player?id=bob&wait=1": STAFF,
    "/player?id=house": STAFF,
    "/hands": READERS,
    "/hands?player=bob": READERS,
    "/pair?a=ann&b=bob": ANALYSTS,
    "/results?from=2020-01-01": ANALYSTS,
    [`/results?table=${tableId}`]: ANALYSTS,
    "/results.csv": ANALYSTS,
    "/books?from=2020-01-01": ANALYSTS,
    "/books.csv": ANALYSTS,
    "/statement?id=ann&from=2020-01-01": READERS,
    "/statement.csv?id=ann": READERS,
    "/statement.csv?id=bob": ANALYSTS,
    "/payments": STAFF,
    "/payments.csv": STAFF,
    "/payments.csv?caller=cashier": ["auditor", "operator"],
    "/tables.csv?closed=1": READERS,
    [`/hands.csv?table=${tableId}`]: READERS,
    "/export/hand.phhs": READERS,
    "/wallets.csv": EVERYBODY,
    "/transfers.csv?id=ann": EVERYBODY,
    "/transfers.csv?id=bob": STAFF,
    "/sessions.csv?id=ann": READERS,
    "/rake.csv": ANALYSTS,
    "/pair.csv?a=ann&b=bob": ANALYSTS,
    "/suspicious.csv": ANALYSTS,
    "/quick-losses.csv": ANALYSTS,
    "/staff-records.csv": SUPERVISORS,
    "/opened-decks.csv": ["auditor"],
    "/suspicious?from=2020-01-01": ANALYSTS,
    "/audit": ["auditor", "operator"],
    "/staff-records": SUPERVISORS,
    [`/tables/${tableId}`]: READERS,
    [`/tables/${tableId}/history`]: ["auditor", "operator"],
    [`/table-history.csv?table=${tableId}`]: ["auditor", "operator"],
    [`/tables/${tableId}/events`]: READERS,
    [`/events?watch=${handId}.${tableId}.`]: READERS,
    "/events": READERS,
    [`/hands/${handId}?step=999`]: READERS,
    ...Object.fromEntries(["steps", ...FILES].map((file) => [`/hands/${handId}/${file}`, READERS])),
    ...Object.fromEntries(Object.entries(FORMS).map(([form, who]) => [`/do/${form}?${about}`, who])),
  };
}

/** Each command in turn, with the one or two visitors for whom it works. The caller must then carry it out. */
export async function* commands(room: Room): AsyncGenerator<[who: string, path: string, form: Values, peer?: string]> {
  const table_id = await room.table();
  const { handId } = await room.play(table_id);
  const settings = { "settings.rules": "RULES_PRESET_FULL_TILT", "settings.stakes.small_bet": "40" };
  const [play, bob] = [`/tables/${table_id}/play`, { table_id, player_id: "bob", amount: "1" }];
  yield ["table-manager", "/do/create-table", settings, "platform"];
  yield ["table-manager", "/do/change-table", { table_id, ...settings }, "platform"];
  yield ["cashier", "/do/deposit", { player_id: "ann", amount: "1" }];
  yield ["cashier", "/do/withdraw", { player_id: "ann", amount: "1" }];
  yield ["operator", "/do/collect-rake", { table_id }];
  yield ["operator", "/do/withdraw", { player_id: "house", amount: "1" }];
  await room.api.deposit({ playerId: "house", amount: 2n });
  yield ["cashier", "/do/pay-bonus", { player_id: "ann", amount: "1" }];
  yield ["cashier", "/do/pay-refund", { player_id: "ann", amount: "1" }];
  for (const form of ["take-fee", "take-back", "take-entry"]) {
    yield ["cashier", `/do/${form}`, { player_id: "ann", amount: "1" }];
  }
  yield ["cashier", "/do/pay-guarantee", { amount: "1" }];
  yield ["cashier", "/do/pay-prize", { player_id: "ann", amount: "1" }];
  yield ["cashier", "/do/return-entry", { player_id: "ann", amount: "1" }];
  yield ["auditor", "/do/open-deck", { hand_id: handId, opened_by: "audit", reason: "a complaint" }];
  yield ["table-manager", "/do/add-chips", bob, "platform"];
  yield ["table-manager", "/do/remove", bob, "platform"];
  yield ["table-manager", "/do/seat", { ...bob, buy_in: "300" }, "platform"];
  yield ["table-manager", play, { move: "deal", hand_number: "2" }, "platform"];
  const hand = (await room.api.getTable({ tableId: table_id })).table?.hand;
  const turn = { hand_id: hand?.handId ?? "", seq: String(hand?.seq), player_id: hand?.turn?.playerId ?? "" };
  yield [turn.player_id, play, { ...turn, move: "ACTION_TYPE_BRING_IN" }];
  yield ["operator", "/do/void", { hand_id: turn.hand_id, reason: "a misdeal" }];
  await room.api.leaveSeat({ tableId: table_id, playerId: "ann" });
  yield ["bob", play, { ...bob, move: "sit-out" }];
  yield ["bob", play, { ...bob, move: "sit-in" }];
  yield ["table-manager", "/do/close-table", { table_id }, "platform"];
  yield ["operator", "/do/suspend", { player_id: "bob", reason: "a chargeback" }, "platform"];
  const [{ caseId }] = (await room.api.listStaffRecords({ subject: "bob" })).openCases;
  yield ["operator", "/do/reinstate", { player_id: "bob", case_id: caseId }, "platform"];
  yield ["operator", "/do/revoke-tokens", { name: "dan", reason: "a lost phone" }];
  yield ["operator", "/do/restore-tokens", { name: "dan" }];
  const cup = { table_id: await room.tournament("cup") };
  yield ["table-manager", "/do/pause", { ...cup, reason: "dinner" }, "platform"];
  yield ["table-manager", "/do/resume", cup, "platform"];
  yield ["operator", "/do/stop-play", { reason: "an incident" }, "platform"];
  yield ["operator", "/do/resume-play", {}, "platform"];
  await room.api.renewLease({});
  yield ["operator", "/do/end-lease", {}, "platform"];
}
