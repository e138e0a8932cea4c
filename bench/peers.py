"""Compare Predastore with MinIO, SeaweedFS and Garage on this machine, in one run.

The setups are three nodes with HTTP, three nodes with HTTPS, and one machine with three drives.
Clusters are measured with each value of `cluster set --bulk-transport`, and again with four event
loops for the CPU time of the home loop. All servers share a private network with an MTU of 1500,
and take turns. bench/common/stores.py configures them. Predastore uses the release's OpenSSL.

The report is printed, and written to bench/results/ if it covers all setups. A run takes about
20 minutes on two cores. It needs root, curl, micromamba to install the peers, and 57 GiB of disk
space (28 GiB with `--quick --rounds 2`).
"""
import argparse
import base64
import collections
import dataclasses
import datetime
import functools
import hashlib
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import time
from collections.abc import Iterable

from common import ROOT, machine, stores
from common.machine import run
from common.options import Parser
from common.report import (
    table_header,
    table_row,
)

CLIENTS = 8
OBJECT_MIB = 64
LANES = {"quic": "QUIC", "tcp": "TCP lane", "tcp-unencrypted": "unencrypted lane"}
SETUPS = {"http": "Three nodes, HTTP", "https": "Three nodes, HTTPS",
          "machine": "One machine, three drives", "home": "Home loops, with four loops per node"}
# The columns of the summary, by the keys of large_workloads().
SUMMARY = {"get": "GET", "ranges": "8 MiB ranges", "put": "PUT", "md5": "PUT with Content-MD5",
           "single": "Single upload"}


@dataclasses.dataclass(frozen=True)
class Workload:
    title: str
    mode: str  # of `predastore bench`
    options: str
    # A workload of large objects transfers a fixed volume, so that all CPU time can be attributed
    # to it. The others run once for a fixed time, and report `field` in `unit`.
    volume_mib: int = 0
    unit: str = "MiB/s"
    field: str = "mib_per_s"
    objects: str = ""  # the options that describe the objects to read
    is_uncached: bool = False
    sends_md5: bool = False


MEDIUM_OBJECTS = "--size=1MiB --objects=128 --prefix=medium/ --concurrency=16"
SMALL_OBJECTS = "--size=4KiB --objects=1000 --prefix=small/ --concurrency=64"
SMALLER = (
    Workload("GET 1 MiB, 16 clients", "get", "", objects=MEDIUM_OBJECTS),
    Workload("PUT 1 MiB, 16 clients", "put", "--size=1MiB --concurrency=16"),
    Workload("GET 4 KiB, 64 clients", "get", "", 0, "requests/s", "requests_per_s", SMALL_OBJECTS),
    Workload("PUT 4 KiB, 64 clients", "put", "--size=4KiB --concurrency=64", 0, "requests/s",
             "requests_per_s"),
    Workload("List 1,000 keys, 64 clients", "list", "", 0, "keys/s", "items_per_s", SMALL_OBJECTS),
)


def large_workloads(size_mib: int, count: int) -> dict[str, Workload]:
    objects = f"--size={size_mib}MiB --objects={count} --prefix=large/ --concurrency={CLIENTS}"
    uploads = f"--concurrency={CLIENTS} --requests={CLIENTS}"
    get, put, reads = f"GET {size_mib} MiB", f"PUT {size_mib} MiB", count + CLIENTS
    return {
        "get": Workload(get, "get", f"--sequential --requests={reads}", reads * size_mib,
                        objects=objects),
        "ranges": Workload("GET in 8 MiB ranges", "ranged",
                           f"--sequential --range-size=8MiB --requests={2 * size_mib}",
                           16 * size_mib, objects=objects),
        "uncached": Workload(f"{get}, uncached", "get", f"--sequential --requests={count}",
                             count * size_mib, objects=objects, is_uncached=True),
        "put": Workload(put, "put", f"--size={size_mib}MiB {uploads}", CLIENTS * size_mib),
        "md5": Workload(f"{put} with Content-MD5", "put", "", CLIENTS * size_mib, sends_md5=True),
        "single": Workload(f"{put}, 1 client", "put",
                           f"--size={size_mib}MiB --concurrency=1 --requests=3", 3 * size_mib),
        "parts": Workload("PUT in 8 MiB parts", "multipart",
                          f"--size={size_mib // 2}MiB --part-size=8MiB {uploads}",
                          CLIENTS * size_mib // 2),
    }


def workloads_of(setup: str, options: argparse.Namespace) -> dict[str, Workload]:
    workloads = large_workloads(options.size, CLIENTS if options.quick else 2 * CLIENTS)
    if setup in ("https", "home"):
        return {key: workloads[key] for key in ("get", "put")}
    if options.quick:
        return {key: workloads[key] for key in SUMMARY}
    return workloads | {each.title: each for each in SMALLER if setup == "http"}


def start(setup: str, site: stores.Site, options: argparse.Namespace) -> list[stores.Store]:
    if setup == "machine":
        return [stores.PredastoreMachine(site, "Predastore", options.binary),
                stores.Minio(site, nodes=1)]
    is_https, lanes = setup == "https", options.lanes
    if is_https:
        lanes = [lane for lane in lanes if lane == "tcp" or (lane == "quic" and not options.quick)]
    started: list[stores.Store] = [
        stores.PredastoreCluster(site, f"Predastore, {LANES[lane]}", options.binary, lane, is_https,
                                 threads=4 if setup == "home" else 0) for lane in lanes]
    if setup != "home":
        started.append(stores.Minio(site, is_https=is_https))
    if setup == "http":
        started.append(stores.SeaweedFs(site))
        if not options.quick:
            started.append(stores.Garage(site))
    return started


@dataclasses.dataclass(frozen=True)
class Sample:
    rate: float
    errors: int
    cpu_seconds_per_gib: float = 0
    home_seconds_per_gib: float = 0
    disk_share: float = 0


Results = dict[str, dict[str, Sample]]  # by workload and store


def combine(runs: list[Sample]) -> Sample:
    return Sample(statistics.median(each.rate for each in runs), sum(each.errors for each in runs),
                  statistics.median(each.cpu_seconds_per_gib for each in runs),
                  statistics.median(each.home_seconds_per_gib for each in runs),
                  statistics.mean(each.disk_share for each in runs))


@functools.cache
def create_body(directory: pathlib.Path, size_mib: int) -> tuple[pathlib.Path, str]:
    """Return a file of random bytes, and its Content-MD5."""
    body = os.urandom(size_mib * 2**20)
    (directory / "body").write_bytes(body)
    subprocess.run(["sync", directory / "body"], check=True)
    return directory / "body", base64.b64encode(hashlib.md5(body).digest()).decode()


def measure(store: stores.Store, client: pathlib.Path, workload: Workload) -> Sample:
    def counters() -> tuple[float, ...]:
        return (time.monotonic(), store.cpu_seconds(), store.home_loop_seconds(),
                store.disk_read_mib())

    volume_mib = workload.volume_mib
    words = [*workload.options.split(), *workload.objects.split(),
             "--duration=600s" if volume_mib else "--duration=2s"]
    if workload.objects:
        words.append("--prepared")
    if workload.is_uncached:
        store.evict_cache()
    if workload.sends_md5:
        body = create_body(store.directory.parent, volume_mib // CLIENTS)
        before = counters()
        errors = store.put_with_md5(*body, CLIENTS)
    else:
        before = counters()
        report = store.bench(client, workload.mode, *words)
        errors = sum(report["errors"].values())
    seconds, cpu, home, disk_mib = (new - old for new, old in zip(counters(), before, strict=True))
    if not workload.objects:
        store.flush()
    if not volume_mib:
        return Sample(report["operations"][workload.mode][workload.field], errors)
    return Sample(volume_mib / seconds, errors, cpu * 1024 / volume_mib, home * 1024 / volume_mib,
                  disk_mib / volume_mib)


def create_objects(store: stores.Store, client: pathlib.Path, workload: Workload) -> None:
    """Predastore caches a large shard from its second read, and each GET skips one of three."""
    count = int(re.findall(r"--objects=(\d+)", workload.objects)[0])
    store.bench(client, "get", *workload.objects.split(), "--sequential", "--duration=600s",
                f"--requests={4 * count}")
    store.flush()


def result_cell(setup: str, workload: Workload, sample: Sample | None) -> str:
    if sample is None:
        return ""
    cpu, home = sample.cpu_seconds_per_gib, sample.home_seconds_per_gib
    text = f"{sample.rate:,.0f}" + (f" ({cpu:.1f})" if workload.volume_mib else "")
    if setup == "home":
        text = f"{home:.2f} of {cpu:.1f} ({100 * home / cpu:.0f} %)"
    return text + (f", {sample.errors} errors" if sample.errors else "")


def compare(setup: str, site: stores.Site, options: argparse.Namespace,
            results: Results) -> Iterable[str]:
    """Fill `results`, and yield the lines of the setup's table."""
    started = start(setup, site, options)
    for store in started:
        store.wait_until_writable(options.binary)
    names = [store.name for store in started]
    yield table_header(SETUPS[setup], "Unit", *names)
    created = {""}
    for key, workload in workloads_of(setup, options).items():
        if workload.objects not in created:
            created.add(workload.objects)
            for store in started:
                create_objects(store, options.binary, workload)
        # These two are compared only with MinIO. Garage would store the repeated file once.
        measured = [each for each in started if each.syncs_writes or key not in ("md5", "single")]
        samples = collections.defaultdict(list)
        for number in range(options.rounds if workload.volume_mib and setup != "home" else 1):
            for store in measured[::-1] if number % 2 else measured:
                samples[store.name].append(measure(store, options.binary, workload))
        row = results[key] = {name: combine(runs) for name, runs in samples.items()}
        yield table_row([workload.title, "CPU s/GiB" if setup == "home" else workload.unit,
                         *(result_cell(setup, workload, row.get(name)) for name in names)])
    cached = [results[key] for key in ("get", "ranges") if key in results]
    shares = (statistics.mean(row[name].disk_share for row in cached) for name in names)
    yield table_row(["Cached GETs read from disk", "%", *(f"{100 * each:.0f}" for each in shares)])
    peaks = (f"{store.peak_memory_mib():,.0f}" for store in started)
    yield table_row(["Peak memory of one process", "MiB", *peaks])


def summarize(results: dict[str, Results]) -> Iterable[str]:
    def ratio(row: dict[str, Sample], own: str, peer: str) -> str:
        if own not in row or peer not in row:
            return ""
        if row[own].errors or row[peer].errors:
            return "errors"
        return f"{row[own].rate / row[peer].rate:.2f}"

    quic, tcp, unencrypted = (f"Predastore, {name}" for name in LANES.values())
    yield table_header("Rate relative to MinIO", *SUMMARY.values())
    for title, setup, own, peer in (
            ("QUIC", "http", quic, "MinIO"),
            ("TCP lane", "http", tcp, "MinIO"),
            ("TCP lane, HTTPS on both sides", "https", tcp, "MinIO"),
            ("Unencrypted lane", "http", unencrypted, "MinIO"),
            ("One machine", "machine", "Predastore", "MinIO"),
            ("Unencrypted lane, relative to SeaweedFS", "http", unencrypted, "SeaweedFS")):
        cells = [ratio(results.get(setup, {}).get(key, {}), own, peer) for key in SUMMARY]
        if any(cells):
            yield table_row([title, *cells])


def parse_options() -> argparse.Namespace:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_argument("--rounds", type=int, default=3, choices=range(1, 10), metavar="1..9",
                        help="runs of each workload of large objects (default: 3)")
    parser.add_argument("--only", choices=SETUPS, nargs="+", help="measure only these setups")
    parser.add_argument("--lanes", choices=LANES, nargs="+", default=list(LANES),
                        help="measure only these bulk transports")
    parser.add_argument("--quick", action="store_true",
                        help="run only the stores and workloads of the summary, on fewer objects")
    parser.add_argument("--size", type=int, choices=(8, 16, 32, OBJECT_MIB), default=OBJECT_MIB,
                        help=f"size of large objects in MiB (default: {OBJECT_MIB})")
    options = parser.parse_args()
    needed_gib = 10 + 9 * options.rounds if options.quick else 18 + 13 * options.rounds
    if shutil.disk_usage(options.dir).free < needed_gib * 2**30 * options.size / OBJECT_MIB:
        parser.error(f"{options.dir} has too little free space. Pass another --dir.")
    return options


def main() -> None:
    options = parse_options()
    peers, openssl = machine.install("peers"), machine.install("openssl")
    commit = run(options.binary, "--version").split()[-1]
    machine.enter_private_network()

    lines: list[str] = []

    def report(*new_lines: str) -> None:
        lines.extend(new_lines)
        print(*new_lines, sep="\n", flush=True)

    report(f"# {datetime.date.today()} · {commit}", "",
           f"{machine.describe()}, OpenSSL {run(openssl / 'bin/openssl', 'version').split()[1]}."
           f" `scripts/bench peers{' --quick' if options.quick else ''} --rounds {options.rounds}`,"
           " with the client on the same cores. Large objects: eight clients, medians, and in"
           " parentheses the CPU seconds of all servers per GiB.")
    results: dict[str, Results] = {}
    for setup in options.only or SETUPS:
        with stores.new_site(options.dir, peers) as site:
            site.predastore_variables["LD_LIBRARY_PATH"] = str(openssl / "lib")
            report("")
            for line in compare(setup, site, options, results.setdefault(setup, {})):
                report(line)
    report("", *summarize(results))
    if not options.only and options.size == OBJECT_MIB:
        path = ROOT / "bench/results" / f"{datetime.date.today()}-{commit}-peers.md"
        path.write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
