"""A cluster of `predastore demo`, and `predastore bench` as its client."""

import json
import os
import pathlib
import subprocess
from collections.abc import Sequence
from typing import Any, Self

from common import BINARY, machine


def bench_command(mode: str, where: Sequence[object], **options: object) -> list[str]:
    """`where` are the options that name the server. True stands for an option without a value."""
    words = [BINARY, "bench", mode, *where, "--output=json"]
    for name, value in options.items():
        words.append("--" + name.replace("_", "-") + ("" if value is True else f"={value}"))
    return list(map(str, words))


def bench(mode: str, where: Sequence[object], env: dict[str, str], **options: object) -> Any:
    """Return the report, which counts failed requests."""
    command = bench_command(mode, where, **options)
    done = subprocess.run(command, capture_output=True, text=True, env=env, check=False)
    if not done.stdout:
        raise RuntimeError(f"{' '.join(command)} failed: {done.stderr}")
    return json.loads(done.stdout)


class Demo:
    """Nodes with RS(2,1), which stop at the end of a `with` block."""

    def __init__(
        self,
        parent: pathlib.Path,
        port: int,
        *options: object,
        binary: pathlib.Path = BINARY,
        nodes: int = 3,
    ) -> None:
        self.directory, self.port, self.binary = parent / "demo", port, binary
        # The caller's variables may name another server.
        self.env = {key: value for key, value in os.environ.items() if not key.startswith("AWS_")}
        self.run("demo", f"--nodes={nodes}", "--rs=2+1", f"--s3-port={port}", "--detach", *options)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.run("demo", "stop")

    def run(self, *words: object) -> str:
        return machine.run(self.binary, *words, "--dir", self.directory)

    def query(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--output=json"))

    def endpoints(self, *nodes: int) -> str:
        return ",".join(f"http://127.0.0.1:{self.port + node - 1}" for node in nodes)

    def bench(self, mode: str, **options: object) -> Any:
        return bench(mode, ["--dir", self.directory], self.env, **options)

    def checked_bench(self, mode: str, **options: object) -> Any:
        """Return the figures of a load in which every request must succeed."""
        report = self.bench(mode, **options)
        if report["errors"]:
            raise RuntimeError(f"bench {mode} failed: {report['errors']}")
        return report["operations"][mode]

    def start_bench(self, mode: str, **options: object) -> subprocess.Popen[str]:
        command = bench_command(mode, ["--dir", self.directory], **options)
        return subprocess.Popen(command, stdout=subprocess.PIPE, text=True, env=self.env)

    def pids(self) -> list[int]:
        """Of the nodes that are running."""
        pids = (int(file.read_text()) for file in sorted(self.directory.glob("n*/server.pid")))
        return [pid for pid in pids if pathlib.Path(f"/proc/{pid}").exists()]

    def cpu_seconds(self) -> float:
        return machine.cpu_seconds(*self.pids())
