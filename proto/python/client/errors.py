"""The error type for failed calls, with the gRPC error details decoded."""

from contextlib import suppress
from dataclasses import dataclass, field
from typing import cast

import grpc
from google.protobuf.message import DecodeError
from google.rpc import error_details_pb2, status_pb2  # type: ignore[import-untyped]

from ..hand_pb2 import Turn
from .reasons import Reason


@dataclass(eq=False)
class RazzError(Exception):
    """The error of a call that was rejected, was cancelled or timed out."""

    code: grpc.StatusCode
    message: str
    reason: Reason | None = None
    """The dealer's error reason, or None if the error has another source. A newer dealer may send unlisted reasons."""
    metadata: dict[str, str] = field(default_factory=dict)
    """Details specific to the reason, such as `balance`."""
    violations: list[tuple[str, str]] = field(default_factory=list)
    """The invalid request fields, each with a description of what is expected."""
    retry_after: float | None = None
    """How many seconds the dealer asks you to wait before retrying."""
    turn: Turn | None = None
    """The current turn, with the actions that `act` would accept."""
    request_id: str | None = None
    """The command's idempotency key. Pass it when you retry, so that the command runs at most once."""
    outcome_unknown: bool = False
    """Whether the command may have taken effect despite this error."""

    def __str__(self) -> str:
        request = f" (request_id {self.request_id})" if self.request_id else ""
        return f"{self.reason or self.code.name}: {self.message}{request}"

    def __reduce__(self) -> tuple[object, ...]:
        # Skip `__init__` when copying or unpickling, because `args` lacks the arguments that were passed by name.
        return Exception.__new__, (type(self), *self.args), vars(self)


def unpack(cause: grpc.RpcError) -> RazzError:
    """Converts a gRPC error, with the details that the dealer sends in its trailers."""
    error = RazzError(cause.code(), cause.details() or "")

    pairs = cast("list[tuple[str, bytes]] | None", cause.trailing_metadata()) or ()
    # Use `iter`, because `dict` would treat the metadata of `grpc.aio` as a mapping, although it yields pairs.
    trailers = dict(iter(pairs))
    status = status_pb2.Status()
    # Ignore malformed details, which a proxy might send.
    with suppress(DecodeError):
        status.ParseFromString(trailers.get("grpc-status-details-bin", b""))

    # `Unpack` fills its argument, and returns whether the detail has that type.
    for detail in status.details:
        if detail.Unpack(info := error_details_pb2.ErrorInfo()) and info.domain == "razz.dealer.v1":
            error.reason, error.metadata = cast(Reason, info.reason), dict(info.metadata)
        elif detail.Unpack(bad := error_details_pb2.BadRequest()):
            error.violations = [(violation.field, violation.description) for violation in bad.field_violations]
        elif detail.Unpack(retry := error_details_pb2.RetryInfo()):
            error.retry_after = retry.retry_delay.ToNanoseconds() / 1e9
        elif detail.Unpack(turn := Turn()):
            error.turn = turn
    return error


def silent(seconds: float | None) -> RazzError:
    return RazzError(grpc.StatusCode.UNAVAILABLE, f"the stream was silent for {seconds} seconds")


def cancelled() -> RazzError:
    return RazzError(grpc.StatusCode.CANCELLED, "the call was cancelled, or the client was closed")
