// The error type for failed calls, with the gRPC error details decoded.

import { Code, ConnectError } from "@connectrpc/connect";
import { type ErrorReason, type Turn, TurnSchema } from "./gen/api.js";
import { BadRequestSchema, ErrorInfoSchema, RetryInfoSchema } from "./gen/google/rpc/error_details_pb.js";

export type Reason = Exclude<keyof typeof ErrorReason, "UNSPECIFIED">;

type Info = { reason?: string; metadata: Record<string, string> };

function infoOf(cause: ConnectError): Info | undefined {
  return cause.findDetails(ErrorInfoSchema).find(({ domain }) => domain === "razz.dealer.v1");
}

/** The error of a call that was rejected, was cancelled or timed out. */
export class RazzError extends Error {
  override readonly name = "RazzError";
  readonly code: Code;
  /** The dealer's error reason, unless the error has another source. A newer dealer may send unlisted reasons. */
  readonly reason?: Reason;
  /** Details specific to the reason, such as `balance`. */
  readonly metadata: Record<string, string>;
  /** The invalid request fields, each with a description of what is expected. */
  readonly violations: { field: string; description: string }[];
  /** How many milliseconds the dealer asks you to wait before retrying. */
  readonly retryAfterMs?: number;
  /** The current turn, with the actions that `act` would accept. */
  readonly turn?: Turn;
  /** The command's idempotency key. Pass it when you retry, so that the command runs at most once. */
  requestId?: string;
  /** Whether the command may have taken effect despite this error. */
  outcomeUnknown = false;

  constructor(cause: ConnectError, description = cause.rawMessage, info = infoOf(cause)) {
    super(`${info?.reason ?? Code[cause.code]}: ${description}`, { cause });

    this.code = cause.code;
    this.reason = info?.reason as Reason | undefined;
    this.metadata = info?.metadata ?? {};
    this.violations = cause.findDetails(BadRequestSchema).flatMap((detail) => detail.fieldViolations);
    const delay = cause.findDetails(RetryInfoSchema).at(0)?.retryDelay;
    this.retryAfterMs = delay && Number(delay.seconds) * 1000 + delay.nanos / 1e6;
    this.turn = cause.findDetails(TurnSchema).at(0);
  }

  /**
   * Returns the message and the fields, for `JSON.stringify`. Each `bigint` in `turn` becomes a string. Use this to
   * pass an error to another process, because `structuredClone` drops the fields.
   */
  toJSON(): Record<string, unknown> {
    const fields = errorFields(this);
    const turnText = JSON.stringify(this.turn, (_, value) => (typeof value === "bigint" ? `${value}` : value));
    fields.turn = this.turn ? JSON.parse(turnText) : undefined;
    return fields;
  }
}

/** Returns what `JSON.stringify` shows of an error. The cause is left out, because Node's TLS errors have cycles. */
export function errorFields(error: Error): Record<string, unknown> {
  const fields = { ...error, message: error.message };
  // The stack is not enumerable, so it appears only on request, as in `JSON.stringify(error, ["stack"])`.
  return Object.defineProperty(fields, "stack", { value: error.stack, enumerable: false });
}

/** Creates an error that originates in this library. */
export function failure(code: Code, message: string): RazzError {
  return new RazzError(new ConnectError(message, code));
}
