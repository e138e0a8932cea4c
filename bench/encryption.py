"""Measure what server-side encryption costs, with plain and encrypted objects in one run.

Starts three nodes in a private network. The variants take turns. Each is compared with the plain
run of the same round, and the table has the medians. CPU time is that of all three servers. Exits
with 1 if encryption adds more than 0.5 CPU seconds per GiB, or if 4 KiB requests reach less than
0.9 of the plain rate. Needs root and 5 GiB in TMPDIR.
"""
import dataclasses
import statistics
import sys
import time
from typing import Any

from common import machine
from common.options import Parser

import harness  # type: ignore[import-not-found]

ADDED_SECONDS_PER_GIB_MAX, SMALL_RATE_RATIO_MIN = 0.5, 0.9
VARIANTS = {"plain": [], "SSE-S3": ["--sse=AES256"], "SSE-KMS": ["--sse=aws:kms"]}


@dataclasses.dataclass(frozen=True)
class Workload:
    mode: str
    size_kib: int
    concurrency: int
    requests: int
    objects: int = 0  # that a GET workload reads


@dataclasses.dataclass(frozen=True)
class Sample:
    cpu_seconds: float
    seconds: float


SMALL = (Workload("get", 4, 64, 5000, 500), Workload("put", 4, 64, 1500))
LARGE = (Workload("get", 65_536, 4, 8, 4), Workload("put", 65_536, 4, 4))


def run(cluster: Any, load: Workload, variant: str, *options: str) -> Sample:
    pids = cluster.pids().values()
    cpu, start = machine.cpu_seconds(*pids), time.monotonic()
    cluster.run("bench", load.mode, f"--dir={cluster.dir}", f"--size={load.size_kib}KiB",
                f"--prefix={variant}-{load.mode}-{load.size_kib}/", f"--objects={load.objects}",
                f"--concurrency={load.concurrency}", f"--requests={load.requests}", "--keep",
                "--warm-up=0s", "--duration=600s", *VARIANTS[variant], *options, timeout=600)
    return Sample(machine.cpu_seconds(*pids) - cpu, time.monotonic() - start)


def measure(cluster: Any, load: Workload, variants: list[str],
            rounds: int) -> dict[str, list[Sample]]:
    options = ["--prepared"] if load.objects else []
    if load.objects:
        for variant in variants:
            run(cluster, dataclasses.replace(load, requests=load.objects), variant, "--verify")
    samples: dict[str, list[Sample]] = {variant: [] for variant in variants}
    for number in range(rounds):
        for variant in variants if number % 2 == 0 else reversed(variants):
            samples[variant].append(run(cluster, load, variant, *options))
    return samples


def report_small(load: Workload, samples: dict[str, list[Sample]]) -> bool:
    ratios = []
    for variant, own in samples.items():
        pairs = zip(samples["plain"], own, strict=True)
        ratios.append(statistics.median(plain.seconds / each.seconds for plain, each in pairs))
        rate = load.requests / statistics.median(each.seconds for each in own)
        micros = statistics.median(each.cpu_seconds for each in own) / load.requests * 1e6
        print(f"| {load.mode.upper()} 4 KiB | {variant} | {rate:,.0f}/s | {micros:.0f} µs "
              f"| {ratios[-1]:.2f} of the rate |", flush=True)
    return min(ratios) >= SMALL_RATE_RATIO_MIN


def report_large(load: Workload, samples: dict[str, list[Sample]]) -> bool:
    gib = load.requests * load.size_kib / 2**20
    added = []
    for variant, own in samples.items():
        pairs = zip(samples["plain"], own, strict=True)
        added.append(statistics.median(each.cpu_seconds - plain.cpu_seconds
                                       for plain, each in pairs) / gib)
        rate = gib * 1024 / statistics.median(each.seconds for each in own)
        cost = statistics.median(each.cpu_seconds for each in own) / gib
        print(f"| {load.mode.upper()} 64 MiB | {variant} | {rate:,.0f} MiB/s | {cost:.2f} s/GiB "
              f"| {added[-1]:+.2f} s/GiB |", flush=True)
    return max(added) <= ADDED_SECONDS_PER_GIB_MAX


def main() -> int:
    parser = Parser(__doc__)
    parser.add_count("--rounds", 5, "runs of each variant")
    rounds = parser.parse_args().rounds
    cluster = harness.Cluster()
    try:
        print("| Workload | Variant | Rate | CPU time | Compared with plain |")
        print("|---|---|---|---|---|")
        met = [report_small(load, measure(cluster, load, list(VARIANTS), rounds)) for load in SMALL]
        # The modes differ only in the work per request.
        met += [report_large(load, measure(cluster, load, ["plain", "SSE-S3"], rounds))
                for load in LARGE]
    finally:
        cluster.close()
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
