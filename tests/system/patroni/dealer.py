"""Runs a dealer, and issues its callers' tokens."""

from contextlib import ExitStack, suppress
from pathlib import Path

from network import HOSTS
from programs import run_program, send_request, start_program, wait_until


class Dealer:
    def __init__(self, stack: ExitStack, binary: str, folder: str, name: str) -> None:
        self.binary, self.folder, self.name = binary, folder, name
        self.address = f"{HOSTS[name].ip}:50051"
        self.platform_token = Path(folder, "platform.token").read_text().strip()

        command = [binary, "serve", "--config", f"{folder}/razz.toml", "--listen", self.address]
        self.process = start_program(stack, f"{folder}-{name}-dealer", *command, group=HOSTS[name].group)
        self.wait_until_ready()

    def is_ready(self) -> bool:
        assert self.process.poll() is None, f"the {self.name} dealer has exited"
        with suppress(ConnectionRefusedError):
            return send_request(self.address, "/readyz")[0] == 200
        return False

    def wait_until_ready(self) -> None:
        wait_until(f"the {self.name} dealer is ready", self.is_ready)

    def issue_token(self, role: str, name: str) -> str:
        key = f"{self.folder}/token-key.pem"
        return run_program(self.binary, "tokens", "issue", "--key", key, "--role", role, "--name", name)
