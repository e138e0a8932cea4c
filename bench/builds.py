"""Compare the cost of requests between builds, and between bucket settings, in one run.

Each named build and the current one get a three-node cluster in a private network with an MTU of
1500. The current build is also measured with versioning and with a lifecycle rule. The variants
take turns, and the table has the medians. CPU time is that of all three servers; it varies much
less than the request rate. A ratio is relative to the first variant. Needs root and the AWS CLI.
"""
import argparse
import collections
import contextlib
import json
import pathlib
import statistics
import time

from common import BINARY, machine
from common.demo import Demo
from common.machine import run
from common.options import Parser, program
from common.report import (
    print_header,
    print_row,
    ratio_cell,
)

LARGE_KIB = 1024  # Larger objects are fewer, and have fewer clients.
RULE = {"Status": "Enabled", "Filter": {"Prefix": ""}, "Expiration": {"Days": 30}}
BUCKET_SETTINGS = {
    "versioning": ["put-bucket-versioning", "--versioning-configuration=Status=Enabled"],
    "lifecycle": ["put-bucket-lifecycle-configuration",
                  "--lifecycle-configuration=" + json.dumps({"Rules": [RULE]})],
}


class Cluster(Demo):
    def prepare(self, kib: int) -> None:
        objects, clients = (1000, 64) if kib < LARGE_KIB else (8, 4)
        self.read_set = {"prefix": "read/", "objects": objects}
        self.load = {"bucket": "bench", "size": f"{kib}KiB", "concurrency": clients, "keep": True,
                     "warm_up": "0s", "duration": "600s", "endpoint": self.endpoints(1, 2, 3)}
        self.checked_bench("get", requests=1, **self.load, **self.read_set)

    def configure_bucket(self, words: list[str]) -> None:
        variables = dict(word.split("=", 1) for word in self.run("demo", "env").split()[1:])
        run("aws", f"--endpoint-url={self.endpoints(1)}", "s3api", *words, "--bucket=bench",
            env=self.env | variables)

    def measure(self, mode: str, requests: int) -> tuple[float, float]:
        """Returns CPU microseconds per request, and requests per second."""
        objects = {**self.read_set, "prepared": True} if mode == "get" else {}
        cpu, start = self.cpu_seconds(), time.monotonic()
        self.checked_bench(mode, requests=requests, **self.load, **objects)
        return (self.cpu_seconds() - cpu) / requests * 1e6, requests / (time.monotonic() - start)


def named_program(text: str) -> tuple[str, pathlib.Path]:
    name, separator, path = text.partition("=")
    if not separator:
        raise argparse.ArgumentTypeError(f"name the build, as in old={text}")
    return name, program(path)


def main() -> None:
    parser = Parser(__doc__)
    parser.add_argument("builds", type=named_program, nargs="*", metavar="NAME=BINARY")
    parser.add_directory()
    parser.add_count("--rounds", 7, "runs of each variant")
    parser.add_count("--puts", 10_000, "PUTs per round, with four GETs for each")
    parser.add_count("--kib", 4, "the object size")
    parser.add_argument("--no-settings", action="store_true", help="compare only the builds")
    options = parser.parse_args()
    settings = {} if options.no_settings else BUCKET_SETTINGS
    builds = dict(options.builds) | dict.fromkeys(("current", *settings), BINARY)
    machine.enter_private_network()

    samples: dict[tuple[str, str], list[tuple[float, float]]] = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        clusters = {}
        for number, (name, binary) in enumerate(builds.items()):
            directory = stack.enter_context(machine.scratch_directory(options.dir))
            port = 21900 + 10 * number
            clusters[name] = stack.enter_context(Cluster(directory, port, binary=binary))
            clusters[name].prepare(options.kib)
        for name, words in settings.items():
            clusters[name].configure_bucket(words)
        for mode, requests in (("get", 4 * options.puts), ("put", options.puts)):
            for number in range(options.rounds):
                for name in reversed(clusters) if number % 2 else clusters:
                    samples[name, mode].append(clusters[name].measure(mode, requests))

    print_header("Variant", "Request", "CPU µs", "Ratio (range)", "Requests/s")
    first = next(iter(builds))
    for (name, mode), rounds in samples.items():
        costs, rates = zip(*rounds, strict=True)
        ratio = ratio_cell(costs, [cost for cost, _ in samples[first, mode]])
        print_row(name, mode.upper(), f"{statistics.median(costs):,.0f}",
                  "" if name == first else ratio, f"{statistics.median(rates):,.0f}")


if __name__ == "__main__":
    main()
