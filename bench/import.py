"""Compare `predastore import` with `rclone copy`, and measure the memory of an import.

Speed: both copy the same objects from one MinIO into the same three nodes, in a private network
with an MTU of 1500. They take turns, each into a new bucket, and the table has the medians. rclone
runs with its defaults and tuned; the faster one counts. An import from the drives of that MinIO,
including its plan, must be as fast as the one over S3.

Memory: a new cluster imports N objects and then 10 N from a second new cluster, and compares them.
The metadata store's caches grow with the objects up to their limits, with any writer. The
source holds the same objects, so only growth beyond the source's is attributed to the import. A
third cluster imports as many objects from MinIO's drives, with the same limit.

Conversion: a server with the -minio image's settings starts on MinIO's three drives. Another starts
on three empty drives, and imports from the running MinIO. Both compare only the listings, and are
timed from their start until clients can write. From N to 10 N small objects, the conversion's
memory must not grow beyond the import's. A move, on a copy of the drives, must reach 0.6 of the
conversion's speed. Four times the versions of one key may take at most five times as long.

Exits with 1 if a copy is slower, or if its memory grows. A run takes about twelve minutes on two
cores. It needs root, rclone, 18 GiB of disk space, and micromamba to install MinIO.
"""

import argparse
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
from typing import Any

from common import machine, stores
from common.options import Parser

GROWTH_MAX_MIB = 24  # Two clusters with the same load differ by a write buffer or so.
MOVE_SPEED_MIN = 0.6
HISTORY_FACTOR_MAX = 5


@dataclasses.dataclass(frozen=True)
class Workload:
    title: str
    size_kib: int
    objects: int
    transfers: int  # of the tuned rclone

    @property
    def bucket(self) -> str:
        return f"source-{self.size_kib}"

    def format_rate(self, seconds: float) -> str:
        if self.size_kib < 1024:
            return f"{self.objects / seconds:,.0f} objects/s"
        return f"{self.objects * self.size_kib / 1024 / seconds:,.0f} MiB/s"


def fill(
    store: stores.Store, client: pathlib.Path, bucket: str, size: str, objects: int, writers: int
) -> None:
    options = [f"--bucket={bucket}", f"--size={size}", f"--concurrency={writers}"]
    store.bench(client, "stat", *options, f"--objects={objects}", "--requests=1")


class Migration:
    """A source and a destination, and the programs that copy between them."""

    def __init__(self, source: stores.Store, destination: stores.PredastoreCluster) -> None:
        self.source, self.destination, self.binary = source, destination, destination.binary
        sections = []
        for name, store in (("source", source), ("destination", destination)):
            store.wait_until_writable(self.binary)
            sections.append(
                f"[{name}]\ntype = s3\nprovider = Minio\nendpoint = {store.endpoints[0]}\n"
                f"access_key_id = {stores.ACCESS_KEY}\nsecret_access_key = {stores.SECRET_KEY}\n"
            )
        (destination.directory / "rclone.conf").write_text("".join(sections))

    def fill_source(self, bucket: str, size: str, objects: int, concurrency: int) -> None:
        fill(self.source, self.binary, bucket, size, objects, concurrency)

    def rclone(self, *words: str) -> str:
        return self._output(["rclone", "--config=rclone.conf", *words])

    def predastore(self, *words: str) -> Any:
        return json.loads(self._output(self._import(*words)))

    def start_import(self, buckets: str, reads_drives: bool = False) -> Any:
        drives = [str(path) for path in self.source.directory.glob("drive*")]
        source = drives if reads_drives else self.source.endpoints[:1]
        return self.predastore("start", *source, buckets, "--wait")["imports"][0]

    def list_objects(self, remote: str) -> list[str]:
        """The key, size and MD5 of each object."""
        options = ["--recursive", "--files-only", "--fast-list", "--format=psh"]
        return sorted(self.rclone("lsf", *options, remote).splitlines())

    def _import(self, *words: str) -> list[str]:
        return [str(self.binary), "import", *words, "--config=n0.toml", "--json"]

    def _run(self, command: list[str]) -> subprocess.CompletedProcess[str]:
        env = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.destination.directory),
            "PREDASTORE_SOURCE_ACCESS_KEY": stores.ACCESS_KEY,
            "PREDASTORE_SOURCE_SECRET_KEY": stores.SECRET_KEY,
        }
        return subprocess.run(command, cwd=env["HOME"], env=env, capture_output=True, text=True)

    def _output(self, command: list[str]) -> str:
        done = self._run(command)
        if done.returncode != 0:
            raise RuntimeError(f"{' '.join(command)} failed:\n{done.stdout[-2000:]}{done.stderr}")
        return done.stdout


def time_copy(migration: Migration, load: Workload, tool: str, bucket: str) -> float:
    remotes = [f"source:{load.bucket}", f"destination:{bucket}"]
    is_import = tool in ("import", "drives")
    if not is_import:
        migration.rclone("mkdir", remotes[1])
    start = time.monotonic()
    if is_import:
        migration.start_import(f"{load.bucket}={bucket}", reads_drives=tool == "drives")
    elif tool == "rclone":
        migration.rclone("copy", *remotes)
    else:
        parallel = [f"--transfers={load.transfers}", f"--checkers={load.transfers}"]
        fewer_requests = ["--fast-list", "--no-check-dest", "--s3-no-head", "--s3-no-check-bucket"]
        migration.rclone("copy", *parallel, *fewer_requests, *remotes)
    seconds = time.monotonic() - start
    if is_import:
        migration.predastore("cancel", bucket)  # Catch-up passes would disturb the next run.
    return seconds


def compare_speed(migration: Migration, load: Workload, rounds: int) -> bool:
    migration.fill_source(load.bucket, f"{load.size_kib}KiB", load.objects, load.transfers)
    expected = migration.list_objects(f"source:{load.bucket}")
    samples: dict[str, list[float]] = {"drives": [], "import": [], "rclone": [], "rclone-tuned": []}
    for number in range(rounds):
        for tool in reversed(samples) if number % 2 else samples:
            bucket = f"{tool}-{load.size_kib}-{number}"
            samples[tool].append(time_copy(migration, load, tool, bucket))
            copied = migration.list_objects(f"destination:{bucket}")
            if copied != expected or len(copied) != load.objects:
                raise RuntimeError(f"bucket {bucket} differs from its source")
    drives, own, *others = (statistics.median(seconds) for seconds in samples.values())
    rates = " | ".join(map(load.format_rate, (drives, own, *others)))
    print(f"| {load.objects:,} × {load.title} | {rates} | {min(others) / own:.2f} |", flush=True)
    return drives <= own <= min(others)


def compare_memory(online: Migration, offline: Migration, objects: int) -> bool:
    print("| Objects | Peak memory of an importing node | From drives | Of a source node |")
    print("|---|---|---|---|")
    excess = []
    for count in (objects, 10 * objects):
        bucket = f"memory-{count}"
        peaks = []
        for migration in (online, offline):
            migration.fill_source(bucket, "16", count, 64)
            status = migration.start_import(bucket, reads_drives=migration is offline)
            if (copied := status["last_pass"]["versions"]) != count:
                raise RuntimeError(f"bucket {bucket} has {copied} objects instead of {count}")
            migration.predastore("finish", bucket)
            peaks.append(migration.destination.peak_memory_mib())
        source = online.source.peak_memory_mib()
        print(f"| {count:,} |", *(f"{peak:.0f} MiB |" for peak in (*peaks, source)), flush=True)
        excess.append([peak - source for peak in peaks])
    growth = max(after - before for before, after in zip(*excess, strict=True))
    print(f"\nGrowth beyond the source's: {growth:+.0f} MiB (limit: {GROWTH_MAX_MIB} MiB)")
    return bool(growth <= GROWTH_MAX_MIB)


class ImageServer(stores.Store):
    """One server as the -minio image runs it, on the three drives in `parent` or on new ones."""

    def __init__(
        self, site: stores.Site, binary: pathlib.Path, parent: pathlib.Path | None, moves: bool
    ) -> None:
        super().__init__(site, "the image's server", 1)
        self.binary = binary
        self.start(
            binary,
            "server",
            (parent or self.directory) / "drive{1...3}",
            PREDASTORE_MINIO_DEFAULTS="on",
            PREDASTORE_MINIO_MOVE="on" if moves else "off",
            PREDASTORE_LISTEN=f"{self.hosts[0]}:{self.port}",
            MINIO_ROOT_USER=stores.ACCESS_KEY,
            MINIO_ROOT_PASSWORD=stores.SECRET_KEY,
        )
        while not self._is_serving():  # wait_until() is too coarse, and has a time limit
            if self.processes[0].poll() is not None:
                raise RuntimeError((self.directory / "0.log").read_text()[-2000:])
            time.sleep(0.05)

    def import_from(self, source: stores.Store) -> None:
        (self.directory / "secret").write_text(stores.SECRET_KEY)
        key = [f"--access-key={stores.ACCESS_KEY}", "--secret-key-file=secret"]
        self.run(self.binary, "import", "start", source.endpoints[0], *key, "--dir=drive1")
        self.run(self.binary, "import", "finish", "--verify=listing", "--dir=drive1")

    def _is_serving(self) -> bool:
        with contextlib.suppress(OSError):
            return bool(stores.client(self).request("GET", "").status == 200)
        return False


@dataclasses.dataclass(frozen=True)
class Sample:
    seconds: float
    cpu_seconds: float  # including MinIO's
    memory_mib: float

    def __str__(self) -> str:
        return f"{self.seconds:.1f} s, {self.cpu_seconds:.1f} CPU s, {self.memory_mib:.0f} MiB"


def measure_switch(
    site: stores.Site, options: argparse.Namespace, minio: stores.Store, bucket: str
) -> list[Sample]:
    """Stop MinIO, and return the medians of the online import, the conversion and the move."""
    expected = stores.client(minio).versions(bucket)

    def measure(method: str) -> tuple[float, float, float]:
        with stores.new_site(site.directory) as own:
            own.host_count = site.host_count  # MinIO keeps its address
            parent = None if method == "import" else own.directory / "source"
            if parent:
                shutil.copytree(minio.directory, parent)
            subprocess.run(["sync", "--file-system", own.directory], check=True)
            start, cpu_before = time.monotonic(), minio.cpu_seconds()
            server = ImageServer(own, options.binary, parent, moves=method == "move")
            if not parent:
                server.import_from(minio)
            cpu_seconds = server.cpu_seconds() + minio.cpu_seconds() - cpu_before
            sample = time.monotonic() - start, cpu_seconds, server.peak_memory_mib()
            if not expected or stores.client(server).versions(bucket) != expected:
                raise RuntimeError(f"the copy of {bucket} differs from its source")
        return sample

    def medians(method: str) -> Sample:
        samples = [measure(method) for _ in range(options.rounds)]
        return Sample(*(statistics.median(column) for column in zip(*samples, strict=True)))

    online = medians("import")
    minio.kill_node()
    return [online, medians("copy"), medians("move")]


def compare_conversion(
    options: argparse.Namespace, programs: pathlib.Path, small: Workload, large: Workload
) -> bool:
    print(
        "| Objects | Online import | Conversion | Move | Conversion / import | Move / conversion |"
    )
    print("|---|---|---|---|---|---|")
    medium = Workload("1 MiB", 1024, 32 * large.objects, 8)
    loads = [small, dataclasses.replace(small, objects=10 * small.objects), medium, large]
    histories = [Workload("one key's version", 0, n * options.versions, 1) for n in (1, 4)]
    met, excess, seconds = [], [], []
    for load in loads + histories:
        with stores.new_site(options.dir, programs) as site:
            minio = stores.Minio(site, nodes=1)
            minio.wait_until_writable(options.binary)
            if load in histories:
                client = stores.client(minio)
                client.create_bucket(load.bucket, "Enabled")
                for _ in range(load.objects):
                    client.put(load.bucket, "key", b"version")
            else:
                size = f"{load.size_kib}KiB"
                fill(minio, options.binary, load.bucket, size, load.objects, load.transfers)
            online, copy, move = samples = measure_switch(site, options, minio, load.bucket)
        ratios = online.seconds / copy.seconds, copy.seconds / move.seconds
        cells = [*map(str, samples), *(f"{ratio:.2f}" for ratio in ratios)]
        print(f"| {load.objects:,} × {load.title} | {' | '.join(cells)} |", flush=True)
        met.append(ratios[0] >= 1 and ratios[1] >= MOVE_SPEED_MIN)
        excess.append(copy.memory_mib - online.memory_mib)
        seconds.append(copy.seconds)
    growth, factor = excess[1] - excess[0], seconds[-1] / seconds[-2]
    print(f"\nMemory growth beyond the import's: {growth:+.0f} MiB (limit: {GROWTH_MAX_MIB} MiB)")
    print(f"Four times the versions: {factor:.1f} times as long (limit: {HISTORY_FACTOR_MAX})\n")
    return all(met) and growth <= GROWTH_MAX_MIB and factor <= HISTORY_FACTOR_MAX


def parse_options() -> argparse.Namespace:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    parser.add_argument("--only", choices=("speed", "conversion", "memory"), help="run one part")
    parser.add_count("--rounds", 3, "runs of each program")
    parser.add_count("--small-objects", 4000, "the number of 4 KiB objects")
    parser.add_count("--large-objects", 12, "the number of 64 MiB objects")
    parser.add_count("--versions", 500, "the versions of one key in the conversion part")
    parser.add_count("--memory-objects", 10_000, "N of the memory part")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    binary = options.binary
    minio = machine.install("minio")
    machine.enter_private_network()

    met = []
    small = Workload("4 KiB", 4, options.small_objects, 64)
    large = Workload("64 MiB", 65_536, options.large_objects, 8)
    if options.only in (None, "speed"):
        with stores.new_site(options.dir, minio) as site:
            destination = stores.PredastoreCluster(site, "Predastore", binary)
            migration = Migration(stores.Minio(site, nodes=1), destination)
            print("| Objects | From drives | Import | rclone | rclone, tuned | Import / rclone |")
            print("|---|---|---|---|---|---|")
            for load in (small, large):
                met.append(compare_speed(migration, load, options.rounds))
            print()
    if options.only in (None, "conversion"):
        met.append(compare_conversion(options, minio, small, large))
    if options.only in (None, "memory"):
        with stores.new_site(options.dir, minio) as site:
            source = stores.PredastoreCluster(site, "the source", binary)
            destination = stores.PredastoreCluster(site, "the destination", binary)
            third = stores.PredastoreCluster(site, "the destination of the drives", binary)
            online = Migration(source, destination)
            offline = Migration(stores.Minio(site, nodes=1), third)
            met.append(compare_memory(online, offline, options.memory_objects))
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
