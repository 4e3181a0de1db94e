"""The ways in which a platform can connect, and what the manual promises for each."""

import os
import re
import shlex
import shutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from room import DISTURBANCES, DISTURBED, Room, address_of, run

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
WORK = Path(os.environ["CLIENTS_FOLDER"])
BOTH_DEALERS = ",".join(map(address_of, DISTURBED))
PYTHON = [sys.executable, "-B", str(HERE / "gateway.py")]
ALL = tuple(DISTURBANCES)
ENDINGS, HANGS = ("stop", "restart", "kill"), ("freeze", "drop")
# With an empty cache, Go compiles all of gRPC, while other rooms are playing.
BUILD_SECONDS = 1200

# Each edit replaces a text that occurs exactly once.
Edits = dict[str, str]


@dataclass(frozen=True)
class Way:
    # Builds the gateway in the working directory, and returns its command without the arguments.
    build: Callable[[], list[str]]
    proxy: str = ""
    # The disturbances that must cost no turn, and those that must cost one. The latter show that the test can fail,
    # and that the manual's warnings are true.
    survives: tuple[str, ...] = ALL
    fails: tuple[str, ...] = ()


def copy_example(name: str, edits: Edits) -> None:
    text = (ROOT / "docs/examples/gateway" / name).read_text()
    for old, new in edits.items():
        assert text.count(old) == 1, old
        text = text.replace(old, new)
    Path(name).write_text(text)


def go(edits: Edits | None = None) -> list[str]:
    # Debian's gRPC is older than `NewClient`, and keeps its modules in a GOPATH.
    copy_example("gateway.go", {"grpc.NewClient(": "grpc.Dial(", '"gateway/gen': '"play/gen'} | (edits or {}))
    go_in_gopath = "env", "GO111MODULE=off", f"GOPATH={WORK}/go:/usr/share/gocode", "go"
    run(*go_in_gopath, "vet", "gateway.go", seconds=BUILD_SECONDS)
    assert not run("gofmt", "-l", str(ROOT / "docs/examples/gateway"))
    run(*go_in_gopath, "build", "gateway.go", seconds=BUILD_SECONDS)
    return ["./gateway"]


def java(edits: Edits | None = None) -> list[str]:
    copy_example("Gateway.java", edits or {})
    classes = "-classpath", f".:{(WORK / 'java/classpath').read_text().strip()}"
    run("javac", "-Xlint:all,-path,-classfile", "-Werror", "-proc:none", *classes, "Gateway.java")
    # Debian's Netty has TLS only through this library, and finds it only under the original name.
    shutil.copy(next(Path("/usr/lib").glob("*/jni/libnetty-tcnative.so")), "libnetty_tcnative.so")
    # Rooms share /tmp and can have the same process ID. The JVM would warn of that among the gateway's updates.
    return ["java", "-XX:-UsePerfData", f"-Djava.library.path={Path.cwd()}", *classes, "Gateway"]


def node() -> list[str]:
    Path("gateway.mjs").write_text((HERE / "gateway.mjs").read_text())
    Path("node_modules").symlink_to(WORK / "library/node_modules")
    return ["node", "gateway.mjs"]


def with_service_config() -> Edits:
    option = "grpc.WithTransportCredentials(tls),"
    return {option: f"{option} grpc.WithDefaultServiceConfig(`{(ROOT / 'proto/service-config.json').read_text()}`),"}


def without_rule(build: Callable[[Edits], list[str]], edits: Edits, fails: str = "freeze") -> Way:
    return Way(lambda: build(edits), survives=(), fails=(fails,))


WAYS = {
    "go": Way(go),
    "java": Way(java),
    "python": Way(lambda: PYTHON),
    "asyncio": Way(lambda: ["env", "ASYNCIO=1", *PYTHON]),
    "node": Way(node),
    "go-with-service-config": Way(lambda: go(with_service_config())),
    # With one address, the library cannot choose a dealer. No proxy avoids one that is ready but lacks a key.
    "haproxy": Way(lambda: PYTHON, "haproxy", survives=(*ENDINGS, *HANGS, "no-database")),
    "traefik": Way(lambda: PYTHON, "traefik", survives=(*ENDINGS, *HANGS, "no-database")),
    "caddy": Way(lambda: PYTHON, "caddy", survives=(*ENDINGS, "no-database"), fails=HANGS),
    "nginx": Way(lambda: PYTHON, "nginx", survives=ENDINGS, fails=(*HANGS, "no-database")),
    "go-that-stays": without_rule(go, {"next = (next + 1) % len(addresses)": "next = 0"}),
    "go-that-does-not-close": without_rule(go, {"moves them.\n\t\t_ = channel.Close()": ""}),
    "go-that-only-renews": without_rule(go, {"renewal fails.\n\t\t\t_ = channel.Close()": ""}, "no-key"),
    "java-that-only-renews": without_rule(java, {"isUnavailable && unavailable == channel": "false"}, "no-key"),
    "java-that-stays": without_rule(java, {"next = (next + 1) % addresses.length": "next = 0"}),
    "java-that-does-not-close": without_rule(java, {"moves them.\n            channel.shutdownNow();": ""}),
}
if own_gateway := os.environ.get("RAZZ_GATEWAY"):
    WAYS["own"] = Way(lambda: shlex.split(own_gateway))


def start_proxy(room: Room, name: str) -> str:
    """Starts a proxy with the manual's blocks, and returns its address. Only the paths and the host's name differ."""
    page = (ROOT / "docs/operate/proxies.md").read_text()
    section = next(text for text in page.split("\n## ") if text.lower().startswith(f"{name}\n"))
    section = re.sub("/etc/(ssl/razz|traefik)", str(Path.cwd()), section).replace("api.poker.example", "10.0.0.3")
    first, *others = re.findall(r"```\w+\n(.*?)```", section, re.DOTALL)

    command = [name, "-db", "-f", "proxy.conf"]
    if name == "nginx":
        paths = " ".join(f"{it}_temp_path temp;" for it in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        first = "daemon off; pid nginx.pid;\n" + first.replace("http {", f"http {{ access_log off; {paths}")
        command = [name, "-p", str(Path.cwd()), "-c", "proxy.conf", "-e", "stderr"]
    elif name == "caddy":
        command = [name, "run", "--adapter", "caddyfile", "--config", "proxy.conf"]
    elif name == "traefik":
        Path("razz.yaml").write_text(others[0])
        Path("traefik.yaml").write_text(first)
        command = [name, "--configFile", "traefik.yaml"]

    Path("proxy.conf").write_text(first)
    room.spawn("proxy", command, env={"PATH": os.environ["PATH"], "HOME": str(Path.cwd())})
    return "10.0.0.3:443"
