"""Reads verifier keys from pasted text or a file. The id of each key shows whether it was read correctly."""

import os
import re
from pathlib import Path

from verify_proof import Unreadable

from .file import UTF_16_MARKS
from .folders import read
from .log import Key, expect, read_key

MAX_BYTES = 64 * 1024
QUOTES = "<>|\"'`,;.\u201c\u201d\u2018\u2019"
# A word that begins with # makes the rest of its line a comment.
COMMENT = re.compile(r"(?<!\S)#[^\r\n]*")
# A key that was appended in UTF-8 to a file in UTF-16 reads as a long run of characters beyond ASCII.
UNREADABLE = re.compile(r"[^\x00-\x7f]{25}")


def text_of(raw: bytes) -> str:
    """Decodes a key file, whose comments may be in any encoding."""
    text = raw.decode("utf-16" if raw.startswith(UTF_16_MARKS) else "utf-8", "replace")
    expect("\0" not in text, "text in UTF-8, or in UTF-16 with a byte order mark")
    return text


def looks_like_key(text: str) -> bool:
    """Whether a text has the two plus signs of NAME+ID+KEY."""
    return text.count("+") >= 2


def keys_in(argument: str) -> list[Key]:
    """Returns the keys in the argument itself, or in the file that it names."""
    is_text = looks_like_key(argument) and not os.access(argument, os.F_OK)
    raw = os.fsencode(argument) if is_text else read(Path(argument), MAX_BYTES)
    expect(len(raw) <= MAX_BYTES, f"a key file of at most {MAX_BYTES // 1024} KiB")

    text = text_of(raw).replace("\ufeff", " ")
    words = COMMENT.sub("", text).split()
    keys = [key_in(word) for word in words if looks_like_key(word)]
    expect(keys, "a verifier key: NAME+ID+KEY")

    others = [word for word in words if not looks_like_key(word)]
    expect(not any(map(UNREADABLE.search, others)), "no text that may have been appended in another encoding")
    # Other words beside several keys are refused, because they may say that one of the keys was stolen.
    has_other_words = any(re.search(r"\w", word) for word in others)
    expect(len(keys) == 1 or not has_other_words, "only the keys that you trust: put # before all other text")
    return keys


def key_in(word: str) -> Key:
    """Reads a key that may be in quotes. A key's name can have punctuation, so the word is first read as it is."""
    expect("\ufffd" not in word, "the name of the log in UTF-8, not in an encoding such as Windows-1252")
    try:
        return read_key(word)
    except Unreadable:
        return read_key(word.strip(QUOTES))
