"""A deliberate break for each test: in a wrapper around the binary, or in a copy of a part or of the frozen files.

A plant gets the product, a copy of the release's folder, and the name of the test. It may return another product.
"""

import gzip
import json
import re
import shlex
import shutil
import sqlite3
from contextlib import closing
from dataclasses import replace

FIRST_TRANSFER_TIME = "SELECT min(stored_at) FROM wallet_records"


def wrapper(script):
    """Runs this shell code in place of the binary, which is "$real"."""

    def plant(product, folder, _name):
        binary = folder.with_name("razz-dealer")
        binary.write_text(f"#!/usr/bin/env bash\nreal={shlex.quote(str(product.binary))}\n{script}\n")
        binary.chmod(0o755)
        return replace(product, binary=binary)

    return plant


def substitute(file, old, new):
    text, count = re.subn(old, new, file.read_text(), count=1)
    if count == 0:
        raise LookupError(f"{file} has no {old}")
    file.write_text(text)


def edit(pattern, old, new):
    """Replaces the first match of a regular expression in the first of these files. {name} is that of the test."""

    def plant(_product, folder, name):
        substitute(min(folder.glob(pattern.format(name=name, store=name.partition("/")[0]))), old, new)

    return plant


def change(part, file, old, new):
    """The same in a file of a part of the product."""

    def plant(product, folder, _name):
        original = getattr(product, part)
        copy = shutil.copytree(original, folder.with_name(original.name), ignore=shutil.ignore_patterns("node_modules"))
        substitute(copy / file, old, new)
        return replace(product, **{part: copy})

    return plant


def update(table, assignment, database="database.*.gz"):
    """Changes all rows of a table in the frozen database, as a wrong migration would."""

    def plant(_product, folder, name):
        (file,) = (folder / name).parent.glob(database)
        content = gzip.decompress(file.read_bytes())
        if name.startswith("postgres"):
            triggers = f"ALTER TABLE public.{table} {{}} TRIGGER USER;"
            # The dump clears the search path, and a deferred check would block ALTER TABLE.
            statement = f"SET search_path = public; SET CONSTRAINTS ALL IMMEDIATE; UPDATE {table} SET {assignment};"
            content += (triggers.format("DISABLE") + statement + triggers.format("ENABLE")).encode()
        else:
            content = update_sqlite(file.with_suffix(""), content, table, assignment)
        file.write_bytes(gzip.compress(content, compresslevel=1))

    return plant


def update_sqlite(file, content, table, assignment):
    file.write_bytes(content)
    with closing(sqlite3.connect(file)) as database:
        query = "SELECT name, sql FROM sqlite_master WHERE type = 'trigger' AND tbl_name = ?"
        triggers = dict(database.execute(query, [table]))
        drops = [f"DROP TRIGGER {name}" for name in triggers]
        database.executescript(";".join([*drops, f"UPDATE {table} SET {assignment}", *triggers.values()]))
    return file.read_bytes()


def backdate_transfers(product, folder, name):
    """Moves the transfers out of the period, as if a migration had rewritten their rows and outdated the reports."""
    update("wallet_records", f"stored_at = ({FIRST_TRANSFER_TIME})")(product, folder, name)
    update("report_cursor", "version = 1")(product, folder, name)


def fork_log(_product, folder, name):
    """Takes the checkpoint of the other store: the same key has signed another history."""
    own, other = ("sqlite", "postgres") if name.startswith("sqlite") else ("postgres", "sqlite")
    shutil.rmtree(folder / own / "kept")
    (folder / other / "kept").rename(folder / own / "kept")


def damage_tokens(_product, folder, name):
    """Cuts the end off each token, as if its format had changed."""
    file = folder / f"{name}.jsonl"
    pairs = [json.loads(line) for line in file.read_text().splitlines()]
    for (_, request), _ in pairs:
        for field in request.keys() & {"resume_token", "page_token"}:
            request[field] = request[field][:-4]
    file.write_text("".join(f"{json.dumps(pair)}\n" for pair in pairs))


# For each test: the break, and what the failure must say.
PLANTS = {
    "options": (wrapper('"$real" "$@" | sed s/RAZZ_CACHE_MIB/RAZZ_CACHE/'), "--cache-mib.variable was"),
    "config": (wrapper('sed -i s/^cache-mib/cache/ config.toml; exec "$real" "$@"'), 'no option "cache"'),
    "exit-codes": (wrapper('"$real" "$@" || exit 1'), "answer.code was 3, and is 1"),
    "proofs": (edit("proofs/card.json", r'"position": 0', '"position": 1'), "answer.code was 0, and is 1"),
    "metrics": (edit("metrics.jsonl", "razz_rake", "razz_takings"), "razz_takings"),
    "health": (edit("health.jsonl", "/readyz", "/ready"), "answer was 200, and is"),
    "commands": (wrapper('"$real" "$@" | sed s/PokerStars/Stars/'), "answer.text[0] was"),
    "calls": (edit("{name}.jsonl", r'"rake":"[1-9]', '"rake":"99'), ".rake was"),
    "repeats": (edit("{name}.jsonl", r'(?<="amount":2000,"request_id":")', "new-"), "answer.wallet.balance was"),
    "tokens": (damage_tokens, "answer.events is missing"),
    "play": (wrapper('[ "$1" = reconcile ] && exit 1; exec "$real" "$@"'), "`reconcile --database {database}` ended"),
    "overdue": (edit("{name}.jsonl", "HAND_STATUS_SETTLED", "HAND_STATUS_VOIDED"), "answer.status was"),
    "recover": (wrapper('exec "$real" "${@/#now/2020-01-01T00:00:00Z}"'), "answer.status was 'HAND_STATUS_VOIDED'"),
    "evidence": (edit("{store}/evidence/player.json", r'"position": ?0', '"position": 1'), "code was 0, and is 1"),
    "feed": (damage_tokens, "answer.entries is missing"),
    # Under another name, a webhook has no position.
    "webhook": (wrapper('exec "$real" "${@/#books=/other=}"'), "answer.first was"),
    "checkpoint": (fork_log, "answer.code was 0, and is 1"),
    "reports": (edit("{name}.jsonl", '"currency":"play"', '"currency":""'), "answer.hand_count was"),
    "books": (backdate_transfers, "opening.in_wallets was"),
    "balances": (backdate_transfers, "].in_wallet was"),
    "office": (wrapper('exec "$real" "${@/#play/cup}"'), "answer.object.currency was"),
    "receipts": (edit("{store}/cut/receipts", r'(?<="opening":")\w+', "0" * 64), "NOT_YOUR_CUT"),
    "audit-state": (
        wrapper('[[ $1 = reconcile && $* != *--full ]] && set -- "$@" --full; exec "$real" "$@"'),
        "answer.state.hands_not_checked was",
    ),
    # The texts of the findings stay the same, but not their records.
    "acknowledged": (
        edit("{store}/acknowledged/damage.sql", r"(?<=9)000000\b", "000001"),
        "answer.code was 0, and is 1",
    ),
    "cases": (update("staff_records", "case_id = upper(case_id)"), "answer.open_cases is missing"),
    "suspensions": (update("staff_records", "subject = upper(subject)"), "'PLAYER_SUSPENDED'], and is None"),
    "seizures": (update("staff_records", "request_id = upper(request_id)"), "answer.refused was None"),
    "revocations": (update("staff_records", "subject = upper(subject)"), "'NOT_AUTHENTICATED'], and is None"),
    "private": (edit("{name}.jsonl", '"sub":"eve"', '"sub":"cat"'), "answer.tables was"),
    # A clock that has never stopped would become invalid, which is another failure.
    "pause": (
        update("tournament_clocks", "paused_for = paused_for + 600000 WHERE version > 0"),
        "answer.keeps_time was True",
    ),
    "stopped": (
        update("tournament_clocks", "paused_for = paused_for + 600000", "stopped/database.gz"),
        "answer.running.keeps_time was True",
    ),
    "json-calls": (edit("json-calls.jsonl", '"deckRoot":', '"deck_root":'), "deck_root is missing"),
    "json-errors": (wrapper('exec "$real" "${@/#--http-json/--cache-mib=32}"'), "answer.status was 400, and is 415"),
    "streams": (edit("streams.jsonl", '"last-event-id"', '"x-last-event-id"'), "answer.message.events was"),
    "gzip": (edit("gzip.jsonl", '"gzip":"1f8b', '"gzip":"1f8c'), "answer.status was 200, and is"),
    "sandbox": (edit("sandbox.jsonl", "As 2s 3s 4s 5s", "Js 2s 3s 4s 5s"), "answer.hand.pots[0].winners was"),
    "init-serve": (wrapper('RAZZ_TOKEN_AUDIENCE=other exec "$real" "$@"'), "NOT_AUTHENTICATED"),
    "init-again": (wrapper('echo >>razz.toml; exec "$real" "$@"'), "answer.changed was [], and is ['razz.toml']"),
    "console": (edit("console.jsonl", '"/players"', '"/no-players"'), "answer.status was 200, and is 404"),
    "views": (change("deploy", "views.sql", "AS paid_in", "AS paid"), "answer.paid_in is missing"),
    "python": (change("python_package", "dealer/v1/client/calls.py", "silence:", "quiet:"), "silence is missing"),
    "typescript": (change("npm_package", "gen/common.js", "timestampDate, ", ""), "exports.timestampDate is missing"),
    "typescript-types": (change("npm_package", "gen/calls.d.ts", r"silenceMs\?", "quietMs?"), "'silenceMs' does not"),
    "contract": (
        change("protos", "razz/record/v1/settings.proto", "small_bet = 1;", "small_bet = 999;"),
        'field "1" with name "small_bet"',
    ),
    # With another checksum, it is not the database of that commit.
    "refused": (edit("{store}/0001_*.sql", "^", "-- Another schema.\n"), "`serve --listen 127.0.0.1:0` ended with"),
}


def planted(plant, name, product, folder, scratch):
    """The product and the folder with the break."""
    copy = shutil.copytree(folder, scratch / folder.name)
    return plant(product, copy, name) or product, copy
