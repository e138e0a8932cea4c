#!/usr/bin/env python3
"""Bucket commands and the apply file store what the S3 API reads, and sessions cannot use them."""

import harness
import replication_rules
from iam_clients import outcome
from one_server import DENIED, ROOT, OneServerTest

APPLY_FILE = """
[buckets.logs]
object_lock = true
default_retention = "governance:1d"

[buckets.logs.lifecycle.old]
prefix = "app/"
expire_days = 90
"""


class BucketCommands(OneServerTest):
    def bucket(self, words):
        return self.cli("bucket", *words.split()).stdout

    def expect_error(self, words, text):
        done = self.cli("bucket", *words.split(), check=False)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertIn(text, done.stderr)

    def lifecycle(self, bucket):
        rules = self.s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"]
        return {rule["ID"]: (rule["Filter"], rule["Expiration"]["Days"]) for rule in rules}

    def test_versioning_locks_and_removal(self):
        self.start()
        self.expect_error("create data --versioning on", "already exists")
        self.expect_error("set data --object-lock on", "--yes")
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket="data"))
        self.bucket("set data --object-lock on --default-retention governance:1d --yes")
        self.expect_error("set data --versioning off", "Object Lock")
        version = {"Bucket": "data", "Key": "key"}
        version["VersionId"] = self.s3.put_object(**version, ChecksumAlgorithm="CRC32")["VersionId"]
        self.assertEqual(outcome(self.s3.delete_object, **version), DENIED)
        self.expect_error("rm data", "not empty")
        self.s3.delete_object(**version, BypassGovernanceRetention=True)
        self.bucket("rm data")
        self.assertEqual(self.s3.list_buckets()["Buckets"], [])

    def test_lifecycle_commands_keep_the_rules_of_s3_clients(self):
        self.start()
        rule = {"ID": "s3", "Prefix": "a/", "Status": "Enabled", "Expiration": {"Days": 3}}
        self.s3.put_bucket_lifecycle_configuration(
            Bucket="data", LifecycleConfiguration={"Rules": [rule]}
        )
        self.expect_error("lifecycle create data all --expire-days 1", "--yes")
        self.expect_error("lifecycle create data all --noncurrent-expire-days 1", "--yes")
        self.expect_error("lifecycle create data s3 --abort-upload-days 1", "already exists")
        for words in ("bad --prefix a\x01", "bad\x01 --prefix a"):
            self.expect_error(f"lifecycle create data {words} --expire-days 3", "invalid character")
        self.bucket("lifecycle create data old --prefix b/ --expire-days 9")
        self.expect_error("lifecycle set data old --expire-date 2020-01-01", "expire now")
        self.bucket("lifecycle set data old --expire-date 2100-01-01")
        self.assertIn("expire-days 30", self.bucket("lifecycle set data old --expire-days 030"))
        self.assertIn("expire-days 40", self.bucket("lifecycle set data old --expire-days +040"))
        self.bucket("lifecycle set data old --expire-days 5")
        self.assertRegex(self.bucket("show data"), r"old +prefix b/, expire-days 5")
        starred = self.cli(*"bucket lifecycle set data old --prefix b/*".split())
        self.assertIn("no wildcards", starred.stderr)
        self.bucket("lifecycle rm data old")
        self.assertEqual(self.lifecycle("data"), {"s3": ({"Prefix": "a/"}, 3)})

    def test_replication_sends_existing_objects_to_targets_of_the_account(self):
        self.start()
        self.bucket("create copy")
        self.s3.put_object(Bucket="data", Key="key", Body=b"old")
        self.cli("target", "create", "dr", replication_rules.target_url(self.s3, "copy"))
        self.bucket("replication create data all --target dr")
        self.wait_for("the replica", lambda: self.s3.list_objects_v2(Bucket="copy")["KeyCount"])
        self.assertIn("target dr, existing on, deletes off", self.bucket("show data"))
        self.client("s3", self.cli_key("account", "create", "other")).create_bucket(Bucket="theirs")
        self.expect_error("replication create theirs all --target dr", "the bucket's account")

    def test_a_node_applies_the_file_at_its_start(self):
        file = self.base / "apply.toml"
        file.write_text(APPLY_FILE)
        self.start(PREDASTORE_APPLY=file)
        self.assertEqual(self.cli("apply", file).stdout, "no changes\n")
        file = self.base / "unwatched.toml"
        file.write_text(APPLY_FILE.replace("lifecycle.old", "lifecycle.new"))
        self.assertIn("disable lifecycle rule old\n", self.cli("apply", file, "--dry-run").stdout)
        self.assertEqual(self.lifecycle("logs"), {"old": ({"Prefix": "app/"}, 90)})
        file.write_text(APPLY_FILE.replace('prefix = "app/"', "all_keys = true"))
        self.assertIn("change lifecycle rule old from", self.cli("apply", file).stdout)

    def test_the_preview_of_a_file_reports_a_past_date_and_a_wildcard(self):
        self.start()
        file = self.base / "apply.toml"

        def warnings(prefix, year):
            file.write_text(
                f'buckets.data.lifecycle.old = {{prefix="{prefix}", expire_date="{year}-01-01"}}'
            )
            return self.cli("apply", file, "--dry-run").stderr

        self.assertEqual(warnings("app/", 2103), "")
        self.assertIn("rule old of bucket data has a past date", warnings("app/", 2013))
        self.assertIn("*.log has no wildcards", warnings("*.log", 2103))

    def test_a_session_must_use_the_s3_api(self):
        self.start()
        browser = self.console(ROOT)
        for request in (
            ("DELETE", "v1/buckets/data", {}),
            ("POST", "v1/buckets/data", {"versioning": True}),
            ("POST", "v1/buckets/data/rules/remove", {"id": "a", "lifecycle": {}}),
            ("POST", "v1/accounts/root/apply", {"buckets": {"data": {"lifecycle": {}}}}),
            ("POST", "v1/accounts/root/apply", {"sso": {"key_days": 1}}),
        ):
            self.assertEqual(browser.request(*request).status, 403, request)
        shown = browser.request("GET", "v1/buckets/data", None)
        self.assertEqual(shown.status, 200)
        self.assertNotIn(b'"rules"', shown.body)


if __name__ == "__main__":
    harness.main()
