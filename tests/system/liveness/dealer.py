"""Runs a dealer, and calls it with JSON over HTTP."""

import json
import re
import uuid
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from programs import PATIENCE, Failed, start_program, wait_until
from serving import SERVING, wait_for_text

Json = dict[str, Any]
PLAYERS = ("ann", "bob")
PASSIVE_ACTIONS = ("BRING_IN", "CHECK", "CALL", "SHOW")


def new_id() -> str:
    return str(uuid.uuid4())


@contextmanager
def expecting_network_errors() -> Iterator[None]:
    try:
        yield
    except (OSError, HTTPException) as error:
        raise Failed(repr(error)) from error


def shorten(error: str) -> str:
    """Leaves out the details of an error in JSON, which repeat its message."""
    return error.partition(',"details"')[0][:300]


class Refused(Failed):
    """A dealer has answered with an error."""

    def __init__(self, status: int, body: str) -> None:
        super().__init__(f"{status} {shorten(body)}")
        self.body = body


def receive(connection: HTTPConnection) -> Json:
    with closing(connection), expecting_network_errors():
        response = connection.getresponse()
        text = response.read().decode()

    if response.status != 200:
        raise Refused(response.status, text)
    return dict(json.loads(text))


def find_holds(log: Path) -> list[str]:
    """Returns the lines in which a dealer says that it is held."""
    return re.findall(r".*(?:\bheld address=|the room is held).*", log.read_text(errors="replace"))


class Client:
    def __init__(self, host: str, port: int, token: str) -> None:
        self.host, self.port, self.token = host, port, token

    def connect(self) -> HTTPConnection:
        return HTTPConnection(self.host, self.port, timeout=PATIENCE)

    def probe(self, path: str) -> int:
        with closing(self.connect()) as connection, expecting_network_errors():
            connection.request("GET", path)
            return connection.getresponse().status

    def is_ready(self) -> bool:
        return self.probe("/readyz") == 200

    def send(self, method: str, request: Json | bytes) -> HTTPConnection:
        """Starts a call of a method such as `Wallet/Deposit`."""
        path = "/razz.dealer.v1." + method.replace("/", "Service/")
        body = request if isinstance(request, bytes) else json.dumps(request).encode()
        headers = {"Content-Type": "application/json", "Authorization": f"Bearer {self.token}"}

        connection = self.connect()
        with expecting_network_errors():
            connection.request("POST", path, body, headers)
        return connection

    def call(self, method: str, **request: object) -> Json:
        return receive(self.send(method, request))

    def call_together(self, calls: Iterable[tuple[str, Json | bytes]]) -> None:
        """Starts all these calls at once, and ignores their results."""
        for connection in [self.send(*call) for call in calls]:
            with suppress(Failed):
                receive(connection)

    def command(self, method: str, **request: object) -> Json:
        return self.call(method, requestId=new_id(), **request)

    def get_hand(self, table: str) -> Json:
        return dict(self.call("Table/GetTable", tableId=table)["table"].get("hand", {}))

    def create_table(self, **settings: object) -> str:
        """Creates a table with two players, and returns its ID."""
        table = new_id()
        settings |= {"rules": {"preset": "RULES_PRESET_FULL_TILT"}, "stakes": {"smallBet": 20}, "rake": {"none": True}}
        self.command("Table/CreateTable", tableId=table, settings=settings)

        for player in PLAYERS:
            self.command("Wallet/Deposit", playerId=player, amount=5000)
            self.command("Table/TakeSeat", tableId=table, playerId=player, buyIn=5000)
        return table

    def advance(self, table: str, hand: Json, wishes: Iterable[str] = PASSIVE_ACTIONS) -> Json:
        """Takes the first of these actions that is legal, or deals if the hand is over. Returns the new state."""
        if not (turn := hand.get("turn")):
            return dict(self.command("Dealer/Deal", tableId=table, handNumber=hand.get("handNumber", 0) + 1)["hand"])

        legal = [choice["action"] for choice in turn["legalActions"]]
        action = next(action for wish in wishes if (action := f"ACTION_TYPE_{wish}") in legal)
        request = {"handId": hand["handId"], "playerId": turn["playerId"], "expectedSeq": hand["seq"], "action": action}
        return dict(self.command("Dealer/Act", **request)["hand"])


class Dealer(Client):
    def __init__(self, stack: ExitStack, login: str, log: Path, token: str, command: list[str]) -> None:
        self.login = login
        self.process = start_program(stack, log, *command, "--listen", "127.0.0.1:0")

        host, port = wait_for_text(log, SERVING, self.process, PATIENCE)[1].split(":")
        super().__init__(host, int(port), token)
        wait_until(f"{login} is ready", self.is_ready)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()


def deposit(player: str, amount: int = 1, request_id: str = "") -> tuple[str, Json]:
    """Returns the method and the request of a deposit."""
    return "Wallet/Deposit", {"requestId": request_id or new_id(), "playerId": player, "amount": amount}


def fill_pool(dealer: Dealer, payments: int) -> None:
    """Makes this many payments at once. faults.sql makes each hold its connection for a second."""
    dealer.call_together(deposit(f"slow-{dealer.login}-{number}") for number in range(payments))
