#!/usr/bin/env python3
"""Objects of 32 MiB between hosts that are 10 ms apart, with 1 % packet loss, on all lanes."""
import os
import statistics
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
import hosts
import lossy_wire
from outcomes import timing

BUCKET = "lossy"
BODY = harness.Pattern(1, 32 * harness.MIB).bytes()


def median_rate(what: str, transfer: Callable[[], None]) -> float:
    rates = []
    for _ in range(4):
        begun = time.monotonic()
        transfer()
        rates.append(round(len(BODY) / 1e6 / (time.monotonic() - begun), 1))
    harness.log(f"{what}: {rates} MB/s")
    return statistics.median(rates)


@unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "only in scripts/soak")
class LossyLink(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        network = hosts.Network(3)
        cls.addClassCleanup(network.close)
        link = lossy_wire.Link(delay_ms=10, loss_percent=1)
        cls.enterClassContext(lossy_wire.connect(network, link))
        cls.cluster = hosts.Cluster(network)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_healthy()
        cls.s3 = cls.cluster.boto3(config={"retries": {"max_attempts": 0}})
        cls.s3.create_bucket(Bucket=BUCKET)

    def put(self) -> None:
        self.s3.put_object(Bucket=BUCKET, Key="object", Body=BODY)

    def get(self) -> None:
        body = self.s3.get_object(Bucket=BUCKET, Key="object")["Body"].read()
        self.assertTrue(body == BODY, "the download differs from the upload")

    def get_concurrently(self) -> None:
        with ThreadPoolExecutor(4) as pool:
            for download in [pool.submit(self.get) for _ in range(4)]:
                download.result()

    def test_downloads_over_quic_complete(self) -> None:
        self.cluster.use_bulk_transport("quic")
        self.put()
        self.get_concurrently()

    def test_downloads_without_encryption_complete(self) -> None:
        self.cluster.use_bulk_transport("tcp-unencrypted")
        self.put()
        self.get_concurrently()

    def test_tcp_reaches_10_megabytes_per_second(self) -> None:
        self.cluster.use_bulk_transport("tcp")
        rates = median_rate("PUT", self.put), median_rate("GET", self.get)
        self.get_concurrently()
        with timing():
            self.assertGreaterEqual(min(rates), 10)


if __name__ == "__main__":
    harness.main()
