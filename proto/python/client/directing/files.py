"""Reads and writes a director's files."""

import json
import os
import re
from pathlib import Path

from ..text_files import read_text


def save(path: Path, content: object) -> None:
    """Writes `content` as JSON atomically, so that a crash leaves either the old file or the new one."""
    draft = path.with_name(f"{path.name}.tmp")
    with draft.open("w") as file:
        json.dump(content, file)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(path)

    # Sync the directory too, so that the rename survives a crash. Windows cannot open directories.
    if os.name != "nt":
        folder = os.open(path.parent, os.O_RDONLY)
        os.fsync(folder)
        os.close(folder)


def read_players(path: Path) -> dict[str, str]:
    """Reads a players file, and returns the display names by ID. Each line has an ID and an optional name."""
    players = {}
    for number, line in enumerate(read_text(path).splitlines(), 1):
        if not line.strip():
            continue

        player, *words = line.split()
        is_valid_id = re.fullmatch("[!-~]{1,64}", player) and player != "house"
        if not is_valid_id or player in players:
            raise ValueError(
                f"{path}:{number}: an id has 1 to 64 ASCII characters, occurs once, and is not `house`. "
                "A space separates the name from the id, as in `zoe Zoë Lee`"
            )
        players[player] = " ".join(words)
    return players
