// The error of a call, with its details unpacked.

import { Code, ConnectError } from "@connectrpc/connect";
import { type ErrorReason, type Turn, TurnSchema } from "./gen/api.js";
import { BadRequestSchema, ErrorInfoSchema, RetryInfoSchema } from "./gen/google/rpc/error_details_pb.js";

export type Reason = Exclude<keyof typeof ErrorReason, "UNSPECIFIED">;

/** A call was refused, was cancelled, or ran out of time. */
export class RazzError extends Error {
  override readonly name = "RazzError";
  readonly code: Code;
  /** Absent if the error is not from the dealer. A newer dealer may have more reasons. */
  readonly reason?: Reason;
  /** The values that belong to the reason, such as `balance`. */
  readonly metadata: Record<string, string>;
  /** Each wrong field, and what would be right. */
  readonly violations: { field: string; description: string }[];
  /** How long the dealer asks you to wait. */
  readonly retryAfterMs?: number;
  /** What `act` would accept. */
  readonly turn?: Turn;
  /** Pass it when you repeat the command. */
  requestId?: string;
  /** One of the attempts may have carried out the command. */
  outcomeUnknown = false;

  constructor(cause: ConnectError) {
    const info = cause.findDetails(ErrorInfoSchema).find(({ domain }) => domain === "razz.dealer.v1");
    super(`${info?.reason ?? Code[cause.code]}: ${cause.rawMessage}`, { cause });
    this.code = cause.code;
    this.reason = info?.reason as Reason | undefined;
    this.metadata = info?.metadata ?? {};
    this.violations = cause.findDetails(BadRequestSchema).flatMap((detail) => detail.fieldViolations);
    const delay = cause.findDetails(RetryInfoSchema).at(0)?.retryDelay;
    this.retryAfterMs = delay && Number(delay.seconds) * 1000 + delay.nanos / 1e6;
    this.turn = cause.findDetails(TurnSchema).at(0);
  }
}

/** An error of the library itself. */
export function failure(code: Code, message: string): RazzError {
  return new RazzError(new ConnectError(message, code));
}
