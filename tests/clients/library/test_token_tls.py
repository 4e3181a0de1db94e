"""A token leaves this machine only with TLS, unless the address opts out. `token-tls.ts` does this for TypeScript.

The servers are those of `endpoints.py`. Each channel is redirected to one of them, so no name is ever resolved.
"""

import json
import unittest
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any
from unittest.mock import patch

import grpc
import razz.dealer.v1 as razz
from blocking import Blocking
from razz.dealer.v1.client.directing import Dealer
from stage import PATIENCE_SECONDS
from test_mistakes import ADDRESSES, TOKEN, credentials, rethrow

HOSTS: dict[str, list[str]] = json.loads(Path(__file__).with_name("bare_addresses.json").read_text())
REMOTE = "dealer.example:50051"
OPT_OUT = f"does not use TLS.*use the address http://{REMOTE}$"


class Redirected(unittest.TestCase):
    def setUp(self) -> None:
        self.server = "plain"
        # The target of each channel, and whether it has TLS.
        self.channels: list[tuple[str, bool]] = []
        for module in (grpc, grpc.aio):
            for name in ("insecure_channel", "secure_channel"):
                redirect = patch.object(module, name, partial(self.open_channel, getattr(module, name)))
                redirect.start()
                self.addCleanup(redirect.stop)

    def open_channel(self, real: Callable[..., object], target: str, *rest: Any) -> object:
        *tls, options = rest
        self.channels.append((target, bool(tls)))
        redirection: list[tuple[str, object]] = [("grpc.enable_http_proxy", 0)]
        if tls:
            redirection.append(("grpc.ssl_target_name_override", "dealer.example"))
        return real(ADDRESSES[self.server], *tls, [*options, *redirection])


class Client(Redirected):
    def create(self, address: str, **options: Any) -> Any:
        return razz.Client(address, **options)

    def client(self, address: str, **options: Any) -> Any:
        client = self.create(address, **({"token": TOKEN, "timeout": PATIENCE_SECONDS, "on_retry": rethrow} | options))
        self.addCleanup(client.close)
        return client

    def test_a_server_without_tls_gets_no_token_and_is_not_retried(self) -> None:
        for host in HOSTS["beyond"]:
            client = self.client(f"{host}:50051", token=lambda: TOKEN)

            for call in (client.get_server_info, client.watch_log().__next__):
                with self.subTest(host), self.assertRaisesRegex(ValueError, "does not use TLS") as caught:
                    call()
                self.assertTrue(str(caught.exception).endswith(f" http://{host}:50051"))

        self.assertTrue(all(has_tls for _, has_tls in self.channels))

    def test_loopback_and_http_need_no_tls(self) -> None:
        addresses = [f"http://{REMOTE}", *(f"{host}:50051" for host in HOSTS["loopback"])]

        callers = {self.client(address).get_server_info().caller_name for address in addresses}

        self.assertEqual(callers, {"shop"})

    def test_a_client_without_a_token_needs_no_tls(self) -> None:
        client = self.client(REMOTE, token=None)

        self.assertRaisesRegex(razz.RazzError, "^NOT_AUTHENTICATED", client.get_server_info)

    def test_a_bare_address_checks_the_certificate(self) -> None:
        self.server = "renamed"

        trusting, stranger = self.client(REMOTE, tls=credentials("ca.pem")), self.client(REMOTE)

        self.assertTrue(trusting.get_server_info().version)
        self.assertRaisesRegex(razz.RazzError, "not trusted", stranger.get_server_info)

    def test_an_oversized_token_is_named(self) -> None:
        client = self.client(ADDRESSES["plain"], token="a" * 9000)

        self.assertRaisesRegex(razz.RazzError, "under 8 KiB in total, including the token", client.get_server_info)


class AsyncClient(Client):
    def create(self, address: str, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(address, **options))


class Director(Redirected):
    def test_a_server_without_tls_ends_the_endless_retries(self) -> None:
        with Dealer(REMOTE, token=lambda: TOKEN) as dealer:
            self.assertRaisesRegex(ValueError, OPT_OUT, dealer.get_server_info)
            self.assertRaisesRegex(ValueError, OPT_OUT, next, dealer.feed())

    def test_a_grpc_target_follows_the_same_rule(self) -> None:
        mixed = "ipv4:127.0.0.1:1,192.0.2.1:1"
        plain = ["ipv4:127.0.0.1:1,127.0.0.2:1", "dns:///localhost:1", "unix:dealer.sock", f"http://{mixed}"]

        for address in plain:
            with Dealer(address, token=lambda: TOKEN) as dealer:
                dealer.get_server_info()
        with Dealer(mixed, token=lambda: TOKEN) as dealer:
            self.assertRaisesRegex(ValueError, f"http://{mixed}$", dealer.get_server_info)

        self.assertEqual(self.channels, [*((each.removeprefix("http://"), False) for each in plain), (mixed, True)])


if __name__ == "__main__":
    unittest.main()
