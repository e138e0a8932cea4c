#!/usr/bin/env python3
"""A node that stays down is rebuilt on the other nodes, unless it is in maintenance mode."""
import json

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest


class DeadNode(JoinedClusterTest):
    cluster_options = {"nodes": 4, "rs": "2+1"}

    def cli(self, *words, **options):
        return self.cluster.run(*words, "--dir", self.cluster.dir, **options)

    def json_of(self, *words):
        return json.loads(self.cli(*words, "--output", "json", check=False).stdout)

    def status_with(self, state):
        def look():
            status = self.json_of("status")
            node = next((node for node in status["nodes"] if node["name"] == "n4"), {})
            return (status, node) if node.get("rebuild_state") == state else None
        return harness.wait_for(f"the rebuild state of n4 is {state}", look, 120)

    def test_a_node_is_rebuilt_elsewhere_and_can_return(self):
        bucket, ledger = self.bucket("dead"), Ledger()
        for i in range(16):
            ledger.put(self.cluster.boto3(1), bucket, f"object/{i}", Pattern(i, 130 * KIB + i))
        self.assertEqual(self.json_of("cluster", "show")["rebuild_after_seconds"], 3600)
        for words in (("cluster", "set", "--rebuild-after", "soon"),
                      ("cluster", "set", "--drive-speed", "1"),
                      ("node", "maintenance", "n9", "on")):
            self.assertNotEqual(self.cli(*words, check=False).returncode, 0, words)
        settings = self.json_of("cluster", "set", "--drive-speed", "1GiB")
        self.assertEqual(settings["drive_bytes_per_second"], 1 << 30)
        self.assertGreater(self.json_of("status")["drive_rebuild_seconds"], 0)

        self.cluster.wait_healthy()
        self.cluster.kill(4)
        status, node = self.status_with("waiting")
        self.assertGreater(node["rebuild_in_seconds"], 3000)
        self.assertIn("will be rebuilt on other nodes in", " ".join(status["warnings"]))

        self.cli("node", "maintenance", "n4", "on")
        self.cli("cluster", "set", "--rebuild-after", "1s")
        self.assertTrue(self.status_with("maintenance")[1]["maintenance"])
        self.assertIn("maintenance", self.cli("node", "ls").stdout)

        self.cli("node", "maintenance", "n4", "off")
        self.status_with("rebuilt")
        harness.wait_for("another node may fail",
                         lambda: self.json_of("status").get("failures_left") == 1, 120)
        self.cluster.kill(3)
        ledger.verify(self.cluster.boto3(1), "without two of four nodes")
        harness.wait_for("status reports that all data is readable",
                         lambda: self.json_of("status")["state"] == "degraded", 120)

        self.cli("cluster", "set", "--rebuild-after", "never")
        self.cluster.start(3)
        self.cluster.start(4)
        self.cluster.wait_healthy()
        harness.wait_for("a rebalance has moved the shards back", lambda: any(
            job["state"] == "done" and job["items_done"] > 0
            for job in self.json_of("job", "ls")["jobs"]), 120)
        ledger.verify(self.cluster.boto3(4), "through the node that has returned")

    def test_a_stopped_node_that_was_drained_is_not_a_failure(self):
        self.cluster.wait_healthy()
        bucket, ledger = self.bucket("drained"), Ledger()
        for i in range(16):
            ledger.put(self.cluster.boto3(1), bucket, f"object/{i}", Pattern(i, 130 * KIB + i))
        self.cli("node", "drain", "n4")
        harness.wait_for("the drain is done", lambda: all(
            job["state"] == "done" for job in self.json_of("job", "ls")["jobs"]), 120)
        self.cluster.kill(4)
        self.assertEqual(self.cluster.wait_healthy()["failures_left"], 1)
        self.cluster.kill(3)
        ledger.verify(self.cluster.boto3(1), "without the drained node and another one")
        harness.wait_for("status reports that all data is readable",
                         lambda: self.json_of("status")["state"] == "degraded", 120)


if __name__ == "__main__":
    harness.main()
