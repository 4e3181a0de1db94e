"""Sets up the servers, the dealers and the callers of one sequence."""

from contextlib import ExitStack
from functools import partial
from pathlib import Path
from typing import NamedTuple

from caller import Caller
from dealer import Dealer, fill_pool
from postgres import LOGINS, MAX_SESSIONS, PASSWORD, Postgres, start_pooler
from programs import run_program, wait_until

# The default of --database-connections.
POOL_SIZE = 8


class Setup(NamedTuple):
    dealers: int = 1
    # A second server is a synchronous standby.
    servers: int = 1
    # How many of the servers the URL names.
    listed_servers: int = 1
    url_options: str = ""
    has_pooler: bool = False


SETUPS = {
    "one-host": Setup(),
    "primary-only": Setup(url_options="?target_session_attrs=read-write"),
    "pgbouncer": Setup(has_pooler=True),
    "standby": Setup(servers=2, listed_servers=2),
    "unlisted-standby": Setup(servers=2),
    "two-dealers": Setup(dealers=2),
}


class Room:
    """All its processes and files last until the stack closes."""

    def __init__(self, stack: ExitStack, binary: Path, template: Path, folder: Path, setup: Setup) -> None:
        self.stack, self.binary, self.template, self.setup = stack, binary, template, setup
        self.folder = folder
        # The first one is the primary.
        self.servers: list[Postgres] = []
        self.hosts = ""
        self.callers: list[Caller] = []

    @property
    def primary(self) -> Postgres:
        return self.servers[0]

    @property
    def dealers(self) -> list[Dealer]:
        return [caller.dealer for caller in self.callers]

    def open(self) -> None:
        self.start_servers()
        self.callers = [Caller(self.start_dealer(login)) for login in LOGINS[: self.setup.dealers]]

        for caller in self.callers:
            wait_until(f"{caller.name} has opened its connections", partial(self.warm_up, caller))

        # With two dealers, each stream shows the actions that were made through the other one.
        for caller, watched in zip(self.callers, reversed(self.callers), strict=True):
            caller.start(watched)

    def start_servers(self) -> None:
        for number in range(self.setup.servers):
            data = self.folder / f"postgres-{number}"
            run_program("cp", "-a", self.template / "data", data)
            server = Postgres(self.stack, data)
            self.servers.append(server)

            server.configure({"synchronous_standby_names": "*" if self.setup.servers > 1 else ""})
            if server is self.primary:
                server.start()
            else:
                server.follow(self.primary)

        if self.setup.has_pooler:
            self.hosts = start_pooler(self.stack, self.folder, self.primary)
        else:
            self.hosts = ",".join(server.address for server in self.servers[: self.setup.listed_servers])

    def start_dealer(self, login: str) -> Dealer:
        url = f"postgres://{login}:{PASSWORD}@{self.hosts}/postgres{self.setup.url_options}"
        command = [str(self.binary), "serve", "--config", str(self.template / "razz/razz.toml"), "--database", url]
        if self.setup.has_pooler:
            command.append("--database-pooler")

        token = (self.template / "razz/platform.token").read_text().strip()
        return Dealer(self.stack, login, self.folder / f"{login}.log", token, command)

    def warm_up(self, caller: Caller) -> bool:
        """Uses every writer and the whole pool, as a busy room does. Returns whether their connections are open."""
        caller.act()
        while caller.hand and caller.hand.get("turn"):
            caller.act()
        fill_pool(caller.dealer, POOL_SIZE)

        # A pooler opens only the sessions that are in use together. A dealer closes one to test its address.
        expected = POOL_SIZE if self.setup.has_pooler else MAX_SESSIONS - 1
        return self.primary.count_sessions(caller.dealer.login) >= expected

    def set_traffic(self, traffic: str) -> None:
        for caller in self.callers:
            caller.traffic = traffic
