"""Reads text files in UTF-8 or UTF-16, with or without a byte order mark."""

import re
from pathlib import Path

from .arguments import check_path


def read_text(path: str | Path) -> str:
    """Reads a text file, such as a token file. Raises ValueError if it is neither UTF-8 nor UTF-16."""
    try:
        return _read_as_utf8(path).decode()
    except UnicodeError:
        raise ValueError(f"{path} is not in UTF-8 or UTF-16. Save it as UTF-8.") from None


def read_pem(path: str | Path) -> bytes:
    """Reads certificates or a key for `grpc.ssl_channel_credentials`. Raises ValueError if the file is not PEM."""
    if b"-----BEGIN " not in (pem := _read_as_utf8(path)):
        raise ValueError(f"{path} must be a PEM file")
    return pem


def _read_as_utf8(path: str | Path) -> bytes:
    """Reads a file, converting UTF-16 to UTF-8. Leaves other encodings as they are, since PEM comments may use them."""
    check_path("path", path)
    # The error for a missing file would repeat the key or token.
    if re.search(r"-----BEGIN |^\s*eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+\s*$", str(path)):
        raise ValueError("path: expected the path of a file, not its content")

    content = Path(path).read_bytes()
    if start := re.match(rb"(\xff\xfe|[\x01-\x7f]\0)|\xfe\xff|\0[\x01-\x7f]", content):
        try:
            content = content.decode("utf-16-le" if start[1] else "utf-16-be").encode()
        except UnicodeError:
            raise ValueError(f"{path} is not valid UTF-16: save it as UTF-8") from None

    # Strip byte order marks from every line, because concatenated files have one at the start of each part.
    return re.sub(rb"(?m)^(\xef\xbb\xbf)+", b"", content)
