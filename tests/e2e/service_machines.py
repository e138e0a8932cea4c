"""Machines with the package's layout, whose disks can be exchanged while the service runs.

Each is a mount namespace with the address 127.0.0.N. A thread takes the place of systemd, and
follows the package's unit. Requires root and loop devices.
"""

import contextlib
import json
import os
import pathlib
import re
import select
import shlex
import socket
import subprocess
import tempfile
import threading
import time
import unittest

import disks
import harness
import installed
import sandbox
from disks import Disk
from observe import TIMEOUT_SECONDS, Observer, wait_for
from package_machines import SERVICE_USER

DATA = "/var/lib/predastore"
UNIT = dict(re.findall(r"(?m)^(\w+)=(.*)",
                       (harness.ROOT / "packaging/predastore.service.in").read_text()))
RESTART_SECONDS = 1
# The empty /run hides the host's service manager. This systemctl passes its verb to Machine.run().
BOOT = """
set -e
system=$1
for parent in /etc /var/lib; do
  mount -t overlay -o "lowerdir=$system/layer:$parent" layer "$parent"
done
mount --bind "$system/fstab" /etc/fstab
mount --bind "$system/etc" /etc/predastore
mount --bind "$system/lib" /var/lib/predastore
mount -t tmpfs -o mode=755 none /run
mkdir -p /run/bin /run/systemd/system
touch /run/bin/predastore
mount --bind "$2" /run/bin/predastore
echo "#!/bin/sh
echo \\$1 >$3; while [ -e $3 ]; do sleep 0.1; done" >/run/bin/systemctl
chmod +x /run/bin/systemctl
mount -t tmpfs -o mode=755 none /mnt
echo booted
exec cat
"""


class Service:
    """predastore.service of one machine."""

    def __init__(self, machine: "Machine") -> None:
        self._machine = machine
        self._lock = threading.Lock()
        self._is_stopping, self._has_started = threading.Event(), threading.Event()
        self._thread: threading.Thread | None = None
        self._process: subprocess.Popen[bytes] | None = None
        self._journal = machine.directory / "journal"
        self._journal.touch()

    @property
    def is_running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def start(self) -> None:
        """Waits until the server is ready or has exited."""
        if self._thread is None or not self._thread.is_alive():
            self._is_stopping.clear()
            self._has_started.clear()
            self._thread = threading.Thread(target=self._supervise)
            self._thread.start()
        assert self._has_started.wait(TIMEOUT_SECONDS), self.journal()

    def stop(self, kills: bool = False) -> None:
        with self._lock:
            self._is_stopping.set()
            if self._process:
                (self._process.kill if kills else self._process.terminate)()
        if self._thread:
            self._thread.join()

    def journal(self) -> str:
        return self._journal.read_text(errors="replace")

    def errors(self) -> list[str]:
        """The warnings and errors since the last start, with the values of their fields."""
        found = []
        for line in self.journal().rpartition("-- start --\n")[2].split("\n")[:-1]:
            if not line.startswith("{"):
                found.append(line)
            elif (event := json.loads(line)).pop("level") in ("warn", "error"):
                found.append("\n".join(str(event[key]) for key in event if key != "time"))
        return found

    def _supervise(self) -> None:
        final_codes = [0, *map(int, UNIT["RestartPreventExitStatus"].split())]
        while self._run_server() not in final_codes:
            if self._is_stopping.wait(RESTART_SECONDS):
                return

    def _run_server(self) -> int:
        path = self._machine.directory / "notify"
        path.unlink(missing_ok=True)
        # StateDirectory= gives a new disk to the service's user.
        script = (f"[ $(stat -c %U {DATA}) = predastore ] || chown -R predastore: {DATA}\n"
                  f"umask {UNIT['UMask']}\n"
                  f"exec setpriv --reuid {SERVICE_USER} --regid {SERVICE_USER} --clear-groups "
                  f"--pdeathsig KILL env {UNIT['Environment']} NOTIFY_SOCKET={path} "
                  "PREDASTORE_THREADS=1 predastore server")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
            notify.bind(str(path))
            path.chmod(0o777)
            with self._lock, self._journal.open("ab", buffering=0) as journal:
                if self._is_stopping.is_set():
                    return 0
                journal.write(b"-- start --\n")
                self._process = subprocess.Popen(self._machine.command(script), stdout=journal,
                                                 stderr=journal, stdin=subprocess.DEVNULL)
            while self._process.poll() is None:
                if select.select([notify], [], [], 0.1)[0] and b"READY=1" in notify.recv(4096):
                    self._has_started.set()
        self._has_started.set()
        return self._process.returncode


class Machine:
    """The system disk has /etc, and the data directory unless another disk is mounted there."""

    def __init__(self, site: "Site", number: int) -> None:
        self.site, self.number = site, number
        self.name, self.address = f"n{number}", f"127.0.0.{number}"
        self.directory = site.base / self.name
        self.directory.mkdir()
        self.service = Service(self)
        self.disks: dict[str, Disk] = {}  # The data disks, by their mount points.
        self.variables: dict[str, str] = {}  # Of the root shell.
        self._namespace: subprocess.Popen[bytes] | None = None
        self.install_system()

    @property
    def is_on(self) -> bool:
        return self._namespace is not None

    def install_system(self) -> None:
        """Boots a new system with the package. It mounts no data disk, and starts no service."""
        self.power_off()
        self.system = Disk(self.site.base)
        root = self.system.path
        for name in ("etc", "lib", "layer/predastore"):
            (root / name).mkdir(parents=True)
            os.chown(root / name, SERVICE_USER, SERVICE_USER)
        for name in ("fstab", "layer/fstab"):
            (root / name).touch()
        (root / "layer/passwd").write_text(
            f"root:x:0:0::/:/bin/sh\npredastore:x:{SERVICE_USER}:{SERVICE_USER}::/:/bin/sh\n")
        (root / "layer/group").write_text(f"root:x:0:\npredastore:x:{SERVICE_USER}:\n")
        self._boot()

    def power_off(self) -> None:
        self.service.stop(kills=True)
        if self._namespace:
            self._namespace.communicate()
            self._namespace = None

    def power_on(self) -> None:
        """Starts no service."""
        self._boot()
        self.mount_data_disks()

    def mount(self, point: str, disk: Disk) -> None:
        """Replaces any disk at this point, which the server must release. Updates /etc/fstab."""
        if self._is_mounted(point):
            wait_for(f"{point} can be unmounted", lambda: self._try_unmount(point))
        installed.run(*self.command(f"mkdir -p {point} && mount --bind {disk.path} {point}"))
        self.disks[point] = disk
        (self.system.path / "fstab").write_text(
            "".join(f"LABEL=disk {each} ext4 nofail 0 2\n" for each in self.disks))

    def mount_data_disks(self) -> None:
        for point, disk in self.disks.items():
            if not self._is_mounted(point):
                self.mount(point, disk)

    def command(self, script: str) -> list[str]:
        assert self._namespace, f"machine {self.name} is off"
        return ["nsenter", "--mount", "--target", str(self._namespace.pid), "sh", "-c",
                f"PATH=/run/bin:$PATH\n{script}"]

    def run(self, line: str) -> subprocess.CompletedProcess[str]:
        """Runs a line in the root shell. Both output streams are in `stdout`."""
        # Without a configuration, a command would search /proc for the servers of other tests.
        command = self.command("exec " + shlex.join([*sandbox.ISOLATE, "sh", "-c", line]))
        deadline = time.monotonic() + TIMEOUT_SECONDS
        with subprocess.Popen(command, env=os.environ | self.variables, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as shell:
            try:
                while time.monotonic() < deadline:
                    with contextlib.suppress(subprocess.TimeoutExpired):
                        output, _ = shell.communicate(timeout=0.1)
                        return subprocess.CompletedProcess(line, shell.returncode, output)
                    self._serve_systemctl()
            finally:
                shell.kill()
        raise AssertionError(f"{self.name}: `{line}` has not ended")

    def check(self, line: str) -> str:
        done = self.run(line)
        assert done.returncode == 0, f"{self.name}# {line}\n{done.stdout}"
        return done.stdout

    def _serve_systemctl(self) -> None:
        request = self.directory / "systemctl"
        if not request.exists() or not (verb := request.read_text().strip()):
            return
        assert verb in ("stop", "start", "restart", "enable"), verb
        if verb in ("stop", "restart"):
            self.service.stop()
        if verb != "stop":
            self.service.start()
        request.unlink()

    def _try_unmount(self, point: str) -> bool:
        command = self.command(f"umount {point}")
        return subprocess.run(command, capture_output=True, check=False).returncode == 0

    def _is_mounted(self, point: str) -> bool:
        """The data directory is always a mount of the system disk, beneath any other disk."""
        assert self._namespace
        mounts = pathlib.Path(f"/proc/{self._namespace.pid}/mounts").read_text()
        return mounts.count(f" {point} ") > (point == DATA)

    def _boot(self) -> None:
        arguments = [self.system.path, harness.BINARY.resolve(), self.directory / "systemctl"]
        self._namespace = subprocess.Popen(
            ["unshare", "--mount", "--propagation", "slave", "sh", "-c", BOOT, "sh", *arguments],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        assert self._namespace.stdout and self._namespace.stdout.readline() == b"booted\n"


class Site(Observer):
    """The machines of one test. All of them see the directory `shared`."""

    tls = False
    boto3 = harness.Cluster.boto3

    def __init__(self, test: unittest.TestCase) -> None:
        disks.enter_mount_namespace()
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-machines-"))
        test.addCleanup(self.base.rmdir)
        disks.mount_tmpfs(self.base, "size=4g")
        test.addCleanup(disks.unmount, self.base)
        disks.mount("--make-shared", self.base)  # Running machines see later disks.
        self.shared = self.base / "shared"
        self.shared.mkdir()
        self.machines: dict[str, Machine] = {}
        self.env: dict[str, str] = {}
        test.addCleanup(lambda: [each.power_off() for each in self.machines.values()])

    @property
    def console(self) -> Machine:
        """The machine at which the operator works."""
        return next(each for each in self.machines.values() if each.is_on)

    def new_machine(self) -> Machine:
        machine = Machine(self, len(self.machines) + 1)
        self.machines[machine.name] = machine
        return machine

    def new_disk(self, size: str = "1G") -> Disk:
        """As after mkfs, it belongs to root."""
        return Disk(self.base, is_ext4=True, size=size)

    def copy_of(self, disk: Disk) -> Disk:
        copy = self.new_disk()
        installed.run("cp", "--archive", "--sparse=always", f"{disk.path}/.", copy.path)
        return copy

    def endpoint(self, number: int = 1) -> str:
        return f"http://127.0.0.{number}:9000"

    def run_admin(self, *words: object) -> subprocess.CompletedProcess[str]:
        command = self.console.command(shlex.join(["predastore", *map(str, words)]))
        return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              timeout=300, check=False)

    def read_log(self, node: int | str | None = None) -> str:
        return "".join(each.service.journal() for each in self.machines.values()
                       if node in (None, each.number))

    def should_respond(self, name: str) -> bool:
        return name in self.machines and self.machines[name].service.is_running
