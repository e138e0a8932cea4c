"""Follows the sections that the three setup pages share, on machines with systemd and empty disks.

Each disk is a loop device, which has the name that the pages use.
"""

import http.server
import os
import pathlib
import pty
import re
import select
import shutil
import stat
import subprocess
import tempfile
import threading
import unittest

import harness
import installed
import manual
from booted_shell import BootedShell, create_network

PACKAGE = "predastore_0.8.0_amd64.deb"
HEARTBEAT = "systemctl start predastore-heartbeat.service"


class Server(BootedShell):
    """A new machine, whose operator has the package in the working directory."""

    tls = False

    def __init__(self, test: "SetupTest", number: int = 1) -> None:
        super().__init__(test, number)
        self.test = test
        self.disks: dict[str, pathlib.Path] = {}  # Their directories in /sys, by device name.
        shutil.copy(test.package, self.directory / PACKAGE)
        # The machine has no package mirror. It is faster without lists and a manual index.
        self.values |= {"apt-get update": "", "apt-get": "apt-get --yes"}
        self.run("mount -t tmpfs none /var/lib/apt/lists; rm -f /var/lib/man-db/auto-update")
        self.run(": > /etc/fstab")
        self.env["PATH"] += ":/usr/local/sbin"

    def endpoint(self, number: int = 1) -> str:
        return f"http://{self.address}:9000"

    def attach_disk(self, name: str) -> None:
        image = self.root.parent / f"{name}.img"
        installed.run("truncate", "--size=4G", image)
        device = installed.run("losetup", "--find", "--show", "--partscan", image).strip()
        self.test.addCleanup(installed.run, "losetup", "--detach", device)
        self.disks[name] = pathlib.Path("/sys/block", pathlib.Path(device).name)
        self._create_device(name, self.disks[name])

    def prepare_disks(self, page: str, title: str, *names: str) -> None:
        for name in names:
            self.attach_disk(name)
        tools, partition, *steps = manual.steps(page, title)
        self.run(tools)
        self.run(partition)
        for name, disk in self.disks.items():
            installed.run("partx", "--update", f"/dev/{disk.name}")  # Not every kernel reads GPT.
            self._create_device(f"{name}1", disk / f"{disk.name}p1")
        for step in steps:
            self.run(step)

    def save_recovery_secret(self, page: str, title: str) -> str:
        (create,) = manual.steps(page, title)
        keyboard, terminal = pty.openpty()
        for descriptor in (keyboard, terminal):
            self.test.addCleanup(os.close, descriptor)
        process = subprocess.Popen(self.command_line(create.commands), stdin=terminal,
                                   stdout=terminal, stderr=terminal)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)
        # The command discards what was typed before its prompt.
        secret = read_until(keyboard, r"(?s)(psr1-\S+).*Recovery secret: ")[1]
        os.write(keyboard, f"{secret}\n".encode())
        read_until(keyboard, re.escape(create.shown.strip()))
        assert process.wait(120) == 0
        return secret

    def create_key(self, step: manual.Step) -> dict[str, str]:
        """Returns the values for the placeholders of the pages."""
        key = dict(re.findall(r"(?m)^(access_key_id|secret_access_key) +(\S+)", self.run(step)))
        return {"KEY_ID": key["access_key_id"], "SECRET": key["secret_access_key"]}

    def _create_device(self, name: str, directory: pathlib.Path) -> None:
        """Takes the place of the kernel's devtmpfs, which the machine does not have."""
        major, minor = map(int, (directory / "dev").read_text().split(":"))
        path = f"/proc/{self.machine.pid}/root/dev/{name}"
        os.mknod(path, stat.S_IFBLK | 0o600, os.makedev(major, minor))


def read_until(keyboard: int, pattern: str) -> re.Match[str]:
    shown = ""
    while not (found := re.search(pattern, shown)):
        assert select.select([keyboard], [], [], 120)[0], shown
        shown += os.read(keyboard, 4096).decode()
    return found


class Monitor(http.server.HTTPServer):
    """Counts the requests for the URL of a heartbeat."""

    class Handler(http.server.BaseHTTPRequestHandler):
        server: "Monitor"

        def do_GET(self) -> None:
            self.server.paths.append(self.path)
            self.send_response(200)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    PATH = "/ping?status=up&msg=OK"

    def __init__(self, test: unittest.TestCase) -> None:
        super().__init__(("10.0.0.254", 0), self.Handler)
        self.paths: list[str] = []
        self.url = f"http://10.0.0.254:{self.server_port}{self.PATH}"
        threading.Thread(target=self.serve_forever).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)


@unittest.skipIf(installed.why_not(), installed.why_not())
class SetupTest(unittest.TestCase):
    package: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        if not hasattr(SetupTest, "package"):
            out = unittest.enterModuleContext(tempfile.TemporaryDirectory())
            SetupTest.package = installed.make_package(pathlib.Path(out))

    def setUp(self) -> None:
        create_network(self)

    def new_client(self, values: dict[str, str]) -> manual.Reader:
        """Another computer in the network."""
        home = self.enterContext(tempfile.TemporaryDirectory())
        env = {"HOME": home, "PATH": "/usr/bin:/bin"}
        return manual.Reader(pathlib.Path(home), env, values)

    def store_first_object(self, page: str, title: str, server: Server) -> manual.Reader:
        bucket, key, export, check = manual.steps(page, title)
        server.run(bucket)
        client = self.new_client(server.create_key(key) | {"10.0.0.1": server.address})
        if server.s3_ca.exists():
            shutil.copy(server.s3_ca, client.directory)
        # Each step has a new shell.
        client.env.update(re.findall(r"(?m)^(AWS_\w+)=(.*)", client.run(f"{export.commands}env")))
        client.run(check)
        other = 'aws --endpoint-url "$AWS_ENDPOINT_URL" s3 mb s3://other'
        client.run(manual.Step(other, "(AccessDenied)"), codes=(1,))
        return client

    def set_up_alerts(self, page: str, title: str, server: Server, stopped: Server) -> None:
        """Checks that a stopped node and a warning each hold the heartbeat back."""
        save, send, schedule, stop, start = manual.steps(page, title)
        monitor = Monitor(self)
        server.values["PING_URL"] = monitor.url
        server.run(save)
        server.wait(send)
        server.run(schedule)
        harness.wait_for("the timer sends a heartbeat", lambda: len(monitor.paths) == 2, 120)
        self.assertEqual(set(monitor.paths), {Monitor.PATH})

        def expect_silence() -> None:
            server.wait(HEARTBEAT, codes=(1,))
            count = len(monitor.paths)
            server.run(HEARTBEAT, codes=(1,))
            self.assertEqual(len(monitor.paths), count)

        stopped.run(stop)
        expect_silence()
        stopped.run(start)
        server.wait(send)

        server.run("predastore lifecycle create backups old --abort-upload-days 7")
        server.run("predastore lifecycle pause")
        server.machine.wait_for_status(lambda status: has_problem(status, "lifecycle"),
                                       state="healthy")
        expect_silence()
        server.run("predastore health mute lifecycle --for 1h")
        server.wait(send)


def has_problem(status: dict[str, list[dict[str, str]]], code: str) -> bool:
    return any(problem["code"] == code for problem in status["problems"])
