"""A room whose players leave in every possible way after the backup, and `recover --old --departures`."""

from datetime import UTC, datetime
from uuid import uuid4

from incident import ODD_ID, back_up, balance, newest_hand, read_table, start_room, suggested_lines
from serving import wait_until
from support import Object
from terminal import LIST, STOP, Client, Terminal, block

STACK, ANTE, SMALLER_STACK = 1000, 2, 200
STAKES = {"smallBet": 20, "ante": ANTE}
LONGEST_ID = "w" * 64
CUP = {"tournament": {"startTime": datetime.now(UTC).isoformat(), "levels": [{"stakes": STAKES}]}, "stakes": None}
# For each table: its settings, the players whom the list must unseat, and those who must keep their seats.
TABLES: dict[str, tuple[Object, list[str], list[str]]] = {
    "quiet": ({}, [ODD_ID, "returns", "moves", "suspended"], ["stays", "sits-down-after-failover"]),
    "open hand": ({}, ["after-hand", "removed", "plays-on"], ["cancels"]),
    "idle": ({"sitOutLimit": "1s"}, ["idle"], []),
    "closed since": ({}, ["cashed-out"], []),
    "closing": ({}, ["closing-1", "closing-2"], []),
    "unsettled": ({"settleAfter": "3600s"}, ["unsettled"], ["opponent"]),
    "all-in": ({"currency": "play", "stakes": {"smallBet": 10 * STACK, "ante": STACK}}, ["all-in-1", "all-in-2"], []),
    "tournament": (CUP | {"currency": "play", "timeToAct": "60s"}, [], ["entrant"]),
    "unnamed": ({"currency": "points"}, [], ["moves"]),
    "example": ({"currency": "horse"}, [], ["seamless"]),
    "protocol": ({"currency": "ported"}, [], ["seamless"]),
}


class Room:
    def __init__(self, terminal: Terminal) -> None:
        self.terminal, self.dealer = terminal, start_room(terminal)
        self.ids = {name: str(uuid4()) for name in TABLES}
        self.winner = ""

    def at(self, table: str, method: str, player: str = "", **request: object) -> Object:
        request |= {"playerId": player} if player else {}
        return self.dealer.call(f"TableService/{method}", tableId=self.ids[table], **request)

    def pay(self, method: str, player: str, amount: int = STACK, **request: object) -> None:
        self.dealer.call(f"WalletService/{method}", playerId=player, amount=amount, **request)

    def seated(self, table: str) -> set[str]:
        return {seat["playerId"] for seat in read_table(self.dealer, self.ids[table]).get("players", [])}

    def deal(self, table: str) -> Object:
        number = int(newest_hand(self.dealer, self.ids[table]).get("handNumber", 0)) + 1
        return self.dealer.call("DealerService/Deal", tableId=self.ids[table], handNumber=number)["hand"]

    def open(self) -> None:
        for table, (settings, leaving, staying) in TABLES.items():
            defaults = {"stakes": STAKES, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
            self.at(table, "CreateTable", settings=defaults | settings)
            for player in leaving + staying:
                self.pay("Deposit", player, currency=settings.get("currency", ""))
                self.at(table, "TakeSeat", player, buyIn=STACK)

        # A departure from before the backup is not lost.
        self.leave_and_return("stays", STACK)
        self.deal("open hand")

        hand = self.deal("unsettled")
        for action in ("ACTION_TYPE_BRING_IN", "ACTION_TYPE_FOLD"):
            turn = {"handId": hand["handId"], "playerId": hand["turn"]["playerId"], "expectedSeq": hand["seq"]}
            hand = self.dealer.call("DealerService/Act", action=action, **turn)["hand"]

    def leave_and_return(self, player: str, chips: int) -> None:
        self.at("quiet", "LeaveSeat", player)
        self.at("quiet", "TakeSeat", player, buyIn=chips)

    def leave_between_hands(self) -> None:
        self.at("idle", "SitOut", "idle")
        self.at("quiet", "LeaveSeat", ODD_ID)
        self.pay("Withdraw", ODD_ID)
        self.leave_and_return("returns", STACK)
        self.leave_and_return("returns", SMALLER_STACK)
        self.pay("Withdraw", "returns", STACK - SMALLER_STACK)
        self.at("quiet", "LeaveSeat", "sits-down-after-failover")
        self.at("quiet", "LeaveSeat", "moves")
        self.at("closed since", "TakeSeat", "moves", buyIn=STACK)
        self.at("closed since", "CloseTable", afterHand=True)
        self.dealer.call("StaffService/SuspendPlayer", playerId="suspended", reason="Her own request")

        self.at("tournament", "LeaveSeat", "entrant")
        self.at("unnamed", "LeaveSeat", "moves")
        self.at("example", "LeaveSeat", "seamless")
        self.pay("Withdraw", "seamless", currency="horse", reference="seamless")
        seq = self.at("protocol", "LeaveSeat", "seamless")["wallet"]["seq"]
        self.pay("Withdraw", "seamless", currency="ported", requestId=f"out-{seq}")

    def leave_after_hands(self) -> None:
        # The hand stays open, because two of its players never act.
        self.at("open hand", "LeaveSeat", "plays-on", playOn=True)
        self.at("open hand", "LeaveSeat", "removed", afterHand=True)
        for name, option in (("after-hand", "afterHand"), ("cancels", "playOn")):
            player = Client(self.dealer.address, self.terminal.issue(name, "player"))
            player.call("TableService/LeaveSeat", tableId=self.ids["open hand"], playerId=name, **{option: True})
        self.at("open hand", "SitIn", "cancels")
        self.deal("closing")
        self.at("closing", "CloseTable", afterHand=True)

        self.dealer.call("DealerService/Settle", handId=newest_hand(self.dealer, self.ids["unsettled"])["handId"])
        self.pay("Withdraw", "unsettled", self.at("unsettled", "LeaveSeat", "unsettled")["amount"])

        # The ante takes both stacks, so only a split pot needs another hand. The loser then has no cash-out.
        while all(int(seat.get("chips", 0)) for seat in read_table(self.dealer, self.ids["all-in"])["players"]):
            self.deal("all-in")
        for name in self.seated("all-in"):
            if int(self.at("all-in", "LeaveSeat", name).get("amount", 0)):
                self.winner = name
        self.pay("Withdraw", self.winner, 2 * STACK, currency="play", requestId=LONGEST_ID)

    def restore(self) -> None:
        """As after a failover that no dealer detects, the new database gets records of its own before it is held."""
        terminal = self.terminal
        terminal.run(STOP)
        (terminal.folder / "tlog.key.witness").unlink()
        terminal.load_and_hold(instead_of_hold="--moved")
        self.dealer = terminal.start_dealer(self.dealer.token)
        self.leave_and_return("sits-down-after-failover", STACK)

        terminal.run(STOP)
        terminal.run(block("razz.toml --hold"))

    def list_lost(self) -> list[Object]:
        return self.terminal.list_lost("--departures '' --departures play")


def seamless_and_unknown_currencies_are_rejected(room: Room) -> None:
    for currency, cause in (("horse", "seamless wallet"), ("ported", "seamless wallet"), ("default", "has: '', ")):
        room.terminal.run(LIST.replace("''", currency), exit_code=2)

        assert cause in room.terminal.read("err"), room.terminal.read("err")
        assert not (room.terminal.folder / "lost.jsonl").exists(), "a failed listing must not replace a list"


def each_departure_is_listed_once_before_the_payments(room: Room) -> None:
    expected = sorted((room.ids[table], player) for table, (_, leaving, _) in TABLES.items() for player in leaving)
    without_option = room.terminal.list_lost("--no-departures")
    assert f"{room.ids['closed since']} was closed" in room.terminal.read("err"), room.terminal.read("err")

    lines = room.list_lost()

    departures, closes, rest = lines[: len(expected)], lines[len(expected) :][:2], lines[len(expected) + 2 :]
    assert sorted((line.get("tableId", ""), line.get("playerId")) for line in departures) == expected, lines
    closed = {("CloseTable", room.ids[table]) for table in ("closed since", "closing")}
    assert {(line["call"], line.get("tableId")) for line in closes} == closed, lines
    assert rest == without_option
    for note in ("'returns' left", "'horse', 'points', 'ported'", "'play'"):
        assert note in room.terminal.read("err"), room.terminal.read("err")
    assert room.list_lost() == lines


def no_deposit_is_suggested_for_a_seamless_wallet(room: Room) -> None:
    lines = [line for line in room.list_lost() if line.get("currency") == "horse"]

    output = room.terminal.repeat(lines, exit_code=1)

    assert not suggested_lines(output) and "seamless wallet" in output, output


def missing_chips_and_unsettled_hands_are_left_to_the_operator(room: Room, lines: list[Object]) -> dict[int, Object]:
    # A seat that is freed after it was listed must not hold up the player's payments.
    lines.insert(0, {"call": "LeaveSeat", "tableId": room.ids["quiet"], "playerId": "returns", "requestId": "early"})

    suggested = suggested_lines(room.terminal.repeat(lines, exit_code=1))

    settle, deposit = suggested.values()
    assert settle["call"] == "Settle" and room.terminal.balance("unsettled") == 0
    assert (deposit["playerId"], deposit["currency"], deposit["amount"]) == (room.winner, "play", STACK)
    assert room.terminal.balance(f"{room.winner} play") == STACK
    return suggested


def corrected_list_is_applied_once(room: Room, lines: list[Object], suggested: dict[int, Object]) -> None:
    for number in reversed(suggested):
        lines.insert(number - 1, suggested[number])

    for _ in range(2):
        room.terminal.run(block("razz.toml --hold"))
        room.terminal.repeat(lines)

    room.dealer = room.terminal.start_dealer(room.dealer.token)
    for table, (_, _, staying) in TABLES.items():
        assert room.seated(table) == set(staying), table
    expected = {ODD_ID: 0, "unsettled": 0, "returns": SMALLER_STACK, "moves": STACK}
    assert {player: balance(room.dealer, player) for player in expected} == expected
    assert balance(room.dealer, room.winner, "play") == 0
    assert [line["currency"] for line in room.list_lost()] == ["horse", "ported"]


def check(terminal: Terminal) -> None:
    room = Room(terminal)
    room.open()
    back_up(terminal)
    room.leave_between_hands()
    room.leave_after_hands()
    wait_until(lambda: not room.seated("idle") and not room.seated("closed since"))
    room.restore()

    seamless_and_unknown_currencies_are_rejected(room)
    each_departure_is_listed_once_before_the_payments(room)
    no_deposit_is_suggested_for_a_seamless_wallet(room)
    lines = [line for line in room.list_lost() if line.get("playerId") != "seamless"]
    suggested = missing_chips_and_unsettled_hands_are_left_to_the_operator(room, lines)
    corrected_list_is_applied_once(room, lines, suggested)

    terminal.run(STOP)
    terminal.run("razz-dealer reconcile")
    print(f"ok: on {'Postgres' if terminal.server else 'SQLite'}, the cash players who had left are unseated again")
