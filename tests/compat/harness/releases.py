"""The folders of the frozen releases."""

from harness.product import ROOT

FROZEN = ROOT / "tests/compat/releases"
LINES = (ROOT / "tests/compat/releases.txt").read_text().splitlines()
# Oldest first.
RELEASES = [FROZEN / line.split()[0] for line in LINES if line and not line.startswith("#")]
