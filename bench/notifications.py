"""Measure the cost, throughput and delay of webhook notifications, in Predastore and in MinIO.

Both stores have three nodes in a private network with an MTU of 1500. Each variant has a bucket and
a receiver, and the variants take turns. docs/internals/benchmarks.md describes the columns.

Exits with 1 if Predastore misses a goal. A run takes about four minutes on two cores. It needs
root, and micromamba to install MinIO.
"""

import argparse
import dataclasses
import math
import pathlib
import random
import statistics
import sys
import time
from typing import Any

from common import machine, stores
from common.event_counter import EventCounter
from common.options import Parser, program
from common.report import (
    report_missed,
)

import s3_store  # type: ignore[import-not-found]

RATIO_MIN, DRAIN_MAX_SECONDS, DELAY_MAX_MS = 0.9, 0.25, 100
SETTLE_SECONDS = 1.1  # Predastore stores its progress, and deletes delivered events, each second.


@dataclasses.dataclass(frozen=True)
class Variant:
    title: str
    name: str  # of the bucket and the target
    batch: int = 1
    is_down: bool = False
    is_durable: bool = True

    @property
    def silence_seconds(self) -> float:
        """Without an event for this long, the rest count as missing. Exceeds a store's back-off."""
        return 40 if self.is_durable else 2


PLAIN = Variant("no subscription", "plain")
OWN_VARIANTS = (
    Variant("webhook", "single"),
    Variant("batches of up to 100", "batches", batch=100),
    Variant("target down", "down", is_down=True),
)
MINIO_VARIANTS = (
    Variant("`queue_dir`", "disk"),
    Variant("`queue_dir`, target down", "diskdown", is_down=True),
    Variant("memory queue", "memory", is_durable=False),
    Variant("memory queue, target down", "memorydown", is_down=True, is_durable=False),
)


@dataclasses.dataclass(frozen=True)
class Sample:
    rate: float
    server_us: float
    receiver_us: float = 0
    received: int = 0
    missing: int = 0
    drain_seconds: float = 0


@dataclasses.dataclass
class Bucket:
    store: stores.Store
    variant: Variant = PLAIN
    receiver: EventCounter | None = None
    reference: "Bucket | None" = None  # for the ratio of rates
    samples: list[Sample] = dataclasses.field(default_factory=list)

    def __post_init__(self) -> None:
        self.title = f"{self.store.name}, {self.variant.title}"
        self.is_own = isinstance(self.store, stores.PredastoreCluster)
        keys = stores.ACCESS_KEY, stores.SECRET_KEY
        self.clients = [s3_store.Store(endpoint, *keys) for endpoint in self.store.endpoints]
        self.put()
        if self.receiver:
            rule = (
                f"<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::"
                f"{self.variant.name}:webhook</Queue><Event>s3:ObjectCreated:*</Event>"
                "</QueueConfiguration></NotificationConfiguration>"
            )
            self.put(query={"notification": ""}, body=rule.encode())

    def put(self, **request: Any) -> None:
        response = random.choice(self.clients).request("PUT", self.variant.name, **request)
        if response.status != 200:
            raise RuntimeError(f"{self.title}: PUT returned {response.status}: {response.body}")

    def median(self, field: str) -> float:
        return float(statistics.median(getattr(sample, field) for sample in self.samples))

    def ratios(self) -> list[float]:
        rounds = zip(self.samples, (self.reference or self).samples, strict=True)
        return [own.rate / other.rate for own, other in rounds]


def start_cluster(site: stores.Site, name: str, binary: pathlib.Path) -> stores.Store:
    cluster = stores.PredastoreCluster(site, name, binary)
    cluster.wait_until_writable(binary)
    return cluster


def start_predastore(site: stores.Site, binary: pathlib.Path) -> list[Bucket]:
    cluster = start_cluster(site, "Predastore", binary)
    buckets = [Bucket(cluster)]
    for variant in OWN_VARIANTS:
        receiver = EventCounter(site.new_host())
        target = [variant.name, receiver.url, f"--batch={variant.batch}"]
        cluster.run_when_ready(binary, "target", "add", *target, "--config=n0.toml")
        buckets.append(Bucket(cluster, variant, receiver, buckets[0]))
    return buckets


def start_minio(site: stores.Site, client: pathlib.Path) -> list[Bucket]:
    receivers = {variant: EventCounter(site.new_host()) for variant in MINIO_VARIANTS}
    for variant, receiver in receivers.items():
        settings = {"ENABLE": "on", "ENDPOINT": receiver.url}
        if variant.is_durable:
            # MinIO requires the same absolute path on all nodes, and each needs a separate queue.
            settings["QUEUE_DIR"] = "/proc/self/cwd/queue"
        for name, value in settings.items():
            site.minio_variables[f"MINIO_NOTIFY_WEBHOOK_{name}_{variant.name}"] = value
    minio = stores.Minio(site)
    minio.wait_until_writable(client)
    plain = Bucket(minio)
    return [plain, *(Bucket(minio, *target, plain) for target in receivers.items())]


def measure_load(bucket: Bucket, client: pathlib.Path, puts: int) -> Sample:
    store, variant, receiver = bucket.store, bucket.variant, bucket.receiver
    if receiver:
        receiver.arrivals.clear()
        if variant.is_down:
            receiver.stop()
    server_cpu, receiver_cpu = store.cpu_seconds(), receiver.cpu_seconds() if receiver else 0
    load = ["--size=4KiB", "--concurrency=64", "--duration=600s", f"--requests={puts}"]
    report = store.bench(client, "put", f"--bucket={variant.name}", *load)
    ended = time.monotonic()
    if report["errors"]:
        raise RuntimeError(f"{bucket.title}: PUTs failed: {report['errors']}")
    if receiver:
        if variant.is_down:
            receiver.start()
        receiver.wait_for(puts, variant.silence_seconds)
    if bucket.is_own:
        time.sleep(SETTLE_SECONDS)
    rate = report["operations"]["put"]["requests_per_s"]
    server_us = (store.cpu_seconds() - server_cpu) / puts * 1e6
    if not receiver:
        return Sample(rate, server_us)
    times = list(receiver.arrivals.values())
    receiver_us = (receiver.cpu_seconds() - receiver_cpu) / puts * 1e6
    drain_seconds = max([ended, *times]) - ended
    return Sample(rate, server_us, receiver_us, len(times), puts - len(times), drain_seconds)


def compare_load(buckets: list[Bucket], options: argparse.Namespace) -> list[str]:
    """Print the table, and return the missed goals."""
    for number in range(options.rounds):
        for bucket in reversed(buckets) if number % 2 else buckets:
            puts = options.puts if bucket.is_own else options.minio_puts
            bucket.samples.append(measure_load(bucket, options.binary, puts))
    print(
        "| Variant | PUTs/s | Ratio (range) | Server CPU µs per PUT | Receiver CPU µs per PUT "
        "| Events received | Missing | Drain, s |\n" + "|---" * 8 + "|"
    )
    missed = []
    for bucket in buckets:
        ratios, drain = bucket.ratios(), bucket.median("drain_seconds")
        ratio = statistics.median(ratios)
        received = sum(sample.received for sample in bucket.samples)
        missing = sum(sample.missing for sample in bucket.samples)
        compared = f"{ratio:.2f} ({min(ratios):.2f}–{max(ratios):.2f})" if bucket.reference else ""
        drained = "never" if missing else f"{drain:.2f}"
        delivery = f"{bucket.median('receiver_us'):.0f} | {received:,} | {missing:,} | {drained}"
        print(
            f"| {bucket.title} | {bucket.median('rate'):,.0f} | {compared} "
            f"| {bucket.median('server_us'):,.0f} | {delivery if bucket.receiver else '| | |'} |"
        )
        failures = {
            f"the ratio is below {RATIO_MIN}": ratio < RATIO_MIN,
            "events are missing": missing > 0,
            "delivery falls behind": drain > DRAIN_MAX_SECONDS and not bucket.variant.is_down,
        }
        if bucket.is_own:
            missed += [f"{bucket.title}: {text}" for text, failed in failures.items() if failed]
    return missed


def compare_delay(buckets: list[Bucket], probes: int) -> list[str]:
    """Print the table, and return the missed goals."""
    probed = [bucket for bucket in buckets if bucket.receiver and not bucket.variant.is_down]
    puts: dict[str, dict[bytes, tuple[float, float]]] = {bucket.title: {} for bucket in probed}
    for number in range(probes):
        for bucket in probed:
            time.sleep(random.uniform(0.01, 0.04))  # not in step with any timer of a store
            key, start = f"probe{number}", time.monotonic()
            bucket.put(key=key, body=bytes(4096))
            puts[bucket.title][key.encode()] = start, time.monotonic() - start
    print("| Idle cluster | Median delay, ms | p99, ms | Median PUT, ms |\n|---|---|---|---|")
    missed = []
    for bucket in probed:
        assert bucket.receiver
        bucket.receiver.wait_for(probes, bucket.variant.silence_seconds)
        arrivals, sent = bucket.receiver.arrivals, puts[bucket.title]
        delays = sorted(arrivals.get(key, math.inf) - start for key, (start, _) in sent.items())
        median, p99 = (1000 * delays[math.ceil(share * probes) - 1] for share in (0.5, 0.99))
        put = 1000 * statistics.median(seconds for _, seconds in sent.values())
        print(f"| {bucket.title} | {median:,.1f} | {p99:,.1f} | {put:.1f} |")
        if bucket.is_own and median >= DELAY_MAX_MS:
            missed.append(f"{bucket.title}: the median delay is not below {DELAY_MAX_MS} ms")
        if bucket.is_own and math.inf in delays:
            missed.append(f"{bucket.title}: events are missing on an idle cluster")
    return missed


def parse_options() -> argparse.Namespace:
    parser = Parser(__doc__)
    parser.add_binary()
    parser.add_directory()
    text = "also compare this older server, on clusters without subscriptions"
    parser.add_argument("--baseline", type=program, help=text)
    parser.add_argument("--only", choices=("predastore", "minio"), help="measure one store")
    parser.add_count("--rounds", 4, "runs of each variant")
    parser.add_count("--puts", 5000, "PUTs per run of Predastore")
    parser.add_count("--minio-puts", 400, "PUTs per run of MinIO")
    parser.add_count("--probes", 100, "PUTs per variant for the delay")
    return parser.parse_args()


def main() -> int:
    options = parse_options()
    minio = machine.install("minio")
    machine.enter_private_network()
    with stores.new_site(options.dir, minio) as site:
        buckets = []
        if options.baseline:
            # Both clusters receive the same PUTs, and therefore compact equally often.
            older = Bucket(start_cluster(site, "Baseline build", options.baseline))
            current = start_cluster(site, "Current build", options.binary)
            buckets += [older, Bucket(current, reference=older)]
        if options.only != "minio":
            buckets += start_predastore(site, options.binary)
        if options.only != "predastore":
            buckets += start_minio(site, options.binary)
        missed = compare_delay(buckets, options.probes)
        print(flush=True)
        missed += compare_load(buckets, options)
    return report_missed(missed)


if __name__ == "__main__":
    sys.exit(main())
