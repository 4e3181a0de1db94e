"""The events that lose nothing, and so must never hold a room. The platform keeps paying and playing during each."""

import shutil
import signal
import time
from functools import partial

import keys
import neighbours
from dealer import deposit, receive
from installation import SECONDS_TO_JUDGE, Installation
from outsiders import WALLET
from programs import Failed, Loops, run_program, wait_until
from stores import PostgresDatabase


def restart_dealer(how: signal.Signals, room: Installation) -> None:
    room.dealers[-1].stop(how)
    room.start(room.dealers[-1])


def move_folder(room: Installation) -> None:
    dealer = room.dealers[-1]
    dealer.stop(signal.SIGTERM)
    dealer.folder = dealer.folder.rename(f"{dealer.folder}-moved")
    if room.is_sqlite:
        room.store.move_folder()
    room.start(dealer)


def restart_postgres(how: signal.Signals, room: Installation) -> None:
    room.store.primary.stop(how)
    room.store.primary.start()


def restart_all(room: Installation) -> None:
    """A power cut, after which all dealers start at once."""
    room.stop_all()
    if not room.is_sqlite:
        restart_postgres(signal.SIGQUIT, room)
    for dealer in room.dealers:
        room.start(dealer)


def fail_over(how: signal.Signals, room: Installation) -> None:
    standby = room.store.start_standby()
    # Only commits that have waited for the standby are safe, and each includes all earlier ones.
    paid = len(room.platform.acknowledged)
    wait_until("the standby has confirmed a payment", lambda: len(room.platform.acknowledged) > paid + 1)
    room.store.promote(standby, how)


def vacuum(room: Installation) -> None:
    if room.is_sqlite:
        room.store.database.query("VACUUM", "rw")
        # A dealer compares the file's birth time with its stamp when it starts.
        restart_dealer(signal.SIGTERM, room)
    else:
        # It can lose a deadlock with a dealer.
        wait_until("VACUUM ends", lambda: room.store.database.query("VACUUM FULL") == "")


def remove_stamp(room: Installation) -> None:
    room.stop_all(signal.SIGTERM)
    room.store.database.query("PRAGMA user_version = 0", "rw")
    room.start_all()
    if room.store.database.query("PRAGMA user_version") == "0":
        raise Failed("the dealer has not stamped a file that had no stamp")


def repack(room: Installation) -> None:
    if shutil.which("pg_repack"):
        server = room.store.primary
        room.store.database.query("CREATE EXTENSION pg_repack")
        run_program("pg_repack", "--host", server.host, "--port", str(server.port), "--username=admin", "razz")
        room.store.database.query("DROP EXTENSION pg_repack")


def join(room: Installation, kind: str) -> None:
    dealer = room.create_machine(kind)
    room.start(dealer)
    room.dealers.append(dealer)


def leave(room: Installation) -> None:
    room.absent = room.dealers.pop()
    room.absent.stop(signal.SIGTERM)


def come_back(room: Installation) -> None:
    room.start(room.absent)
    room.dealers.append(room.absent)


def serve_standby(room: Installation) -> None:
    """Starts a dealer whose witness is ahead of its standby."""
    standby = room.store.start_standby()
    standby.run_sql("SELECT pg_wal_replay_pause()")
    leaves = room.store.database.count_leaves()
    wait_until("the witness is ahead", lambda: room.dealers[0].read_witness_size() > leaves)

    guest = room.create_machine("disk")
    guest.replace_witness(room.dealers[0].read_witness())
    guest.start({"RAZZ_DATABASE": PostgresDatabase(standby, "razz").url})
    wait_until("the standby's dealer answers", lambda: guest.call("Wallet/GetWallet", playerId=WALLET))
    time.sleep(SECONDS_TO_JUDGE)
    guest.check_not_held()
    guest.check_witness()

    guest.stop()
    room.store.primary.configure({"synchronous_standby_names": ""})
    standby.stop()


def open_second_room(room: Installation) -> None:
    """Serves a new database with the last dealer's deck key. An unsigned room thereby shares its witness file."""
    database = room.store.create_database()
    if not room.is_sqlite:
        room.store.migrate(database)

    host, guest = room.dealers[-1], room.create_machine("disk")
    (guest.folder / "tlog.key").unlink(missing_ok=True)
    guest.start({"RAZZ_DATABASE": database.url, "RAZZ_KEY_FILE": str(host.folder / "deck.key")})
    guest.wait_until_ready()
    host.process.send_signal(signal.SIGTERM)
    host.process.wait()

    # The second room writes the witness file last, and the first one then reads it.
    receive(guest.send(*deposit(WALLET)))
    time.sleep(SECONDS_TO_JUDGE)
    guest.check_not_held()
    guest.stop(signal.SIGTERM)
    room.start(host)
    host.wait_until_witness_has(room.store.database)


EVENTS = {
    "kill-dealer": partial(restart_dealer, signal.SIGKILL),
    "restart-dealer": partial(restart_dealer, signal.SIGTERM),
    "move-folder": move_folder,
    "restart-all": restart_all,
    "vacuum": vacuum,
    "second-room": open_second_room,
    "crash": partial(restart_postgres, signal.SIGQUIT),
    "restart": partial(restart_postgres, signal.SIGINT),
    "failover": partial(fail_over, signal.SIGQUIT),
    "switchover": partial(fail_over, signal.SIGINT),
    "pg-upgrade": lambda room: room.store.upgrade(),
    "freeze": lambda room: room.store.database.query("VACUUM FREEZE"),
    "repack": repack,
    "standby-dealer": serve_standby,
    "unstamp": remove_stamp,
    "rotate": keys.rotate,
    "neighbour": neighbours.meet,
    "join": join,
    "leave": leave,
    "return": come_back,
}


def play_through(room: Installation, name: str, *arguments: str) -> None:
    traffic = Loops()
    room.stack.callback(traffic.stopped.set)
    traffic.start(lambda: room.platform.pay_and_act(room.platform.generator.choice(room.dealers.copy())), pause=0.1)
    EVENTS[name](room, *arguments)
    traffic.stop()

    room.use()
    time.sleep(SECONDS_TO_JUDGE)
    room.check_not_held()
