"""A room that loses seizures in a restore, and the lines with which `after-restore` repeats them."""

import json
import sqlite3
from contextlib import closing
from hashlib import sha256
from uuid import uuid4

import connections
import text_files
from incident import ODD_TEXT, back_up, balance, start_room
from support import Object
from terminal import Client, Terminal, block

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
FIRST_SEIZURE, DEPOSIT, SECOND_SEIZURE, REINSTATEMENT = LINES[2:6]
LOST_HANDS = "the victims already have those chips back"


def lose_seizures(terminal: Terminal) -> Client:
    dealer, table_id = start_room(terminal), str(uuid4())
    settings = {"stakes": {"smallBet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
    dealer.call("WalletService/Deposit", playerId="max", amount=STACK + PAYOUT)
    dealer.call("TableService/CreateTable", tableId=table_id, settings=settings)
    dealer.call("TableService/TakeSeat", tableId=table_id, playerId="max", buyIn=STACK)
    back_up(terminal)

    for method, request in LOST:
        dealer.call(method, playerId="max", **request)

    terminal.follow(1, 8)
    return terminal.first_dealer(terminal.restore_file("dealer.log"))


def without(line: Object, *names: str) -> Object:
    return {name: value for name, value in line.items() if name not in names}


def list_lost(terminal: Terminal, old: str = "$OLD") -> list[Object]:
    output = terminal.run(f'python3 "$TOOL" list "{old}" "$NEW"')
    return [without(json.loads(line), "by", "time") for line in output.splitlines()]


def list_after_change(terminal: Terminal, change: str) -> list[Object]:
    """Changes a copy of the old SQLite database, without its triggers and constraints."""
    copy = terminal.folder / f"{uuid4()}.db"
    with closing(sqlite3.connect(copy)) as db:
        db.execute("ATTACH ? AS old", (str(terminal.folder / "razz_old/razz.db"),))
        for table in ("staff_records", "wallet_records"):
            db.execute(f"CREATE TABLE {table} AS SELECT * FROM old.{table}")
        db.executescript(f"DETACH old; {change}")
    return list_lost(terminal, str(copy))


def send(terminal: Terminal, lines: list[Object], exit_code: int) -> None:
    terminal.restore_file("lost.jsonl").write_text("\n".join(map(json.dumps, lines)))
    terminal.run(terminal.steps[10], exit_code)


def half_a_seizure_is_never_listed_as_a_withdrawal(terminal: Terminal) -> None:
    for change, unknown, warning in [
        ("DELETE FROM staff_records", ["caseId", "reason"], "has no lost staff record"),
        ("DELETE FROM wallet_records", ["amount"], "has no lost withdrawal"),
        ("UPDATE wallet_records SET bytes = x'ff'", [], "is damaged"),
    ]:
        lines = list_after_change(terminal, f"{change} WHERE request_id = 'first'")

        assert lines == [without(line, *unknown) if line == FIRST_SEIZURE else line for line in LINES], lines
        assert warning in terminal.read("err"), terminal.read("err")


def seizure_keeps_its_place_after_a_clock_step(terminal: Terminal) -> None:
    for table in ("staff_records", "wallet_records"):
        lines = list_after_change(terminal, f"UPDATE {table} SET stored_at = 0")

        for in_order in ([*LINES[1:3], SECOND_SEIZURE, REINSTATEMENT], [DEPOSIT, SECOND_SEIZURE]):
            assert [line for line in lines if line in in_order] == in_order, lines


def each_line_keeps_the_case_of_its_record(terminal: Terminal) -> None:
    marked = "unnamed-" + sha256(b"freeze").hexdigest()[:16]

    # Only the suspension that opened an unnamed case is listed without an id, because it opens the same case again.
    for stored, expected in [("", ["shared case"] * 4), (marked, [None, marked, marked, marked])]:
        lines = list_after_change(terminal, f"UPDATE staff_records SET case_id = '{stored}' WHERE subject = 'max'")

        assert [line.get("caseId") for line in lines if line["call"] not in ("Deposit", "Withdraw")] == expected, lines


def no_deposit_is_suggested_for_a_seizure(terminal: Terminal) -> None:
    too_large = FIRST_SEIZURE | {"amount": STACK + 1}

    send(terminal, [*LINES[:2], too_large, REINSTATEMENT], exit_code=1)

    assert "ReinstatePlayer waits" in terminal.read("out")
    assert f"has only {STACK} chips" in terminal.read("err") and "Deposit" not in terminal.read("err")


def list_warns_that_the_victims_may_have_their_chips_back(terminal: Terminal) -> None:
    list_lost(terminal)

    assert LOST_HANDS in terminal.read("err"), terminal.read("err")


def refund_waits_for_a_seizure_that_was_not_booked(terminal: Terminal, dealer: Client) -> None:
    too_large = FIRST_SEIZURE | {"amount": STACK + 1}
    blocked = {"call": "Withdraw", "playerId": "max", "amount": 1, "requestId": "blocked"}
    refund = {"call": "Deposit", "playerId": "ann", "amount": SEIZED, "requestId": "refund"}
    payout = refund | {"call": "Withdraw", "amount": 1, "requestId": "payout"}

    for unbooked in ([too_large], [blocked, FIRST_SEIZURE]):
        send(terminal, [*LINES[:2], *unbooked, refund, payout], exit_code=1)

        assert balance(dealer, "ann") == 0
        assert "Deposit waits" in terminal.read("out") and "Withdraw waits" in terminal.read("out")
        assert LOST_HANDS in terminal.read("err").splitlines()[0], terminal.read("err")


def ambiguous_line_is_refused_before_anything_is_sent(terminal: Terminal, dealer: Client) -> None:
    deposit = json.dumps({"call": "Deposit", "playerId": "zoe", "amount": 5000, "requestId": "in"})

    for fields, reason in [
        ('"amount": 3.000', "3.000 must be a whole number"),
        ('"amount": "3.000"', '"3.000" must be a whole number'),
        ('"amount": 1,500', "1,500 must be a whole number"),
        ('"amount": NaN', "NaN must be a whole number"),
        ('"amount": 3000, "amount": 3', 'the field "amount" occurs twice'),
        ('"amount": 3, "player_id": "max"', 'the field "playerId" occurs twice'),
    ]:
        withdrawal = f'{{"call": "Withdraw", "playerId": "zoe", "requestId": "out", {fields}}}'
        terminal.restore_file("lost.jsonl").write_text(f"{deposit}\n{withdrawal}\n")

        terminal.run(terminal.steps[10], exit_code=2)

        error = terminal.read("err")
        assert "line 2 of" in error and reason in error, error
        assert balance(dealer, "zoe") == 0


def each_seizure_is_repeated_once(terminal: Terminal, dealer: Client) -> None:
    for _ in range(2):
        send(terminal, LINES, exit_code=0)

    transfers = dealer.call("WalletService/ListTransfers", playerId="max", allCurrencies=True)["transfers"]
    assert sorted(-int(one["amount"]) for one in transfers if one.get("seized")) == [BONUS, SEIZED]
    assert (balance(dealer, "max"), balance(dealer, "max", "play")) == (STACK - SEIZED - PAYOUT, 0)
    assert not terminal.follow(11)


def check(terminal: Terminal) -> None:
    dealer = lose_seizures(terminal)

    assert list_lost(terminal) == LINES, terminal.read("out")
    assert json.loads(block("SeizeChips")).keys() == FIRST_SEIZURE.keys()
    if not terminal.server:
        half_a_seizure_is_never_listed_as_a_withdrawal(terminal)
        seizure_keeps_its_place_after_a_clock_step(terminal)
        each_line_keeps_the_case_of_its_record(terminal)
    else:
        connections.check(terminal, dealer)
    no_deposit_is_suggested_for_a_seizure(terminal)
    list_warns_that_the_victims_may_have_their_chips_back(terminal)
    refund_waits_for_a_seizure_that_was_not_booked(terminal, dealer)
    ambiguous_line_is_refused_before_anything_is_sent(terminal, dealer)
    each_seizure_is_repeated_once(terminal, dealer)
    if not terminal.server:
        text_files.check(terminal)

    terminal.follow(12)
    terminal.run('razz-dealer reconcile --database "$NEW"')
    print(f"ok: on {'Postgres' if terminal.server else 'SQLite'}, each lost seizure is one line, and is repeated once")
