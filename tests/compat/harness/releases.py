"""The folders of the frozen releases."""

from harness.product import ROOT

FROZEN = ROOT / "tests/compat/releases"
LINES = (ROOT / "tests/compat/releases.txt").read_text().splitlines()
# The version of each folder, oldest first.
VERSIONS = dict(line.split()[:2] for line in LINES if line and not line.startswith("#"))
RELEASES = [FROZEN / name for name in VERSIONS]
# These files of a release test only its interfaces. The others test its stored data.
INTERFACE_FILES = (
    "config.jsonl",
    "console.jsonl",
    "exit-codes.jsonl",
    "gzip.jsonl",
    "health.jsonl",
    "init-again.jsonl",
    "json-calls.jsonl",
    "json-errors.jsonl",
    "metrics.jsonl",
    "options.jsonl",
    "postgres/views.jsonl",
    "python.jsonl",
    "sandbox.jsonl",
    "streams.jsonl",
    "typescript-types.jsonl",
    "typescript.jsonl",
)


def is_before(name, version):
    """Whether the folder with this name has a release from before `version`."""
    own, other = ([int(part) for part in text.split(".")] for text in (VERSIONS[name], version))
    return own < other


def interface_files(releases):
    return [file for release in releases for name in INTERFACE_FILES if (file := release / name).exists()]


if __name__ == "__main__":
    # `freeze` runs this before it adds a release.
    for superseded in interface_files(RELEASES):
        superseded.unlink()
