// Uses openapi-fetch with the types from openapi-typescript, without a cast. ../test_generators.py runs it.
import assert from "node:assert";
import { randomUUID } from "node:crypto";
import createClient from "openapi-fetch";
import type { paths } from "./razz";

async function play(baseUrl: string) {
  const { POST } = createClient<paths>({ baseUrl });

  const tableId = randomUUID();
  const rules = { preset: "RULES_PRESET_FULL_TILT" };
  const settings = { stakes: { smallBet: "20" }, rake: { none: true }, rules, timeToAct: "600s" };
  await POST("/razz.dealer.v1.TableService/CreateTable", { body: { tableId, settings, requestId: "create" } });
  for (const playerId of ["ann", "bob"]) {
    const deposit = { playerId, amount: "1000000000000", requestId: "pay" };
    const buyIn = (await POST("/razz.dealer.v1.WalletService/Deposit", { body: deposit })).data?.wallet?.balance;
    assert(buyIn);
    await POST("/razz.dealer.v1.TableService/TakeSeat", { body: { tableId, playerId, buyIn, requestId: playerId } });
  }

  const deal = { tableId, handNumber: 1, requestId: "deal" };
  let hand = (await POST("/razz.dealer.v1.DealerService/Deal", { body: deal })).data?.hand;
  while (hand?.turn) {
    const { playerId, legalActions } = hand.turn;
    const { action } = legalActions[legalActions.length - 1];
    const body = { handId: hand.handId, playerId, action, expectedSeq: hand.seq, requestId: randomUUID() };
    hand = (await POST("/razz.dealer.v1.DealerService/Act", { body })).data?.hand;
  }
  console.log(hand?.status);

  const body = { playerId: "ann", amount: "5", requestId: "overdraw" };
  const { error, response } = await POST("/razz.dealer.v1.WalletService/Withdraw", { body });
  console.log(response.headers.get("razz-reason"), error?.code, error?.details[0].debug?.domain);
}

play(process.argv[3]);
