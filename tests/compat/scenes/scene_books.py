"""The part of the scene that an accountant reads: a seizure, payments, statements, balances and a period's books."""

import time
from datetime import UTC, datetime, timedelta

from scenes.scene_log import ZONE
from scenes.scene_staff import STAFF

CURRENCY = "books"
# The books are provisional for five minutes after the end of their period.
FINAL_AFTER = timedelta(minutes=5, seconds=1)
# The probes that ask for the books of the scene's period.
PROBES = ("books", "balances", "office")


def raked_hand(scene, table_id, number):
    hand = scene.play_out(scene.act(scene.act(scene.deal(table_id, number), "COMPLETE"), "RAISE"))
    assert int(hand["rake"]) > 0


def open_period(scene):
    """Returns the start of a period that opens with chips in all four places, and has each kind of movement."""
    with scene.unrepeated():
        table_id = scene.table("Books", ["ann", "bob", "pat"], currency=CURRENCY)
        raked_hand(scene, table_id, 1)
        scene.write("CollectRake", table_id=table_id)
        raked_hand(scene, table_id, 2)

        # SQLite stores milliseconds, and the hand must not share one with the deposit.
        time.sleep(0.01)
        first = scene.write("Deposit", player_id="pat", currency=CURRENCY, amount=300)["transfer"]
        scene.write("CollectRake", table_id=table_id)
        scene.write("Withdraw", player_id="house", currency=CURRENCY, amount=1)
        scene.write("AddChips", table_id=table_id, player_id="ann", amount=100)
        raked_hand(scene, table_id, 3)
        scene.write("LeaveSeat", table_id=table_id, player_id="pat")

    wallet = {"player_id": "ann", "currency": CURRENCY}
    scene.write("PayFromHouse", **wallet, amount=2, type="TRANSFER_TYPE_BONUS")
    scene.write("PayFromHouse", **wallet, amount=1, type="TRANSFER_TYPE_REFUND", reference="A misdeal")
    scene.calls.append(["ListTransfers", wallet])
    return datetime.fromisoformat(first["time"])


def seizures(scene):
    """Staff seize chips from pat's frozen wallet. An ordinary withdrawal has the same reference."""
    wallet = {"player_id": "pat", "currency": CURRENCY}
    case = {"player_id": "pat", "case_id": "fraud-17", "reason": "Collusion"}
    seizure = wallet | case

    scene.write("Withdraw", **wallet, amount=40, reference="seizure")
    scene.write("SuspendPlayer", **case, block_withdrawals=True)
    seized = scene.write("SeizeChips", **seizure, amount=700)
    scene.calls += [["ListTransfers", wallet], ["ListStaffRecords", {"subject": "pat"}]]

    rest = int(seized["wallet"]["balance"])
    retry = seizure | {"amount": 700, "request_id": seized["record"]["request_id"]}
    calls = [
        (STAFF, "Withdraw", wallet | {"amount": 1}),
        (STAFF | {"roles": ["operator"]}, "SeizeChips", seizure | {"amount": 1}),
        (STAFF | {"roles": ["cashier"]}, "SeizeChips", seizure | {"amount": 1}),
        (STAFF, "SeizeChips", seizure | {"amount": 1, "case_id": "unknown"}),
        (STAFF, "SeizeChips", retry),
        (STAFF, "SeizeChips", retry | {"amount": 1}),
        (STAFF, "SeizeChips", seizure | {"amount": rest + 1}),
        # This succeeds only if no call above has taken chips.
        (STAFF, "SeizeChips", seizure | {"amount": rest}),
        (STAFF, "ReinstatePlayer", case),
        (STAFF, "SeizeChips", seizure | {"amount": 1}),
    ]
    return [[claims, method, {"request_id": f"try-{at}"} | body] for at, (claims, method, body) in enumerate(calls)]


def payments(scene):
    scene.calls += [["ListPayments", {"currency": CURRENCY}], ["ListPayments", {"all_currencies": True}]]
    for is_oldest_first in (False, True):
        scene.note_token("ListPayments", "page_token", currency=CURRENCY, oldest_first=is_oldest_first, page_size=2)


def books(start, end):
    """Each list of days has an end, or it would grow with the date of the test."""
    until_end = {"end_time": end.isoformat()}
    period = until_end | {"start_time": start.isoformat()}
    days = until_end | {"start_time": (start - timedelta(days=2)).isoformat(), "by_day": True, "time_zone": ZONE}

    calls = [["ListPayments", period | {"currency": CURRENCY}]]
    for times in (period, days, {"end_time": start.isoformat()}):
        request = times | {"currency": CURRENCY}
        calls.append(["GetPeriodBooks", request])
        calls += [["GetStatement", request | {"player_id": name}] for name in ("ann", "pat")]

    # These have open and voided hands, and a tournament. The overdue hands count only in a period without an end.
    for currency in ("", "play", "cup", "restored"):
        request = until_end | {"currency": currency}
        calls += [["GetPeriodBooks", request], ["GetStatement", request | {"player_id": "ann"}]]
    return [*calls, ["GetPeriodBooks", {}], ["GetStatement", {"player_id": "kim"}]]


def balances(scene, start, end):
    """The balances at both ends of the period, in one page and in two. The second continues from a released token."""
    calls = []
    for at in (start, end):
        request = {"time": at.isoformat(), "currency": CURRENCY}
        first_page = request | {"page_size": 2}
        token = scene.client.call("ListBalances", **first_page)["next_page_token"]
        assert token, "ListBalances gave no token"
        calls += [request, first_page, first_page | {"page_token": token}]

    # A token is refused with another time.
    scene.tokens.append(["ListBalances", calls[-1] | {"time": start.isoformat()}])

    # These have open and voided hands, and a tournament.
    calls += [{"time": end.isoformat(), "currency": currency} for currency in ("", "play", "cup", "restored")]
    before_first_transfer = {"time": (start - timedelta(days=2)).isoformat()}
    return [["ListBalances", request] for request in [*calls, before_first_transfer]]


def commands(start, end):
    options = f"--connect {{service}} --currency {CURRENCY}"
    period = f"--from {start.isoformat()} --until {end.isoformat()} --time-zone {ZONE}"
    for command in ("report books", "report books --by day", "report statement pat", "payments"):
        for keep, form in (("object", "--json"), ("text", "--csv")):
            yield [keep, f"{command} {options} {period} {form}"]

    for selection in (f"--at {start.isoformat()}", f"--at {end.isoformat()}", f"--at {end.isoformat()} --limit 2"):
        for keep, form in (("object", "--json"), ("text", "--csv")):
            yield [keep, f"report balances {options} {selection} --time-zone {ZONE} {form}"]

    for case in ("fraud-17", "unknown"):
        yield ["code", f"seize pat 1 --case-id {case} --reason test {options}"]


def wait_until_final(end):
    """Later versions are asked when the period is final, so the release must be too."""
    time.sleep(max(0, (end + FINAL_AFTER - datetime.now(UTC)).total_seconds()))
