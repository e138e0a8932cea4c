#!/usr/bin/env python3
"""A node keeps its data directory but gets empty drives. The earlier drives return later."""
import shutil

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from observe import only_a_drive_may_fail

BUCKET = "kept"


class Exchanges:
    def setUp(self):
        self.ledger = Ledger()
        self.s3.create_bucket(Bucket=BUCKET)
        self.write("before")

    def write(self, prefix):
        for index in range(4):
            key = f"{prefix}-{index}"
            self.ledger.put(self.cluster.boto3(), BUCKET, key, Pattern(key, 300 * KIB))

    def drives(self, node):
        return sorted((self.cluster.dir / f"n{node}/data/drives").iterdir())

    def take_out(self, node):
        """Leaves empty directories, and returns the new paths of the drives."""
        shelf = self.cluster.base / f"shelf{node}"
        shelf.mkdir(exist_ok=True)
        for drive in self.drives(node):
            drive.rename(shelf / drive.name)
            drive.mkdir()
        return sorted(shelf.iterdir())

    def add_as_advised(self, earlier):
        self.cluster.wait_for_status_text("run `predastore drive add PATH`")
        for node, drives in earlier.items():
            for drive in drives:
                self.cluster.query("drive", "add", drive, "--node", f"n{node}")

    def expect_all_data(self, nodes):
        self.cluster.wait_healthy()
        self.ledger.verify(self.cluster.boto3(), "with both sets of drives")
        for node in nodes:
            self.cluster.kill(node)
            self.cluster.start(node)
            self.cluster.wait_healthy()
        self.ledger.verify(self.cluster.boto3(), "after a restart")


class SingleNode(Exchanges, harness.ClusterTest):
    cluster_options = {"nodes": 1, "drives": 3}

    def test_the_node_starts_only_with_its_drives_or_after_a_recovery(self):
        self.cluster.wait_for_status(only_a_drive_may_fail)
        self.cluster.kill(1)
        earlier = self.take_out(1)
        refused = self.cluster.demo("start", 1, check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("may be outdated", refused.stderr)
        for drive, empty in zip(earlier, self.drives(1), strict=True):
            drive.rename(empty)  # fails unless the directory is still empty
        self.cluster.start(1)
        self.cluster.wait_healthy()
        self.ledger.verify(self.cluster.boto3(), "with the drives back")

        self.cluster.kill(1)
        earlier = self.take_out(1)
        self.cluster.run("recover", "--config", self.cluster.config(1), "--yes")
        self.cluster.start(1)
        self.cluster.wait_for_status_text("earlier drives")
        self.write("afterwards")
        self.cluster.query("heal", "pause")  # Stands for the long retry of many chunks.
        self.add_as_advised({1: earlier})
        self.cluster.wait_for_status_text("Keep the affected objects until repair has read them")
        self.cluster.expect_status(readable=False)
        self.cluster.query("heal", "resume")
        self.expect_all_data([1])


class ThreeNodes(Exchanges, JoinedClusterTest):
    def test_the_earlier_drives_of_two_nodes_are_added_beside_the_new_ones(self):
        self.cluster.wait_healthy()
        for node in (2, 3):
            self.cluster.kill(node)
        earlier = {node: self.take_out(node) for node in (2, 3)}
        for node in earlier:
            self.cluster.start(node)
        self.cluster.wait_for_status_text("earlier drives")
        self.write("afterwards")
        harness.wait_for(
            "`heal status` points to the earlier drives",
            lambda: "If an earlier drive still exists"
            in self.cluster.run_admin("heal", "status").stdout,
        )
        data = self.cluster.base / "old-data"
        shutil.copytree(earlier[2][0], data / "drives/0")
        for path, advice in (data, f"the drive {data}/drives/0"), (earlier[3][0], "to node n3"):
            self.assertIn(advice, self.cluster.run_admin("drive", "add", path, "--node=n2").stderr)
        self.add_as_advised(earlier)
        self.expect_all_data(earlier)


if __name__ == "__main__":
    harness.main()
