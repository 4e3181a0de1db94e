"""Reads what the dealer has of a tournament. After a restore, that can be less than the director has saved."""

import sys
from collections.abc import Container, Iterable, Iterator, Mapping
from itertools import count

import razz.dealer.v1 as razz

from .connection import Dealer, expecting
from .guard import GuardedDealer
from .hand_for_hand import OURS
from .payments import payment_key


class Records:
    """A tournament's tables, payments and table changes at the time when this object is created.

    Payments are found by the idempotency keys NAME-fee, NAME-refund and NAME-prize. With `uses_pool`, the keys are
    those of `payment_key`, and the house's own fee and its refund have the kinds `charge` and `rebate`. A prize must
    also have the expected amount, or a reference that begins with "NAME: place ".
    """

    tables: dict[str, razz.TableSummary]
    """The tables that exist, by ID."""
    closed: set[str]
    """The IDs of the closed tables."""
    fees: dict[str, razz.Transfer]
    """The fees by player ID. `refunds`, `prizes` and the house's `charges` have the same form."""
    refunds: dict[str, razz.Transfer]
    prizes: dict[str, razz.Transfer]
    charges: dict[str, razz.Transfer]
    changes: list[razz.TableChange]
    """The changes to the tables before the first prize."""
    resume_token: str
    """A position in the feed before the first change. It differs from the given one only if that is lost or empty."""

    def __init__(
        self, dealer: GuardedDealer, name: str, *, table_ids: Container[str], players: Iterable[str], fee: int,
        expected_prizes: Mapping[str, int], resume_token: str, currency: str = "", house_fee: int = 0,
        uses_pool: bool = False,
    ) -> None:
        """Reads the records, and changes nothing. `name` is also the currency of the tables, and `currency` is cash."""
        self._dealer, self._name, self._players = dealer, name, list(players)
        self._amounts = {"fee": -fee, "refund": fee, "charge": -house_fee, "rebate": house_fee}
        self._expected_prizes, self._currency, self._uses_pool = expected_prizes, currency, uses_pool

        listed = dealer.each.list_tables(currency=name, include_closed=True)
        self.tables = {table.table_id: table for table in listed if table.table_id in table_ids}
        self.closed = {table.table_id for table in self.tables.values() if table.status == razz.TABLE_STATUS_CLOSED}

        self.fees, self.refunds, self.prizes, self.charges = map(self._find_all, ["fee", "refund", "prize", "charge"])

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
        steps = [f"CloseTable {table_id} with after_hand" for table_id in self.tables if table_id not in self.closed]
        steps += self._list_returns() if self._uses_pool else self._list_deposits()

        if not steps:
            return "There is nothing to refund."
        return "\n  ".join(["To cancel it and refund the fees:", *steps])

    def _is_prize(self, transfer: razz.Transfer) -> bool:
        has_reference = transfer.reference.startswith(f"{self._name}: place ")
        has_amount = transfer.amount == self._expected_prizes.get(transfer.player_id, 0)
        return (has_reference or has_amount) and transfer.request_id.startswith(f"{self._name}-prize")

    def _key(self, kind: str, player: str) -> str:
        return payment_key(self._name, kind, player) if self._uses_pool else f"{self._name}-{kind}"

    def find_payment(self, kind: str, player: str) -> razz.Transfer | None:
        """Asks the dealer for one of the player's payments, such as "fee". It may be newer than this object."""
        if self._amounts.get(kind) == 0:
            return None
        for transfer in payments_with_key(self._dealer, player, self._key(kind, player), self._currency):
            if self._is_prize(transfer) if kind == "prize" else transfer.amount == self._amounts[kind]:
                return transfer
        return None

    def _find_all(self, kind: str) -> dict[str, razz.Transfer]:
        return {player: found for player in self._players if (found := self.find_payment(kind, player))}

    def _list_deposits(self) -> Iterator[str]:
        name = self._name
        for player in self.fees:
            if player not in self.refunds:
                yield f"Deposit {self._amounts['refund']} for {player} with the request id {name}-refund"
        for player, prize in self.prizes.items():
            yield (f"Withdraw the prize of {prize.amount} from {player} with the request id {name}-return, "
                   "or write it off")

    def _list_returns(self) -> Iterator[str]:
        # The pool can return all entries only when it has the prizes back.
        for player, prize in self.prizes.items():
            yield f"PayToHouse the prize of {prize.amount} from {player} as a correction, or write it off"
        if self.prizes:
            yield f"PayIntoPool {sum(prize.amount for prize in self.prizes.values())} from the house as a guarantee"
        for player in self.fees:
            if player not in self.refunds:
                yield (f"PayFromPool {self._amounts['refund']} for {player} as a returned entry, "
                       f"with the request id {self._key('refund', player)}")
        for player in self.charges:
            if not self.find_payment("rebate", player):
                yield (f"PayFromHouse {self._amounts['rebate']} for {player} as a refund, "
                       f"with the request id {self._key('rebate', player)}")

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


def payments_with_key(dealer: Dealer, player: str, key: str, currency: str = "") -> Iterator[razz.Transfer]:
    """Yields the player's payments with the idempotency keys KEY, KEY~2 and so on."""
    for number in count(1):
        request_id = key if number == 1 else f"{key}~{number}"
        found = list(dealer.each.list_transfers(player_id=player, currency=currency, request_id=request_id))
        if not found:
            return
        yield from found
