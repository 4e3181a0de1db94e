"""Checks 2 to 12 of one evidence file, in their order."""

from typing import NamedTuple

from .actors import check_actors
from .cards import check_cards
from .cut import Grade, grade_of
from .file import Evidence
from .log import check_included
from .play import check_play
from .receipts import Receipts
from .records import Hand, last_hash_of, leaf_of, read_hand
from .table import Table


class Checked(NamedTuple):
    """A file that has passed. `table` is as the hand left it, and `log_roots` are by the size of the log."""

    file: Evidence
    hand: Hand
    table: Table
    last_hash: bytes
    log_roots: dict[int, bytes]
    grade: Grade


def check_evidence(file: Evidence, root: bytes | None, secret_key: bytes | None, receipts: Receipts) -> Checked:
    hand_id = file.hand_id.bytes
    last_hash = last_hash_of(hand_id, file.records)
    leaf = leaf_of(hand_id, file.records[0], last_hash)
    log_roots = check_included(leaf, file.ended)

    hand = read_hand(hand_id, file.records)
    known_cards = check_cards(hand, file, root, secret_key, receipts)
    table = check_play(hand, known_cards)
    check_actors(hand)
    return Checked(file, hand, table, last_hash, log_roots, grade_of(hand, receipts))
