"""Measure how long `predastore status` takes in a large cluster.

All nodes run on this machine, in a private network with an MTU of 1500.
Needs root.
"""

import statistics
import subprocess
import sys
import time

from common import machine
from common.demo import Demo
from common.options import Parser
from common.report import print_header, print_row, report_missed

GOAL_SECONDS = 1


def measure(cluster: Demo) -> tuple[float, bool]:
    """Return the elapsed time, and whether the cluster was healthy."""
    began = time.monotonic()
    command = [str(cluster.binary), "status", f"--dir={cluster.directory}"]
    done = subprocess.run(command, stdout=subprocess.DEVNULL, check=False)
    return time.monotonic() - began, done.returncode == 0


def main() -> int:
    parser = Parser(__doc__)
    parser.add_directory()
    parser.add_count("--nodes", 32, "the size of the cluster")
    parser.add_count("--rounds", 20, "runs of the command")
    options = parser.parse_args()
    machine.enter_private_network()
    with (
        machine.scratch_directory(options.dir) as directory,
        Demo(directory, 22900, nodes=options.nodes) as cluster,
    ):
        cluster.run("status", "--wait=5m")
        seconds, healthy = zip(*(measure(cluster) for _ in range(options.rounds)), strict=True)
    median = statistics.median(seconds)
    print_header("Nodes", "Median s", "Slowest s", "Healthy")
    print_row(str(options.nodes), f"{median:.2f}", f"{max(seconds):.2f}",
              f"{sum(healthy)} of {options.rounds}")
    is_reached = median < GOAL_SECONDS and all(healthy)
    return report_missed([] if is_reached else [f"HEALTHY within {GOAL_SECONDS} s"])


if __name__ == "__main__":
    sys.exit(main())
