"""Runs `razz-dealer sandbox` for the duration of a test."""

import asyncio
import json
import os
import signal
import subprocess
import sys
import time
from contextlib import ExitStack, suppress
from tempfile import TemporaryFile
from typing import IO

from .arguments import check_token, lists_parameters, seconds, wrong_type
from .async_methods import AsyncClient
from .methods import Client

POLL_SECONDS = 0.01
# How long the process has to exit after its stdin closes, and again after SIGTERM.
STOP_SECONDS = 5
TAIL_BYTES = 8192
INSTALL = "Install a current razz-dealer on the PATH, or set RAZZ_DEALER to its path."


class SandboxError(RuntimeError):
    """The error for a sandbox that could not be started."""


class Output:
    """A temporary file that a child process writes. Reading must not move the child's write position."""

    def __init__(self, file: IO[bytes], files: ExitStack) -> None:
        self.file = file
        if sys.platform == "win32":
            # Windows has no `pread`, so a second handle reads. A temporary file opens again only with O_TEMPORARY.
            self._reader = os.open(self.file.name, os.O_RDONLY | os.O_BINARY | os.O_TEMPORARY)
            files.callback(os.close, self._reader)

    def tail(self) -> str:
        start = max(0, os.fstat(self.file.fileno()).st_size - TAIL_BYTES)
        if sys.platform == "win32":
            os.lseek(self._reader, start, os.SEEK_SET)
            content = os.read(self._reader, TAIL_BYTES)
        else:
            content = os.pread(self.file.fileno(), TAIL_BYTES, start)
        return content.decode(errors="replace")


def check_arguments(options: tuple[object, ...], token: object, timeout: object, *, can_await: bool) -> None:
    for option in options:
        if not isinstance(option, str | bytes | os.PathLike):
            raise wrong_type("options", 'a str for each, as in Sandbox("--log", "info") or Sandbox(*options)', option)
    check_token(token, can_await=can_await)
    seconds("timeout", timeout)


class Process:
    """A sandbox process. Its output goes to temporary files, because a full pipe would block it."""

    def __init__(self, options: tuple[str, ...], timeout: float) -> None:
        self._command = os.environ.get("RAZZ_DEALER") or "razz-dealer"
        self._timeout = timeout
        self._deadline = time.monotonic() + seconds("timeout", timeout)
        self._is_ready = False

        with ExitStack() as files:
            self._stdout = Output(files.enter_context(TemporaryFile()), files)
            self._stderr = Output(files.enter_context(TemporaryFile()), files)
            try:
                self._child = subprocess.Popen(
                    [self._command, "sandbox", "--until-stdin-closes", *options],
                    stdin=subprocess.PIPE,
                    stdout=self._stdout.file,
                    stderr=self._stderr.file,
                    # Start a new process group, so that signals also reach the children of a wrapper script.
                    start_new_session=True,
                )
            except OSError as error:
                raise SandboxError(f"Cannot run {self._command}: {error.strerror}. {INSTALL}") from None
            self._files = files.pop_all()

    def poll(self) -> tuple[str, str, str | None] | None:
        """Returns the address, verifier key and console URL, or None while the sandbox is still starting."""
        if (status := self._child.poll()) is not None:
            if "unrecognized subcommand 'sandbox'" in self._stderr.tail():
                raise SandboxError(f"{self._command} is too old: it has no sandbox command. {INSTALL}")
            raise self._failure(f"exited with status {status} before it was ready")

        line, newline, _ = self._stdout.tail().partition("\n")
        if not newline:
            if time.monotonic() > self._deadline:
                raise self._failure(f"was not ready within the timeout of {self._timeout} s")
            return None

        with suppress(ValueError):
            match json.loads(line):
                case {"address": str(address), "verifier_key": str(key), **rest}:
                    self._is_ready = True
                    console_url = str(rest["console"]) if "console" in rest else None
                    return address, key, console_url
        raise self._failure(f"printed {line!r} instead of its address")

    def _failure(self, problem: str) -> SandboxError:
        return SandboxError(f"{self._command} sandbox {problem}.\n{self._stderr.tail()}".strip())

    def stop(self) -> None:
        """Ends the process by closing its stdin, then with SIGTERM, and finally with SIGKILL."""
        self._files.close()
        if self._child.stdin:
            self._child.stdin.close()

        grace_seconds = STOP_SECONDS if self._is_ready else 0
        if not self._exits_within(grace_seconds):
            self._terminate(force=False)
        if not self._exits_within(STOP_SECONDS):
            self._terminate(force=True)
        self._child.wait()

    def _exits_within(self, timeout: float) -> bool:
        try:
            self._child.wait(timeout)
        except subprocess.TimeoutExpired:
            return False
        return True

    def _terminate(self, *, force: bool) -> None:
        if sys.platform == "win32":
            self._child.kill()
        else:
            # The process may have just exited, which macOS reports as a permission error.
            with suppress(ProcessLookupError, PermissionError):
                os.killpg(self._child.pid, signal.SIGKILL if force else signal.SIGTERM)


class Sandbox:
    """A temporary dealer for tests, with a client.

    Use it as `with razz.Sandbox() as sandbox`. The dealer also stops if this program dies.
    """

    address: str
    verifier_key: str
    console_url: str | None
    client: Client

    @lists_parameters
    def __init__(self, *options: str, token: str | None = None, timeout: float = 60) -> None:
        """Starts the command in RAZZ_DEALER, or `razz-dealer` on the PATH, and waits until it is ready.

        options: Arguments for `razz-dealer sandbox`, such as "--token-keys=tokens.json".
        token: The token that `client` sends.
        timeout: How many seconds to wait for the sandbox to start.
        """
        check_arguments(options, token, timeout, can_await=False)

        self._process = Process(options, timeout)
        try:
            while not (ready := self._process.poll()):
                time.sleep(POLL_SECONDS)
            self.address, self.verifier_key, self.console_url = ready
            self.client = Client(f"http://{self.address}", token=token)
        except BaseException:
            self._process.stop()
            raise

    def close(self) -> None:
        """Closes the client, and waits until the sandbox has exited."""
        try:
            self.client.close()
        finally:
            self._process.stop()

    def __enter__(self) -> "Sandbox":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class AsyncSandbox:
    """The asyncio version of `Sandbox`. Use it as `async with razz.AsyncSandbox() as sandbox`."""

    address: str
    verifier_key: str
    console_url: str | None
    client: AsyncClient

    @lists_parameters
    def __init__(self, *options: str, token: str | None = None, timeout: float = 60) -> None:
        check_arguments(options, token, timeout, can_await=True)
        self._options, self._token, self._timeout = options, token, timeout
        self._process: Process | None = None

    async def __aenter__(self) -> "AsyncSandbox":
        if self._process:
            raise SandboxError("This sandbox is already running. Create an AsyncSandbox for each `async with`.")

        self._process = Process(self._options, self._timeout)
        try:
            while not (ready := self._process.poll()):
                await asyncio.sleep(POLL_SECONDS)
            self.address, self.verifier_key, self.console_url = ready
            self.client = AsyncClient(f"http://{self.address}", token=self._token)
        except BaseException:
            await self._stop()
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        try:
            await self.client.close()
        finally:
            await self._stop()

    async def _stop(self) -> None:
        process, self._process = self._process, None
        if process:
            # Shield the thread, so that the process is stopped even if this task is cancelled.
            await asyncio.shield(asyncio.get_running_loop().run_in_executor(None, process.stop))
