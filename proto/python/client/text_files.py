"""Reads text files in UTF-8 or UTF-16, with or without a byte order mark."""

import re
from pathlib import Path

from .arguments import check_path

_PEM_OR_JWT = re.compile(r"-----BEGIN |^\s*eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+\s*$")
_ENCRYPTED_KEY = re.compile(rb"-----BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED")
# A file in UTF-16 starts with a byte order mark, or with an ASCII character that has a zero byte beside it.
_UTF_16_LE_START = re.compile(rb"\xff\xfe|[\x01-\x7f]\0")
_UTF_16_BE_START = re.compile(rb"\xfe\xff|\0[\x01-\x7f]")


def read_text(path: str | Path) -> str:
    """Reads a text file, such as a token file. Raises ValueError if it is neither UTF-8 nor UTF-16."""
    try:
        return _read_as_utf8(path).decode()
    except UnicodeError:
        raise ValueError(f"{path} is not in UTF-8 or UTF-16. Save it as UTF-8.") from None


def read_pem(path: str | Path) -> bytes:
    """Reads certificates or a key for `grpc.ssl_channel_credentials`. Raises ValueError if gRPC cannot use it."""
    pem = _read_as_utf8(path)
    if b"-----BEGIN " not in pem:
        raise ValueError(f"{path} must be a PEM file")
    if _ENCRYPTED_KEY.search(pem) and b"-----BEGIN CERTIFICATE" not in pem:
        raise ValueError(f"{path} has a passphrase: remove it with `openssl pkey -in FILE -out NEW_FILE`")
    return pem


def _read_as_utf8(path: str | Path) -> bytes:
    """Reads a file, converting UTF-16 to UTF-8. Leaves other encodings as they are, since PEM comments may use them."""
    check_path("path", path)
    # The error for a missing file would repeat the key or token.
    if _PEM_OR_JWT.search(str(path)):
        raise ValueError("path: expected the path of a file, not its content")

    content = Path(path).read_bytes()
    try:
        if _UTF_16_LE_START.match(content):
            content = content.decode("utf-16-le").encode()
        elif _UTF_16_BE_START.match(content):
            content = content.decode("utf-16-be").encode()
    except UnicodeError:
        raise ValueError(f"{path} is not valid UTF-16: save it as UTF-8") from None

    # Strip byte order marks from every line, because concatenated files have one at the start of each part.
    return re.sub(rb"(?m)^(\xef\xbb\xbf)+", b"", content)
