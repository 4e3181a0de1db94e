"""Checks 7a and 7b, and the grade of a hand: docs/audit/cut-format.md."""

from typing import NamedTuple
from uuid import UUID

from verify_proof import check, order_of, sha256

from .cursor import DEALS
from .receipts import Receipts
from .records import Hand

MAX_SEATS = 7


class Grade(NamedTuple):
    """`name` is full, partial or none. `seats` are those of the user."""

    name: str
    why: str
    seats: list[int]


def seed_of(opening: bytes, cuts: dict[int, bytes]) -> bytes:
    seats_and_cuts = [bytes([seat]) + cut for seat, cut in sorted(cuts.items())]
    seed: bytes = sha256(b"razz.cut.v1", opening, *seats_and_cuts)
    return seed


def check_cut(hand: Hand) -> None:
    """Check 7a: each cut matches its pledge, and the cuts give the order of dealing before any card is dealt."""

    def require(holds: object, fault: str) -> None:
        check(holds, "WRONG_CUT", fault)

    pledges = hand.pledges
    is_cut = False
    cuts: dict[int, bytes] = {}
    require(not pledges or len(hand.opened.dealt_in) <= MAX_SEATS, f"more than {MAX_SEATS} seats cannot cut")

    for kind, body in hand.events:
        if kind == "cut_made":
            is_pledged = pledges.get(body.seat) == sha256(b"razz.pledge.v1", body.cut)
            require(is_pledged, f"seat {body.seat} has not pledged its cut")
            require(body.seat not in cuts, f"seat {body.seat} cuts twice")
            require(not is_cut, f"seat {body.seat} cuts after the deck was cut")
            cuts[body.seat] = body.cut
        elif kind == "deck_cut":
            require(pledges, "the deck is cut, but no seat has a pledge")
            require(not is_cut, "the deck is cut twice")
            require(list(body.positions) == order_of(seed_of(hand.opening, cuts)), "the cuts give other positions")
            is_cut = True
        elif kind in DEALS:
            require(is_cut or not pledges, "a card is dealt before the deck is cut")


def check_receipts(hand: Hand, receipts: Receipts) -> None:
    """Check 7b: the hand's first record agrees with each of the user's receipts for it."""

    def require(holds: object, fault: str) -> None:
        check(holds, "NOT_YOUR_CUT", fault)

    players = {one.seat: one.player_id.decode() for one in hand.opened.dealt_in}
    for receipt in receipts.of(hand.id):
        seat, player = receipt.seat, receipt.player_id
        shown_as = f"hand {receipt.hand_number} of table {UUID(bytes=receipt.table_id)}"
        require(receipt.slot == hand.slot, f"you were shown this id as {shown_as}, but record 1 opens another hand")
        require(players.get(seat) == player, f"record 1 does not have {player} in seat {seat}")
        require(receipt.pledge in (None, hand.pledges.get(seat)), f"record 1 lacks your pledge at seat {seat}")
        require(receipt.shown in (None, hand.opening), "record 1 is not the one that you were shown")


def why_not_cut(hand: Hand, receipts: Receipts, seat: int) -> str | None:
    if seat not in hand.pledges:
        return f"Your seat {seat} has no pledge in this hand."
    if not any(one.seat == seat and one.pledge for one in receipts.of(hand.id)):
        return f"Your receipts have no cut for seat {seat}."
    if seat in hand.missing_cuts:
        return f"The hand lacks the cut of your seat {seat}."
    if len(receipts.openings_of_pledge[hand.pledges[seat]]) > 1:
        return f"The cut of your seat {seat} was used twice, so the house may have known it."
    return None


def grade_of(hand: Hand, receipts: Receipts) -> Grade:
    """Grades how far the user's cuts kept the house from picking the deal. The hand must have passed 7a and 7b."""
    seats = sorted({one.seat for one in receipts.of(hand.id)})
    if hand.pledges and not hand.all_of("deck_cut"):
        return Grade("none", "The hand was voided before the deck was cut.", seats)
    if not seats:
        return Grade("none", "You gave no receipt for this hand (--receipts). The house can make up cuts.", seats)
    for seat in seats:
        if why := why_not_cut(hand, receipts, seat):
            return Grade("none", f"{why} The house could have picked this deal.", seats)

    own = "You cut in " + " and ".join(f"seat {seat}" for seat in seats)
    if missing := " and ".join(f"seat {seat}" for seat in hand.missing_cuts):
        # The house could keep or drop the cut of each other seat.
        other_pledges = len(hand.pledges) - len(seats)
        choice = f"The house had up to {2**other_pledges} deals to pick from."
        return Grade("partial", f"{own}, but there is no cut of {missing}. {choice}", seats)
    return Grade("full", f"{own}, and all pledged cuts are there. Nobody could pick the cards of this deal.", seats)
