"""The director after a restore. A tournament is played once with a backup at each step, and then from its backups.

`tests/clients/run director` runs `EveryBackup`, which takes minutes.
"""

import io
import json
import re
import shutil
import sqlite3
import sys
import unittest
from contextlib import closing, redirect_stderr, redirect_stdout, suppress
from signal import alarm
from unittest.mock import patch
from uuid import UUID, uuid4

import director
import razz.dealer.v1 as razz
from grpc import StatusCode
from razz.dealer.v1.client.directing import Dealer, bots
from test_director_steps import CHIPS, FEE, Crash, crash
from tournament_room import CASH, Room, results

PLAYERS = {f"p{number}": "" for number in range(4)}
# Hand-for-hand begins at once with three prizes, and after the first elimination with two.
BUBBLE_FIRST, BUBBLE_LATER = "50,30,20", "70,30"
# Patterns for the lost requests that the operator repeats.
EVERYTHING, NO_PRIZES, NOTHING = "", "(?!.*cup-prize)", "$"


class RestoredRoom(Room):
    def setUp(self):
        super().setUp()
        self.options = ["--key-file=deck.key"]
        self.run_to_end(self.program, "keys", "new", "deck.key")
        self.plan, self.prizes, self.backups = self.folder / "plan", BUBBLE_FIRST, {}
        self.open()
        self.back_up("no wallets")
        self.enter(PLAYERS)
        self.back_up("no plan")
        # The plan's resume token covers this entry, which that backup lacks.
        self.dealer.deposit(player_id="outsider", amount=1)
        self.start_bots()

    def start_bots(self):
        self.stop_bots = bots.start(self.dealer, self.name).set
        self.addCleanup(self.stop_bots)

    def back_up(self, step):
        if step not in self.backups:
            self.backups[step] = self.folder / f"{uuid4()}.db"
            with closing(sqlite3.connect(self.folder / self.database)) as source:
                source.execute("VACUUM INTO ?", (str(self.backups[step]),))

    def direct(self, on_step=lambda _: None, small_bet=1000):
        """Runs the director once. `on_step` gets steps such as "before TakeSeat seat-0-1 p2"."""
        def with_steps(dealer, path, request, *rest):
            if not isinstance(dealer, Dealer) or not getattr(request, "request_id", "") or "/List" in path:
                return call(dealer, path, request, *rest)
            subject = getattr(request, "player_id", "") or request.table_id
            step = f"{path.rpartition('/')[2]} {request.request_id} {subject}"
            on_step(f"before {step}")
            response = call(dealer, path, request, *rest)
            on_step(f"after {step}")
            return response

        call = razz.Client._call
        command = ["director.py", self.address, "cup", f"--players={self.folder}/players", f"--state={self.plan}",
                   "--level-seconds=1", "--start-in=0", f"--fee={FEE}", f"--chips={CHIPS}", "--seats=2",
                   f"--levels={small_bet}", f"--prizes={self.prizes}"]
        with (patch.object(razz.Client, "_call", with_steps), patch.object(sys, "argv", command),
              redirect_stdout(io.StringIO()) as output, suppress(Crash)):
            director.main()
        return output.getvalue()

    def play(self, until="never"):
        """Takes a backup at each step."""
        return self.direct(lambda step: crash() if step.startswith(until) else self.back_up(step))

    def restore(self, step, repeated, resume=True):
        """Follows docs/operate/restore.md with the first backup whose step begins with `step`."""
        self.service.kill()
        self.service.wait()
        self.database = f"{uuid4()}.db"
        shutil.copy(next(path for name, path in self.backups.items() if name.startswith(step)),
                    self.folder / self.database)
        shutil.copy(self.folder / "razz.db.tlog-key", self.folder / f"{self.database}.tlog-key")

        self.recover("--hold")
        self.keep(repeated, self.recover("--old=razz.db", "--no-departures").strip().splitlines())
        self.recover("--resume=lost")

        self.service, _ = self.serve(self.address)
        if resume:
            self.dealer.resume_play()

    def recover(self, *options):
        return self.run_to_end(self.program, "recover", f"--database={self.database}", *self.options, *options)

    def keep(self, pattern, lost):
        """Writes the lines that match, without those for tables that the backup lacks."""
        with closing(sqlite3.connect(self.folder / self.database)) as db:
            table_ids = [None, *(str(UUID(bytes=table_id)) for (table_id,) in db.execute("SELECT id FROM tables"))]
        requests = [line for line in lost if "call" in json.loads(line)]
        kept = [line for line in requests if re.match(pattern, line) and json.loads(line).get("tableId") in table_ids]
        (self.folder / "lost").write_text("\n".join(kept) + "\n")

    def released_plan(self):
        """Returns the plan without the fields that released directors lack."""
        plan = json.loads(self.plan.read_text())
        return json.dumps({key: value for key, value in plan.items() if key not in ("results", "draw")})

    def check_finished(self, output):
        self.assertEqual(len(results(output)), len(PLAYERS))
        self.check_books(output, PLAYERS, FEE, CHIPS)
        self.assertTrue(all(table.settings.tournament.stops_in_outage for table in self.tables()))

    def check_result_stands(self, output):
        for place, player, prize in results(output):
            won = [(prize, f"place {place}")] if prize else []
            self.assertEqual(self.transfers(player), [(CASH, ""), (-FEE, "fee"), *won])
        self.assertTrue(all(table.closing or table.status == razz.TABLE_STATUS_CLOSED for table in self.tables()))

    def try_backups(self, first_output, cases):
        plan = self.released_plan()
        for step, repeated in cases:
            with self.subTest(step=step, repeated=repeated):
                alarm(300)
                self.plan.write_text(plan)
                self.restore(step, repeated)

                output = self.direct()

                if repeated == EVERYTHING:
                    self.check_result_stands(first_output)
                else:
                    self.check_finished(output)
                self.assertEqual(results(self.direct()), results(output))

    def refusal(self):
        """Returns the message of a director that stops without a write."""
        plan = self.plan.read_text()
        with self.assertRaises(SystemExit) as stop:
            self.direct(self.fail)
        self.assertEqual(self.plan.read_text(), plan)
        return str(stop.exception)


class Restores(RestoredRoom):
    def test_each_fee_and_prize_is_booked_once_with_a_released_plan(self):
        cases = [("no plan", NO_PRIZES), ("after PayIntoPool", NOTHING), ("after Deal", NO_PRIZES),
                 ("after TakeSeat", EVERYTHING)]

        self.try_backups(self.play(), cases)

    def test_a_partly_paid_result_is_completed_if_the_plan_has_it_and_refunded_if_not(self):
        self.play(until="after PayFromPool cup-prize")
        plan = self.plan.read_text()
        self.restore("before Deal", EVERYTHING)

        self.plan.write_text(self.released_plan())
        message = self.refusal()
        self.plan.write_text(plan)
        output = self.direct()

        self.assertCountEqual(re.findall(rf"PayFromPool {FEE} for (\w+)", message), PLAYERS)
        self.assertEqual(re.findall(r"PayToHouse the prize of \d+ from (\w+)", message), [results(output)[0][1]])
        self.assertEqual(sum(prize for _, _, prize in results(output)), FEE * len(PLAYERS))
        self.check_result_stands(output)

    def test_a_lost_fee_that_cannot_be_paid_stops_the_director_and_so_does_the_refund(self):
        self.play(until="after CreateTable")
        self.restore("no wallets", '.*"p[01]"')

        before = self.refusal()
        self.dealer.pay_from_pool(player_id="p0", amount=FEE, type=razz.TRANSFER_TYPE_RETURNED_ENTRY,
                                  request_id="cup-refund/p0")
        after = self.refusal()

        self.assertIn("p2 p3, who cannot pay", before)
        self.assertCountEqual(re.findall(rf"PayFromPool {FEE} for (\w+)", before), ["p0", "p1"])
        self.assertIn("refunded the fees of p0", after)
        self.assertEqual(re.findall(rf"PayFromPool {FEE} for (\w+)", after), ["p1"])

    def test_a_lost_fee_is_not_refunded_and_a_lost_refusal_costs_no_seat(self):
        def intervene(step):
            if re.match("before TakeSeat .* p0", step):
                self.dealer.suspend_player(player_id="p0", reason="A test")
            elif step.startswith("before TakeSeat"):
                with suppress(razz.RazzError):
                    self.dealer.withdraw(player_id=step.split()[-1], amount=CHIPS, currency="cup")
            elif step.startswith("before UpdateTable start"):
                crash()

        self.direct(intervene)
        self.restore("no plan", NOTHING)

        output = self.direct()

        self.assertEqual(self.transfers("p0"), [(CASH, "")])
        self.check_books(output, PLAYERS, FEE, CHIPS)

    def test_a_repeated_pause_for_hand_for_hand_is_ended_although_its_key_is_taken(self):
        self.prizes = BUBBLE_LATER
        self.play(until="before UpdateTable start")
        table_id = director.table_id_of("cup", 1)
        # With the restore's stop before them, the last of these becomes staff record 4.
        self.dealer.pause_tournament(table_id=table_id, reason="Hand-for-hand", request_id="hand-for-hand-0")
        self.dealer.resume_tournament(table_id=table_id, reason="Hand-for-hand", request_id="hand-for-hand-4")
        self.dealer.pause_tournament(table_id=table_id, reason="Hand-for-hand", request_id="hand-for-hand-5")
        self.restore("after TakeSeat", EVERYTHING)

        output = self.direct()

        self.check_finished(output)

    def test_a_running_director_retries_no_prize_for_lost_hands_and_says_what_it_waits_for(self):
        def restore_during_a_prize(step):
            self.back_up(step)
            if step.startswith("before PayFromPool cup-prize") and self.database == "razz.db":
                self.restore("before Deal", EVERYTHING, resume=False)
                raise razz.RazzError(StatusCode.UNAVAILABLE, "the dealer has stopped")

        def resume_when_asked(text):
            if "waits for `razz-dealer resume-play`" in text:
                self.assertEqual({self.transfers(player)[-1] for player in PLAYERS}, {(-FEE, "fee")})
                self.dealer.resume_play()

        with redirect_stderr(io.StringIO()) as errors, patch.object(director, "REPORT_SECONDS", 0, create=True):
            errors.write = resume_when_asked
            output = self.direct(restore_during_a_prize)

        self.check_finished(output)

    def test_a_running_director_deals_again_if_only_an_open_hand_is_lost(self):
        def restore_in_the_first_round(running, hands):
            if hands and self.database == "razz.db":
                self.restore("before Deal", NOTHING)
                self.start_bots()
            finish_round(running, hands)

        # The hands stay open, because nobody acts and the ante leaves chips to bet.
        self.stop_bots()
        finish_round = director.Director.finish_round

        with patch.object(director.Director, "finish_round", restore_in_the_first_round):
            output = self.direct(self.back_up, small_bet=2 * CHIPS)

        self.check_finished(output)


class EveryBackup(RestoredRoom):
    def try_all(self):
        output = self.play()
        steps = ["no plan", *(step for step in self.backups if re.match("after|before (Leave|Close|.*begin)", step))]
        self.try_backups(output, [(step, repeated) for step in steps for repeated in (EVERYTHING, NO_PRIZES, NOTHING)])

    def test_a_tournament_that_begins_on_the_bubble_finishes(self):
        self.try_all()

    def test_a_tournament_that_reaches_the_bubble_later_finishes(self):
        self.prizes = BUBBLE_LATER
        self.try_all()


if __name__ == "__main__":
    unittest.main(buffer=True, defaultTest="Restores")
