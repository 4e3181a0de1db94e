// Supplies `expectedSeq` for a withdrawal, so that a delayed attempt cannot be booked after a rejection.

import { create, isMessage, type Message } from "@bufbuild/protobuf";
import type { RazzError } from "./errors.js";
import type { GetWalletRequest, GetWalletResponse, WithdrawRequest } from "./gen/api.js";
import { GetWalletRequestSchema, WithdrawRequestSchema } from "./gen/api.js";
import { MAX_DELAY_MS } from "./retry.js";

const FIRST_SPREAD_MS = 10;

/**
 * The state of a withdrawal whose caller has set no `expectedSeq`. It modifies the request.
 *
 * Every attempt has the same `requestId`. The dealer recognises a retry whatever its `expectedSeq` is, so the payment
 * is booked at most once. Each role that may withdraw from a wallet may also read it.
 */
export class Withdrawal {
  private spreadMs = FIRST_SPREAD_MS;

  private constructor(private readonly request: WithdrawRequest) {}

  /** Returns the state for a withdrawal that lacks `expectedSeq`, and nothing for any other request. */
  static of(request: Message): Withdrawal | undefined {
    const lacksSeq = isMessage(request, WithdrawRequestSchema) && request.expectedSeq === undefined;
    return lacksSeq ? new Withdrawal(request) : undefined;
  }

  /** Reads the wallet with `getWallet`, if the next attempt needs its `seq`. */
  async prepare(getWallet: (request: GetWalletRequest) => Promise<Message>): Promise<void> {
    if (this.request.expectedSeq !== undefined) return;

    const { playerId, currency } = this.request;
    const response = await getWallet(create(GetWalletRequestSchema, { playerId, currency }));
    this.request.expectedSeq = (response as GetWalletResponse).wallet?.seq ?? 0;
  }

  /** Returns the milliseconds to wait before resending, if our `expectedSeq` has caused the error. */
  resendAfter({ reason }: RazzError): number | undefined {
    if (reason !== "WALLET_CHANGED" || this.request.expectedSeq === undefined) return undefined;

    this.request.expectedSeq = undefined;

    // Concurrent withdrawals from one wallet reject each other, until random delays have spread them out.
    const delayMs = Math.random() * this.spreadMs;
    this.spreadMs = Math.min(2 * this.spreadMs, MAX_DELAY_MS);
    return delayMs;
  }
}
