"""The signed log of the house, with a throw-away key. See docs/audit/log-format.md."""

import base64
import hashlib
import secrets

from evidence import ed25519
from verify_proof import sha256

ORIGIN = "example.com/house"


def to_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def key_pair() -> tuple[int, bytes]:
    secret = secrets.randbelow(ed25519.ORDER)
    return secret, ed25519.encode(ed25519.multiply(secret, ed25519.BASE))


class Log:
    def __init__(self) -> None:
        self.secret, self.public = key_pair()
        self.key_id = sha256(ORIGIN.encode(), b"\n\x01", self.public)[:4]
        self.verifier_key = "+".join([ORIGIN, self.key_id.hex(), to_base64(b"\x01" + self.public)])
        self.size = 0
        # The roots of the complete subtrees, the smallest first. They are also the path of the next leaf.
        self.peaks: list[bytes] = []

    def sign(self, text: str) -> bytes:
        nonce, point = key_pair()
        challenge = int.from_bytes(hashlib.sha512(point + self.public + text.encode()).digest(), "little")
        return point + ((nonce + challenge * self.secret) % ed25519.ORDER).to_bytes(32, "little")

    def append(self, leaf: bytes) -> str:
        """Returns the leaf's tlog-proof."""
        proof = ["c2sp.org/tlog-proof@v1", f"index {self.size}", *map(to_base64, self.peaks)]
        nodes = [sha256(b"\x00", leaf)]
        for peak in self.peaks:
            nodes.append(sha256(b"\x01", peak, nodes[-1]))
        self.size += 1
        merged = (self.size & -self.size).bit_length() - 1
        self.peaks[:merged] = [nodes[merged]]
        text = f"{ORIGIN}\n{self.size}\n{to_base64(nodes[-1])}\n"
        return "\n".join([*proof, "", text, f"\N{EM DASH} {ORIGIN} {to_base64(self.key_id + self.sign(text))}\n"])
