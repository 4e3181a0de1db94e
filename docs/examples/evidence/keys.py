"""Reads verifier keys as people keep them. The id of each key shows whether it was read correctly."""

import os
import re
from pathlib import Path

from verify_proof import Unreadable

from .folders import read
from .log import Key, expect, read_key

MAX_BYTES = 64 * 1024
QUOTES = "<>|\"'`,;.\u201c\u201d\u2018\u2019"


def text_of(raw: bytes) -> str:
    """From UTF-8, UTF-16 or Windows-1252."""
    if raw[:2] in (b"\xff\xfe", b"\xfe\xff"):
        return raw.decode("utf-16", "replace")
    if b"\0" in raw:
        return raw.decode("utf-16-be" if raw[::2].count(0) > raw[1::2].count(0) else "utf-16-le", "replace")
    try:
        return raw.decode("utf-8-sig")
    except UnicodeDecodeError:
        return raw.removeprefix(b"\xef\xbb\xbf").decode("cp1252", "replace")


def keys_in(argument: str) -> list[Key]:
    """The argument has keys, or names a file that has. A word that begins with # makes the rest of a line a comment."""
    is_text = argument.count("+") >= 2 and not os.access(argument, os.F_OK)
    raw = os.fsencode(argument) if is_text else read(Path(argument), MAX_BYTES)
    expect(len(raw) <= MAX_BYTES, f"a key file of at most {MAX_BYTES // 1024} KiB")

    words = re.sub(r"(?<!\S)#[^\r\n]*", "", text_of(raw).replace("\ufeff", " ")).split()
    keys = [key_in(word) for word in words if word.count("+") >= 2]
    expect(keys, "a verifier key: NAME+ID+KEY")

    # Such words may say that one of the keys was stolen.
    has_other_words = any(word.count("+") < 2 and re.search(r"\w", word) for word in words)
    expect(len(keys) == 1 or not has_other_words, "only the keys that you trust: put # before all other text")
    return keys


def key_in(word: str) -> Key:
    """A name can have any punctuation, so the word is first read as it is."""
    try:
        return read_key(word)
    except Unreadable:
        return read_key(word.strip(QUOTES))
