"""Runs the guest under qemu, and scripts in the guest."""

import json
import shlex
import socket
import subprocess
import time
import uuid
from pathlib import Path

from serving import Failed, wait_until

PATIENCE = 600
KERNEL_OPTIONS = "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet mitigations=off no_timer_check cryptomgr.notests"


class Guest:
    """The folder `files` is its /mnt. What it writes to /dev/ttyS2 lands in `serial`, which no power cut affects."""

    def __init__(self, image: Path, folder: Path) -> None:
        self.image, self.folder = image, folder
        self.qemu: subprocess.Popen[bytes] | None = None
        # The guest's clock keeps this distance from the host's, also through a power cut.
        self.clock_offset = 0.0

        subprocess.run(["cp", "--sparse=always", image / "base.raw", folder / "disk.raw"], check=True)
        (folder / "files.raw").touch()
        subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", "files", "files.raw", "1G"], cwd=folder, check=True)

    def boot(self) -> None:
        tree = self.image / "tree"
        libraries = tree / "usr/lib/x86_64-linux-gnu"
        now = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(time.time() + self.clock_offset + 1))
        # With its default pool of threads, qemu 7.2 can stop completing the guest's writes. It also leaves out
        # the guest's memory barriers unless a second processor is possible, and a disk request can then get lost.
        options = f"""-accel tcg -smp 1,maxcpus=2 -cpu Westmere,+rdrand -m 2048
            -nic none -nodefaults -display none -no-reboot
            -drive file=disk.raw,format=raw,aio=io_uring,if=none,id=root -device nvme,drive=root,serial=root
            -drive file=files.raw,format=raw,if=virtio,readonly=on -rtc base={now}
            -serial file:console.log -serial unix:agent.sock,server=on,wait=off
            -chardev file,id=kept,path=serial,append=on -serial chardev:kept""".split()
        command = [libraries / "ld-linux-x86-64.so.2", "--library-path", libraries, tree / "usr/bin/qemu-system-x86_64"]
        command += ["-L", tree / "usr/share/qemu", "-L", tree / "usr/share/seabios", "-kernel", self.image / "vmlinuz"]

        with (self.folder / "qemu.log").open("a") as log:
            self.qemu = subprocess.Popen(
                [*command, "-append", KERNEL_OPTIONS, *options],
                cwd=self.folder,
                env={"QEMU_MODULE_DIR": str(libraries / "qemu")},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )
        self.wait_for_agent()
        self.attempt("systemctl is-system-running --wait")

    def wait_for_agent(self) -> None:
        deadline = time.monotonic() + PATIENCE
        while self.qemu and self.qemu.poll() is None and time.monotonic() < deadline:
            try:
                self.attempt("true", patience=2)
            except OSError:
                time.sleep(0.5)
            else:
                return
        raise Failed("the guest does not answer: see qemu.log and console.log")

    def cut_power(self) -> None:
        """Loses whatever the guest has not written to its disk."""
        if self.qemu:
            self.qemu.kill()
            self.qemu.wait()
            self.qemu = None

    def cut_power_and_boot(self) -> None:
        self.cut_power()
        self.boot()

    def reboot(self) -> None:
        assert self.qemu
        self.run("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")
        self.qemu.wait(PATIENCE)
        self.boot()

    def set_clock(self, when: str) -> None:
        self.clock_offset = int(self.run(f'date --utc --set "{when}" +%s')) - time.time()

    def attempt(self, script: str, typed: str = "", patience: float = PATIENCE) -> tuple[int, str]:
        """Runs a script as root, and returns its exit code and its output."""
        job = {"id": uuid.uuid4().hex, "script": script, "typed": typed}
        with socket.socket(socket.AF_UNIX) as port:
            port.settimeout(patience)
            port.connect(str(self.folder / "agent.sock"))
            port.sendall(f"\n{json.dumps(job)}\n".encode())
            lines = (line for line in port.makefile("rb") if f'"{job["id"]}", "code"'.encode() in line)
            answer = json.loads(next(lines, b"null"))
        if not answer:
            raise OSError("the guest has ended")

        with (self.folder / "commands.log").open("a") as log:
            log.write(f"$ {script.strip()}\n{answer['text']}[exit code {answer['code']}]\n\n")
        return answer["code"], answer["text"].strip()

    def run(self, script: str, typed: str = "") -> str:
        code, output = self.attempt(stop_at_failure(script), typed)
        if code != 0:
            raise Failed(f"this exited with {code}:\n{script}\n{output}")
        return output

    def succeeds(self, script: str) -> bool:
        return self.attempt(stop_at_failure(script))[0] == 0

    def wait_until(self, script: str, patience: float = PATIENCE / 4) -> None:
        wait_until(lambda: self.succeeds(script), f"this succeeds: {script}", seconds=patience, pause=0.5)


def stop_at_failure(script: str) -> str:
    return f"set -e -o pipefail\n{script}"


def as_user(user: str, script: str) -> str:
    return f"sudo -u {user} bash -c {shlex.quote(stop_at_failure(script))}"
