"""Compares the views with the lists, exports and reports of a running dealer."""

import csv
import io
from datetime import datetime, timedelta
from unittest import TestCase

assert_same_rows = TestCase().assertCountEqual
assert_equal = TestCase().assertEqual

STREETS = {"STREET_THIRD": 3, "STREET_FOURTH": 4, "STREET_FIFTH": 5, "STREET_SIXTH": 6, "STREET_SEVENTH": 7}
STATUSES = {"HAND_STATUS_SETTLED": "settled", "HAND_STATUS_VOIDED": "voided"}
# The types of events that have another name in the API than in the views.
RENAMED = {
    "ante_paid": "ante",
    "hand_shown": "show",
    "hand_settled": "settled",
    "hand_voided": "voided",
    "time_bank_used": "time_bank",
}


def instant(text):
    return text and datetime.fromisoformat(text)


def integers(message, *fields):
    return tuple(int(message[field]) for field in fields)


def caller_name(actor):
    is_named_caller = actor["type"] == "ACTOR_TYPE_CALLER" and actor["name"] and not actor["indirect"]
    return actor["name"] if is_named_caller else None


def transfer_row(transfer):
    kind = "seizure" if transfer["seized"] else transfer["type"].removeprefix("TRANSFER_TYPE_").lower()
    pays_room = kind in ("entry", "fee", "correction") and not transfer["payingPlayerId"]
    pays_guarantee = (kind, transfer["playerId"]) == ("guarantee", "house")
    is_debit = kind in ("withdrawal", "seizure", "buy_in") or transfer["paidPlayerId"] or pays_room or pays_guarantee
    sign = -1 if is_debit else 1
    return {
        "player_id": transfer["playerId"],
        "currency": transfer["currency"],
        "seq": transfer["seq"],
        "time": instant(transfer["time"]),
        "type": kind,
        "amount": sign * abs(int(transfer["amount"])),
        "balance": int(transfer["balance"]),
        "table_id": transfer["tableId"] or None,
        "seat": transfer["seat"] or None,
        "reference": transfer["reference"] or None,
        "request_id": transfer["requestId"],
        "caller_name": caller_name(transfer["actor"]),
    }


def compare_wallets(database, dealer, wallets):
    listed = [(wallet["playerId"], wallet["currency"], int(wallet["balance"])) for wallet in wallets]
    assert_same_rows(database.tuples("SELECT player_id, currency, in_wallet FROM balances"), listed)

    transfers = [
        transfer_row(transfer)
        for player, currency, _ in listed
        for transfer in dealer.list("WalletService/ListTransfers", "transfers", player_id=player, currency=currency)
    ]
    rows = database.rows(f"SELECT {', '.join(transfers[0])} FROM transfers")
    assert_same_rows([row | {"time": instant(row["time"])} for row in rows], transfers)


def hand_row(hand):
    start = instant(hand["startTime"])
    return {
        "hand_id": hand["handId"],
        "table_id": hand["tableId"],
        "hand_number": hand["handNumber"],
        "currency": hand["currency"],
        "start_time": start - timedelta(microseconds=start.microsecond % 1000),
        "end_time": instant(hand["endTime"]) if hand["status"] in STATUSES else None,
        "status": STATUSES.get(hand["status"], "open"),
        "void_reason": hand["voidReason"] or None,
    }


def up_card(deal, street):
    """A history adds down cards to their deal once they are public. The views have them only in the row `show`."""
    is_face_down = street == 7 and deal["seat"]
    return "" if is_face_down else deal["cards"][-1]


def events_in_history(history):
    """Yields a spectator's events in the form of `event_in_view`."""
    street = 3
    choice_to_show = None
    for event in history["events"]:
        kind = event["type"].removeprefix("GAME_EVENT_TYPE_").lower()
        street = STREETS.get(event["street"], street)
        cards = up_card(event, street) if kind == "cards_dealt" else " ".join(event["cards"])
        if kind in ("hand_started", "street_dealt", "deck_cut") or (kind == "cards_dealt" and not cards):
            continue
        # The API has one event for the choice to show and one for the cards. The views have one row for both.
        if event["action"] == "ACTION_TYPE_SHOW":
            choice_to_show = event
            continue

        if kind == "acted":
            kind = event["action"].removeprefix("ACTION_TYPE_").lower()
        elif kind == "cards_dealt":
            kind = "card" if event["seat"] else "common_card"
        action = choice_to_show or event
        choice_to_show = None
        yield (
            (instant(event["time"]), street, RENAMED.get(kind, kind)),
            (event["seat"], event["playerId"], cards),
            (0 if kind == "hand_settled" else int(event["chips"]), int(event["totalBet"]), event["allIn"]),
            (action["timedOut"], action["away"]),
        )


def event_in_view(row):
    return (
        (instant(row["time"]), row["street"], row["type"]),
        (row["seat"] or 0, row["player_id"] or "", row["cards"] or ""),
        (row["chips"] or 0, row["total_bet"] or 0, row["all_in"] or False),
        (row["timed_out"], row["away"]),
    )


def compare_events(rows, history):
    def select(kind, *columns):
        return [tuple(row[column] for column in columns) for row in rows if row["type"] == kind]

    hand = history["hand"]
    events = [event_in_view(row) for row in rows if row["type"] not in ("dealt_in", "pot", "cut")]
    assert_equal(events, list(events_in_history(history)))

    raises = [event for event in history["events"] if event["action"] == "ACTION_TYPE_RAISE"]
    assert_equal(select("raise", "caller_name"), [(caller_name(event["actor"]),) for event in raises])

    players = [(player["seat"], player["playerId"], int(player["startingStack"])) for player in hand["players"]]
    assert_equal(select("dealt_in", "seat", "player_id", "chips"), players)
    assert_equal(len(select("cut")), sum(len(event["cutActors"]) for event in history["events"]))

    if hand["status"] == "HAND_STATUS_SETTLED":
        pots = list(enumerate(hand["pots"]))
        shares = [(number, *integers(winner, "seat", "amount")) for number, pot in pots for winner in pot["winners"]]
        assert_same_rows(select("pot", "pot", "chips"), [(number, int(pot["amount"])) for number, pot in pots])
        assert_same_rows(select("pot_won", "pot", "seat", "chips"), shares)


def compare_hands(database, dealer):
    ended = dealer.list("HistoryService/ListHands", "hands", filter={"all_currencies": True})
    histories = [dealer.call("HistoryService/GetHandHistory", hand_id=hand["handId"]) for hand in ended]
    hands = {history["hand"]["handId"]: history["hand"] for history in histories}
    for table in dealer.list("TableService/ListTables", "tables", all_currencies=True):
        if latest := dealer.call("TableService/GetTable", table_id=table["tableId"])["table"].get("hand"):
            hands[latest["handId"]] = latest

    rows = database.rows("SELECT * FROM hands")
    rows = [row | {"start_time": instant(row["start_time"]), "end_time": instant(row["end_time"])} for row in rows]
    assert_same_rows(rows, [hand_row(hand) for hand in hands.values()])

    events = database.rows("SELECT * FROM hand_events ORDER BY event_number")
    for history in histories:
        if history["hand"]["status"] in STATUSES:
            compare_events([row for row in events if row["hand_id"] == history["hand"]["handId"]], history)


def compare_export(database, dealer):
    columns = ("hand_id", "table_id", "hand_number", "currency", "seat", "player_id", "paid_in", "won", "rake", "net")
    export = csv.DictReader(io.StringIO(dealer.command("export", "--format=csv", "--all-currencies", "--out=-")))
    settled = [tuple(row[column] for column in columns) for row in export if row["status"] == "settled"]

    assert settled, "the export is empty"
    rows = database.tuples(f"SELECT {', '.join(columns)} FROM hand_results")
    assert_same_rows([tuple(map(str, row)) for row in rows], settled)


def compare_reports(database, dealer, currencies):
    results, rake, books = [], [], []
    for currency in currencies:
        for row in dealer.list("ReportService/ListResults", "results", currency=currency):
            if row["handCount"] != "0":
                results.append((currency, row["playerId"], *integers(row, "handCount", "rake", "result")))
        for row in dealer.list("ReportService/GetRakeReport", "rows", currency=currency, group_by="RAKE_GROUPING_DAY"):
            rake.append((currency, row["day"], *integers(row, "handCount", "rake")))
        row = dealer.call("ReportService/GetBooks", currency=currency)
        total = sum(integers(row, "inWallets", "atSeats", "inHouseWallet", "inPrizePool"))
        books.append((currency, int(row["atSeats"]), total))

    query = "SELECT currency, player_id, count(*), sum(rake) AS rake, sum(net) FROM hand_results GROUP BY 1, 2"
    assert_same_rows(database.tuples(query), results)
    query = "SELECT currency, end_time::date, count(DISTINCT hand_id), sum(rake) FROM hand_results GROUP BY 1, 2"
    assert_same_rows(database.tuples(query), rake)
    query = "SELECT currency, sum(at_seats) AS at_seats, sum(total) FROM balances GROUP BY 1"
    assert_same_rows(database.tuples(query), books)


def compare_past_balances(database, dealer):
    """Compares with statements that end at each player's last change and a microsecond later."""
    balances = database.tuples("""
        WITH changes AS (SELECT * FROM balance_changes WHERE player_id NOT IN ('house', 'prize pool')),
            last AS (SELECT player_id, currency, max(time) AS time FROM changes GROUP BY 1, 2)
        SELECT player_id, currency, until, sum(in_wallet) AS in_wallet, sum(at_seats) AS at_seats
        FROM last JOIN changes USING (player_id, currency),
            unnest(ARRAY[last.time, last.time + interval '1 microsecond']) AS until
        WHERE changes.time < until GROUP BY 1, 2, 3""")

    assert balances, "no balance has changed"
    for player, currency, until, *chips in balances:
        statement = dealer.call("ReportService/GetStatement", player_id=player, currency=currency, end_time=until)
        closing = integers(statement["total"]["closing"], "inWallets", "atSeats")
        assert_equal(tuple(chips), closing, f"{player} {currency} at {until}")

    query = "SELECT player_id, currency, sum(in_wallet) AS in_wallet, sum(at_seats) FROM {} GROUP BY 1, 2"
    assert_same_rows(database.tuples(query.format("balance_changes")), database.tuples(query.format("balances")))


def compare_all(database, dealer):
    dealer.wait_for_reports()
    wallets = dealer.list("WalletService/ListWallets", "wallets", all_currencies=True)

    compare_wallets(database, dealer, wallets)
    compare_hands(database, dealer)
    compare_export(database, dealer)
    compare_reports(database, dealer, {wallet["currency"] for wallet in wallets})
    compare_past_balances(database, dealer)
