#!/usr/bin/env python3
"""One node with one drive is a cluster (1+0): it serves, says that nothing may fail, and never calls a lost object absent."""
import shutil

import harness
from harness import KIB, MIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest

SENTENCE = "nothing may fail: 1+0 has no redundancy"


class OneDrive(JoinedClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0", "threads": 1}

    def test_1_it_serves_and_says_what_it_cannot(self):
        bucket, ledger = self.bucket("first"), Ledger()
        for index, size in enumerate([0, 1, 20 * KIB, 70 * KIB, 3 * MIB, 40 * MIB + 1]):
            ledger.put(self.s3, bucket, f"k{index}", Pattern(index, size))
        ledger.verify(self.s3, "of one drive")
        status = self.cluster.wait_healthy()
        self.assertEqual((status["rs"], status["failures_left"]), ("1+0", 0))
        self.assertIn(SENTENCE, status["warnings"])
        self.cluster.expect_log(SENTENCE, 1)
        self.cluster.kill(1)
        self.cluster.start(1)
        ledger.verify(self.s3, "after it was killed")
        log = self.cluster.expect_log(SENTENCE, count=2)
        self.assertEqual(log.count(SENTENCE), 2, "it is said at every start")

    def test_2_more_data_shards_without_parity_are_refused(self):
        elsewhere = self.cluster.base / "wide"
        done = self.cluster.run("demo", "--nodes", 2, "--rs", "2+0", "--dir", elsewhere, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("only add risk", done.stderr)
        self.assertFalse(elsewhere.exists())
        self.s3.create_bucket(Bucket="wide")
        done = self.cluster.run("bucket", "set", "wide", "--rs", "2+0", "--dir", self.cluster.dir, check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("only add risk", done.stderr)

    def test_3_an_object_that_is_lost_is_not_absent(self):
        from botocore.exceptions import ClientError
        bucket = self.bucket("lost")
        self.s3.put_object(Bucket=bucket, Key="large", Body=Pattern(1, 2 * MIB).bytes())
        self.s3.put_object(Bucket=bucket, Key="small", Body=b"with the metadata")
        self.cluster.kill(1)
        for drive in (self.cluster.dir / "n1" / "data" / "drives").iterdir():
            shutil.rmtree(drive)
        self.cluster.start(1)

        def answer():
            try:
                self.s3.get_object(Bucket=bucket, Key="large")["Body"].read()
            except ClientError as error:
                return error.response["ResponseMetadata"]["HTTPStatusCode"]
            return 200
        seen = set()
        harness.wait_for("the loss is known", lambda: seen.add(answer()) or 500 in seen, 120)
        self.assertLessEqual(seen, {500, 503})
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="small")["Body"].read(), b"with the metadata")
        self.assertEqual([entry["Key"] for entry in self.s3.list_objects_v2(Bucket=bucket)["Contents"]], ["large", "small"])

        self.cluster.wait_for_report("heal status", lambda heal: any(
            (entry.get("bucket"), entry.get("key")) == (bucket, "large") for entry in heal["damaged"]))
        self.assertEqual(answer(), 500)
        # It can be written again, and it can be deleted.
        self.s3.put_object(Bucket=bucket, Key="large", Body=b"new" * 100000)
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="large")["Body"].read(), b"new" * 100000)


if __name__ == "__main__":
    harness.main()
