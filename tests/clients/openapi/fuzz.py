"""`fuzz.py OPTION...` runs schemathesis with these options against a sandbox. RAZZ_FUZZ_SEED chooses the seed."""

import json
import os
import subprocess
import sys
from copy import deepcopy
from pathlib import Path
from tempfile import TemporaryDirectory

from sandbox import DOCUMENT, EVENTS, PATHS, PUBLISHED, STREAMS, start_sandbox

HERE = Path(__file__).resolve().parent


def allow_numbers(schemas):
    """The dealer also reads an amount as a number, so the fuzzer sends both. Responses must still have strings."""
    for name, published in PUBLISHED["components"]["schemas"].items():
        is_request = published.get("additionalProperties") is False
        for field in schemas[name].get("properties", {}).values():
            if is_request and field.get("format") == "int64":
                field["type"] = ["string", "integer"]


def main():
    seed = os.environ.get("RAZZ_FUZZ_SEED", "1")
    document = deepcopy(DOCUMENT)
    allow_numbers(document["components"]["schemas"])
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
