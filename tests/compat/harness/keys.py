"""The keys of the frozen data. They are public test values, and protect nothing."""

import hashlib
from base64 import b64encode

DECK_KEY = bytes([1] * 32)
CARD_SECRET = bytes([2] * 32)
# The X25519 public key of CARD_SECRET.
CARD_KEY = "zo060cy2M+x7cMF4FKXHbs0CloUFDTRHRboFhw5YfVk="
LOG_SECRET = bytes([3] * 32)
# The Ed25519 public key of LOG_SECRET.
LOG_PUBLIC = bytes.fromhex("ed4928c628d1c2c6eae90338905995612959273a5c63f93636c14614ac8737d1")
LOG_NAME = "compat.example/razz/1"
WEBHOOK_SECRET = "whsec_" + b64encode(bytes([4] * 32)).decode()
TOKEN_SECRET = bytes([5] * 32)


def key_line(key):
    key_id = hashlib.sha256(b"razz.key-id.v1" + key).digest()[:16]
    return f"razz-dealer-key v1 {key_id.hex()} {key.hex()}\n"


def log_key_line(key):
    ed25519 = b"\x01"
    key_id = hashlib.sha256(f"{LOG_NAME}\n".encode() + ed25519 + LOG_PUBLIC).digest()[:4]
    return f"{LOG_NAME}+{key_id.hex()}+{b64encode(ed25519 + key).decode()}\n"


def token_key_base64(key):
    """An Ed25519 key in PKCS #8, as it appears in a PEM file."""
    return b64encode(bytes.fromhex("302e020100300506032b657004220420") + key).decode()
