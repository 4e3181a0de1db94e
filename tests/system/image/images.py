"""Builds images with buildah, and runs commands in them."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
SCRATCH = Path(os.environ["TMPDIR"])
CLONE = SCRATCH / "clone"
PREBUILT = SCRATCH / "prebuilt"
CARGO_HOME = Path(os.environ.get("CARGO_HOME", Path.home() / ".cargo"))
BASE = "localhost/base"
TIMEOUT = 600


class CommandError(Exception):
    """A command failed. The message includes its output."""


def run(*command: str | Path, stdin: str = "") -> str:
    result = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, input=stdin)
    if result.returncode:
        raise CommandError(f"{' '.join(map(str, command))}\n{result.stdout}{result.stderr}")
    return result.stdout.strip()


def buildah(*arguments: str | Path) -> str:
    return run("buildah", f"--root={SCRATCH}/store", f"--runroot={SCRATCH}/run", "--storage-driver=vfs", *arguments)


def make_clone() -> None:
    """Copies the checkout as git would with umask 077, and adds files that must stay out of the build context."""
    files = run("git", "-C", ROOT, "ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    for name in filter(lambda name: (ROOT / name).is_file(), files):
        (CLONE / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / name, CLONE / name)
    (CLONE / "razz.key").touch()
    (CLONE / "proto/node_modules").mkdir()
    run("chmod", "-R", "go=", CLONE)
    run(CLONE / "deploy/make-passwords")


def build_inputs(binary: Path) -> list[Path]:
    """The files of the checkout that cargo read to build this binary."""
    words = re.split(r"(?<!\\) ", binary.with_suffix(".d").read_text().strip())[1:]
    paths = [Path(os.path.normpath(word.replace("\\ ", " "))) for word in words]
    checkout = next(path for path in paths if path.match("proto/build.rs")).parents[1]
    inputs = [path.relative_to(checkout) for path in paths if not path.match("build/razz-dealer/*/out/*")]
    return inputs + [file.relative_to(CLONE) for folder in inputs for file in (CLONE / folder).rglob("*")]


def make_base() -> None:
    """Creates the stand-in for the Rust image, also under the name that the Dockerfile uses."""
    binary = Path(os.environ["RAZZ_DEALER"])
    PREBUILT.mkdir()
    shutil.copy(binary, PREBUILT / "razz-dealer")
    (PREBUILT / "inputs").write_text("".join(f"{path}\n" for path in build_inputs(binary)))
    base = buildah("from", "scratch")
    buildah("add", base, os.environ["RAZZ_BASE_TAR"], "/")
    buildah("copy", base, ROOT / "tests/system/image/cargo", "/usr/local/bin/cargo")
    buildah("config", "--env=PATH=/usr/local/bin:/usr/bin", "--env=CARGO_HOME=/cargo", base)
    buildah("commit", "--rm", base, BASE)
    buildah("tag", BASE, re.findall(r"rust:\S+", (CLONE / "deploy/Dockerfile").read_text())[0])


def build(tag: str, *options: str) -> str:
    mounts = {PREBUILT: "/prebuilt", Path(run("rustc", "--print", "sysroot")): "/toolchain"}
    # The configuration may name the mirror that the crates came from.
    mounts |= {CARGO_HOME / name: f"/cargo/{name}" for name in ("registry", "config.toml")}
    volumes = [f"--volume={source}:{target}:ro" for source, target in mounts.items() if source.exists()]
    common = ["--isolation=chroot", "--pull=never", f"--file={CLONE}/deploy/Dockerfile", f"--tag={tag}"]
    buildah("build", *common, *volumes, *options, CLONE)
    return tag


class Container:
    """The files of an image, mounted read-only. As in Docker, a new volume starts as a copy of the image's folder."""

    def __init__(self, image: str, volumes: list[str]) -> None:
        self.config = json.loads(buildah("inspect", "--type=image", image))["Docker"]["config"]
        self.root = Path(buildah("mount", buildah("from", "--pull=never", image)))
        (self.root / "etc/hosts").write_text("127.0.0.1 localhost postgres\n")
        run("mount", "--bind", "-o", "ro", self.root, self.root)
        for volume in volumes:
            name, target, mode, *_ = *volume.split(":"), "rw"
            source = SCRATCH / f"volume-{name}"
            if not source.exists():
                run("cp", "-a", f"{self.root}{target}", source)
            run("mount", "--bind", "-o", mode, source, f"{self.root}{target}")

    def command(self, *arguments: str, **environment: str) -> list[str]:
        """The command line that runs a program with the image's user, environment and working directory."""
        user, group = self.config["User"].split(":")
        variables = [*self.config["Env"], *(f"{name}={value}" for name, value in environment.items())]
        enter = [f"--root={self.root}", f"--wd={self.config['WorkingDir']}", f"--setuid={user}", f"--setgid={group}"]
        return ["env", "-i", *variables, "/usr/bin/unshare", *enter, *arguments]

    def entrypoint(self, *arguments: str, **environment: str) -> list[str]:
        return self.command(*self.config["Entrypoint"], *(arguments or self.config["Cmd"]), **environment)
