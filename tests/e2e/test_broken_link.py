#!/usr/bin/env python3
"""One direction of the link between the leader and a follower is cut. New objects stay readable
through every node, and a 503 names its cause."""
import os
import unittest

from botocore.exceptions import ClientError

import harness
import hosts
import outcomes
from harness import KIB, Pattern

BUCKET = "links"


@unittest.skipUnless(os.geteuid() == 0, "only root makes network namespaces")
class BrokenLink(unittest.TestCase):
    bulk_transport = "quic"

    @classmethod
    def setUpClass(cls):
        with outcomes.setup("network namespaces"):
            cls.network = hosts.Network(3)
        cls.addClassCleanup(cls.network.close)

    def setUp(self):
        self.addCleanup(self.network.heal)
        self.cluster = hosts.Cluster(self.network)
        self.failed = True
        self.addCleanup(lambda: self.cluster.close(failed=self.failed))
        leader = harness.wait_for("a leader", lambda: self.cluster.wait_healthy()["leader"], 60)
        self.leader = int(leader[1:])
        self.cluster.use_bulk_transport(self.bulk_transport)
        self.cluster.boto3(1).create_bucket(Bucket=BUCKET)

    def client(self, node):
        return self.cluster.boto3(node, config={"retries": {"max_attempts": 0}})

    def test_new_objects_are_readable_through_every_node(self):
        follower = self.leader % 3 + 1
        third = follower % 3 + 1
        # Three connections to each node, so that each serving event loop reads.
        readers = [(node, self.client(node)) for node in (self.leader, follower, third) * 3]
        self.network.drop(self.leader, follower)
        self.cluster.wait_for_status(lambda status: "cannot reach node" in str(status["reasons"]),
                                     partial=True, seconds=60)
        for number, writer in enumerate((self.leader, follower) * 3):
            ledger = harness.Ledger()
            ledger.put(self.cluster.boto3(writer), BUCKET, f"k{number}", Pattern(number, 300 * KIB))
            for node, reader in readers:
                ledger.verify(reader, f"through n{node}, written through n{writer}")
        self.failed = False

    def test_an_outage_is_not_reported_as_overload(self):
        self.cluster.kill(2)
        self.cluster.kill(3)
        with self.assertRaises(ClientError) as caught:
            self.client(1).get_object(Bucket=BUCKET, Key="any")
        error = caught.exception.response["Error"]
        self.assertEqual(error["Code"], "ServiceUnavailable", error)
        self.assertRegex(error["Message"], r"now \(.+\)")
        self.failed = False


if __name__ == "__main__":
    harness.main()
