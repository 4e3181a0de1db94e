// Uses OpenAPI Generator's TypeScript client, without a cast. ../test_generators.py describes the commands.
import assert from "node:assert";
import { randomUUID } from "node:crypto";
import { text } from "node:stream/consumers";
import * as razz from "./razz";

async function play(basePath: string) {
  const config = new razz.Configuration({ basePath });
  const tables = new razz.TableServiceApi(config);
  const wallets = new razz.WalletServiceApi(config);
  const dealer = new razz.DealerServiceApi(config);

  const tableId = randomUUID();
  const rules = { preset: razz.RulesPreset.RulesPresetFullTilt };
  const settings = { stakes: { smallBet: "20" }, rake: { none: true }, rules, timeToAct: "600s" };
  await tables.createTable({ createTableRequest: { tableId, settings, requestId: "create" } });
  for (const playerId of ["ann", "bob"]) {
    const depositRequest = { playerId, amount: "1000000000000", requestId: "pay" };
    const { wallet } = await wallets.deposit({ depositRequest });
    assert(wallet);
    await tables.takeSeat({ takeSeatRequest: { tableId, playerId, buyIn: wallet.balance, requestId: playerId } });
  }

  // A request or response without fields has no model.
  await new razz.ReportServiceApi(config).rebuildReports({ body: {} });

  let { hand } = await dealer.deal({ dealRequest: { tableId, handNumber: 1, requestId: "deal" } });
  while (hand?.turn) {
    const { playerId, legalActions } = hand.turn;
    const { action } = legalActions[legalActions.length - 1];
    const actRequest = { handId: hand.handId, playerId, action, expectedSeq: hand.seq, requestId: randomUUID() };
    hand = (await dealer.act({ actRequest })).hand;
  }
  console.log(hand?.status);

  try {
    await wallets.withdraw({ withdrawRequest: { playerId: "ann", amount: "5", requestId: "overdraw" } });
  } catch (error) {
    assert(error instanceof razz.ResponseError);
    const body = razz.ErrorBodyFromJSON(await error.response.json());
    console.log(error.response.headers.get("razz-reason"), body.code, body.details[0].debug?.domain);
  }
}

async function copyBodies() {
  const copies = [];
  for (const { schema, body } of JSON.parse(await text(process.stdin))) {
    const model = Reflect.get(razz, `${schema}FromJSON`)(body);
    assert(Reflect.get(razz, `instanceOf${schema}`)(model), schema);
    copies.push(Reflect.get(razz, `${schema}ToJSON`)(model));
  }
  console.log(JSON.stringify(copies));
}

if (process.argv[2] === "play") play(process.argv[3]);
else copyBodies();
