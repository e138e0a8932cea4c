#!/usr/bin/env python3
"""Versioning on a joined cluster: cases that failed in other stores, quotas, space and rclone."""
import datetime
import json
import shutil
import subprocess
import unittest

import boto3

import harness
from harness import KIB, MIB, Pattern
from iam_clients import outcome
from versioned_cluster import VersionedBucketTest


class Versioning(VersionedBucketTest):
    cluster_options = {"settings": "[epochs]\nwrite_epoch_seconds = 5\ncommit = 40\n"}

    def test_a_prefix_of_deleted_keys_is_listed_only_with_versions(self):
        self.put(key="backups/a/x")
        self.s3.delete_object(Bucket=self.name, Key="backups/a/x")
        query = {"Bucket": self.name, "Prefix": "backups/", "Delimiter": "/"}
        self.assertNotIn("CommonPrefixes", self.other.list_objects_v2(**query))
        self.assertEqual(self.other.list_object_versions(**query)["CommonPrefixes"],
                         [{"Prefix": "backups/a/"}])

    def test_each_delete_adds_a_marker(self):
        first = self.s3.delete_object(**self.key)
        second = self.other.delete_objects(Bucket=self.name,
                                           Delete={"Objects": [{"Key": "k"}]})["Deleted"][0]
        self.assertTrue(first["DeleteMarker"] and second["DeleteMarker"])
        self.assertNotEqual(first["VersionId"], second["DeleteMarkerVersionId"])
        self.assertEqual(self.history(),
                         ([], [second["DeleteMarkerVersionId"], first["VersionId"]]))

    def test_a_suspended_bucket_has_one_null_version(self):
        first = self.put(b"first")
        self.set_versioning("Suspended")
        for _ in range(3):
            self.assertEqual(self.other.delete_object(**self.key)["VersionId"], "null")
        self.assertEqual(self.history(), ([first], ["null"]))
        self.assertIsNone(self.put(b"second"))
        self.assertEqual(self.history(), (["null", first], []))
        self.assertEqual((self.read(), self.read(VersionId=first)), (b"second", b"first"))

    def test_a_failed_put_does_not_remove_the_null_marker(self):
        first = self.put()
        self.set_versioning("Suspended")
        self.s3.delete_object(**self.key)
        self.assertEqual(self.send("k", b"x", {"Content-MD5": "A" * 22 + "=="}), "400 BadDigest")
        self.assertEqual(self.send("k", b"x", {"If-Match": "*"}), "404 NoSuchKey")
        self.assertEqual(outcome(self.read), "404 NoSuchKey")
        self.assertEqual(self.history(), ([first], ["null"]))

    def test_a_batch_continues_after_a_missing_version(self):
        entries = [{"Key": "k", "VersionId": self.put()} for _ in range(3)]
        self.s3.delete_object(Bucket=self.name, **entries[0])
        result = self.other.delete_objects(Bucket=self.name, Delete={"Objects": entries})
        self.assertEqual((result["Deleted"], result.get("Errors")), (entries, None))
        self.assertEqual(self.history(), ([], []))

    def test_paging_continues_after_the_page_was_deleted(self):
        self.set_versioning("Suspended")
        written = [self.put() or "null"]
        self.set_versioning("Enabled")
        written += [self.put() for _ in range(3)]
        seen, markers = [], {}
        for _ in range(2):
            page = self.other.list_object_versions(Bucket=self.name, MaxKeys=2, **markers)
            for version in page["Versions"]:
                seen.append(version["VersionId"])
                self.s3.delete_object(**self.key, VersionId=version["VersionId"])
            markers = {name: page.get("Next" + name) for name in ("KeyMarker", "VersionIdMarker")}
        self.assertEqual((seen, page["IsTruncated"]), (written[::-1], False))

    def test_a_key_that_ends_with_a_slash_has_versions(self):
        written = [self.put(b"", key="dir/") for _ in range(2)]
        self.assertEqual(self.history(), (written[::-1], []))

    def test_a_delete_marker_cannot_be_copied(self):
        version = self.put()
        marker = self.s3.delete_object(**self.key)["VersionId"]
        target = {"Bucket": self.name, "Key": "copy"}
        part = {"UploadId": self.s3.create_multipart_upload(**target)["UploadId"], "PartNumber": 1}
        for copy, more in ((self.s3.copy_object, {}), (self.s3.upload_part_copy, part)):
            self.assertEqual(outcome(copy, **target, **more, CopySource=self.key), "404 NoSuchKey")
            self.assertEqual(outcome(copy, **target, **more,
                                     CopySource=self.key | {"VersionId": marker}),
                             "400 InvalidRequest")
            copied = copy(**target, **more, CopySource=self.key | {"VersionId": version})
            self.assertEqual(copied["CopySourceVersionId"], version)

    def test_rename_is_rejected(self):
        version = self.put_in_parts()
        self.assertEqual(self.send("new?renameObject", headers={"x-amz-rename-source": "k"}),
                         "409 InvalidBucketState")
        self.assertEqual(self.history(), ([version], []))

    def test_old_versions_count_against_the_quota_and_deletes_work_above_it(self):
        old, _ = self.put(bytes(40 * KIB)), self.put(bytes(10 * KIB))
        self.cluster.query("bucket", "set", self.name, "--quota", "20KiB")
        self.assertEqual(outcome(self.put, body=b"smaller"), "403 QuotaExceeded")
        self.assertTrue(self.s3.delete_object(**self.key)["DeleteMarker"])
        self.s3.delete_object(**self.key, VersionId=old)
        self.assertTrue(self.put(b"smaller"))

    def test_a_write_key_cannot_destroy_history(self):
        self.set_versioning("Suspended")
        self.put()
        self.set_versioning("Enabled")
        created = self.cluster.query("key", "create", "--read-write", self.name)
        client = boto3.client("s3", endpoint_url=self.cluster.endpoint(1), region_name="us-east-1",
                              aws_access_key_id=created["access_key_id"],
                              aws_secret_access_key=created["secret_access_key"])
        version = client.put_object(**self.key, Body=b"x")["VersionId"]
        client.delete_object(**self.key)
        for name in (version, "null"):
            client.get_object_tagging(**self.key, VersionId=name)
            self.assertEqual(outcome(client.delete_object, **self.key, VersionId=name),
                             "403 AccessDenied")
        self.assertEqual(outcome(client.put_bucket_versioning, Bucket=self.name,
                                 VersioningConfiguration={"Status": "Suspended"}),
                         "403 AccessDenied")

    def test_a_download_outlives_its_version_and_the_space_is_freed(self):
        def stored_bytes():
            listing = self.cluster.run("drive", "ls", "--output", "json",
                                       "--config", self.cluster.config(1)).stdout
            return sum(drive["live_bytes"] for drive in json.loads(listing)["drives"])

        pattern = Pattern("old", 40 * MIB)
        old = self.put(pattern.bytes())
        body = self.other.get_object(**self.key)["Body"]
        start = body.read(KIB)
        self.put(b"new")
        harness.wait_for("both versions use space", lambda: stored_bytes() >= 20 * MIB, 60)
        self.s3.delete_object(**self.key, VersionId=old)
        self.assertTrue(start + body.read() == pattern.bytes())
        harness.wait_for("the deleted version's space is free", lambda: stored_bytes() < 10 * MIB,
                         300)
        self.assertEqual(self.read(), b"new")

    @unittest.skipUnless(shutil.which("rclone"), "rclone is not installed")
    def test_rclone_recovers_the_files_of_an_earlier_time(self):
        def rclone(*words):
            subprocess.run(["rclone", *map(str, words), "--s3-provider", "Other", "--s3-env-auth",
                            "--s3-endpoint", self.cluster.endpoint(1)], check=True, timeout=120,
                           env=self.cluster.client_env())

        files, recovered = self.cluster.base / "files", self.cluster.base / "recovered"
        (files / "dir").mkdir(parents=True)
        for name in ("kept", "changed", "dir/deleted ü"):
            Pattern(name, 100 * KIB).write_to(files / name)
        expected = harness.sha256_of_tree(files)
        rclone("sync", files, f":s3:{self.name}")
        listed = self.s3.list_objects_v2(Bucket=self.name)["Contents"]
        moment = max(entry["LastModified"] for entry in listed) + datetime.timedelta(seconds=1)
        clock = {"Bucket": self.bucket("clock"), "Key": "k"}
        harness.wait_for("the cluster's time is later", lambda: self.s3.put_object(**clock) and
                         self.s3.head_object(**clock)["LastModified"] > moment, 60)

        (files / "dir/deleted ü").unlink()
        for name in ("changed", "added"):
            (files / name).write_text("mistake")
        rclone("sync", files, f":s3:{self.name}")
        rclone("copy", f":s3:{self.name}", recovered, "--s3-version-at", moment.isoformat())
        self.assertEqual(harness.sha256_of_tree(recovered), expected)


if __name__ == "__main__":
    harness.main()
