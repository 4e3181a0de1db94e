"""Steps through the events of a hand, compares each with the one that is due, and names a difference."""

from collections import deque
from typing import NoReturn

from verify_proof import Refused

from .protobuf import Message
from .records import Event, events_of
from .table import Table

DEALS = ("card_dealt", "common_card_dealt")
PAYMENTS = ("pot_awarded", "hand_settled")
END = Event("the end of the record", Message())
# Stands for a card that is due face up, but that the file does not reveal.
FACE_UP = -1
# How many items of a list an error shows: one more than a table has seats.
MAX_DESCRIBED = 9


def describe_field(name: str, value: object) -> str:
    if name == "card":
        return "face down" if value is None else "face up"
    if isinstance(value, list):
        items = "; ".join(describe_fields(item) for item in value[:MAX_DESCRIBED])
        return f"{name} [{items}]"
    return f"{name} {value}"


def describe_fields(body: Message) -> str:
    return ", ".join(describe_field(name, value) for name, value in vars(body).items())


def describe(event: Event) -> str:
    kind, body = event
    is_bare = kind in (END.kind, "hand_opened", "hand_voided", "cut_made", "deck_cut")
    return kind if is_bare else f"{kind} ({describe_fields(body)})"


class Cursor:
    """A position among the events of a hand. It begins after the HandOpened."""

    def __init__(self, records: list[Message], table: Table) -> None:
        self.records = records
        self.table = table
        # The number of the current record, from 1, and its events that are not taken yet.
        self.seq = 1
        self.rest = deque(events_of(records[0])[1:])

    def peek(self) -> Event:
        return self.rest[0] if self.rest else END

    def take(self) -> Event:
        return self.rest.popleft() if self.rest else END

    def refuse(self, why: str, name: str = "AGAINST_RULES") -> NoReturn:
        raise Refused(name, f"record {self.seq}: {why}")

    def expect(self, due: Event) -> None:
        found = self.take()
        if found != due:
            self.refuse(f"it has {describe(found)}, but {describe(due)} is due", self.name_of(due, found))

    def expect_one_of(self, choices: list[Event]) -> Event:
        """Takes the next event, which must equal the choice with its kind and seat. Returns that choice."""
        found = self.peek()
        due = next((choice for choice in choices if choice.kind == found.kind), None)
        if due is None or getattr(due.body, "seat", None) != getattr(found.body, "seat", None):
            self.refuse(f"it has {describe(found)}, but {' or '.join(map(describe, choices))} is due")

        self.expect(due)
        return due

    def name_of(self, due: Event, found: Event) -> str:
        """Returns the name of the fault when a record has `found` instead of `due`."""
        is_other_card = due.kind in DEALS and found.kind in DEALS
        shows_foreign_cards = found.kind == "hand_shown" and not self.owns(found.body)
        if is_other_card or shows_foreign_cards:
            return "WRONG_DEAL"
        if due.kind in PAYMENTS and due.kind == found.kind:
            return "WRONG_PAYMENT"
        return "AGAINST_RULES"

    def owns(self, shown: Message) -> bool:
        """Whether a seat shows exactly the down cards that it was dealt."""
        positions = [card.position for card in shown.cards]
        return shown.seat in self.table.brought and positions == self.table.down_positions(shown.seat)

    def next_record(self) -> None:
        """Moves to the next record. One exists while the hand is open, because check 4 has found an end."""
        self.expect(END)
        self.rest = deque(events_of(self.records[self.seq]))
        self.seq += 1

    def finish(self) -> None:
        self.expect(END)
        if self.seq < len(self.records):
            self.refuse("it ends the hand, but more records follow")
