"""Restores and moves a room's database, and compares what the dealers then do with the model."""

import os
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial

import keys
import lists
from dealer import PLAYERS, Json, Refused, deposit, receive
from installation import SECONDS_TO_JUDGE, Installation
from machines import Machine
from model import METHODS, Backup, State, Verdict, is_refused_by_link, judge_move, judge_restore
from outsiders import WALLET, Call, is_hold
from programs import Failed, Loops, attempt, say, wait_until
from stores import describe_contents

SECONDS_TO_FOLLOW = 2
SECONDS_BETWEEN_CALLS = 0.05
# A dealer that still worked would sign and deliver within this time.
SECONDS_OF_SILENCE = 1.5
SECONDS_TO_RECONNECT = 3
# A dealer tries to save its witness several times in an outage of this length.
SECONDS_OF_OUTAGE = 3
# Every backup has this wallet, also that from 0.8.0.
READ = ("Wallet/GetWallet", {"playerId": PLAYERS[0]})


class Silence:
    """Calls dealers from before they can reach a database, and checks that none answers, delivers or writes."""

    def __init__(self, room: Installation, contents: str) -> None:
        self.room, self.contents = room, contents
        self.posts = room.webhook.posts
        self.loops = Loops()
        self.complaints: list[str] = []
        room.stack.callback(self.loops.stopped.set)

    def demand_of(self, dealer: Machine) -> None:
        calls = {
            "the retry of its last payment": self.room.platform.acknowledged[-1],
            "a new payment": deposit(WALLET),
            "a read of a wallet": READ,
        }
        for name, call in calls.items():
            self.loops.start(partial(self.try_call, dealer, name, call), SECONDS_BETWEEN_CALLS)

    def try_call(self, dealer: Machine, name: str, call: Call) -> None:
        receive(dealer.send(*call))
        self.complaints.append(f"{dealer.name} has answered {name}")

    def restart(self) -> None:
        """Excuses what dealers have signed and delivered while they could not know of the loss."""
        self.contents, self.posts = describe_contents(self.room.store.database), self.room.webhook.posts

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        wait_until(what, lambda: self.complaints or condition())
        if self.complaints:
            raise Failed(f"the room should be held, but {' and '.join(sorted(set(self.complaints)))}")

    def end(self) -> None:
        self.loops.stop()
        self.wait_until("the calls end", lambda: True)
        if self.room.webhook.posts != self.posts:
            raise Failed("the room should be held, but a dealer has called the webhook")
        if (contents := describe_contents(self.room.store.database)) != self.contents:
            raise Failed(f"the room should be held, but its database has changed from {self.contents} to {contents}")


def read(dealer: Machine) -> Json:
    return receive(dealer.send(*READ))


def is_refusing(dealer: Machine) -> bool:
    try:
        read(dealer)
    except Refused as refusal:
        return is_hold(refusal)
    return False


def expect_exit(silence: Silence, dealer: Machine, code: int) -> None:
    silence.wait_until(f"{dealer.name} exits", lambda: dealer.process.poll() is not None)
    if dealer.process.returncode != code:
        raise Failed(f"{dealer.name} has exited with {dealer.process.returncode} instead of {code}")


def expect_running_dealers_to_stop(
    silence: Silence, state: State, dealers: list[Machine], backup: Backup, verdict: Verdict
) -> list[Machine]:
    """Returns those that have reached the database, and so have found the verdict."""
    reaching = [dealer for dealer in dealers if not is_refused_by_link(state, dealer.kind, backup)]
    for dealer in reaching:
        expect_exit(silence, dealer, 3)
        dealer.expect_explanation(verdict)
    if reaching != dealers:
        time.sleep(SECONDS_TO_RECONNECT)
    return reaching


def start_held(room: Installation, silence: Silence, dealer: Machine, verdict: Verdict) -> None:
    room.start(dealer)
    if room.is_sqlite:
        expect_exit(silence, dealer, 2)
    else:
        silence.wait_until(f"{dealer.name} answers ROOM_HELD", partial(is_refusing, dealer))
        if (probes := (dealer.probe("/healthz"), dealer.probe("/readyz"))) != (200, 503):
            raise Failed(f"{dealer.name} is held, but /healthz and /readyz answer {probes}")
    dealer.expect_explanation(verdict)


def expect_to_follow(dealers: list[Machine]) -> None:
    """Counts only the pauses between a dealer's answers, so a slow machine allows more time."""
    answers = 0
    while dealers := [it for it in dealers if attempt(partial(read, it))]:
        if answers * SECONDS_BETWEEN_CALLS > SECONDS_TO_FOLLOW:
            raise Failed(f"{dealers[0].name} still answers, {SECONDS_TO_FOLLOW} seconds after the hold was stored")
        answers += 1
        time.sleep(SECONDS_BETWEEN_CALLS)


def start_in_order(room: Installation, silence: Silence, verdicts: list[Verdict]) -> list[Machine]:
    """Returns the dealers that have missed the loss, and have then followed a stored hold."""
    unaware: list[Machine] = []
    for dealer, verdict in zip(room.dealers, verdicts, strict=True):
        if verdict is Verdict.SERVES:
            room.start(dealer)
            wait_until(f"{dealer.name} serves", partial(read, dealer))
            unaware.append(dealer)
            continue

        silence.demand_of(dealer)
        start_held(room, silence, dealer, verdict)
        if verdict is Verdict.LOST:
            silence.wait_until("the loss is stored", room.read_stored_hold)
            expect_to_follow(unaware)
    return unaware


def hold_by_command(room: Installation, unaware: list[Machine]) -> None:
    if room.is_sqlite:
        # Only one process at a time can write to the file.
        room.stop_all()
        unaware.clear()
    room.operate("recover", "--hold")
    expect_to_follow(unaware)


def check_hold_lasts(room: Installation, silence: Silence, dealers: list[Machine], verdicts: list[Verdict]) -> None:
    """Restarts the server and replaces these dealers, and reads the held database."""
    for dealer in dealers:
        dealer.stop()
    if not room.is_sqlite:
        room.store.primary.stop()
        room.store.primary.start()
    for dealer, verdict in zip(dealers, verdicts, strict=False):
        start_held(room, silence, dealer, verdict)
    began = time.monotonic()

    room.operate("reconcile")
    url = room.store.database.url
    room.operate("export", "--database", url, "--format=json", "--out=-")
    room.store.back_up("file" if room.is_sqlite else "dump", lambda: None)
    if Verdict.LOST in verdicts and attempt(partial(room.operate, "recover", "--moved")) is not None:
        raise Failed("`recover --moved` has accepted a database that has gone back")

    time.sleep(max(0, began + SECONDS_OF_SILENCE - time.monotonic()))
    silence.end()
    if bool(room.read_stored_hold()) != (Verdict.LOST in verdicts):
        raise Failed(f"the verdicts are {verdicts}, but the stored hold is '{room.read_stored_hold()}'")
    room.watcher.read(room.store.database)
    room.watcher.check()
    room.check_witnesses()


def wait_until_all_serve(room: Installation) -> None:
    """On Postgres, held dealers start by themselves."""
    if room.is_sqlite:
        room.start_all()
    for dealer in room.dealers:
        dealer.wait_until_ready()
        dealer.excuse_holds()


def wake(room: Installation, sleeper: Machine) -> None:
    """A dealer that has slept through a restore must restart, and must not hold the room again."""
    sleeper.process.send_signal(signal.SIGCONT)
    wait_until(f"{sleeper.name} exits", lambda: sleeper.process.poll() is not None)
    if sleeper.process.returncode != 3 or room.read_stored_hold():
        raise Failed(f"{sleeper.name} has exited with {sleeper.process.returncode}: {room.read_stored_hold()}")
    sleeper.stop()
    room.start(sleeper)


def resume_play(room: Installation, has_table: bool) -> None:
    dealer = room.dealers[-1]
    room.platform.check_books(room.store.database)
    room.platform.retry_all(dealer)
    if not dealer.call("Server/GetServerInfo")["playStopped"]:
        raise Failed("play is not stopped after a restore")

    dealer.command("Staff/ResumePlay")
    if not has_table:
        room.platform.table = wait_until("a table opens", dealer.create_table)
    room.use()


@contextmanager
def frozen(dealer: Machine) -> Iterator[None]:
    dealer.process.send_signal(signal.SIGSTOP)
    os.waitpid(dealer.process.pid, os.WUNTRACED)
    yield
    dealer.process.send_signal(signal.SIGCONT)


def back_up(room: Installation, method: str, is_quiet: bool) -> None:
    if is_quiet:
        room.wait_until_all_have_seen()
    else:
        # The backup has entries that the webhook still lacks, so a dealer that serves it has something to deliver.
        room.webhook.is_accepting = False
        room.use()

    # A copy of a folder is consistent only if nobody writes meanwhile.
    with frozen(room.dealers[0]) if METHODS[method].has_witness else nullcontext():
        room.backup = room.store.back_up(method, (lambda: None) if is_quiet else room.use)
        room.witness_of_backup = room.dealers[0].read_witness()
    room.keys_of_backup = room.read_keys()
    room.webhook.is_accepting = True


def damage_log(room: Installation) -> None:
    """A pod keeps running, because it would lose its witness, and a damaged log gives it no new one."""
    room.store.database.damage_log()
    for dealer in room.dealers:
        if dealer.kind != "pod":
            dealer.stop()
            room.start(dealer)
            dealer.wait_until_ready()

    time.sleep(SECONDS_TO_JUDGE)
    room.check_witnesses()
    for dealer in room.dealers:
        dealer.check_not_held()


def interrupt_postgres(room: Installation, keeps_running: bool) -> None:
    """Dealers that stop do so during the outage, so they cannot learn again what they have forgotten."""
    room.store.primary.stop(signal.SIGQUIT)
    time.sleep(SECONDS_OF_OUTAGE)
    if not keeps_running:
        room.stop_all(signal.SIGTERM)
    room.check_witnesses()

    room.store.primary.start()
    if room.store.pooler:
        room.store.pooler.wait_for_login()


def prepare_loss(room: Installation, state: State, options: list[str], keeps_running: bool) -> None:
    """Adds records that the backup lacks, and lets the troubles happen once all dealers have seen them."""
    if not state.backup.is_quiet:
        room.use()
    room.platform.exclude_and_revoke(room.dealers[-1])
    room.wait_until_all_have_seen()

    if "damage" in options:
        damage_log(room)
    if "outage" in options:
        interrupt_postgres(room, keeps_running)


def restore(room: Installation, state: State, how: str, options: list[str]) -> None:
    verdicts = judge_restore(state, how)
    say(f"  expecting {', '.join(verdict.name for verdict in verdicts)}")
    keeps_running = how in ("running", "sleeping")
    awake = room.dealers[:-1] if how == "sleeping" else room.dealers

    restored = room.store.load(room.backup)
    contents = describe_contents(restored)
    prepare_loss(room, state, options, keeps_running)
    if how == "sleeping":
        room.dealers[-1].process.send_signal(signal.SIGSTOP)
    elif not keeps_running:
        room.stop_all()

    room.check_witnesses()
    if METHODS[room.backup.method].has_witness:
        room.dealers[0].replace_witness(room.witness_of_backup)

    with room.store.swapping_in(restored, room.backup.method, how == "elsewhere") as old:
        silence = Silence(room, contents)
        for dealer in awake if keeps_running else []:
            silence.demand_of(dealer)

    # A dealer finds a loss without the backup's keys, but cannot serve without them.
    if Verdict.SERVES in verdicts:
        keys.append_those_of_backup(room)
    if keeps_running:
        if not expect_running_dealers_to_stop(silence, state, awake, state.backup, Verdict.LOST):
            room.operate("recover", "--hold")
    else:
        if how == "manual":
            room.operate("recover", "--hold")
        unaware = start_in_order(room, silence, verdicts)
        if unaware and Verdict.LOST not in verdicts:
            hold_by_command(room, unaware)
        for dealer in unaware:
            expect_exit(silence, dealer, 3)
            silence.demand_of(dealer)
        if Verdict.SERVES in verdicts:
            silence.restart()

    keys.append_those_of_backup(room)
    is_stored = Verdict.LOST in verdicts or Verdict.SERVES in verdicts
    check_hold_lasts(room, silence, awake, [Verdict.LOST] * len(awake) if is_stored else verdicts)

    if Verdict.BEHIND in verdicts:
        room.operate("recover", "--hold")
    lists.list_and_repeat(room, old, options)
    keys.distribute(room)
    if how == "sleeping":
        wake(room, room.dealers[-1])
    wait_until_all_serve(room)

    # The backup from 0.8.0 is older than every table of this sequence.
    resume_play(room, has_table=state.backup.address is not None)
    room.check_not_held()
    keys.drop_appended_log_keys(room)


def move(room: Installation, state: State, method: str) -> None:
    keeps_running = method == "template"
    room.wait_until_all_have_seen()
    if not keeps_running:
        room.stop_all()
    copy = room.store.load(room.store.back_up(method, room.use))
    contents = describe_contents(copy)

    with room.store.swapping_in(copy, method, METHODS[method].has_own_server):
        silence = Silence(room, contents)
        for dealer in room.dealers:
            silence.demand_of(dealer)
    if keeps_running:
        expect_running_dealers_to_stop(silence, state, room.dealers, Backup(method, state.address), Verdict.COPY)
    check_hold_lasts(room, silence, room.dealers, [judge_move(method)] * len(room.dealers))

    room.operate("recover", "--moved")
    wait_until_all_serve(room)
    # Play continues without `resume-play`.
    room.use()
    room.check_not_held()
