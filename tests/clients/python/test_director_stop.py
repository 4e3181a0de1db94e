"""The director waits while play is stopped, and then finishes its tournament.

`tests/clients/run director` runs these tests with the director and the library of the last release.
"""

import time
import unittest
from collections.abc import Callable
from threading import Thread
from typing import Any
from unittest.mock import patch

from razz.dealer.v1.client.directing import Dealer
from test_director_steps import BUBBLE, DirectedRoom, Trouble, crash


class StoppedRoom(DirectedRoom):
    def setUp(self) -> None:
        super().setUp()
        self.open()
        self.is_stopped = False
        # Staff take one of these actions each time that the director reads a table, as it does before each deal.
        self.actions: list[Callable[[], object]] = []
        self.calls_in_stop: list[tuple[str, float]] = []
        call = Dealer._call

        def with_actions(dealer: Dealer, path: str, *rest: Any) -> Any:
            method = path.rpartition("/")[2]
            if self.is_stopped:
                self.calls_in_stop.append((method, time.monotonic()))
            if method == "GetTable" and self.actions:
                self.actions.pop(0)()
            return call(dealer, path, *rest)

        self.enterContext(patch.object(Dealer, "_call", with_actions))

    def stop_play(self) -> None:
        self.run_to_end(self.program, "stop-play", "--connect", self.address, "--reason=An incident")
        self.is_stopped = True

    def resume_play(self) -> None:
        if self.is_stopped:
            self.run_to_end(self.program, "resume-play", "--connect", self.address)
        self.is_stopped = False

    def direct(self, count: int, options: str, trouble: Trouble) -> str:
        """Also checks that no hand began during a stop."""
        output = super().direct(count, options, trouble)

        times = [record.time.ToNanoseconds() for record in self.dealer.each.list_staff_records() if not record.subject]
        self.assertTrue(times)
        for hand in self.hands():
            for resumed, stopped in zip(times[::2], times[1::2], strict=True):
                self.assertFalse(stopped < hand.start_time.ToNanoseconds() < resumed, hand)
        return output


class Stops(StoppedRoom):
    def test_a_tournament_that_is_created_during_a_stop_begins_after_it(self) -> None:
        def trouble(step: str, _: Any) -> None:
            if step.startswith("after UpdateTable start"):
                started.append(step)
                if len(started) == 2:
                    self.restart_dealer()
                    self.resume_play()
                crash()

        started: list[str] = []
        self.stop_play()
        self.direct(3, f"{BUBBLE} --start-in=1", trouble)

    def test_hand_for_hand_waits_for_stops_that_overlap_a_pause_by_staff(self) -> None:
        def pause() -> None:
            table_id = self.tables()[0].table_id
            self.dealer.pause_tournament(table_id=table_id, reason="Fire alarm")
            self.pauses.append(Thread(target=lambda: self.dealer.resume_tournament(table_id=table_id)))

        def stop_and_end_pause() -> None:
            self.stop_play()
            self.pauses[0].start()
            self.pauses[0].join()

        self.stop_play()
        self.actions = [pause, self.resume_play, stop_and_end_pause, crash, self.resume_play]
        self.check_bubble(self.direct(4, BUBBLE, lambda *_: None))
        self.assertEqual(self.actions, [])

    def test_a_stop_just_before_each_deal_only_delays_it(self) -> None:
        def trouble(step: str, _: Any) -> None:
            if step.startswith("before Deal"):
                self.stop_play()
                self.actions.append(self.resume_play)

        self.check_bubble(self.direct(4, BUBBLE, trouble))

    def test_players_move_and_hand_for_hand_ends_during_a_stop(self) -> None:
        def trouble(step: str, _: Any) -> None:
            # If a pot is split, no table breaks before hand-for-hand ends.
            if step.startswith(("before LeaveSeat", "before ResumeTournament")) and not self.calls_in_stop:
                self.stop_play()
            if step.startswith("after UpdateTable hand-for-hand-end"):
                self.resume_play()

        self.check_bubble(self.direct(4, BUBBLE, trouble))

    def test_hand_for_hand_sends_no_deal_during_a_stop_and_reads_once_a_second(self) -> None:
        self.actions = [self.stop_play, lambda: None, self.resume_play]
        self.direct(4, BUBBLE, lambda *_: None)

        self.assertNotIn("Deal", dict(self.calls_in_stop))
        first, second = (when for method, when in self.calls_in_stop if method == "GetTable")
        self.assertGreaterEqual(second - first, 1)


if __name__ == "__main__":
    unittest.main(buffer=True)
