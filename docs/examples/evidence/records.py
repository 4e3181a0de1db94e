"""The records of a hand: their chain, their leaf in the log, and checks 3 to 5 of docs/audit/evidence-format.md."""

import re
from dataclasses import dataclass
from typing import NamedTuple

from verify_proof import CARDS, Refused, Unreadable, check, sha256

from .protobuf import Malformed, Message, decode, encode, validate
from .schema import HAND_RECORD

NEWEST_FORMAT = 6
SALT_BYTES = 16
ID_BYTES = 16
# Each prefix is a letter for what follows, and the length of an id.
HAND_PREFIX = b"H\x10"
ENDED_PREFIX = b"E\x10"

# Characters that a display name must not have, and those of which it must not consist alone.
CONTROL = re.compile(r"[\x00-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069]")
INVISIBLE = re.compile(r"[\s\xad\u061c\u115f\u1160\u200b-\u200f\u2060-\u2064\u2800\u3164\ufe00-\ufe0f\ufeff\uffa0]+")


class Event(NamedTuple):
    """`kind` is the name of the field that is set in the HandEvent, and `body` is its value."""

    kind: str
    body: Message


def event_of(kind: str, **fields: object) -> Event:
    return Event(kind, Message(**fields))


@dataclass(frozen=True)
class Hand:
    """A hand that has ended, from valid records. `opening` is the hash of record 1."""

    id: bytes
    opening: bytes
    records: list[Message]
    events: list[Event]

    @property
    def opened(self) -> Message:
        return self.events[0].body

    @property
    def start(self) -> Message:
        start: Message = self.records[0].start
        return start

    @property
    def slot(self) -> tuple[bytes, int]:
        """The id of the hand's table, and the hand's number."""
        return self.start.table_id, self.opened.number

    @property
    def pledges(self) -> dict[int, bytes]:
        return {one.seat: one.cut_pledge for one in self.opened.dealt_in if one.cut_pledge}

    @property
    def missing_cuts(self) -> list[int]:
        """The seats that have a pledge, and no cut."""
        return sorted(self.pledges.keys() - {one.seat for one in self.all_of("cut_made")})

    def all_of(self, kind: str) -> list[Message]:
        return [event.body for event in self.events if event.kind == kind]

    def dealt_in(self, player_id: str | None) -> Message | None:
        return next((one for one in self.opened.dealt_in if one.player_id.decode() == player_id), None)


def events_of(record: Message) -> list[Event]:
    return [Event(kind, body) for event in record.events for kind, body in vars(event).items()]


def has(record: Message, *kinds: str) -> bool:
    return any(event.kind in kinds for event in events_of(record))


def revealed_by(record: Message) -> list[Message]:
    """The cards that a record reveals, in the order of its salts. Each has `position` and `card`."""
    cards = []
    for kind, body in events_of(record):
        if kind == "hand_shown":
            cards += body.cards
        elif kind in ("card_dealt", "common_card_dealt") and body.card is not None:
            cards.append(body)
    return cards


def last_hash_of(hand_id: bytes, stored: list[bytes]) -> bytes:
    """Returns the end of the hash chain over the records."""
    chained = bytes(32)
    for seq, record in enumerate(stored, 1):
        chained = sha256(b"razz.record.v1", chained, HAND_PREFIX, hand_id, seq.to_bytes(8, "big"), record)
    return chained


def leaf_of(hand_id: bytes, first_record: bytes, last_hash: bytes) -> bytes:
    """The leaf that the log must have for these records."""
    try:
        first = decode(HAND_RECORD, first_record)
    except Malformed as error:
        raise Refused("NOT_IN_LOG", f"the first record cannot be read: {error}") from None

    opened = getattr(first.events[0], "hand_opened", None) if first.events else None
    if opened is None or first.start is None or len(first.start.table_id) != ID_BYTES:
        raise Refused("NOT_IN_LOG", "the first record does not open a hand at a table")
    return b"".join([ENDED_PREFIX, first.start.table_id, opened.number.to_bytes(8, "big"), last_hash, hand_id])


def raise_first(faults: dict[str, object]) -> None:
    """Takes a condition for each error message, and raises the first message whose condition is true."""
    for fault, is_found in faults.items():
        if is_found:
            raise Malformed(fault)


def is_ascending(numbers: list[int]) -> bool:
    return numbers == sorted(set(numbers))


def is_name_or_empty(text: str) -> bool:
    return len(text) <= 40 and text == text.strip() and not CONTROL.search(text) and not INVISIBLE.fullmatch(text)


def oldest_format_of(record: Message, opened: Message | None) -> int:
    """Returns the oldest format that has all the features that the record uses."""
    if has(record, "cut_made", "deck_cut") or (opened and opened.cut_time_ms):
        return 5
    if opened is None:
        return 1
    if opened.currency or opened.level or any(one.display_name for one in opened.dealt_in):
        return 4
    return 2 if opened.rules_revision == 2 else 1


def validate_opening(opened: Message) -> None:
    stakes, rake = opened.settings.stakes, opened.settings.rules.rake
    has_pledge = any(one.cut_pledge for one in opened.dealt_in)
    faults = {
        "a player's id is not printable": any(not re.fullmatch(b"[!-~]+", one.player_id) for one in opened.dealt_in),
        "a display name is not valid": not all(is_name_or_empty(one.display_name.decode()) for one in opened.dealt_in),
        "the currency is not valid": not re.fullmatch(b"[a-z0-9_-]*", opened.currency),
        "the stakes are not valid (R7)": not 0 < stakes.bring_in < stakes.small_bet or stakes.ante >= stakes.small_bet,
        "the rake is not 1 to its step": rake and not 1 <= rake.amount <= rake.step,
        "the caps of the rake are not in order": rake and not is_ascending([cap.players for cap in rake.caps]),
        "it must have a cut time if a seat has a pledge, and only then": has_pledge != bool(opened.cut_time_ms),
        "a cut needs a clock": has_pledge and not opened.settings.time_to_act_ms,
    }
    raise_first(faults)


def read_record(seq: int, stored: bytes) -> Message:
    record = decode(HAND_RECORD, stored)
    # The format is a uint32, of which protobuf keeps only the low 32 bits.
    if record.format % 2**32 > NEWEST_FORMAT:
        raise Unreadable(f"record {seq} has a format above {NEWEST_FORMAT}; use a newer verifier")
    validate(HAND_RECORD, record)

    openings = [body for kind, body in events_of(record) if kind == "hand_opened"]
    for opened in openings:
        validate_opening(opened)

    script = getattr(record.deck, "script", None)
    opens = bool(record.events) and hasattr(record.events[0], "hand_opened")
    oldest_format = oldest_format_of(record, openings[0] if opens else None)
    faults = {
        "it is not in the canonical encoding": encode(HAND_RECORD, record) != stored,
        "it must have a start if it opens a hand, and only then": opens != (record.start is not None),
        "the hash of the previous hand is all zeros": record.start and record.start.previous_hand_hash == bytes(32),
        "it does not have one salt for each revealed card": len(record.salts) != SALT_BYTES * len(revealed_by(record)),
        "its format is not the oldest one that can hold it": record.format != oldest_format,
        "its deck has a byte that is no card": script and max(script.order) >= CARDS,
    }
    raise_first(faults)
    return record


def last_of_play(hand: Hand) -> Message | None:
    """Returns the first record that awards a pot, voids the hand, or leaves only one player.

    Folds are counted because a hand without antes can end before there is a pot to award.
    """
    live = len(hand.opened.dealt_in)
    for record in hand.records:
        live -= sum(event.kind == "folded" for event in events_of(record))
        if live == 1 or has(record, "pot_awarded", "hand_voided"):
            return record
    return None


def read_hand(hand_id: bytes, stored: list[bytes]) -> Hand:
    """Decodes the records, and runs checks 3 to 5. Call it after `leaf_of`, which checks the first event."""
    records = []
    for seq, data in enumerate(stored, 1):
        try:
            records.append(read_record(seq, data))
        except Malformed as error:
            raise Refused("BAD_RECORD", f"record {seq}: {error}") from None

    opening = last_hash_of(hand_id, stored[:1])
    hand = Hand(hand_id, opening, records, [event for record in records for event in events_of(record)])

    check(hand.opened.number, "BAD_RECORD", "record 1: hands are numbered from 1")
    for seats in (hand.opened.dealt_in, hand.opened.time_used):
        check(is_ascending([one.seat for one in seats]), "BAD_RECORD", "record 1: seats are not in order")
    fits_tournament = hand.opened.settings.stakes.ante and hand.opened.settings.rules.rake is None
    check(not hand.opened.level or fits_tournament, "BAD_RECORD", "record 1: a tournament has an ante and no rake")

    has_ended = records[-1].events and hand.events[-1].kind in ("hand_settled", "hand_voided")
    check(has_ended, "NOT_ENDED", "the hand is not settled or voided")

    end_of_play = last_of_play(hand)
    for seq, record in enumerate(records, 1):
        may_open = has(record, "hand_settled") and hand.opened.settings.open_decks
        check(not record.proof_nodes or record is end_of_play, "MISPLACED_PROOF", f"record {seq} has proof nodes")
        check(record.deck is None or may_open, "MISPLACED_PROOF", f"record {seq} has a deck")
    return hand
