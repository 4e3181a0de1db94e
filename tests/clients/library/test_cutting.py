"""Tests the call that cuts, against the dealer of `stage.py`.

`Programs` and `Steps` run the two examples in Python, or the one in Node if CUT_NODE has its path.
"""

import asyncio
import json
import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from hashlib import sha256
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory
from threading import Event
from typing import Any
from uuid import uuid4

import razz.dealer.v1 as razz
from grpc import StatusCode
from scripted import PLAYER, TABLE, Script, hand_id
from stage import DEALER, PATIENCE_SECONDS, eventually
from test_library import SETTINGS, SETUP, set_deadline, stage

PROGRAMS = [[sys.executable, str(Path(__file__).with_name(f"cut_{kind}.py"))] for kind in ("blocking", "asyncio")]
if "CUT_NODE" in os.environ:
    PROGRAMS = [["node", os.environ["CUT_NODE"]]]


class Scene(unittest.TestCase):
    def setUp(self) -> None:
        set_deadline(self)
        folder = TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder, self.table = Path(folder.name), str(uuid4())
        self.file = self.folder / "receipts.jsonl"
        self.dealer = razz.Client(SETUP["direct"], token=SETUP["staff"])
        self.addCleanup(self.dealer.close)
        settings = razz.TableSettings()
        settings.CopyFrom(SETTINGS)
        settings.cut_time.seconds, settings.time_to_act.seconds = 10, 120
        self.dealer.create_table(table_id=self.table, settings=settings)
        self.seat("bob")

    def start(self, *command: str, token: str = "staff") -> subprocess.Popen[str]:
        env = {**os.environ, "RAZZ_TOKEN": SETUP[token]}
        process = subprocess.Popen(command, env=env, text=True, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(process.__exit__, None, None, None)
        self.addCleanup(process.kill)
        return process

    def seat(self, *players: str) -> None:
        for player in players:
            self.dealer.deposit(player_id=player, amount=1000)
            self.dealer.take_seat(table_id=self.table, player_id=player, buy_in=1000)

    def look(self) -> razz.Table:
        return self.dealer.get_table(table_id=self.table).table

    def pledges(self) -> set[bytes]:
        return {player.cut_pledge for player in self.look().players} - {b""}

    def play(self, cutters: int) -> str:
        eventually("the pledges", lambda: len(self.pledges()) == cutters)
        self.dealer.deal(table_id=self.table, hand_number=self.look().next_hand_number)
        eventually("the cuts", lambda: self.look().hand.HasField("turn"))
        hand = self.look().hand
        while hand.HasField("turn"):
            player, action = hand.turn.player_id, hand.turn.legal_actions[0].action
            hand = self.dealer.act(hand_id=hand.hand_id, player_id=player, expected_seq=hand.seq, action=action).hand
        return hand.hand_id

    def verify(self, hands: list[str], players: list[str]) -> str:
        (folder := self.folder / "evidence").mkdir()
        for hand, player in product(hands, players):
            evidence = self.dealer.get_evidence(hand_id=hand, as_player=player).evidence
            (folder / f"{hand}-{player}.json").write_text(evidence)
        key = self.dealer.get_checkpoint().verifier_keys[0]
        command = [DEALER, "verify", str(folder), "--verifier-key", key, "--receipts", str(self.file)]
        return subprocess.check_output(command, text=True)


class Programs(Scene):
    def test_all_hands_are_full_through_a_restart_a_new_stay_and_a_crash(self) -> None:
        players = ["ann", "cat"]

        def start_both() -> list[subprocess.Popen[str]]:
            pairs = zip((PROGRAMS[0], PROGRAMS[-1]), players, strict=True)
            return [self.start(*each, SETUP["direct"], self.table, player, str(self.file)) for each, player in pairs]

        programs = start_both()
        eventually("the file", self.file.exists)
        self.seat(*players)
        hands = [self.play(2), self.play(2)]
        stage("restart")
        hands.append(self.play(2))
        # Twice, so that one hand number needs two pledges.
        for player in players * 2:
            eventually("the pledges", lambda: len(self.pledges()) == 2)
            self.dealer.leave_seat(table_id=self.table, player_id=player)
            self.seat(player)
        hands.append(self.play(2))
        for program in programs:
            program.kill()
            self.assertEqual(program.communicate()[0], "")
        lost, programs = self.pledges(), start_both()
        eventually("new pledges", lambda: not self.pledges() & lost)
        hands.append(self.play(2))
        self.dealer.close_table(table_id=self.table, after_hand=True)
        for program in programs:
            self.assertEqual((program.communicate()[0], program.returncode), ("", 0))
        self.assertEqual(len(self.file.read_text().splitlines()), 10)
        self.assertIn("Cuts: 5 of 5 hands count as full.", self.verify(hands, players))

    def test_what_cannot_heal_is_an_error(self) -> None:
        (other := self.folder / "other").write_text(text := '\n{"torn\n{"table_id": 5}')
        cases = [
            (str(uuid4()), self.file, "staff", "TABLE_NOT_FOUND: "),
            (self.table, self.file, "player", "NOT_ALLOWED: "),
            (self.table, self.folder / "no" / "file", "staff", "o such file"),
            (self.table, other, "staff", "line 3 is not a receipt"),
        ]
        started = [
            (self.start(*program, SETUP["direct"], table, "bob", str(file), token=token), error)
            for program, (table, file, token, error) in product(PROGRAMS, cases)
        ]
        for process, error in started:
            self.assertIn(error, process.communicate()[1])
        self.assertEqual((other.read_text(), self.pledges()), (text, set()))


class Steps(Scene):
    """What a real dealer does too rarely. The order of the calls shows that there are no others."""

    def test_failed_calls_broken_streams_and_hidden_hands(self) -> None:
        scripts = [Script() for _ in PROGRAMS]
        pool = ThreadPoolExecutor()
        self.addCleanup(pool.shutdown, wait=False)
        for script in scripts:
            self.addCleanup(script.close)
        list(pool.map(self.follow, PROGRAMS, scripts))

    def follow(self, program: list[str], script: Script) -> None:
        file = self.folder / str(uuid4())
        old = {"table_id": TABLE, "hand_number": 5, "hand_id": hand_id(5), "player_id": PLAYER, "seat": 2}
        file.write_text(json.dumps(old | {"opening": "00" * 32, "pledge": "00" * 32}) + '\r\n{"torn')
        process = self.start(*program, script.address, TABLE, PLAYER, str(file))
        assert process.stdout

        def lines() -> list[Any]:
            return [json.loads(line) for line in file.read_text().splitlines()[2:]]

        def expect_cut(number: int, pledge: bytes) -> Any:
            script.show(number, awaited=pledge)
            cut, answer = script.next_call()
            self.assertEqual((cut.hand_id, sha256(b"razz.pledge.v1" + cut.cut).digest()), (hand_id(number), pledge))
            self.assertEqual(lines()[-1]["pledge"], pledge.hex())
            return cut, answer

        # A pledge that has run out of time is repeated.
        script.show(0)
        first, answer = script.next_call()
        answer.put((StatusCode.RESOURCE_EXHAUSTED, "RATE_LIMITED"))

        def is_repeated() -> bool:
            script.show(0)
            return not script.calls.empty()

        eventually("the same pledge", is_repeated)
        self.assertEqual(script.next_call()[0], first)
        # That call hangs, and so does this cut. A second opening gets no cut, also not the next one.
        cut, _ = expect_cut(1, first.pledge)
        for pledge in (first.pledge, cut.next_pledge):
            script.show(1, awaited=pledge, opening=b"b" * 32, pledge=cut.next_pledge)
        self.assertEqual(process.stdout.readline(), "missed hand 1 \n")
        script.messages.put((StatusCode.INVALID_ARGUMENT, "RESUME_TOKEN_INVALID"))
        late, answer = expect_cut(2, cut.next_pledge)
        answer.put((StatusCode.FAILED_PRECONDITION, "CUT_NOT_AWAITED"))
        self.assertRegex(process.stdout.readline(), "(?i)missed hand 2 failed_?precondition")
        script.messages.put((StatusCode.FAILED_PRECONDITION, "HAND_ARCHIVED"))
        script.show(2)
        pledge = script.next_call()[0].pledge
        # A used cut, a short opening, a number that the file has, and a hand that is left out.
        script.show(3, awaited=first.pledge, pledge=pledge)
        script.show(4, awaited=pledge, opening=b"short")
        script.show(5, awaited=pledge, pledge=pledge)
        last, _ = expect_cut(7, pledge)
        script.show(2**31 - 2)
        output = "".join(process.communicate())
        self.assertIn("more than 10000 hands were not shown", output)
        kinds = [f"{line['hand_number']} {[*line][-1] if 'hand_id' in line else 'hidden'}" for line in lines()[:9]]
        expected = "1 pledge,1 other_opening,2 pledge,3 seat,4 hidden,5 other_opening,6 hidden,7 pledge,8 hidden"
        self.assertEqual((kinds, len(lines()), script.calls.empty()), (expected.split(","), 8 + 10_000, True))
        self.assertFalse([each for each in (cut, late, last) if each.cut.hex() in output + file.read_text()])

    def test_receipts_keep_the_encoding_in_which_windows_saved_them(self) -> None:
        # This range must not count as a line for hand 1.
        old = {"table_id": TABLE, "hand_number": 1, "player_id": PLAYER, "seat": 2}
        text = "\ufeff" + json.dumps(old | {"not_counted_from": 1, "not_counted_to": 1})
        files = [("utf-8", "\r\n"), ("utf-16-le", "\r\n"), ("utf-16-be", "")]
        for program, (encoding, end) in product(PROGRAMS, files):
            script, file = Script(), self.folder / str(uuid4())
            self.addCleanup(script.close)
            file.write_bytes((text + end).encode(encoding))
            self.start(*program, script.address, TABLE, PLAYER, str(file))
            script.show(0)
            script.show(2, awaited=script.next_call()[0].pledge)
            script.next_call()
            first, *added = file.read_text(encoding).splitlines()
            self.assertEqual((first, [json.loads(line)["hand_number"] for line in added]), (text, [1, 2]))

    def test_a_forbidden_pledge_or_an_unsaved_receipt_ends_it_without_a_cut(self) -> None:
        for program, error in product(PROGRAMS, ("NOT_ALLOWED", "a directory")):
            script, file = Script(), self.folder / str(uuid4())
            self.addCleanup(script.close)
            process = self.start(*program, script.address, TABLE, PLAYER, str(file))
            script.show(0)
            request, answer = script.next_call()
            if error == "NOT_ALLOWED":
                answer.put((StatusCode.PERMISSION_DENIED, error))
            else:
                file.unlink()
                file.mkdir()
                script.show(1, awaited=request.pledge)
            self.assertIn(error, process.communicate()[1])
            self.assertTrue(script.calls.empty())


class Callers(Scene):
    def test_a_slow_caller_delays_no_cut_and_stop_ends_the_call(self) -> None:
        self.seat("player")
        seen, stop = [], Event()

        def slow(receipt: razz.Receipt) -> None:
            stop.wait(PATIENCE_SECONDS)
            seen.append(receipt)

        with ThreadPoolExecutor() as pool, razz.Client(SETUP["direct"], token=SETUP["staff"]) as client:
            call = pool.submit(client.cut_decks, self.table, "player", receipts=self.file, on_receipt=slow, stop=stop)
            hands = [self.play(1), self.play(1)]
            stop.set()
            self.assertRaisesRegex(razz.RazzError, "CANCELLED", call.result)
        self.assertEqual([receipt.hand_id for receipt in seen if receipt.opening], hands)

    def test_a_player_pledges_with_their_own_token_and_close_ends_the_call(self) -> None:
        self.seat("player")
        with ThreadPoolExecutor() as pool, razz.Client(SETUP["direct"], token=SETUP["player"]) as client:
            call = pool.submit(client.cut_decks, self.table, "player", receipts=self.file)
            eventually("a pledge", self.pledges)
        self.assertRaisesRegex(razz.RazzError, "CANCELLED", call.result)

    def test_asyncio_cuts_beside_a_slow_caller_and_each_end_leaves_no_task(self) -> None:
        async def check(end: str, error: type[BaseException]) -> None:
            gate: asyncio.Future[None] = asyncio.Future()
            lost = self.pledges()
            async with razz.AsyncClient(SETUP["direct"], token=SETUP["staff"]) as client:
                call = client.cut_decks(self.table, "ann", receipts=self.file, on_receipt=lambda _: gate)
                task = asyncio.create_task(call)
                await asyncio.to_thread(eventually, "a new pledge", lambda: self.pledges() - lost)
                await asyncio.to_thread(lambda: (self.play(1), self.play(1)))
                if end == "cancel":
                    task.cancel()
                elif end == "raise":
                    gate.set_exception(KeyError())
                else:
                    gate.set_result(None)
                    await client.close()
                with self.assertRaises(error):
                    await task
                await asyncio.to_thread(eventually, "no other task", lambda: len(asyncio.all_tasks(loop)) == 1)

        self.seat("ann")
        loop = asyncio.new_event_loop()
        self.addCleanup(loop.close)
        for end, error in (("cancel", asyncio.CancelledError), ("raise", KeyError), ("close", razz.RazzError)):
            loop.run_until_complete(check(end, error))
        self.assertEqual(self.file.read_text().count('"opening"'), 6)


if __name__ == "__main__":
    unittest.main(verbosity=2)
