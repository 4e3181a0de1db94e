"""A client with several addresses stays in the room of its first dealer."""

import unittest

import razz.dealer.v1 as razz
from relayed import RELEASE_0_9_0, TABLE, AsyncRelayedTest, RelayedTest, deposit, postgres, read_table

OTHER_ROOM = "serves another room"


def sqlite(room_id: str) -> razz.GetServerInfoResponse:
    return razz.GetServerInfoResponse(room_id=room_id, database_type=razz.DATABASE_TYPE_SQLITE)


class Rooms(RelayedTest):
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


class AsyncRooms(Rooms, AsyncRelayedTest):
    pass


if __name__ == "__main__":
    unittest.main()
