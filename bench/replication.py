"""Measure the standby and push replication: first copy, lag, idle buckets and memory.

The first copy is compared with `predastore import`, and the lag with MinIO's bucket replication.
Each store has three nodes in a private network with an MTU of 1500. docs/internals/benchmarks.md
describes the method.

Exits with 1 if Predastore misses a goal. A run takes about 12 minutes on two cores. It needs root,
14 GiB of disk space, and micromamba to install MinIO.
"""

import argparse
import concurrent.futures
import contextlib
import math
import os
import random
import statistics
import sys
import time
import uuid
from collections.abc import Iterator
from typing import Any

from common import copiers, machine, stores
from common.copiers import Copier, Import, MinioReplication, Push, Standby
from common.distant_link import distant
from common.options import Parser
from common.report import (
    print_header,
    print_row,
    report_missed,
)
from common.stores import client

import sandbox  # type: ignore[import-not-found]

RATIO_MIN = 0.9  # Two runs of one program differ by up to a tenth.
LAG_MAX_SECONDS = 2
ROUND_TRIP_SECONDS = 0.05
LAG_COLUMNS = "Highest PUTs/s", "Load, PUTs/s", "Median lag, s", "Maximum", "Reported maximum"
GROWTH_MAX_MIB = 24  # Two clusters with the same load differ by a write buffer or so.
PROBE_TIMEOUT_SECONDS = 60
IDLE_BUCKETS = 20
MODES: tuple[type[Standby | Push], ...] = (Standby, Push)


class Lab:
    """Starts and loads the stores, and collects the missed goals."""

    def __init__(self, options: argparse.Namespace, site: stores.Site) -> None:
        self.options, self.site = options, site
        self.missed: list[str] = []

    @contextlib.contextmanager
    def scope(self) -> Iterator[None]:
        """Removes the stores that are started inside."""
        outer = self.site.cleanup.pop_all()
        try:
            yield
        finally:
            self.site.close()
            self.site.cleanup = outer

    def start(self, name: str, is_minio: bool = False) -> stores.Store:
        site, binary = self.site, self.options.binary
        store = stores.Minio(site) if is_minio else stores.PredastoreCluster(site, name, binary)
        store.wait_until_writable(binary)
        return store

    def put(self, store: stores.Store, bucket: str, *load: str) -> float:
        """Returns the PUTs per second."""
        report = store.bench(self.options.binary, "put", f"--bucket={bucket}", *load)
        if report["errors"]:
            raise RuntimeError(f"PUTs to {store.name} failed: {report['errors']}")
        return float(report["operations"]["put"]["requests_per_s"])

    def fill(self, store: stores.Store, bucket: str, objects: int, *load: str) -> None:
        self.put(store, bucket, f"--requests={objects}", "--duration=600s", *load)

    def expect(self, is_met: bool, failure: str) -> None:
        if not is_met:
            self.missed.append(failure)


def time_copy(copier: Import | Standby | Push) -> float:
    start = time.monotonic()
    copier.start()
    copier.wait()
    seconds = time.monotonic() - start
    copier.stop()
    copier.check()
    return seconds


def compare_first_copy(lab: Lab) -> None:
    small, large = lab.options.small_objects, lab.options.large_objects
    source = lab.start("the source")
    for bucket in ("small", "large"):
        client(source).create_bucket(bucket, "Enabled")
    lab.fill(source, "small", small, "--size=4KiB", "--concurrency=64")
    lab.fill(source, "large", large, "--size=64MiB", "--concurrency=4")
    kinds: list[type[Import | Standby | Push]] = [Import, *MODES]
    samples: dict[tuple[str, str], list[float]] = {}
    for _ in range(lab.options.rounds):
        with lab.scope():
            destination = lab.start("the destination")
            for bucket in ("small", "large"):
                for kind in kinds:
                    seconds = time_copy(kind(source, destination, bucket))
                    samples.setdefault((bucket, kind.title), []).append(seconds)
        kinds.append(kinds.pop(0))
    print_header("First copy", "Import", *(f"{mode.title} (ratio)" for mode in MODES))
    for bucket, title, amount in (
        ("small", f"{small:,} × 4 KiB, objects/s", small),
        ("large", f"{large:,} × 64 MiB, MiB/s", large * 64),
    ):
        rates = {kind: amount / statistics.median(samples[bucket, kind.title]) for kind in kinds}
        cells = []
        for mode in MODES:
            ratio = rates[mode] / rates[Import]
            cells.append(f"{rates[mode]:,.0f} ({ratio:.2f})")
            lab.expect(ratio >= RATIO_MIN, f"{mode.title} is slower than import ({bucket} objects)")
        print_row(title, f"{rates[Import]:,.0f}", *cells)


@contextlib.contextmanager
def on_cores(cores: list[int]) -> Iterator[None]:
    """Threads and processes that are started inside keep these cores."""
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, cores)
    try:
        yield
    finally:
        os.sched_setaffinity(0, before)


def probe(copier: Copier, source: Any, destination: Any, key: str) -> float:
    """The seconds from the response to a PUT until the destination has the object."""
    bucket = copier.buckets[0]
    source.put(bucket, key, bytes(4096))
    start = time.monotonic()
    while destination.request("HEAD", copier.prefix + bucket, key).status != 200:
        age = time.monotonic() - start
        if age > PROBE_TIMEOUT_SECONDS:
            return math.inf
        time.sleep(max(0.02, age / 10))
    return time.monotonic() - start


def measure_lag(lab: Lab, copier: Copier, rate_max: float = math.inf) -> None:
    source, title, seconds = copier.source, copier.title, lab.options.seconds
    for bucket in ("plain", *copier.buckets):
        client(source).create_bucket(bucket, "Enabled")
    load = ["--size=4KiB", "--concurrency=64"]
    full_rate = lab.put(source, "plain", *load, f"--duration={math.ceil(seconds / 3)}s")
    copier.start()
    copier.wait()
    wanted_rate = min(full_rate / 2, rate_max)
    load += [f"--rate={wanted_rate}", f"--duration={seconds}s"]
    clients = client(source), client(copier.destination)
    probes: list[concurrent.futures.Future[float]] = []
    reported = []
    with concurrent.futures.ThreadPoolExecutor(10 * PROBE_TIMEOUT_SECONDS) as pool:
        rate = pool.submit(lab.put, source, copier.buckets[0], *load)
        while not rate.done():
            probes.append(pool.submit(probe, copier, *clients, f"probe{len(probes)}"))
            if (lag := copier.reported_lag()) is not None:
                reported.append(lag)
            time.sleep(random.uniform(0.1, 0.4))  # not in step with any timer of a store
    lags = [each.result() for each in probes]
    figures = f"{statistics.median(lags):.2f}", f"{max(lags):.2f}"
    status = f"{max(reported):.2f}" if reported else ""
    print_row(title, f"{full_rate:,.0f}", f"{rate.result():,.0f}", *figures, status)
    if isinstance(copier, MODES):
        copier.wait()
        copier.check()
        worst = max(lags + reported)
        lab.expect(worst < LAG_MAX_SECONDS, f"{title}: the lag reached {worst:.1f} s")
        is_sustained = rate.result() >= 0.95 * wanted_rate
        lab.expect(is_sustained, f"{title}: the source did not sustain {wanted_rate:.0f} PUTs/s")


def compare_lag(lab: Lab) -> None:
    # On shared cores, half the PUT rate on both sides would need all CPU time before any GET.
    cores = sorted(os.sched_getaffinity(0))
    half = len(cores) if lab.options.shared_cores else max(1, len(cores) // 2)
    print_header(f"{half} of {len(cores)} cores per site", *LAG_COLUMNS)
    for kind in (*MODES, MinioReplication):
        with lab.scope():
            with on_cores(cores[-half:]):
                destination = lab.start("the destination", kind is MinioReplication)
            with on_cores(cores[:half]):
                source = lab.start("the source", kind is MinioReplication)
                measure_lag(lab, kind(source, destination, "busy"))


def measure_distant_lag(lab: Lab) -> None:
    print_header(f"Round-trip time {ROUND_TRIP_SECONDS * 1000:.0f} ms", *LAG_COLUMNS)
    standby = Standby(lab.start("the source"), lab.start("the destination"), "busy")
    with distant(standby.url, ROUND_TRIP_SECONDS) as url:
        standby.url = url
        measure_lag(lab, standby, lab.options.distant_rate)


def measure_idle(lab: Lab) -> None:
    source, destination = lab.start("the source"), lab.start("the destination")
    buckets = [f"idle-{number}" for number in range(IDLE_BUCKETS)]
    for bucket in buckets:
        client(source).create_bucket(bucket, "Enabled")
        client(source).put(bucket, "key", bytes(4096))
    running = [mode(source, destination, *buckets) for mode in MODES]
    for copier in running:
        copier.start()
        copier.wait()
        copier.check()
    before = [copiers.count_requests(copier.peer) for copier in running]
    time.sleep(lab.options.seconds)
    title = f"{IDLE_BUCKETS} idle buckets for {lab.options.seconds} s"
    print_header(title, "Requests to the other site", "Listings")
    for copier, earlier in zip(running, before, strict=True):
        if not earlier["ListObjectVersions"]:
            raise RuntimeError("the metrics omit the listings of this benchmark")
        counts = copiers.count_requests(copier.peer) - earlier
        listings = sum(count for api, count in counts.items() if api.startswith("ListObject"))
        print_row(copier.title, f"{counts.total():,}", f"{listings:,}")
        lab.expect(listings == 0, f"{copier.title} lists idle buckets")


@contextlib.contextmanager
def smallest_caches(site: stores.Site) -> Iterator[None]:
    """Limits the memory of each new server, so that both runs fill its metadata cache."""

    def launcher() -> list[str]:
        group = groups.enter_context(sandbox.memory_group(f"predastore-{uuid.uuid4()}"))
        if group is None:
            raise RuntimeError("cannot create a cgroup with a memory limit")
        return ["sh", "-c", 'echo 0 >"$0/cgroup.procs" && exec "$@"', str(group)]

    with contextlib.ExitStack() as groups:
        site.launcher = launcher
        try:
            yield
        finally:
            site.launcher = list


def peak_memory(lab: Lab, mode: type[Standby | Push], backlogs: list[int]) -> list[float]:
    """Of a node of the source, and of the destination."""
    with smallest_caches(lab.site), lab.scope():
        sites = lab.start("the source"), lab.start("the destination")
        client(sites[0]).create_bucket("backlog", "Enabled")
        copier = mode(*sites, "backlog")
        copier.start()
        copier.wait()
        # With long keys, a backlog in memory would exceed the variation.
        load = "--size=16", "--concurrency=64", "--prefix=" + "k" * 980
        for objects in backlogs:
            copier.change("pause")
            lab.fill(sites[0], "backlog", objects, *load)
            copier.change("resume")
            copier.wait()
        peaks = [site.peak_memory_mib() for site in sites]
        copier.check()
        return peaks


def compare_memory(lab: Lab) -> None:
    count = lab.options.backlog
    print_header("Peak memory of a node, MiB", f"10 backlogs of {count:,}", f"1 of {10 * count:,}")
    for mode in MODES:
        peaks = peak_memory(lab, mode, [count] * 10), peak_memory(lab, mode, [10 * count])
        for side, short, long in zip(("source", "destination"), *peaks, strict=True):
            title = f"{mode.title}, {side}"
            print_row(title, f"{short:.0f}", f"{long:.0f}")
            lab.expect(long - short <= GROWTH_MAX_MIB, f"{title}: memory grows with the backlog")


PARTS = {
    "copy": compare_first_copy,
    "lag": compare_lag,
    "distance": measure_distant_lag,
    "idle": measure_idle,
    "memory": compare_memory,
}


def parse_options() -> argparse.Namespace:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_argument("--only", choices=PARTS, nargs="+", help="run these parts")
    parser.add_argument(
        "--shared-cores", action="store_true", help="measure the lag with both sites on all cores"
    )
    parser.add_count("--rounds", 3, "first copies of each kind")
    parser.add_count("--small-objects", 20000, "4 KiB objects of the first copy")
    parser.add_count("--large-objects", 32, "64 MiB objects of the first copy")
    parser.add_count("--seconds", 15, "the duration of the load, and of the idle period")
    parser.add_count("--distant-rate", 500, "PUTs per second at a round-trip time of 50 ms")
    parser.add_count("--backlog", 3000, "objects in the shorter backlog")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    minio = machine.install("minio")
    machine.enter_private_network()
    with stores.new_site(options.dir, minio) as site:
        lab = Lab(options, site)
        for part in options.only or PARTS:
            with lab.scope():
                PARTS[part](lab)
            print()
    return report_missed(lab.missed)


if __name__ == "__main__":
    sys.exit(main())
