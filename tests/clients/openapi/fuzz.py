"""`fuzz.py OPTION...` runs schemathesis with these options against a sandbox. RAZZ_FUZZ_SEED chooses the seed."""

import json
import os
import subprocess
import sys
from copy import deepcopy
from pathlib import Path
from tempfile import TemporaryDirectory

from sandbox import DOCUMENT, EVENTS, PATHS, STREAMS, start_sandbox

HERE = Path(__file__).resolve().parent


def main():
    seed = os.environ.get("RAZZ_FUZZ_SEED", "1")
    document = deepcopy(DOCUMENT)
    # `events_match_schema` in hooks.py checks these instead.
    for call in STREAMS:
        document["paths"][PATHS[call]]["post"]["responses"]["200"]["content"][EVENTS] = {}
    with TemporaryDirectory() as folder, start_sandbox() as url:
        Path(folder, "openapi.json").write_text(json.dumps(document))
        command = [Path(sys.executable).with_name("schemathesis"), "--config-file", HERE / "schemathesis.toml"]
        command += ["run", "openapi.json", "--url", url, "--seed", seed, "--suppress-health-check", "all"]
        variables = {"SCHEMATHESIS_HOOKS": "hooks", "PYTHONPATH": str(HERE), "PYTHONHASHSEED": "0"}
        variables |= {"RAZZ_FUZZ_URL": url, "RAZZ_FUZZ_SEED": seed}
        return subprocess.run([*command, *sys.argv[1:]], cwd=folder, env=os.environ | variables).returncode


if __name__ == "__main__":
    sys.exit(main())
