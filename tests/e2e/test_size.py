"""Routine events must cost what has changed, and not what is stored.

Each event runs in a small and in a large cluster. A scan of the objects, layouts or shards adds at
least one row for each object, which is far more than the background tasks read meanwhile.
"""

import collections
import os

import harness
from large_cluster import BUCKET, NODES, LargeCluster

os.environ["PREDASTORE_THREADS"] = "1"

SMALL, LARGE = 1000, 100_000
EXTRA_ROWS_MAX = LARGE // 2
KINDS = ("metadata", "drive_index")


class RowsRead(harness.ClusterTest):
    cluster_class = LargeCluster
    cluster_options = {"drives": 1}

    def rows(self):
        """By process, so that a restarted node counts from zero."""
        cluster = self.cluster
        return collections.Counter({
            (cluster.pid(number), kind): cluster.metric(number, "rows_read_total", kind)
            for number in NODES for kind in KINDS
        })

    def requests(self):
        cluster, s3 = self.cluster, self.cluster.s3
        body = s3.get_object(Bucket=BUCKET, Key=f"{self.prefix}0000000500")["Body"].read()
        self.assertEqual(body, bytes(16))
        cluster.put(self.prefix, range(3))
        cluster.delete(self.prefix, range(10, 20))
        s3.list_objects_v2(Bucket=BUCKET, Delimiter="/")
        s3.list_object_versions(Bucket=BUCKET, MaxKeys=10)
        cluster.report("heal status")
        cluster.report("bucket ls")

    def restart_of_the_leader(self):
        leader = self.cluster.leader()
        self.cluster.stop_node(leader)
        self.cluster.start(leader)

    def return_of_a_killed_voter(self):
        voter = self.cluster.follower()
        self.cluster.put(self.prefix, range(3))
        self.cluster.kill(voter)
        self.cluster.delete(self.prefix, range(20, 30))
        self.cluster.start(voter)

    def kill_of_all_nodes(self):
        self.cluster.put(self.prefix, range(3))
        self.cluster.kill_all()
        self.cluster.start_all()

    def count_rows(self, event):
        before = self.rows()
        event()
        self.cluster.settle()
        rows = max((self.rows() - before).values())
        harness.log(f"{event.__name__} with {self.prefix}: {rows:.0f} rows")
        return rows

    def measure(self, prefix, objects):
        self.prefix = prefix
        self.cluster.multiply(prefix, objects)
        self.cluster.start_all()
        self.cluster.settle()
        events = (self.requests, self.restart_of_the_leader, self.return_of_a_killed_voter,
                  self.kill_of_all_nodes)
        return {event.__name__: self.count_rows(event) for event in events}

    def test_no_routine_event_reads_more_rows_in_a_larger_cluster(self):
        self.cluster.upload_seeds(10)
        small, large = self.measure("few/", SMALL), self.measure("many/", LARGE)
        for event, rows in large.items():
            self.assertLess(rows - small[event], EXTRA_ROWS_MAX, event)
        self.cluster.expect_not_logged("fetching a metadata snapshot")
        # The counter detects a real scan.
        self.assertGreater(self.count_rows(self.cluster.reconcile), LARGE)


if __name__ == "__main__":
    harness.main()
