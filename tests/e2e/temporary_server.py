"""Support for tests of `predastore run`."""

import json
import pathlib
import socket
import subprocess

import harness
from declared_server import DeclaredServerTest, environment, kill
from harness import BINARY
from s3_store import Store


def store_of(variables, node=1):
    endpoint = variables["PREDASTORE_ENDPOINTS"].split(",")[node - 1]
    return Store(endpoint, variables["AWS_ACCESS_KEY_ID"], variables["AWS_SECRET_ACCESS_KEY"])


def require_loopback_only():
    """For third-party programs, whose defaults name AWS."""
    harness.enter_ethernet()
    links = subprocess.check_output(["ip", "-json", "link", "show", "up"])
    names = [link["ifname"] for link in json.loads(links) if link]
    assert names == ["lo"], f"needs a private network, but found {socket.if_nameindex()}"


class TemporaryServerTest(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        self.tmp = self.base / "tmp"
        self.tmp.mkdir()
        self.variables = {"TMPDIR": self.tmp, "PROGRAM": BINARY}

    def run_command(self, *words, code=0, **variables):
        done = self.execute([BINARY, "run", *words], self.variables | variables)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def start(self, *words, **variables):
        """Returns the process, and its first line as JSON."""
        process = subprocess.Popen(
            [BINARY, "run", *words],
            env=environment(self.variables | variables),
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        self.enterContext(process)
        self.addCleanup(kill, process)
        return process, json.loads(process.stdout.readline())

    def finish(self, process, code=0):
        process.stdin.close()
        self.assertEqual(process.wait(120), code)

    def processes(self):
        return [
            each.name
            for each in pathlib.Path("/proc").glob("[0-9]*")
            if self._has_our_variable(each / "environ")
        ]

    def _has_our_variable(self, path):
        try:
            return f"TMPDIR={self.tmp}\0".encode() in path.read_bytes()
        except OSError:
            return False

    def assert_nothing_remains(self):
        self.assertEqual((list(self.tmp.iterdir()), self.processes()), ([], []))
