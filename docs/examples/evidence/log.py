"""Verifier keys, signed checkpoints and inclusion proofs, as in docs/audit/log-format.md."""

import base64
import re
from typing import NamedTuple

from verify_proof import Unreadable, check, sha256

from . import ed25519

# The byte before a public key that names its algorithm.
ED25519 = b"\x01"
PUBLIC_KEY_BYTES = 32
KEY_ID_BYTES = 4
MAX_NAME_BYTES = 255
MAX_NOTE_BYTES = 128 * 1024
MAX_SIGNATURES = 100
MAX_HASHES = 65


class Key(NamedTuple):
    name: str
    id: bytes
    public: bytes


class Signature(NamedTuple):
    name: str
    key_id: bytes
    value: bytes


class Checkpoint(NamedTuple):
    """`text` is what the signatures cover."""

    origin: str
    size: int
    root: bytes
    text: bytes
    signatures: list[Signature]


class Inclusion(NamedTuple):
    leaf_index: int
    path: list[bytes]
    checkpoint: Checkpoint


def expect(holds: object, what: str) -> None:
    if not holds:
        raise Unreadable(f"{what} is expected")


def from_base64(text: str) -> bytes:
    """Decodes base64, but only in the one spelling that an encoder writes."""
    try:
        data = base64.b64decode(text, validate=True)
    except ValueError:
        data = b""
    expect(base64.b64encode(data).decode() == text, "standard base64 with padding")
    return data


def read_hash(text: str) -> bytes:
    found = from_base64(text)
    expect(len(found) == 32, "a hash of 32 bytes")
    return found


def read_number(text: str) -> int:
    expect(re.fullmatch("0|[1-9][0-9]{0,19}", text) and int(text) < 2**64, "a decimal number below 2^64")
    return int(text)


def read_name(text: str) -> str:
    is_name = re.fullmatch(r"[^\s+\x00-\x1f\x7f-\x9f]+", text) and len(text.encode()) <= MAX_NAME_BYTES
    expect(is_name, f"a key name of 1 to {MAX_NAME_BYTES} bytes without spaces and plus signs")
    return text


def read_key(text: str) -> Key:
    parts = text.split("+", 2)
    # The message must not quote the text: it may be the secret key.
    expect(len(parts) == 3 and not text.startswith("PRIVATE+KEY+"), "a verifier key of the form NAME+ID+KEY")

    name = read_name(parts[0])
    typed_key = from_base64(parts[2])
    algorithm, public = typed_key[:1], typed_key[1:]
    expect(algorithm == ED25519 and len(public) == PUBLIC_KEY_BYTES, "an Ed25519 verifier key")

    key_id = sha256(name.encode(), b"\n", typed_key)[:KEY_ID_BYTES]
    expect(parts[1].lower() == key_id.hex(), "a verifier key whose id matches its name and key")
    return Key(name, key_id, public)


def read_signature(line: str) -> Signature:
    parts = line.split(" ")
    expect(len(parts) == 3 and parts[0] == "\N{EM DASH}", "a signature line")
    signed = from_base64(parts[2])
    expect(len(signed) > KEY_ID_BYTES, "a signature after the key id")
    return Signature(read_name(parts[1]), signed[:KEY_ID_BYTES], signed[KEY_ID_BYTES:])


def read_checkpoint(note: str) -> Checkpoint:
    expect(len(note.encode()) <= MAX_NOTE_BYTES, f"a note of at most {MAX_NOTE_BYTES // 1024} KiB")
    expect(not re.search("[\x00-\x09\x0b-\x1f]", note), "a note without control characters")

    text, _, signatures = note.rpartition("\n\n")
    lines = text.split("\n")
    expect(len(lines) >= 3 and all(lines), "a checkpoint with an origin, a size and a root")
    *signed, rest = signatures.split("\n")
    expect(not rest and 1 <= len(signed) <= MAX_SIGNATURES, f"a note with 1 to {MAX_SIGNATURES} signature lines")

    size, root = read_number(lines[1]), read_hash(lines[2])
    return Checkpoint(lines[0], size, root, f"{text}\n".encode(), [read_signature(line) for line in signed])


def read_inclusion(text: str) -> Inclusion:
    proof, _, note = text.partition("\n\n")
    header, *lines = proof.split("\n")
    expect(header == "c2sp.org/tlog-proof@v1", "a tlog-proof")

    # The optional line `extra` must be valid, but is not used.
    if lines and lines[0].startswith("extra "):
        from_base64(lines.pop(0).removeprefix("extra "))

    expect(lines and lines[0].startswith("index "), "a tlog-proof with an index")
    index, *path = lines
    expect(len(path) <= MAX_HASHES, f"a tlog-proof with at most {MAX_HASHES} hashes")
    return Inclusion(read_number(index.removeprefix("index ")), list(map(read_hash, path)), read_checkpoint(note))


def check_signed(checkpoint: Checkpoint, keys: list[Key]) -> list[Key]:
    """Checks the checkpoint's signatures by any of `keys`, and returns each key that has signed, once."""
    signed = [
        (key, signature.value)
        for key in keys
        for signature in checkpoint.signatures
        if (signature.name, signature.key_id) == (key.name, key.id) and key.name == checkpoint.origin
    ]
    check(signed, "NOT_SIGNED", f"none of your keys has signed this checkpoint of {checkpoint.origin}")

    is_valid = all(ed25519.verify(key.public, checkpoint.text, signature) for key, signature in set(signed))
    check(is_valid, "NOT_SIGNED", "the signature of the checkpoint is not valid")
    return list(dict.fromkeys(key for key, _ in signed))


def node_hash(left: bytes, right: bytes) -> bytes:
    node: bytes = sha256(b"\x01", left, right)
    return node


def roots_from(leaf: bytes, index: int, size: int, path: list[bytes]) -> dict[int, bytes]:
    """Computes the root of a Merkle tree from a leaf and its inclusion path (RFC 6962, 2.1.1).

    The path also gives the roots that the tree had at some smaller sizes. Returns all these roots, by size.
    """
    path_fits = not path if size == 1 else bool(path)
    check(index < size and path_fits, "NOT_IN_LOG", "the inclusion proof does not fit the log's size")
    if size == 1:
        return {1: sha256(b"\x00", leaf)}

    # The left subtree's size is the largest power of two below `size`. The path ends with the other subtree's root.
    left_size = 2 ** ((size - 1).bit_length() - 1)
    *inner_path, sibling = path
    if index < left_size:
        roots = roots_from(leaf, index, left_size, inner_path)
        roots[size] = node_hash(roots[left_size], sibling)
        return roots

    roots = {left_size: sibling}
    for right_size, right_root in roots_from(leaf, index - left_size, size - left_size, inner_path).items():
        roots[left_size + right_size] = node_hash(sibling, right_root)
    return roots


def check_included(leaf: bytes, inclusion: Inclusion) -> dict[int, bytes]:
    """Checks that the leaf is in the log. Returns the roots of the log that the proof gives, by size."""
    index, path, checkpoint = inclusion
    roots = roots_from(leaf, index, checkpoint.size, path)
    is_included = roots[checkpoint.size] == checkpoint.root
    check(is_included, "NOT_IN_LOG", f"these records are not leaf {index} of the log {checkpoint.origin}")
    return roots
