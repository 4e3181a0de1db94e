"""Writes the records and the evidence of a short hand between the player and a friend of the house."""

import json
from secrets import token_bytes
from typing import Any
from uuid import UUID

from evidence.protobuf import Message, Schema, decode, encode
from evidence.records import last_hash_of, leaf_of
from evidence.schema import HAND_RECORD
from signer import Log, to_base64
from verify_proof import CARDS, LEAVES, LEVELS, in_words, leaves_of, order_of, root_of, sha256

TABLE = UUID("0198c0de-0000-7000-8000-00000000000a")
PLAYER, FRIEND = "ann", "friend"
SEATS = (1, 2)
STACK, ANTE, BRING_IN, WAIT_MS = 1000, 2, 5, 10_000
ENUMS = ("suit_order", "heads_up_cap", "first_to_show", "losing_hands", "mucked_hands", "odd_chip", "preset")
SETTINGS = {
    "stakes": {"small_bet": 20, "ante": ANTE, "bring_in": BRING_IN},
    "rules": dict.fromkeys(ENUMS, 1) | {"max_raises": 3},
    "time_to_act_ms": WAIT_MS,
}

Fields = dict[str, Any]


def pledge_of(cut: bytes) -> bytes:
    return sha256(b"razz.pledge.v1", cut)


def message_of(schema: Schema, fields: Fields) -> Message:
    message, kinds = decode(schema, b""), {field.name: field.kind for field in schema.values()}
    for name, value in fields.items():
        if isinstance(kind := kinds[name], dict):
            value = [message_of(kind, one) for one in value] if isinstance(value, list) else message_of(kind, value)
        setattr(message, name, value.encode() if isinstance(value, str) else value)
    return message


def event(kind: str, **fields: object) -> Fields:
    return {kind: fields}


class Hand:
    """Begins with record 1 and a new deck. `seat` and `pledge` are the player's. The friend always has a pledge."""

    def __init__(self, hand_id: UUID, number: int, seat: int, pledge: bytes, previous_hash: bytes) -> None:
        self.id, self.number, self.seat, self.pledge = hand_id, number, seat, pledge
        self.friend_seat, self.friend_cut = 3 - seat, token_bytes(32)
        self.players = {at: PLAYER if at == seat else FRIEND for at in SEATS}
        pledges = {at: pledge if at == seat else pledge_of(self.friend_cut) for at in SEATS}
        self.awaited = {at: pledges[at] for at in SEATS if pledges[at]}
        self.deck, self.salts = order_of(token_bytes(32)), [token_bytes(16) for _ in range(CARDS)]
        self.leaves = leaves_of(hand_id.bytes, self.deck, self.salts)
        self.root = root_of(self.leaves)
        self.records: list[bytes] = []
        self.down: list[int] = []
        self.up: dict[int, int] = {}
        self.is_voided, self.at_us = False, 18 * 10**14
        dealt = [{"seat": at, "player_id": self.players[at], "stack": STACK, "cut_pledge": pledges[at]} for at in SEATS]
        opened = {"number": number, "rules_revision": 2, "settings": SETTINGS, "dealt_in": dealt}
        opened |= {"deck_origin": 1, "root": self.root, "cut_time_ms": WAIT_MS}
        # The table has a new record before each hand, so seats and stacks may change.
        start = {"table_id": TABLE.bytes, "table_seq": number, "table_hash": sha256(b"%d" % number)}
        self.write("dealer", [{"hand_opened": opened}], format=5, start=start | {"previous_hand_hash": previous_hash})
        self.opening = self.last_hash()

    def last_hash(self) -> bytes:
        return last_hash_of(self.id.bytes, self.records)

    def write(self, actor: str, events: list[Fields], **fields: object) -> None:
        # The house makes up the times too, so that no verifier warns of an early time-out.
        self.at_us += (WAIT_MS if actor == "dealer" else 1) * 1000
        origin = {"at_us": self.at_us, "actor": actor, "request_id": "r", "request_hash": token_bytes(32)}
        record = {"format": 1, "origin": origin, "events": events} | fields
        self.records.append(encode(HAND_RECORD, message_of(HAND_RECORD, record)))

    def actor(self, seat: int) -> str:
        return f"player:{self.players[seat]}"

    def deal(self, cut: bytes | None, *, friend_cuts: bool = True, positions: list[int] | None = None) -> "Hand":
        """Writes the cuts, the antes and third street. `cut` is the player's."""
        cuts = ({self.seat: cut} if cut else {}) | ({self.friend_seat: self.friend_cut} if friend_cuts else {})
        seed = sha256(b"razz.cut.v1", self.opening, *(bytes([seat]) + cuts[seat] for seat in sorted(cuts)))
        positions = positions or order_of(seed)
        self.down, self.up = positions[self.seat - 1 : 4 : 2], {seat: positions[3 + seat] for seat in SEATS}
        commands = [(self.actor(seat), [event("cut_made", seat=seat, cut=cuts[seat])]) for seat in cuts]
        actor, events = commands.pop() if cuts.keys() == self.awaited.keys() else ("dealer", [])
        for command in commands:
            self.write(*command, format=5)
        events += [event("deck_cut", positions=bytes(positions))]
        events += [event("ante_posted", seat=seat, amount=ANTE) for seat in SEATS]
        events += [event("card_dealt", seat=seat, position=positions[at]) for at, seat in enumerate(SEATS * 2)]
        events += [event("card_dealt", seat=seat, position=at, card=self.deck[at]) for seat, at in self.up.items()]
        self.write(actor, events, format=5, salts=b"".join(self.salts[at] for at in self.up.values()))
        self.awaited = {}
        return self

    def play(self, *, timed_out: int | None = None) -> "Hand":
        """The high card brings it in, and the other seat folds. The dealer acts for the seat `timed_out`."""
        loser, winner = sorted(SEATS, key=lambda seat: self.deck[self.up[seat]])
        stacks = [{"seat": seat, "chips": STACK + (ANTE if seat == winner else -ANTE)} for seat in SEATS]
        bring_in = [event("brought_in", seat=winner, to=BRING_IN)]
        fold = [
            event("folded", seat=loser),
            event("excess_returned", seat=winner, amount=BRING_IN),
            event("pot_awarded", amount=2 * ANTE, shares=[{"seat": winner, "chips": 2 * ANTE}]),
            event("hand_settled", stacks=stacks),
        ]
        for seat, events, nodes in ((winner, bring_in, b""), (loser, fold, self.proof_nodes())):
            if seat == timed_out:
                self.write("dealer", [event("timed_out", seat=seat), *events], proof_nodes=nodes)
            else:
                self.write(self.actor(seat), events, proof_nodes=nodes)
        return self

    def void(self) -> "Hand":
        self.write("house", [event("hand_voided", reason="fault")], proof_nodes=self.proof_nodes() if self.up else b"")
        self.awaited, self.is_voided = {}, True
        return self

    def proof_nodes(self, first: int = 0, width: int = LEAVES) -> bytes:
        if not any(at >= CARDS or at in self.up.values() for at in range(first, first + width)):
            return root_of(self.leaves[first : first + width])
        half = width // 2
        return self.proof_nodes(first, half) + self.proof_nodes(first + half, half) if half else b""

    def card_proof(self, at: int) -> Fields:
        path = [root_of(self.leaves[(at >> level ^ 1) << level :][: 1 << level]).hex() for level in range(LEVELS)]
        proof = {"format": "razz.proof.v1", "kind": "card", "hand_id": str(self.id), "root": self.root.hex()}
        return proof | {"position": at, "card": in_words(self.deck[at]), "salt": self.salts[at].hex(), "path": path}

    def evidence(self, log: Log, changes: Fields) -> str:
        file = {
            "format": "razz.evidence.v1",
            "hand_id": str(self.id),
            "records": [to_base64(record) for record in self.records],
            "ended": log.append(leaf_of(self.id.bytes, self.records[0], self.last_hash())),
            "cards": [self.card_proof(at) for at in self.down],
            "player_id": PLAYER,
        }
        return json.dumps(file | changes)
