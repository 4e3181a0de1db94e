"""Reads text files in UTF-8, or in UTF-16 with a byte order mark."""

import re
from codecs import BOM_UTF16_BE, BOM_UTF16_LE
from pathlib import Path

from .arguments import check_path

_PEM_OR_JWT = re.compile(r"-----BEGIN |^\s*eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+\s*$")
_ENCRYPTED_KEY = re.compile(rb"-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED")


def read_text(path: str | Path) -> str:
    """Reads a text file, such as a token file. Raises ValueError if it is neither UTF-8 nor UTF-16."""
    return _read(path, errors="strict")


def read_pem(path: str | Path) -> bytes:
    """Reads certificates or a key for `grpc.ssl_channel_credentials`. Raises ValueError if gRPC cannot use it."""
    # A comment in the file may be in any encoding.
    pem = _read(path, errors="replace").encode()
    if b"-----BEGIN " not in pem:
        raise ValueError(f"{path} must be a PEM file")
    if _ENCRYPTED_KEY.search(pem) and b"-----BEGIN CERTIFICATE" not in pem:
        raise ValueError(f"{path} has a passphrase: remove it with `openssl pkey -in FILE -out NEW_FILE`")
    return pem


def _read(path: str | Path, errors: str) -> str:
    check_path("path", path)
    # The error for a missing file would repeat the key or token.
    if _PEM_OR_JWT.search(str(path)):
        raise ValueError("path: expected the path of a file, not its content")

    content = Path(path).read_bytes()
    expected = f"{path} must be in UTF-8, or in UTF-16 with a byte order mark. Save it as UTF-8."
    try:
        text = content.decode("utf-16" if content.startswith((BOM_UTF16_LE, BOM_UTF16_BE)) else "utf-8", errors)
    except UnicodeError:
        raise ValueError(expected) from None
    if "\0" in text:
        raise ValueError(expected)

    # Strip byte order marks from every line, because concatenated files have one at the start of each part.
    return re.sub("(?m)^\ufeff+", "", text)
