"""Checks what users of the OpenAPI file of the last release rely on. That release's files come from git."""

import json
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

from sandbox import PATHS, PUBLISHED, ROOT

RELEASE = (ROOT / "tests/compat/releases.txt").read_text(encoding="utf-8").splitlines()[-1].split()[0]
FILE = "docs/api/openapi.json"
TESTS = "tests/clients/openapi"


class Release(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(TemporaryDirectory()))
        archive = subprocess.check_output(["git", "archive", RELEASE, FILE, TESTS], cwd=ROOT)
        subprocess.run(["tar", "-xf", "-"], input=archive, cwd=self.folder, check=True)

    def test_released_client_passes_its_own_tests_with_this_dealer(self):
        options = ["--path", FILE, "--meta", "none", "--output-path", f"{TESTS}/razz_json"]
        subprocess.run(["openapi-python-client", "generate", *options], cwd=self.folder, check=True)

        subprocess.run([sys.executable, self.folder / TESTS / "test_generated_client.py"], check=True)

    def test_released_names_and_required_fields_remain(self):
        released = json.loads((self.folder / FILE).read_text(encoding="utf-8"))

        for path, item in released["paths"].items():
            self.assertEqual(PATHS[item["post"]["operationId"]], path)
        for name, old in released["components"]["schemas"].items():
            new = PUBLISHED["components"]["schemas"][name]
            for key in ("properties", "required", "enum"):
                self.assertLessEqual(set(old.get(key, [])), set(new.get(key, [])), name)


if __name__ == "__main__":
    unittest.main()
