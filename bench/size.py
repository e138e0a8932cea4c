"""Measure restarts, audits, returning voters and rebuilds with many sharded objects.

Three nodes with 2+1 store generated objects of 16 bytes, which have two shards each. Deletes and
overwrites age them first. Each part then prints its rows, and the benchmark fails if one misses its
goal. The goal for the CPU time of a start compares each size with the first one. Needs root, 2 KB
of disk space for each object, and memory for one copy of the metadata.

  restart    Stop and kill one node, and then all nodes.
  preview    Count the objects that a new lifecycle rule would expire.
  audit      Compare all drives with the metadata.
  resume     Kill a node in the middle of that comparison.
  voter      Replace 1 % of the objects with inline ones of 4 KiB while a voter is down.
  snapshot   Keep a voter down for longer than the log lasts. Its file system is 80 % full.
  lost       Name 10,000 objects that have no shards.
  rebuild    Empty a drive, observe the start of its rebuild, and delete objects.
"""

import contextlib
import json
import pathlib
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from common import machine, report
from common.options import Parser

import disks  # type: ignore[import-not-found]
import harness  # type: ignore[import-not-found]
from large_cluster import BUCKET, NODES, LargeCluster  # type: ignore[import-not-found]

PARTS = ("restart", "preview", "audit", "resume", "voter", "snapshot", "lost", "rebuild")
PREFIX = "made/"
SEEDS = 250
LOST_OBJECTS = 10_000
OBSERVED_SHARDS = 5_000
WAIT_SECONDS = 7200
SNAPSHOT_FAILURES_MAX = 5
# Garbage of the aging must be gone before anything is measured.
SETTINGS = "[epochs]\nwrite_epoch_seconds = 10\n"


class Run:
    """The parts, at one size."""

    def __init__(self, cluster: LargeCluster, objects: int, first_cpu: dict[str, float],
                 enforces_speed: bool) -> None:
        self.cluster, self.objects, self.first_cpu = cluster, objects, first_cpu
        self.enforces_speed = enforces_speed
        self.missed: list[str] = []
        self.mounts = contextlib.ExitStack()

    def row(self, name: str, result: str, goal: str = "", is_met: bool = True,
            is_speed: bool = False) -> None:
        report.print_row(f"{self.objects:,}", name, result, goal if is_met else f"{goal}: missed")
        if not is_met and (self.enforces_speed or not is_speed):
            self.missed.append(f"{name} with {self.objects:,} objects")

    def cpu_of(self, work: Callable[[], object]) -> float:
        pids = self.cluster.pids().values()
        before = machine.cpu_seconds(*pids)
        work()
        return machine.cpu_seconds(*pids) - before

    def total(self, metric: str) -> float:
        return float(sum(self.cluster.metric(number, metric) for number in NODES))

    def overwrite(self, count: int, size: str) -> None:
        """The client uploads the first `count` keys before its single GET."""
        self.cluster.admin(
            "bench", "get", f"--endpoint={self.cluster.endpoint(1)}", f"--bucket={BUCKET}",
            f"--prefix={PREFIX}", f"--objects={count}", f"--size={size}", "--concurrency=32",
            "--count=1", "--warm-up=0s", "--keep-objects")

    def collect_garbage(self) -> None:
        self.cluster.wait_for_status(garbage_pending=0, seconds=WAIT_SECONDS)

    def generate(self) -> None:
        cluster = self.cluster
        cluster.upload_seeds(SEEDS)
        started = time.monotonic()
        cluster.multiply(PREFIX, self.objects)
        self.row("Generation", f"{time.monotonic() - started:.0f} s")
        cluster.start_all()
        cluster.settle()
        cluster.delete(PREFIX, range(0, self.objects, 500))
        self.overwrite(self.objects // 2000 + 1, "16")
        self.collect_garbage()

    def time_start(self, name: str, nodes: tuple[int, ...]) -> None:
        cluster, started = self.cluster, time.monotonic()
        with ThreadPoolExecutor() as threads:  # the command waits for more than readiness
            start = cluster.start_all if nodes == NODES else lambda: cluster.start(*nodes)
            command = threads.submit(start)
            # Probe every node in each round, because its first probe starts a delay.
            while {cluster.probe(number, "ready") for number in nodes} != {200}:
                if command.done():
                    command.result()
                if time.monotonic() - started > WAIT_SECONDS:
                    raise TimeoutError("the nodes have not become ready")
                time.sleep(0.2)
            seconds = time.monotonic() - started
        cluster.settle()
        cpu = max(machine.cpu_seconds(cluster.pid(number)) for number in nodes)
        rows = max(cluster.metric(number, "rows_read_total") or 0 for number in nodes)
        scanned = f"{rows:,.0f} rows read"
        if not rows:  # an older release
            rows = self.compared_chunks(nodes[0])
            scanned = f"{rows:,} layouts compared"
        is_fast = cpu <= 2 * self.first_cpu.setdefault(name, cpu) and seconds <= 15
        is_bounded = rows < self.objects / 2
        self.row(name, f"ready in {seconds:.1f} s; until healthy, {cpu:.2f} CPU s and {scanned}",
                 "15 s, twice the first CPU time, no scan", is_fast and is_bounded,
                 is_speed=is_bounded)

    def restart(self) -> None:
        cluster = self.cluster
        cluster.stop()
        self.time_start("Restart of all nodes", NODES)
        cluster.stop_node(3)
        self.time_start("Restart of one node", (3,))
        cluster.put("recent/", range(20))
        cluster.kill(3)
        self.time_start("Kill of one node", (3,))
        cluster.put("recent/", range(20, 40))
        cluster.kill_all()
        self.time_start("Kill of all nodes", NODES)

    def preview(self) -> None:
        started = time.monotonic()
        text = self.cluster.admin("bucket", "lifecycle", "create", BUCKET, "x", "--expire-days=1",
                                  "--dry-run")
        seconds = time.monotonic() - started
        self.row("Preview of a lifecycle rule", f"{seconds:.1f} s: {'; '.join(text.splitlines())}",
                 "5 s", seconds <= 5, is_speed=True)

    def audit(self) -> None:
        cpu = self.cpu_of(self.cluster.reconcile)
        micros = cpu / sum(map(self.compared_chunks, NODES)) * 1e6
        self.row("Audit", f"{micros:.1f} µs per shard", "5 µs", micros <= 5, is_speed=True)
        memory = machine.memory_mib("VmHWM", *self.cluster.pids().values())
        data = self.cluster.data_dir(1)
        state, indexes = disk_bytes(data / "meta/state"), disk_bytes(*data.glob("drives/*/kv"))
        self.row("A node's memory, metadata and indexes",
                 f"{memory:.0f} MiB, {state >> 20} MiB, {indexes >> 20} MiB")

    def compared_chunks(self, node: int) -> int:
        return int(self.cluster.node_status(node)["upkeep"]["reconciled_chunks"])

    def resume(self) -> None:
        cluster, node = self.cluster, self.cluster.follower()
        passes, started = cluster.metric(node, "reconcile_passes_total"), time.monotonic()
        cluster.admin("cluster", "reconcile")
        while not 0.3 < (before := self.compared_chunks(node)) / self.objects < 0.55:
            if cluster.metric(node, "reconcile_passes_total") > passes:
                self.row("Interrupted audit", "too short to interrupt")
                return
            time.sleep(0.5)
        rate = before / (time.monotonic() - started)
        cluster.kill(node)
        cluster.start(node)
        after = harness.wait_for("the audit continues", lambda: self.compared_chunks(node))
        seconds = max(before - after, 0) / rate
        self.row("Interrupted audit", f"at {before:,} chunks, resumed at {after:,}: "
                 f"{seconds:.0f} s repeated", "60 s", seconds <= 60)
        harness.wait_for("the audits end", lambda: not self.total("reconcile_running"),
                         WAIT_SECONDS)

    def voter(self) -> None:
        cluster, node, event = self.cluster, self.cluster.follower(), "installed a metadata snap"
        cluster.admin("cluster", "set", "--inline-max=4096")
        before = cluster.read_log(node).count(event)
        cluster.stop_node(node)
        self.overwrite(self.objects // 100, "4KiB")
        time.sleep(5)  # the others trim their logs
        cluster.start(node)
        cluster.settle()
        snapshots = cluster.read_log(node).count(event) - before
        self.row("Return of a voter", f"{snapshots} snapshots", "none", snapshots == 0)
        cluster.admin("cluster", "set", "--inline-max=0")
        self.collect_garbage()

    def snapshot(self) -> None:
        cluster, node = self.cluster, self.cluster.follower()
        meta = cluster.data_dir(node) / "meta"
        cluster.stop_node(node)
        self.outlast_log(node)
        original = meta.rename(meta.with_name("meta.original"))
        disks.mount_tmpfs(meta, "size=90%")
        self.mounts.callback(disks.unmount, meta)
        self.mounts.callback(cluster.stop)
        shutil.copytree(original, meta, ignore=shutil.ignore_patterns("*.spare"),
                        dirs_exist_ok=True)
        disks.mount("-o", f"remount,size={int(shutil.disk_usage(meta).used / 0.8)}", meta)
        offset, started = len(cluster.read_log(node)), time.monotonic()
        cluster.start(node)

        def outcome() -> str | None:
            log = cluster.read_log(node)[offset:]
            if "installed a metadata snapshot" in log:
                return f"installed after {time.monotonic() - started:.0f} s"
            failures = re.findall("failed to fetch a metadata snapshot.*[Ss]pace", log)
            return "no space" if len(failures) >= SNAPSHOT_FAILURES_MAX else None

        result = harness.wait_for("the transfer ends", outcome, WAIT_SECONDS)
        self.row("Snapshot on a disk that is 80 % full", result, "succeeds", result != "no space")
        disks.mount("-o", "remount,size=90%", meta)

    def outlast_log(self, absent: int) -> None:
        """Deletes of long keys that do not exist enlarge only the log."""
        cluster = self.cluster
        needed = [max(cluster.data_dir(n).glob("meta/raft*/*.log")) for n in NODES if n != absent]
        while any(path.exists() for path in needed):
            cluster.delete("absent/" + 1000 * "x", range(1000))

    def lost(self) -> None:
        cluster, name = self.cluster, f"Names of {LOST_OBJECTS:,} lost objects"
        if "heal lost" not in cluster.run("heal", "lost", "--help", check=False).stdout:
            self.row(name, "no such command", "all in 120 s", False)
            return
        cluster.admin("heal", "pause")
        cluster.multiply("vanished/", LOST_OBJECTS, with_shards=False)
        cluster.start_all()
        cluster.reconcile()
        pids = cluster.pids().values()
        started, cpu = time.monotonic(), machine.cpu_seconds(*pids)
        done = cluster.run("heal", "lost", "--json", "--dir", cluster.dir, check=False,
                           timeout=WAIT_SECONDS)
        seconds, cpu = time.monotonic() - started, machine.cpu_seconds(*pids) - cpu
        count = len({each["key"] for each in json.loads(done.stdout)["objects"]})
        self.row(name, f"{count:,} in {seconds:.1f} s and {cpu:.1f} CPU s", "all in 120 s",
                 count == LOST_OBJECTS and seconds <= 120, is_speed=count == LOST_OBJECTS)
        cluster.delete("vanished/", range(LOST_OBJECTS))
        cluster.admin("heal", "resume")
        self.collect_garbage()

    def rebuild(self) -> None:
        """Leaves the cluster degraded."""
        cluster, node = self.cluster, self.cluster.follower()
        # Repair starts with the oldest objects, so these keys lie among the queue's tombstones.
        keys = range(self.objects // 100, self.objects // 100 + 6000)
        usual = self.cpu_of(lambda: cluster.delete(PREFIX, keys[::2]))
        self.collect_garbage()
        cluster.admin("heal", "pause")
        cluster.stop_node(node)
        drive = cluster.data_dir(node) / "drives/0"
        shutil.rmtree(drive / "shards")
        shutil.rmtree(drive / "kv")
        cluster.start(node)
        harness.wait_for("the missing shards are queued",
                         lambda: cluster.metric(node, "reconcile_passes_total"), WAIT_SECONDS)
        wanted = min(OBSERVED_SHARDS, cluster.expect_status()["repair_pending"] // 2)

        def counters() -> list[float]:
            shards = self.total("heal_chunks_total")
            # Older releases send one command for each shard, and do not count them.
            is_counted = cluster.metric(node, "heal_commands_total") is not None
            commands = self.total("heal_commands_total") if is_counted else shards
            return [shards, self.total("drive_syncs_total"), commands]

        before = counters()
        cluster.admin("heal", "resume")
        harness.wait_for("the rebuild advances",
                         lambda: self.total("heal_chunks_total") > before[0] + wanted, WAIT_SECONDS)
        cluster.admin("heal", "pause")  # its CPU time would count as that of the deletes
        time.sleep(5)
        shards, syncs, commands = (now - then for now, then in zip(counters(), before, strict=True))
        self.row("Rebuild", f"{syncs / shards:.3f} syncs and {commands / shards:.3f} commands per "
                 "shard", "0.05 each", max(syncs, commands) <= 0.05 * shards)
        during = self.cpu_of(lambda: cluster.delete(PREFIX, keys[1::2]))
        self.row("3,000 deletes during a rebuild", f"{during:.2f} CPU s, usually {usual:.2f}",
                 "twice the usual time", during <= 2 * usual, is_speed=True)


def disk_bytes(*directories: pathlib.Path) -> int:
    return int(machine.run("du", "-scB1", *directories).split()[-2])


def main() -> int:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_count("--drives", 12, "drives of each node")
    parser.add_argument("--objects", type=int, nargs="+", default=[10**5, 10**6, 10**7])
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--any-speed", action="store_true",
                        help="report missed goals for time and CPU, but do not fail for them")
    options = parser.parse_args()
    machine.build("bench_repair_multiply")
    disks.enter_mount_namespace()
    harness.BINARY, LargeCluster.wait_seconds = options.binary, WAIT_SECONDS
    tempfile.tempdir = str(options.dir.resolve())
    missed: list[str] = []
    first_cpu: dict[str, float] = {}
    report.print_header("Objects", "Event", "Result", "Goal")
    for objects in options.objects:
        cluster = LargeCluster(options.drives, SETTINGS)
        run = Run(cluster, objects, first_cpu, enforces_speed=not options.any_speed)
        with contextlib.closing(cluster), run.mounts:
            run.generate()
            for part in sorted(options.parts, key=PARTS.index):
                cluster.settle()
                getattr(run, part)()
            missed += run.missed
    return report.report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())
