// The console explains errors from their data. forms.ts covers the common ones.

import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { type ApiError, consoleWith, reworded } from "./support/errors.js";
import { type Values, Visitor, words } from "./support/http.js";
import { withClaims } from "./support/invitations.js";
import { test } from "./support/process.js";
import { Room } from "./support/room.js";

/** The reason, the metadata, and what the page must say. */
const CASES: [string, Values, string][] = [
  ["BALANCE_TOO_LOW", { balance: "1500" }, "It has 1,500 chips"],
  ["RECORD_DAMAGED", { missingMonth: "2027-01" }, "hands of 2027-01"],
  ["DECK_UNREADABLE", { missingMonth: "2027-01" }, "hands of 2027-01"],
  ["OUTCOME_UNKNOWN", { committed: "true" }, "It was done"],
  ["RECORD_DAMAGED", { committed: "true", missingMonth: "2027-01" }, "It was done"],
  ["OVERLOADED", { cause: "RECONCILE_RUNNING" }, "Another check"],
  ["OVERLOADED", { cause: "FROM_A_NEWER_DEALER" }, "Try again in a moment"],
  ["NOT_ALLOWED", { cause: "PLAYER_REMOVED" }, "Staff have removed you"],
  ["NOT_ALLOWED", { neededRoles: "a,b" }, "the role a or b."],
  ["RAISE_CAP_REACHED", {}, "No more raises"],
];

test("rare errors are explained from their metadata alone", async () => {
  const room = await Room.open({ builtIn: true });
  let next: Partial<ApiError> = {};
  const owner = await room.visitor("owner", await consoleWith(room, (error) => ({ ...error, ...next })));
  const expect = async (error: Partial<ApiError>, expected: string) => {
    next = error;
    const page = words((await owner.get(`/hands/${randomUUID()}`)).body);
    assert(page.includes(expected), `${JSON.stringify(error)} lacks "${expected}": ${page}`);
  };
  for (const [reason, metadata, expected] of CASES) {
    await expect({ reason, message: "error 42", metadata }, expected);
  }
  await expect({ reason: "BALANCE_TOO_LOW", message: "ann has 5 chips", metadata: { balance: "6" } }, "It has 6 chips");
  await expect({ reason: "FROM_A_NEWER_DEALER", message: "the room is closed" }, "The room is closed.");
});

test("a bad invitation gets the same advice from a reworded dealer", async () => {
  const room = await Room.open({ builtIn: true });
  const [ann, bob] = [room.token("ann"), room.token("bob")];
  await room.api.revokeTokens({ name: "bob", reason: "lost phone" });
  const guest = new Visitor(await consoleWith(room, reworded));
  for (const [token, advice] of [
    [withClaims(room.folder, `#${ann}`, { exp: 1 }), /This link has expired/],
    [bob, /This link was revoked/],
    [ann.slice(0, 30), /cut off/],
    [ann.replace(/[^.]+$/, bob.split(".")[2]), /cut off/],
  ] as const) {
    assert.match((await guest.post("/sign-in", { token, link: "1" })).body, advice);
  }
});

test("the form and a link both say that a token is too long", async () => {
  const room = await Room.open({ builtIn: true });
  const token = room.token("ann").padEnd(9000, "A");

  for (const link of ["", "1"]) {
    const { body } = await new Visitor(room.url).post("/sign-in", { token, link });

    assert.match(body, /This token has 9,000 characters, but a browser can keep only 4,000/);
  }
});
