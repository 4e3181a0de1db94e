"""Puts the questions of a frozen file to the product."""

import acknowledgements
import console
import init_folder
import json_probes
import libraries
import log_probes
import probes
import scripted_hands
import staff_probes
import stopped_play
import stream_probes
from sandbox import Sandbox

# The probe for each file of a release, by the name of the file.
PROBES = {
    "options": probes.options,
    "config": probes.config,
    "exit-codes": probes.commands,
    "proofs": probes.commands,
    "evidence": probes.commands,
    "metrics": probes.metrics,
    "health": probes.health,
    "commands": probes.database_commands,
    "calls": probes.calls,
    "repeats": probes.calls,
    "tokens": probes.calls,
    "play": probes.play,
    "overdue": probes.overdue,
    "recover": probes.recover,
    "feed": log_probes.feed,
    "webhook": log_probes.webhook,
    "checkpoint": log_probes.checkpoint,
    "reports": log_probes.reports,
    "books": log_probes.reports,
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
    "python": libraries.python,
    "typescript": libraries.typescript,
    "typescript-types": libraries.typescript_types,
}


def answers(product, release, name, questions):
    store, _, probe = name.rpartition("/")
    with Sandbox(product, release, store or "sqlite") as sandbox:
        return list(PROBES[probe](sandbox, questions))
