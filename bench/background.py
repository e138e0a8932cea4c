"""Compare import, event delivery and rebuild between two builds, and measure the scrub.

Each build gets three nodes in a private network with an MTU of 1500, and the builds take turns.
The objects are small, so that the cost of each object outweighs that of its bytes. A ratio is the
median of the rounds' ratios. Needs root.

The part `scrub` needs no older build. It compares the clients' rate with and without a priority
scrub of all drives, and fails below 0.8.
"""

import json
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from common import BINARY, machine, stores
from common.event_counter import EventCounter
from common.options import Parser, program
from common.report import print_header, print_row, ratio_cell, report_missed
from common.stores import client

PARTS = ("import", "events", "rebuild", "scrub")
IMPORTED, EVENTS, REBUILT = 3000, 4000, 1500
SCRUBBED = ("--bucket=scrubbed", "--size=1MiB", "--objects=512")
LOAD_SECONDS, CLIENT_SHARE_MIN = 3, 0.8
RULE = (
    b"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::hook:webhook</Queue>"
    b"<Event>s3:ObjectCreated:*</Event></QueueConfiguration></NotificationConfiguration>"
)

Sample = tuple[float, float]  # objects per second, and CPU microseconds per object


class Build(stores.PredastoreCluster):
    def __init__(self, site: stores.Site, name: str, binary: pathlib.Path) -> None:
        super().__init__(site, name, binary)
        self.wait_until_writable(BINARY)
        self.receiver = EventCounter(site.new_host())
        self.run_when_ready(binary, "target", "add", "hook", self.receiver.url, "--config=n0.toml")
        self.command("cluster", "set", "--degraded-writes=allow", "--drive-speed=10GiB")
        client(self).request("PUT", "events")
        client(self).request("PUT", "events", query={"notification": ""}, body=RULE)

    def command(self, *words: str) -> Any:
        return json.loads(self.run(self.binary, *words, "--config=n0.toml", "--output=json"))

    def fill(self, bucket: str, size: str, count: int) -> None:
        options = (f"--bucket={bucket}", f"--size={size}", f"--requests={count}")
        if errors := self.bench(BINARY, "put", *options, "--concurrency=32")["errors"]:
            raise RuntimeError(f"{self.name}: PUTs failed: {errors}")

    def measure(self, count: int, work: Callable[[], object]) -> Sample:
        cpu, start = self.cpu_seconds(), time.monotonic()
        work()
        return count / (time.monotonic() - start), (self.cpu_seconds() - cpu) / count * 1e6

    def import_from(self, source: stores.Store) -> Sample:
        bucket = f"copy-{time.monotonic_ns()}"
        words = ("import", "start", source.endpoints[0], f"source={bucket}", "--wait")
        sample = self.measure(IMPORTED, lambda: self.command(*words))
        self.command("import", "cancel", bucket)  # Catch-up passes would disturb the next round.
        return sample

    def deliver_events(self) -> Sample:
        def put_and_receive() -> None:
            self.fill("events", "16", EVENTS)
            self.receiver.wait_for(EVENTS, 40)

        self.receiver.arrivals.clear()
        sample = self.measure(EVENTS, put_and_receive)
        if len(self.receiver.arrivals) != EVENTS:
            raise RuntimeError(f"{self.name}: events are missing")
        return sample

    def rebuild(self) -> Sample:
        def repair() -> None:
            self.command("heal", "resume")
            self.wait_until("repair", lambda: not self.command("heal", "status")["chunks_left"])

        self.command("heal", "pause")
        process, endpoint = self.processes.pop(), self.endpoints.pop()
        process.terminate()
        process.wait()
        self.fill("rebuilt", "130KiB", REBUILT)
        self.start(self.binary, "server", "--config=n2.toml")
        self.endpoints.append(endpoint)
        self.wait_until_writable(BINARY)
        self.wait_until("queue", lambda: self.command("heal", "status")["chunks_left"] >= REBUILT)
        return self.measure(REBUILT, repair)

    def scrubbing_drives(self, verb: str = "status") -> int:
        drives = self.command("scrub", verb)["drives"]
        return sum(drive["scrub"]["state"] == "priority" for drive in drives)

    def client_rate(self, load: tuple[str, ...], has_scrub: bool) -> float:
        """The load starts first, because an idle node would finish its scrub too early."""
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.bench, BINARY, *load, f"--duration={LOAD_SECONDS}s")
            nearly_over = time.monotonic() + LOAD_SECONDS - 0.3
            time.sleep(0.1)
            self.scrubbing_drives("start" if has_scrub else "status")
            time.sleep(max(0, nearly_over - time.monotonic()))
            if self.scrubbing_drives() != (len(self.hosts) if has_scrub else 0):
                raise RuntimeError("the scrub did not last as long as the load")
        report = running.result()
        if report["errors"]:
            raise RuntimeError(f"requests failed: {report['errors']}")
        self.command("scrub", "status", "--wait")
        return float(report["operations"][load[0]]["requests_per_s"])

    def idle_scrub_rate(self) -> float:
        """MiB/s of each drive, including the time of the commands."""
        size = self.command("drive", "ls")["drives"][0]["live_bytes"]
        start = time.monotonic()
        self.scrubbing_drives("start")
        self.wait_until("scrub", lambda: not self.scrubbing_drives())
        return float(size / 2**20 / (time.monotonic() - start))


def measure_scrub(build: Build, rounds: int) -> list[str]:
    """Return the missed goals."""
    build.bench(BINARY, "get", *SCRUBBED, "--requests=512", "--sequential")
    time.sleep(1.5)  # A node remembers its clients for a second.
    print(f"\nScrub of an idle node: {build.idle_scrub_rate():,.0f} MiB/s per drive\n")
    print_header("Load during a scrub", "Requests/s", "Ratio")
    loads = {"GET 1 MiB": ("get", *SCRUBBED, "--prepared"), "PUT 256 KiB": ("put", "--size=256KiB")}
    missed = []
    for title, load in loads.items():
        rates: dict[bool, list[float]] = {False: [], True: []}
        for number in range(rounds):
            for has_scrub in (True, False) if number % 2 else (False, True):
                rates[has_scrub].append(build.client_rate(load, has_scrub))
        during, alone = rates[True], rates[False]
        print_row(title, f"{statistics.median(during):,.0f}", ratio_cell(during, alone))
        if statistics.median(a / b for a, b in zip(during, alone, strict=True)) < CLIENT_SHARE_MIN:
            missed.append(f"{title} keeps {CLIENT_SHARE_MIN} of its rate during a scrub")
    return missed


def compare(title: str, builds: list[Build], rounds: int, work: Callable[[Build], Sample]) -> None:
    samples: dict[Build, list[Sample]] = {build: [] for build in builds}
    for number in range(rounds):
        for build in reversed(builds) if number % 2 else builds:
            samples[build].append(work(build))
    cells = [title]
    for column in (0, 1):
        old, new = ([sample[column] for sample in samples[build]] for build in builds)
        cells += [f"{statistics.median(new):,.0f}", ratio_cell(new, old)]
    print_row(*cells)


def main() -> int:
    parser = Parser(__doc__)
    parser.add_argument("baseline", type=program, nargs="?", help="the older program")
    parser.add_directory()
    parser.add_count("--rounds", 7, "runs of each build")
    parser.add_argument("--only", choices=PARTS, nargs="+", default=PARTS, help="run these parts")
    options = parser.parse_args()
    compares_builds = set(options.only) != {"scrub"}
    if compares_builds and not options.baseline:
        parser.error("specify the older program, or --only scrub")
    machine.enter_private_network()
    os.environ["PREDASTORE_SOURCE_ACCESS_KEY"] = stores.ACCESS_KEY
    os.environ["PREDASTORE_SOURCE_SECRET_KEY"] = stores.SECRET_KEY
    with stores.new_site(options.dir) as site:
        builds = [Build(site, "current", BINARY)]
        if compares_builds:
            builds.insert(0, Build(site, "older", options.baseline))
            print_header("Work", "Objects/s", "Ratio", "CPU µs per object", "Ratio")
        if "import" in options.only:
            source = Build(site, "source", BINARY)
            source.fill("source", "4KiB", IMPORTED)
            compare("import", builds, options.rounds, lambda build: build.import_from(source))
        if "events" in options.only:
            compare("PUT and event", builds, options.rounds, Build.deliver_events)
        if "rebuild" in options.only:
            compare("rebuild", builds, options.rounds, Build.rebuild)
        missed = measure_scrub(builds[-1], options.rounds) if "scrub" in options.only else []
    return report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())
