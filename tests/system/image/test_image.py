"""Tests of the image, and of the commands that compose.yaml runs in it. Start them with tests/system/image/run."""

import re
import shutil
import subprocess
import unittest
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from urllib.parse import urlsplit

import yaml
from images import BASE, CLONE, ROOT, SCRATCH, TIMEOUT, CommandError, Container, build, make_base, make_clone, run
from serving import Failed, wait_until

SERVICES = yaml.safe_load((ROOT / "deploy/compose.yaml").read_text())["services"]


def setUpModule() -> None:
    run("ip", "link", "set", "lo", "up")
    make_clone()
    make_base()


@cache
def image(target: str) -> str:
    return build(target, *([] if target == "dealer" else [f"--target={target}"]))


def environment(service: str) -> dict[str, str]:
    """The variables of a service, filled in from .env. The test has no collector."""
    values = dict(line.split("=", 1) for line in (CLONE / "deploy/.env").read_text().splitlines())
    return {
        name: values[name] if value is None else re.sub(r"\$\{(\w+).*?\}", lambda match: values[match[1]], str(value))
        for name, value in SERVICES[service].get("environment", {}).items()
        if not name.startswith("OTEL_")
    }


@contextmanager
def running(command: list[str]) -> Iterator[subprocess.Popen[bytes]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            yield process
        finally:
            process.kill()


def wait_for(command: list[str], text: str, process: subprocess.Popen[bytes]) -> None:
    """Polls while the process runs, until the command succeeds and prints this text."""

    def prints_text() -> bool:
        result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT)
        assert result.returncode != 2, result
        if result.returncode != 0 or text not in result.stdout:
            raise Failed(result)
        return True

    wait_until(prints_text, process=process, seconds=TIMEOUT, pause=0.5)


class Image(unittest.TestCase):
    def play(self, container: Container, user: int, settings: dict[str, str], *login: str) -> None:
        """Runs the image's default command until bots have finished a hand, then stops it and audits the database."""
        with running(container.entrypoint(**settings)) as dealer:
            wait_for(container.entrypoint("health", **settings), "", dealer)
            self.assertIn("Uid:" + f"\t{user}" * 4, Path(f"/proc/{dealer.pid}/status").read_text())
            if check := container.config.get("Healthcheck"):
                wait_for(container.command(*check["Test"][1:], **settings), "", dealer)
            with running(container.entrypoint("bots", "--players=2", "--pace=0.05", *login)) as bots:
                wait_for(container.entrypoint("hands", *login), " settled ", bots)
            dealer.terminate()
            self.assertEqual(dealer.wait(TIMEOUT), 0)
        run(*container.command("razz-dealer", "reconcile", **{"RAZZ_DATABASE": "razz-dealer.db", **settings}))

    def test_plays_a_hand_with_the_defaults(self) -> None:
        self.play(Container(image("dealer"), ["data:/data"]), 10001, {})

    def test_contents(self) -> None:
        container = Container(image("dealer"), [])
        root = container.root
        self.assertEqual(run("find", root, "!", "-perm", "-004"), "")
        owned = run("find", root, "!", "-uid", "0", "-printf", "%P\n")
        self.assertCountEqual(owned.split("\n"), ["data", "keys", "tokens"])
        self.assertEqual((root / "tmp").stat().st_mode & 0o7777, 0o1777)
        self.assertCountEqual([path.name for path in root.glob("**/bin/*")], ["install", "razz-dealer"])
        for pattern in (
            "etc/ssl/certs/ca-certificates.crt",
            "usr/share/licenses/razz-dealer/LICENSE-MIT",
            "usr/share/licenses/razz-dealer/tokio-1*/LICENSE",
            "usr/share/doc/libc6/copyright",
            "var/lib/dpkg/status.d/libc6",
        ):
            self.assertTrue(list(root.glob(pattern)), pattern)
        run(*container.command("/usr/local/bin/install", "--version"))
        version = container.config["Labels"]["org.opencontainers.image.version"]
        self.assertIn(version, run(*container.entrypoint("--version")))

    def test_compile_error_fails_the_build(self) -> None:
        image("dealer")
        main = CLONE / "src/main.rs"
        self.addCleanup(main.write_text, main.read_text())
        main.write_text(main.read_text() + 'compile_error!("planted");\n')
        with self.assertRaisesRegex(CommandError, "the cache has a previous binary\ncompile_error"):
            build("broken")
        for folder in SCRATCH.glob("buildah-cache*"):
            shutil.rmtree(folder)
        with self.assertRaisesRegex(CommandError, "(?<!previous binary\n)compile_error"):
            build("broken")

    def test_build_arguments(self) -> None:
        arguments = f"RUST_IMAGE={BASE} RUNTIME_IMAGE={BASE} CARGO_PROFILE=quick USER_ID=1234 GROUP_ID=0 REVISION=abc"
        tag = build("custom", "--format=docker", *(f"--build-arg={argument}" for argument in arguments.split()))
        container = Container(tag, ["custom:/data"])
        self.assertEqual(container.config["Labels"]["org.opencontainers.image.revision"], "abc")
        self.assertIn("Healthcheck", container.config)
        self.assertTrue((container.root / "lib").is_symlink())
        run(*container.command("/usr/local/bin/install", "--version"))
        self.play(container, 1234, {})

    def start_postgres(self) -> str:
        """Starts Postgres as a failed first start leaves it, then adds the roles. Returns its port."""
        server = run(ROOT / "tests/postgres", "start", SCRATCH / "postgres")
        self.addCleanup(run, ROOT / "tests/postgres", "stop", SCRATCH / "postgres")
        port = str(urlsplit(server).port)
        inside = ["env", f"PGPORT={port}", *(f"{name}={value}" for name, value in environment("postgres").items())]
        kind, *check = SERVICES["postgres"]["healthcheck"]["test"]
        if kind == "CMD-SHELL":
            check = ["sh", "-c", check[0].replace("$$", "$")]
        run("psql", server, "--command=CREATE DATABASE razz")
        with self.assertRaisesRegex(CommandError, 'role "dealer" does not exist'):
            run(*inside, *check)
        run(*inside, "psql", server, "--set=ON_ERROR_STOP=1", f"--file={CLONE}/deploy/roles.sql")
        run(*inside, *check)
        return port

    def test_services_of_compose(self) -> None:
        port = self.start_postgres()
        containers = {
            name: Container(image(SERVICES[name]["build"]["target"]), SERVICES[name].get("volumes", []))
            for name in ("keys", "migrate", "deck-key", "log-key", "dealer-1")
        }
        # These run again at every start.
        for name in ("keys", "migrate", "deck-key", "log-key") * 2:
            command = [word.replace("$$", "$") for word in SERVICES[name]["command"]]
            run(*containers[name].entrypoint(*command, PGPORT=port, **environment(name)))
        issue = re.findall(r"'(razz-dealer tokens issue [^']*)'", (ROOT / "docs/operate/containers.md").read_text())[0]
        run(*containers["keys"].entrypoint(f"umask 077; {issue} >/keys/lobby.token"))
        settings = {"PGPORT": port, **environment("dealer-1")}
        self.play(containers["dealer-1"], 10001, settings, "--token-file=/keys/lobby.token")
        self.assertEqual((SCRATCH / "volume-witness-1/witness").stat().st_uid, 10001)
        self.assertIn("already started", run(*containers["dealer-1"].entrypoint("tlog", "start", **settings)))

        # A restore must work although the dealer cannot write to /keys, and must tell the new verifier key.
        run(*containers["dealer-1"].entrypoint("recover", "--hold", **settings))
        output = run(*containers["dealer-1"].entrypoint("recover", "--resume", "-", **settings), stdin="\n")
        self.assertRegex(output, re.escape(environment("log-key")["LOG_NAME"]) + r"/\S+\+[0-9a-f]{8}\+")


if __name__ == "__main__":
    unittest.main()
