#!/usr/bin/env python3
"""Lifecycle rules expire and transition versions, and free their space."""
import time

import harness
from harness import KIB, Pattern, wait_for
from lifecycle_cluster import TIMEOUT, LifecycleTest, rule

TAG = {"Key": "kind", "Value": "temporary"}


class Lifecycle(LifecycleTest):
    def test_an_old_null_version_expires_by_the_age_of_its_successor(self):
        bucket = self.bucket("noncurrent-age")
        self.put(bucket)
        self.enable_versioning(bucket)
        self.set_rules(bucket, rule(NoncurrentVersionExpiration={"NoncurrentDays": 2}))
        old = time.time() + 2
        wait_for("the object is two days old", lambda: time.time() > old, TIMEOUT)
        overwritten = time.time()
        current = self.put(bucket)
        wait_for("the null version expires", lambda: self.versions(bucket) == [current], TIMEOUT)
        self.assertGreater(time.time(), overwritten + 1.9)

    def test_a_tag_filter_keeps_the_newest_noncurrent_versions(self):
        bucket = self.bucket("newer-versions")
        self.enable_versioning(bucket)
        retention = {"NoncurrentDays": 1, "NewerNoncurrentVersions": 2}
        self.set_rules(bucket, rule(Filter={"Tag": TAG}, NoncurrentVersionExpiration=retention))
        untagged = self.put(bucket)
        ids = [self.put(bucket, Tagging="kind=temporary") for _ in range(5)]
        kept = [*ids[:1:-1], untagged]
        wait_for("two versions expire", lambda: self.versions(bucket) == kept, TIMEOUT)
        plan = self.cluster.query("lifecycle", "dry-run", bucket, "--days", 1000)
        self.assertEqual(plan["actions"], [])
        self.s3.put_object_tagging(Bucket=bucket, Key="k", VersionId=untagged,
                                   Tagging={"TagSet": [TAG]})
        wait_for("the newly tagged version expires",
                 lambda: self.versions(bucket) == kept[:-1], TIMEOUT)

    def test_expired_objects_and_uploads_free_their_space(self):
        bucket = self.bucket("space")
        self.enable_versioning(bucket)
        before = self.live_bytes()
        data = Pattern(1, 600 * KIB).bytes()
        self.s3.put_object(Bucket=bucket, Key="logs/a", Body=data)
        upload = self.s3.create_multipart_upload(Bucket=bucket, Key="logs/b")["UploadId"]
        self.s3.upload_part(Bucket=bucket, Key="logs/b", UploadId=upload, PartNumber=1, Body=data)
        kept = self.put(bucket, "kept")
        wait_for("the drives report the data", lambda: self.live_bytes() > 2 * len(data), TIMEOUT)
        self.set_rules(bucket, rule("logs/", Expiration={"Days": 1},
                                    NoncurrentVersionExpiration={"NoncurrentDays": 1},
                                    AbortIncompleteMultipartUpload={"DaysAfterInitiation": 1}))
        wait_for("the object and its marker expire",
                 lambda: self.versions(bucket) == [kept], TIMEOUT)
        self.assertNotIn("Uploads", self.s3.list_multipart_uploads(Bucket=bucket))
        wait_for("the shards are deleted", lambda: self.live_bytes() <= before, TIMEOUT)

    def test_transitions_rewrite_versions_as_their_class_specifies(self):
        bucket = self.bucket("transitions")
        self.cluster.query("class", "set", "STANDARD_IA", "--rs", "2+1", "--compression", "zstd")
        self.enable_versioning(bucket)
        data = b"compressible " * 50_000
        for _ in range(2):
            self.s3.put_object(Bucket=bucket, Key="large", Body=data)
        self.put(bucket, "small")
        before = self.s3.list_object_versions(Bucket=bucket)["Versions"]
        wait_for("the drives report the data", lambda: self.live_bytes() > 3 * len(data), TIMEOUT)
        target = {"StorageClass": "STANDARD_IA"}
        self.set_rules(bucket, rule(Transitions=[{"Days": 1, **target}],
                                    NoncurrentVersionTransitions=[{"NoncurrentDays": 1, **target}]))
        expected = [{**before[0], **target}, {**before[1], **target}, before[2]]
        wait_for("the large versions move", lambda: self.s3.list_object_versions(
            Bucket=bucket)["Versions"] == expected, TIMEOUT)
        wait_for("the uncompressed shards are deleted",
                 lambda: self.live_bytes() < len(data), TIMEOUT)
        for version in before[:2]:
            read = self.s3.get_object(Bucket=bucket, Key="large", VersionId=version["VersionId"])
            self.assertEqual(read["Body"].read(), data)

    def test_a_deleted_bucket_with_pending_work_blocks_no_other(self):
        deleted, other = self.bucket("deleted"), self.bucket("other")
        self.cluster.query("lifecycle", "pause")
        self.addCleanup(self.cluster.query, "lifecycle", "enable")
        for bucket in (deleted, other):
            self.set_rules(bucket, rule(Expiration={"Days": 1}))
            self.put(bucket)
        status = self.cluster.wait_for_status(lambda status: "lifecycle" in status)
        self.assertIn("lifecycle is paused", " ".join(status["warnings"]))
        plan = self.cluster.run("lifecycle", "dry-run", other, "--days", 2, "--dir",
                                self.cluster.dir).stdout
        self.assertRegex(plan, r"expire .* null +rule +k\n1 action on")
        self.s3.delete_object(Bucket=deleted, Key="k")
        self.s3.delete_bucket(Bucket=deleted)
        self.put(self.bucket(deleted))
        self.cluster.query("lifecycle", "enable")
        wait_for("the other bucket's object expires", lambda: not self.keys(other), TIMEOUT)
        self.assertEqual(self.keys(deleted), ["k"])


if __name__ == "__main__":
    harness.main()
