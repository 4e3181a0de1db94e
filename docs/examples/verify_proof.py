#!/usr/bin/env python3
"""Verifies proofs of a deal offline, as specified in docs/audit/proof-formats.md. Needs only the standard library.
Evidence files are passed on to verify_evidence.py beside it.

Exit codes: 0 it holds, 1 it does not (the first word says why), 2 it cannot be read, or has no trusted root.
"""

import argparse
import base64
import hashlib
import hmac
import json
import re
import struct
import sys
import uuid
from itertools import accumulate

RANKS, SUITS = "A23456789TJQK", "cdhs"
LEAVES, CARDS, LEVELS = 64, 52, 6
MAX_BYTES, MAX_DEPTH = 256 * 1024, 16
SEAT_NOT_CHECKED = "The seat was not checked: this card may have gone to anybody, or to nobody. Evidence proves that."
ONLY_ITSELF = "The file was only checked against itself, and anybody can write such a file. Add --root."


class Unreadable(ValueError):
    """Not a proof file."""


class Refused(Exception):
    """A proof that does not hold: the name of the check that failed, and a sentence."""

    def __init__(self, name, text):
        super().__init__(text)
        self.name = name


def check(holds, name, text):
    if not holds:
        raise Refused(name, text)


# ---- hashes and streams


def sha256(*parts):
    return hashlib.sha256(b"".join(parts)).digest()


def hkdf(secret, label):
    """HKDF-SHA-256 without salt, 32 bytes: extract, and the first block of expand."""
    pseudorandom = hmac.new(bytes(32), secret, hashlib.sha256).digest()
    return hmac.new(pseudorandom, label + b"\x01", hashlib.sha256).digest()


def rotate(word, bits):
    return (word << bits | word >> (32 - bits)) & 0xFFFFFFFF


def quarter_round(s, a, b, c, d):
    for first, second, third, bits in ((a, b, d, 16), (c, d, b, 12), (a, b, d, 8), (c, d, b, 7)):
        s[first] = (s[first] + s[second]) & 0xFFFFFFFF
        s[third] = rotate(s[third] ^ s[first], bits)


COLUMNS = [(0, 4, 8, 12), (1, 5, 9, 13), (2, 6, 10, 14), (3, 7, 11, 15)]
DIAGONALS = [(0, 5, 10, 15), (1, 6, 11, 12), (2, 7, 8, 13), (3, 4, 9, 14)]


def chacha20_block(key, counter, nonce):
    start = list(struct.unpack("<4I8II3I", b"expand 32-byte k" + key + struct.pack("<I", counter) + nonce))
    state = list(start)
    for _ in range(10):
        for lanes in COLUMNS + DIAGONALS:
            quarter_round(state, *lanes)
    return struct.pack("<16I", *((now + then) & 0xFFFFFFFF for now, then in zip(state, start)))


def stream(key):
    counter = 0
    while True:
        yield from chacha20_block(key, counter, bytes(12))
        counter += 1


# ---- order, salts, tree


def order_of(seed):
    source = stream(hkdf(seed, b"razz.order.v1"))
    cards = list(range(CARDS))
    for place in range(CARDS - 1, 0, -1):
        choices = place + 1
        byte = next(source)
        while byte >= 256 - 256 % choices:
            byte = next(source)
        other = byte % choices
        cards[place], cards[other] = cards[other], cards[place]
    return cards


def salts_key_of(seed):
    return hkdf(seed, b"razz.salts.v1")


def salts_of(salts_key):
    source = stream(salts_key)
    return [bytes(next(source) for _ in range(16)) for _ in range(CARDS)]


def leaf(of, position, salt, card):
    return sha256(b"razz.card.v1", of, bytes([position]), salt, bytes([card]))


PADDING = sha256(b"razz.padding.v1")


def inner(left, right):
    return sha256(b"razz.node.v1", left, right)


def leaves_of(of, order, salts):
    cards = [leaf(of, position, salt, card) for position, (salt, card) in enumerate(zip(salts, order))]
    return cards + [PADDING] * (LEAVES - CARDS)


def root_of(hashes):
    while len(hashes) > 1:
        hashes = [inner(*hashes[at:at + 2]) for at in range(0, len(hashes), 2)]
    return hashes[0]


def count_nodes(known, first=0, width=LEAVES):
    """How many nodes the leaves `known` need beside them within a subtree."""
    if not any(first <= leaf < first + width for leaf in known):
        return 1
    if width == 1:
        return 0
    half = width // 2
    return count_nodes(known, first, half) + count_nodes(known, first + half, half)


def climb(known, nodes, first=0, width=LEAVES):
    """The hash over a subtree, from known leaves and the iterator of given nodes."""
    if not any(first <= leaf < first + width for leaf in known):
        return next(nodes)
    if width == 1:
        return known[first]
    half = width // 2
    left = climb(known, nodes, first, half)
    return inner(left, climb(known, nodes, first + half, half))


# ---- reading


def fields(value, *names):
    """The fields of an object that has these and no others."""
    if not isinstance(value, dict):
        raise Unreadable("an object is expected")
    for name in names:
        if name not in value:
            raise Unreadable(f"a field {name!r} is expected")
    for name in value:
        if name not in names:
            raise Unreadable(f"no field {name!r} is expected here")
    return [value[name] for name in names]


def number(value, least, most):
    if type(value) is not int or not least <= value <= most:
        raise Unreadable(f"a whole number from {least} to {most} is expected")
    return value


def some_bytes(value):
    if not isinstance(value, str) or not re.fullmatch("(?:[0-9a-f]{2})*", value):
        raise Unreadable("lower-case hexadecimal digits are expected, two for each byte")
    return bytes.fromhex(value)


def exactly(length, value):
    found = some_bytes(value)
    if len(found) != length:
        raise Unreadable(f"{2 * length} lower-case hexadecimal digits are expected")
    return found


def copied(text):
    """Bytes that somebody copied from a client: in hexadecimal, or in base64 as JSON shows them."""
    if re.fullmatch("[0-9A-Fa-f]*", text):
        return some_bytes(text.lower())
    padded = text.rstrip("=") + "=" * (-len(text.rstrip("=")) % 4)
    return base64.b64decode(padded.replace("-", "+").replace("_", "/"), validate=True)


def listed(value):
    if not isinstance(value, list):
        raise Unreadable("a list is expected")
    return value


def card_of(value):
    if not isinstance(value, str) or not re.fullmatch(f"[{RANKS}][{SUITS}]", value):
        raise Unreadable("a card is expected, such as 'Td'")
    return RANKS.index(value[0]) * 4 + SUITS.index(value[1])


def id_of(value):
    if not isinstance(value, str) or not re.fullmatch("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", value):
        raise Unreadable("the id of a hand is expected, a UUID")
    return uuid.UUID(value).bytes


def revealed(position, card, salt):
    return number(position, 0, 255), card_of(card), exactly(16, salt)


def in_words(card):
    return RANKS[card // 4] + SUITS[card % 4]


def whole(digits):
    """A number as a proof spells it; none has more than 19 digits."""
    if not re.fullmatch("0|[1-9][0-9]{0,18}", digits):
        raise Unreadable("a whole number is expected, in digits alone")
    return int(digits)


def each_once(pairs):
    """An object in which no field stands twice."""
    found = dict(pairs)
    if len(found) < len(pairs):
        raise Unreadable("a field occurs twice")
    return found


def parse(raw):
    """The JSON of a proof file, in which there is one way to spell each value."""
    if len(raw) > MAX_BYTES:
        raise Unreadable(f"the file is too large; at most {MAX_BYTES // 1024} KiB are expected")
    try:
        text = raw.decode("utf-16" if raw[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig")
        if "\\" in text:
            raise Unreadable("it has a backslash, which a proof file never needs")
        if max(accumulate((letter in "[{") - (letter in "]}") for letter in text), default=0) > MAX_DEPTH:
            raise Unreadable(f"it is nested too deeply; at most {MAX_DEPTH} levels are expected")
        return json.loads(text, parse_int=whole, object_pairs_hook=each_once)
    except (ValueError, RecursionError) as error:
        raise Unreadable(f"not a valid proof file: {error}") from None


# ---- checks


def must_be_root(computed, root):
    check(computed == root, "ROOT_MISMATCH", f"it leads to {computed.hex()}, and the root is {root.hex()}")


def must_differ(cards):
    check(len(set(cards)) == len(cards), "REPEATED_CARD", "the same card is proved at two positions")


def verify_card(of, root, rest):
    position, card, salt, path = fields(rest, "position", "card", "salt", "path")
    position, card, salt = revealed(position, card, salt)
    path = [exactly(32, node) for node in listed(path)]
    check(len(path) == LEVELS, "PATH_LENGTH", f"the path has {len(path)} nodes, not {LEVELS}")
    check(position < CARDS, "POSITION_BEYOND", f"position {position} is none of a card")
    here = leaf(of, position, salt, card)
    for level, beside in enumerate(path):
        here = inner(beside, here) if position >> level & 1 else inner(here, beside)
    must_be_root(here, root)
    return [f"position {position}: {in_words(card)}", SEAT_NOT_CHECKED]


def verify_hand(of, root, rest):
    cards, nodes = fields(rest, "cards", "nodes")
    cards = [revealed(*fields(shown, "position", "card", "salt")) for shown in listed(cards)]
    nodes = [exactly(32, node) for node in listed(nodes)]
    positions = [position for position, _, _ in cards]
    check(cards, "NO_CARDS", "it shows no card")
    check(max(positions) < CARDS, "POSITION_BEYOND", f"position {max(positions)} is none of a card")
    check(len(set(positions)) == len(positions), "REPEATED_POSITION", "a position is there more than once")
    check(positions == sorted(positions), "UNORDERED_POSITIONS", "each position must be above the one before")
    known = {position: leaf(of, position, salt, card) for position, card, salt in cards}
    known.update((position, PADDING) for position in range(CARDS, LEAVES))
    needed = count_nodes(known)
    check(len(nodes) >= needed, "MISSING_NODES", f"it has {len(nodes)} nodes and needs {needed}")
    check(len(nodes) <= needed, "EXTRA_NODES", f"it has {len(nodes)} nodes and needs {needed}")
    must_be_root(climb(known, iter(nodes)), root)
    must_differ([card for _, card, _ in cards])
    return [f"position {position}: {in_words(card)}" for position, card, _ in cards]


def verify_deck(of, root, rest):
    scripted = "salts_key" in rest
    order, secret = fields(rest, "order", "salts_key" if scripted else "seed")
    order, secret = [card_of(card) for card in listed(order)], exactly(32, secret)
    check(len(order) == CARDS, "ORDER_LENGTH", f"the order has {len(order)} cards, not {CARDS}")
    check(scripted or order == order_of(secret), "ORDER_MISMATCH", "the seed gives another order")
    salts_key = secret if scripted else salts_key_of(secret)
    must_be_root(root_of(leaves_of(of, order, salts_of(salts_key))), root)
    must_differ(order)
    drawn = "the order follows from the seed, which the house chose"
    whence = "scripted: the deck was not changed, but it is not random" if scripted else drawn
    return ["order: " + " ".join(map(in_words, order)), whence]


def verify(proof, root=None):
    """What a proof shows, line by line; or Refused; or Unreadable."""
    if not isinstance(proof, dict):
        raise Unreadable("an object is expected")
    rest = dict(proof)
    kinds = {"card": verify_card, "hand": verify_hand, "deck": verify_deck}
    names = ("format", "kind", "hand_id", "root")
    head = {name: rest.pop(name) for name in names if name in rest}
    form, kind, hand, own_root = fields(head, *names)
    if form != "razz.proof.v1" or not isinstance(kind, str) or kind not in kinds:
        raise Unreadable("the format 'razz.proof.v1' and a kind of card, hand, deck are expected")
    of, own_root = id_of(hand), exactly(32, own_root)
    root = own_root if root is None else root
    return [f"hand {hand}, root {root.hex()}"] + kinds[kind](of, root, rest)


# ---- commands


def outcome(proof):
    try:
        verify(proof)
        return "PROVED"
    except Refused as refused:
        return refused.name
    except Unreadable:
        return "UNREADABLE"


def differing(hand):
    """The names of the values of a hand in the vectors that come out otherwise."""
    of, order = id_of(hand["hand_id"]), [card_of(card) for card in hand["order"]]
    salts_key = bytes.fromhex(hand["salts_key"])
    salts = salts_of(salts_key)
    leaves = leaves_of(of, order, salts)
    computed = {
        "salts": [salt.hex() for salt in salts],
        "leaves": [hash.hex() for hash in leaves],
        "root": root_of(leaves).hex(),
    }
    if "seed" in hand:
        seed = bytes.fromhex(hand["seed"])
        computed["order"] = [in_words(card) for card in order_of(seed)]
        computed["salts_key"] = salts_key_of(seed).hex()
    return [name for name, value in computed.items() if hand[name] != value]


def try_vectors(vectors):
    form, hands, proofs = fields(vectors, "format", "hands", "proofs")
    if form != "razz.proof-vectors.v1":
        raise Unreadable("the format 'razz.proof-vectors.v1' is expected")
    wrong = []
    for hand in hands:
        wrong += [f"{hand['name']}: another value of {name}" for name in differing(hand)]
    for vector in proofs:
        found = outcome(vector["proof"])
        if found != vector["expect"]:
            wrong.append(f"{vector['name']}: {found}, where {vector['expect']} is expected")
    for line in wrong:
        print(line)
    print(f"{len(hands)} hands and {len(proofs)} proofs tried, {len(wrong)} wrong")
    return 1 if wrong else 0


def pass_on(args):
    """Imports late, so that a copy of this file alone still verifies proofs."""
    try:
        from verify_evidence import run
    except ModuleNotFoundError:
        print("this needs verify_evidence.py, open_cards.py and the folder evidence beside it", file=sys.stderr)
        return 2
    return run(args.files or [args.proof], args.verifier_key, args.root, None)


def main():
    parser = argparse.ArgumentParser(description="Verify a proof of cards, as specified in proof-formats.md.")
    what = parser.add_mutually_exclusive_group(required=True)
    what.add_argument("--proof", metavar="FILE", help="the proof to verify")
    what.add_argument("--vectors", metavar="FILE", help="the vectors to try this verifier on")
    what.add_argument("files", metavar="FILE", nargs="*", default=[], help="evidence, proofs, or folders of them")
    parser.add_argument("--root", metavar="ROOT", help="the deck_root from the service, in hexadecimal or base64")
    parser.add_argument("--verifier-key", metavar="KEY", action="append", help="the key of the log, for evidence")
    args = parser.parse_args()
    if args.files or (args.proof and args.verifier_key):
        return pass_on(args)
    try:
        root = None if args.root is None else exactly(32, copied(args.root).hex())
        with open(args.proof or args.vectors, "rb") as file:
            content = file.read(-1 if args.vectors else MAX_BYTES + 1)
        if args.vectors:
            return try_vectors(json.loads(content, object_pairs_hook=each_once))
        # Without the zero bytes of UTF-16.
        if b'"razz.evidence.' in content.replace(b"\0", b""):
            return pass_on(args)
        lines = verify(parse(content), root)
    except Refused as refused:
        print(f"{refused.name}: {refused}")
        return 1
    except (ValueError, OSError) as error:
        message = f"{args.proof or args.vectors}: {str(error)[:300]}"
        print("".join(letter if letter.isprintable() else ascii(letter)[1:-1] for letter in message), file=sys.stderr)
        return 2
    if root is None:
        print(f"UNCHECKED: {ONLY_ITSELF}")
        return 2
    print("\n".join(["PROVED", *lines]))
    return 0


if __name__ == "__main__":
    sys.exit(main())
