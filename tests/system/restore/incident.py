"""A room that loses exclusions, a revocation, a pause, payments and part of a tournament, and is then restored."""

import json
import re
import time
from datetime import UTC, datetime
from uuid import uuid4

from serving import wait_until
from support import Object
from terminal import RESUME_PLAY, ROOT, STOP, Client, Terminal, block, held_address_in

BACKUP_PAGE = (ROOT / "docs/operate/backup.md").read_text()
# These must arrive unchanged through SQL, CSV, JSON and the shell.
ODD_ID = """--Z'o"e,$(id)`id`\\;"""
ODD_TEXT = f"{ODD_ID} said: \\. 100% für 🂡"
# Only a gap of over 10 seconds is an outage.
OUTAGE_SECONDS = 11
HOUR = 3600
PAYOUT: Object = {"playerId": "ann", "amount": 5000, "reference": ODD_TEXT, "requestId": ODD_ID, "expectedSeq": 2}


def open_cases(dealer: Client) -> dict[str, list[list[object]]]:
    return {
        player: [
            [case.get(field) for field in ("caseId", "reason", "blockWithdrawals")]
            for case in dealer.call("StaffService/ListStaffRecords", subject=player).get("openCases", [])
        ]
        for player in ("eve", "bob", "fay", ODD_ID)
    }


def balance(dealer: Client, player: str, currency: str = "") -> int:
    return int(dealer.call("WalletService/GetWallet", playerId=player, currency=currency)["wallet"].get("balance", 0))


def read_table(dealer: Client, table_id: str) -> Object:
    return dealer.call("TableService/GetTable", tableId=table_id)["table"]


def newest_hand(dealer: Client, table_id: str) -> Object:
    hands = dealer.call("HistoryService/ListHands", filter={"tableId": table_id}, pageSize=1).get("hands")
    return hands[0] if hands else {}


def hands_at(dealer: Client, table_id: str) -> int:
    return int(newest_hand(dealer, table_id).get("handNumber", 0))


def suggested_lines(output: str) -> dict[int, Object]:
    """The lines that step 4 suggests, by the number of the rejected line."""
    return {int(number): json.loads(line) for number, line in re.findall(r"(?m)^line (\d+): .*\n(\{.*)", output)}


def start_room(terminal: Terminal) -> Client:
    urls = "RAZZ_OWNER_DATABASE=postgres://owner@$SERVER/razz RAZZ_DATABASE=postgres://dealer@$SERVER/razz"
    terminal.run(f"{urls if terminal.server else ''} razz-dealer init . --http-json")
    terminal.run("systemctl start razz-dealer")
    return terminal.usual_dealer(terminal.issue("lobby", "platform", "cashier", "operator"))


def back_up(terminal: Terminal) -> None:
    if terminal.server:
        terminal.run(block("OWNER=", BACKUP_PAGE))
    else:
        commands = block("razz-dealer backup", BACKUP_PAGE).replace("$(date +%F)", "2027-01-31")
        terminal.run(commands.replace("--database razz-dealer.db", "--config razz.toml"))


class Incident:
    def __init__(self, terminal: Terminal) -> None:
        self.terminal = terminal
        self.dealer = start_room(terminal)
        (terminal.folder / "operator.token").write_text(terminal.issue("olga", "operator"))
        self.stolen = terminal.issue("till-3", "cashier")
        self.start_time = datetime.now(UTC)
        self.open_the_room()
        back_up(terminal)
        self.backup_time = datetime.now(UTC)
        self.continue_after_the_backup()
        self.cases = open_cases(self.dealer)
        # On SQLite, the lost records are then only in the -wal file.
        terminal.run("systemctl kill --signal=KILL razz-dealer")

    def create_table(self, players: list[str], chips: int, currency: str = "", **settings: object) -> str:
        table_id = str(uuid4())
        settings |= {"currency": currency, "rules": {"preset": "RULES_PRESET_FULL_TILT"}, "dealAfter": "1s"}
        self.dealer.call("TableService/CreateTable", tableId=table_id, settings=settings)
        for player in players:
            self.dealer.call("WalletService/Deposit", playerId=player, amount=12 * chips, currency=currency)
            self.dealer.call("TableService/TakeSeat", tableId=table_id, playerId=player, buyIn=chips)
        return table_id

    def create_tournament_table(self, currency: str, players: list[str], durations: list[int]) -> str:
        stakes = {"stakes": {"smallBet": 20, "ante": 2}}
        levels = [*(stakes | {"duration": f"{duration}s"} for duration in durations), stakes]
        tournament = {"startTime": self.start_time.isoformat(), "levels": levels}
        table_id = self.create_table(players, 100_000, currency, tournament=tournament, timeToAct="1s")
        if currency != "safe-cup":
            self.dealer.call("TableService/UpdateTable", tableId=table_id, updateMask="tournament.stopsInOutage")
        return table_id

    def open_the_room(self) -> None:
        cash = {"stakes": {"smallBet": 20}, "rake": {"amount": 1, "step": 2}}
        self.raked_table = self.create_table(["jim", "kim"], 1000, **cash)
        self.cash = self.create_table(["eve", "ann", "dan"], 1000, **cash)
        self.bobs_table = self.create_table(["bob"], 1000, **cash)
        self.cup = [self.create_tournament_table("spring-cup", seated, [1] * 199) for seated in (["gus", "hal"], [])]
        self.safe_cup = self.create_tournament_table("safe-cup", [], [HOUR])
        self.late_cup = self.create_tournament_table("late-cup", [], [HOUR])
        self.dealer.call("TableService/SitOut", tableId=self.cup[0], playerId="gus")
        self.dealer.call("WalletService/Deposit", playerId="fay", amount=100)
        self.suspend("fay", "review", blockWithdrawals=True)
        wait_until(lambda: hands_at(self.dealer, self.cash) and hands_at(self.dealer, self.raked_table))
        for player in ("jim", "kim"):
            self.dealer.call("TableService/LeaveSeat", tableId=self.raked_table, playerId=player, afterHand=True)
        wait_until(lambda: self.terminal.count("tables WHERE rake > 0"))
        wait_until(lambda: self.terminal.count("tournament_clocks WHERE currency = 'safe-cup' AND alive_at > 0"))

    def suspend(self, player: str, case: str, **options: bool) -> None:
        self.dealer.call("StaffService/SuspendPlayer", playerId=player, caseId=case, reason=ODD_TEXT, **options)

    def continue_after_the_backup(self) -> None:
        call, hands = self.dealer.call, hands_at(self.dealer, self.cup[0])
        self.suspend("eve", "review", blockWithdrawals=True)
        self.suspend("eve", "exclusion")
        call("StaffService/ReinstatePlayer", playerId="eve", caseId="review")
        self.suspend(ODD_ID, ODD_ID, allowNoWallet=True)
        Client(self.dealer.address, self.stolen).call("WalletService/Deposit", playerId="dan", amount=1_000_000)
        call("StaffService/RevokeTokens", name="till-3", reason=ODD_TEXT)
        call("StaffService/RestoreTokens", name="till-3")
        call("WalletService/Withdraw", **PAYOUT)
        self.lost_deposit = call("WalletService/Deposit", playerId="dan", amount=7, requestId="bank-7")["transfer"]
        call("WalletService/Deposit", playerId="Ivy", amount=70, currency="play")
        rake = call("WalletService/CollectRake", tableId=self.raked_table)["amount"]
        call("WalletService/Withdraw", playerId="house", amount=rake)
        # Fay's withdrawal must be repeated after her reinstatement, and Bob's before his suspension.
        call("StaffService/ReinstatePlayer", playerId="fay", caseId="review")
        call("WalletService/Withdraw", playerId="fay", amount=100)
        call("TableService/LeaveSeat", tableId=self.bobs_table, playerId="bob")
        call("WalletService/Deposit", playerId="bob", amount=300, reference="prize")
        call("WalletService/Withdraw", playerId="bob", amount=12_300, requestId="bank-1002")
        self.suspend("bob", "", blockWithdrawals=True)
        self.lost_table = self.create_tournament_table("late-cup", [], [HOUR])
        call("StaffService/PauseTournament", tableId=self.lost_table, reason=ODD_TEXT)
        call("StaffService/StopPlay", reason="A drill")
        call("StaffService/ResumePlay")
        wait_until(lambda: hands_at(self.dealer, self.cup[0]) > hands)
        self.cup_hands = hands_at(self.dealer, self.cup[0])

    def restore(self) -> None:
        terminal = self.terminal
        time.sleep(max(0, OUTAGE_SECONDS - (datetime.now(UTC) - self.backup_time).total_seconds()))
        terminal.load_and_hold()
        hands = terminal.count("hands")
        self.check_that_no_dealer_serves()

        lines, stopped_by = self.repeat_the_list()
        self.dealer = terminal.start_dealer(self.dealer.token)
        assert hands_at(self.dealer, self.cup[0]) < self.cup_hands
        levels = self.stopped_levels(self.dealer, stopped_by)
        assert levels[0]["number"] > OUTAGE_SECONDS
        played = HOUR - float(levels[2]["timeLeft"].removesuffix("s"))
        assert played <= (self.backup_time - self.start_time).total_seconds(), "the outage was counted as play"

        # The operator has seen the levels, and repeats the whole list with one more line, and then once again.
        terminal.run(STOP)
        for _ in range(2):
            terminal.run(block("razz.toml --hold"))
            output = terminal.repeat([*lines, json.loads(block("SetLevel"))])
            assert output.count("level 1, minutes left: 10") == len(self.cup), output
        self.dealer = terminal.start_dealer(self.dealer.token)
        levels = self.stopped_levels(self.dealer, stopped_by)

        self.check_repeated_requests()
        dealt = {table_id: hands_at(self.dealer, table_id) for table_id in (self.cash, self.cup[0])}
        for (table_id, count), reason in zip(dealt.items(), ("PLAY_STOPPED", "TOURNAMENT_PAUSED"), strict=True):
            assert self.dealer.rejection("DealerService/Deal", tableId=table_id, handNumber=count + 1) == reason
        assert self.stopped_levels(self.dealer, stopped_by) == levels
        assert terminal.count("hands") == hands

        terminal.run(RESUME_PLAY)
        self.check_play_continues(dealt)

    def check_that_no_dealer_serves(self) -> None:
        """On Postgres, a held dealer waits for the end of the hold."""
        terminal = self.terminal
        if terminal.server:
            terminal.run("systemctl start razz-dealer")
            for token in (self.stolen, self.dealer.token):
                held = Client(held_address_in(terminal.folder / "usual.log"), token)
                assert held.rejection("WalletService/Withdraw", **PAYOUT) == "ROOM_HELD"
            terminal.run(STOP)
        else:
            terminal.run("razz-dealer serve --listen 127.0.0.1:0", exit_code=2)
            assert "restore.md" in terminal.read("err"), terminal.read("err")

    def stopped_levels(self, dealer: Client, stopped_by: datetime) -> list[Object]:
        table_ids = [*self.cup, self.safe_cup]
        wait_until(lambda: all(read_table(dealer, table_id)["level"].get("paused") for table_id in table_ids))
        tables = [read_table(dealer, table_id) for table_id in table_ids]
        for table in tables:
            assert datetime.fromisoformat(table["settings"]["tournament"]["pauseTime"]) <= stopped_by
        return [table["level"] for table in tables]

    def repeat_the_list(self) -> tuple[list[Object], datetime]:
        """Returns the corrected list, and a time by which play was stopped."""
        terminal = self.terminal
        # departures.py tests the departures. Without them, the operator inserts Bob's.
        listed = terminal.list_lost("--no-departures")
        assert "lost staff records: 9, lost payments: 8" in terminal.read("err"), terminal.read("err")
        deleted = [line for line in listed if line["by"] == "till-3" or line.get("reference") == "prize"]
        lines = [line for line in listed if line not in deleted]

        departure = json.loads(block("leave-for-bank").replace("TABLE_ID", self.bobs_table))
        attempts = []
        for correction, symptom in ((departure, f"seat at table {self.bobs_table}"), (None, "12000")):
            output = terminal.repeat(lines, exit_code=1)
            attempts.append(datetime.now(UTC))
            for expected in (symptom, "BALANCE_TOO_LOW", "SuspendPlayer waits for line", "TABLE_NOT_FOUND"):
                assert expected in output, output
            withdrawal = next(index for index, line in enumerate(lines) if line["requestId"] == "bank-1002")
            (deposit,) = suggested_lines(output).values()
            lines.insert(withdrawal, correction or deposit)
        self.check_that_no_dealer_serves()

        (pause,) = (line for line in lines if line.get("tableId") == self.lost_table)
        lines[lines.index(pause)] = pause | {"tableId": self.late_cup}
        lines.insert(0, {"call": "CollectRake", "tableId": self.raked_table, "requestId": "rake"})
        terminal.repeat(lines)
        assert terminal.list_lost("--no-departures") == [*deleted, pause]
        return lines, attempts[0]

    def check_repeated_requests(self) -> None:
        dealer = self.dealer
        assert open_cases(dealer) == self.cases
        thief = Client(dealer.address, self.stolen)
        assert thief.rejection("WalletService/Deposit", playerId="dan", amount=1_000_000) == "NOT_AUTHENTICATED"
        # The platform retries two payments. The second now has the unique key of the thief's lost deposit.
        assert dealer.call("WalletService/Withdraw", **PAYOUT)["transfer"]["reference"] == ODD_TEXT
        repeated = dealer.call("WalletService/Deposit", playerId="dan", amount=7, requestId="bank-7")["transfer"]
        assert repeated["seq"] == self.lost_deposit["seq"] - 1
        expected = {"ann": 6000, "bob": 0, "dan": 11_007, "eve": 12_000, "fay": 0, "house": 0}
        assert {player: balance(dealer, player) for player in expected} == expected
        assert balance(dealer, "Ivy", "play") == 70

    def check_play_continues(self, dealt: dict[str, int]) -> None:
        dealer, terminal = self.dealer, self.terminal
        wait_until(lambda: all(hands_at(dealer, table_id) > count for table_id, count in dealt.items()))
        wait_until(lambda: "nextLevelTime" in read_table(dealer, self.safe_cup)["level"])
        assert read_table(dealer, self.cup[0])["level"]["number"] == 1
        assert read_table(dealer, self.late_cup)["level"]["paused"]
        assert {player["playerId"] for player in newest_hand(dealer, self.cash)["players"]} == {"ann", "dan"}
        dealer.call("WalletService/Deposit", playerId=ODD_ID, amount=1000)
        seat = {"tableId": self.cash, "playerId": ODD_ID, "buyIn": 1000}
        assert dealer.rejection("TableService/TakeSeat", **seat) == "PLAYER_SUSPENDED"
        terminal.run("systemctl stop razz-dealer")
        assert "not held" in terminal.repeat([], exit_code=2)
        terminal.run("razz-dealer reconcile")
