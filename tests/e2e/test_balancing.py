#!/usr/bin/env python3
"""A full cluster grows by two larger nodes, with the commands of the runbook."""
import itertools

import botocore.exceptions

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedCluster, JoinedClusterTest
from observe import wait_for


class UnequalCluster(JoinedCluster):
    """A drive keeps 64 MiB free, so three nodes hold 16 MiB each, and further nodes 64 MiB."""

    def _configure_next_node(self):
        self._storage = f'drive_capacity_bytes = "{80 if self.nodes < 3 else 128}MiB"\n'
        super()._configure_next_node()


class Balancing(JoinedClusterTest):
    cluster_class = UnequalCluster
    cluster_options = {"threads": 1, "settings": "[epochs]\nwrite_epoch_seconds = 1"}

    def test_a_full_cluster_grows_without_force(self):
        bucket, ledger, numbers = self.bucket(), Ledger(), itertools.count()

        def put():
            number = next(numbers)
            try:
                ledger.put(self.s3, bucket, str(number), Pattern(number, 256 * KIB))
            except botocore.exceptions.ClientError as error:
                self.assertIn(error.response["ResponseMetadata"]["HTTPStatusCode"], (503, 507))
                return False
            return True

        stored = sum(iter(put, False))
        self.cluster.assign(self.cluster.join_node(), self.cluster.join_node())
        self.cluster.wait_for_jobs()
        possible = 2 * 3 * 16 * 4
        for _ in range(stored, round(0.93 * possible)):
            wait_for("a write is accepted", put)
        ledger.verify(self.s3)

        def stage(*options):
            return self.cluster.query("ring", "assign", "n1", *options)["staged"]["slots"]

        self.assertTrue(stage("--weight", 100)[0]["pinned"])
        current = self.cluster.report("ring show")["current"]
        self.assertEqual(stage("--auto-weight"), current["slots"])
        self.assertTrue(self.cluster.report("cluster show")["balancing"])
        self.cluster.run("cluster", "set", "--balancing", "off", "--dir", self.cluster.dir)
        rejected = self.cluster.run_admin("ring", "assign", "n1", "--auto-weight")
        self.assertIn("balancing is off", rejected.stderr)


if __name__ == "__main__":
    harness.main()
