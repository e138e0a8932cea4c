"""Compare the transfer rates of two builds over links with delay, loss, reordering and other MTUs.

Each build has a cluster of three hosts, which are network namespaces. A program forwards their
packets one by one, so offloads are off, and the fastest links are limited by that program.
The rounds of the two clusters alternate. Requires root.
"""

import contextlib
import copy
import json
import pathlib
import statistics

from common import report
from common.options import Parser, program

# isort: split
import hosts  # type: ignore[import-not-found]
from lossy_wire import Link, connect  # type: ignore[import-not-found]

LINKS = [
    Link(0, 0),
    Link(5, 0),
    Link(1, 0.02),
    Link(1, 0.1),
    Link(1, 0.5),
    Link(1, 2),
    Link(5, 0.1),
    Link(5, 2),
    Link(1, 0, reorder_percent=2),
    Link(1, 0.5, reorder_percent=2),
    Link(1, 0.1, mtu=1280),
    Link(1, 2, mtu=1280),
    Link(1, 0.1, mtu=9000),
    Link(1, 2, mtu=9000),
]
MODES = ("get", "put")


def parse_link(text: str) -> Link:
    delay, loss, reorder, mtu = text.split(",")
    return Link(float(delay), float(loss), float(reorder), int(mtu))


def start_cluster(network: hosts.Network, first: int, binary: pathlib.Path) -> hosts.Cluster:
    """Uses the three hosts after the `first` ones."""
    part = copy.copy(network)
    part.count, part.holders = 3, network.holders[first:]
    part.addresses = {host: network.addresses[first + host] for host in (1, 2, 3)}
    return hosts.Cluster(part, binary=binary)


def measure_rate(cluster: hosts.Cluster, mode: str, seconds: int, *options: str) -> float:
    done = cluster.run(
        *("bench", mode, "--size=4MiB", "--objects=4", "--concurrency=4", "--keep", "--json"),
        *(f"--prefix={mode}/", "--warm-up=0s", f"--duration={seconds}s", *options),
        f"--endpoint={cluster.endpoint(1)}",
        f"--access-key={cluster.env['AWS_ACCESS_KEY_ID']}",
        f"--secret-key={cluster.env['AWS_SECRET_ACCESS_KEY']}",
        timeout=300,
    )
    (operation,) = json.loads(done.stdout)["operations"].values()
    return float(operation["mib_per_s"])


def compare(clusters: list[hosts.Cluster], rounds: int, seconds: int) -> list[str]:
    """Returns, for each mode, the rates of the baseline and the new build, and their ratio."""
    for cluster in clusters:
        cluster.wait_healthy()
        measure_rate(cluster, "get", 1)
    cells = []
    for mode in MODES:
        options = ["--prepared"] if mode == "get" else []
        pairs = [
            [measure_rate(cluster, mode, seconds, *options) for cluster in clusters]
            for _ in range(rounds)
        ]
        old, new = zip(*pairs, strict=True)
        cells.append(f"{statistics.median(old):.0f} → {statistics.median(new):.0f}")
        cells.append(report.ratio_cell(new, old))
    return cells


def main() -> None:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_argument("--baseline", type=program, required=True, help="the other program")
    parser.add_count("--rounds", 3, "the number of rounds")
    parser.add_count("--seconds", 2, "the duration of each measurement")
    parser.add_argument(
        "links",
        nargs="*",
        type=parse_link,
        default=LINKS,
        metavar="MS,LOSS,REORDER,MTU",
        help="the one-way delay, two percentages and the MTU, such as 5,0.1,0,1500",
    )
    options = parser.parse_args()
    report.print_header(
        "Delay, ms", "Loss, %", "Reordered, %", "MTU", "GET, MiB/s", "Ratio", "PUT, MiB/s", "Ratio"
    )
    with contextlib.closing(hosts.Network(6)) as network:
        for link in options.links:
            with (
                connect(network, link),
                contextlib.closing(start_cluster(network, 0, options.baseline)) as old,
                contextlib.closing(start_cluster(network, 3, options.binary)) as new,
            ):
                cells = compare([old, new], options.rounds, options.seconds)
            report.print_row(*(f"{value:g}" for value in vars(link).values()), *cells)


if __name__ == "__main__":
    main()
