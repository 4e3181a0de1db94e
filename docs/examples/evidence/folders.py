"""Finds and reads the files that the user names."""

from collections.abc import Callable
from pathlib import Path

# White space, the byte order marks, and the zeros of UTF-16.
BEFORE_JSON = b" \t\r\n\xef\xbb\xbf\xfe\xff\0"
# The start of the `._NAME` files in which macOS stores attributes.
APPLE_DOUBLE_MAGIC = b"\x00\x05\x16\x07"


def read(path: Path, limit: int) -> bytes:
    """Reads one byte more than the limit, so that the caller can tell a file that is too large."""
    with path.open("rb") as file:
        return file.read(limit + 1)


def may_be_json(path: Path) -> bool:
    """By its name or its first KiB, so that false evidence is found under any name."""
    try:
        start = read(path, 1023)
    except OSError:
        # Checking the file reports the error.
        return True
    if start.startswith(APPLE_DOUBLE_MAGIC):
        return False

    return path.suffix.lower() == ".json" or start.translate(None, BEFORE_JSON).startswith((b"{", b'"{'))


def is_hand_list(path: Path) -> bool:
    return path.name == "hands-without-receipts.txt" and path.is_file() and not may_be_json(path)


class Found:
    """A path that is no folder is taken as it is. In a folder, pipes, devices and links to folders are skipped."""

    def __init__(self, paths: list[Path], is_receipts: Callable[[Path], bool]) -> None:
        self.is_receipts = is_receipts
        self.files: list[Path] = []
        self.lists: list[Path] = []
        self.skipped: list[Path] = []
        self.errors: list[tuple[Path, str]] = []

        for path in paths:
            before = len(self.files), len(self.errors)
            self.walk(path, is_alone=len(paths) == 1)
            if before == (len(self.files), len(self.errors)) and path not in self.lists:
                self.errors.append((path, "the folder has no evidence file and no proof file"))

    def walk(self, named: Path, is_alone: bool) -> None:
        waiting = [named]
        while waiting:
            path = waiting.pop()
            try:
                if path is not named and self.is_receipts(path):
                    continue
                if path.is_dir() and (path is named or not path.is_symlink()):
                    waiting += sorted(path.iterdir(), reverse=True)
                elif is_hand_list(path) and not (path is named and is_alone):
                    self.lists.append(path)
                elif path is named or not path.exists() or (path.is_file() and may_be_json(path)):
                    self.files.append(path)
                else:
                    self.skipped.append(path)
            except OSError as error:
                self.errors.append((path, str(error)))
