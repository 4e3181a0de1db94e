"""Runs the table of disturbances. Start it with tests/system/disturbances/run."""

import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from itertools import pairwise
from pathlib import Path

from players import TURN_SECONDS, Players
from room import DISTURBANCES, DISTURBED, Room, eventually
from ways import BOTH_DEALERS, WAYS, start_proxy

# Whoever has not moved by then has lost a turn, even if that turn was restarted once.
OUTAGE_SECONDS = 2 * TURN_SECONDS + 5
# A move takes about three seconds, and a proxy needs a few more. A busy machine gets the rest.
MAX_SECONDS_WITHOUT_RENEWAL = 10
ROOMS_AT_A_TIME = 5


def disturb(room: Room, players: Players, name: str) -> tuple[int, float]:
    """Disturbs the dealer in use. Returns the number of time-outs, and the longest time without a renewal."""
    time_outs, (began, dealer) = players.count_time_outs(), room.read_renewals()[-1]
    if room.is_behind_proxy:
        # A proxy spreads the renewals.
        dealer = max(DISTURBED, key=room.count_streams)
    with DISTURBANCES[name](room, dealer):
        time.sleep(max(began + OUTAGE_SECONDS - time.time(), 0))
    room.wait_until_ready(dealer)
    players.wait_for_play()

    renewals = [at for at, _ in room.read_renewals() if at >= began] + [time.time()]
    return players.count_time_outs() - time_outs, max(later - earlier for earlier, later in pairwise(renewals))


def check_way(name: str, chosen: list[str]) -> bool:
    way, has_passed = WAYS[name], True
    command = way.build()
    with ExitStack() as stack:
        room = Room(stack, is_behind_proxy=bool(way.proxy))
        addresses = start_proxy(room, way.proxy) if way.proxy else BOTH_DEALERS
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
        players = Players(room.spawn("gateway", [*command, addresses, "tls.pem", "platform.token"], **pipes))
        players.wait_for_play()
        eventually("a renewal by the gateway", room.read_renewals)

        for disturbance in (it for it in way.survives + way.fails if not chosen or it in chosen):
            time_outs, gap = disturb(room, players, disturbance)
            must_fail = disturbance in way.fails
            is_right = time_outs > 0 if must_fail else time_outs == 0 and gap <= MAX_SECONDS_WITHOUT_RENEWAL
            verdict = "FAILED" if not is_right else "ok, it fails" if must_fail else "ok"
            print(f"{verdict}: {name}, {disturbance}: {time_outs} time-outs, at most {gap:.1f} s between renewals")
            has_passed &= is_right
    return has_passed


def run_isolated(choice: str) -> bool:
    """Checks one way in its own namespaces, so that it has the manual's addresses, and leaves no process behind."""
    folder = Path(choice.partition(":")[0])
    folder.mkdir()
    isolated = "unshare", "--net", "--pid", "--kill-child", "--mount-proc", sys.executable, "-Bu", __file__
    code = subprocess.call([*isolated, "--inside", choice], cwd=folder)
    if code:
        print(f"FAILED: {choice}")
    return code == 0


def main(choices: list[str]) -> bool:
    if choices[:1] == ["--inside"]:
        name, *disturbances = choices[1].split(":")
        return check_way(name, disturbances)

    for name, *disturbances in (choice.split(":") for choice in choices):
        if name not in WAYS or not set(disturbances) <= DISTURBANCES.keys():
            sys.exit(f"choose a way of {', '.join(WAYS)}, and disturbances of {', '.join(DISTURBANCES)}")
    with ThreadPoolExecutor(ROOMS_AT_A_TIME) as rooms:
        return all(list(rooms.map(run_isolated, choices or WAYS)))


if __name__ == "__main__":
    # The players' threads still have calls open, which would delay a normal exit.
    os._exit(0 if main(sys.argv[1:]) else 1)
