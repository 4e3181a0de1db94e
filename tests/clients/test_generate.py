"""Runs the documented command of proto/buf.gen.yaml on a copy of the protos. It needs buf and protoc on the PATH."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMMAND = "cd proto && buf generate --output .."
# How each language defines a message.
DEFINITIONS = {
    "cpp": r"class [^;{]*?(\w+) final",
    "csharp": r"public sealed partial class (\w+)",
    "java": r"public final class (\w+) extends",
    "php": r"class (\w+) extends",
    "ruby": r"(\w+) = .*\.msgclass",
}


def find(pattern: str, folder: Path) -> set[str]:
    files = [file for file in folder.rglob("*") if file.is_file()]
    return {name for file in files for name in re.findall(f"(?m)^ *{pattern}", file.read_text("latin-1"))}


class Generate(unittest.TestCase):
    def generate(self, command: str) -> Path:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "proto", folder / "proto", ignore=shutil.ignore_patterns("node_modules", "gen"))
        result = subprocess.run(["sh", "-c", command], cwd=folder, capture_output=True, text=True, check=False)
        # buf only warns when it drops a file.
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        return folder / "gen"

    def test_the_command_is_the_documented_one(self) -> None:
        for page in ("proto/buf.gen.yaml", "docs/api/gateway.md"):
            self.assertTrue(f"{COMMAND}\n" in (ROOT / page).read_text(), page)

    def test_each_language_gets_the_whole_api_and_no_records(self) -> None:
        generated = self.generate(COMMAND)
        api, records = (find(r"message (\w+)", ROOT / "proto/razz" / name) for name in ("dealer", "record"))
        self.assertIn("Hand", api)
        self.assertEqual({folder.name for folder in generated.iterdir()}, set(DEFINITIONS))
        for language, pattern in DEFINITIONS.items():
            with self.subTest(language):
                self.assertEqual(find(pattern, generated / language) & (api | records), api)
        self.assertTrue((generated / "cpp/google/api/field_behavior.pb.h").is_file())

    def test_generating_all_protos_loses_no_file(self) -> None:
        generated = self.generate(f"{COMMAND} .")
        for name in ("Hand.cs", "Settings.cs"):
            self.assertEqual(len(list(generated.rglob(name))), 2, name)


if __name__ == "__main__":
    unittest.main()
