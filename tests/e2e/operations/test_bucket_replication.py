#!/usr/bin/env python3
"""Replication rules are validated, stored and applied. test_replication.py has the commands."""

from support import OperationTest, main, wait_for

# isort: split
from replication_rules import DISABLED, ENABLED, put_rules, rule, target_url


class BucketReplication(OperationTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.query("target", "add", "dr", target_url(cls.s3, "replicas-*"))
        cls.addClassCleanup(cls.cluster.query, "target", "rm", "dr", "--force")

    def stored(self):
        found = self.clients[2].get_bucket_replication(Bucket=self.name)
        return found["ReplicationConfiguration"]["Rules"]

    def test_rules_are_returned_and_removed(self):
        legacy = {**ENABLED, "Prefix": "a&", "Destination": rule("dr/replicas-a")["Destination"]}
        for rules in [legacy], [rule("dr/replicas-a", ID="<ü>"), rule("dr/replicas-b", Priority=2)]:
            put_rules(self.s3, self.name, *rules)
            self.assertEqual(self.stored(), rules)
        for _ in range(2):
            self.assertEqual(self.status(self.s3.delete_bucket_replication(Bucket=self.name)), 204)
        self.refused("ReplicationConfigurationNotFoundError", self.stored)

    def test_invalid_rules_change_nothing(self):
        for text, *rules in (
            ("predastore target create", rule("absent")),
            ("must match arn:aws:s3:::dr/replicas-*", rule("dr")),
            ("must match", rule("dr/private")),
            ("duplicate priority", rule("dr/replicas-a"), rule("dr/replicas-b")),
            ("at most 8", *(rule(f"dr/replicas-{n}", Priority=n) for n in range(9))),
        ):
            error = self.refused("InvalidRequest", put_rules, self.s3, self.name, *rules)
            self.assertIn(text, error["Error"]["Message"])
        self.refused("ReplicationConfigurationNotFoundError", self.stored)

    def test_versioning_cannot_be_suspended(self):
        suspension = {"Bucket": self.name, "VersioningConfiguration": {"Status": "Suspended"}}
        put_rules(self.s3, self.name, rule("dr/replicas-a"))
        error = self.refused("InvalidBucketState", self.s3.put_bucket_versioning, **suspension)
        self.assertIn("replication", error["Error"]["Message"])
        self.s3.delete_bucket_replication(Bucket=self.name)
        self.s3.put_bucket_versioning(**suspension)
        self.refused("InvalidRequest", put_rules, self.s3, self.name, rule("dr/replicas-a"))

    def test_selected_objects_are_copied_and_report_their_status(self):
        def status_of(key, bucket=self.name):
            return self.clients[1].head_object(Bucket=bucket, Key=key).get("ReplicationStatus")

        self.s3.create_bucket(Bucket="replicas-cold")
        selection = {"And": {"Prefix": "a/", "Tags": [{"Key": "k ü", "Value": "1+1"}]}}
        cold = rule("dr/replicas-cold", Filter=selection, DeleteMarkerReplication=DISABLED)
        cold["Destination"]["StorageClass"] = "STANDARD_IA"
        put_rules(self.s3, self.name, cold)
        self.put("a/untagged")
        for key in "b/tagged", "a/tagged":
            self.put(key, Tagging="k%20%C3%BC=1%2B1")
        wait_for("the replica", lambda: status_of("a/tagged") == "COMPLETED", 60)
        self.assertEqual([status_of("a/untagged"), status_of("b/tagged")], [None, None])
        replica = self.s3.get_object(Bucket="replicas-cold", Key="a/tagged")
        self.assertEqual(
            (replica["Body"].read(), replica["StorageClass"], replica["ReplicationStatus"]),
            (b"x", "STANDARD_IA", "REPLICA"),
        )
        self.s3.copy_object(Bucket=self.name, Key="a/back", CopySource="replicas-cold/a/tagged")
        self.assertIn(status_of("a/back"), ("PENDING", "COMPLETED"))


if __name__ == "__main__":
    main()
