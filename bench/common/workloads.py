"""The workloads that compare stores, and their measurement in interleaved rounds."""
import base64
import concurrent.futures
import contextlib
import dataclasses
import functools
import hashlib
import os
import pathlib
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator, Sequence

from common.report import say
from common.stores import BUCKET, Store

CLIENTS = 8
STEADY_MIB_PER_S = 512
WARM_PASSES_MAX = 12
READS = ("first read", "second read", "third and fourth read", "third and fourth read")
UNTIMED = "--duration=1h"
FIELDS = {"MiB/s": "mib_per_s", "requests/s": "requests_per_s", "keys/s": "items_per_s"}


@dataclasses.dataclass(frozen=True)
class Objects:
    size_kib: int
    count: int
    label: str = ""  # distinguishes sets of the same size

    @property
    def prefix(self) -> str:
        return f"{self.count}x{self.size_kib}{self.label}/"

    def options(self) -> list[str]:
        return [f"--size={self.size_kib}KiB", f"--objects={self.count}", f"--prefix={self.prefix}"]

    def read(self, store: Store, client: pathlib.Path, *options: str) -> int:
        """Read each object once, and return the number of failures."""
        report = store.bench(client, "get", *self.options(), "--prepared", "--sequential", UNTIMED,
                             f"--requests={self.count}", *options)
        return int(sum(report["errors"].values()))


@dataclasses.dataclass(frozen=True)
class Workload:
    title: str
    command: str  # the mode and options of `predastore bench`, "curl", "s5cmd get" or "s5cmd put"
    objects: Objects | None = None  # to read
    volume_mib: int = 0  # if it is fixed, all CPU time can be attributed to it
    unit: str = "MiB/s"  # a key of FIELDS, or "ms" for latencies
    is_cold: bool = False
    is_numbered: bool = False  # for compare_reads()
    background: Objects | None = None  # downloaded meanwhile
    background_options: tuple[str, ...] = ()


@dataclasses.dataclass
class Sample:
    rate: float
    errors: int
    p50_ms: float = 0
    p99_ms: float = 0
    cpu_seconds_per_gib: float = 0
    home_seconds_per_gib: float = 0
    disk_share: float = 0
    calls_per_mib: float = 0
    switches_per_mib: float = 0
    faults_per_mib: float = 0


def catalogue(size_mib: int, count: int, seconds: int) -> dict[str, Workload]:
    """There are `count` large objects of `size_mib`. Small requests run for `seconds`."""
    large, small = Objects(size_mib * 1024, count), Objects(4, 1000)
    stored, written = count * size_mib, CLIENTS * size_mib
    get, put, timed = f"GET {size_mib} MiB", f"PUT {size_mib} MiB", f"--duration={seconds}s"
    ordered = f"--sequential {UNTIMED} --requests"
    uploads = f"--size={size_mib}MiB {UNTIMED} --requests"
    one, some, many = (f"--concurrency={clients} {timed}" for clients in (1, 16, 64))
    # Without a fixed rate, a store with faster downloads would also have more load.
    steady = (f"--requests-per-second={max(1, STEADY_MIB_PER_S // size_mib)}",)
    beside, scheduled = "beside GETs at a fixed rate", f"--requests-per-second=100 {some}"
    return {
        "get": Workload(get, f"get {ordered}={2 * count}", large, 2 * stored),
        "ranges": Workload("GET in 8 MiB ranges",
                           f"ranged --range-size=8MiB {ordered}={stored // 4}", large, 2 * stored),
        "cold": Workload(f"{get}, cold", f"get {ordered}={count}", large, stored, is_cold=True),
        "single-get": Workload(f"{get}, cold, 1 client", f"get --concurrency=1 {ordered}={count}",
                               large, stored, is_cold=True),
        "reads": Workload(f"{get} of new objects", f"get {ordered}={count}", large, stored,
                          is_numbered=True),
        "put": Workload(put, f"put {uploads}={CLIENTS}", None, written),
        "md5": Workload(f"{put} with Content-MD5", "curl", None, written),
        "single": Workload(f"{put}, 1 client", f"put --concurrency=1 {uploads}=3", None,
                           3 * size_mib),
        "parts": Workload("Upload in 8 MiB parts",
                          f"multipart --part-size=8MiB {uploads}={CLIENTS}", None, written),
        "copy": Workload(f"Copy of {size_mib} MiB", f"copy {ordered}={CLIENTS}", large, written),
        "single-copy": Workload(f"Copy of {size_mib} MiB, 1 client",
                                f"copy --concurrency=1 {ordered}=3", large, 3 * size_mib),
        "get-4m": Workload("GET 4 MiB", f"get {ordered}={stored // 2}",
                           Objects(4096, stored // 8), 2 * stored),
        "get-1m": Workload("GET 1 MiB, 16 clients", f"get {some}", Objects(1024, 128)),
        "put-1m": Workload("PUT 1 MiB, 16 clients", f"put --size=1MiB {some}"),
        "get-4k": Workload("GET 4 KiB, 64 clients", f"get {many}", small, unit="requests/s"),
        "put-4k": Workload("PUT 4 KiB, 64 clients", f"put --size=4KiB {many}", unit="requests/s"),
        "list": Workload("List 1,000 keys, 64 clients", f"list {many}", small, unit="keys/s"),
        "small-ranges": Workload("GET random 16 KiB ranges, 16 clients",
                                 f"ranged --range-size=16KiB {some}", large, unit="requests/s"),
        "delete": Workload("Delete in batches of 250", "delete --size=4KiB --objects=1000"
                           f" --batch=250 --prefix=deleted/ {UNTIMED}", unit="keys/s"),
        "get-latency": Workload("GET 4 KiB, 1 client", f"get {one}", small, unit="ms"),
        "put-latency": Workload("PUT 4 KiB, 1 client", f"put --size=4KiB {one}", unit="ms"),
        "get-busy": Workload("GET 4 KiB during large GETs", f"get {one}", small, unit="ms",
                             background=large),
        "put-busy": Workload("PUT 4 KiB during large GETs", f"put --size=4KiB {one}", unit="ms",
                             background=large),
        "get-steady": Workload(f"GET 4 KiB {beside}", f"get {scheduled}", small, unit="ms",
                               background=large, background_options=steady),
        "put-steady": Workload(f"PUT 4 KiB {beside}", f"put --size=4KiB {scheduled}", unit="ms",
                               background=large, background_options=steady),
        "s5cmd-get": Workload(f"s5cmd, download of {size_mib} MiB", "s5cmd get", large, stored),
        "s5cmd-put": Workload(f"s5cmd, upload of {size_mib} MiB", "s5cmd put", None, written),
    }


def compare(stores: Sequence[Store], client: pathlib.Path, workload: Workload,
            rounds: int) -> dict[str, list[Sample]]:
    """Return the samples of each store. The order of the stores is reversed after each round."""
    for store in stores:
        for objects in filter(None, (workload.objects, workload.background)):
            create_objects(store, client, objects)
            if objects.size_kib >= 1024 and not workload.is_cold:
                fill_cache(store, client, objects)
    samples: dict[str, list[Sample]] = {store.name: [] for store in stores}
    for number in range(rounds):
        for store in stores[::-1] if number % 2 else stores:
            samples[store.name].append(measure(store, client, workload))
    return samples


def compare_reads(stores: Sequence[Store], client: pathlib.Path, workload: Workload,
                  rounds: int) -> dict[str, dict[str, list[Sample]]]:
    """Return the samples of each store for each title in READS.

    Each round uploads new objects, evicts them from the page cache once, and reads them repeatedly.
    """
    assert workload.objects
    rows: dict[str, dict[str, list[Sample]]] = {
        title: {store.name: [] for store in stores} for title in READS}
    for number in range(rounds):
        objects = dataclasses.replace(workload.objects, label=f"-{number}")
        one_pass = dataclasses.replace(workload, objects=objects)
        for store in stores[::-1] if number % 2 else stores:
            create_objects(store, client, objects)
            store.evict_cache()
            for title in READS:
                rows[title][store.name].append(measure(store, client, one_pass))
    return {f"{workload.title}, {title}": samples for title, samples in rows.items()}


def combine(runs: Sequence[Sample]) -> Sample:
    combined = Sample(*map(statistics.median, zip(*map(dataclasses.astuple, runs), strict=True)))
    combined.errors = sum(each.errors for each in runs)
    combined.disk_share = statistics.mean(each.disk_share for each in runs)
    return combined


def rate_cell(workload: Workload, sample: Sample) -> str:
    cpu = f" ({sample.cpu_seconds_per_gib:.1f})" if workload.volume_mib else ""
    return f"{sample.rate:,.0f}{cpu}" + (f", {sample.errors} errors" if sample.errors else "")


@functools.cache
def create_objects(store: Store, client: pathlib.Path, objects: Objects) -> None:
    store.bench(client, "stat", *objects.options(), "--requests=1")
    store.flush()


def fill_cache(store: Store, client: pathlib.Path, objects: Objects) -> None:
    """Read through rotating nodes until three passes in a row take under 1 % from disk.

    Predastore caches gradually, the more slowly the faster its drive is. So the passes are limited.
    `scripts/bench throughput` states the share that still comes from the disk.
    """
    cached_passes = 0
    for _ in range(WARM_PASSES_MAX):
        store.rotate_endpoints()
        before = store.disk_read_mib()
        errors = objects.read(store, client)
        share = (store.disk_read_mib() - before) * 1024 / (objects.count * objects.size_kib)
        cached_passes = cached_passes + 1 if share < 0.01 and not errors else 0
        if cached_passes == 3:
            return


def measure(store: Store, client: pathlib.Path, workload: Workload) -> Sample:
    def counters() -> tuple[float, ...]:
        return store.cpu_seconds(), store.home_loop_seconds(), store.disk_read_mib()

    store.rotate_endpoints()
    if workload.is_cold:
        store.evict_cache()
    before = counters()
    with store.counting_events() as events, downloading(store, client, workload):
        is_tool = workload.command.startswith(("curl", "s5cmd"))
        sample = run_tool(store, workload) if is_tool else run_bench(store, client, workload)
    cpu, home, disk_mib = (new - old for new, old in zip(counters(), before, strict=True))
    store.flush()
    if workload.volume_mib:
        sample.cpu_seconds_per_gib = cpu * 1024 / workload.volume_mib
        sample.home_seconds_per_gib = home * 1024 / workload.volume_mib
        sample.disk_share = disk_mib / workload.volume_mib
        sample.calls_per_mib, sample.switches_per_mib, sample.faults_per_mib = (
            events.get(name, 0) / workload.volume_mib for name in ("calls", "switches", "faults"))
    return sample


@contextlib.contextmanager
def downloading(store: Store, client: pathlib.Path, workload: Workload) -> Iterator[None]:
    objects, ended = workload.background, threading.Event()

    def download() -> None:
        while objects and not ended.is_set():
            if objects.read(store, client, *workload.background_options):
                raise RuntimeError(f"a background download from {store.name} failed")

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        downloads = pool.submit(download)
        try:
            yield
        finally:
            ended.set()
        downloads.result()


def run_bench(store: Store, client: pathlib.Path, workload: Workload) -> Sample:
    mode, *words = workload.command.split()
    if workload.objects:
        words += [*workload.objects.options(), "--prepared"]
    report = store.bench(client, mode, *words)
    for error, count in report["errors"].items():
        say(f"warning: {store.name}, {workload.title}: {count} requests failed with {error}")
    result = report["operations"][mode]
    latency = result["latency_ms"]
    return Sample(result[FIELDS.get(workload.unit, "requests_per_s")], result["errors"],
                  latency["p50"], latency["p99"])


def run_tool(store: Store, workload: Workload) -> Sample:
    objects = workload.objects
    if objects:
        lines = [f"cat s3://{BUCKET}/{objects.prefix}{key:010}" for key in range(objects.count)]
    else:
        file, md5 = create_body(store.directory.parent, workload.volume_mib // CLIENTS)
        lines = [f"cp ../{file.name} s3://{BUCKET}/{os.urandom(8).hex()}" for _ in range(CLIENTS)]
    started = time.monotonic()
    is_curl = workload.command == "curl"
    errors = store.put_with_md5(file, md5, CLIENTS) if is_curl else store.s5cmd(lines)
    return Sample(workload.volume_mib / (time.monotonic() - started), errors)


@functools.cache
def create_body(directory: pathlib.Path, size_mib: int) -> tuple[pathlib.Path, str]:
    """Return a file of random bytes, and its Content-MD5."""
    body = os.urandom(size_mib * 2**20)
    (directory / "body").write_bytes(body)
    subprocess.run(["sync", directory / "body"], check=True)
    return directory / "body", base64.b64encode(hashlib.md5(body).digest()).decode()
