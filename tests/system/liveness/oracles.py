"""Judges the dealers during the disturbances. Each check raises `Failed` with its complaint."""

import time
from collections import Counter
from collections.abc import Iterator
from datetime import UTC, datetime

from caller import NOT_READY, Caller
from dealer import find_holds
from disturbances import Effect, is_harmless
from programs import Failed, say
from room import Room

# After a step, a dealer gets SECONDS_TO_NOTICE, and is then judged in windows. A complaint counts only if it holds in
# all of them, so a slow machine makes the test longer, and does not fail it.
SECONDS_TO_NOTICE = 4
WINDOW_SECONDS = 5
WINDOWS = 8
# Readiness follows the state of the database with a delay of less than this.
READINESS_DELAY = 2


class Window:
    """The results of a caller's probes since some time."""

    def __init__(self, caller: Caller, since: float) -> None:
        self.name = caller.name
        results = [result for result in caller.results if result.time >= since]
        self.successes = Counter(result.probe for result in results if result.error is None)
        self.failures = Counter(result.probe for result in results if result.error is not None)
        self.errors = {result.probe: result.error for result in results if result.error is not None}

    def works(self, probe: str) -> bool:
        return self.successes[probe] > 0 and self.failures[probe] == 0

    def __str__(self) -> str:
        totals = sorted((self.successes + self.failures).items())
        counts = ", ".join(f"{probe} {self.successes[probe]}/{total}" for probe, total in totals)
        return "\n".join([f"{self.name}: {counts}", *(f"    {probe}: {text}" for probe, text in self.errors.items())])


def find_complaints(caller: Caller, since: float, active: Effect, past: Effect) -> Iterator[str]:
    """`active` has the effects of the disturbances that still last, and `past` those of all that have begun."""
    if active & (Effect.BLOCKS_CALLS | Effect.FAILS_SOME_WRITES):
        return
    window = Window(caller, since)

    for probe in caller.probes:
        if window.successes["ready"] and window.successes[probe] <= window.failures[probe]:
            yield f"is ready, but `{probe}` does not work"
        if is_harmless(past & ~Effect.BLOCKS_CALLS) and window.failures[probe]:
            yield f"met no outage, but `{probe}` keeps failing"

    # A dealer that cannot replace its heartbeat's connection can still answer calls, but cannot time anybody out.
    all_calls_work = all(window.works(probe) for probe in ("read", "pay", "act"))
    if window.failures["ready"] and all_calls_work and Effect.REFUSES_LOGINS not in active:
        yield "is not ready, but every call succeeds"

    has_actions = Window(caller.watched, since).successes["act"] > 1
    if window.works("ready") and has_actions and not window.works("stream"):
        yield "is ready, but its stream does not show the actions"


def check_step(room: Room, active: Effect, past: Effect) -> None:
    began = time.time()
    time.sleep(SECONDS_TO_NOTICE)

    complaints: set[str] = set()
    for number in range(WINDOWS):
        since = time.time()
        time.sleep(WINDOW_SECONDS)
        found = {
            f"{caller.name} {complaint}"
            for caller in room.callers
            for complaint in find_complaints(caller, since, active, past)
        }
        complaints = found if number == 0 else complaints & found
        if not complaints:
            break

    for caller in room.callers:
        say(f"  {Window(caller, began)}")
    if complaints:
        raise Failed("; ".join(sorted(complaints)))
    check_players_stay(room, past)


def check_players_stay(room: Room, past: Effect) -> None:
    """Without an outage, a dealer is never unready. It also ends no stream, unless the stream's reads were blocked."""
    if not is_harmless(past & ~Effect.BLOCKS_CALLS):
        return

    for caller in room.callers:
        errors = Window(caller, since=0).errors
        if "ready" in errors:
            raise Failed(f"{caller.name} met no outage, but failed a check of its readiness: {errors['ready']}")
        if "stream" in errors and is_harmless(past):
            raise Failed(f"{caller.name} met only harmless disturbances, but {errors['stream']}")


def was_unready_around(caller: Caller, moment: float) -> bool:
    checks = [result for result in caller.results if result.probe == "ready"]
    before = [check for check in checks if moment - READINESS_DELAY - 1 < check.time <= moment - READINESS_DELAY]
    during = [check for check in checks if abs(check.time - moment) < READINESS_DELAY]
    after = [check for check in checks if moment + READINESS_DELAY <= check.time < moment + READINESS_DELAY + 1]
    return all((before, during, after)) and all(check.error == NOT_READY for check in before + during + after)


def check_time_outs(room: Room) -> None:
    """Nobody is timed out while no dealer is ready (R40). A record does not say which of two dealers wrote it."""
    times = room.primary.run_sql("SELECT extract(epoch FROM time) FROM razz_views.hand_events WHERE timed_out")
    for moment in map(float, times.split()):
        if all(was_unready_around(caller, moment) for caller in room.callers):
            raise Failed(f"a player was timed out at {datetime.fromtimestamp(moment, UTC)}, while no dealer was ready")


def check_no_hold(room: Room) -> None:
    """No disturbance loses a commit, so none may hold the room, not even for a moment."""
    for log in room.folder.glob("dealer_*.log"):
        if holds := find_holds(log):
            raise Failed(f"{log.stem} was held, although nothing was lost: {holds[0]}")
    if cause := room.primary.run_sql("SELECT lost FROM stamps WHERE lost IS NOT NULL"):
        raise Failed(f"a hold was stored, although nothing was lost: {cause}")
