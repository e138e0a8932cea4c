"""The base of the real message brokers that tests start on loopback."""

import abc
import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Iterator

import harness
import outcomes

INSTALLED = harness.ROOT / "build/brokers"
USER, PASSWORD = "writer", 'broker "secret" \\ 1'
SIZE_LIMIT = 2500  # of a message. Only the event of a very long key exceeds it.

if not (INSTALLED / "pom.xml").exists():
    raise outcomes.SetupFailure("no brokers found; run scripts/install_dependencies --brokers")


def redis_command(directory: pathlib.Path) -> list[str]:
    """Debian's package redis-server adds only this link, and a service, to redis-tools."""
    link = directory / "redis-server"
    if not link.is_symlink():
        link.symlink_to("/usr/bin/redis-check-rdb")
    return [str(link), "--bind", "127.0.0.1", "--save", ""]


class Broker(abc.ABC):
    """`port` requires TLS, a client certificate and a password.

    A destination is a topic, a subject with its stream, or a queue.
    """

    ready_text: str

    def __init__(self, tests: type[unittest.TestCase]) -> None:
        self.on_cleanup = tests.addClassCleanup
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="predastore-broker-"))
        self.on_cleanup(shutil.rmtree, self.dir)
        self.port = self.reserve_port()
        authority = "basicConstraints=critical,CA:true"
        self.issue("ca", None, authority)
        self.issue("other_ca", None, authority)
        self.issue("intermediate", "ca", authority)
        self.issue("broker", "ca", "subjectAltName=IP:127.0.0.1,IP:::1")
        self.issue("named", "ca", "subjectAltName=DNS:localhost")
        self.issue(USER, "intermediate", "extendedKeyUsage=clientAuth")
        self.write("chain.pem", self.text(f"{USER}.pem") + self.text("intermediate.pem"))

    @abc.abstractmethod
    def launch(self) -> subprocess.Popen[bytes]: ...

    @abc.abstractmethod
    def url(self, destination: str, host: str = "127.0.0.1") -> str: ...

    @abc.abstractmethod
    def create(self, destination: str) -> None: ...

    @abc.abstractmethod
    def read(self, destination: str) -> list[bytes]:
        """All stored messages, in the order in which a consumer receives them."""

    def start(self) -> None:
        self.process = self.launch()

        def is_ready() -> bool:
            assert self.process.poll() is None, self.text("broker.log")[-4000:]
            return self.ready_text in self.text("broker.log")

        with outcomes.setup("start the broker"):
            harness.wait_for("the broker is ready", is_ready, 300)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(self.process.pid, os.WUNTRACED)
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)

    def spawn(
        self, *command: object, log: str = "broker.log", **variables: object
    ) -> subprocess.Popen[bytes]:
        variables = {"PATH": os.environ["PATH"], "HOME": self.dir, "LANG": "C.UTF-8"} | variables
        with (self.dir / log).open("w") as output:
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *map(str, command)],
                env={name: str(value) for name, value in variables.items()},
                cwd=self.dir,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        self.on_cleanup(process.wait)
        self.on_cleanup(process.kill)
        return process

    def run(self, *command: object, **variables: object) -> None:
        process = self.spawn(*command, log="command.log", **variables)
        assert process.wait(300) == 0, self.text("command.log")

    def reserve_port(self) -> int:
        """The port refuses connections until a broker listens, and no client socket takes it."""
        reservation = socket.socket()
        self.on_cleanup(reservation.close)
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        return reservation.getsockname()[1]

    def issue(self, name: str, issuer: str | None, extension: str) -> None:
        command = (
            "openssl req -config /dev/null -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256"
            f" -subj /CN={name} -keyout {name}.key -out {name}.pem -addext {extension}"
        )
        signer = f" -CA {issuer}.pem -CAkey {issuer}.key" if issuer else ""
        self.run(*(command + signer).split())

    def write(self, name: str, text: str) -> pathlib.Path:
        (self.dir / name).write_text(text)
        return self.dir / name

    def text(self, name: str) -> str:
        return (self.dir / name).read_text(errors="replace")
