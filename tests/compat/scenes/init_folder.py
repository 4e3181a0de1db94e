"""A folder that `razz-dealer init` has made: how the release records it, and its probes.

Git keeps no file modes, and the config has absolute paths. So `init/folder.json` has each file's mode and text, with
placeholders for the folder and the database.
"""

import json
import re
import shutil
import stat
import time
import tomllib

import jwt
from harness.keys import DECK_KEY, LOG_SECRET, TOKEN_SECRET, key_line, log_key_line, token_key_base64
from harness.service import serve
from probes.basic_probes import commands, outcome, play_out
from probes.staff_probes import verdict

from scenes.scene import Scene

# A switch and a number, besides the paths that `init` adds.
OPTIONS = "--http-json --cache-mib 32"
# For each key file: a pattern for the generated key, and the public test key that replaces it.
TEST_KEYS = {
    "deck.key": (r"(?m)^razz-dealer-key v1 \w{32} \w{64}$", key_line(DECK_KEY).strip()),
    "tlog.key": (r"(?m)^PRIVATE\+KEY\+\S+$", f"PRIVATE+KEY+{log_key_line(LOG_SECRET).strip()}"),
    "token-key.pem": (r"(?m)^MC4CAQAwBQYDK2VwBCIEI\S{43}$", token_key_base64(TOKEN_SECRET)),
}
# Each command runs on a new copy of the folder, from which `without` is removed.
REPEATS = [
    {"command": "init ."},
    {"command": f"init . {OPTIONS}"},
    {"command": "init . --cache-mib 64"},
    {"command": "init . --database sqlite:other.db"},
    {"command": "init .", "without": "deck.key"},
    {"command": "init .", "without": "token-key.pem"},
    {"command": "init new"},
]


def frozen_folder(sandbox):
    return sandbox.release / sandbox.store / "init"


def placeholders(sandbox):
    database = {"{database}": sandbox.database} if sandbox.store == "postgres" else {}
    return database | {"{folder}": str(sandbox.folder.resolve())}


def clear(sandbox):
    """Removes the usual keys, so that only the config can lead to any."""
    sandbox.environment.pop("RAZZ_KEYS", None)
    for path in sandbox.folder.iterdir():
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()


def files_in(folder):
    """The mode and text of each file, except those of an SQLite database."""
    return {
        str(file.relative_to(folder)): {"mode": f"{stat.S_IMODE(file.stat().st_mode):o}", "text": file.read_text()}
        for file in sorted(folder.rglob("*"))
        if file.is_file() and not file.name.startswith("razz.db")
    }


def use_token(sandbox, client):
    client.metadata = [("authorization", f"Bearer {(sandbox.folder / 'platform.token').read_text().strip()}")]


def record(sandbox):
    """Runs `init` on a folder with the test keys, and plays a hand. Returns the questions of `serve_from_folder`."""
    sandbox.succeed("init generated")
    generated = files_in(sandbox.folder / "generated")
    clear(sandbox)
    for name, (pattern, key) in TEST_KEYS.items():
        text, count = re.subn(pattern, key, generated[name]["text"])
        assert count == 1, f"the format of {name} has changed"
        sandbox.write(name, text)
    sandbox.succeed(f"init . {OPTIONS}" + " --database {database}" * (sandbox.store == "postgres"))
    files = files_in(sandbox.folder)
    for file in files.values():
        for placeholder, value in placeholders(sandbox).items():
            file["text"] = file["text"].replace(value, placeholder)
    with serve(sandbox, "--config", "razz.toml") as client:
        use_token(sandbox, client)
        scene = Scene(client)
        hand = scene.act(scene.deal(scene.table("First", ["ann", "bob"])), "COMPLETE")
    sandbox.dump(frozen_folder(sandbox) / "database.gz")
    content = {"note": "All keys are the public test values of keys.py. They protect nothing.", "files": files}
    (frozen_folder(sandbox) / "folder.json").write_text(json.dumps(content, indent=2) + "\n")
    return [hand["hand_id"]]


def restore(sandbox):
    clear(sandbox)
    for name, file in json.loads((frozen_folder(sandbox) / "folder.json").read_text())["files"].items():
        text = file["text"]
        for placeholder, value in placeholders(sandbox).items():
            text = text.replace(placeholder, value)
        sandbox.write(name, text)
        (sandbox.folder / name).chmod(int(file["mode"], 8))
    sandbox.load(frozen_folder(sandbox) / "database.gz")
    sandbox.migrate()


def extend_token(sandbox):
    """Signs the frozen token again with the folder's key. Only its expiry changes."""
    token = (sandbox.folder / "platform.token").read_text().strip()
    claims = jwt.decode(token, options={"verify_signature": False}) | {"exp": int(time.time()) + 24 * 3600}
    key = (sandbox.folder / "token-key.pem").read_text()
    sandbox.write("platform.token", jwt.encode(claims, key, "EdDSA", jwt.get_unverified_header(token)) + "\n")


def serve_from_folder(sandbox, hand_ids):
    """Serves with only the config. Ending a hand needs the token and the deck key, and signing it the log key."""
    restore(sandbox)
    extend_token(sandbox)
    config = tomllib.loads(sandbox.succeed("config print --config razz.toml"))
    with serve(sandbox, "--config", "razz.toml") as client:
        for hand_id in hand_ids:
            client.metadata = []
            without_token = verdict(client, "GetHand", {"hand_id": hand_id})
            use_token(sandbox, client)
            with_token = verdict(client, "Deposit", {"player_id": "ann", "amount": 1, "request_id": "after-upgrade"})
            assert not with_token["refused"], f"the token is refused: {with_token}"
            hand = play_out(client, client.call("GetHand", hand_id=hand_id)["hand"])
            checks = [
                ["code", f"evidence {hand_id} --connect {{service}} --token-file platform.token --out hand.json"],
                ["word", "verify hand.json --verifier-key tlog.key.pub"],
                ["code", "tokens issue --key token-key.pem --role auditor --name eve"],
            ]
            yield {
                "config": {name: config[name] for name in ("http-json", "cache-mib")},
                "without_token": without_token,
                "hand": outcome(hand),
                "commands": list(commands(sandbox, checks)),
            }
    sandbox.succeed("reconcile --database {database} --key-file deck.key")


def run_again(sandbox, questions):
    """The exit code of each `init`, the files that it changes, and the modes of those that it creates."""
    for question in questions:
        restore(sandbox)
        if "without" in question:
            (sandbox.folder / question["without"]).unlink()
        before = files_in(sandbox.folder)
        code = sandbox.run(question["command"]).returncode
        after = files_in(sandbox.folder)
        yield {
            "code": code,
            "changed": [name for name, file in before.items() if after.get(name) != file],
            "created": {name: file["mode"] for name, file in after.items() if name not in before},
        }
