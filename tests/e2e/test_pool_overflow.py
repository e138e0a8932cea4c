#!/usr/bin/env python3
"""A full pool returns 507, unless it has an overflow. Its data returns when it has space."""

import json

import botocore.exceptions

import harness
from harness import MIB, Ledger, Pattern
from pool_fixtures import FAST_EPOCHS, wait_for_pools


class Overflow(harness.ClusterTest):
    cluster_options = {"nodes": 1, "drives": 3, "drive_capacity": "160MiB", "settings": FAST_EPOCHS}

    def cli(self, *words, **options):
        return self.cluster.run(*words, "--config", self.cluster.config(1), **options)

    def listed(self, noun):
        return json.loads(self.cli(noun, "ls", "--output", "json").stdout)[noun + "s"]

    def hdd_bytes(self):
        return sum(drive["live_bytes"] for drive in self.listed("drive") if drive["pool"] == "hdd")

    def test_a_full_pool(self):
        for number in range(3):
            self.cli("drive", "add", self.cluster.dir / "n1" / f"hdd{number}", "--pool", "hdd")
        wait_for_pools(self.cluster, default=3, hdd=3)
        self.s3.create_bucket(Bucket="hot")
        ledger = Ledger()
        with self.assertRaises(botocore.exceptions.ClientError) as rejected:
            for index in range(60):
                ledger.put(self.s3, "hot", f"k{index}", Pattern(index, 8 * MIB))
        self.assertEqual(rejected.exception.response["Error"]["Code"], "InsufficientStorage")
        self.assertIn("The pool default does not", rejected.exception.response["Error"]["Message"])
        self.assertEqual(self.hdd_bytes(), 0)
        filling = list(ledger.objects)

        for pool, speed in (("nvme", "2GiB"), ("hdd", "1KiB")):
            done = self.cli("pool", "set", pool, "--drive-speed", speed, check=False)
            self.assertNotEqual(done.returncode, 0, done)
        self.cli("pool", "set", "default", "--overflow", "hdd", "--drive-speed", "2GiB")
        speeds = [pool["drive_bytes_per_second"] for pool in self.listed("pool")]
        self.assertEqual(speeds, [2048 * MIB, 200_000_000])
        ledger.put(self.s3, "hot", "late", Pattern("late", 40 * MIB))
        self.assertGreater(self.hdd_bytes(), 0)

        for name in filling:
            ledger.delete(self.s3, *name)
        ledger.verify(self.s3, "after the overflow")
        harness.wait_for("the HDDs are empty", self.hdd_bytes, until=lambda size: size == 0)
        ledger.verify(self.s3, "after its return")


if __name__ == "__main__":
    harness.main()
