#!/usr/bin/env python3
"""After a power cut, the probe of the Helm chart leaves the Service an endpoint."""

import harness
from harness import KIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest


class FallbackProbe(JoinedClusterTest):
    def test_the_first_node_serves_until_another_one_is_ready(self) -> None:
        cluster, ledger = self.cluster, Ledger()
        cluster.wait_healthy()
        self.s3.create_bucket(Bucket="data")
        ledger.put(self.s3, "data", "key", Pattern("key", 300 * KIB))
        cluster.run("heal", "pause", "--dir", cluster.dir)
        for number in (1, 2, 3):
            cluster.kill(number)
        for path in harness.find_files(cluster.dir / "n1", "*.shard"):
            path.unlink()
        cluster.start_all()

        # The other nodes count as catching up until they are probed.
        cluster.wait_for_probe(1, "ready?fallback")
        self.assertEqual(cluster.probe(1, "ready"), 503)
        self.assertEqual(ledger.verify(cluster.boto3(1)), 1)
        cluster.wait_for_probe(2, "ready")
        harness.wait_for("node 1 steps back", lambda: cluster.probe(1, "ready?fallback") == 503, 60)
        cluster.run("heal", "resume", "--dir", cluster.dir)
        cluster.wait_for_probe(1, "ready")


if __name__ == "__main__":
    harness.main()
