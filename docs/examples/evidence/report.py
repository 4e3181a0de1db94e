"""Prints the answers, and sums them up."""

import sys
from collections import Counter
from pathlib import Path

# The most characters of a reason to print, because a reason may quote a file.
MAX_REASON = 500


def printable(text: str) -> str:
    """Escapes control characters, as in `\\x1b`, so that a file cannot send commands to the terminal."""
    return "".join(letter if letter.isprintable() else ascii(letter).strip("'") for letter in text)


def complain(text: str) -> None:
    print(printable(text), file=sys.stderr)


def say(*lines: str) -> None:
    """Prints lines, and escapes the characters that the terminal's encoding lacks."""
    encoding = sys.stdout.encoding or "utf-8"
    text = "\n".join(printable(line) for line in lines)
    print(text.encode(encoding, "backslashreplace").decode(encoding))


class Report:
    def __init__(self) -> None:
        self.counts: Counter[str] = Counter()
        self.warnings: Counter[str] = Counter()

    def proved(self, path: Path, head: list[str], lines: list[str]) -> None:
        self.counts["proved"] += 1
        say(f"PROVED: {path}", *head, *(f"  {line}" for line in lines))

    def false(self, path: Path, name: str, why: str, lines: list[str]) -> None:
        self.counts["false"] += 1
        say(f"{name}: {path}: {why}", *(f"  {line}" for line in lines))

    def unchecked(self, path: Path, why: str) -> None:
        self.counts["unusable"] += 1
        say(f"UNCHECKED: {path}: {why}")

    def unreadable(self, path: Path, why: str) -> None:
        self.counts["unusable"] += 1
        complain(f"{path}: {why[:MAX_REASON]}")

    def skipped(self, path: Path) -> None:
        self.counts["skipped"] += 1
        complain(f"{path}: skipped, because it is not a JSON file")

    def summary(self) -> str:
        proved, false, unusable, skipped = (self.counts[name] for name in ("proved", "false", "unusable", "skipped"))
        text = f"{proved + false + unusable} files: {proved} proved, {false} false, {unusable} unreadable or unchecked"
        if skipped:
            text += f"; {skipped} skipped as not JSON"
        if self.warnings:
            text += "; warnings: " + ", ".join(f"{count} {name}" for name, count in sorted(self.warnings.items()))
        return text

    def exit_code(self) -> int:
        if self.counts["false"]:
            return 1
        return 2 if self.counts["unusable"] else 0
