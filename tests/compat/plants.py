"""A deliberate break for each test: in a wrapper around the binary, or in a copy of the frozen files."""

import json
import re
import shlex
import shutil
from pathlib import Path


def wrapper(script):
    """Runs this shell code in place of the binary, which is "$real"."""
    return lambda _folder, _name: script


def edit(pattern, old, new):
    """Replaces the first match of a regular expression in the first of these files. {name} is that of the test."""

    def plant(folder, name):
        file = min(folder.glob(pattern.format(name=name, store=name.partition("/")[0])))
        text, count = re.subn(old, new, file.read_text(), count=1)
        if count == 0:
            raise LookupError(f"{file} has no {old}")
        file.write_text(text)

    return plant


def damage_tokens(folder, name):
    """Cuts the end off each token, as if its format had changed."""
    file = folder / f"{name}.jsonl"
    pairs = [json.loads(line) for line in file.read_text().splitlines()]
    for (_, request), _ in pairs:
        for field in request.keys() & {"resume_token", "page_token"}:
            request[field] = request[field][:-4]
    file.write_text("".join(f"{json.dumps(pair)}\n" for pair in pairs))


# For each test: the break, and what the failure must say.
PLANTS = {
    "options": (wrapper('"$real" "$@" | sed s/RAZZ_CACHE_MIB/RAZZ_CACHE/'), "--cache-mib.variable was"),
    "config": (wrapper('sed -i s/^cache-mib/cache/ config.toml; exec "$real" "$@"'), 'no option "cache"'),
    "exit-codes": (wrapper('"$real" "$@" || exit 1'), "answer.code was 3, and is 1"),
    "proofs": (edit("proofs/card.json", r'"position": 0', '"position": 1'), "answer.code was 0, and is 1"),
    "metrics": (edit("metrics.jsonl", "razz_rake", "razz_takings"), "razz_takings"),
    "commands": (wrapper('"$real" "$@" | sed s/PokerStars/Stars/'), "answer.text[0] was"),
    "calls": (edit("{name}.jsonl", r'"rake":"[1-9]', '"rake":"99'), ".rake was"),
    "repeats": (edit("{name}.jsonl", r'(?<="amount":2000,"request_id":")', "new-"), "answer.wallet.balance was"),
    "tokens": (damage_tokens, "answer.events is missing"),
    "play": (wrapper('[ "$1" = reconcile ] && exit 1; exec "$real" "$@"'), "`reconcile --database {database}` ended"),
    "overdue": (edit("{name}.jsonl", "HAND_STATUS_SETTLED", "HAND_STATUS_VOIDED"), "answer.status was"),
    # With another checksum, it is not the database of that commit.
    "refused": (edit("{store}/0001_*.sql", "^", "-- Another schema.\n"), "`serve --listen 127.0.0.1:0` ended with"),
}


def planted(plant, name, binary, folder, scratch):
    """The binary and the folder with the break."""
    copy = shutil.copytree(folder, scratch / folder.name)
    if script := plant(copy, name):
        real, binary = Path(binary).resolve(), scratch / "razz-dealer"
        binary.write_text(f"#!/bin/sh\nreal={shlex.quote(str(real))}\n{script}\n")
        binary.chmod(0o755)
    return binary, copy
