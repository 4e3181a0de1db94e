"""Reads the operator's files, which may be in UTF-8 or UTF-16, with or without a byte order mark."""

import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path

from .errors import CommandError

SECRET_KEY_PREFIXES = ("razz-dealer-key ", "PRIVATE+KEY+", "whsec_")


def detect_encoding(content: bytes) -> str:
    """Without a byte order mark, UTF-16 is recognised by the zero byte of its first character, which is ASCII."""
    if content.startswith((BOM_UTF16_BE, b"\0")):
        return "utf-16-be"
    if content.startswith(BOM_UTF16_LE) or content[1:2] == b"\0":
        return "utf-16-le"
    return "utf-8"


def read_as_utf8(path: Path) -> bytes:
    content = path.read_bytes()
    try:
        text = content.decode(detect_encoding(content))
    except UnicodeError as error:
        raise CommandError(f"{path} is not in UTF-8 or UTF-16. Save it as UTF-8") from error

    # Concatenated files have a byte order mark at the start of each part.
    return re.sub("(?m)^\ufeff+", "", text).encode()


def read_token(path: Path) -> str:
    """The errors never quote the file, because it holds a secret."""
    token = read_as_utf8(path).decode().strip()
    if token.startswith(SECRET_KEY_PREFIXES):
        raise CommandError(f"token file {path}: expected a token, but found a secret key, which was not sent")
    if not (token.isascii() and token.isprintable()):
        raise CommandError(f"token file {path}: expected only the token, as one line of ASCII")
    return token
