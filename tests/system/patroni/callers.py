"""Players and a cashier who retry every command, and later compare what was acknowledged with what is stored."""

import time
from collections.abc import Iterator
from threading import Event
from uuid import uuid4

from client import Client, Stream
from programs import Json, wait_until

SECONDS_BETWEEN_COMMANDS = 0.25
SECONDS_TO_CATCH_UP = 30
CHIPS = 100_000


class Caller:
    def __init__(self, client: Client) -> None:
        self.client, self.id = client, str(uuid4())
        self.longest_wait = 0.0
        # When the latest acknowledged command was first sent.
        self.last_sent = 0.0

    def command(self, method: str, **request: object) -> Json:
        sent = time.monotonic()
        response = self.client.call(method, requestId=str(uuid4()), **request)
        self.last_sent, self.longest_wait = sent, max(self.longest_wait, time.monotonic() - sent)
        return response


class Table(Caller):
    def __init__(self, client: Client, seconds_to_act: int) -> None:
        super().__init__(client)
        self.players = (f"ann-{self.id}", f"bob-{self.id}")
        self.streams: list[Stream] = []
        self.hand: Json = {"handNumber": 0}
        # The acknowledged actions of each hand.
        self.actions: dict[str, list[tuple[str, str]]] = {}

        terms = {"stakes": {"smallBet": 20}, "rake": {"none": True}, "rules": {"preset": "RULES_PRESET_FULL_TILT"}}
        self.command("TableService/CreateTable", tableId=self.id, settings=terms | {"timeToAct": f"{seconds_to_act}s"})
        for player in self.players:
            self.command("WalletService/Deposit", playerId=player, amount=CHIPS)
            self.command("TableService/TakeSeat", tableId=self.id, playerId=player, buyIn=CHIPS)

    def deal(self) -> None:
        self.hand = self.command("DealerService/Deal", tableId=self.id, handNumber=self.hand["handNumber"] + 1)["hand"]
        self.actions[self.hand["handId"]] = []

    def finish_hand(self, delay: float = 0, waits_for_streams: bool = False) -> None:
        time.sleep(delay)
        while turn := self.hand.get("turn"):
            action = next(it["action"] for it in turn["legalActions"] if it["action"] != "ACTION_TYPE_FOLD")
            request = {"handId": self.hand["handId"], "playerId": turn["playerId"], "expectedSeq": self.hand["seq"]}
            self.hand = self.command("DealerService/Act", action=action, **request)["hand"]
            self.actions[self.hand["handId"]].append((turn["playerId"], action))

            time.sleep(SECONDS_BETWEEN_COMMANDS)
            if waits_for_streams:
                self.wait_for_streams()

    def wait_for_streams(self) -> None:
        def has_caught_up(stream: Stream) -> bool:
            shown = stream.latest["table"].get("hand")
            return bool(shown and shown["handId"] == self.hand["handId"] and shown["seq"] >= self.hand["seq"])

        wait_until("both players see an action", lambda: all(map(has_caught_up, self.streams)), SECONDS_TO_CATCH_UP)

    def run(self, stop: Event, waits_for_streams: bool) -> None:
        while not stop.is_set():
            self.deal()
            self.finish_hand(waits_for_streams=waits_for_streams)
        self.wait_for_streams()

    def find_problems(self, client: Client) -> Iterator[str]:
        for hand_id, acknowledged in self.actions.items():
            # This call fails if the whole hand is lost.
            events = client.call("HistoryService/GetHandHistory", handId=hand_id)["events"]
            actions = [it for it in events if it["type"] == "GAME_EVENT_TYPE_ACTED"]
            forced = [it for it in actions if it["timedOut"] or it["away"]]
            if forced:
                yield f"{forced[0]['playerId']} was timed out at {forced[0]['time']} (R40)"

            stored = [(it["playerId"], it["action"]) for it in actions if it not in forced]
            if stored != acknowledged:
                yield f"hand {hand_id} has the actions {stored}, but {acknowledged} were acknowledged"


class Cashier(Caller):
    def __init__(self, client: Client) -> None:
        super().__init__(client)
        self.transfers: list[Json] = []

    def run(self, stop: Event) -> None:
        while not stop.is_set():
            for method, amount in (("WalletService/Deposit", 100), ("WalletService/Withdraw", 30)):
                self.transfers.append(self.command(method, playerId=self.id, amount=amount)["transfer"])
                time.sleep(SECONDS_BETWEEN_COMMANDS)

    def find_problems(self, client: Client) -> Iterator[str]:
        stored = list(client.list_all("WalletService/ListTransfers", "transfers", playerId=self.id))
        yield from (f"an acknowledged payment is lost: {it}" for it in self.transfers if it not in stored)
        yield from (f"a stored payment was never acknowledged: {it}" for it in stored if it not in self.transfers)
