"""Says what a proved file shows, and what it does not."""

from collections.abc import Iterator

from verify_proof import CARDS, in_words

from .actors import command_of
from .checks import Checked
from .records import Hand, events_of

VERBS = {"folded": "folded", "checked": "checked", "brought_in": "posted the bring-in", "hand_mucked": "mucked"}


def cards(checked: Checked) -> Iterator[str]:
    known = checked.table.known
    for player in checked.hand.opened.dealt_in:
        positions = checked.table.positions_of(player.seat)
        held = " ".join(in_words(known[position]) if position in known else "??" for position in positions)
        yield f"Seat {player.seat} ({player.player_id.decode()}) was dealt {held or 'no cards'}."


def folds_and_time_outs(hand: Hand) -> Iterator[str]:
    for seq, record in enumerate(hand.records, 1):
        kind, body = command_of(record)
        if kind == "timed_out":
            how = "timed out as away" if body.away else "timed out"
            verb = next(VERBS[event.kind] for event in events_of(record) if event.kind in VERBS)
            yield f"Record {seq}: seat {body.seat} was {how}, and the dealer {verb} for it."
        elif kind in ("folded", "hand_mucked"):
            yield f"Record {seq}: seat {body.seat} {VERBS[kind]}."


def outcome(checked: Checked) -> Iterator[str]:
    if checked.hand.all_of("hand_voided"):
        yield "The hand was voided, and paid nothing."
    else:
        yield from (f"Seat {seat} won {chips}." for seat, chips in sorted(checked.table.won.items()))
    if currency := checked.hand.opened.currency:
        yield f"The chips are in the currency {currency.decode()}."


def limits(checked: Checked) -> Iterator[str]:
    """Yields a line for each thing that the file does not prove."""
    file, hand, table = checked.file, checked.hand, checked.table
    # The seats that have a card which the file does not reveal.
    hidden = [seat for seat in table.brought if len(table.cards_of(seat)) < len(table.positions_of(seat))]
    viewer = hand.dealt_in(file.player_id)

    if file.sealed_cards and viewer and viewer.seat in hidden:
        yield "Not checked: the sealed cards. They need their secret key (--card-key) and their paths."
    has_card_proof = file.deck is not None or any(record.proof_nodes for record in hand.records)
    if table.dealt and not has_card_proof:
        yield "Not proved: that the open cards came from the deck. The hand was voided without its key."
    for mucked in hand.all_of("hand_mucked"):
        if mucked.seat in hidden:
            yield f"Not proved: that the mucked hand of seat {mucked.seat} lost. The file lacks some of its cards."
    for seat in sorted({one.seat for one in hand.all_of("timed_out") if one.away}):
        yield f"Not proved: that the player in seat {seat} was away. Only the records of the table show that."

    yield "Not proved: that the players chose these actions, or that the stacks, stakes and times are those you saw."
    was_cut = bool(table.positions)
    if was_cut and hand.missing_cuts:
        yield "Not proved: that a missing cut was really late."
    if checked.grade.name == "none":
        yield "Not proved: that the house shuffled fairly, kept the cards secret, or shows the same log to everybody."
        return

    if len(table.known) < CARDS:
        yield "Not proved: that the deck had 52 different cards. Only an opened deck shows that."
    yield "Not proved: that the house kept the cards secret, or shows the same log to everybody."


def story_of(checked: Checked) -> Iterator[str]:
    file, stakes = checked.file, checked.table.settings.stakes
    yield f"Hand {file.hand_id} is leaf {file.ended.leaf_index} of the signed log {file.ended.checkpoint.origin}."
    yield f"Its stakes are: ante {stakes.ante}, bring-in {stakes.bring_in}, small bet {stakes.small_bet}."
    yield "The order of dealing, the betting and the payments follow the rules that its first record states."

    yield from cards(checked)
    yield from folds_and_time_outs(checked.hand)
    yield from outcome(checked)
    if not checked.hand.opened.cut_time_ms:
        yield "The house could have picked this deal, because no player cut the deck."
    yield from limits(checked)
