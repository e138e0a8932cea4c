#!/usr/bin/env python3
"""Another program fills the file systems of all nodes to the last byte: reads and deletes go on, writes get 507, and work again soon
after there is room, without a restart. Needs root, for a file system in a file. Full for some seconds; for ten minutes in scripts/soak
(PREDASTORE_SOAK)."""
import collections
import os
import pathlib
import re
import subprocess
import tempfile
import time
import unittest

import botocore.exceptions

import disks
import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from tmpfs_cluster import ClusterOnTmpfs

BUCKET = "full"
FULL_SECONDS = 600 if os.environ.get("PREDASTORE_SOAK") else 5


@unittest.skipUnless(os.geteuid() == 0, "only root may mount")
class FullFileSystems(JoinedClusterTest):
    @classmethod
    def setUpClass(cls):
        disks.enter_mount_namespace()
        cls.scratch = tempfile.TemporaryDirectory(prefix="predastore-soak-")
        base = pathlib.Path(cls.scratch.name)
        image, cls.mount = base / "image", base / "mount"
        cls.mount.mkdir()
        subprocess.run(["truncate", "-s", "1G", image], check=True)
        subprocess.run(["mkfs.ext4", "-q", "-F", image], check=True)
        cls.addClassCleanup(cls.scratch.cleanup)
        mounted = subprocess.run(["mount", "-o", "loop", image, cls.mount], capture_output=True, text=True)
        if mounted.returncode != 0:
            raise unittest.SkipTest(f"NOT TESTED: no file system in a file here: {mounted.stderr.strip()}")
        cls.addClassCleanup(subprocess.run, ["umount", "-l", cls.mount])
        tempfile.tempdir = str(cls.mount)  # where the cluster's directory is made
        try:
            super().setUpClass()
        finally:
            tempfile.tempdir = None

    def fill(self):
        with open(self.mount / "other", "ab", buffering=0) as other:
            for size in (1 << 20, 4096, 1):
                try:
                    while other.write(b"x" * size):
                        pass
                except OSError:
                    pass

    def test_reads_and_deletes_go_on(self):
        self.s3.create_bucket(Bucket=BUCKET)
        ledger, pids = Ledger(), self.cluster.pids()
        for index in range(200):
            ledger.put(self.s3, BUCKET, f"k{index}", Pattern(index, (2 if index % 2 else 200) * KIB))
        self.fill()
        answers, end, index = collections.Counter(), time.monotonic() + FULL_SECONDS, 0
        while time.monotonic() < end or index < 40:  # a busy machine manages few writes in that time
            client = self.cluster.boto3(index % 3 + 1)
            try:
                client.put_object(Bucket=BUCKET, Key=f"new{index}", Body=os.urandom((2 if index % 2 else 200) * KIB))
                answers["stored"] += 1
            except botocore.exceptions.ClientError as error:
                answers[error.response["ResponseMetadata"]["HTTPStatusCode"]] += 1
            if index % 20 == 0 and index // 20 < 150:
                ledger.delete(client, BUCKET, f"k{index // 20}")
            if index % 200 == 0:
                ledger.verify(client, "on full file systems")
            index += 1
            time.sleep(0.05)
        harness.log(f"{FULL_SECONDS} s on full file systems: {dict(answers)}")
        self.assertEqual(set(answers) - {"stored", 507}, set())
        self.assertGreater(answers[507], 5 * answers["stored"])
        self.assertEqual(self.cluster.pids(), pids)
        self.assertTrue(all(self.cluster.is_running(number) for number in pids), "a process ended")
        ledger.verify(self.s3, "on full file systems")
        # Started again with hardly a byte free: `demo` needs a block for the process id of each node.
        self.cluster.stop()
        self.fill()
        other = self.mount / "other"
        os.truncate(other, other.stat().st_size - 64 * KIB)
        self.cluster.start_all()
        ledger.verify(self.cluster.boto3(2), "started on full file systems")
        ledger.delete(self.s3, BUCKET, "k199")
        other.unlink()

        def takes_data():
            try:
                ledger.put(self.s3, BUCKET, "after", Pattern(7, 200 * KIB))
                ledger.put(self.s3, BUCKET, "after, small", Pattern(8, 2 * KIB))
            except botocore.exceptions.ClientError:
                return False
            return True
        harness.wait_for("writes work again", takes_data, 30)
        self.cluster.wait_healthy()
        ledger.verify(self.cluster.boto3(3), "with room again")


@unittest.skipUnless(os.geteuid() == 0, "only root may mount")
class ThreeNodesKeptFull(JoinedClusterTest):
    cluster_class = ClusterOnTmpfs
    cluster_options = {"settings": "[epochs]\nwrite_epoch_seconds = 1"}

    def put_status(self, client, ledger, size):
        key = f"new{time.monotonic_ns()}"
        try:
            ledger.put(client, BUCKET, key, Pattern(key, size))
        except botocore.exceptions.ClientError as error:
            return error.response["ResponseMetadata"]["HTTPStatusCode"]
        return 200

    def check_reads(self, client, ledger):
        ledger.verify(client, "while the file systems are kept full")
        listed = client.list_objects_v2(Bucket=BUCKET)["Contents"]
        self.assertEqual({(BUCKET, entry["Key"]) for entry in listed}, set(ledger.objects))
        for (bucket, key), (_, size) in ledger.objects.items():
            self.assertEqual(client.head_object(Bucket=bucket, Key=key)["ContentLength"], size)

    def test_reads_continue_and_writes_resume(self):
        self.s3.create_bucket(Bucket=BUCKET)
        ledger, pids, sizes = Ledger(), self.cluster.pids(), (2 * KIB, 200 * KIB)
        no_retries = {"retries": {"total_max_attempts": 1}}
        clients = [self.cluster.boto3(number, config=no_retries) for number in pids]
        for client in clients:
            self.assertEqual([self.put_status(client, ledger, size) for size in sizes], [200, 200])

        def is_log_full():
            logs = [self.cluster.read_log(number) for number in pids]
            full = [log for log in logs if re.search(r"NoSpace: write \S+/raft", log)]
            return len(full) > len(logs) / 2

        def rejects_all():
            statuses = set()
            for client in clients:
                self.check_reads(client, ledger)
                statuses |= {self.put_status(client, ledger, size) for size in sizes}
            # A write that finds the leader's log full first has an unknown outcome.
            self.assertLessEqual(statuses, {500, 503, 507})
            return statuses == {507}

        with self.cluster.kept_full():
            harness.wait_for("a write epoch finds no space", is_log_full, 60)
            end = time.monotonic() + FULL_SECONDS / 4
            harness.wait_for("only 507", lambda: rejects_all() and time.monotonic() > end,
                             FULL_SECONDS + 60)
        for client in clients:
            harness.wait_for("writes succeed again", lambda client=client: [
                self.put_status(client, ledger, size) for size in sizes], 60,
                until=lambda statuses: statuses == [200, 200])
        self.cluster.wait_healthy()
        ledger.verify(self.s3, "after the space was freed")
        self.assertEqual(self.cluster.pids(), pids)


class OneNodeKeptFull(ThreeNodesKeptFull):
    cluster_options = {**ThreeNodesKeptFull.cluster_options, "nodes": 1, "rs": "1+0"}


if __name__ == "__main__":
    harness.main()
