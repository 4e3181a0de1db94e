"""The library supplies `expected_seq` for a withdrawal. `withdrawals.ts` does this for TypeScript."""

import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from typing import Any
from uuid import uuid4

import grpc
import razz.dealer.v1 as razz
from blocking import Blocking
from scripted import refuse
from stage import PATIENCE_SECONDS
from test_library import SETUP, set_deadline

SERVICE = "razz.dealer.v1.WalletService"
CURRENCY = "eur"


class Withdrawals(unittest.TestCase):
    def create(self, address: str, **options: Any) -> Any:
        return razz.Client(address, **options)

    def setUp(self) -> None:
        set_deadline(self)
        self.stack = ExitStack()
        self.addCleanup(self.stack.close)
        self.wallet: dict[str, Any] = {"player_id": str(uuid4()), "currency": CURRENCY}
        self.direct = self.stack.enter_context(razz.Client(SETUP["direct"], token=SETUP["staff"]))
        self.channel = grpc.insecure_channel(SETUP["direct"], razz.channel_options(SETUP["direct"]))
        self.stack.enter_context(self.channel)
        self.attempts: list[razz.WithdrawRequest] = []
        self.retries: list[razz.RazzError] = []

    def client(self, address: str, token: str = "cashier") -> Any:
        client = self.create(address, token=SETUP[token], timeout=PATIENCE_SECONDS, on_retry=self.retries.append)
        self.stack.callback(client.close)
        return client

    def send(self, method: str, request: Any) -> bytes:
        """Sends a request to the dealer as it is."""
        call: Any = self.channel.unary_unary(f"/{SERVICE}/{method}")
        headers = [("authorization", f"Bearer {SETUP['cashier'].strip()}")]
        return bytes(call(request.SerializeToString(), metadata=headers))

    def behind_proxy(self, before_withdrawal: Callable[[Any], object]) -> Any:
        """Returns a client. The function gets the gRPC context of each withdrawal before the dealer gets the call."""

        def withdraw(request: razz.WithdrawRequest, context: Any) -> bytes:
            self.attempts.append(request)
            before_withdrawal(context)
            try:
                return self.send("Withdraw", request)
            except grpc.RpcError as error:
                context.set_trailing_metadata(error.trailing_metadata())
                return bytes(context.abort(error.code(), error.details()))

        methods: dict[str, Any] = {
            "Withdraw": grpc.unary_unary_rpc_method_handler(withdraw, razz.WithdrawRequest.FromString),
            "GetWallet": grpc.unary_unary_rpc_method_handler(
                lambda request, _: self.send("GetWallet", request), razz.GetWalletRequest.FromString
            ),
        }
        server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler(SERVICE, methods)])
        port = server.add_insecure_port("127.0.0.1:0")
        server.start()
        self.stack.callback(server.stop, None)
        return self.client(f"127.0.0.1:{port}")

    def deposit(self, amount: int) -> razz.DepositResponse:
        return self.direct.deposit(**self.wallet, amount=amount)

    def balance(self) -> int:
        return self.direct.get_wallet(**self.wallet).wallet.balance

    def test_the_delayed_copy_of_a_rejected_withdrawal_is_not_booked(self) -> None:
        client = self.behind_proxy(lambda call: len(self.attempts) > 1 or call.abort(grpc.StatusCode.UNAVAILABLE, ""))
        self.assertRaisesRegex(razz.RazzError, "^BALANCE_TOO_LOW", client.withdraw, **self.wallet, amount=70)
        self.deposit(100)

        self.assertRaises(grpc.RpcError, self.send, "Withdraw", self.attempts[0])

        self.assertEqual(self.balance(), 100)

    def test_a_changed_wallet_is_read_again_without_the_caller_noticing(self) -> None:
        self.deposit(100)
        client = self.behind_proxy(lambda _: len(self.attempts) > 2 or self.deposit(1))
        request = razz.WithdrawRequest(**self.wallet, amount=70)

        wallet = client.withdraw(request).wallet

        self.assertEqual((wallet.balance, self.retries), (100 + 2 - 70, []))
        self.assertEqual([attempt.expected_seq for attempt in self.attempts], [1, 2, 3])
        self.assertEqual(len({attempt.request_id for attempt in self.attempts}), 1)
        self.assertFalse(request.HasField("expected_seq"))

    def test_a_wallet_that_never_stops_changing_ends_in_a_timeout(self) -> None:
        client = self.behind_proxy(lambda call: refuse(call, grpc.StatusCode.ABORTED, "WALLET_CHANGED"))

        with self.assertRaises(razz.RazzError) as caught:
            client.withdraw(**self.wallet, amount=70, request_id="pay", timeout=0.2)

        self.assertEqual((caught.exception.reason, caught.exception.request_id), (None, "pay"))

    def test_a_retry_succeeds_whether_or_not_the_booked_attempt_had_a_seq(self) -> None:
        client = self.client(SETUP["direct"])
        for seq in (1, None):
            self.deposit(70)
            payment: dict[str, Any] = self.wallet | {"amount": 70, "request_id": f"pay-{seq}"}
            booked = self.send("Withdraw", razz.WithdrawRequest(**payment, expected_seq=seq))

            retried = client.withdraw(**payment)

            self.assertEqual(retried, razz.WithdrawResponse.FromString(booked))

    def test_concurrent_withdrawals_are_each_booked_once(self) -> None:
        client, count = self.client(SETUP["direct"]), 20
        self.deposit(count)

        with ThreadPoolExecutor(count) as pool:
            balances = list(pool.map(lambda _: client.withdraw(**self.wallet, amount=1).transfer.balance, range(count)))

        self.assertCountEqual(balances, range(count))

    def test_an_operator_needs_no_other_role_for_the_wallet_of_the_house(self) -> None:
        client = self.client(SETUP["direct"], token="operator")

        with self.assertRaisesRegex(razz.RazzError, "^BALANCE_TOO_LOW"):
            client.withdraw(player_id="house", currency=CURRENCY, amount=1)


class AsyncWithdrawals(Withdrawals):
    def create(self, address: str, **options: Any) -> Any:
        return Blocking(razz.AsyncClient(address, **options))


if __name__ == "__main__":
    unittest.main()
