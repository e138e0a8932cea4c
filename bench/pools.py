"""Measure requests to an SSD pool while all drives of the HDD pool are slow, full or failed.

Starts one cluster for each state of the HDDs, first of one machine and then of three nodes. The
clusters take turns, and the table compares each with the healthy one in the same round. Other
clients write to the HDD pool at a fixed rate meanwhile. Exits with 1 if the SSD pool keeps less
than 0.9 of its rate. Needs root, a C compiler, 3 GiB of memory and 4 GiB of disk space.
"""

import contextlib
import dataclasses
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import Any

from common import ROOT, machine, report
from common.demo import Demo
from common.options import Parser

import disks  # type: ignore[import-not-found]

RATE_RATIO_MIN = 0.9
STATES = ("healthy", "slow", "full", "failed")
TOPOLOGIES = {"1 machine, 3 + 3 drives": 1, "3 nodes, 1 + 1 drives": 3}
DRIVES_PER_POOL = 3
SSD_OBJECTS = {"bucket": "fast", "size": "256KiB", "keep": True, "warm_up": "0s"}
HDD_OBJECTS = {"bucket": "cold", "size": "64KiB", "keep": True, "warm_up": "0s"}
# A fixed number of PUTs limits the disk space.
LOADS: dict[str, dict[str, object]] = {
    "get": {"objects": 100, "prepared": True, "duration": "1s"},
    "put": {"prefix": "new/", "requests": 400, "duration": "60s"},
}


@dataclasses.dataclass(frozen=True)
class Site:
    demo: Demo
    hdds: pathlib.Path  # has the mount points of the HDD pool
    orders: pathlib.Path  # for tests/e2e/failing_drive.c

    def status(self) -> Any:
        """The command fails if the cluster is not healthy."""
        words = [str(self.demo.binary), "status", f"--dir={self.demo.directory}", "--output=json"]
        return json.loads(subprocess.run(words, capture_output=True, check=False).stdout)

    def shows(self, state: str) -> bool:
        """Writes stop when the first drives fail, so the server may not notice the last one."""
        drives = (drive for node in self.status()["nodes"] for drive in node["drives"])
        found = {drive["state"] for drive in drives if drive.get("pool") == "hdd"}
        return state in found if state in ("full", "failed") else found == {"ok"}

    @contextlib.contextmanager
    def hdd_load(self) -> Iterator[None]:
        options = {"rate": 40, "concurrency": 64, "duration": "600s"}
        with self.demo.start_bench("put", **HDD_OBJECTS, **options) as clients:
            try:
                time.sleep(0.3)  # until requests queue at slow drives
                yield
                if clients.poll() is not None:
                    raise RuntimeError("the clients of the HDD pool exited during a measurement")
            finally:
                clients.kill()


def wait_until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + 120
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting until {what}")
        time.sleep(0.3)


def separate_last_ssd(stack: contextlib.ExitStack, demo: Demo) -> None:
    """The second metadata copy needs another file system, and would otherwise move to an HDD."""
    drive = demo.directory / f"n1/data/drives/{DRIVES_PER_POOL - 1}"
    demo.run("demo", "stop")
    files = drive.rename(demo.directory.parent / "last_ssd")
    disks.mount_tmpfs(drive, "size=4g")
    stack.callback(disks.unmount, drive)
    shutil.copytree(files, drive, dirs_exist_ok=True)
    demo.run("demo", "--detach")


def start_site(stack: contextlib.ExitStack, directory: pathlib.Path, port: int, nodes: int) -> Site:
    """The SSD pool is `default`. Each HDD is a tmpfs, so that it shares no device with the SSDs."""
    hdds, orders = directory / "hdds", directory / "orders"
    points = [hdds / str(number) for number in range(DRIVES_PER_POOL)]
    for point in points:
        disks.mount_tmpfs(point, "size=256m")
        stack.callback(disks.unmount, point)
    orders.write_text(f"slow {directory}/none/\n")  # every site pays for reading one order
    variables = {"LD_PRELOAD": str(directory.parent / "drive.so"), "FAILING_DRIVES": str(orders)}
    os.environ.update(variables)
    demo = Demo(directory, port, f"--drives={DRIVES_PER_POOL // nodes}", nodes=nodes)
    if nodes == 1:
        separate_last_ssd(stack, demo)
    stack.enter_context(demo)
    stack.callback(orders.unlink)
    for name in variables:
        del os.environ[name], demo.env[name]
    for number, point in enumerate(points):
        demo.run("drive", "add", point, "--pool=hdd", f"--node=n{number % nodes + 1}")
    return Site(demo, hdds, orders)


def prepare(site: Site, state: str) -> None:
    demo = site.demo
    wait_until("the HDD pool can use 2+1",
               lambda: [pool["rs"] for pool in site.status().get("pools", [])] == ["2+1", "2+1"])
    demo.checked_bench("get", **SSD_OBJECTS, objects=LOADS["get"]["objects"], requests=300)
    demo.checked_bench("put", **HDD_OBJECTS, requests=1)  # creates the bucket
    demo.run("bucket", "set", "cold", "--pool=hdd")
    demo.run("status", "--wait=120")
    with site.hdd_load():
        wait_until("the HDD pool has data",
                   lambda: site.status()["pools"][1]["capacity"]["raw_used_bytes"] > 2**20)
        if state == "full":
            for point in site.hdds.iterdir():
                size = shutil.disk_usage(point).free - 40 * 2**20  # less than a drive's reserve
                machine.run("fallocate", "--length", size, point / "filler")
        elif state != "healthy":
            site.orders.write_text(f"{'slow' if state == 'slow' else 'eio'} {site.hdds}/\n")
        wait_until(f"the HDDs are {state}", lambda: site.shows(state))


def measure(sites: dict[str, Site], mode: str, rounds: int) -> dict[str, list[float]]:
    rates: dict[str, list[float]] = {state: [] for state in sites}
    for number in range(rounds):
        for state in STATES[::-1] if number % 2 else STATES:
            site = sites[state]
            with site.hdd_load():
                result = site.demo.checked_bench(mode, **SSD_OBJECTS, **LOADS[mode], concurrency=16)
            rates[state].append(result["requests_per_s"])
    for state, site in sites.items():
        if not site.shows(state):
            raise RuntimeError(f"the HDDs did not stay {state}: {site.status()['reasons']}")
    return rates


def compare(topology: str, parent: pathlib.Path, rounds: int) -> list[str]:
    """Print the rows of one topology, and return the goals that it misses."""
    missed = []
    with contextlib.ExitStack() as stack:
        base = stack.enter_context(machine.scratch_directory(parent))
        source = ROOT / "tests/e2e/failing_drive.c"
        machine.run("cc", "-shared", "-fPIC", "-O1", source, "-o", base / "drive.so", "-ldl")
        sites = {state: start_site(stack, base / state, 9000 + 10 * number, TOPOLOGIES[topology])
                 for number, state in enumerate(STATES)}
        for state, site in sites.items():
            report.say(f"{topology}: preparing {state} HDDs")
            prepare(site, state)
        for mode in LOADS:
            rates = measure(sites, mode, rounds)
            healthy = rates.pop("healthy")
            report.print_row(topology, mode.upper(), f"{statistics.median(healthy):,.0f}/s",
                             *(report.ratio_cell(own, healthy) for own in rates.values()))
            for state, own in rates.items():
                ratio = statistics.median(a / b for a, b in zip(own, healthy, strict=True))
                if ratio < RATE_RATIO_MIN:
                    missed.append(f"{topology}: {mode.upper()} keeps {ratio:.2f} with {state} HDDs")
    return missed


def main() -> int:
    parser = Parser(__doc__)
    parser.add_count("--rounds", 5, "runs of each state")
    parser.add_directory()
    options = parser.parse_args()
    machine.enter_private_network()
    report.print_header("Cluster", "256 KiB", *(f"HDDs {state}" for state in STATES))
    missed = [goal for each in TOPOLOGIES for goal in compare(each, options.dir, options.rounds)]
    return report.report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())
