"""Tests the ranking, and director.py as a program."""

import io
import json
import re
import shutil
import subprocess
import sys
import unittest
from contextlib import redirect_stderr

import razz.dealer.v1 as razz
from razz.dealer.v1.client.directing import Places, Terms, bots, prizes, read_players
from tournament_room import CASH, EXAMPLES, Room, results

# Who is killed when this many players are left. Two tables still play then, so the end is not near.
KILLS = {17: "dealer", 16: "director", 11: "dealer"}
# All that the director of 0.1.0 saved, and how this tournament has taken its fees.
OLD_PLAN = ("name", "entrants", "start_time", "level_seconds", "resume_token", "uses_pool")
ENCODINGS = ("utf-8", "utf-16-le", "utf-16-be")


class Ranking(unittest.TestCase):
    def test_ties_share_prizes_and_no_chip_is_lost(self):
        for ranking, pool, expected in [
            (["a", "b", "c", "d"], 2000, [(1, 1000), (2, 600), (3, 400), (4, 0)]),
            (["a", "bc", "d"], 2000, [(1, 1000), (2, 500), (2, 500), (4, 0)]),
            (["a", "b", "cde"], 2000, [(1, 1000), (2, 600), (3, 134), (3, 133), (3, 133)]),
            (["a", "b", "c"], 7, [(1, 4), (2, 2), (3, 1)]),
            (["a", "b"], 200, [(1, 125), (2, 75)]),
            (["a"], 100, [(1, 100)]),
            ([], 0, []),
        ]:
            with self.subTest(ranking=ranking):
                found = prizes([list(tied) for tied in ranking], pool, [50, 30, 20])
                self.assertEqual([(place, prize) for place, _, prize in found], expected)

    def test_r44_ranks_by_hand_or_round_and_then_by_starting_stack(self) -> None:
        # An elimination is a player, a table, a hand and a stack. At `round`, hand 2 of both tables ends as one.
        for events, expected in [
            ("ax19 bx23 cy21 dx22 ex23", "f c be d a"),
            ("ax21 by29 round", "cdef ab"),
            ("ax21 bx23 cy22 dx23 round ex31", "f e bcd a"),
            ("ax21 by19 cy25 round dy39 ex31", "f e d ac b"),
            ("ax19 round bx31", "cdef b a"),
        ]:
            places = Places()
            for second, event in enumerate(events.split(), 1):
                if event == "round":
                    places.end_round({"x": 2, "y": 2})
                    continue
                player, table, hand, stack = event
                places.add_elimination(razz.TableChange(player_id=player, table_id=table, hand_number=int(hand),
                                                        starting_stack=int(stack), time={"seconds": second}))
            self.assertEqual(" ".join(map("".join, places.ranking("abcdef"))), expected, events)


class Program(Room):
    def direct(self, kills: dict[int, str]) -> str:
        """Runs the director until it ends or is killed, and returns its output. Removes the kills that are done."""
        director = self.spawn(sys.executable, "-Bu", EXAMPLES / "director.py", self.address, "cup",
                              "--players", "players", "--level-seconds=1", "--start-in=1", stdout=subprocess.PIPE)
        output = ""
        for line in director.stdout:
            output += line
            print(line, end="")
            left = re.search(r"(\d+) left", line)
            victim = left and kills.pop(int(left[1]), None)
            if victim == "director":
                director.kill()
                self.assertEqual(director.wait(), -9)
                return output
            if victim == "dealer":
                self.assertIsNone(director.poll())
                self.restart_dealer()
        self.assertEqual(director.wait(), 0)
        return output

    def test_one_winner_has_all_chips_although_the_dealer_and_the_director_are_killed(self) -> None:
        self.open()
        self.enter(bots.PLAYERS | {"bot-20": "too long " * 9})
        self.addCleanup(bots.start(self.dealer, "cup").set)
        kills, state = dict(KILLS), self.folder / "cup.json"
        self.direct(kills)
        plan = json.loads(state.read_text())
        state.write_text(json.dumps({key: plan[key] for key in OLD_PLAN}))
        output = self.direct(kills)
        self.assertEqual(kills, {})
        # A run after the end repeats every call. The checks below show that this changes nothing.
        self.assertEqual(self.direct({}), output)

        self.assertCountEqual([player for _, player, _ in results(output)], bots.PLAYERS)
        self.assertGreater(output.count("sits at"), len(bots.PLAYERS), "nobody was moved")
        self.check_books(output, bots.PLAYERS, fee=100, chips=1500)
        self.check_evidence()
        self.assertEqual([table.settings.tournament.stops_in_outage for table in self.tables()], [True] * 3)

    def test_a_full_wallet_delays_only_its_prize_and_no_prize_is_paid_twice(self) -> None:
        self.open()
        self.enter({"ann": "", "bob": ""})
        self.addCleanup(bots.start(self.dealer, "cup").set)
        for player in ("ann", "bob"):
            self.dealer.deposit(player_id=player, amount=10**15 - CASH)
        command = [sys.executable, "-B", EXAMPLES / "director.py", self.address, "cup", "--players=players",
                   "--level-seconds=1", "--start-in=0", "--chips=9", "--levels=1000"]
        winner = re.search(r"125 for (\w+) .*too full", self.run_to_end(*command, code=1))[1]
        self.assertEqual(self.transfers("bob" if winner == "ann" else "ann")[-1], (75, "place 2"))
        self.dealer.withdraw(player_id=winner, amount=25, request_id=f"cup-prize/{winner}")
        self.run_to_end(*command)
        state = self.folder / "cup.json"
        state.write_text(state.read_text().replace("[50, 30, 20]", "[100]"))
        self.assertIn("REQUEST_ID_REUSED", self.run_to_end(*command, "--prizes=100", code=1))
        self.assertEqual(self.transfers(winner)[-2:], [(-25, ""), (125, "place 1")])

    def test_the_house_keeps_exactly_its_fee_in_a_named_currency(self) -> None:
        self.options = ["--cash-currency=eur"]
        self.open()
        # The last id is too long for a request id, and "short" can pay only the entry.
        cash = {"ann": CASH, "bob": CASH, "short": 105, "z" * 64: CASH}
        for player, amount in cash.items():
            self.dealer.deposit(player_id=player, amount=amount, currency="eur")
        (self.folder / "players").write_text("\n".join(cash))
        self.addCleanup(bots.start(self.dealer, "cup").set)
        command = [sys.executable, "-B", EXAMPLES / "director.py", self.address, "cup", "--players=players",
                   "--level-seconds=1", "--start-in=0", "--chips=9", "--levels=1000", "--house-fee=10"]

        self.assertIn("Check the currency", self.run_to_end(*command, code=1))
        output = self.run_to_end(*command, "--currency=eur")

        self.assertIn("--currency=eur --house-fee 10", self.run_to_end(*command, code=1))
        self.assertEqual(results(self.run_to_end(*command, "--currency=eur")), results(output))
        self.assertEqual((len(results(output)), sum(prize for _, _, prize in results(output))), (3, 300))
        books = self.dealer.get_books(currency="eur")
        self.assertEqual((books.deposits, books.withdrawals), (sum(cash.values()), 0))
        self.assertEqual((books.in_prize_pool, books.in_house_wallet, books.difference), (0, 30, 0))
        self.assertEqual(self.dealer.get_wallet(player_id="short", currency="eur").wallet.balance, 105)
        self.run_to_end(self.program, "reconcile", "--connect", self.address)

    def test_a_mistake_in_the_levels_or_the_players_is_named_before_a_plan_is_saved(self) -> None:
        self.open()
        self.enter({"ann": "", "bob": ""})
        self.dealer.deposit(player_id="poor", amount=99)
        command = [sys.executable, "-B", EXAMPLES / "director.py", self.address, "cup", "--players=players"]

        for players, levels, advice in [
            ("ann\nbob\n", "1600,3200,6,400", "from 3200 to 6.*thousands separator.*write 6400"),
            ("ann\nbob\n", "3200,break,6,400", "from 3200 to 6.*write 6400"),
            ("ann,Ann\nbob,Bob\n", "40", "no wallet.*: ann,Ann bob,Bob\nFewer than two.*a space before any name"),
            ("ann\nbbo\npoor\n", "40", "no wallet.*: bbo\nFewer than two"),
        ]:
            (self.folder / "players").write_text(players)
            self.assertRegex(self.run_to_end(*command, f"--levels={levels}", code=1), advice)
            self.assertFalse((self.folder / "cup.json").exists())
        self.assertEqual(self.transfers("ann"), [(CASH, "")])

    def test_a_bet_may_fall_where_no_thousands_separator_explains_it(self) -> None:
        cases: list[tuple[list[int | None], bool]] = [([40, None, 40, 800], False), ([80, 40, 80], True)]
        for levels, is_named in cases:
            with redirect_stderr(io.StringIO()) as warning:
                Terms(fee=1, chips=1, levels=levels, prizes=[100], seats=2).check_levels()
            self.assertEqual("falls from" in warning.getvalue(), is_named, levels)

    def test_the_players_are_read_as_windows_saves_them(self) -> None:
        file, text = self.folder / "players", "zoe Zoë Lee\r\n\r\nbob\r\n"
        for encoding in ENCODINGS:
            file.write_bytes(f"\ufeff{text}".encode(encoding))
            self.assertEqual(read_players(file), {"zoe": "Zoë Lee", "bob": ""})
        file.write_bytes(text.encode("cp1252"))
        self.assertRaisesRegex(ValueError, "players .* Save it as UTF-8", read_players, file)
        file.write_text("zoe,Zoë Lee\n", encoding="utf-8")
        self.assertRaisesRegex(ValueError, "A space separates the name from the id", read_players, file)

    def check_evidence(self) -> None:
        """Both verifiers prove the first and the last hand of a player with a name that is not ASCII."""
        hands, folder = self.hands("bot-1"), self.folder / "evidence"
        folder.mkdir()
        for hand in (hands[0], hands[-1]):
            evidence = self.dealer.get_evidence(hand_id=hand.hand_id, as_player="bot-1").evidence
            (folder / f"{hand.hand_id}.json").write_text(evidence)
        key = self.dealer.get_checkpoint().verifier_keys[0]
        for verifier in ([self.program, "verify"], [sys.executable, "-B", EXAMPLES / "verify_evidence.py"]):
            self.assertRegex(self.run_to_end(*verifier, folder, "--verifier-key", key), "^PROVED")

    def test_a_copy_runs_alone_on_its_own_terms_with_a_token_and_tls(self) -> None:
        shutil.copy(EXAMPLES / "director.py", self.folder)
        certify = """req -x509 -newkey rsa:2048 -nodes -subj /CN=dealer -out ca
            -keyout key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE"""
        authority = "req -x509 -newkey rsa:2048 -nodes -subj /CN=clients -out clients -keyout clients.key"
        own = """req -x509 -key key -subj /CN=cup -out own -CA clients -CAkey clients.key
            -addext subjectAltName=URI:razz://platform+cashier/cup -addext basicConstraints=critical,CA:FALSE"""
        for request in (certify, authority, own):
            self.run_to_end(shutil.which("openssl"), *request.split())
        self.run_to_end(self.program, "tokens", "new-key", "signer", "--jwks=jwks")
        for role in ("operator", "platform"):
            issue = ["tokens", "issue", "--key=signer", "--name=cup", "--days=1", "--role=cashier", f"--role={role}"]
            (self.folder / role).write_text(self.run_to_end(self.program, *issue))
        self.options = ["--token-keys=jwks", "--tls-certificate=ca", "--tls-key=key", "--client-ca=clients"]
        terms = "--fee 7 --chips 9 --levels 1000000000000 --prizes 67,33 --seats 7"
        command = [sys.executable, "-I", "director.py", f"https://{self.serve()[1]}", "cup", "--demo", "--ca=ca",
                   "--token-file=platform", "--start-in=0", *terms.split()]
        for option, code, advice in [
            ("--fee=0", 2, "from 1 to"),
            ("--levels=5,break", 2, "end with"),
            ("--prizes=60,30", 2, "add up to 100"),
            ("--token-file=operator", 1, "platform"),
        ]:
            self.assertIn(advice, self.run_to_end(*command, option, code=code))
            self.assertFalse((self.folder / "cup.json").exists())
        output = self.run_to_end(*command)
        self.assertIn("sits at table 1 with 9\n", output)
        won = [prize for _, _, prize in results(output)]
        self.assertEqual((won[0], sum(won)), (94, 140))
        for name, encoding in zip(("platform", "ca", "own", "cup.json", "key"), ENCODINGS * 2, strict=False):
            file = self.folder / f"{name}.txt"
            file.write_text(f"\ufeff{(self.folder / name).read_text()}", encoding=encoding, newline="\r\n")
        command += ["--ca=ca.txt", "--state=cup.json.txt", "--token-file=platform.txt"]
        self.assertIn(terms, self.run_to_end(*command, "--prizes=100", code=1))
        self.assertIn("was used before", self.run_to_end(*command, "--state=other", code=1))
        command = [word for word in command if not word.startswith("--token-file")]
        again = self.run_to_end(*command, "--certificate=own.txt", "--certificate-key=key.txt")
        self.assertEqual(results(again), results(output))


if __name__ == "__main__":
    unittest.main(buffer=True)
