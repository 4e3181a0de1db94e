"""Calls that change nothing, but could show a commit for which its own caller is still waiting."""

from collections.abc import Callable
from itertools import cycle
from threading import Event

from callers import Cashier, Table
from client import Client
from programs import Json

SECONDS_BETWEEN_READS = 0.5
# No hand or wallet gets this far, so the command is rejected with the current turn or balance.
MISTIMED = {"expectedSeq": 1_000_000, "requestId": "mistimed"}

READS: dict[str, Callable[[Table, Cashier], Json]] = {
    "TableService/GetTable": lambda table, _: {"tableId": table.id, "asPlayer": table.players[0]},
    "DealerService/GetHand": lambda table, _: {"handId": table.hand["handId"], "asPlayer": table.players[1]},
    "HistoryService/GetHandHistory": lambda table, _: {"handId": table.hand["handId"]},
    "DealerService/Act": lambda table, _: (
        {"handId": table.hand["handId"], "playerId": table.players[0], "action": "ACTION_TYPE_FOLD"} | MISTIMED
    ),
    "WalletService/GetWallet": lambda _, cashier: {"playerId": cashier.id},
    "WalletService/ListTransfers": lambda _, cashier: {"playerId": cashier.id, "pageSize": 2},
    "WalletService/Withdraw": lambda _, cashier: {"playerId": cashier.id, "amount": 1} | MISTIMED,
}


def keep_reading(client: Client, method: str, tables: list[Table], cashier: Cashier, stop: Event) -> None:
    rotation = cycle(tables)
    while not stop.wait(SECONDS_BETWEEN_READS):
        answer = client.call_once(method, READS[method](next(rotation), cashier))
        assert answer.body.get("code") not in ("internal", "data_loss"), answer
