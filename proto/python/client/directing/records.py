"""Reads what the dealer has of a tournament. After a restore, that can be less than the director has saved."""

import sys
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from itertools import count

import razz.dealer.v1 as razz

from .connection import Dealer, expecting
from .guard import GuardedDealer
from .hand_for_hand import OURS


class Records:
    """A tournament's tables, payments and table changes at the time when this object is created.

    Payments are found by the idempotency keys NAME-fee, NAME-refund and NAME-prize. A prize must also have the
    expected amount, or a reference that begins with "NAME: place ".
    """

    tables: dict[str, razz.TableSummary]
    """The tables that exist, by ID."""
    closed: set[str]
    """The IDs of the closed tables."""
    fees: dict[str, razz.Transfer]
    """The fees by player ID. `refunds` and `prizes` have the same form."""
    refunds: dict[str, razz.Transfer]
    prizes: dict[str, razz.Transfer]
    changes: list[razz.TableChange]
    """The changes to the tables before the first prize."""
    resume_token: str
    """A position in the feed before the first change. It differs from the given one only if that is lost or empty."""

    def __init__(
        self, dealer: GuardedDealer, name: str, *, table_ids: Container[str], players: Iterable[str], fee: int,
        expected_prizes: Mapping[str, int], resume_token: str,
    ) -> None:
        """Reads the records, and changes nothing. `name` is also the currency of the tables."""
        self._dealer, self._name, self._players = dealer, name, list(players)
        self._fee, self._expected_prizes = fee, expected_prizes

        listed = dealer.each.list_tables(currency=name, include_closed=True)
        self.tables = {table.table_id: table for table in listed if table.table_id in table_ids}
        self.closed = {table.table_id for table in self.tables.values() if table.status == razz.TABLE_STATUS_CLOSED}

        self.fees = self._find_payments("fee", lambda transfer: transfer.amount == -fee)
        self.refunds = self._find_payments("refund", lambda transfer: transfer.amount == fee)
        self.prizes = self._find_payments("prize", self._is_prize)

        self.resume_token, self.changes = self._read_changes(resume_token)

    def eliminated(self) -> set[str]:
        return {change.player_id for change in self.changes if change.leave_reason == razz.LEAVE_REASON_ELIMINATED}

    def stopped_tables(self) -> set[str]:
        """Returns the IDs of the tables that are closed, or at which hand-for-hand has begun."""
        begun = {change.table_id for change in self.changes if change.request_id.startswith(f"{OURS}begin")}
        return self.closed | begun

    def last_hand(self, table_id: str) -> int:
        """Asks the dealer for the number of the table's latest hand."""
        return self._dealer.get_table(table_id=table_id).table.next_hand_number - 1

    def refund_advice(self) -> str:
        """Lists the calls with which staff can cancel the tournament."""
        name = self._name
        steps = [f"CloseTable {table_id} with after_hand" for table_id in self.tables if table_id not in self.closed]
        for player in self.fees:
            if player not in self.refunds:
                steps.append(f"Deposit {self._fee} for {player} with the request id {name}-refund")
        for player, prize in self.prizes.items():
            steps.append(
                f"Withdraw the prize of {prize.amount} from {player} with the request id {name}-return, or write it off"
            )

        if not steps:
            return "There is nothing to refund."
        return "\n  ".join(["To cancel it and refund the fees:", *steps])

    def _is_prize(self, transfer: razz.Transfer) -> bool:
        has_reference = transfer.reference.startswith(f"{self._name}: place ")
        has_amount = transfer.amount == self._expected_prizes.get(transfer.player_id, 0)
        return (has_reference or has_amount) and transfer.request_id.startswith(f"{self._name}-prize")

    def _find_payments(self, kind: str, is_ours: Callable[[razz.Transfer], bool]) -> dict[str, razz.Transfer]:
        payments = {}
        for player in self._players:
            for transfer in payments_with_key(self._dealer, player, f"{self._name}-{kind}"):
                if is_ours(transfer):
                    payments[player] = transfer
        return payments

    def _read_changes(self, saved_token: str) -> tuple[str, list[razz.TableChange]]:
        """Returns a valid resume token from before the first change, and the changes."""
        end = self._dealer.end_of_feed()
        token = saved_token if self._is_in_feed(saved_token) else ""
        if not self.tables:
            return token or end, []

        is_lost = not token
        if is_lost:
            print("The saved position in the feed was lost. Reading the feed from its beginning.", file=sys.stderr)

        changes = []
        for entry in self._dealer.entries(token, self.tables):
            if entry.table_change.table_id in self.tables:
                changes.append(entry.table_change)
            if self._is_prize(entry.transfer) or entry.resume_token == end:
                break
            # Replace a lost token with the last one before the first change.
            if is_lost and not changes:
                token = entry.resume_token
        return token, changes

    def _is_in_feed(self, token: str) -> bool:
        with expecting("RESUME_TOKEN_INVALID"):
            self._dealer.check_token(token)
            return True
        return False


def payments_with_key(dealer: Dealer, player: str, key: str) -> Iterator[razz.Transfer]:
    """Yields the player's payments with the idempotency keys KEY, KEY~2 and so on."""
    for number in count(1):
        request_id = key if number == 1 else f"{key}~{number}"
        found = list(dealer.each.list_transfers(player_id=player, request_id=request_id))
        if not found:
            return
        yield from found
