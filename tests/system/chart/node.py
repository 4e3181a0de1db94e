"""A stand-in for a Kubernetes node: it runs a pod's commands as processes, with its volumes in temporary folders."""

import re
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from serving import wait_until
from support import BINARY, Object, background, run


class Node:
    """Has a Postgres server with the roles of deploy/roles.sql, and the secrets that the chart expects."""

    def __init__(self, folder: Path, url: str) -> None:
        self.folder = folder
        self.address = url.split("@")[1].split("/")[0]
        psql = [run("tests/postgres", "programs") + "/psql", "--no-psqlrc", "-At", "--set=ON_ERROR_STOP=1"]
        run(*psql, url, stdin="CREATE DATABASE razz")
        self.psql = [*psql, f"postgres://admin@{self.address}/razz"]
        run(*self.psql, "--file", "deploy/roles.sql", OWNER_PASSWORD="p@ss/1", DEALER_PASSWORD="p@ss/2")
        run(BINARY, "keys", "new", folder / "razz.key")
        run(BINARY, "tokens", "new-key", folder / "tokens.pem", "--jwks", folder / "jwks.json")
        self.secrets = {
            "razz-database-app": {"username": "owner", "password": "p@ss/1"},
            "razz-dealer-login": {"username": "dealer", "password": "p@ss/2"},
            "razz-keys": {"razz.key": self.read("razz.key")},
            "tokens": {"jwks.json": self.read("jwks.json")},
        }

    def read(self, name: str) -> str:
        return (self.folder / name).read_text()

    def sql(self, statement: str) -> str:
        return run(*self.psql, stdin=statement)

    def create_volume(self, volume: Object) -> Path:
        if claim := volume.get("persistentVolumeClaim"):
            folder = self.folder / claim["claimName"]
            folder.mkdir(exist_ok=True)
            return folder
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        for source in volume.get("projected", {}).get("sources", [volume]):
            if reference := source.get("secret") or source.get("configMap"):
                data = self.secrets[reference.get("secretName") or reference["name"]]
                for item in reference.get("items", [{"key": key, "path": key} for key in data]):
                    (folder / item["path"]).write_text(data[item["key"]])
        return folder

    def resolve(self, container: Object, volumes: dict[str, Path]) -> tuple[list[str], dict[str, str]]:
        mounts = {mount["mountPath"]: volumes[mount["name"]] for mount in container.get("volumeMounts") or []}
        env: dict[str, str] = {}

        def expand(text: str) -> str:
            text = re.sub(r"(?<![^=:])/[-\w]+(?=/)", lambda path: str(mounts.get(path[0], path[0])), text)
            return re.sub(r"\$\((\w+)\)", lambda name: env[name[1]], text)

        for variable in container.get("env", []):
            if secret := variable.get("valueFrom", {}).get("secretKeyRef"):
                env[variable["name"]] = self.secrets[secret["name"]][secret["key"]]
            else:
                env[variable["name"]] = expand(variable.get("value", "pod"))
        program, *words = container.get("command", [BINARY]) + container.get("args", [])
        return [program.replace("/usr/local/bin/install", "install"), *map(expand, words)], env

    def initialize(self, pod: Object) -> dict[str, Path]:
        """Creates the volumes, runs the init containers, and returns the volumes."""
        volumes = {volume["name"]: self.create_volume(volume) for volume in pod["spec"].get("volumes") or []}
        for container in pod["spec"].get("initContainers", []):
            command, env = self.resolve(container, volumes)
            run(*command, **env)
        return volumes

    def prepare(self, pod: Object) -> tuple[list[str], dict[str, str]]:
        """Initializes the pod, and returns the command and the environment of its main container."""
        return self.resolve(pod["spec"]["containers"][0], self.initialize(pod))

    def run_job(self, pod: Object) -> str:
        command, env = self.prepare(pod)
        return run(*command, **env)

    @contextmanager
    def serve(self, name: str, command: list[str], env: dict[str, str]) -> Iterator[subprocess.Popen[bytes]]:
        """Runs a dealer that must never be held."""
        log = self.folder / f"{name}.log"
        with background(log, *command, **env) as dealer:
            wait_until(lambda: re.search("(serving|held) address", log.read_text()), process=dealer, pause=0.2)
            assert "held address" not in log.read_text()
            yield dealer
            assert "held address" not in log.read_text()


@contextmanager
def start_node() -> Iterator[Node]:
    with tempfile.TemporaryDirectory() as folder:
        url = run("tests/postgres", "start", folder)
        try:
            yield Node(Path(folder), url)
        finally:
            # A test may have crashed the server.
            if Path(folder, "data/postmaster.pid").exists():
                run("tests/postgres", "stop", folder)
