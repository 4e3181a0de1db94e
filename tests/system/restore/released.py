"""Restores a backup of 0.4.0, whose schema cannot store a stop yet: directly, with Compose and with the chart."""

import gzip
import json
import shutil

from node import Node
from support import MINIMAL, run
from terminal import CONTAINER_PAGES, ROOT, Client, Terminal, block, wait_for

RELEASE = ROOT / "tests/compat/releases/380791b/postgres"
FILES = json.loads((RELEASE / "init/folder.json").read_text())["files"]
LOST_REVOCATION = """INSERT INTO staff_records (number, kind, subject, reason, caller, request_id, request_hash)
    SELECT max(number) + 1, 'revoke', 'till-3', 'Stolen', 'olga', 'lost', sha256('') FROM staff_records"""


def install(terminal: Terminal, server: Node) -> None:
    """Leaves the release's files, its backup razz.dump, and its database with one more staff record."""
    if not (dump := server.folder / "razz.dump").exists():
        server.sql("CREATE ROLE postgres LOGIN SUPERUSER; ALTER SYSTEM SET fsync = off; SELECT pg_reload_conf()")
        server.sql("SET ROLE owner;" + gzip.decompress((RELEASE / "database.sql.gz").read_bytes()).decode())
        terminal.run(f"pg_dump --format custom --file {dump} {server.psql[-1]}")
        administer(server, "ALTER DATABASE razz RENAME TO released")
    administer(server, "DROP DATABASE IF EXISTS razz (FORCE); DROP DATABASE IF EXISTS razz_old")
    administer(server, "CREATE DATABASE razz TEMPLATE released OWNER owner")
    server.sql(LOST_REVOCATION)
    shutil.copy(dump, terminal.folder)
    for name, file in FILES.items():
        text = file["text"].replace("{database}", f"postgres://dealer@{server.address}/razz")
        (terminal.folder / name).write_text(text.replace("{folder}", str(terminal.folder)))
        (terminal.folder / name).chmod(0o600)
    (terminal.folder / "operator.token").write_text(terminal.issue("olga", "operator"))


def administer(server: Node, statements: str) -> None:
    run(*server.psql[:-1], f"postgres://admin@{server.address}/postgres", stdin=statements)


def check_first_dealer(first: Client, output: str, usual_token: str) -> None:
    assert "play is stopped" in output and " voided\n" in output and "\n0 voided" not in output, output
    assert first.is_stopped()
    assert Client(first.address, usual_token).rejection("WalletService/ListWallets") == "NOT_AUTHENTICATED"


def finish(terminal: Terminal, hands: int, stolen: str, operator: str) -> None:
    verifier_key = terminal.follow(12, 14).split()[-1]
    dealer = terminal.usual_dealer(operator)
    assert terminal.usual_dealer(stolen).rejection("WalletService/ListWallets") == "NOT_AUTHENTICATED"
    assert dealer.is_stopped() and terminal.count("hands") == hands
    terminal.follow(15)
    wait_for(lambda: not dealer.is_stopped())
    name = verifier_key.split("+")[0]
    assert name == terminal.run('echo "poker.example/razz/$NAME"')
    wait_for(lambda: name in json.dumps(dealer.attempt("LogService/GetCheckpoint")[1].get("checkpoint")))


def without_the_old_database(server: Node) -> None:
    with Terminal(server) as terminal:
        install(terminal, server)
        hands, stolen = terminal.count("hands"), terminal.issue("till-3", "cashier")
        output = terminal.follow(1, 8)
        first = terminal.first_dealer(terminal.restore_file("dealer.log"))
        check_first_dealer(first, output, stolen)
        administer(server, "DROP DATABASE razz_old")
        terminal.run(terminal.steps[9], exit_code=2)

        for bad in ("{", "[]", '{"call": "ResumePlay", "requestId": "early"}'):
            terminal.restore_file("lost.jsonl").write_text(block("ticket-71") + bad)
            terminal.run(terminal.steps[10], exit_code=2)
        assert terminal.count("staff_records WHERE subject = 'till-3'") == 0
        terminal.restore_file("lost.jsonl").write_text(block("ticket-71"))
        assert terminal.follow(10) == "3 of 3 requests are done"
        finish(terminal, hands, stolen, terminal.read("operator.token"))
    print("ok: a backup of 0.4.0, with a list that the operator has written")


def check_missing_deck_key(terminal: Terminal) -> None:
    """Compose replaces a deck key only on the operator's command."""
    terminal.run("docker compose stop dealer-1 dealer-2 && rm keys/razz.key")

    refusal = terminal.run("docker compose up --detach 2>&1", exit_code=2)

    assert "razz.key is missing" in refusal and not (terminal.folder / "keys/razz.key").exists(), refusal
    terminal.run(block("keys new /keys/razz.key", (ROOT / "docs/operate/keys.md").read_text()))
    terminal.run("docker compose up --detach")


def with_compose(server: Node) -> None:
    with Terminal(server, "With Compose") as terminal:
        install(terminal, server)
        shutil.copy(ROOT / "deploy/make-passwords", terminal.folder)
        terminal.run("mkdir keys tokens && cp deck.key razz.key && ./make-passwords")
        terminal.run(block("<razz.key", CONTAINER_PAGES["With Compose"]))
        terminal.run("docker compose run --rm keys")
        hands, stolen = terminal.count("hands"), terminal.issue("till-3", "cashier", key="tokens/tokens.pem")
        output = terminal.follow(1, 8)
        check_first_dealer(terminal.first_dealer(terminal.folder / "first.log"), output, stolen)
        assert terminal.follow(9, 11).strip() == "1 of 1 requests are done"
        finish(terminal, hands, stolen, terminal.issue("olga", "operator", key="tokens/tokens.pem"))
        check_missing_deck_key(terminal)
    print("ok: a backup of 0.4.0, with the services of Compose")


def on_kubernetes(server: Node) -> None:
    with Terminal(server, "On Kubernetes") as terminal:
        install(terminal, server)
        # This is what CloudNativePG would leave.
        administer(server, "ALTER DATABASE razz RENAME TO razz_old; CREATE DATABASE razz TEMPLATE released OWNER owner")
        shutil.copy(ROOT / "deploy/helm/razz-database/ci/all-values.yaml", terminal.folder / "database.yaml")
        secrets = server.secrets | {"razz-keys": {"razz.key": terminal.read("deck.key")}}
        secrets |= {"tokens": {"jwks.json": terminal.read("token-keys.json")}}
        (terminal.folder / "secrets.json").write_text(json.dumps(secrets))
        values = {"database": {"host": server.address, "sslmode": "disable"}, "logKey": "razz-log-key-2"}
        (terminal.folder / "dealers.yaml").write_text(json.dumps(MINIMAL | values | {"httpJson": True}))

        hands, stolen = terminal.count("hands"), terminal.issue("till-3", "cashier")
        output = terminal.follow(1, 8)
        check_first_dealer(terminal.first_dealer(terminal.folder / "first.log"), output, stolen)
        assert terminal.follow(9, 11).strip() == "1 of 1 requests are done"
        operator = terminal.read("operator.token")
        finish(terminal, hands, stolen, operator)

        for name, is_stopped in (("$NAME", False), ("another-restore", True)):
            terminal.run(f"helm upgrade razz-dealer deploy/helm/razz-dealer -f dealers.yaml --set stopPlay={name}")
            assert terminal.usual_dealer(operator).is_stopped() == is_stopped, name
    print("ok: a backup of 0.4.0 with the chart, whose later upgrade does not stop play again")
