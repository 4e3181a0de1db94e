"""The base of tests that make single attempts with a library, through relays to one sandbox.

With CALLS_NODE, which is the path of `calls_node.mjs`, they test the TypeScript library instead.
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
RELEASE_0_9_0 = razz.GetServerInfoResponse(version="0.9.0")

# Makes one attempt of a call, and returns "ok" or its error.
Call = Callable[..., str]


def postgres(room_id: str) -> razz.GetServerInfoResponse:
    return razz.GetServerInfoResponse(room_id=room_id, database_type=razz.DATABASE_TYPE_POSTGRES)


def give_up(error: razz.RazzError) -> None:
    raise error


def camel_case(name: str) -> str:
    return re.sub("_(.)", lambda match: match[1].upper(), name)


def deposit(call: Call) -> str:
    return call("deposit", player_id="ann", amount=5, request_id="payment-17")


def read_table(call: Call) -> str:
    return call("get_table", table_id=TABLE)


class RelayedTest(unittest.TestCase):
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


class AsyncRelayedTest(RelayedTest):
    def create_client(self, addresses: list[str]) -> Any:
        return Blocking(razz.AsyncClient(addresses, on_retry=give_up, timeout=PATIENCE_SECONDS))
