#!/usr/bin/env python3
"""Writes and jobs keep a spare shard while one of three nodes is down or full."""
import shutil

import botocore.exceptions

import harness
from harness import KIB, MIB, Ledger, Pattern, wait_for
from joined_cluster import JoinedClusterTest

RETRIES = {"retries": {"max_attempts": 8, "mode": "standard"}}


class Redundancy(JoinedClusterTest):
    cluster_options = {"threads": 1}

    def setUp(self):
        self.cluster.start_all()
        self.cluster.wait_for_status(state="healthy", conversion_pending=0)
        self.ledger = Ledger()
        self.client = self.cluster.boto3(1, config=RETRIES)

    def cli(self, *words, **options):
        return self.cluster.run(*words, "--dir", self.cluster.dir, **options)

    def stop_n3(self):
        self.cluster.kill(3)
        self.cluster.wait_for_status(nodes_up=2)

    def put_objects(self, bucket, prefix):
        for index in range(4):
            self.ledger.put(self.client, bucket, f"{prefix}/{index}",
                            Pattern((prefix, index), 200 * KIB + index))

    def set_policy(self, policy):
        self.cli("cluster", "set", "--degraded-writes", policy)
        self.assertEqual(self.cluster.query("cluster", "show")["degraded_writes"], policy)

    def refusal(self, bucket):
        """The status of an upload that fails, or None."""
        try:
            self.ledger.put(self.s3, bucket, "probe", Pattern("probe", 2 * MIB))
        except botocore.exceptions.ClientError as error:
            return error.response["ResponseMetadata"]["HTTPStatusCode"]
        return None

    def test_writes_and_a_migration_during_an_outage_survive_a_disk_failure(self):
        bucket = self.bucket("outage")
        self.put_objects(bucket, "before")
        # The gateway may still have avoided a node that just started.
        self.cluster.wait_for_status(state="healthy", conversion_pending=0)
        self.stop_n3()
        self.put_objects(bucket, "during")
        status = self.cluster.wait_for_status(conversion_pending=4)
        self.assertEqual(status["repair_pending"], 0)
        self.assertIn("conversion_pending", [problem["code"] for problem in status["problems"]])

        self.cli("bucket", "set", bucket, "--rs", "1+2")
        self.cli("rs", "migrate", bucket)

        def reason():
            return next((job["detail"] for job in self.cluster.jobs()
                         if job["argument"] == bucket and "node n3" in job["detail"]), None)
        self.assertRegex(wait_for("the migration names n3", reason, 120), "^waiting: ")
        self.cluster.wait_for_warning("(rs-migrate) is waiting")
        self.assertIn("already doing this", self.cli("rs", "migrate", bucket, check=False).stderr)

        self.cluster.kill(2)
        shutil.rmtree(self.cluster.dir / "n2" / "data")
        self.cluster.start_all()
        self.ledger.verify(self.client, "after the loss of the disk of n2")
        self.cluster.wait_for_status(state="healthy", conversion_pending=0)
        self.cluster.wait_for_jobs("rs-migrate")
        self.ledger.verify(self.cluster.boto3(3, config=RETRIES), "after the conversion")

    def test_the_operator_selects_what_a_write_does_during_an_outage(self):
        bucket = self.bucket("policy")
        self.assertEqual(self.cluster.query("cluster", "show")["degraded_writes"], "protect")
        refused = self.cli("cluster", "set", "--degraded-writes", "never", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("protect", refused.stderr)
        self.addCleanup(self.set_policy, "protect")
        self.set_policy("reject")
        self.stop_n3()
        wait_for("uploads get 503", lambda: self.refusal(bucket) == 503, 60)
        self.set_policy("allow")
        wait_for("uploads succeed", lambda: self.refusal(bucket) is None, 60)
        self.cluster.wait_for_status(lambda status: status["repair_pending"] > 0)

    def test_a_full_node_causes_507_and_is_reported(self):
        bucket = self.bucket("full")
        self.put_objects(bucket, "before")
        config = self.cluster.config(3)
        text = config.read_text()

        def restart_with(content):
            self.cluster.kill(3)
            config.write_text(content)
            self.cluster.start_all()
        self.addCleanup(restart_with, text)
        # A drive keeps 64 MiB free.
        restart_with(text.replace("[storage]\n", '[storage]\ndrive_capacity_bytes = "64MiB"\n'))
        wait_for("uploads get 507", lambda: self.refusal(bucket) == 507, 60)
        status = self.cluster.wait_for_status(lambda status: [
            drive["state"] for drive in status["nodes"][2]["drives"]] == ["full"])
        self.assertEqual(status["repair_pending"], 0)
        self.ledger.verify(self.client, "while n3 is full")


if __name__ == "__main__":
    harness.main()
