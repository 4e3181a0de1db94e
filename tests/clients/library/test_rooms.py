"""A client with several addresses stays in the room of its first dealer.

With CALLS_NODE, which is the path of `calls_node.mjs`, the cases test the TypeScript library instead.
"""

import json
import os
import re
import subprocess
import unittest
from collections.abc import Callable
from contextlib import closing
from typing import Any

import razz.dealer.v1 as razz
from blocking import Blocking
from relay import Relay
from stage import PATIENCE_SECONDS

# A call without a table goes to the first of two sorted addresses, and one for this table to the second.
TABLE = "0198c0de-0000-7000-8000-000000000001"
OTHER_ROOM = "serves another room"
RELEASE_0_9_0 = razz.GetServerInfoResponse(version="0.9.0")

# Makes one attempt of a call, and returns "ok" or its error.
Call = Callable[..., str]


def postgres(room_id: str) -> razz.GetServerInfoResponse:
    return razz.GetServerInfoResponse(room_id=room_id, database_type=razz.DATABASE_TYPE_POSTGRES)


def sqlite(room_id: str) -> razz.GetServerInfoResponse:
    return razz.GetServerInfoResponse(room_id=room_id, database_type=razz.DATABASE_TYPE_SQLITE)


def give_up(error: razz.RazzError) -> None:
    raise error


def camel_case(name: str) -> str:
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def deposit(call: Call) -> str:
    return call("deposit", player_id="ann", amount=5, request_id="payment-17")


def read_table(call: Call) -> str:
    return call("get_table", table_id=TABLE)


class Rooms(unittest.TestCase):
    def create_client(self, addresses: list[str]) -> Any:
        return razz.Client(addresses, on_retry=give_up, timeout=PATIENCE_SECONDS)

    def connect(self, *addresses: str) -> Call:
        if program := os.environ.get("CALLS_NODE"):
            return self.connect_node(program, ",".join(addresses))
        client = self.enterContext(closing(self.create_client(list(addresses))))

        def call(method: str, **fields: object) -> str:
            try:
                result = getattr(client, method)(**fields)
                if method.startswith("watch"):
                    with result as stream:
                        next(stream)
            except razz.RazzError as error:
                return str(error)
            return "ok"

        return call

    def connect_node(self, program: str, addresses: str) -> Call:
        command = "node", program, addresses
        node = self.enterContext(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        self.addCleanup(node.kill)

        def call(method: str, **fields: object) -> str:
            assert node.stdin and node.stdout
            request = {camel_case(name): value for name, value in fields.items()}
            print(json.dumps([camel_case(method), request]), file=node.stdin, flush=True)
            return node.stdout.readline().strip()

        return call

    def start_relays(self, *infos: razz.GetServerInfoResponse) -> list[Relay]:
        """Returns a relay for each answer, in the order of their addresses. All lead to one sandbox with `TABLE`."""
        sandbox = self.enterContext(razz.Sandbox())
        rules = razz.HouseRules(preset=razz.RULES_PRESET_FULL_TILT)
        settings = razz.TableSettings(stakes=razz.Stakes(small_bet=20), rake=razz.Rake(none=True), rules=rules)
        sandbox.client.create_table(table_id=TABLE, settings=settings)

        relays = [self.enterContext(closing(Relay(sandbox.address, RELEASE_0_9_0))) for _ in infos]
        relays.sort(key=lambda relay: relay.address)
        for relay, info in zip(relays, infos, strict=True):
            relay.info = info
        return relays

    def test_a_retried_deposit_is_not_booked_in_a_second_sqlite_database(self) -> None:
        first, second = sorted((self.enterContext(razz.Sandbox()) for _ in range(2)), key=lambda it: it.address)
        call = self.connect(first.address, second.address)
        self.assertEqual(deposit(call), "ok")
        first.close()

        # The first retry finds that its dealer is down, so the second one goes to the other dealer.
        retries = [deposit(call), deposit(call)]

        self.assertEqual(list(second.client.each.list_wallets()), [])
        self.assertIn(f"{second.address} {OTHER_ROOM}", retries[1])

    def test_a_dealer_of_another_room_gets_no_call_or_stream(self) -> None:
        pairs = [
            (postgres("one"), postgres("two")),
            (postgres(""), sqlite("")),
            (sqlite("one"), sqlite("one")),
            (sqlite(""), RELEASE_0_9_0),
            (RELEASE_0_9_0, sqlite("")),
        ]
        first, second = self.start_relays(*pairs[0])
        for first.info, second.info in pairs:
            for method in ("get_table", "watch_table"):
                call = self.connect(first.address, second.address)
                second.calls.clear()

                results = [deposit(call), call(method, table_id=TABLE), call(method, table_id=TABLE)]

                self.assertRegex(" | ".join(results), rf"^ok \| .*{OTHER_ROOM}.* \| ok$", (first.info, second.info))
                self.assertEqual(second.calls, ["GetServerInfo"])

    def test_a_dealer_that_names_the_same_room_or_none_is_used(self) -> None:
        infos = [postgres("one"), postgres(""), RELEASE_0_9_0]
        first, second = self.start_relays(*infos[:2])
        for first.info, second.info in [(one, other) for one in infos for other in infos]:
            call = self.connect(first.address, second.address)
            second.calls.clear()

            results = [deposit(call), read_table(call)]

            self.assertEqual((results, second.calls), (["ok", "ok"], ["GetServerInfo", "GetTable"]))

    def test_a_dealer_is_asked_for_its_room_only_once(self) -> None:
        first, second = self.start_relays(postgres("one"), RELEASE_0_9_0)
        call = self.connect(first.address, second.address)

        for _ in range(2):
            deposit(call)
            read_table(call)

        self.assertEqual(first.calls, ["GetServerInfo", "Deposit", "Deposit"])
        self.assertEqual(second.calls, ["GetServerInfo", "GetTable", "GetTable"])

    def test_a_room_that_was_empty_is_learned_later(self) -> None:
        first, second = self.start_relays(postgres(""), postgres("two"))
        call = self.connect(first.address, second.address)
        deposit(call)
        first.info = postgres("one")

        deposit(call)

        self.assertIn(OTHER_ROOM, read_table(call))

    def test_a_single_address_may_lead_to_a_new_room(self) -> None:
        (relay,) = self.start_relays(sqlite("one"))
        call = self.connect(relay.address)
        deposit(call)
        relay.info = sqlite("two")

        result = deposit(call)

        self.assertEqual((result, relay.calls), ("ok", ["Deposit", "Deposit"]))


class AsyncRooms(Rooms):
    def create_client(self, addresses: list[str]) -> Any:
        return Blocking(razz.AsyncClient(addresses, on_retry=give_up, timeout=PATIENCE_SECONDS))


if __name__ == "__main__":
    unittest.main()
