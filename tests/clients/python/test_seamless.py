"""Tests seamless.py against RAZZ_DEALER. RAZZ_KILL_ALL=1 kills at every step, and runs all cases on Postgres too."""

import copy
import itertools
import os
import random
import signal
import sqlite3
import unittest
from contextlib import ExitStack, closing
from uuid import uuid4

import seamless
from grpc import StatusCode
from seamless_rig import PROGRAM, Scene

KILL_ALL = bool(os.environ.get("RAZZ_KILL_ALL"))
POSTGRES = os.environ.get("RAZZ_TEST_POSTGRES_URL", "")
# Ann has 900 chips in her account and 100 at the table. The command, its last call, its exit code, her account after.
PAYMENTS = {
    "seat": ("sit p ann 400 OTHER", "TakeSeat", 0, 500),
    "more chips": ("add p ann 400 TABLE", "AddChips", 0, 500),
    "refused seat": ("sit p ann 400 TABLE", "Withdraw", 4, 900),
    "refused deposit": ("add p ann 400 TABLE", "Deposit", 4, 900),
    "cash-out": ("sync", "Withdraw", 0, 1000),
}
# Runs the copy, which waits for a line before each commit.
STEPPER = """
import runpy, sqlite3
def connect(path, real=sqlite3.connect):
    db = real(path)
    db.set_trace_callback(lambda sql: sql == "COMMIT" and input("commit\\n"))
    return db
sqlite3.connect = connect
runpy.run_path("seamless.py", run_name="__main__")
"""
CERTIFICATE = """req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes
    -subj /CN=localhost -addext subjectAltName=IP:127.0.0.1 -out server.pem -keyout server.key"""


class Kills(Scene):
    def survives(self, payment: str, victim: str, chosen: int | str) -> bool:
        """Kills at the step with this number or name. False if the command has no such step."""
        words, _, code, account = PAYMENTS[payment]
        self.call("sit first ann 100 TABLE")
        if foreign := seamless.MAX_CHIPS if payment == "refused deposit" else 0:
            self.move(foreign)
        if payment == "cash-out":
            self.leave()
        numbers, kills = itertools.count(), []

        def kill(step: str) -> bool:
            # The program changes nothing between a read and its next commit.
            if kills or (victim == "program" and "WatchLog" in step) or chosen not in (next(numbers), step):
                return False
            kills.append(step)
            if victim == "program":
                process.kill()
            else:
                self.dealer.kill()
                self.dealer.restart()
            return True

        with self.proxy.stepping(kill):
            if victim == "program":
                process = self.spawn(words, "-c", STEPPER)
                for line in process.stdout:
                    if line == "commit\n" and not self.proxy.step("commit"):
                        print(file=process.stdin, flush=True)
                self.assertEqual(process.wait(), -signal.SIGKILL if kills else code)
            else:
                self.call(f"--timeout=200 {words}", code)
        self.call(words, code)
        self.assertEqual(self.chips(), (account, foreign, 1000 - account), (payment, victim, kills))
        self.proxy.send_late()
        warning = f"warning: another cashier has left {foreign} chips in the wallet of ann\n" if foreign else ""
        self.settles_at(account, foreign, 1000 - account, says=warning)
        self.doCleanups()
        self.setUp()
        return bool(kills)

    def test_the_chips_add_up_after_a_kill(self) -> None:
        sample = random.Random(type(self).__name__)
        for victim in ("program", "dealer"):
            for payment in PAYMENTS if KILL_ALL else sample.sample(["refused seat", "cash-out"], 1):
                if KILL_ALL:
                    count = next(step for step in itertools.count() if not self.survives(payment, victim, step))
                    print(f"{type(self).__name__}, {payment}: {count} kills of the {victim}", flush=True)
                    self.assertGreater(count, 3)
                else:
                    step = f"{sample.choice(['before', 'during', 'after'])} {PAYMENTS[payment][1]}"
                    self.assertTrue(self.survives(payment, victim, step))
        self.assertEqual(list(self.client.reconcile())[-1].summary.finding_count, 0)


class Cases(Scene):
    def test_wrong_input_changes_nothing(self) -> None:
        for words, says in [
            ("sit p ann 1001 TABLE", "only 1000"),
            ("fund p ann -1001", "only 1000"),
            ("sit p bob 1 TABLE", "only 0"),
            ("sit p ann -1 TABLE", "1 to 10^15"),
            (f"fund p ann {2**63}", "1 to 10^15"),
            ("fund f ann 999", "another payment"),
            ("sit out-3 ann 400 TABLE", "Give an id"),
            (f"sit {'p' * 60} ann 400 TABLE", "Give an id"),
            ("fund p house 400", "Give a player"),
            (f"sit p ann 400 {uuid4()}", "TABLE_NOT_FOUND"),
            (f"sit p ann 400 {self.table.replace('-', '').upper()}", "FIELD_INVALID"),
            (f"sit p ann 400 {self.new_table(currency='other')}", "Choose a table"),
        ]:
            self.call(words, 2, says)

        for amount in ["1,500", "3.000"]:
            process = self.spawn(f"fund p ann {amount}", "seamless.py")
            self.assertIn("a whole number without separators", process.communicate()[0])
            self.assertEqual(process.returncode, 2)

        self.call("fund f ann 1000")
        self.assertEqual((self.call("status"), self.proxy.requests), ("account: ann 1000\n", []))
        self.currency = "other"
        self.call("sync", 2, "one file for each currency")

    def test_copies_at_once_neither_pay_twice_nor_overdraw(self) -> None:
        self.call("sit first ann 100 TABLE")
        copies = [self.spawn(f"add {payment} ann 600 TABLE", "seamless.py") for payment in "ppq"]
        self.assertIn([each.wait() for each in copies], ([0, 0, 2], [2, 2, 0]))
        self.settles_at(300, 0, 700)

    def test_a_late_deposit_goes_back(self) -> None:
        self.move(seamless.MAX_CHIPS)
        self.call("sit p ann 400 TABLE", 4, "CHIP_LIMIT_REACHED")
        self.move(-seamless.MAX_CHIPS)
        self.assertEqual(self.proxy.send_late(), [StatusCode.OK])
        self.call("sit p ann 400 TABLE", 4, "CHIP_LIMIT_REACHED")
        self.settles_at(1000, 0, 0)

    def test_a_late_seat_that_takes_a_cash_out_is_paid_for(self) -> None:
        self.call("sit first ann 500 TABLE")
        self.call("sit p ann 400 TABLE", 4, "ALREADY_SEATED")
        self.leave()
        self.proxy.send_late()
        self.settles_at(600, 0, 400)
        self.call("sit p ann 400 TABLE")

    def test_a_late_seat_that_overtakes_its_refund_is_paid_for(self) -> None:
        def overtake(step: str) -> None:
            if step == "before Withdraw":
                self.client.update_table(table_id=self.table, settings={}, update_mask={"paths": ["max_buy_in"]})
                self.proxy.send_late("TakeSeat")

        self.table = self.new_table(max_buy_in=300)
        with self.proxy.stepping(overtake):
            self.assertEqual(self.call("sit p ann 400 TABLE"), "")
        self.settles_at(600, 0, 400)

    def test_only_our_withdrawals_are_credited(self) -> None:
        self.call("sit p ann 400 TABLE")
        self.leave()
        self.move(-1, request_id="back-p")
        self.call("sync", 0, "another cashier has withdrawn 1 chips")
        for other in ({"currency": "other", "reference": seamless.REFERENCE}, {"player_id": "bob"}):
            self.move(400, **other)
            self.move(-400, request_id="out-3", **other)
        # After this crash, the missing chip must not be taken out of the buy-in.
        with self.proxy.stepping(lambda step: step == "after Deposit" and process.kill()):
            process = self.spawn("sit q ann 100 TABLE", "seamless.py")
            self.assertEqual(process.wait(), -signal.SIGKILL)
        self.call("sit q ann 100 TABLE")
        self.assertEqual(self.chips(), (899, 0, 100))
        self.move(1)
        self.settles_at(900, 0, 100)

    def test_a_suspended_player_is_paid_once(self) -> None:
        player = self.currency
        self.call(f"fund g {player} 1000")
        self.call(f"sit p {player} 400 TABLE")
        self.client.suspend_player(player_id=player, reason="a test", block_withdrawals=True)
        self.call(f"sit q {player} 100 TABLE", 4, "refused: PLAYER_SUSPENDED")
        self.call(f"add r {player} 50 TABLE", 4)
        self.assertEqual(self.call("sit s ann 400 TABLE").splitlines(), [
            f"queued: withdraw {call} {player} {amount} PLAYER_SUSPENDED"
            for call, amount in [("out-3", 400), ("back-q", 100), ("back-r", 50)]
        ])
        self.assertEqual(self.chips(player), (450, 550, 0))
        self.client.reinstate_player(player_id=player)
        self.call(f"sit q {player} 100 TABLE", 4, "refused: PLAYER_SUSPENDED")
        self.assertEqual(self.chips(player), (1000, 0, 0))
        self.proxy.send_late()
        self.client.suspend_player(player_id=player, reason="withdrawals go on")
        self.call(f"sit t {player} 100 TABLE", 4, "refused: PLAYER_SUSPENDED")
        self.assertEqual((self.call("sync"), self.chips(player)), ("", (1000, 0, 0)))

    def test_a_stop_refunds_buy_ins_and_delays_no_cash_out(self) -> None:
        self.addCleanup(self.client.resume_play)
        # The response to this buy-in is lost, and its retry arrives during the stop.
        stops = [lambda: self.client.stop_play(reason="a test")]
        with self.proxy.stepping(lambda step: step == "after TakeSeat" and stops and stops.pop()()):
            self.call("sit p ann 400 TABLE")

        for words in ("sit q ann 100 OTHER", "add r ann 50 TABLE"):
            self.call(words, 4, "refused: PLAY_STOPPED")
            self.assertEqual(self.chips(), (600, 0, 400))
        self.leave()
        self.settles_at(1000, 0, 0)

        self.client.resume_play()
        self.proxy.send_late()
        self.call("sit q ann 100 OTHER", 4, "refused: PLAY_STOPPED")
        self.call("sit s ann 100 OTHER")
        self.settles_at(900, 0, 100)

    def test_an_outage_refunds_nothing(self) -> None:
        steps = []
        with self.proxy.stepping(lambda step: steps.append(step) or "after Deposit" in steps):
            self.call("--timeout=0.5 sit p ann 400 TABLE", 1, "not finished")
        self.assertLessEqual(sum(self.chips()), 1000)
        self.call("sit p ann 400 TABLE")
        self.settles_at(600, 0, 400)

    def test_an_outage_in_the_middle_of_the_feed_ends_the_run(self) -> None:
        # More than one message holds. The end of the feed and one message get through.
        for _ in range(40):
            self.move(1, player_id="bob")
        messages = itertools.count()
        with self.proxy.stepping(lambda _: next(messages) > 1):
            self.call("--timeout=0.3 sync", 1, "not finished")

    def test_a_restored_or_lost_file_stops(self) -> None:
        backups = [b"", self.file.read_bytes()]
        self.call("sit p ann 400 TABLE")
        backups.append(self.file.read_bytes())
        self.leave()
        self.settles_at(1000, 0, 0)
        self.proxy.requests.clear()
        for backup in backups:
            self.file.write_bytes(backup)
            for words in ("sit q ann 400 TABLE", "resume", "status"):
                self.call(words, 3, "this file has not sent")
        self.assertEqual(self.proxy.requests, [])

    def test_a_restored_dealer_stops(self) -> None:
        self.call("sit p ann 400 TABLE")
        newest, backup = self.dealer.database, self.dealer.back_up()
        self.leave()
        self.settles_at(1000, 0, 0)
        self.dealer.restore(backup)
        self.leave()
        for words in ("sync", "resume"):
            self.call(words, 3, "RESUME_TOKEN_INVALID")
        self.call("status", 3, "seamless-wallets.md#after-a-restore")
        self.assertEqual(self.chips(), (1000, 400, 0))
        self.dealer.restore(newest)
        self.call("fund q ann -1000", 3)
        self.call("resume")
        self.settles_at(1000, 0, 0)

    def test_a_restore_between_an_answer_and_the_feed_stops(self) -> None:
        backup = self.dealer.back_up()
        with self.proxy.stepping(lambda step: step == "after Deposit" and self.dealer.restore(backup)):
            self.call("--timeout=200 sit p ann 400 TABLE", 3, "lost a transfer: deposit p ann 400")

    def test_tokens_and_tls(self) -> None:
        run, token = self.dealer.run, self.folder / "token"
        run("openssl", *CERTIFICATE.split())
        run(PROGRAM, "tokens", "new-key", "tokens.pem", "--jwks=tokens.json")
        self.addCleanup(self.dealer.restart)
        self.dealer.restart("--token-keys=tokens.json", "--tls-certificate=server.pem", "--tls-key=server.key")
        self.address, ca = f"https://{self.dealer.address}", f"--ca={self.dealer.folder}/server.pem"
        self.call(f"{ca} sync", 1, "NOT_AUTHENTICATED")
        for more, code, says in [([], 1, "queued: deposit p ann 400"), (["--role=cashier"], 0, "")]:
            token.write_text(run(PROGRAM, "tokens", "issue", "--key=tokens.pem", "--name=a", "--role=platform", *more))
            self.call(f"{ca} --token-file={token} sit p ann 400 TABLE", code, says)
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            for source in (token, self.dealer.folder / "server.pem"):
                copied = self.folder / f"{source.name}.txt"
                copied.write_text(f"\ufeff{source.read_text()}\n", encoding=encoding, newline="\r\n")
            self.call(f"--ca={self.folder}/server.pem.txt --token-file={token}.txt sync")
        self.call(f"--timeout=0.2 --token-file={token} sync", 1)
        self.assertEqual(self.call("status"), "account: ann 600\n")


class Damage(Scene):
    def damage(self, table: str, condition: str) -> None:
        # Then the log has hashed the records as they were.
        with self.client.watch_log(from_now=True) as feed:
            next(feed)
        self.dealer.kill()
        with closing(sqlite3.connect(self.dealer.folder / self.dealer.database)) as db, db:
            triggers = db.execute("SELECT name, sql FROM sqlite_schema WHERE type = 'trigger'").fetchall()
            for name, _ in triggers:
                db.execute(f"DROP TRIGGER {name}")
            self.assertTrue(db.execute(f"UPDATE {table} SET bytes = x'00' WHERE {condition}").rowcount)
            for _, sql in triggers:
                db.execute(sql)
        self.dealer.restart()

    def test_only_a_damaged_transfer_of_ours_stops_everybody(self) -> None:
        def damage_others(step: str) -> None:
            if step == "before TakeSeat":
                self.client.close_table(table_id=self.other)
                self.move(1, currency="other", request_id="foreign")
                self.damage("wallet_records", "request_id = 'foreign'")
                self.damage("table_records", f"table_id = x'{self.other.replace('-', '')}'")

        with self.proxy.stepping(damage_others):
            self.call("--timeout=200 sit p ann 400 OTHER", 1, "RECORD_DAMAGED")
        self.call("sit q ann 400 TABLE", 0, "queued: seat p ann 400 RECORD_DAMAGED")
        self.leave()
        self.damage("wallet_records", "seq = 4")
        self.call("sync", 3, "unreadable")


@unittest.skipUnless(POSTGRES, "it needs RAZZ_TEST_POSTGRES_URL")
class KillsOnPostgres(Kills):
    postgres = POSTGRES

    def test_each_call_can_reach_another_dealer(self) -> None:
        second, choice = copy.copy(self.dealer), random.Random(1).choice
        second.running = self.enterContext(ExitStack())
        second.restart()
        self.addCleanup(setattr, self.proxy, "dealer", self.dealer)
        with self.proxy.stepping(lambda _: setattr(self.proxy, "dealer", choice([self.dealer, second]))):
            self.call("sit p ann 400 TABLE")
            self.call("sit q ann 400 TABLE", 4, "ALREADY_SEATED")
            self.leave()
            self.settles_at(1000, 0, 0)


@unittest.skipUnless(POSTGRES and KILL_ALL, "it needs RAZZ_TEST_POSTGRES_URL and RAZZ_KILL_ALL")
class CasesOnPostgres(Cases):
    postgres = POSTGRES


if __name__ == "__main__":
    if not POSTGRES:
        print("NOT RUN: the seamless wallet on Postgres. Use tests/run --stage clients")
    unittest.main()
