// The library's JSON is that of the dealer's JSON calls.

import { deepEqual, equal, rejects, throws } from "node:assert/strict";
import { test } from "node:test";
import { create, type DescMessage, type DescMethod } from "@bufbuild/protobuf";
import * as razz from "razz-dealer";

test("every kind of message survives a round trip", () => {
  const schemas = Object.values(razz).filter((each) => "kind" in each && each.kind === "message") as DescMessage[];
  equal(schemas.includes(razz.HandSchema), true);
  for (const schema of schemas) {
    deepEqual(razz.fromJsonString(schema, razz.toJsonString(create(schema))), create(schema));
  }
  const deposit = create(razz.DepositRequestSchema, { amount: 2n ** 63n - 1n });
  deepEqual(razz.fromJson(razz.DepositRequestSchema, razz.toJson(deposit)), deposit);
});

test("a request takes a Date, and the names of enum values that toJson writes", async (t) => {
  const { client, close } = await razz.startSandbox();
  t.after(close);
  const [tableId, startTime] = [crypto.randomUUID(), new Date("2031-05-06T07:08:09.250Z")];
  const { preset } = razz.toJson(create(razz.HouseRulesSchema, { preset: razz.RulesPreset.FULL_TILT })) as {
    preset: "RULES_PRESET_FULL_TILT";
  };
  const tournament = { startTime, levels: [{ stakes: { smallBet: 20n } }] };
  const settings = { currency: "cup", rules: { preset }, timeToAct: { seconds: 30n }, tournament };

  const created = (await client.createTable({ tableId, settings })).table?.settings;

  equal(created?.rules?.preset, razz.RulesPreset.FULL_TILT);
  deepEqual(created?.tournament?.startTime, razz.timestampFromDate(startTime));
  await rejects(async () => client.listHands({ filter: { startTime: new Date("no date") } }), /filter.startTime/);
});

test("bad input is refused", () => {
  for (const value of [undefined, [], { amount: 1n }, razz.HandSchema]) {
    throws(() => razz.toJson(value as never), /expected one message/);
  }
  for (const text of ['{"amont": 1}', '{"amount": 1.5}', '{"amount": "ten"}', '{"amount": 1, "amount": 2}', "{"]) {
    throws(() => razz.fromJsonString(razz.DepositRequestSchema, text), /cannot decode/, text);
  }
});

test("the dealer reads and writes the same JSON", async (t) => {
  const { address, client, close } = await razz.startSandbox();
  t.after(close);
  const call = async ({ parent, name, input, output }: DescMethod, request = {}) => {
    const [body, headers] = [razz.toJsonString(create(input, request)), { "content-type": "application/json" }];
    const response = await fetch(`http://${address}/${parent.typeName}/${name}`, { method: "POST", headers, body });
    const json = await response.json();
    equal(response.status, 200, JSON.stringify(json));
    deepEqual(razz.toJson(razz.fromJson(output, json)), json);
    return json;
  };
  const [tableId, rules] = [crypto.randomUUID(), { preset: razz.RulesPreset.FULL_TILT }];
  const timeToAct = { seconds: 600n, nanos: 500_000_000 };
  const settings = { stakes: { smallBet: 20n }, rake: { none: true }, rules, timeToAct };
  await call(razz.methods.createTable, { tableId, settings, requestId: "table" });
  for (const playerId of ["ann", "bob"]) {
    await call(razz.methods.deposit, { playerId, amount: 100n, requestId: playerId });
    await call(razz.methods.takeSeat, { tableId, playerId, buyIn: 100n, requestId: `seat-${playerId}` });
  }
  const { handId } = (await call(razz.methods.deal, { tableId, handNumber: 1, requestId: "deal" })).hand;
  await client.voidHand({ handId, reason: "a test" });
  for (const name of ["getHand", "getHandHistory"] as const) {
    deepEqual(razz.toJson(await client[name]({ handId })), await call(razz.methods[name], { handId }));
  }
});
