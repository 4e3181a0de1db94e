"""Runs another room beside the one under test, and lets its dealer reach the wrong database."""

import shutil
import signal
import time
from functools import partial

from dealer import deposit, find_holds, receive
from installation import SECONDS_TO_JUDGE, Installation
from machines import Machine
from model import Verdict
from outsiders import WALLET
from programs import Failed, attempt, run_program, wait_until
from stores import PostgresStore, SqliteStore, numbers


class Neighbour:
    """A room with one dealer, which has booked a payment and saved its witness. On Postgres, it is behind a pooler."""

    def __init__(self, room: Installation, is_sqlite: bool, is_copy: bool = False) -> None:
        if is_sqlite:
            self.store = SqliteStore(room.binary, room.folder)
            self.variables = {"RAZZ_DATABASE": self.store.database.url}
        else:
            self.store = PostgresStore(room.stack, room.binary, room.folder, "pgbouncer")
            self.variables = {"RAZZ_DATABASE": self.store.url(is_pooled=True), "RAZZ_DATABASE_POOLER": "true"}
        self.dealer = self.install_copy(room) if is_copy else self.install_new(room, is_sqlite)

        self.dealer.start(self.variables)
        self.dealer.wait_until_ready()
        self.pay()
        self.dealer.wait_until_witness_has(self.store.database)
        self.dealer.check_witness()

    def install_new(self, room: Installation, is_sqlite: bool) -> Machine:
        keys = room.folder / f"keys-{next(numbers)}"
        owner = [] if is_sqlite else ["--owner-database", self.store.database.owner_url]
        run_program(room.binary, "init", keys, "--database", self.store.database.url, *owner)
        shutil.copy(room.keys / "token-keys.json", keys)
        return Machine(room.stack, room.binary, keys, room.token, "neighbour")

    def install_copy(self, room: Installation) -> Machine:
        self.store.become_copy_of(room.store)
        dealer = room.create_machine("neighbour")
        for file in dealer.folder.glob("tlog.*"):
            file.unlink()

        dealer.run(self.variables, "tlog", "new-key", "tlog.key", "--name=staging.example/razz/1")
        dealer.run(self.variables, "recover", "--moved")
        dealer.run(self.variables, "tlog", "start")
        return dealer

    def pay(self) -> None:
        payment = deposit(WALLET)
        wait_until("the neighbour books a payment", lambda: receive(self.dealer.send(*payment)))


def expect_hold(dealer: Machine, exit_code: int | None) -> None:
    """Without an exit code, the dealer must keep running."""
    pay = partial(attempt, lambda: receive(dealer.send(*deposit(WALLET))))
    has_paid = wait_until("the neighbour's dealer is held", lambda: pay() or find_holds(dealer.log))
    if has_paid and not find_holds(dealer.log):
        raise Failed("the neighbour's dealer has booked a payment in this room")

    if exit_code is None:
        time.sleep(SECONDS_TO_JUDGE)
        dealer.check_runs()
    else:
        wait_until("the neighbour's dealer exits", lambda: dealer.process.poll() is not None)
        if dealer.process.returncode != exit_code:
            raise Failed(f"the neighbour's dealer has exited with {dealer.process.returncode} instead of {exit_code}")
    dealer.stop(signal.SIGTERM)
    dealer.check_witness()


def meet_on_sqlite(room: Installation, neighbour: Neighbour) -> None:
    """The room's folder is at the neighbour's path for a while."""
    room.stop_all(signal.SIGTERM)
    neighbour.dealer.stop(signal.SIGTERM)
    home, place = room.store.database.path.parent, neighbour.store.database.path.parent
    shutil.rmtree(place)

    home.rename(place)
    neighbour.dealer.start(neighbour.variables)
    expect_hold(neighbour.dealer, 2)
    place.rename(home)


def meet_on_postgres(room: Installation, neighbour: Neighbour, keeps_running: bool) -> None:
    """The neighbour's pooler leads to the room's server from now on."""
    if not keeps_running:
        neighbour.dealer.stop(signal.SIGTERM)
    neighbour.store.pooler.stop()
    neighbour.store.primary.stop()
    neighbour.store.pooler.start(room.store.primary)

    if not keeps_running:
        neighbour.dealer.start(neighbour.variables)
    expect_hold(neighbour.dealer, 3 if keeps_running else None)
    neighbour.store.pooler.stop()


def meet(room: Installation, kind: str) -> None:
    neighbour = Neighbour(room, room.is_sqlite, is_copy=kind == "copy")
    if room.is_sqlite:
        meet_on_sqlite(room, neighbour)
    else:
        meet_on_postgres(room, neighbour, keeps_running=kind == "trial")

    if cause := room.read_stored_hold():
        raise Failed(f"the dealer of another room has stored a hold in this one: {cause}")
    neighbour.dealer.expect_explanation(Verdict.BEHIND)
    if room.is_sqlite:
        room.start_all()
