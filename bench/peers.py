"""Compare Predastore with MinIO, SeaweedFS and Garage on this machine, in one run.

The setups are three nodes with HTTP, three nodes with HTTPS, and one machine with three drives.
Clusters are measured with each value of `cluster set --bulk-transport`, and again with four event
loops for the CPU time of the home loop. All servers share a private network with an MTU of 1500,
and take turns. bench/common/stores.py configures them. Predastore uses the release's OpenSSL.

The report is printed, and written to bench/results/ if it covers all setups. A run takes about
35 minutes on two cores. It needs root, curl, micromamba to install the peers, and 88 GiB of disk
space (28 GiB with `--quick --rounds 2`).
"""
import argparse
import datetime
import shutil
import statistics
from collections.abc import Iterable

from common import ROOT, machine, stores, workloads
from common.machine import run
from common.options import Parser
from common.report import (
    table_header,
    table_row,
)
from common.workloads import CLIENTS, Sample, Workload

OBJECT_MIB = 64
LANES = {"quic": "QUIC", "tcp": "TCP lane", "tcp-unencrypted": "unencrypted lane"}
SETUPS = {"http": "Three nodes, HTTP", "https": "Three nodes, HTTPS",
          "machine": "One machine, three drives", "home": "Home loops, with four loops per node"}
# The columns of the summary, by the keys of workloads.catalogue().
SUMMARY = {"get": "GET", "ranges": "8 MiB ranges", "put": "PUT", "md5": "PUT with Content-MD5",
           "single": "Single upload"}
SMALLER = ("get-1m", "put-1m", "get-4k", "put-4k", "list")
Results = dict[str, dict[str, Sample]]  # by workload and store


def workloads_of(setup: str, options: argparse.Namespace) -> dict[str, Workload]:
    known = workloads.catalogue(options.size, CLIENTS, seconds=2)
    keys = list(SUMMARY)
    if setup in ("https", "home"):
        keys = ["get", "put"]
    elif not options.quick:
        keys += ["cold", "parts", *(SMALLER if setup == "http" else ())]
    return {key: known[key] for key in keys}


def start(setup: str, site: stores.Site, options: argparse.Namespace) -> list[stores.Store]:
    if setup == "machine":
        return [stores.PredastoreMachine(site, "Predastore", options.binary),
                stores.Minio(site, nodes=1)]
    is_https, lanes = setup == "https", options.lanes
    if is_https:
        lanes = [lane for lane in lanes if lane != "tcp-unencrypted"]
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


def result_cell(setup: str, workload: Workload, sample: Sample | None) -> str:
    if sample is None:
        return ""
    if setup != "home":
        return workloads.rate_cell(workload, sample)
    cpu, home = sample.cpu_seconds_per_gib, sample.home_seconds_per_gib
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
    for key, workload in workloads_of(setup, options).items():
        # These two are compared only with MinIO. Garage would store the repeated file once.
        measured = [each for each in started if each.syncs_writes or key not in ("md5", "single")]
        rounds = options.rounds if workload.volume_mib and setup != "home" else 1
        samples = workloads.compare(measured, options.binary, workload, rounds)
        row = results[key] = {name: workloads.combine(runs) for name, runs in samples.items()}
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
            ("QUIC, HTTPS on both sides", "https", quic, "MinIO"),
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
    parser.add_argument("--rounds", type=int, default=5, choices=range(1, 10), metavar="1..9",
                        help="runs of each workload of large objects (default: 5)")
    parser.add_argument("--only", choices=SETUPS, nargs="+", help="measure only these setups")
    parser.add_argument("--lanes", choices=LANES, nargs="+", default=list(LANES),
                        help="measure only these bulk transports")
    parser.add_argument("--quick", action="store_true",
                        help="run only the stores and workloads of the summary")
    parser.add_argument("--size", type=int, choices=(8, 16, 32, OBJECT_MIB), default=OBJECT_MIB,
                        help=f"size of large objects in MiB (default: {OBJECT_MIB})")
    options = parser.parse_args()
    needed_gib = 10 + 9 * options.rounds if options.quick else 13 + 15 * options.rounds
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
        path.parent.mkdir(exist_ok=True)
        path.write_text("\n".join(lines) + "\n")


if __name__ == "__main__":
    main()
