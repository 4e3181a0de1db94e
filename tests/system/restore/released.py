"""Restores backups of 0.9.0, 0.8.0, and 0.4.0, whose schema cannot store a stop yet."""

import gzip
import json
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

from incident import balance
from node import Node
from serving import wait_until
from support import run
from terminal import (
    HOLD,
    LIST,
    LOAD,
    REPEAT,
    RESUME_PLAY,
    ROOT,
    STOP,
    Client,
    Terminal,
    block,
    blocks,
)

OLDEST, NEWEST = (ROOT / "tests/compat/releases" / commit for commit in ("380791b", "f8e0dd4"))
WITH_HOLD = ROOT / "tests/compat/releases/0059fe6"
# The list as `recover --old` of 0.9.0 writes it, without a first and a last line.
RELEASED_LIST = (
    '{"call":"RevokeTokens","name":"till-3","reason":"Stolen","requestId":"lost","by":"olga",'
    '"time":"2027-01-08T20:50:00.000000Z"}\n'
)
LOST_REVOCATION = """
    INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash, stored_at)
    SELECT number + 1, 'revoke', 'till-3', 'Stolen', 'olga', 'lost', request_hash, stored_at
    FROM staff_records ORDER BY number DESC LIMIT 1"""
SQLITE_BACKUP = "backups/razz-2027-01-31.db"


def administer(server: Node, statements: str) -> None:
    run(*server.psql[:-1], f"postgres://admin@{server.address}/postgres", stdin=statements)


def install(terminal: Terminal, server: Node | None, release: Path = OLDEST) -> None:
    """Leaves the release's files, its backup, and its database with one more staff record."""
    folder = release / ("postgres" if server else "sqlite")
    if server:
        install_postgres(terminal, server, folder)
    else:
        install_sqlite(terminal, folder)

    for name, file in json.loads((folder / "init/folder.json").read_text())["files"].items():
        text = file["text"].replace("{database}", f"postgres://dealer@{server and server.address}/razz")
        (terminal.folder / name).write_text(text.replace("{folder}", str(terminal.folder)))
        (terminal.folder / name).chmod(0o600)
    (terminal.folder / "operator.token").write_text(terminal.issue("olga", "operator"))


def install_postgres(terminal: Terminal, server: Node, folder: Path) -> None:
    if not server.sql("SELECT 1 FROM pg_roles WHERE rolname = 'postgres'"):
        server.sql("CREATE ROLE postgres LOGIN SUPERUSER; ALTER SYSTEM SET fsync = off; SELECT pg_reload_conf()")
    administer(server, "DROP DATABASE IF EXISTS razz (FORCE); DROP DATABASE IF EXISTS razz_old")
    administer(server, "CREATE DATABASE razz OWNER owner")
    server.sql("SET ROLE owner;" + gzip.decompress((folder / "database.sql.gz").read_bytes()).decode())

    terminal.run(f"pg_dump --format custom --file razz.dump {server.psql[-1]}")
    server.sql(LOST_REVOCATION)


def install_sqlite(terminal: Terminal, folder: Path) -> None:
    (terminal.folder / "razz.db").write_bytes(gzip.decompress((folder / "database.db.gz").read_bytes()))
    (terminal.folder / "backups").mkdir()

    with closing(sqlite3.connect(terminal.folder / "razz.db", isolation_level=None)) as database:
        database.execute("VACUUM INTO ?", (str(terminal.folder / SQLITE_BACKUP),))
        database.execute(LOST_REVOCATION)


def repeat_the_file(terminal: Terminal) -> str:
    """Follows step 4, and returns the name of the new log."""
    output = terminal.run(REPEAT)

    assert "play is stopped" in output and " voided\n" in output and "\n0 voided" not in output, output
    verifier_key = terminal.read("tlog.key.pub").splitlines()[-1]
    assert verifier_key in output, output
    return verifier_key.split("+")[0]


def finish(terminal: Terminal, stolen: str, log_name: str) -> Client:
    """Follows step 5, and returns a cashier's client."""
    hands = terminal.count("hands")
    dealer = terminal.start_dealer(terminal.issue("lobby", "platform", "cashier", "operator"))
    assert terminal.usual_dealer(stolen).rejection("WalletService/ListWallets") == "NOT_AUTHENTICATED"
    assert dealer.is_stopped() and terminal.count("hands") == hands

    terminal.run(RESUME_PLAY)

    wait_until(lambda: not dealer.is_stopped())
    wait_until(lambda: log_name in json.dumps(dealer.attempt("LogService/GetCheckpoint")[1].get("checkpoint")))
    return dealer


def without_the_old_database(server: Node) -> None:
    with Terminal(server) as terminal:
        install(terminal, server, OLDEST)
        stolen = terminal.issue("till-3", "cashier")
        terminal.load_and_hold()
        assert [line["name"] for line in terminal.list_lost("--no-departures")] == ["till-3"]
        administer(server, "DROP DATABASE razz_old")
        terminal.run(LIST, exit_code=2)

        for bad in ("{", "[]", '{"call": "ResumePlay", "requestId": "early"}'):
            (terminal.folder / "lost.jsonl").write_text(block("ticket-71") + bad)
            terminal.run(REPEAT, exit_code=2)
        assert terminal.count("staff_records WHERE subject = 'till-3'") == 0

        (terminal.folder / "lost.jsonl").write_text(block("ticket-71"))
        log_name = repeat_the_file(terminal)
        assert "3 of 3 requests are done" in terminal.read("out")
        finish(terminal, stolen, log_name)
    print("ok: a backup of 0.4.0, with a list that the operator has written")


def released_list(server: Node | None) -> None:
    with Terminal(server) as terminal:
        install(terminal, server, WITH_HOLD)
        stolen = terminal.issue("till-3", "cashier")
        terminal.load_and_hold()

        (terminal.folder / "lost.jsonl").write_text(RELEASED_LIST)

        finish(terminal, stolen, repeat_the_file(terminal))
    print(f"ok: on {'Postgres' if server else 'SQLite'}, a backup of 0.9.0, with a list of that release")


def load_again(terminal: Terminal) -> None:
    """Replaces the restored database, and keeps the old one."""
    if terminal.server:
        terminal.run(LOAD.replace("ALTER DATABASE razz RENAME TO razz_old", "DROP DATABASE IF EXISTS razz"))
        terminal.run(HOLD)
    else:
        (commands,) = blocks("With SQLite")
        terminal.run(commands.replace("razz_old ", "first_attempt "))


def archive_the_old_database(terminal: Terminal) -> None:
    if terminal.server:
        administer(terminal.server, "DROP DATABASE razz_old")
    else:
        shutil.rmtree(terminal.folder / "razz_old")


def one_backup_three_times(server: Node | None) -> None:
    """The backup is loaded again before step 5, and once more after the restored room has taken a payment."""
    with Terminal(server) as terminal:
        install(terminal, server, NEWEST)
        stolen, log_key = terminal.issue("till-3", "cashier"), terminal.read("tlog.key")
        log_names = [terminal.read("tlog.key.pub").split("+")[0]]

        for load in (Terminal.load_and_hold, load_again):
            load(terminal)
            assert [line["call"] for line in terminal.list_lost("--no-departures")] == ["RevokeTokens"]
            log_names.append(repeat_the_file(terminal))
        dealer = finish(terminal, stolen, log_names[-1])
        dealer.call("WalletService/Deposit", playerId="newcomer", amount=70)

        archive_the_old_database(terminal)
        terminal.load_and_hold()
        # The earlier restore has voided the backup's open hands.
        calls = [line["call"] for line in terminal.list_lost("--no-departures")]
        assert set(calls[:-2]) == {"VoidHand"} and calls[-2:] == ["RevokeTokens", "Deposit"], calls
        log_names.append(repeat_the_file(terminal))

        assert balance(finish(terminal, stolen, log_names[-1]), "newcomer") == 70
        assert len(set(log_names)) == len(log_names) and terminal.read("tlog.key") == log_key
        terminal.run(STOP)
        terminal.run("razz-dealer reconcile")
    print(f"ok: on {'Postgres' if server else 'SQLite'}, a backup of 0.8.0 starts another log at each restore")


def rehearsal() -> None:
    with Terminal(None) as terminal:
        install(terminal, None, NEWEST)
        (terminal.folder / "tlog.key").unlink()

        terminal.load_and_hold()
        terminal.run(*blocks("Rehearse"))
        terminal.repeat(terminal.list_lost())

        dealer = terminal.start_dealer(terminal.read("operator.token"))
        assert dealer.call("LogService/GetCheckpoint")["checkpoint"].startswith("rehearsal.example/")
    print("ok: a rehearsal needs no real log key")


def check(server: Node) -> None:
    without_the_old_database(server)
    released_list(server)
    released_list(None)
    one_backup_three_times(server)
    one_backup_three_times(None)
    rehearsal()
