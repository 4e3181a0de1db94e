// The library supplies `expectedSeq` for a withdrawal. `test_withdrawals.py` does this for Python.

import { deepEqual, equal, rejects } from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { Code, ConnectError, type ConnectRouter, createClient } from "@connectrpc/connect";
import { createGrpcTransport, Http2SessionManager } from "@connectrpc/connect-node";
import * as razz from "razz-dealer";
import { failure, rethrow } from "./cases.js";
import { type Entry, serve } from "./serve.js";

const sandbox = await razz.startSandbox();
const baseUrl = `http://${sandbox.address}`;
const sessionManager = new Http2SessionManager(baseUrl);
/** Sends each request to the dealer as it is. */
const bare = createClient(razz.WalletService, createGrpcTransport({ baseUrl, sessionManager }));
after(async () => {
  sessionManager.abort();
  await sandbox.close();
});

/** Returns the dealer's rejection without its headers, so that a proxy can pass it on. */
function passOn(error: ConnectError): never {
  const copy = new ConnectError(error.rawMessage, error.code);
  copy.details = error.details;
  throw copy;
}

/** Returns a new wallet, and a client behind a proxy. `before` runs before the dealer gets each withdrawal. */
async function scene(t: TestContext, entry: Entry, before: (attempt: number) => unknown, options: razz.ClientOptions) {
  const wallet = { playerId: crypto.randomUUID(), currency: "eur" };
  const attempts: razz.WithdrawRequest[] = [];
  const routes = (router: ConnectRouter) => {
    router.rpc(razz.methods.getWallet, (request) => bare.getWallet(request));
    router.rpc(razz.methods.withdraw, async (request) => {
      await before(attempts.push(request));
      return bare.withdraw(request).catch(passOn);
    });
  };

  const client = await serve(t, entry, routes, { timeoutMs: 120_000, ...options });
  const deposit = (amount: bigint) => sandbox.client.deposit({ ...wallet, amount });
  return { client, wallet, attempts, deposit };
}

for (const entry of ["node", "web"] as const) {
  test(`${entry}: the delayed copy of a rejected withdrawal is not booked`, async (t) => {
    const holdFirst = (attempt: number) => attempt > 1 || Promise.reject(new ConnectError("", Code.Unavailable));
    const { client, wallet, attempts, deposit } = await scene(t, entry, holdFirst, {});
    equal((await failure(client.withdraw({ ...wallet, amount: 70n }))).reason, "BALANCE_TOO_LOW");
    await deposit(100n);

    await rejects(bare.withdraw(attempts[0]));

    equal((await client.getWallet(wallet)).wallet?.balance, 100n);
  });

  test(`${entry}: a changed wallet is read again without the caller noticing`, async (t) => {
    const changeTwice = (attempt: number): unknown => attempt > 2 || deposit(1n);
    const { client, wallet, attempts, deposit } = await scene(t, entry, changeTwice, { onRetry: rethrow });
    await deposit(100n);

    const response = await client.withdraw({ ...wallet, amount: 70n });

    equal(response.wallet?.balance, 100n + 2n - 70n);
    deepEqual(attempts.map(({ expectedSeq }) => expectedSeq), [1, 2, 3]);
    equal(new Set(attempts.map(({ requestId }) => requestId)).size, 1);
  });

  test(`${entry}: a wallet that never stops changing ends in a timeout`, async (t) => {
    const change = (): unknown => deposit(1n);
    const { client, wallet, deposit } = await scene(t, entry, change, { timeoutMs: 200 });

    const error = await failure(client.withdraw({ ...wallet, amount: 1000n, requestId: "pay" }));

    deepEqual([error.reason, error.requestId], [undefined, "pay"]);
  });

  for (const expectedSeq of [1, undefined]) {
    test(`${entry}: a retry succeeds if the booked attempt had the seq ${expectedSeq}`, async (t) => {
      const { client, wallet, deposit } = await scene(t, entry, () => {}, {});
      const payment = { ...wallet, amount: 70n, requestId: "pay" };
      await deposit(70n);
      const booked = await bare.withdraw({ ...payment, expectedSeq });

      const retried = await client.withdraw(payment);

      deepEqual(razz.toJson(retried), razz.toJson(booked));
    });
  }
}

test("concurrent withdrawals are each booked once", async () => {
  const [playerId, count] = [crypto.randomUUID(), 20];
  await sandbox.client.deposit({ playerId, amount: BigInt(count) });

  const withdraw = () => sandbox.client.withdraw({ playerId, amount: 1n }, { timeoutMs: 120_000 });
  const responses = await Promise.all(Array.from({ length: count }, withdraw));

  equal(new Set(responses.map(({ transfer }) => transfer?.balance)).size, count);
});
