"""The error of a call, with its details unpacked."""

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
    """A call was refused, was cancelled, or ran out of time."""

    code: grpc.StatusCode
    message: str
    reason: Reason | None = None
    """None if the error is not from the dealer. A newer dealer may have more reasons."""
    metadata: dict[str, str] = field(default_factory=dict)
    """The values that belong to the reason, such as `balance`."""
    violations: list[tuple[str, str]] = field(default_factory=list)
    """Each wrong field, and what would be right."""
    retry_after: float | None = None
    """How many seconds the dealer asks you to wait."""
    turn: Turn | None = None
    """What `act` would accept."""
    request_id: str | None = None
    """Pass it when you repeat the command."""
    outcome_unknown: bool = False
    """One of the attempts may have carried out the command."""

    def __str__(self) -> str:
        request = f" (request_id {self.request_id})" if self.request_id else ""
        return f"{self.reason or self.code.name}: {self.message}{request}"


def unpack(cause: grpc.RpcError) -> RazzError:
    error = RazzError(cause.code(), cause.details() or "")
    status = status_pb2.Status()
    # The metadata of grpc.aio looks like a mapping to `dict`, but iterates over pairs.
    trailers = dict(iter(cast("list[tuple[str, bytes]] | None", cause.trailing_metadata()) or ()))
    # A proxy may send anything.
    with suppress(DecodeError):
        status.ParseFromString(trailers.get("grpc-status-details-bin", b""))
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
