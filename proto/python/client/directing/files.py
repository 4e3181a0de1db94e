"""The files of a director."""

import json
import os
import re
from pathlib import Path

from ..text_files import read_text


def save(path: Path, content: object) -> None:
    """Writes JSON. After a crash, the file has all of the old content or all of the new."""
    draft = path.with_name(f"{path.name}.tmp")
    with draft.open("w") as file:
        json.dump(content, file)
        file.flush()
        os.fsync(file.fileno())
    draft.replace(path)
    folder = os.open(path.parent, os.O_RDONLY)
    os.fsync(folder)
    os.close(folder)


def read_players(path: Path) -> dict[str, str]:
    """The display name for each id. Each line has an id, and optionally a name."""
    players = {}
    for number, line in enumerate(read_text(path).splitlines(), 1):
        if not line.strip():
            continue
        player, *words = line.split()
        if not re.fullmatch("[!-~]{1,64}", player) or player == "house" or player in players:
            raise ValueError(f"{path}:{number}: an id has 1 to 64 ASCII characters, occurs once, and is not `house`")
        players[player] = " ".join(words)
    return players
