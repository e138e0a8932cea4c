#!/usr/bin/env python3
"""The founder of a cluster boots once without its data disk and creates a new metadata replica.
When the disk returns with the original replica, the node regains its vote."""
import shutil

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest


class ReturningDisk(JoinedClusterTest):
    def founder_replicas(self):
        return {member["replica"] for member in self.cluster.query("meta", "ls")["members"]
                if member["name"] == "n1"}

    def boot_without_disk_until(self, bucket, condition):
        cluster, ledger = self.cluster, Ledger()
        data, unmounted = cluster.dir / "n1" / "data", cluster.base / "unmounted"
        ledger.put(self.s3, bucket, "before", Pattern(1, 140 * KIB))
        cluster.kill(1)
        data.rename(unmounted)
        cluster.start(1)
        cluster.wait_for_status(readable=True, partial=True)  # Must not wait for n1 to rejoin.
        harness.wait_for("the new replica joins", condition, 120)
        cluster.kill(1)
        shutil.rmtree(data)
        unmounted.rename(data)
        cluster.start(1)
        self.assertEqual(cluster.wait_healthy()["failures_left"], 1)
        cluster.kill(2)
        ledger.verify(cluster.boto3(3, config={"retries": {"max_attempts": 8}}), "without n2")
        cluster.start(2)
        cluster.wait_healthy()

    def test_the_disk_returns_while_its_replica_is_being_replaced(self):
        original = self.founder_replicas()
        self.boot_without_disk_until(self.bucket("during"),
                                     lambda: self.founder_replicas() != original)

    def test_the_disk_returns_after_its_replica_was_replaced(self):
        original = self.founder_replicas()
        self.boot_without_disk_until(self.bucket("after"),
                                     lambda: self.founder_replicas().isdisjoint(original))


if __name__ == "__main__":
    harness.main()
