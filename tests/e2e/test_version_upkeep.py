#!/usr/bin/env python3
"""Noncurrent versions and delete markers survive the growth of a single node into a cluster, and
the restore of a metadata backup that predates a migration."""
import shutil

import harness
from harness import KIB, Pattern
from joined_cluster import JoinedClusterTest

FAST_CLEANUP = "[epochs]\nwrite_epoch_seconds = 1\n"


class HistoryTest(JoinedClusterTest):
    def write_history(self):
        """Returns a bucket with 2 objects, 10 noncurrent versions and 1 delete marker, and the
        content of each version by key and id."""
        bucket, versions = self.bucket(), {}
        for generation in range(4):
            if generation == 1:
                self.s3.put_bucket_versioning(
                    Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
            for key, size in (("inline", KIB), ("kept", 200 * KIB), ("deleted", 100 * KIB)):
                body = Pattern(f"{key}{generation}", size).bytes()
                response = self.s3.put_object(Bucket=bucket, Key=key, Body=body)
                versions[key, response.get("VersionId", "null")] = body
        self.s3.delete_object(Bucket=bucket, Key="deleted")
        return bucket, versions

    def listing(self, bucket, client):
        page = client.list_object_versions(Bucket=bucket)
        return page["Versions"], page["DeleteMarkers"]

    def verify(self, bucket, versions, client):
        for (key, version), body in versions.items():
            found = client.get_object(Bucket=bucket, Key=key, VersionId=version)["Body"].read()
            self.assertTrue(found == body, f"version {version} of {key} has changed")


class Growth(HistoryTest):
    cluster_options = {"nodes": 1, "rs": "1+0", "settings": FAST_CLEANUP}

    def test_no_version_stays_on_the_first_node_alone(self):
        bucket, versions = self.write_history()
        before = self.listing(bucket, self.s3)
        self.cluster.join_node()
        self.cluster.join_node()
        self.cluster.wait_grown("2+1")
        shown = self.cluster.query("bucket", "show", bucket)
        names = ("versioning", "objects", "noncurrent_versions", "noncurrent_bytes",
                 "delete_markers")
        self.assertEqual([shown[name] for name in names], ["enabled", 2, 10, 1003 * KIB, 1])
        table = self.cluster.run("bucket", "show", bucket, "--dir", self.cluster.dir).stdout
        self.assertRegex(table, r"noncurrent versions +10,")

        self.cluster.wait_healthy()
        self.cluster.kill(1)
        survivor = self.cluster.boto3(2, config={"retries": {"max_attempts": 10}})
        self.assertEqual(self.listing(bucket, survivor), before)
        self.verify(bucket, versions, survivor)


class MetadataRestore(HistoryTest):
    cluster_options = {"settings": FAST_CLEANUP}

    def new_ids(self, bucket):
        return {self.s3.put_object(Bucket=bucket, Key="inline", Body=b"later")["VersionId"]
                for _ in range(10)}

    def restore(self, backup):
        cluster = self.cluster
        cluster.stop()
        for number in (1, 2, 3):
            shutil.rmtree(cluster.dir / f"n{number}" / "data" / "meta")
        cluster.run("meta", "restore", backup, "--config", cluster.config(1), "--yes")
        cluster.start_all()
        cluster.wait_for_warning("3 nodes have scanned")

    def test_all_versions_return_and_no_id_repeats(self):
        cluster = self.cluster
        bucket, versions = self.write_history()
        before = self.listing(bucket, self.s3)
        backup = cluster.base / "metadata.backup"
        summary = cluster.run("meta", "backup", backup, "--dir", cluster.dir).stdout
        self.assertIn("2 objects, 10 noncurrent versions, 1 delete marker,", summary)
        lost_ids = self.new_ids(bucket)
        cluster.query("bucket", "set", bucket, "--rs", "1+1")
        cluster.run("rs", "migrate", bucket, "--watch", "--dir", cluster.dir, timeout=180)
        # The shards that the backup references must be deleted.
        cluster.wait_for_status(garbage_pending=0)

        self.restore(backup)
        self.assertEqual(self.listing(bucket, self.s3), before)
        self.verify(bucket, versions, self.s3)
        self.assertFalse(self.new_ids(bucket) & lost_ids)


if __name__ == "__main__":
    harness.main()
