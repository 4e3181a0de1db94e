"""Starts and stops the processes of a benchmark. The databases are in TMPDIR."""

import re
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# Without a handler, these signals would skip the clean-up and leave servers behind.
for number in (signal.SIGTERM, signal.SIGHUP):
    signal.signal(number, lambda received, _: sys.exit(128 + received))


def output(*command):
    return subprocess.check_output([str(word) for word in command], text=True, cwd=ROOT).strip()


def sql(url: str, *commands: str) -> str:
    return output("psql", "--no-psqlrc", "--set=ON_ERROR_STOP=1", "-At", url, *(f"--command={one}" for one in commands))


@contextmanager
def running(*command, stdout=subprocess.DEVNULL, **options):
    with subprocess.Popen(command, stdout=stdout, **options) as process:
        try:
            yield process
            if process.returncode is None and process.poll() is not None:
                raise SystemExit(f"{command} has ended too early")
        finally:
            # No clean shutdown: `clocks` needs a real crash.
            process.kill()


def prepare_log(url):
    """Creates 1 GB of write-ahead log files in advance. A server that has run for a while reuses its old files.

    A new server creates a file for each 16 MB of the log, and all commits wait for that.
    """
    next_file = ["SELECT txid_current()", "SELECT pg_switch_wal()"]
    sql(url, "ALTER SYSTEM SET min_wal_size = '1GB'", "SELECT pg_reload_conf()", *next_file * 64, "CHECKPOINT")


@contextmanager
def postgres() -> Iterator[tuple[str, str]]:
    """Starts a server, and yields the URL of its superuser and its folder."""
    with tempfile.TemporaryDirectory() as folder:
        try:
            url = output("tests/postgres", "start", folder)
            prepare_log(url)
            yield url, folder
        finally:
            output("tests/postgres", "crash", folder)


@contextmanager
def database(args):
    """Creates a database and a key file, and yields the options that `serve` needs for them."""
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        key = Path(folder, "key")
        output(args.dealer, "keys", "new", key)
        url = f"sqlite:{folder}/razz.db" if args.sqlite else stack.enter_context(postgres())[0]
        yield ["--database", url, "--key-file", key]


def start_log(dealer: str, options: list[str]) -> list[str]:
    """Starts the signed log, and returns the options that `serve` needs for it. On SQLite, `serve` does this itself."""
    url, key = options[1], str(Path(options[3]).with_name("tlog-key"))
    if url.startswith("sqlite:"):
        return []
    output(dealer, "migrate", "--database", url)
    output(dealer, "tlog", "new-key", key, "--name", "example.com/bench")
    output(dealer, "tlog", "start", "--database", url, "--tlog-key-file", key)
    return ["--tlog-key-file", key]


@contextmanager
def service(args, options, wrapper=()):
    """Starts a dealer, and yields its address and its process. `wrapper` is a command that runs it."""
    serve = [*wrapper, args.dealer, "serve", "--listen", "127.0.0.1:0", "--migrate", "--log-json", *options]
    with tempfile.NamedTemporaryFile() as errors, running(*serve, stderr=errors) as dealer:
        log = Path(errors.name)
        while not (found := re.search(r'"serving","address":"(.*?)"', log.read_text())):
            if dealer.poll() is not None:
                raise SystemExit(log.read_text())
            time.sleep(0.05)
        yield found[1], dealer
