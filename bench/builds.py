#!/usr/bin/env python3
"""Compare the cost of requests between builds, and between bucket settings, in one run.

Each named build and the current one get a three-node cluster in a private network with an MTU of
1500. The current build is also measured with versioning and with a lifecycle rule. The variants
take turns, and the table has the medians. CPU time is that of all three servers; it varies much
less than the request rate. Needs root and the AWS CLI.
"""
import argparse
import collections
import contextlib
import ctypes
import json
import os
import pathlib
import statistics
import subprocess
import tempfile
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
CURRENT = pathlib.Path(os.environ.get("PREDASTORE_BUILD", ROOT / "build/release"), "predastore")
CLONE_NEWNET = 0x40000000
NODES = 3
LARGE_KIB = 1024  # Larger objects are fewer, and have fewer clients.
RULE = {"Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 30}}
BUCKET_SETTINGS = {
    "versioning": ["put-bucket-versioning", "--versioning-configuration=Status=Enabled"],
    "lifecycle": ["put-bucket-lifecycle-configuration",
                  "--lifecycle-configuration=" + json.dumps({"Rules": [RULE]})],
}


class Cluster:
    def __init__(self, stack: contextlib.ExitStack, binary: pathlib.Path, port: int,
                 kib: int) -> None:
        self.binary = binary
        objects, clients = (1000, 64) if kib < LARGE_KIB else (8, 4)
        self.read_set = ("--prefix=read/", f"--objects={objects}")
        self.load = (f"--size={kib}KiB", f"--concurrency={clients}")
        self.directory = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()), "demo")
        self.endpoints = [f"http://127.0.0.1:{port + node}" for node in range(NODES)]
        self.demo(f"--s3-port={port}", "--detach")
        stack.callback(self.demo, "stop")
        variables = (word.partition("=") for word in self.demo("env").split()[1:])
        self.environment = os.environ | {name: value for name, _, value in variables}
        self.bench("get", 1, *self.read_set)

    def demo(self, *words: str) -> str:
        command = [str(self.binary), "demo", *words, f"--dir={self.directory}"]
        return subprocess.check_output(command, text=True)

    def configure_bucket(self, words: list[str]) -> None:
        command = ["aws", f"--endpoint-url={self.endpoints[0]}", "s3api", *words, "--bucket=bench"]
        subprocess.check_output(command, env=self.environment)

    def bench(self, mode: str, requests: int, *options: str) -> None:
        command = [str(CURRENT), "bench", mode, *(f"--endpoint={url}" for url in self.endpoints),
                   "--bucket=bench", *self.load, "--warm-up=0s",
                   "--duration=600s", f"--requests={requests}", "--keep", *options]
        subprocess.check_output(command, env=self.environment)

    def cpu_seconds(self) -> float:
        ticks = 0
        for file in self.directory.glob("n*/server.pid"):
            stat = pathlib.Path("/proc", file.read_text().strip(), "stat").read_text()
            user, system = stat.rpartition(")")[2].split()[11:13]
            ticks += int(user) + int(system)
        return ticks / os.sysconf("SC_CLK_TCK")

    def measure(self, mode: str, requests: int) -> tuple[float, float]:
        """Returns CPU microseconds per request, and requests per second."""
        cpu, start = self.cpu_seconds(), time.monotonic()
        self.bench(mode, requests, *((*self.read_set, "--prepared") if mode == "get" else ()))
        return (self.cpu_seconds() - cpu) / requests * 1e6, requests / (time.monotonic() - start)


def enter_private_network() -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        raise SystemExit("bench_builds: failed to create a network namespace. Run it as root.")
    subprocess.run(["ip", "link", "set", "lo", "up", "mtu", "1500"], check=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("builds", nargs="*", metavar="NAME=BINARY")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--puts", type=int, default=10_000, help="per round; four GETs for each")
    parser.add_argument("--kib", type=int, default=4, help="the object size")
    parser.add_argument("--no-settings", action="store_true", help="compare only the builds")
    options = parser.parse_args()
    settings = {} if options.no_settings else BUCKET_SETTINGS
    named = (each.partition("=") for each in options.builds)
    builds = {name: pathlib.Path(path).resolve() for name, _, path in named}
    builds |= dict.fromkeys(("current", *settings), CURRENT)
    enter_private_network()

    samples: dict[tuple[str, str], list[tuple[float, float]]] = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        clusters = {name: Cluster(stack, binary, 21900 + 10 * number, options.kib)
                    for number, (name, binary) in enumerate(builds.items())}
        for name, words in settings.items():
            clusters[name].configure_bucket(words)
        for mode, requests in (("get", 4 * options.puts), ("put", options.puts)):
            for _ in range(options.rounds):
                for name, cluster in clusters.items():
                    samples[name, mode].append(cluster.measure(mode, requests))

    print("| Variant | CPU µs per GET | GETs/s | CPU µs per PUT | PUTs/s |\n|---|---|---|---|---|")
    for name in builds:
        rounds = zip(samples[name, "get"], samples[name, "put"], strict=True)
        columns = zip(*(get + put for get, put in rounds), strict=True)
        print(f"| {name} |", *(f"{statistics.median(column):,.0f} |" for column in columns))


if __name__ == "__main__":
    main()
