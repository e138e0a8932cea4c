#!/usr/bin/env python3
"""One of three real nodes is gone for good: a new machine takes its place under a new id, all data has all its shards again, and
then any one node may go down. Before that, a change of the ring is staged and taken back."""
import unittest

import harness
from harness import KIB, MIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from observe import node_of
from test_rs_migrate import Load


class Replace(JoinedClusterTest):
    cluster_options = {"nodes": 3, "rs": "2+1"}

    def assert_whole(self, nodes):
        """Every shard is where the ring wants it, and none is missing."""
        self.cluster.wait_for_status(lambda _: all(job["state"] == "done" for job in self.cluster.jobs()),
                                     conversion_pending=0, seconds=240)
        self.cluster.wait_for_report("heal status", chunks_left=0, seconds=240)
        preview = self.cluster.report("ring show")["preview"]
        self.assertEqual(preview["shards_moving"], 0, preview)
        self.assertEqual(set(preview["shards"]), set(nodes))
        held = {name: counts["before"] for name, counts in preview["shards"].items()}
        self.assertEqual(len(set(held.values())), 1, held)  # with three nodes each has a shard of every chunk
        return held

    def test_a_node_that_is_gone_is_replaced_by_a_new_machine(self):
        bucket, ledger = self.bucket("replaced"), Ledger()
        for i in range(60):
            ledger.put(self.s3, bucket, f"object/{i:03}", Pattern(i, [70 * KIB, 150 * KIB, 400 * KIB + i][i % 3]))
        ledger.put(self.s3, bucket, "large", Pattern(900, 33 * MIB + 1))
        ledger.put(self.s3, bucket, "encrypted", Pattern(901, 70 * KIB), ServerSideEncryption="AES256")
        load = Load(self.cluster, bucket, [1, 2])
        try:
            self.cluster.kill(3)
            self.cluster.join_node()
            ids = {node["name"]: node["id"] for node in self.cluster.report("node ls")["nodes"]}
            self.assertEqual(len(set(ids.values())), 4)
            self.cluster.wait_for_report("node ls", lambda listing: not node_of(listing, 3)["up"])
            done = self.cluster.run("node", "replace", "n3", "--with", "n4", "--dead", "--dir", self.cluster.dir)
            self.assertIn("was removed", done.stdout)
            self.cluster.watch_job("rebalance")
        finally:
            load.stop()
        self.assertEqual(load.errors, [])
        held = self.assert_whole(["n1", "n2", "n4"])
        harness.log(f"shards per node {held}")
        # The old machine does not come back, whatever it thinks of itself.
        states = {node["name"]: node["state"] for node in self.cluster.report("node ls")["nodes"]}
        self.assertEqual(states["n3"], "departed")
        # It takes the place of a voter too, by itself.
        harness.wait_for("the new node votes", lambda: {
            member["name"] for member in self.cluster.report("meta ls")["members"] if member["votes"]} == {"n1", "n2", "n4"}, 120)
        self.cluster.kill(4)
        ledger.verify(self.cluster.boto3(1), "with the new node down")
        self.cluster.start(4)
        for number in (1, 2, 4):
            ledger.verify(self.cluster.boto3(number), f"through node {number}")
        load.ledger.verify(self.cluster.boto3(2), "of the load")

    def test_a_staged_ring_is_taken_back(self):
        self.bucket("staged")
        self.cluster.join_node()
        before = self.cluster.report("ring show")
        staged = self.cluster.query("ring", "assign", "n4", "--weight", 200, "--zone", "east")
        self.assertEqual(staged["staged"]["version"], before["current"]["epoch"] + 1)
        slot = [slot for slot in staged["staged"]["slots"] if slot["name"] == "n4"][0]
        self.assertEqual((slot["weight"], slot["zone"]), (200, "east"))
        # Only what is named changes, and what was looked at is applied, or nothing.
        heavier = self.cluster.query("ring", "assign", "n4", "--weight", 300)["staged"]
        self.assertEqual([(slot["weight"], slot["zone"]) for slot in heavier["slots"] if slot["name"] == "n4"], [(300, "east")])
        unseen = self.cluster.run("ring", "apply", "--sum", staged["staged"]["sum"], "--dir", self.cluster.dir, check=False)
        self.assertNotEqual(unseen.returncode, 0)
        self.assertIn(heavier["sum"], unseen.stderr)
        plan = self.cluster.query("ring", "apply", "--sum", heavier["sum"], "--dry-run")
        self.assertEqual((plan["refused"], plan["objections"]), (False, []))
        reverted = self.cluster.query("ring", "revert")
        self.assertNotIn("staged", reverted)
        refused = self.cluster.run("ring", "apply", "--version", staged["staged"]["version"], "--dir", self.cluster.dir, check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("no ring change", refused.stderr)
        self.assertEqual(self.cluster.report("ring show")["current"], before["current"])


if __name__ == "__main__":
    harness.main()
