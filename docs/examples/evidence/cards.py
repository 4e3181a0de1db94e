"""Checks 6 to 10: every card against the root of the deck, and against the seat that it was dealt to."""

from typing import Any

from open_cards import open_cards, public_key
from verify_proof import card_of, check, in_words, order_of, verify, verify_card, verify_deck, verify_hand

from .cut import check_cut, check_receipts
from .file import Evidence
from .protobuf import Message
from .receipts import Receipts
from .records import SALT_BYTES, Hand, revealed_by
from .schema import SCRIPTED

NODE_BYTES = 32

# Each entry is a position and its card.
Known = list[tuple[int, int]]


def spelled(position: int, card: int, salt: bytes) -> dict[str, Any]:
    """A card as a proof file has it."""
    return {"position": position, "card": in_words(card), "salt": salt.hex()}


def cards_in(proof: dict[str, Any]) -> Known:
    """The cards of a valid proof of any kind."""
    if proof["kind"] == "deck":
        return list(enumerate(map(card_of, proof["order"])))

    # A proof of a single card has that card's fields at its top level.
    cards = proof.get("cards", [proof])
    return [(card["position"], card_of(card["card"])) for card in cards]


def chunks(data: bytes, length: int) -> list[bytes]:
    return [data[at : at + length] for at in range(0, len(data), length)]


def check_revealed(hand: Hand) -> Known:
    """Checks the cards that the records reveal against the root, and returns them."""
    revealed = []
    nodes: list[str] = []
    for record in hand.records:
        for shown, salt in zip(revealed_by(record), chunks(record.salts, SALT_BYTES), strict=True):
            revealed.append((shown.position, shown.card, salt))
        nodes += [node.hex() for node in chunks(record.proof_nodes, NODE_BYTES)]

    # Only a hand that was voided during play may lack the proof.
    needs_proof = hand.all_of("pot_awarded") or hand.all_of("hand_settled")
    if nodes or needs_proof:
        verify_hand(hand.id, hand.opened.root, {"cards": [spelled(*one) for one in sorted(revealed)], "nodes": nodes})
    return [(position, card) for position, card, _ in revealed]


def check_deck(hand: Hand, order: list[str], secret: dict[str, str]) -> Known:
    """Checks an opened deck, and returns its cards. `secret` has the field `seed` or `salts_key` of a proof file."""
    is_scripted = hand.opened.deck_origin == SCRIPTED
    check(("salts_key" in secret) == is_scripted, "WRONG_DECK_ORIGIN", "the deck has another origin than the hand says")
    verify_deck(hand.id, hand.opened.root, {"order": order, **secret})
    return list(enumerate(map(card_of, order)))


def check_recorded_deck(hand: Hand, deck: Message) -> Known:
    if hasattr(deck, "script"):
        return check_deck(hand, list(map(in_words, deck.script.order)), {"salts_key": deck.script.salts_key.hex()})
    return check_deck(hand, list(map(in_words, order_of(deck.seed))), {"seed": deck.seed.hex()})


def check_same_hand(hand: Hand, file: Evidence, proof: dict[str, Any]) -> None:
    is_same = proof["hand_id"] == str(file.hand_id) and proof["root"] == hand.opened.root.hex()
    check(is_same, "OTHER_HAND", f"a proof is for the hand {proof['hand_id']} with the root {proof['root']}")


def check_hidden(hand: Hand, file: Evidence, revealed: Known) -> Known:
    """Checks the file's proofs of single cards, and that its player may see them. Returns those cards."""
    seats = {one.position: one.seat for one in hand.all_of("card_dealt")}
    seats |= {one.position: None for one in hand.all_of("common_card_dealt")}

    visible = [mucked.seat for mucked in hand.all_of("hand_mucked")]
    if viewer := hand.dealt_in(file.player_id):
        visible.append(viewer.seat)
    sees_all = file.player_id is None or file.deck is not None or hand.opened.settings.open_decks

    for proof in file.cards:
        position = proof["position"]
        check_same_hand(hand, file, proof)
        verify(proof)
        check(position in seats, "NOT_DEALT", f"position {position} was never dealt")
        may_see = sees_all or position in dict(revealed) or seats[position] in visible
        check(may_see, "WRONG_SEAT", f"position {position} went to seat {seats[position]}, not to {file.player_id}")
    return [(proof["position"], card_of(proof["card"])) for proof in file.cards]


def check_sealed(hand: Hand, file: Evidence, secret_key: bytes | None) -> Known:
    """Decrypts and checks the player's sealed cards. Returns none without the right key or the cards' paths."""
    viewer = hand.dealt_in(file.player_id)
    if file.sealed_cards is None or secret_key is None or viewer is None:
        return []
    if viewer.card_key != public_key(secret_key):
        return []

    cards = open_cards(secret_key, hand.id, viewer.seat, file.sealed_cards)
    down = [one.position for one in hand.all_of("card_dealt") if one.seat == viewer.seat and one.card is None]
    positions = [position for position, _, _ in cards]
    check(positions == down, "WRONG_SEAT", f"the sealed cards are not those of seat {viewer.seat}")

    if len(file.sealed_paths) != len(cards):
        return []
    for card, path in zip(cards, file.sealed_paths, strict=True):
        verify_card(hand.id, hand.opened.root, {**spelled(*card), "path": path})
    return [(position, card) for position, card, _ in cards]


def check_cards(
    hand: Hand, file: Evidence, root: bytes | None, secret_key: bytes | None, receipts: Receipts
) -> dict[int, int]:
    """Runs checks 6 to 10, and returns the known cards by position."""
    revealed = check_revealed(hand)
    known = list(revealed)
    # Only a settlement has a deck, and check 11 refuses a second one.
    if decks := [record.deck for record in hand.records if record.deck]:
        known += check_recorded_deck(hand, decks[-1])

    check_cut(hand)
    check_receipts(hand, receipts)
    check(root in (None, hand.opened.root), "ROOT_MISMATCH", f"the hand has the root {hand.opened.root.hex()}")

    known += check_hidden(hand, file, revealed)
    if file.deck is not None:
        check_same_hand(hand, file, file.deck)
        secret: dict[str, str] = {name: file.deck[name] for name in ("seed", "salts_key") if name in file.deck}
        known += check_deck(hand, file.deck["order"], secret)
    known += check_sealed(hand, file, secret_key)
    return check_one_deck(known)


def check_one_deck(known: Known) -> dict[int, int]:
    """Check 10: no position has two cards, and no card has two positions. Returns the cards by position."""
    by_position = dict(known)
    check(len(by_position) == len(set(known)), "CARD_MISMATCH", "a position has two different cards")
    check(len(set(by_position.values())) == len(by_position), "REPEATED_CARD", "a card is at two positions")
    return by_position
