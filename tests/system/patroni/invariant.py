"""Checks that every card, turn and payment in any response, error or stream is in the final history.

After a failover, a retry repeats the lost action, and deals the same cards. So a fact also counts as undone if it was
shown before the time that the history gives it.
"""

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta

from callers import Cashier, Table
from client import Answer, Client
from programs import Json
from readers import READS

STEPS = ("GAME_EVENT_TYPE_HAND_STARTED", "GAME_EVENT_TYPE_ACTED", "GAME_EVENT_TYPE_CLOCK_RESTARTED")
# Allows for a dealer's clock being slightly ahead. A failover takes much longer.
CLOCK_TOLERANCE = timedelta(seconds=0.5)

Fact = tuple[object, ...]
# Each stored fact, and the time before which nobody can have seen it.
History = dict[Fact, datetime]


def card_facts(hand_id: str, holder: Json) -> list[Fact]:
    return [("card", hand_id, holder["playerId"], card) for card in holder["cards"] if card != "??"]


def event_facts(hand_id: str, event: Json) -> list[Fact]:
    fields = (event[name] for name in ("type", "time", "playerId", "action", "chips"))
    return [("event", hand_id, *fields), *card_facts(hand_id, event)]


def payment_fact(transfer: Json) -> Fact:
    return ("payment", *(transfer[name] for name in ("playerId", "seq", "amount", "time", "requestId")))


def balance_fact(player: str, wallet: Json) -> Fact:
    return ("balance", player, int(wallet["seq"]), wallet["balance"])


def find_shown_play(answer: Answer) -> Iterator[Fact]:
    hand = answer.body.get("table", answer.body).get("hand", {})
    hand_id = (hand or answer.request).get("handId", "")
    if hand:
        yield ("record", hand_id, hand["seq"], hand["recordHash"])
        for player in hand["players"]:
            yield from card_facts(hand_id, player)

    if "turn" in hand:
        yield ("turn", hand_id, hand["seq"], hand["turn"]["playerId"])
    if turn := answer.find_detail("razz.dealer.v1.Turn"):
        yield ("turn", hand_id, int(answer.metadata["seq"]), turn["playerId"])

    if events_hand_id := answer.body.get("eventsHandId", hand_id):
        for event in answer.body.get("events", []):
            yield from event_facts(events_hand_id, event)


def find_shown_payments(answer: Answer) -> Iterator[Fact]:
    body = answer.body
    yield from map(payment_fact, body.get("transfers", []))
    yield from (payment_fact(it["transfer"]) for it in (body, *body.get("entries", [])) if "transfer" in it)

    if "wallet" in body:
        yield balance_fact(body["wallet"]["playerId"], body["wallet"])
    if answer.reason == "WALLET_CHANGED":
        yield balance_fact(answer.request["playerId"], answer.metadata)


def find_stored_turns(hand: Json, events: list[Json]) -> Iterator[tuple[Fact, datetime]]:
    """Each step has a record of its own, after which it is the turn of the player who acts next."""
    steps = [event for event in events if event["type"] in STEPS]
    for seq, step in enumerate(steps, start=1):
        later_actions = (it for it in steps[seq:] if it["type"] == "GAME_EVENT_TYPE_ACTED")
        if turn := next(later_actions, hand.get("turn")):
            yield ("turn", hand["handId"], seq, turn["playerId"]), datetime.fromisoformat(step["time"])


def load_hand(platform: Client, auditor: Client, table: Table, hand_id: str) -> History:
    history: History = {}
    for player in table.players:
        view = platform.call("HistoryService/GetHandHistory", handId=hand_id, asPlayer=player)
        history.update(find_stored_turns(view["hand"], view["events"]))
        for event in view["events"]:
            time = datetime.fromisoformat(event["time"])
            history |= {fact: min(time, history.get(fact, time)) for fact in event_facts(hand_id, event)}

    began = min(history.values())
    records = auditor.list_all("AuditService/GetHandRecords", "records", handId=hand_id)
    return history | {("record", hand_id, it["seq"], it["recordHash"]): began for it in records}


def load_history(platform: Client, auditor: Client, tables: list[Table], cashier: Cashier) -> History:
    history: History = {}
    for table in tables:
        for hand_id in table.actions:
            history |= load_hand(platform, auditor, table, hand_id)

    for player in (cashier.id, *(player for table in tables for player in table.players)):
        for transfer in platform.list_all("WalletService/ListTransfers", "transfers", playerId=player):
            time = datetime.fromisoformat(transfer["time"])
            history |= {payment_fact(transfer): time, balance_fact(player, transfer): time}
    return history


def find_undone_facts(journal: list[Answer], history: History) -> Iterator[str]:
    sources = set()
    undone: dict[str, dict[Fact, datetime]] = defaultdict(dict)
    for answer in journal:
        source = answer.reason or answer.method
        for fact in (*find_shown_play(answer), *find_shown_payments(answer)):
            sources.add(source)
            if fact not in history or answer.time + CLOCK_TOLERANCE < history[fact]:
                undone[source].setdefault(fact, answer.time)

    for source, facts in undone.items():
        first, time = next(iter(facts.items()))
        yield f"{source} showed {first} at {time}, which was undone ({len(facts)} in all)"

    expected = {*READS, "HAND_CHANGED", "WALLET_CHANGED", "WatchService/WatchTable", "LogService/WatchLog"}
    yield from (f"{source} showed nothing to check" for source in expected - sources)
