"""The programs of docs/examples work as copies.

test_director.py and test_seamless.py run copies of their programs against a dealer.
"""

import json
import subprocess
import sys
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).resolve().parents[3]
EXAMPLES = ROOT / "docs/examples"
RELEASE = ROOT / "tests/compat/releases/2f066a2"
# What each program needs beside it, its arguments, and a pattern for its output.
PROGRAMS = {
    "director.py": ([], ["--help"], "Direct a tournament"),
    "seamless.py": ([], ["--help"], "A seamless wallet"),
    "verify_proof.py": ([], ["--vectors", ROOT / "tests/clients/vectors.json"], ", 0 wrong"),
    "open_cards.py": (["verify_proof.py"], ["--vectors", ROOT / "tests/clients/sealed-cards.json"], ", 0 wrong"),
    "verify_evidence.py": (
        ["evidence", "verify_proof.py", "open_cards.py"],
        [RELEASE / "sqlite/evidence/player.json", "--verifier-key", RELEASE / "sqlite/kept/verifier-key"],
        "^PROVED",
    ),
}


class Examples(unittest.TestCase):
    def python(self, folder: Path, *arguments: str | Path) -> str:
        done = subprocess.run([sys.executable, "-BE", *arguments], cwd=folder, capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_a_copy_runs_outside_the_repository(self) -> None:
        for program, (needs, arguments, expected) in PROGRAMS.items():
            with self.subTest(program), TemporaryDirectory() as folder:
                subprocess.run(["cp", "-R", *(EXAMPLES / name for name in (program, *needs)), folder], check=True)
                self.assertRegex(self.python(Path(folder), program, *arguments), expected)

    def test_verify_evidence_refuses_a_key_that_was_appended_in_another_encoding(self) -> None:
        folder = Path(self.enterContext(TemporaryDirectory()))
        key = (RELEASE / "sqlite/kept/verifier-key").read_text()
        (folder / "good").write_bytes(f"# {'日志' * 20}\n{key}".encode("utf-16"))
        (folder / "mixed").write_bytes(key.encode("utf-16") + key.encode())
        verify = [EXAMPLES / "verify_evidence.py", RELEASE / "sqlite/evidence/player.json", "--verifier-key"]

        refused = subprocess.run([sys.executable, "-BE", *verify, "mixed"], cwd=folder, capture_output=True, text=True)

        self.assertEqual(refused.returncode, 2)
        self.assertIn("appended in another encoding", refused.stdout + refused.stderr)
        self.assertRegex(self.python(folder, *verify, "good"), "^PROVED")

    def test_open_cards_reads_files_as_windows_saves_them(self) -> None:
        folder, program = Path(self.enterContext(TemporaryDirectory())), EXAMPLES / "open_cards.py"
        vectors = json.loads((ROOT / "tests/clients/sealed-cards.json").read_bytes())
        case = vectors["vectors"][1]
        files = {"key": case["secret_key"], "vectors": json.dumps(vectors | {"vectors": [case]})}
        options = [f"--hand={case['hand_id']}", f"--seat={case['seat']}", f"--sealed={''.join(case['sealed'])}"]
        for encoding in ("utf-8", "utf-16-le", "utf-16-be"):
            for name, text in files.items():
                (folder / name).write_bytes(f"\ufeff{text}\r\n".encode(encoding))
            self.assertIn(case["expect"][0][2], self.python(folder, program, "--key=key", *options))
            self.assertIn(", 0 wrong", self.python(folder, program, "--vectors=vectors"))

    def test_vectors_with_a_repeated_field_are_refused(self) -> None:
        path = Path(self.enterContext(TemporaryDirectory())) / "vectors"
        for program in ("verify_proof.py", "open_cards.py"):
            _, (option, vectors), _ = PROGRAMS[program]
            path.write_bytes(vectors.read_bytes().replace(b"{", b'{"format": "other",', 1))

            done = subprocess.run([sys.executable, "-BE", EXAMPLES / program, option, path], capture_output=True)

            self.assertEqual(done.returncode, 2, program)
            self.assertIn(b"a field occurs twice", done.stderr)


if __name__ == "__main__":
    unittest.main()
