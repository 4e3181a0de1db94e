"""Reads text files in UTF-8 or UTF-16, with or without a byte order mark."""

import re
from pathlib import Path


def read_text(path: str | Path) -> str:
    """The text of a file, such as a token. Raises ValueError if it is in neither UTF-8 nor UTF-16."""
    try:
        return _read_as_utf8(path).decode()
    except UnicodeError:
        raise ValueError(f"{path} is not in UTF-8 or UTF-16. Save it as UTF-8.") from None


def read_pem(path: str | Path) -> bytes:
    """Certificates or a key, for `grpc.ssl_channel_credentials`. Raises ValueError if the file is not PEM."""
    if b"-----BEGIN " not in (pem := _read_as_utf8(path)):
        raise ValueError(f"{path} must be a PEM file")
    return pem


def _read_as_utf8(path: str | Path) -> bytes:
    """Bytes of other encodings are kept, because a PEM file can have them in its comments."""
    content = Path(path).read_bytes()
    if start := re.match(rb"(\xff\xfe|[\x01-\x7f]\0)|\xfe\xff|\0[\x01-\x7f]", content):
        try:
            content = content.decode("utf-16-le" if start[1] else "utf-16-be").encode()
        except UnicodeError:
            raise ValueError(f"{path} is not valid UTF-16: save it as UTF-8") from None
    # Concatenated files have a byte order mark at the start of each part.
    return re.sub(rb"(?m)^(\xef\xbb\xbf)+", b"", content)
