#!/usr/bin/env python3
"""Shards are served outside the home loop, and a shard file that changes during a download never
yields wrong bytes."""
import concurrent.futures
import os
import pathlib
import unittest.mock

from botocore.exceptions import BotoCoreError
from urllib3.exceptions import HTTPError

import harness
from harness import MIB, Pattern
from outcomes import timing

# More than the read-ahead and the socket buffers hold.
CONTENT = Pattern(1, 64 * MIB).bytes()


def overwrite(path):
    """Damages every payload, and hardly any record header."""
    with path.open("r+b") as file:
        for offset in range(30_000, path.stat().st_size, 60_000):
            os.pwrite(file.fileno(), b"damage", offset)


def truncate(path):
    os.truncate(path, 30_000)


def loop_ticks(pid):
    """The CPU time of the home loop, and that of all other loops."""
    home = others = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        name, _, rest = harness.read_process_file(task / "stat").rpartition(")")
        ticks = sum(map(int, rest.split()[11:13]))
        if task.name == str(pid):
            home = ticks
        elif "(loop " in name:
            others += ticks
    return home, others


class Downloads(harness.ClusterTest):
    def download(self, bucket):
        body = self.s3.get_object(Bucket=bucket, Key="object")["Body"]
        self.assertTrue(body.read() == CONTENT, "the download has wrong bytes")

    def bytes_received_despite(self, damage, directory):
        bucket = self.bucket(f"{damage.__name__}-{directory.name}")
        self.s3.put_object(Bucket=bucket, Key="object", Body=CONTENT)
        self.download(bucket)
        body = self.s3.get_object(Bucket=bucket, Key="object")["Body"]
        received = bytearray(body.read(MIB))
        files = harness.find_files(directory, "*.shard")
        self.assertTrue(files)
        for path in files:
            try:
                damage(path)
            except FileNotFoundError:
                pass  # compacted
        try:
            while piece := body.read(64 * 1024):
                received += piece
            self.assertEqual(len(received), len(CONTENT), "an incomplete download succeeded")
        except (BotoCoreError, HTTPError):
            pass
        self.assertTrue(CONTENT.startswith(received), "the download has wrong bytes")
        return len(received)


class FourLoops(Downloads):
    cluster_options = {"settings": "[server]\nthreads = 4\n"}

    def test_a_peers_are_served_outside_the_home_loop(self):
        bucket = self.bucket()

        def is_served_elsewhere(transfer):
            peers = [self.cluster.pid(2), self.cluster.pid(3)]
            before = [loop_ticks(pid) for pid in peers]
            transfer()
            after = [loop_ticks(pid) for pid in peers]
            home, others = (sum(new[i] for new in after) - sum(old[i] for old in before)
                            for i in (0, 1))
            return others > home / 2  # The home loop still writes to the drives.

        with timing():  # The shares of CPU time vary with the load of the machine.
            harness.wait_for("other loops receive the shards", lambda: is_served_elsewhere(
                lambda: self.s3.put_object(Bucket=bucket, Key="object", Body=CONTENT)), 60)
            harness.wait_for("other loops send the shards", lambda: is_served_elsewhere(
                lambda: self.download(bucket)), 60)

    def test_b_a_download_survives_damage_on_one_node(self):
        for damage, node in ((overwrite, "n1"), (truncate, "n2")):
            received = self.bytes_received_despite(damage, self.cluster.dir / node)
            self.assertEqual(received, len(CONTENT))

    def test_c_a_download_fails_after_damage_on_all_nodes(self):
        self.assertLess(self.bytes_received_despite(overwrite, self.cluster.dir), len(CONTENT))


class TwoCores(Downloads):
    cluster_options = {"nodes": 1, "rs": "1+0", "settings": '[server]\nthreads = "auto"\n'}

    @classmethod
    def setUpClass(cls):
        cores = os.sched_getaffinity(0)
        os.sched_setaffinity(0, sorted(cores)[:2])
        cls.addClassCleanup(os.sched_setaffinity, 0, cores)
        cls.enterClassContext(unittest.mock.patch.dict(os.environ, PREDASTORE_THREADS="auto"))
        super().setUpClass()

    @unittest.skipIf(len(os.sched_getaffinity(0)) < 2, "needs two cores")
    def test_a_concurrent_downloads_use_a_second_loop(self):
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="object", Body=CONTENT)
        _, before = loop_ticks(self.cluster.pid(1))

        def is_second_loop_used():
            with concurrent.futures.ThreadPoolExecutor(3) as pool:
                list(pool.map(self.download, [bucket] * 3))
            return loop_ticks(self.cluster.pid(1))[1] > before + 3

        harness.wait_for("the second loop serves downloads", is_second_loop_used, 60)

    def test_b_a_download_fails_after_damage_to_its_only_copy(self):
        for damage in (overwrite, truncate):
            self.assertLess(self.bytes_received_despite(damage, self.cluster.dir), len(CONTENT))


if __name__ == "__main__":
    harness.main()
