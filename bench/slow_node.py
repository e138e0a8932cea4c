"""Measure clients beside a node with slow disks, and during a verification of the metadata.

Four nodes store 2+1 in a private network. Needs root and a C compiler, and takes five minutes.

verification  Small requests must keep 0.9 of their rate during a priority scrub of the metadata.
slow          Every sync of the leader's disks takes a second. After 30 seconds, clients of the
              other nodes must have a p99 within twice that with this node stopped.
"""

import os
import pathlib
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from common import ROOT, machine
from common.demo import Demo
from common.options import Parser
from common.report import print_header, print_row, ratio_cell, report_missed

PARTS = ("verification", "slow")
NODES = (1, 2, 3, 4)
RATE_RATIO_MIN, P99_RATIO_MAX = 0.9, 2
LOAD_SECONDS, DETECTION_SECONDS = 6, 30
# Stored in the metadata, so that the scrub has no shards to read.
INLINE = {"bucket": "inline", "size": "4KiB", "keep": True, "warm_up": "0s", "concurrency": 16}
# A fixed rate, so that a delayed request does not hold back the following ones.
MIXED = {"bucket": "mixed", "size": "4KiB:50,256KiB:50", "objects": 100, "keep": True}
MIXED_RATE = 100


def is_verifying(demo: Demo, verb: str = "status") -> bool:
    replicas = demo.query("scrub", verb)["metadata"]
    return any(each["scrub"]["state"] == "priority" for each in replicas)


def client_rate(demo: Demo, mode: str, objects: int, has_scrub: bool) -> float:
    """The load starts first, because an idle node would finish its scrub too early."""
    keys: dict[str, object] = {"objects": objects, "prepared": True}
    options = INLINE | (keys if mode == "get" else {"prefix": "new/"})
    with ThreadPoolExecutor() as pool:
        running = pool.submit(demo.checked_bench, mode, duration=f"{LOAD_SECONDS}s", **options)
        nearly_over = time.monotonic() + LOAD_SECONDS - 0.3
        time.sleep(0.1)
        is_verifying(demo, "start" if has_scrub else "status")
        time.sleep(max(0, nearly_over - time.monotonic()))
        if is_verifying(demo) != has_scrub:
            raise RuntimeError("the scrub did not last as long as the load. Raise --objects")
    demo.run("scrub", "status", "--wait")
    return float(running.result()["requests_per_s"])


def measure_verification(demo: Demo, objects: int, rounds: int) -> list[str]:
    """Return the missed goals."""
    demo.checked_bench("get", **INLINE, objects=objects, requests=objects, sequential=True)
    print_header("Load during verification", "Requests/s", "Ratio")
    missed = []
    for mode in ("get", "put"):
        rates: dict[bool, list[float]] = {False: [], True: []}
        for number in range(rounds):
            for has_scrub in (True, False) if number % 2 else (False, True):
                rates[has_scrub].append(client_rate(demo, mode, objects, has_scrub))
        title, during, alone = f"{mode.upper()} 4 KiB", rates[True], rates[False]
        print_row(title, f"{statistics.median(during):,.0f}", ratio_cell(during, alone))
        if statistics.median(a / b for a, b in zip(during, alone, strict=True)) < RATE_RATIO_MIN:
            missed.append(f"{title} keeps {RATE_RATIO_MIN} of its rate during verification")
    print()
    return missed


def measure_slow_node(demo: Demo, orders: pathlib.Path, seconds: int) -> list[str]:
    """Return the missed goals."""
    slow = int(demo.query("status")["leader"].removeprefix("n"))
    others = demo.endpoints(*(node for node in NODES if node != slow))

    def load(duration: int) -> Any:
        options = MIXED | {"endpoint": others, "rate": MIXED_RATE, "concurrency": 64}
        return demo.bench("mixed", **options, prepared=True, warm_up="0s", duration=f"{duration}s")

    def p99_after(settling_seconds: int) -> dict[str, float]:
        load(settling_seconds)
        report = load(seconds)
        if report["errors"]:
            raise RuntimeError(f"requests failed: {report['errors']}")
        return {mode: report["operations"][mode]["latency_ms"]["p99"] for mode in ("get", "put")}

    demo.checked_bench("get", **MIXED, requests=100, warm_up="0s")
    orders.write_text(f"delay {demo.directory}/n{slow}/\n")
    beside_slow = p99_after(DETECTION_SECONDS)
    demo.run("demo", "kill", slow)
    beside_stopped = p99_after(10)
    print_header("p99 in ms", "Slow node", "Stopped node", "Ratio")
    missed = []
    for mode, p99 in beside_slow.items():
        reference = beside_stopped[mode]
        print_row(mode.upper(), f"{p99:.1f}", f"{reference:.1f}", f"{p99 / reference:.2f}")
        if p99 > P99_RATIO_MAX * reference:
            missed.append(f"{mode.upper()} beside a slow node has at most twice the p99")
    return missed


def main() -> int:
    parser = Parser(__doc__)
    parser.add_directory()
    parser.add_count("--objects", 20_000, "objects in the verified metadata")
    parser.add_count("--rounds", 3, "runs with and without verification")
    parser.add_count("--seconds", 20, "duration of each latency measurement")
    parser.add_argument("--only", choices=PARTS, nargs="+", default=PARTS, help="run these parts")
    options = parser.parse_args()
    machine.enter_private_network()
    missed = []
    if "verification" in options.only:
        with machine.scratch_directory(options.dir) as base, Demo(base, 9000, nodes=4) as demo:
            demo.run("status", "--wait=120")
            missed += measure_verification(demo, options.objects, options.rounds)
    if "slow" in options.only:
        with machine.scratch_directory(options.dir) as base:
            source, library = ROOT / "tests/e2e/failing_drive.c", base / "drive.so"
            machine.run("cc", "-shared", "-fPIC", "-O1", source, "-o", library, "-ldl")
            os.environ.update(LD_PRELOAD=str(library), FAILING_DRIVES=str(base / "orders"))
            with Demo(base, 9010, nodes=4) as demo:
                del os.environ["LD_PRELOAD"], demo.env["LD_PRELOAD"]
                demo.run("status", "--wait=120")
                missed += measure_slow_node(demo, base / "orders", options.seconds)
    return report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())
