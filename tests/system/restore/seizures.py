"""A room that loses seizures in a restore, and the lines with which `recover` repeats them."""

import json
from uuid import uuid4

from incident import ODD_TEXT, back_up, balance, start_room
from support import Object
from terminal import STOP, Terminal, block

STACK, PAYOUT, BONUS, SEIZED = 1000, 10, 300, 600
CASE = {"caseId": "fraud-17", "reason": ODD_TEXT}
# Max's requests after the backup. His stack is at a table, so the first seizure needs the suspension's cash-out.
LOST: list[tuple[str, Object]] = [
    ("WalletService/Withdraw", {"amount": PAYOUT, "reference": "seizure", "requestId": "second"}),
    ("StaffService/SuspendPlayer", CASE | {"blockWithdrawals": True, "allowNoWallet": True, "requestId": "freeze"}),
    ("StaffService/SeizeChips", CASE | {"amount": SEIZED, "requestId": "first"}),
    ("WalletService/Deposit", {"amount": BONUS, "currency": "play", "requestId": "bonus"}),
    # The ordinary withdrawal above has this id too, in another currency.
    ("StaffService/SeizeChips", CASE | {"amount": BONUS, "currency": "play", "requestId": "second"}),
    ("StaffService/ReinstatePlayer", CASE | {"requestId": "end"}),
    ("WalletService/Withdraw", {"amount": PAYOUT, "requestId": "rest"}),
]
LINES = [{"call": method.partition("/")[2], "playerId": "max"} | request for method, request in LOST]
FIRST_SEIZURE, REINSTATEMENT = LINES[2], LINES[5]
LOST_HANDS = "the victims already have those chips back"


def lose_seizures(terminal: Terminal) -> str:
    """Returns a cashier's token."""
    dealer, table_id = start_room(terminal), str(uuid4())
    settings = {"stakes": {"smallBet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
    dealer.call("WalletService/Deposit", playerId="max", amount=STACK + PAYOUT)
    dealer.call("TableService/CreateTable", tableId=table_id, settings=settings)
    dealer.call("TableService/TakeSeat", tableId=table_id, playerId="max", buyIn=STACK)
    back_up(terminal)

    for method, request in LOST:
        dealer.call(method, playerId="max", **request)

    terminal.load_and_hold()
    return dealer.token


def each_seizure_is_listed_as_one_line(terminal: Terminal) -> None:
    lines = terminal.list_lost("--no-departures")

    assert [{name: line[name] for name in line.keys() - {"by", "time"}} for line in lines] == LINES, lines
    assert json.loads(block("SeizeChips")).keys() == FIRST_SEIZURE.keys()
    assert LOST_HANDS in terminal.read("err"), terminal.read("err")


def no_deposit_is_suggested_for_a_seizure(terminal: Terminal) -> None:
    too_large = FIRST_SEIZURE | {"amount": STACK + 1}

    output = terminal.repeat([*LINES[:2], too_large, REINSTATEMENT], exit_code=1)

    assert "ReinstatePlayer waits" in output, output
    assert f"has only {STACK} chips" in output and "Deposit" not in output, output


def refund_waits_for_a_seizure_that_was_not_booked(terminal: Terminal) -> None:
    too_large = FIRST_SEIZURE | {"amount": STACK + 1}
    blocked = {"call": "Withdraw", "playerId": "max", "amount": 1, "requestId": "blocked"}
    refund = {"call": "Deposit", "playerId": "ann", "amount": SEIZED, "requestId": "refund"}
    payout = refund | {"call": "Withdraw", "amount": 1, "requestId": "payout"}

    for unbooked in ([too_large], [blocked, FIRST_SEIZURE]):
        output = terminal.repeat([*LINES[:2], *unbooked, refund, payout], exit_code=1)

        assert terminal.balance("ann") == 0
        assert "Deposit waits" in output and "Withdraw waits" in output and LOST_HANDS in output, output


def each_seizure_is_repeated_once(terminal: Terminal, token: str) -> None:
    for _ in range(2):
        terminal.run(block("razz.toml --hold"))
        terminal.repeat(LINES)

    dealer = terminal.start_dealer(token)
    transfers = dealer.call("WalletService/ListTransfers", playerId="max", allCurrencies=True)["transfers"]
    assert sorted(-int(one["amount"]) for one in transfers if one.get("seized")) == [BONUS, SEIZED]
    assert (balance(dealer, "max"), balance(dealer, "max", "play")) == (STACK - SEIZED - PAYOUT, 0)
    assert not terminal.list_lost()


def check(terminal: Terminal) -> None:
    token = lose_seizures(terminal)

    each_seizure_is_listed_as_one_line(terminal)
    no_deposit_is_suggested_for_a_seizure(terminal)
    refund_waits_for_a_seizure_that_was_not_booked(terminal)
    each_seizure_is_repeated_once(terminal, token)

    terminal.run(STOP)
    terminal.run("razz-dealer reconcile")
    print(f"ok: on {'Postgres' if terminal.server else 'SQLite'}, each lost seizure is one line, and is repeated once")
