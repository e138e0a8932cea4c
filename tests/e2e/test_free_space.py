#!/usr/bin/env python3
"""Deleting frees space on full drives, and small objects obey the watermark."""
import itertools
import os
import shutil

import botocore.exceptions

import disks
import harness
from harness import KIB, MIB, Ledger, Pattern, wait_for
from joined_cluster import JoinedCluster, JoinedClusterTest
from tmpfs_cluster import ClusterOnTmpfs

SHORT_EPOCHS = "[epochs]\nwrite_epoch_seconds = 1"
BUCKET = "space"


class SpaceTest(JoinedClusterTest):
    def setUp(self):
        super().setUp()
        self.s3.create_bucket(Bucket=BUCKET)
        self.client = self.cluster.boto3(1, config={"retries": {"total_max_attempts": 1}})
        self.ledger, self.numbers = Ledger(), itertools.count()

    def stores(self, size):
        key = f"k{next(self.numbers)}"
        try:
            self.ledger.put(self.client, BUCKET, key, Pattern(key, size))
        except botocore.exceptions.ClientError as error:
            self.assertIn(error.response["ResponseMetadata"]["HTTPStatusCode"], (503, 507))
            return False
        return True

    def fill(self, size):
        """Returns the number of objects in the bucket."""
        while self.stores(size):
            pass
        return len(self.ledger.objects)

    def delete_every(self, step):
        for _, key in list(self.ledger.objects)[::step]:
            self.ledger.delete(self.s3, BUCKET, key)

    def drive(self):
        return self.cluster.query("drive", "ls", "--node", "n1")["drives"][0]

    def wait_for_problem(self, code, node):
        wait_for(code, lambda: self.cluster.problems(code=code, node=node))

    def leave_free(self, number, size, place="."):
        directory = self.cluster.data_dir(number) / place
        self.addCleanup((directory / "other").unlink, missing_ok=True)
        with open(directory / "other", "ab") as other:
            excess = shutil.disk_usage(directory).free - size
            os.posix_fallocate(other.fileno(), other.tell(), excess)


class LowWatermarks(JoinedCluster):
    """As on a large drive, writes stop while hundreds of MiB are free."""

    def _build(self, nodes, rs):
        self._storage += "near_full_percent = 17\nfull_percent = 19\n"
        super()._build(nodes, rs)


class FullDrives(SpaceTest):
    cluster_class = LowWatermarks
    cluster_options = {"drive_capacity": "250MiB", "settings": SHORT_EPOCHS}

    def test_scattered_deletes_free_their_space(self):
        wait_for("full drives", lambda: self.fill(512 * KIB) and self.drive()["state"] == "full")
        stored = len(self.ledger.objects)
        self.delete_every(5)
        drive = wait_for("the warning ends", self.drive, until=lambda each: each["state"] == "ok")
        self.assertGreater(drive["reclaimable_bytes"], MIB)
        wait_for("the space is reused", lambda: self.fill(512 * KIB) >= 0.95 * stored)
        self.ledger.verify(self.cluster.boto3(2), "after compaction")


class SmallObjects(SpaceTest):
    cluster_class = ClusterOnTmpfs
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def test_uploads_stop_at_the_watermark(self):
        self.leave_free(1, 66 * MIB)
        wait_for("a full drive", lambda: self.fill(8000) and self.drive()["state"] == "full")
        self.assertGreater(shutil.disk_usage(self.cluster.data_dir(1)).free, 48 * MIB)
        self.cluster.wait_for_status_text("a drive keeps 64.0 MiB free")

        self.leave_free(1, 12 * MIB)
        wait_for("empty objects are rejected", lambda: not self.stores(0))
        status = self.cluster.wait_for_status_text("deletes can fail too")
        self.assertNotIn("delete objects", status.lower())
        self.delete_every(10)
        self.s3.create_bucket(Bucket="administration")
        self.ledger.verify(self.s3, "on a full file system")


class FullVoter(SpaceTest):
    cluster_class = ClusterOnTmpfs

    def test_other_nodes_stop_storing_inline_objects(self):
        def stores_inline():
            before = self.drive()["live_bytes"]
            return self.stores(2 * KIB) and self.drive()["live_bytes"] == before

        wait_for("an inline upload", stores_inline)
        self.leave_free(3, 56 * MIB)
        wait_for("uploads stop", lambda: not self.stores(2 * KIB))
        self.leave_free(3, 30 * MIB)
        self.wait_for_problem("metadata_full", "n3")
        self.cluster.expect_status(failures_left=0)
        self.delete_every(2)
        (self.cluster.data_dir(3) / "other").unlink()
        wait_for("uploads resume", lambda: self.stores(2 * KIB))
        self.ledger.verify(self.cluster.boto3(3), "after the space was freed")


class SmallDrives(ClusterOnTmpfs):
    """The metadata and three drives of 100 MiB have separate file systems."""
    PLACES = ("drives/0", "drives/1", "drives/2")

    def _configure_next_node(self):
        super()._configure_next_node()
        for place in self.PLACES:
            disks.mount_tmpfs(self.data_dir(1) / place, "size=100m")


class SeparateMetadata(SpaceTest):
    cluster_class = SmallDrives
    cluster_options = {"nodes": 1, "drives": 3}

    def test_each_file_system_limits_inline_objects(self):
        capacity = self.cluster.wait_for_status(state="healthy")["capacity"]
        self.assertGreater(capacity["usable_free_bytes"], 0.9 * capacity["usable_bytes"])

        self.leave_free(1, 56 * MIB)
        self.wait_for_problem("metadata_near_full", "n1")
        self.assertTrue(self.stores(2 * KIB))
        self.cluster.wait_for_report(  # so small an object has no shard on one of the drives
            "drive ls --node n1", lambda found: any(each["live_bytes"] for each in found["drives"]))
        (self.cluster.data_dir(1) / "other").unlink()
        wait_for("the warning ends", lambda: not self.cluster.problems(code="metadata_near_full"))

        for place in SmallDrives.PLACES:
            self.leave_free(1, 60 * MIB, place)
        wait_for("uploads stop", lambda: not self.stores(2 * KIB))
        self.ledger.verify(self.s3, "on full drives")


if __name__ == "__main__":
    harness.main()
