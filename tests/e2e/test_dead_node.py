#!/usr/bin/env python3
"""A node that stays down is rebuilt on the other nodes, unless it is in maintenance mode."""

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from observe import node_of


def n4_is(rebuild_state):
    return lambda status: node_of(status, 4).get("rebuild_state") == rebuild_state


class DeadNode(JoinedClusterTest):
    cluster_options = {"nodes": 4, "rs": "2+1"}

    def cli(self, *words, **options):
        return self.cluster.run(*words, "--dir", self.cluster.dir, **options)

    def test_a_node_is_rebuilt_elsewhere_and_can_return(self):
        bucket, ledger = self.bucket("dead"), Ledger()
        for i in range(16):
            ledger.put(self.cluster.boto3(1), bucket, f"object/{i}", Pattern(i, 130 * KIB + i))
        self.assertEqual(self.cluster.report("cluster show")["rebuild_after_seconds"], 3600)
        for words in (("cluster", "set", "--rebuild-after", "soon"),
                      ("cluster", "set", "--drive-speed", "1"),
                      ("node", "maintenance", "n9", "on")):
            self.assertNotEqual(self.cli(*words, check=False).returncode, 0, words)
        settings = self.cluster.query("cluster", "set", "--drive-speed", "1GiB")
        self.assertEqual(settings["drive_bytes_per_second"], 1 << 30)
        status = self.cluster.wait_for_status(lambda status: "drive_rebuild_seconds" in status)
        self.assertGreater(status["drive_rebuild_seconds"], 0)

        self.cluster.wait_healthy()
        self.cluster.kill(4)
        status = self.cluster.wait_for_status(n4_is("waiting"), never={"readable": False})
        self.assertGreater(node_of(status, 4)["rebuild_in_seconds"], 3000)
        self.assertIn("will be rebuilt on other nodes in", " ".join(status["warnings"]))

        self.cli("node", "maintenance", "n4", "on")
        self.cli("cluster", "set", "--rebuild-after", "1s")
        status = self.cluster.wait_for_status(n4_is("maintenance"))
        self.assertTrue(node_of(status, 4)["maintenance"])
        self.assertIn("maintenance", self.cli("node", "ls").stdout)

        self.cli("node", "maintenance", "n4", "off")
        self.cluster.wait_for_status(n4_is("rebuilt"))
        self.cluster.wait_for_status(failures_left=1)
        self.cluster.kill(3)
        ledger.verify(self.cluster.boto3(1), "without two of four nodes")
        self.cluster.wait_for_status(state="degraded")

        self.cli("cluster", "set", "--rebuild-after", "never")
        self.cluster.start(3)
        self.cluster.start(4)
        self.cluster.wait_healthy()
        harness.wait_for("a rebalance has moved the shards back", lambda: any(
            job["state"] == "done" and job["items_done"] > 0
            for job in self.cluster.jobs()), 120)
        ledger.verify(self.cluster.boto3(4), "through the node that has returned")

    def test_a_stopped_node_that_was_drained_is_not_a_failure(self):
        self.cluster.wait_healthy()
        bucket, ledger = self.bucket("drained"), Ledger()
        for i in range(16):
            ledger.put(self.cluster.boto3(1), bucket, f"object/{i}", Pattern(i, 130 * KIB + i))
        self.cli("node", "drain", "n4")
        self.cluster.wait_for_jobs()
        self.cluster.kill(4)
        self.assertEqual(self.cluster.wait_healthy()["failures_left"], 1)
        self.cluster.kill(3)
        ledger.verify(self.cluster.boto3(1), "without the drained node and another one")
        self.cluster.wait_for_status(state="degraded")


if __name__ == "__main__":
    harness.main()
