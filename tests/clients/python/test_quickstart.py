"""Runs each code block of docs/api/quickstart.md, and compares its output with the block that follows it.

RAZZ_DEALER names the program, and NODE_PROJECT a folder in which the npm package is installed. Only the address is
changed: the sandbox listens on a free port. In the page's output, "..." stands for a string that differs in each run,
and a line of only ... stands for lines that the page leaves out.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import unittest
from pathlib import Path
from tempfile import TemporaryDirectory

ROOT = Path(__file__).resolve().parents[3]
PAGE = (ROOT / "docs/api/quickstart.md").read_text(encoding="utf-8")
DEADLINE_SECONDS = 120
SEPARATOR = "[end of block]"

WATCH = "curl -sSN"
# The block that watches has a terminal of its own. The others continue once curl has saved the stream's headers.
THIRD_TERMINAL = """
mkdir watcher
echo 'dump-header = watcher/headers' >watcher/.curlrc
(export CURL_HOME=watcher; {code}) >watcher/output 2>&1 &
until [ -s watcher/headers ]; do kill -0 $!; sleep 0.05; done
"""


def shell_command(language: str, code: str) -> str:
    if code.startswith(WATCH):
        return THIRD_TERMINAL.format(code=code)
    return {
        "sh": code,
        "python": shlex.join([sys.executable, "-Bc", code]),
        "ts": shlex.join(["node", "--input-type=module", "--eval", code]),
    }[language]


class Quickstart(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.folder = Path(self.enterContext(TemporaryDirectory()))
        (folder / "target/debug").mkdir(parents=True)
        (folder / "target/debug/razz-dealer").symlink_to(Path(os.environ["RAZZ_DEALER"]).resolve())
        (folder / "node_modules").symlink_to(Path(os.environ["NODE_PROJECT"], "node_modules").resolve())
        self.env = {"PATH": os.environ["PATH"], "HOME": str(folder)}

    def assert_shown(self, output: str, shown: str) -> None:
        pattern = '"[^"]+"'.join(map(re.escape, shown.strip().split('"..."')))
        pattern = pattern.replace(re.escape("\n...\n"), r"\n(?:.+\n)+")
        self.assertTrue(re.fullmatch(pattern, output.strip()), f"the page shows:\n{shown}\nthe output is:\n{output}")

    def start_sandbox(self, block: str) -> str:
        """Returns the sandbox's first line, with the address that the block's last command asks for."""
        *setup, command = block.splitlines()
        (self.shown_address,) = re.findall(r"--listen (\S+)", command)
        script = "\n".join([*setup, "exec " + command.replace(self.shown_address, "127.0.0.1:0")])

        sandbox = self.enterContext(
            subprocess.Popen(["bash", "-ec", script], cwd=self.folder, env=self.env, stdout=subprocess.PIPE, text=True)
        )
        self.addCleanup(sandbox.terminate)
        assert sandbox.stdout
        line: str = sandbox.stdout.readline()
        self.address = json.loads(line)["address"]
        return line.replace(self.address, self.shown_address)

    def bash(self, script: str) -> str:
        self.assertEqual(set(re.findall(r"127\.0\.0\.1:\d+", script)), {self.shown_address})
        command = ["bash", "-euo", "pipefail", "-c", script.replace(self.shown_address, self.address)]
        done = subprocess.run(
            command, cwd=self.folder, env=self.env, capture_output=True, text=True, timeout=DEADLINE_SECONDS
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def watched_until(self, last_line: str) -> str:
        """Returns the third terminal's output. Its curl ends when the sandbox does."""
        output = self.folder / "watcher/output"
        deadline = time.monotonic() + DEADLINE_SECONDS
        while f"{last_line}\n" not in output.read_text() and time.monotonic() < deadline:
            time.sleep(0.05)
        return output.read_text()

    def test_each_block_prints_what_the_page_shows(self) -> None:
        examples = re.findall(r"```(\w+)\n([^`]*)```\n```text\n([^`]*)```", PAGE)
        self.assertEqual(4 * len(examples), PAGE.count("```"), "each code block needs a text block with its output")
        if not shutil.which("grpcurl"):
            print("NOT RUN: the quickstart's grpcurl command. Install grpcurl, micromamba or conda", flush=True)
            examples = [example for example in examples if not example[1].startswith("grpcurl")]
        (_, start, ready), *steps = examples
        self.assert_shown(self.start_sandbox(start), ready)

        script = f"\necho '{SEPARATOR}'\n".join(shell_command(language, code) for language, code, _ in steps)
        outputs = self.bash(f"exec 2>&1\n{script}").split(SEPARATOR)
        for output, (_, code, shown) in zip(outputs, steps, strict=True):
            with self.subTest(code.splitlines()[0]):
                watches = code.startswith(WATCH)
                self.assert_shown(self.watched_until(shown.splitlines()[-1]) if watches else output, shown)


if __name__ == "__main__":
    unittest.main()
