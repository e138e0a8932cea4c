"""Compare the rates of import, event delivery and rebuild between an older build and this one.

Each build gets three nodes in a private network with an MTU of 1500, and the builds take turns.
The objects are small, so that the cost of each object outweighs that of its bytes. A ratio is the
median of the rounds' ratios. Needs root.
"""

import json
import os
import pathlib
import statistics
import time
from collections.abc import Callable
from typing import Any

from common import BINARY, machine, stores
from common.event_counter import EventCounter
from common.options import Parser, program
from common.report import print_header, print_row, ratio_cell
from common.stores import client

PARTS = ("import", "events", "rebuild")
IMPORTED, EVENTS, REBUILT = 3000, 4000, 1500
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


def main() -> None:
    parser = Parser(__doc__)
    parser.add_argument("baseline", type=program, help="the older program")
    parser.add_directory()
    parser.add_count("--rounds", 7, "runs of each build")
    parser.add_argument("--only", choices=PARTS, nargs="+", default=PARTS, help="run these parts")
    options = parser.parse_args()
    machine.enter_private_network()
    os.environ["PREDASTORE_SOURCE_ACCESS_KEY"] = stores.ACCESS_KEY
    os.environ["PREDASTORE_SOURCE_SECRET_KEY"] = stores.SECRET_KEY
    with stores.new_site(options.dir) as site:
        builds = [Build(site, "older", options.baseline), Build(site, "current", BINARY)]
        print_header("Work", "Objects/s", "Ratio", "CPU µs per object", "Ratio")
        if "import" in options.only:
            source = Build(site, "source", BINARY)
            source.fill("source", "4KiB", IMPORTED)
            compare("import", builds, options.rounds, lambda build: build.import_from(source))
        if "events" in options.only:
            compare("PUT and event", builds, options.rounds, Build.deliver_events)
        if "rebuild" in options.only:
            compare("rebuild", builds, options.rounds, Build.rebuild)


if __name__ == "__main__":
    main()
