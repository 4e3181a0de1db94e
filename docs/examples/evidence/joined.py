"""Joins what several files say. Each can be proved alone, although they cannot all be true."""

from bisect import bisect, insort
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple
from uuid import UUID

from verify_proof import Refused

from .cards import Known, check_one_deck
from .checks import Checked
from .play import check_play
from .records import Hand
from .table import bank_used_before

# A topic in words, and its value. A true history has one value for each topic.
Fact = tuple[str, object]


class Contradiction(Exception):
    """A file cannot be true together with earlier ones. `name` is that of the check."""

    def __init__(self, name: str, others: list[Path], why: str) -> None:
        super().__init__(f"it cannot be true together with {', '.join(map(str, others))}: {why}")
        self.name = name


class Place(NamedTuple):
    """Where the hand with this number stands: among the records of its table, or in a log."""

    number: int
    at: int
    path: Path


@dataclass
class Deck:
    """The known cards of a hand, and the files that gave them. `hand` is kept if more cards can refute a muck."""

    known: dict[int, int] = field(default_factory=dict)
    paths: list[Path] = field(default_factory=list)
    hand: Hand | None = None


def two_versions(other: Path, topic: str) -> Contradiction:
    return Contradiction("TWO_VERSIONS", [other], f"the house has signed two versions of {topic}")


def table_of(hand: Hand) -> str:
    return f"table {UUID(bytes=hand.start.table_id)}"


def hand_facts(checked: Checked) -> Iterator[Fact]:
    hand, number = checked.hand, checked.hand.opened.number
    yield f"hand {checked.file.hand_id}", checked.last_hash
    yield f"hand {number} of {table_of(hand)}", checked.last_hash
    if number > 1:
        yield f"hand {number - 1} of {table_of(hand)}", hand.start.previous_hand_hash


def table_facts(checked: Checked) -> Iterator[Fact]:
    """Yields what a hand says about its table. Hands that were dealt from the same table record must agree."""
    hand, opened, end = checked.hand, checked.hand.opened, checked.table
    state = f"record {hand.start.table_seq} of {table_of(hand)}"
    yield f"the currency of {table_of(hand)}", opened.currency
    yield state, hand.start.table_hash

    # A tournament's stakes change without a new table record, so they are compared only within a level.
    settings = dict(vars(opened.settings))
    if opened.level:
        settings["stakes"] = None
    yield f"the settings in {state}", settings
    yield f"the stakes of level {opened.level} in {state}", opened.settings.stakes

    bank_used = bank_used_before(opened)
    for player in opened.dealt_in:
        seat = player.seat
        yield f"the player in seat {seat} in {state}", (player.player_id, player.card_key, player.display_name)

        # A seat must begin each hand with what it had at the end of the hand before.
        after_hand = f"the stack or the time bank of seat {seat} at {state}, after hand"
        yield f"{after_hand} {opened.number - 1}", (player.stack, bank_used[seat])
        yield f"{after_hand} {opened.number}", (end.stacks[seat], end.bank_used[seat])


def log_facts(checked: Checked) -> Iterator[Fact]:
    index, _, checkpoint = checked.file.ended
    yield f"the place of hand {checked.file.hand_id} in the log {checkpoint.origin}", index
    for size, root in checked.log_roots.items():
        yield f"the first {size} entries of the log {checkpoint.origin}", root


def places_of(path: Path, checked: Checked) -> dict[str, Place]:
    hand, ended = checked.hand, checked.file.ended
    order = f"the order of the hands of {table_of(hand)}"
    return {
        order: Place(hand.opened.number, hand.start.table_seq, path),
        f"{order} in the log {ended.checkpoint.origin}": Place(hand.opened.number, ended.leaf_index, path),
    }


class Joined:
    """All that the proved files say. A file that raises a Contradiction adds nothing."""

    def __init__(self) -> None:
        # The value of each topic, and the first file that gave it.
        self.facts: dict[str, tuple[object, Path]] = {}
        self.orders: defaultdict[str, list[Place]] = defaultdict(list)
        # The decks by hand id and root.
        self.decks: defaultdict[tuple[UUID, bytes], Deck] = defaultdict(Deck)

    def add_hand(self, path: Path, checked: Checked) -> None:
        """Compares a hand with the earlier files, and then remembers what it says."""
        facts = [*hand_facts(checked), *table_facts(checked), *log_facts(checked)]
        places = places_of(path, checked)

        for topic, value in facts:
            if topic not in self.facts:
                continue
            earlier, other = self.facts[topic]
            if earlier != value:
                raise two_versions(other, topic)
        for topic, place in places.items():
            self.check_order(topic, place)

        hand_id, root = checked.file.hand_id, checked.hand.opened.root
        self.add_cards(path, hand_id, root, list(checked.table.known.items()))
        if checked.hand.all_of("show_offered"):
            self.decks[hand_id, root].hand = checked.hand

        for topic, value in facts:
            self.facts.setdefault(topic, (value, path))
        for topic, place in places.items():
            insort(self.orders[topic], place)

    def check_order(self, topic: str, place: Place) -> None:
        """Checks that `at` rises with the hand number. The earlier files are in order, so two neighbours decide."""
        places = self.orders[topic]
        index = bisect(places, place)
        if index > 0 and places[index - 1].at > place.at:
            raise two_versions(places[index - 1].path, topic)
        if index < len(places) and places[index].at < place.at:
            raise two_versions(places[index].path, topic)

    def add_cards(self, path: Path, hand_id: UUID, root: bytes, cards: Known) -> None:
        """Adds cards to those known of a deck, and checks the deck and the hand's mucks again."""
        deck = self.decks[hand_id, root]
        are_all_known = set(cards) <= deck.known.items()
        if are_all_known:
            return

        try:
            known = check_one_deck([*deck.known.items(), *cards])
            if deck.hand:
                check_play(deck.hand, known)
        except Refused as refused:
            raise Contradiction(refused.name, deck.paths, str(refused)) from None

        deck.known = known
        deck.paths.append(path)
