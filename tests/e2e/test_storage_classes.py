#!/usr/bin/env python3
"""A storage class selects the scheme and compression of uploads, parts, copies and migrations."""
import harness
from harness import MIB, Pattern, wait_for
from joined_cluster import JoinedClusterTest


class StorageClasses(JoinedClusterTest):
    cluster_options = {"settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    def command(self, *words):
        return self.cluster.run(*words, "--dir", self.cluster.dir, check=False, timeout=180)

    def set_class(self, name, *options):
        self.cluster.query("class", "set", name, *options)
        self.addCleanup(self.cluster.query, "class", "rm", name)

    def stored_bytes(self):
        return sum(drive["live_bytes"] for node in ("n1", "n2", "n3")
                   for drive in self.cluster.query("drive", "ls", "--node", node)["drives"])

    def wait_stored(self, what, mebibytes):
        """Shards have some overhead, and the last one can arrive after the response."""
        wait_for(f"{what}: {mebibytes} MiB are stored",
                 lambda: abs(self.stored_bytes() / MIB - mebibytes) < 0.3, 120)

    def test_objects_are_stored_as_their_class_specifies(self):
        s3, bucket, body = self.s3, self.bucket(), Pattern(1, MIB).bytes()
        self.set_class("STANDARD_IA", "--rs", "1+2")
        self.set_class("GLACIER_IR", "--compression", "zstd")
        self.cluster.query("bucket", "set", bucket, "--compression", "none")
        s3.put_object(Bucket=bucket, Key="standard", Body=body)
        self.wait_stored("2+1", 1.5)
        s3.put_object(Bucket=bucket, Key="put", Body=body, StorageClass="STANDARD_IA")
        self.wait_stored("a PUT with 1+2", 4.5)
        s3.copy_object(Bucket=bucket, Key="copy", CopySource=f"{bucket}/standard",
                       StorageClass="STANDARD_IA")
        self.wait_stored("a copy with 1+2", 7.5)
        upload = {"Bucket": bucket, "Key": "parts"}
        upload["UploadId"] = s3.create_multipart_upload(
            **upload, StorageClass="STANDARD_IA")["UploadId"]
        etag = s3.upload_part(**upload, PartNumber=1, Body=body)["ETag"]
        s3.complete_multipart_upload(
            **upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.wait_stored("a part with 1+2", 10.5)
        s3.put_object(Bucket=bucket, Key="zeros", Body=bytes(MIB), StorageClass="GLACIER_IR")

        before = s3.list_objects_v2(Bucket=bucket)["Contents"]
        self.cluster.query("class", "set", "STANDARD_IA", "--rs", "1+1")
        self.assertEqual(self.command("rs", "migrate", bucket, "--watch").returncode, 0)
        self.assertEqual(self.cluster.jobs("rs-migrate")[-1]["items_done"], 3)
        self.wait_stored("three objects with 1+1, and one compressed", 7.5)
        self.assertEqual(s3.list_objects_v2(Bucket=bucket)["Contents"], before)
        for key in ("put", "copy", "parts"):
            found = s3.get_object(Bucket=bucket, Key=key)
            self.assertEqual(found["StorageClass"], "STANDARD_IA")
            self.assertTrue(found["Body"].read() == body, key)

    def test_invalid_settings_change_nothing(self):
        before = self.cluster.query("class", "ls")
        for words, message in (
                (("GLACIER", "--rs", "2+1"), "not a supported storage class"),
                (("STANDARD", "--rs", "2+1"), "predastore bucket set"),
                (("../buckets/x", "--rs", "2+1"), "not a valid storage class"),
                (("STANDARD_IA", "--rs", "3+2", "--compression", "zstd"), "needs 5 nodes"),
                (("STANDARD_IA", "--rs", "2+0"), "without parity"),
                (("STANDARD_IA",), "specify a setting")):
            done = self.command("class", "set", *words)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(message, done.stderr)
        self.assertEqual(self.cluster.query("class", "ls"), before)

    def test_settings_are_changed_one_by_one(self):
        self.set_class("ONEZONE_IA", "--rs", "1+1")
        self.set_class("ONEZONE_IA", "--compression", "lz4")
        self.assertRegex(self.command("class", "ls").stdout, r"ONEZONE_IA +1\+1 +lz4")
        self.assertEqual(self.cluster.query("class", "set", "ONEZONE_IA", "--rs", "default"),
                         {"name": "ONEZONE_IA", "rs": "default", "compression": "lz4"})


class MigrationProgress(JoinedClusterTest):
    """Needs its own cluster: the 1+1 chunks of a removed class start an automatic migration of all
    buckets, which would take over some of the objects."""

    cluster_options = StorageClasses.cluster_options

    def test_progress_and_remaining_time_of_a_migration_are_shown(self):
        bucket, ledger = self.bucket(), harness.Ledger()
        self.cluster.query("class", "set", "STANDARD_IA", "--rs", "2+1")
        for i in range(24):
            ledger.put(self.s3, bucket, f"k{i}", Pattern(i, 70_000), StorageClass="STANDARD_IA")
        self.cluster.query("class", "set", "STANDARD_IA", "--rs", "1+1")
        self.cluster.query("job", "rate", 40_000)
        self.cluster.query("rs", "migrate", bucket)

        def job():
            return self.cluster.jobs("rs-migrate")[-1]

        running = wait_for("the job has made progress",
                           lambda: (found := job())["items_done"] > 0 and found, 120)
        self.assertTrue(0 < running["percent"] < 100, running)
        self.assertGreater(running["seconds_left"], 0)
        self.cluster.query("job", "rate", 0)
        wait_for("the job is done", lambda: job()["state"] == "done", 120)
        self.assertEqual(job()["items_done"], 24)
        ledger.verify(self.s3)


class DriveRemoval(JoinedClusterTest):
    cluster_options = {"nodes": 1, "drives": 4}

    def test_a_class_keeps_the_drives_that_its_scheme_needs(self):
        self.cluster.query("class", "set", "STANDARD_IA", "--rs", "2+2")
        remove = ("drive", "remove", "drives/3", "--config", self.cluster.config(1))
        refused = self.cluster.run(*remove, check=False)
        self.assertIn("chunks of 2+2 need 4 drives here, and 3 would be left", refused.stderr)
        self.cluster.query("class", "rm", "STANDARD_IA")
        self.cluster.run(*remove, timeout=180)


if __name__ == "__main__":
    harness.main()
