"""Generates clients with the commands of the manual, and runs the programs in `programs/` with them.

`PROGRAM play URL` plays a hand, overdraws a wallet, and prints what it saw. `PROGRAM copy` reads a list of bodies with
the names of their schemas, parses each with its generated model, and prints the models as a JSON list.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import unittest
from contextlib import closing
from datetime import datetime
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

from examples import example
from receiver import start_receiver
from sandbox import PATHS, ROOT, STREAMS, Api, CallError, schema, start_sandbox

MANUAL = (ROOT / "docs/api/generated-clients.md").read_text(encoding="utf-8")
# Java's optimising compiler costs more than it saves in such a short run.
VARIABLES = {"JAVA_OPTS": "-XX:TieredStopAtLevel=1", "PYTHONPATH": "razz", "GOPROXY": "off"}
# The large Python client is then compiled only once, in its temporary folder.
VARIABLES["PYTHONDONTWRITEBYTECODE"] = ""
NEW_FIELD = "fieldOfALaterRelease"


@cache
def collect_bodies():
    """A real request and response of each call, an error, and the webhooks that the calls caused."""
    with start_receiver() as receiver, start_sandbox("--webhook-url", receiver.url) as url:
        api = Api(url)
        # An export without hands has no message.
        example(api, "GetEvidence")

        bodies = []
        for call in PATHS:
            request = example(api, call)
            if call in STREAMS:
                with closing(api.stream(call, request)) as messages:
                    response = next(messages)
            else:
                response = api.call(call, request)
            bodies += [(f"{call}Request", request), (f"{call}Response", response)]
        # A message without fields has no model.
        bodies = [(name, body) for name, body in bodies if schema(name)["properties"]]

        with unittest.TestCase().assertRaises(CallError) as caught:
            api.post("Deposit", {})
        return [*bodies, ("ErrorBody", caught.exception.body), *(("WebhookBody", it) for it in receiver.read_all(api))]


def imitate_later_release(value):
    """Adds a field to each object, and replaces each enum value with an unknown one."""
    if isinstance(value, list):
        return [imitate_later_release(item) for item in value]
    if isinstance(value, dict):
        return {key: imitate_later_release(member) for key, member in value.items()} | {NEW_FIELD: 1}
    return f"{value}_NEW" if re.fullmatch(r"[A-Z]+_[A-Z_]+|invalid_argument", str(value)) else value


def normalise(value):
    """Removes what a model may change: the unknown field, and the format of a time. PHP writes only whole seconds."""
    if isinstance(value, list):
        return [normalise(item) for item in value]
    if isinstance(value, dict):
        return {key: normalise(member) for key, member in value.items() if key != NEW_FIELD}
    is_time = re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:.+Z]+", str(value))
    return datetime.fromisoformat(value).replace(microsecond=0) if is_time else value


class Client:
    """A subclass has `generator`, which selects a command of the manual, and `build`, which returns its program."""

    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(TemporaryDirectory()))
        shutil.copytree(Path(__file__).with_name("programs"), cls.folder, dirs_exist_ok=True)
        (cls.folder / "docs").symlink_to(ROOT / "docs")
        (cls.folder / "node_modules").symlink_to(Path(sys.prefix, "node_modules"))

        (command,) = [line for line in MANUAL.splitlines() if cls.generator in line]
        cls.execute(*shlex.split(command))
        cls.program = cls.build()

    @classmethod
    def execute(cls, *command, stdin=""):
        variables = os.environ | VARIABLES
        done = subprocess.run(command, input=stdin, cwd=cls.folder, env=variables, capture_output=True, text=True)
        assert done.returncode == 0, f"{command} failed:\n{done.stdout}{done.stderr}"
        return done.stdout

    @classmethod
    def compile_typescript(cls, name):
        cls.execute("npx", "tsc", "--strict", "--target", "es2022", "--module", "node16", f"{name}.ts")
        return ["node", f"{name}.js"]

    def test_client_plays_a_hand_and_reads_an_error(self):
        with start_sandbox() as url:
            lines = self.execute(*self.program, "play", url).splitlines()

        self.assertEqual(lines, ["HAND_STATUS_SETTLED", "BALANCE_TOO_LOW failed_precondition razz.dealer.v1"])


class ClientWithModels(Client):
    def assert_models_keep(self, bodies):
        samples = json.dumps([{"schema": name, "body": body} for name, body in bodies])
        copies = json.loads(self.execute(*self.program, "copy", stdin=samples))

        for (name, body), copy in zip(bodies, copies, strict=True):
            self.assertEqual(normalise(copy), normalise(body), name)

    def test_models_keep_all_values_of_calls_and_webhooks(self):
        self.assert_models_keep(collect_bodies())

    def test_models_accept_new_fields_and_enum_values(self):
        received = [(name, body) for name, body in collect_bodies() if not name.endswith("Request")]

        self.assert_models_keep([(name, imitate_later_release(body)) for name, body in received])


class Python(ClientWithModels, unittest.TestCase):
    generator = "-g python "

    @classmethod
    def build(cls):
        return [sys.executable, "client.py"]

    def test_program_of_the_manual_deposits_chips(self):
        program = re.search(r"```python\n(.*?)```", MANUAL, re.DOTALL)[1]

        with start_sandbox() as url:
            output = self.execute(sys.executable, "-c", program.replace("http://127.0.0.1:50051", url))

        self.assertEqual(output, "1000\n")


class Php(ClientWithModels, unittest.TestCase):
    generator = "-g php "

    @classmethod
    def build(cls):
        cls.execute("phpcs", "--standard=PSR12", "client.php")
        return ["php", "client.php"]


class Go(ClientWithModels, unittest.TestCase):
    generator = "-g go "

    @classmethod
    def build(cls):
        # Go cannot look up a type by its name.
        models = "".join(f'models["{name}"] = openapi.{name}{{}}\n' for name in dict(collect_bodies()))
        (cls.folder / "models.go").write_text(f'package main\nimport "client/razz"\nfunc init() {{\n{models}}}\n')
        # The generated package becomes part of the program's module.
        (cls.folder / "razz/go.mod").unlink()
        cls.execute("go", "mod", "init", "client")

        assert not cls.execute("gofmt", "-l", "client.go"), "run gofmt on client.go"
        cls.execute("go", "vet")
        cls.execute("go", "build")
        return ["./client"]


class TypeScript(ClientWithModels, unittest.TestCase):
    generator = "-g typescript-fetch "

    @classmethod
    def build(cls):
        return cls.compile_typescript("client")


class OpenapiFetch(Client, unittest.TestCase):
    generator = "npx openapi-typescript "

    @classmethod
    def build(cls):
        return cls.compile_typescript("fetch")

    def test_types_fit_calls_and_webhooks(self):
        lines = [f'({json.dumps(body)}) satisfies components["schemas"]["{name}"];' for name, body in collect_bodies()]
        (self.folder / "bodies.ts").write_text("\n".join(['import type { components } from "./razz";', *lines]))

        self.compile_typescript("bodies")


if __name__ == "__main__":
    unittest.main()
