// Supplies `expectedSeq` for a payment from a wallet, so that no delayed attempt is booked after a rejection.

import { create, isMessage, type Message } from "@bufbuild/protobuf";
import type { RazzError } from "./errors.js";
import type { GetWalletRequest, GetWalletResponse, WithdrawRequest } from "./gen/api.js";
import {
  GetWalletRequestSchema,
  PayIntoPoolRequestSchema,
  PayToHouseRequestSchema,
  WithdrawRequestSchema,
} from "./gen/api.js";
import { MAX_DELAY_MS } from "./retry.js";

const FIRST_SPREAD_MS = 10;

type DebitRequest = Pick<WithdrawRequest, "playerId" | "currency" | "expectedSeq">;

/**
 * The state of a withdrawal, or of another payment from a wallet, whose caller has set no `expectedSeq`. It modifies
 * the request.
 *
 * Every attempt has the same `requestId`. The dealer recognises a retry whatever its `expectedSeq` is, so the payment
 * is booked at most once. Each role that may withdraw from a wallet may also read it.
 */
export class Withdrawal {
  private spreadMs = FIRST_SPREAD_MS;

  private constructor(private readonly request: DebitRequest) {}

  /** Returns the state for such a payment that lacks `expectedSeq`, and nothing for any other request. */
  static of(request: Message): Withdrawal | undefined {
    const isDebit =
      isMessage(request, WithdrawRequestSchema) ||
      isMessage(request, PayToHouseRequestSchema) ||
      isMessage(request, PayIntoPoolRequestSchema);
    return isDebit && request.expectedSeq === undefined ? new Withdrawal(request) : undefined;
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
