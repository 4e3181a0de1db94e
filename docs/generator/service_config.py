"""Writes the gRPC service config, which docs/api/generated-clients.md explains."""

import sys

from .descriptors import PACKAGE, Call, Json, list_calls
from .json_text import format_json

# gRPC allows at most five attempts. The four delays add up to about 15 seconds, for a proxy that has no dealer.
RETRY_POLICY = {
    "maxAttempts": 5,
    "initialBackoff": "0.25s",
    "maxBackoff": "10s",
    "backoffMultiplier": 4,
    "retryableStatusCodes": ["UNAVAILABLE"],
}
# Without a timeout, `waitForReady` would wait forever for a wrong address.
TIMEOUT = "60s"

# Calls that change nothing. `GetEvidence` can record a deck opening, but then has a nested `request_id`.
READ_PREFIXES = ("Get", "List", "Watch", "Export")
# Other calls that are safe to retry without a `request_id`.
IDEMPOTENT = {
    "EndLease",  # A platform that still renews its lease begins a new one within a second.
    "RebuildReports",  # The reports are discarded again, and rebuilt from the same log.
    "Reconcile",  # It only reads, and gRPC never retries a stream that has delivered a message.
    "RenewLease",  # It only stores the time.
    "ScriptHand",  # The script replaces itself.
}
# A gateway must see the failure of these calls at once, because it then moves to another dealer (docs/api/gateway.md).
FAIL_AT_ONCE = {"RenewLease", "WatchHand", "WatchTable"}


def is_safe_to_retry(call: Call) -> bool:
    has_key = any(field.name == "request_id" and field.is_required for field in call.request.members)
    return has_key or call.name.startswith(READ_PREFIXES) or call.name in IDEMPOTENT


def may_take_long(call: Call) -> bool:
    """Whether the call must have no timeout here. A caller can shorten the config's timeout, but not extend it."""
    return call.is_stream or call.service.name == "ReportService"


def method_config(calls: list[Call]) -> Json:
    # Each method is named, so that this file never applies to the unknown calls of a later release.
    names = [{"service": f"{PACKAGE}.{call.service.name}", "method": call.name} for call in calls]
    return {"name": names, "waitForReady": True, "retryPolicy": RETRY_POLICY}


def render(files: list[Json]) -> str:
    calls = list_calls(files)
    for call in calls:
        if not is_safe_to_retry(call):
            sys.exit(
                f"docs/generate: clients retry every call, so {call.name} needs a required request_id. "
                "If it is safe to retry without one, add it to IDEMPOTENT in docs/generator/service_config.py"
            )
    calls = [call for call in calls if call.name not in FAIL_AT_ONCE]
    short = method_config([call for call in calls if not may_take_long(call)]) | {"timeout": TIMEOUT}
    long = method_config([call for call in calls if may_take_long(call)])
    return format_json({"methodConfig": [short, long]}) + "\n"
