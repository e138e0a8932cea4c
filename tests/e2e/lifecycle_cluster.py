"""A joined cluster whose lifecycle day lasts one second."""
from joined_cluster import JoinedClusterTest

TIMEOUT = 120


def rule(prefix="", **actions):
    return {"ID": f"rule {prefix}", "Status": "Enabled", "Filter": {"Prefix": prefix}, **actions}


class LifecycleTest(JoinedClusterTest):
    cluster_options = {"settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.query("lifecycle", "test-day", 1)

    def set_rules(self, bucket, *rules):
        self.s3.put_bucket_lifecycle_configuration(
            Bucket=bucket, LifecycleConfiguration={"Rules": list(rules)})

    def enable_versioning(self, bucket):
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})

    def put(self, bucket, key="k", **options):
        return self.s3.put_object(Bucket=bucket, Key=key, Body=b"x", **options).get("VersionId")

    def keys(self, bucket, client=None):
        listing = (client or self.s3).list_objects_v2(Bucket=bucket)
        return [entry["Key"] for entry in listing.get("Contents", [])]

    def versions(self, bucket):
        listing = self.s3.list_object_versions(Bucket=bucket)
        return [entry["VersionId"]
                for entry in listing.get("Versions", []) + listing.get("DeleteMarkers", [])]

    def live_bytes(self):
        return sum(drive["live_bytes"] for node in self.cluster.expect_status()["nodes"]
                   for drive in node["drives"])
