"""Measure the rate of repair, rebalance and migration, and their cost for clients.

The work is a heal of a node that was away, the rebalancing
after a node was added, its drain, and the change of a bucket's scheme, each at its default rate and under a steady load of clients, on a
cluster of real processes.

    scripts/bench growth [--dir DIR] [--seconds N] [--mib N] [--rate N] [--only migrate] [--out FILE]

The load is an open loop (so many requests a second, whatever the answers) through nodes 1 and 2, the same alone and while the work goes
on, one right after the other. The rate beside clients is what was done within the measurement, the rate without what was done of the
rest. Prints a table in Markdown, which --out also writes to a file; takes about six minutes. DIR (default: build) must be on the disk that is to be
measured.
"""
import json
import os
import pathlib
import time

from common import machine
from common.demo import Demo
from common.options import Parser
from common.report import say

MIB = 1 << 20
S3_PORT = 23900
PATIENCE_S = 600
WARM_UP_S = 2
CLIENT_NODES = (1, 2)
DATA, LOAD = "grow-data", "grow-load"  # buckets


def wait_for(what, condition):
    end = time.monotonic() + PATIENCE_S
    while not (value := condition()):
        if time.monotonic() > end:
            raise RuntimeError(f"{what}: not within {PATIENCE_S} s")
        time.sleep(0.1)
    return value


def raw_disk(directory, mib):
    """MiB/s of one file written in pieces of 1 MiB and made durable, and read again past the cache."""
    path = directory / "raw"
    piece = os.urandom(MIB)
    began = time.monotonic()
    with open(path, "wb", buffering=0) as file:
        for _ in range(mib):
            file.write(piece)
        os.fdatasync(file.fileno())
        written = mib / (time.monotonic() - began)
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    began = time.monotonic()
    with open(path, "rb", buffering=0) as file:
        while file.read(MIB):
            pass
    read = mib / (time.monotonic() - began)
    path.unlink()
    return written, read


class Cluster(Demo):
    def put(self, **options):
        self.checked_bench("put", endpoint=self.endpoints(*CLIENT_NODES), warm_up="0s", bucket=DATA, **options)

    def fill(self, prefix, mib):
        """Objects of 8 MiB that stay."""
        self.put(size="8MiB", concurrency=4, requests=max(1, mib // 8), duration="10m", keep=True, prefix=prefix)

    def load(self, seconds, rate, **options):
        return self.start_bench("mixed", endpoint=self.endpoints(*CLIENT_NODES), size="64KiB:80,1MiB:20", rate=rate, concurrency=32,
                                duration=f"{seconds}s", warm_up=f"{WARM_UP_S}s", objects=100, bucket=LOAD, prefix="load/", **options)

    def up(self):
        return sum(node["up"] for node in self.query("node", "ls")["nodes"])

    # What is under way: (bytes done, whether there is more to do).

    def heal_state(self):
        heal = self.query("heal", "status")
        return heal["bytes_done"], heal["chunks_left"] > 0

    def job_state(self):
        job = self.query("job", "ls")["jobs"][-1]
        if job["state"] == "failed":
            raise RuntimeError(f"the job failed: {job}")
        return job["bytes_done"], job["state"] in ("running", "paused")


def latencies(process):
    answer = json.loads(process.communicate()[0])
    figures = {name: figure["latency_ms"] for name, figure in answer["operations"].items() if name in ("get", "put")}
    return figures, sum(answer["errors"].values())


class Bench:
    def __init__(self, cluster, options):
        self.cluster, self.options = cluster, options
        self.rows, self.unlimited = [], 0

    def clients(self):
        return self.cluster.load(self.options.seconds, self.options.rate, prepared=True)

    def measure(self, name, start, state):
        """Clients alone, and then the same with the work; which ends without clients."""
        say(f"clients alone, before: {name}")
        quiet, quiet_errors = latencies(self.clients())
        say(name)
        load = self.clients()
        start()
        time.sleep(WARM_UP_S)
        before, began = state()[0], time.monotonic()
        time.sleep(max(0, self.options.seconds - 1.5))
        (after, lasted), ended = state(), time.monotonic()
        busy, busy_errors = latencies(load)
        under_load = (after - before) / MIB / (ended - began)
        rest, began = state(), time.monotonic()
        alone = None
        if rest[1]:
            last = wait_for(f"the end of {name}", lambda: None if (now := state())[1] else now)
            alone = (last[0] - rest[0]) / MIB / (time.monotonic() - began)
        self.rows.append((name if lasted else f"{name} (ended within the measurement)", quiet, busy, under_load, alone,
                          quiet_errors + busy_errors))

    def back_without(self, prefix):
        """Node 3 has missed data and is seen again; nothing is healed yet."""
        cluster = self.cluster
        cluster.run("demo", "kill", 3)
        cluster.fill(prefix, self.options.mib)
        cluster.run("heal", "pause")
        cluster.run("demo", "start", 3)
        wait_for("the node is seen", lambda: cluster.up() == 3)

    def run(self):
        cluster = self.cluster
        say("filling")
        cluster.put(size="64KiB", concurrency=1, requests=1)
        latencies(cluster.load(1, 1, keep=True))  # the objects that all loads read
        if self.options.only == "migrate":
            cluster.fill("data/", self.options.mib)
            return self.migrate()
        self.back_without("missed/")
        self.measure("heal", lambda: cluster.run("heal", "resume"), cluster.heal_state)
        say("heal without a limit, without clients")
        self.back_without("missed-2/")
        cluster.run("heal", "rate", 0)
        began = time.monotonic()
        cluster.run("heal", "resume")
        wait_for("all is healed", lambda: not cluster.heal_state()[1])
        self.unlimited = self.options.mib / (time.monotonic() - began)

        cluster.run("demo", "add", "--spare")
        staged = cluster.query("ring", "assign", "n4")["staged"]
        self.measure("rebalance", lambda: cluster.run("ring", "apply", "--version", staged["version"]), cluster.job_state)
        self.measure("drain", lambda: cluster.run("node", "drain", "n4"), cluster.job_state)
        self.migrate()

    def migrate(self):
        cluster = self.cluster
        # Wider schemes would need the node that has just gone.
        cluster.run("bucket", "set", DATA, "--rs", "1+2")
        self.measure("rs migrate, RS(2,1) to RS(1,2)", lambda: cluster.run("rs", "migrate", DATA), cluster.job_state)

    def table(self, written, read):
        options = self.options
        lines = [
            f"{options.rate} requests a second (half GET; four of five 64 KiB, one 1 MiB) for {options.seconds} s alone and as long with each "
            f"work at its default rate, {options.mib} MiB of objects; {os.cpu_count()} cores for clients and all nodes, load average "
            f"{os.getloadavg()[0]:.1f}. Latencies are p50, p99 in ms.", "",
            f"Raw disk: {written:,.0f} MiB/s written and made durable, {read:,.0f} MiB/s read. Heal without a limit and without clients: "
            f"{self.unlimited:,.0f} MiB/s of chunks, {self.unlimited / written:.2f} × the disk's writes.", "",
            "| | GET alone | with it | × | PUT alone | with it | × | MiB/s beside clients | without | × raw disk | errors |",
            "|---|---|---|---|---|---|---|---|---|---|---|"]
        for name, quiet, busy, under_load, alone, errors in self.rows:
            cells = [name]
            for operation in ("get", "put"):
                a, b = quiet[operation], busy[operation]
                cells += [f"{a['p50']:.1f}, {a['p99']:.1f}", f"{b['p50']:.1f}, {b['p99']:.1f}",
                          f"{b['p50'] / a['p50']:.1f}, {b['p99'] / a['p99']:.1f}"]
            cells += [f"{under_load:.1f}", "" if alone is None else f"{alone:.1f}", f"{(alone or under_load) / written:.2f}", str(errors)]
            lines.append("| " + " | ".join(cells) + " |")
        return "\n".join(lines) + "\n"


def main():
    parser = Parser(__doc__)
    parser.add_directory()
    parser.add_argument("--seconds", type=int, default=20, help="of each measurement under load")
    parser.add_argument("--mib", type=int, default=1024, help="of data that is healed or moved; it should last for the measurement")
    parser.add_argument("--rate", type=int, default=40, help="requests a second")
    parser.add_argument("--only", choices=["migrate"], help="nothing but the change of a scheme")
    parser.add_argument("--out", help="a file for the table, in Markdown")
    options = parser.parse_args()
    began = time.monotonic()
    with machine.scratch_directory(options.dir) as directory:
        written, read = raw_disk(directory, 512)
        with Cluster(directory, S3_PORT) as cluster:
            bench = Bench(cluster, options)
            bench.run()
    table = bench.table(written, read)
    print("\n" + table)
    if options.out:
        pathlib.Path(options.out).write_text(table)
    say(f"took {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main()
