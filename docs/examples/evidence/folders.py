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
    """Guesses from a file's name or first KiB whether it is JSON, so that false evidence is found under any name."""
    try:
        start = read(path, 1023)
    except OSError:
        # Checking the file reports the error.
        return True
    if start.startswith(APPLE_DOUBLE_MAGIC):
        return False

    content = start.translate(None, delete=BEFORE_JSON)
    return path.suffix.lower() == ".json" or content.startswith((b"{", b'"{'))


def is_hand_list(path: Path) -> bool:
    return path.name == "hands-without-receipts.txt" and path.is_file() and not may_be_json(path)


class Found:
    """Sorts what is under the user's paths into files to verify, lists of hands, skipped files and errors."""

    def __init__(self, paths: list[Path], is_receipts: Callable[[Path], bool]) -> None:
        self.is_receipts = is_receipts
        self.files: list[Path] = []
        self.lists: list[Path] = []
        self.skipped: list[Path] = []
        self.errors: list[tuple[Path, str]] = []

        for path in paths:
            count_before = len(self.files) + len(self.errors)
            self.walk(path, is_alone=len(paths) == 1)
            found_nothing = len(self.files) + len(self.errors) == count_before
            if found_nothing and path not in self.lists:
                self.errors.append((path, "the folder has no evidence file and no proof file"))

    def walk(self, named: Path, is_alone: bool) -> None:
        """Adds a path that the user has named. A file is verified whatever it is, except a list beside other paths."""
        try:
            if named.is_dir():
                self.walk_folder(named)
            elif is_hand_list(named) and not is_alone:
                self.lists.append(named)
            else:
                self.files.append(named)
        except OSError as error:
            self.errors.append((named, str(error)))

    def walk_folder(self, folder: Path) -> None:
        """Adds a folder's files at any depth, in order of name. Skips pipes, devices and links to folders."""
        waiting = sorted(folder.iterdir(), reverse=True)
        while waiting:
            path = waiting.pop()
            try:
                if self.is_receipts(path):
                    continue

                is_broken_link = not path.exists()
                if path.is_dir() and not path.is_symlink():
                    waiting += sorted(path.iterdir(), reverse=True)
                elif is_hand_list(path):
                    self.lists.append(path)
                elif is_broken_link or (path.is_file() and may_be_json(path)):
                    self.files.append(path)
                else:
                    self.skipped.append(path)
            except OSError as error:
                self.errors.append((path, str(error)))
