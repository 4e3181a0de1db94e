"""Probes of the signed log, and of what follows it: the feed, webhooks, reports and incremental checks."""

import shutil

from harness.receiver import receive
from harness.service import RefusedError, serve, wait_for

from probes.basic_probes import commands, json_lines, play_out, stable


def read_feed(client, size, **request):
    """The entries with an index below `size`."""
    entries = []
    for update in client.stream("WatchLog", **request):
        entries += update["entries"]
        if entries and int(entries[-1]["index"]) >= size - 1:
            break
    return [entry for entry in entries if int(entry["index"]) < size]


def counted_size(client):
    """Waits until the reports have counted all that has happened, and returns the size of the log."""

    def complete():
        coverage = client.call("GetRakeReport")["coverage"]
        return coverage["pending_count"] == "0" and coverage

    return int(wait_for("the reports", complete)["entry_count"])


def signed(client, size):
    """Waits for a checkpoint of at least this size."""

    def large_enough():
        latest = client.call("GetCheckpoint")
        return int(latest["size"]) >= size and latest

    return wait_for("a checkpoint", large_enough)


def feed(sandbox, questions):
    """The entries that each request gets, up to a size of the log."""
    sandbox.restore()
    with serve(sandbox) as client:
        for size, request in questions:
            try:
                yield {"entries": stable(sandbox, read_feed(client, size, **request))}
            except RefusedError as refusal:
                yield {"refused": list(refusal.args)}


def webhook(sandbox, sizes):
    """Where a paused webhook goes on, and what it gets up to a size of the log."""
    sandbox.restore()
    with receive(sandbox) as receiver, serve(sandbox, *receiver.options):
        for size in sizes:
            receiver.wait_for_size(size)
            entries = receiver.entries()
            known = [entry for index, entry in entries.items() if index < size]
            yield {"first": next(iter(entries)), "entries": stable(sandbox, known)}


def checkpoint(sandbox, questions):
    """Lets the log grow, then runs commands on `kept`, the folder of a log watcher of the release."""
    sandbox.restore()
    shutil.copytree(sandbox.release / sandbox.store / "kept", sandbox.folder / "kept")
    with serve(sandbox) as client:
        size = counted_size(client)
        client.call("Deposit", player_id="ann", amount=1, request_id="grow")
        signed(client, size + 1)
        yield from commands(sandbox, questions)


def hands_of(sandbox, probe):
    return [hand_id for hand_id, _ in json_lines((sandbox.release / sandbox.store / f"{probe}.jsonl").read_text())]


def audit_state(sandbox, questions):
    """Ends hands that were open when the release wrote `audit.state`. Then: what each `reconcile` checks and skips."""
    sandbox.restore()
    with serve(sandbox) as client:
        for hand_id in hands_of(sandbox, "play"):
            play_out(client, client.call("GetHand", hand_id=hand_id)["hand"])

    for command in questions:
        # A check rewrites the file, so each gets a new copy of the released one.
        shutil.copyfile(sandbox.release / sandbox.store / "audit.state", sandbox.folder / "audit.state")
        summary = json_lines(sandbox.succeed(command))[-1]
        # The next check must be able to resume from the rewritten file.
        sandbox.succeed(command.removesuffix(" --full"))

        if summary["state"]["full"]:
            summary["state"]["last_full_check"] = "now"
        if summary["state"].get("closed_until"):
            summary["state"]["closed_until"] = "an hour ago"
        yield {name: summary[name] for name in ("state", "findings", "hands", "tables", "chips")}


def reports(sandbox, questions):
    """The reports after the overdue hands have ended: they count old and new hands, each once."""
    sandbox.restore()
    with serve(sandbox) as client:
        for hand_id in hands_of(sandbox, "overdue"):
            list(client.stream("WatchHand", hand_id=hand_id))
        counted_size(client)
        for method, request in questions:
            yield stable(sandbox, client.call(method, **request))


def office(sandbox, questions):
    """The output of commands that ask a running dealer."""
    sandbox.restore()
    with serve(sandbox) as client:
        counted_size(client)
        for answer in commands(sandbox, questions):
            yield stable(sandbox, answer)
