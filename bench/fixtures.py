"""Compare `predastore run` with MinIO and moto as the server of a test suite.

Each round starts every server, stores a first object, sends 1,000 requests of 1 KiB on one
connection (PUT, GET, HEAD and DELETE in turn), and stops the server. MinIO and moto are killed, as
fixtures do. The table has medians. A first round fills the caches, and is not counted.

Exits with 1 if Predastore misses a goal. A run takes about a minute, and needs root.
"""

import contextlib
import pathlib
import socket
import statistics
import subprocess
import sys
import time
from typing import NamedTuple

from common import machine
from common.options import Parser
from common.report import print_header, print_row, report_missed

import python_packages  # type: ignore[import-not-found]
from s3_store import Store  # type: ignore[import-not-found]

KEY, SECRET = "bench", "bench-secret"
HOST, PORT = "127.0.0.1", 9000
BODY = bytes(1024)
START_AND_STOP_MAX_SECONDS = 1


class Times(NamedTuple):
    first_object: float
    requests: float
    stop: float


def store_first_object(store: Store, process: subprocess.Popen[bytes]) -> None:
    deadline = time.monotonic() + 60
    while process.poll() is None and time.monotonic() < deadline:
        with contextlib.suppress(OSError):
            socket.create_connection((HOST, PORT)).close()
            if store.request("PUT", "bench").status == 200:
                store.put("bench", "first", BODY)
                return
        time.sleep(0.005)
    raise RuntimeError(f"{process.args!r} did not start")


def measure(command: list[str], directory: pathlib.Path, ends_with_input: bool) -> Times:
    variables = {
        "PATH": "/usr/bin:/bin",
        "HOME": str(directory),
        "TMPDIR": str(directory),
        "PREDASTORE_ROOT_ACCESS_KEY": KEY,
        "PREDASTORE_ROOT_SECRET_KEY": SECRET,
        "MINIO_ROOT_USER": KEY,
        "MINIO_ROOT_PASSWORD": SECRET,
        "MINIO_BROWSER": "off",
        "MINIO_UPDATE": "off",
        "AWS_EC2_METADATA_DISABLED": "true",
    }
    store = Store(f"http://{HOST}:{PORT}", KEY, SECRET)
    quiet = subprocess.DEVNULL
    begun = time.monotonic()
    with subprocess.Popen(
        command, env=variables, cwd=directory, stdin=subprocess.PIPE, stdout=quiet, stderr=quiet
    ) as process:
        try:
            store_first_object(store, process)
            ready = time.monotonic()
            for key in map(str, range(250)):
                store.put("bench", key, BODY)
                if store.call("GET", "bench", key).body != BODY:
                    raise RuntimeError(f"{command[0]} returned other data")
                store.call("HEAD", "bench", key)
                store.delete("bench", key)
            served = time.monotonic()
        finally:
            if not ends_with_input:
                process.kill()
    return Times(ready - begun, served - ready, time.monotonic() - served)


def main() -> int:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_count("--rounds", 5, "the number of rounds")
    options = parser.parse_args()
    moto = python_packages.install("moto", "moto[s3]==5.2.7", "flask==3.1.3", "flask-cors==6.1.0")
    minio = machine.install("minio") / "bin/minio"
    commands = {
        "Predastore": [str(options.binary), "run", f"--listen={HOST}:{PORT}"],
        "MinIO": [str(minio), "server", "--quiet", f"--address={HOST}:{PORT}", "data"],
        "moto": [str(moto / "moto_server"), f"--host={HOST}", f"--port={PORT}"],
    }
    machine.enter_private_network()
    rounds: dict[str, list[Times]] = {name: [] for name in commands}
    for _ in range(options.rounds + 1):
        for name, command in commands.items():
            with machine.scratch_directory(options.dir) as directory:
                rounds[name].append(measure(command, directory, name == "Predastore"))

    print(machine.describe(), end="\n\n")
    print_header("Seconds", "First object", "1,000 requests", "Stop")
    medians = {}
    for name, times in rounds.items():
        medians[name] = Times(*map(statistics.median, zip(*times[1:], strict=True)))
        print_row(name, *(f"{seconds:.2f}" for seconds in medians[name]))
    own = medians.pop("Predastore")
    goals = {"start and stop in a second": own.first_object + own.stop < START_AND_STOP_MAX_SECONDS}
    for name, peer in medians.items():
        goals[f"the first object before {name}"] = own.first_object < peer.first_object
        goals[f"1,000 requests faster than {name}"] = own.requests < peer.requests
    return report_missed([goal for goal, is_met in goals.items() if not is_met])


if __name__ == "__main__":
    sys.exit(main())
