"""Restores a backup of 0.8.0 with the services of Compose, and one of 0.4.0 with the pods of the chart."""

import json
import re
import shutil

import yaml
from node import Node, start_node
from released import NEWEST, OLDEST, administer, install
from serving import wait_until
from support import MINIMAL, run
from terminal import (
    LIST,
    REPEAT,
    RESUME_PLAY,
    ROOT,
    Client,
    Terminal,
    block,
    blocks,
    held_address_in,
    section,
)

COMPOSE_PAGE = (ROOT / "docs/operate/containers.md").read_text()
KUBERNETES_PAGE = (ROOT / "docs/operate/kubernetes.md").read_text()
UP, STOP = "docker compose up --detach", "docker compose stop dealer-1 dealer-2"


def checkpoint(server: Node) -> str:
    return server.sql("SELECT checkpoint FROM tlog_head")


def repeat_what_was_lost(terminal: Terminal, stolen: str) -> str:
    """Follows steps 3 and 4 beside a held dealer, and returns the name of the new log."""
    held = Client(held_address_in(terminal.folder / "usual.log"), stolen)
    assert held.rejection("WalletService/ListWallets") == "ROOM_HELD"

    terminal.run(LIST)
    output = terminal.run(REPEAT)

    assert "till-3" in terminal.read("lost.jsonl")
    assert "play is stopped" in output and " voided\n" in output and "\n0 voided" not in output, output
    assert terminal.usual_dealer(stolen).rejection("WalletService/ListWallets") == "NOT_AUTHENTICATED"
    return re.findall(r"(\S+)\+[0-9a-f]{8}\+", output)[-1]


def resume_play(terminal: Terminal, commands: str, operator: str, log_name: str) -> None:
    dealer = terminal.usual_dealer(operator)
    assert dealer.is_stopped()

    terminal.run(commands)

    wait_until(lambda: not dealer.is_stopped())
    wait_until(lambda: log_name in json.dumps(dealer.attempt("LogService/GetCheckpoint")[1].get("checkpoint")))


def check_new_log_key(terminal: Terminal, server: Node) -> None:
    """The job `log-key` signs nothing in a database that is in use, even if its owner has erased the checkpoint."""
    terminal.run(f"{STOP} && sed -i 's|log-1|log-2|; s|^LOG_NAME=.*|&/2|' .env")
    signed = checkpoint(server)

    terminal.run("docker compose run --rm log-key")
    assert checkpoint(server) == signed and (terminal.folder / "keys/log-2.key").exists()
    server.sql("UPDATE tlog_head SET checkpoint = NULL")
    terminal.run("rm keys/log-2.key && docker compose run --rm log-key")
    assert checkpoint(server) == ""

    terminal.run(block("dealer-1 tlog start", COMPOSE_PAGE))
    assert checkpoint(server).startswith("razz-dealer/")


def check_rotation(terminal: Terminal) -> None:
    """The service `owner` can take every step of both rotations, also after a restore."""
    old_keys = {name: terminal.read(f"keys/{name}") for name in ("razz.key", "log-1.key")}
    deck = ["rotate deck", "rotate deck --restarted", "rewrap", "rotate deck"]

    for step in [*deck, "rotate log", "rotate log"]:
        terminal.run(f"{STOP} && docker compose run --rm owner keys {step} && {UP}")

    for name, old_key in old_keys.items():
        assert old_key.splitlines()[0] not in terminal.read(f"keys/{name}"), name
    terminal.run("docker compose run --rm dealer-1 reconcile --check-decks --require-all-decks")


def check_missing_deck_key(terminal: Terminal) -> None:
    """Compose replaces a deck key only on the operator's command."""
    terminal.run(f"{STOP} && rm keys/razz.key")

    refusal = terminal.run(f"{UP} 2>&1", exit_code=2)

    assert "razz.key is missing" in refusal and not (terminal.folder / "keys/razz.key").exists(), refusal
    terminal.run(block("keys new /keys/razz.key", COMPOSE_PAGE))
    terminal.run(UP)


def with_compose(server: Node) -> None:
    put_keys_back, name_prefix, load, hold, resume = blocks("Restore", COMPOSE_PAGE)
    with Terminal(server) as terminal:
        install(terminal, server, NEWEST)
        shutil.copy(ROOT / "deploy/make-passwords", terminal.folder)
        terminal.run("mkdir keys tokens && cp deck.key razz.key && cp tlog.key log-1.key && ./make-passwords")
        terminal.run(put_keys_back)
        terminal.run("docker compose run --rm keys")
        stolen = terminal.issue("till-3", "cashier", key="tokens/tokens.pem")
        operator = terminal.issue("olga", "operator", key="tokens/tokens.pem")

        for commands in (name_prefix, load, hold):
            terminal.run(commands)
        # The operator starts everything too early. All jobs must succeed, and none may sign.
        signed = checkpoint(server)
        terminal.run(UP)
        assert checkpoint(server) == signed
        log_name = repeat_what_was_lost(terminal, stolen)
        terminal.run(f"{STOP} && {UP}")

        resume_play(terminal, resume, operator, log_name)
        assert (terminal.folder / "witness-1/witness").exists()
        check_rotation(terminal)
        check_new_log_key(terminal, server)
        check_missing_deck_key(terminal)
    print("ok: a backup of 0.8.0, with the services of Compose")


def on_kubernetes(old: Node, new: Node) -> None:
    recover_cluster, hold, name_prefix = blocks("Restore", KUBERNETES_PAGE)
    with Terminal(old) as terminal:
        install(terminal, old, OLDEST)
        stolen = terminal.issue("till-3", "cashier")
        # This is what CloudNativePG would leave: a second server, with a CA of its own.
        administer(new, "DROP DATABASE razz; CREATE DATABASE razz OWNER owner")
        terminal.run(f"pg_restore --no-owner --no-acl --role owner --dbname {new.psql[-1]} razz.dump")
        secrets = old.secrets | {"razz-restored-app": old.secrets["razz-database-app"]}
        for name, server in (("razz-database", old), ("razz-restored", new)):
            run("tests/postgres", "tls", server.folder)
            secrets[f"{name}-ca"] = {"ca.crt": server.read("tls/ca.crt")}
        secrets["razz-keys"] = {"razz.key": terminal.read("deck.key")}
        secrets["log"] = {"log.key": terminal.read("tlog.key")}
        secrets["tokens"] = {"jwks.json": terminal.read("token-keys.json")}
        hosts = {"razz-database-rw": old.address, "razz-restored-rw": new.address}
        (terminal.folder / "cluster.json").write_text(json.dumps({"secrets": secrets, "hosts": hosts}))
        shutil.copy(ROOT / "deploy/helm/razz-database/ci/all-values.yaml", terminal.folder / "database.yaml")
        values = yaml.safe_dump(MINIMAL | {"logKey": "log", "httpJson": True})
        (terminal.folder / "dealers.yaml").write_text(values)

        terminal.run(recover_cluster)
        (edit,) = re.findall(r"(?ms)^```yaml\n(.*?)^```", section("Restore", KUBERNETES_PAGE))
        (terminal.folder / "dealers.yaml").write_text(values + edit)
        terminal.run(hold)
        terminal.run(name_prefix)
        log_name = repeat_what_was_lost(terminal, stolen)

        operator = terminal.read("operator.token")
        resume_play(terminal, f"unset -f razz-dealer\n{RESUME_PLAY}", operator, log_name)
        terminal.run("helm upgrade razz-dealer deploy/helm/razz-dealer --values dealers.yaml --wait")
        assert "held address" not in terminal.read("usual.log") and not terminal.usual_dealer(operator).is_stopped()
    print("ok: a backup of 0.4.0 with the chart, whose later upgrade does not hold the room again")


def check(server: Node) -> None:
    with_compose(server)
    if not shutil.which("helm"):
        print("NOT RUN: a restore with the chart, because helm could not be installed")
        return
    with start_node() as second:
        on_kubernetes(server, second)
