"""Run the servers of a store on other hosts, through SSH."""
import dataclasses
import json
import pathlib
import shlex
import socket
import subprocess
import tarfile
from collections.abc import Sequence
from typing import IO

from common import agent


@dataclasses.dataclass(frozen=True)
class Hosts:
    names: Sequence[str]
    ssh: Sequence[str]  # takes a host and a shell command
    directory: pathlib.Path  # exists on every host

    def directory_of(self, store: pathlib.Path) -> pathlib.Path:
        return self.directory / f"{store.parent.name}-{store.name}"

    def address_of(self, node: int) -> str:
        return socket.gethostbyname(self.names[node].rpartition("@")[2])

    def check(self, needed_gib: float) -> None:
        """Exit unless every host has an address, Python and that much space in the directory."""
        path = shlex.quote(str(self.directory))
        free = "import shutil; print(shutil.disk_usage('.').free)"
        for node, name in enumerate(self.names):
            try:
                address = self.address_of(node)
            except OSError:
                raise SystemExit(f"cannot resolve {name}. Use a DNS name or an IPv4 address, not"
                                 " an SSH alias.") from None
            if address.startswith("127."):
                raise SystemExit(f"{name} is a loopback address. Use one that all hosts can reach.")
            done = subprocess.run(
                [*self.ssh, name, f'cd {path} && test -w . && python3 -c "{free}"'],
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=False)
            if done.returncode != 0:
                raise SystemExit(f"{name} needs SSH access without a prompt, python3, and the"
                                 f" writable directory {path} (--dir).")
            if int(done.stdout) < needed_gib * 2**30:
                raise SystemExit(f"these rows need {needed_gib:.0f} GiB in {name}:{path}. Select"
                                 " fewer, or another --dir.")


class Server(subprocess.Popen[bytes]):
    """The SSH session of one server, which runs in a copy of the store's directory."""

    def __init__(self, hosts: Hosts, node: int, store: pathlib.Path, words: Sequence[str],
                 variables: dict[str, str], log: IO[str]) -> None:
        self.host = hosts.names[node]
        ssh = [*hosts.ssh, self.host]
        path = shlex.quote(str(hosts.directory_of(store)))
        # mkdir fails if the directory exists, so only what this run created is ever removed.
        unpack = f"mkdir -m 700 {path} && tar --extract --no-same-owner -f - -C {path}"
        with (subprocess.Popen([*ssh, unpack], stdin=subprocess.PIPE) as copying,
              tarfile.open(fileobj=copying.stdin, mode="w|", dereference=True) as archive):
            for entry in store.iterdir():
                if entry.suffix != ".log":
                    archive.add(entry, entry.name)
            archive.add(words[0], "program")
            archive.add(agent.__file__, "agent.py")
        if copying.returncode != 0:
            raise RuntimeError(f"failed to copy {words[0]} to {self.host}:{path}")
        super().__init__([*ssh, f"cd {path} && {{ python3 agent.py; rm -rf {path}; }}"],
                         stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, bufsize=0)
        self.send(json.dumps([["./program", *words[1:]], variables]))

    def probe(self, name: str) -> float:
        assert self.stdout
        self.send(name)
        line = self.stdout.readline()
        if not line:
            raise RuntimeError(f"the server on {self.host} has exited")
        return float(line)

    def send(self, line: str) -> None:
        assert self.stdin
        self.stdin.write(f"{line}\n".encode())

    def kill(self) -> None:
        """Make the agent kill the server. Its directory is then removed."""
        assert self.stdin
        self.stdin.close()
