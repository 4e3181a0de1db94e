"""Puts the questions of a frozen file to the product."""

from harness.sandbox import Sandbox
from probes import (
    basic_probes,
    console,
    json_probes,
    libraries,
    log_probes,
    scripted_hands,
    sql_views,
    staff_probes,
    stream_probes,
)
from scenes import acknowledgements, init_folder, stopped_play

# The probe for each file of a release, by the name of the file.
PROBES = {
    "options": basic_probes.options,
    "config": basic_probes.config,
    "exit-codes": basic_probes.commands,
    "proofs": basic_probes.commands,
    "evidence": basic_probes.commands,
    "metrics": basic_probes.metrics,
    "health": basic_probes.health,
    "commands": basic_probes.database_commands,
    "calls": basic_probes.calls,
    "repeats": basic_probes.calls,
    "tokens": basic_probes.calls,
    "play": basic_probes.play,
    "overdue": basic_probes.overdue,
    "recover": basic_probes.recover,
    "feed": log_probes.feed,
    "webhook": log_probes.webhook,
    "checkpoint": log_probes.checkpoint,
    "reports": log_probes.reports,
    "books": log_probes.reports,
    "balances": log_probes.reports,
    "office": log_probes.office,
    "receipts": log_probes.office,
    "audit-state": log_probes.audit_state,
    "acknowledged": acknowledgements.acknowledged,
    "cases": staff_probes.access,
    "suspensions": staff_probes.access,
    "seizures": staff_probes.access,
    "revocations": staff_probes.access,
    "private": staff_probes.access,
    "pause": staff_probes.pause,
    "stopped": stopped_play.resume_play,
    "json-calls": json_probes.json_calls,
    "json-errors": json_probes.json_calls,
    "streams": stream_probes.streams,
    "gzip": stream_probes.gzip_requests,
    "sandbox": scripted_hands.scripted_hands,
    "init-serve": init_folder.serve_from_folder,
    "init-again": init_folder.run_again,
    "console": console.routes,
    "views": sql_views.columns,
    "python": libraries.python,
    "typescript": libraries.typescript,
    "typescript-types": libraries.typescript_types,
}


def answers(product, release, name, questions):
    store, _, probe = name.rpartition("/")
    with Sandbox(product, release, store or "sqlite") as sandbox:
        return list(PROBES[probe](sandbox, questions))
