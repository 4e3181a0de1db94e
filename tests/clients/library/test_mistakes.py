"""Wrong connections and wrong arguments, with the servers of `endpoints.py`. `mistakes.ts` does this for TypeScript."""

import argparse
import copy
import json
import os
import pickle
import traceback
import unittest
from collections.abc import Callable
from datetime import timedelta
from fractions import Fraction
from pathlib import Path
from typing import Any, NoReturn
from urllib.parse import urlparse
from uuid import uuid4

import grpc
import razz.dealer.v1 as razz
from blocking import Blocking
from grpc import StatusCode
from razz.dealer.v1.client import directing
from stage import PATIENCE_SECONDS, eventually

FOLDER = Path(os.environ["ENDPOINTS"])
ADDRESSES: dict[str, str] = json.loads((FOLDER / "addresses.json").read_text())
TOKEN = razz.read_text(FOLDER / "shop.token").strip()
TABLE = str(uuid4())

ADD_HTTPS = "If the dealer uses TLS, begin the address with https://.*may be restarting"
ADD_CA = r"not trusted.*tls=grpc\.ssl_channel_credentials\(razz\.read_pem"
ADD_CERTIFICATE = r"If the dealer requires a client certificate.*ssl_channel_credentials\(ca, key, certificate\)"
WRONG_PORT = "--listen port, not its console or metrics port"
# The scheme, the server, the files for `ssl_channel_credentials`, and the remedy.
CONNECTIONS = [
    ("http", "tls", "", ADD_HTTPS),
    ("https", "plain", "", "begin the address with http://"),
    ("https", "tls", "", ADD_CA),
    ("https", "tls", "other-ca.pem", ADD_CA),
    ("https", "renamed", "ca.pem", "for another host name"),
    ("https", "expired", "ca.pem", "certificate has expired"),
    ("https", "mutual", "ca.pem", ADD_CERTIFICATE),
    ("https", "mutual", "ca.pem stranger.key stranger.pem", ADD_CERTIFICATE),
    ("https", "mutual", "ca.pem stranger.key client.pem", "the key matches the certificate"),
    ("http", "unused", "", "the dealer is running"),
    ("https", "unused", "", "the dealer is running"),
    ("http", "console", "", WRONG_PORT),
    ("https", "tls_console", "ca.pem", WRONG_PORT),
    ("http", "metrics", "", WRONG_PORT),
    ("http", "web", "", WRONG_PORT),
]


def credentials(files: str) -> grpc.ChannelCredentials | None:
    return grpc.ssl_channel_credentials(*(razz.read_pem(FOLDER / name) for name in files.split())) if files else None


def rethrow(error: razz.RazzError) -> NoReturn:
    raise error


class Mistakes(unittest.TestCase):
    def create(self, *arguments: Any, **options: Any) -> Any:
        return razz.Client(*arguments, **options)

    def sandbox(self, *arguments: Any, **options: Any) -> Any:
        return razz.Sandbox(*arguments, **options)

    def client(self, address: object = ADDRESSES["plain"], *arguments: object, **options: Any) -> Any:
        client = self.create(address, *arguments, **({"timeout": PATIENCE_SECONDS, "on_retry": rethrow} | options))
        self.addCleanup(client.close)
        return client

    def failure(self, call: Callable[[], object]) -> razz.RazzError:
        with self.assertRaises(razz.RazzError) as caught:
            call()
        return caught.exception

    def test_connection_errors_name_the_remedy(self) -> None:
        for scheme, server, files, remedy in CONNECTIONS:
            client = self.client(f"{scheme}://{ADDRESSES[server]}", tls=credentials(files), token=TOKEN)
            for call in (client.get_server_info, client.watch_log().__next__):
                with self.subTest(scheme=scheme, server=server, files=files):
                    error = self.failure(call)
                    cause = error.__cause__
                    self.assertRegex(error.message, remedy)
                    assert isinstance(cause, grpc.RpcError)
                    self.assertEqual((error.code, error.reason), (cause.code(), None))
                    self.assertTrue(error.message.endswith(f". Cause: {cause.details()}"))
                    self.assertNotIn(TOKEN, "".join(traceback.format_exception(error)))

    def test_oversized_headers_name_the_limit(self) -> None:
        client = self.client(headers={"baggage": "a" * 8192})

        self.assertIn("under 8 KiB", self.failure(client.get_server_info).message)

    def test_the_remedies_work(self) -> None:
        for server, files in (("tls", "ca.pem"), ("mutual", "ca.pem client.key client.pem")):
            self.client(f"https://{ADDRESSES[server]}", tls=credentials(files)).get_server_info()

    def test_a_silent_server_is_not_blamed_on_tls(self) -> None:
        client = self.client(ADDRESSES["silent"], timeout=0.1, silence=0.1)
        for call in (client.get_server_info, client.watch_log().__next__):
            self.assertRegex(self.failure(call).message, "^no dealer has responded yet")

    def test_a_late_last_attempt_keeps_the_remedy(self) -> None:
        client = self.client(ADDRESSES["tls"])
        self.failure(client.get_server_info)
        error = self.failure(lambda: client.get_server_info(timeout=1e-9))
        self.assertRegex(error.message, ADD_HTTPS)

    def test_a_dealer_that_stops_is_not_blamed_on_tls(self) -> None:
        errors: list[razz.RazzError] = []
        with razz.Sandbox() as sandbox:
            client = self.client(sandbox.address)
            stream = client.watch_log()
            next(stream)
        errors.append(self.failure(lambda: list(stream)))

        def is_refused() -> bool:
            errors.append(self.failure(client.get_server_info))
            return "the dealer is running" in errors[-1].message

        eventually("a refused connection", is_refused)
        self.assertNotIn("TLS", repr(errors))

    def test_async_callback_of_a_blocking_client_warns(self) -> None:
        async def report(*_: object) -> None:
            pass

        with self.assertWarnsRegex(RuntimeWarning, "on_retry will never run: .*needs AsyncClient"):
            razz.Client(ADDRESSES["plain"], on_retry=report).close()

    def test_wrong_arguments_say_what_is_right(self) -> None:
        async def fetch() -> str:
            return TOKEN

        def call(address: object = ADDRESSES["plain"], **options: Any) -> None:
            self.client(address, **options).get_server_info()

        def cut(**options: Any) -> None:
            client.cut_decks(**({"table_id": TABLE, "player_id": "ann", "receipts": FOLDER / "receipts"} | options))

        client, https, ca = self.client(), f"https://{ADDRESSES['tls']}", FOLDER / "ca.pem"
        untyped: Any = razz
        paths: Any = ["client.key", "client.pem"]
        cases: list[tuple[Callable[[], object], str]] = [
            (lambda: call(None), "address: expected a str with HOST:PORT"),
            (lambda: call(("127.0.0.1", 1)), "address: expected a str with HOST:PORT"),
            (lambda: call(urlparse(https)), "address: expected a str with HOST:PORT"),
            (lambda: call(https.encode()), "address: expected a str with HOST:PORT"),
            (lambda: call([]), "list of addresses is empty"),
            (lambda: call([ADDRESSES["plain"], "nowhere"]), "address must be HOST:PORT"),
            (lambda: call(TOKEN), "address must be HOST:PORT"),
            (lambda: call(f"https://shop:{TOKEN}@127.0.0.1:1"), "address must be HOST:PORT"),
            (lambda: self.client("127.0.0.1:65536"), "address must be HOST:PORT"),
            (lambda: call(https, tls=str(ca)), "tls: .* got str.*read_pem"),
            (lambda: call(https, tls=ca), "tls: .*read_pem"),
            (lambda: call(https, tls=ca.read_bytes()), "tls: .* got bytes.*ssl_channel_credentials"),
            (lambda: call(tls=True), "https:// in the address is enough"),
            (lambda: call(https, tls=grpc.ssl_channel_credentials(None, *paths)), "tls: expected bytes.*read_pem"),
            (lambda: call(token=TOKEN.encode()), r"token: expected a str.*\.decode"),
            (lambda: call(token=FOLDER / "shop.token"), "token: expected a str.*read_text"),
            (lambda: call(token=TOKEN.encode), "token function: expected a str, got bytes"),
            (lambda: call(token=lambda: None), "token function: expected a str, got NoneType"),
            (lambda: call(token=f"Bearer {TOKEN}"), "without 'Bearer'"),
            (lambda: call(token=""), "token is empty"),
            (lambda: call(token=TOKEN.encode("utf-16-le").decode()), "UTF-16.*read_text"),
            (lambda: call(timeout="5"), "timeout: expected a number of seconds, got str"),
            (lambda: call(timeout=None), "timeout: expected a number of seconds"),
            (lambda: call(silence=timedelta(seconds=5)), "silence: expected a number of seconds"),
            (lambda: call(on_retry=3), "on_retry: expected a function"),
            (lambda: call(ca=ca), "'ca'.*It takes: address, token=, tls="),
            (lambda: self.client(https, TOKEN), "It takes: address, token="),
            (lambda: razz.Client(https, token=fetch), "token: .*needs AsyncClient"),  # type: ignore[arg-type]
            (lambda: client.get_server_info(timeout="5"), "timeout: expected a number of seconds"),
            (lambda: client.watch_log(timeout="5"), "timeout: expected a number of seconds"),
            (lambda: client.deposit(playerId="ann"), "'playerId'.*player_id="),
            (lambda: client.each.list_hands(pageSize=1), "'pageSize'.*page_size="),
            (lambda: client.deposit({"amount": 1}), "expected DepositRequest, or its fields as keyword arguments"),
            (lambda: client.get_table(TABLE), "expected GetTableRequest, or its fields as keyword arguments"),
            (lambda: client.act(action="FOLD"), "action: .*ACTION_TYPE_FOLD"),
            (lambda: client.reconcile(checkpoints="text"), "checkpoints: expected a list, got str"),
            (lambda: cut(table_id=uuid4()), "table_id: .*as a str"),
            (lambda: cut(receipts=b"receipts"), "receipts: expected the path of a file"),
            (lambda: cut(on_receipt=[1]), "on_receipt: expected a function"),
            (lambda: cut(on_miss="log"), "on_miss: expected a function"),
            (lambda: razz.Client(https).cut_decks(TABLE, "ann", receipts=ca, stop=untyped), "stop: .*Event"),
            (lambda: self.sandbox(["--log", "info"]), r"Sandbox\(\*options\), got list"),
            (lambda: self.sandbox(args=[]), "'args'.*It takes: options, token="),
            (lambda: self.sandbox(token=TOKEN.encode()), "token: expected a str"),
            (lambda: self.sandbox(timeout="5"), "timeout: expected a number of seconds"),
            (lambda: razz.read_text(TOKEN), "not its content"),
            (lambda: razz.read_pem(ca.read_text()), "not its content"),
            (lambda: untyped.read_pem(ca.read_bytes()), "path: expected the path of a file"),
            (lambda: untyped.channel_options(1), "target: expected a str"),
        ]
        for index, (mistake, advice) in enumerate(cases):
            with self.subTest(advice, index=index):
                with self.assertRaisesRegex((TypeError, ValueError), advice) as caught:
                    mistake()
                self.assertNotIn(TOKEN, "".join(traceback.format_exception(caught.exception)))

    def test_harmless_variants_work(self) -> None:
        variants: list[dict[str, Any]] = [
            {"address": f"{ADDRESSES['plain']}\n"},
            {"token": f"\ufeff{TOKEN}\r\n"},
            {"tls": False},
            {"timeout": Fraction(PATIENCE_SECONDS)},
        ]
        for options in variants:
            self.assertEqual(self.client(**({"token": TOKEN} | options)).get_server_info().caller_name, "shop")
        self.failure(self.client(ADDRESSES["unused"], on_retry=None, timeout=0.2).get_server_info)

    def test_errors_can_be_pickled_and_copied(self) -> None:
        errors = [
            self.failure(self.client(ADDRESSES["tls"]).deposit),
            self.failure(self.client(token=TOKEN).get_table),
            razz.RazzError(code=StatusCode.ABORTED, message="by name", turn=razz.Turn(player_id="ann")),
        ]
        for error in errors:
            for twin in (pickle.loads(pickle.dumps(error)), copy.copy(error), copy.deepcopy(error)):
                self.assertEqual((type(twin), vars(twin), repr(twin)), (razz.RazzError, vars(error), repr(error)))


class AsyncMistakes(Mistakes):
    def create(self, *arguments: Any, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(*arguments, **options))

    def sandbox(self, *arguments: Any, **options: Any) -> Any:
        return razz.AsyncSandbox(*arguments, **options)


class Director(unittest.TestCase):
    def test_a_target_may_list_several_addresses(self) -> None:
        target = f"ipv4:{ADDRESSES['unused']},{ADDRESSES['plain']}"

        with directing.Dealer(target, token=lambda: TOKEN) as dealer:
            info = dealer.get_server_info(timeout=PATIENCE_SECONDS)

        self.assertEqual(info.caller_name, "shop")

    def test_remedies_name_the_command_line_options(self) -> None:
        parser = argparse.ArgumentParser()
        directing.add_access_options(parser)
        dealer = directing.connect(parser.parse_args([f"https://{ADDRESSES['tls']}"]))
        with dealer, self.assertRaisesRegex(razz.RazzError, "as in --ca FILE"):
            dealer.get_server_info(timeout=PATIENCE_SECONDS)


if __name__ == "__main__":
    unittest.main()
