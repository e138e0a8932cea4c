#!/usr/bin/env python3
"""Clusters with fewer nodes than a chunk has shards survive the loss of any one drive. Each drive in turn fails, hangs or is gone;
writes go on, everything reads back, and an empty drive in its place gets the shards again.

With PREDASTORE_SOAK every drive has every trouble.
"""
import itertools
import re
import shutil
import unittest

import harness
from harness import KIB, MIB, Ledger, Pattern
from test_failing_drives import IS_SOAK, DrivesThatObey

BUCKET = "small"
SIZES = [20 * KIB, 300 * KIB, 3 * MIB]


class SmallCluster(DrivesThatObey):
    def drives(self, status):
        """The state of each drive, by node and place."""
        return {(int(node["name"][1:]), drive["place"]): drive["state"]
                for node in status["nodes"] for drive in node.get("drives", [])}

    def directory(self, node, place):
        return self.cluster.dir / f"n{node}/data" / place

    def write(self, what, count=6):
        for index in range(count):
            client = self.cluster.boto3(index % self.cluster.nodes + 1)
            key = f"{what}-{index}"
            self.ledger.put(client, BUCKET, key, Pattern(key, SIZES[index % len(SIZES)]))

    def verify(self, where):
        for number in range(1, self.cluster.nodes + 1):
            self.ledger.verify(self.cluster.boto3(number), where)

    def take_away(self, kind, node, place):
        path = self.directory(node, place)
        if kind == "gone":
            self.cluster.kill(node)
            shutil.rmtree(path)
            path.write_text("no directory")  # or the node would make it anew
            self.cluster.start(node)
            # Until its peer has reconnected, all drives of the node are missing, not just one.
            self.cluster.expect_status(nodes_up=self.cluster.nodes)
        else:
            self.order(f"{kind} {path}/")

    def replace(self, node, place):
        self.order()
        self.cluster.kill(node)
        path = self.directory(node, place)
        path.unlink() if path.is_file() else shutil.rmtree(path)
        self.cluster.start(node)

    def check_loss(self, kind, node, place):
        what = f"{kind} of n{node} {place}"
        harness.log(what)
        self.take_away(kind, node, place)
        self.write(what.replace(" ", "-").replace("/", "-"))
        self.verify(f"after {what}")

        status = self.cluster.wait_for_status(lambda status: self.drives(status).get((node, place)) == "failed",
                                              nodes_up=self.cluster.nodes)
        self.assertTrue(status["readable"], status)
        self.assertEqual(status["drive_failures_left"], 0, status)
        self.replace(node, place)
        status = self.cluster.wait_healthy()
        self.assertEqual(status["drive_failures_left"], 1, status)
        self.verify(f"with a new drive after {what}")
        self.cluster.wait_for_jobs("rebalance")

    def check_all(self):
        self.s3.create_bucket(Bucket=BUCKET)
        self.ledger = Ledger()
        self.write("before", 9)
        status = self.cluster.wait_healthy()
        self.assertEqual((status["failures_left"], status["drive_failures_left"]), (0, 1))
        self.cluster.wait_for_status(lambda status: re.match(self.may_fail, harness.may_fail_on_separate_disks(status)))
        drives, kinds = sorted(self.drives(status)), ("eio", "hang", "gone")
        for (node, place), kind in itertools.product(drives, kinds) if IS_SOAK else zip(drives, itertools.cycle(kinds)):
            self.check_loss(kind, node, place)


class OneNode(SmallCluster):
    may_fail = "^any 1 drive; no node$"
    cluster_options = {"nodes": 1, "drives": 3}

    def test_any_drive_may_be_lost(self):
        self.check_all()


class TwoNodes(SmallCluster):
    may_fail = "^any 1 drive but .* metadata.*; no node$"
    cluster_options = {"nodes": 2, "drives": 2}

    def test_any_drive_may_be_lost(self):
        self.check_all()


if __name__ == "__main__":
    harness.main()
