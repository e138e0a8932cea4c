#!/usr/bin/env python3
"""The trash keeps what S3 clients delete, and only operators and administrators can reach it."""

import datetime
import os
import re
import subprocess

from botocore.exceptions import ClientError
from botocore.handlers import validate_bucket_name

import harness
import manual
from harness import KIB, MIB, wait_for
from iam_clients import outcome
from one_server import DENIED, ROOT, OneServerTest, policy, statement
from shard_damage import damage_shard

GUIDE = "guides/deleted_objects.md"
ACTIONS = {
    f"predastore:{name}"
    for name in ("ViewTrash", "RecoverFromTrash", "ConfigureTrash", "PurgeTrash")
}


def remove_bucket(s3, bucket):
    """As `mc rb --force` does."""
    listing = s3.list_object_versions(Bucket=bucket)
    for each in listing.get("Versions", []) + listing.get("DeleteMarkers", []):
        s3.delete_object(Bucket=bucket, Key=each["Key"], VersionId=each["VersionId"])
    s3.delete_bucket(Bucket=bucket)


class TrashTest(OneServerTest):
    def setUp(self):
        super().setUp()
        self.start("--log-level", "error")
        self.cli("bucket", "set", "data", "--keep-deleted", "7d")

    def discard(self, key, body=b"12345", bucket="data", s3=None):
        (s3 or self.s3).put_object(Bucket=bucket, Key=key, Body=body)
        (s3 or self.s3).delete_object(Bucket=bucket, Key=key)

    def kept(self, bucket="data", *options):
        return [each["key"] for each in self.query("trash", "ls", bucket, *options)["versions"]]

    def deleted_buckets(self):
        trashes = self.query("trash", "ls")["trashes"]
        return [each["name"] for each in trashes if "deleted_ms" in each]

    def period(self, bucket):
        return self.query("bucket", "show", bucket)["keep_deleted_seconds"]


class Clients(TrashTest):
    def observe(self, bucket, versioning):
        s3, seen = self.s3, []
        if versioning:
            s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        old = s3.put_object(Bucket=bucket, Key="a/x", Body=b"old").get("VersionId", "null")
        s3.put_object(Bucket=bucket, Key="a/x", Body=b"newer")
        s3.delete_object(Bucket=bucket, Key="a/x", VersionId=old)
        self.discard("b/y", bucket=bucket)
        seen.append(outcome(s3.get_object, Bucket=bucket, Key="a/x", VersionId=old))
        seen.append(outcome(s3.get_object, Bucket=bucket, Key="b/y"))
        seen.append(s3.list_objects_v2(Bucket=bucket, Delimiter="/").get("CommonPrefixes"))
        listing = s3.list_object_versions(Bucket=bucket)
        seen.append([(each["Key"], each["Size"]) for each in listing.get("Versions", [])])
        seen.append([each["Key"] for each in listing.get("DeleteMarkers", [])])
        remove_bucket(s3, bucket)
        seen.append(outcome(s3.head_bucket, Bucket=bucket))
        seen.append([each["Name"] for each in s3.list_buckets()["Buckets"]])
        s3.create_bucket(Bucket=bucket)
        seen.append(s3.list_object_versions(Bucket=bucket).get("Versions"))
        s3.delete_bucket(Bucket=bucket)
        return seen

    def test_s3_clients_see_no_difference(self):
        for versioning in False, True:
            self.cli("bucket", "create", "plain")
            expected = self.observe("plain", versioning)
            self.cli("bucket", "create", "kept", "--keep-deleted", "1h")
            self.assertEqual(self.observe("kept", versioning), expected)
        self.assertEqual(len(names := self.deleted_buckets()), 2)
        # boto3 would reject the name of a deleted bucket itself.
        self.s3.meta.events.unregister("before-parameter-build.s3", validate_bucket_name)
        for name in names:
            self.assertEqual(self.kept(name), ["a/x", "a/x", "b/y"])
            self.assertRegex(outcome(self.s3.list_object_versions, Bucket=name), "^40[04] ")
        self.assertIn(names[1], self.cli("trash", "ls", "kept", check=False).stderr)

    def test_locks_reject_deletions_as_without_a_trash(self):
        self.cli("bucket", "create", "locked", "--object-lock", "on", "--keep-deleted", "7d")
        until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=30)
        locks = {
            "held": {"ObjectLockLegalHoldStatus": "ON"},
            "compliance": {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": until},
            "governance": {"ObjectLockMode": "GOVERNANCE", "ObjectLockRetainUntilDate": until},
        }
        for key, lock in locks.items():
            version = {"Bucket": "locked", "Key": key}
            version["VersionId"] = self.s3.put_object(**version, Body=b"1", **lock)["VersionId"]
            self.assertEqual(outcome(self.s3.delete_object, **version), DENIED)
            bypassed = outcome(self.s3.delete_object, **version, BypassGovernanceRetention=True)
            self.assertEqual(bypassed == DENIED, key != "governance")
        self.assertEqual(outcome(self.s3.delete_bucket, Bucket="locked"), "409 BucketNotEmpty")
        self.assertEqual(self.kept("locked"), ["governance"])

    def test_each_version_keeps_its_deadline_across_a_shorter_period_and_a_restart(self):
        self.discard("week")
        changed = self.cli("bucket", "set", "data", "--keep-deleted", "1s")
        self.assertIn("keep their deadlines", changed.stderr)
        self.discard("second")
        self.cli("bucket", "set", "data", "--keep-deleted", "off")
        self.discard("never")
        self.start()
        wait_for("only the short period ends", lambda: self.kept() == ["week"])
        self.s3.put_object(Bucket="data", Key="week", Body=b"replaced")
        self.cli("bucket", "restore", "data", "--key", "week", "--wait")
        self.assertEqual(self.query("trash", "ls", "data")["versions"][0]["size_bytes"], 8)
        self.assertEqual(self.s3.get_object(Bucket="data", Key="week")["Body"].read(), b"12345")


class Commands(TrashTest):
    def test_the_default_applies_to_new_buckets_and_bad_periods_change_nothing(self):
        self.s3.create_bucket(Bucket="earlier")
        self.assertRegex(self.cli("cluster", "show").stdout, r"keep-deleted +off")
        self.cli("cluster", "set", "--keep-deleted", "48h")
        self.assertRegex(self.cli("cluster", "show").stdout, r"keep-deleted +2d")
        self.s3.create_bucket(Bucket="client")
        self.cli("bucket", "create", "command")
        self.cli("bucket", "create", "cache", "--keep-deleted", "off")
        file = self.base / "apply.toml"
        file.write_text('[buckets.declared]\n[buckets.data]\nkeep_deleted = "1d"\n')
        self.assertIn("keep_deleted: 7d -> 1d", self.cli("apply", file).stdout)
        file.write_text('[buckets.data]\nkeep_deleted = "1m"\n')
        self.assertIn("1d -> 1m (minutes)", self.cli("apply", file, "--dry-run").stdout)
        expected = {"earlier": 0, "client": 2, "command": 2, "cache": 0, "declared": 2, "data": 1}

        for period in "366d", "99999999d", "0s", "7", "":
            for command in ("bucket", "set", "data"), ("cluster", "set"):
                rejected = self.cli(*command, "--keep-deleted", period, check=False)
                self.assertIn("at most 365d", rejected.stderr)
        file.write_text('[buckets.data]\nkeep_deleted = "366d"\n')
        self.assertIn("at most 365d", self.cli("apply", file, check=False).stderr)
        period = {"keep_deleted": "366d"}
        response = self.console(ROOT).request("POST", "v1/buckets/data/trash/period", period)
        self.assertEqual(response.status, 400)
        buckets = self.query("bucket", "ls")["buckets"]
        days = {each["name"]: each["keep_deleted_seconds"] / 86400 for each in buckets}
        self.assertEqual(days, expected)
        self.assertRegex(self.cli("bucket", "ls").stdout, r"(?s)KEEP DELETED.*\ndata .* 1d\n")

    def test_a_removal_needs_consent_and_takes_only_its_selection(self):
        def reply(text, *words):
            keyboard, terminal = (self.enterContext(open(end, "wb", 0)) for end in os.openpty())
            keyboard.write(text + b"\n")
            command = [harness.BINARY, "trash", "rm", "data", *words, "--config", self.config]
            streams = {"stdin": terminal, "stderr": terminal, "stdout": subprocess.PIPE}
            return subprocess.run(command, **streams, timeout=120, check=False).returncode

        keys = ["a", "a", "a/1", "ab", "b\x1b[2J"]
        for key in keys:
            self.discard(key)
        self.s3.put_object(Bucket="data", Key="a", Body=b"live")
        self.assertNotIn("\x1b", self.cli("trash", "ls", "data").stdout)
        script = self.cli("trash", "rm", "data", "--key", "a", check=False)
        self.assertRegex(script.stderr, r"(?s)2 versions \(10 B\) of the key a.*--yes")
        self.assertEqual(reply(b"y"), 1)
        for option in "--key", "--prefix":
            empty = self.cli("trash", "rm", "data", option, "", "--yes", check=False)
            self.assertEqual(empty.returncode, 2)
        self.assertEqual(self.query("trash", "rm", "data", "--dry-run")["bytes"], 25)
        self.assertEqual(self.kept(), keys)

        self.assertEqual(reply(b"data", "--key", "a"), 0)
        self.assertEqual(self.kept(), keys[2:])
        self.cli("trash", "rm", "data", "--prefix", "a/", "--yes")
        self.assertEqual(self.kept("data", "--prefix", "a"), ["ab"])
        self.assertEqual(self.s3.get_object(Bucket="data", Key="a")["Body"].read(), b"live")

        browser, path = self.console(ROOT), "v1/buckets/data/trash/purge"
        self.assertEqual(browser.request("POST", path, {}).status, 400)
        confirmed = {"scope": browser.request("POST", path, {"dry_run": True}).json()["scope"]}
        self.discard("after the question")
        self.assertEqual(browser.request("POST", path, confirmed).status, 200)
        self.assertEqual(self.kept(), ["after the question"])

        remove_bucket(self.s3, "data")
        self.cli("bucket", "create", "data")
        self.assertEqual(browser.request("POST", path, confirmed).status, 409)
        (deleted,) = self.deleted_buckets()
        self.assertIn(deleted, self.cli("trash", "rm", "data", "--yes", check=False).stderr)
        self.assertRegex(self.cli("du").stdout, rf"(?s)TRASH.* 9 B  {deleted}\n")
        self.assertIn("settings are removed", self.cli("trash", "rm", deleted, "--yes").stderr)
        self.assertEqual(self.deleted_buckets(), [])

    def test_a_large_trash_is_listed_and_removed_in_pages(self):
        upload = [f"{number:04}" for number in range(1100)]
        for key in upload:
            self.s3.put_object(Bucket="data", Key=key)
        emptied = self.cli("bucket", "empty", "data", "--yes", "--wait")
        self.assertIn("The trash keeps the versions for 7d", emptied.stderr)
        self.assertEqual(self.kept(), upload)
        self.assertEqual(self.query("trash", "rm", "data", "--prefix=0", "--yes")["versions"], 1000)
        self.assertEqual(self.kept(), upload[1000:])

    def test_previews_do_not_call_a_deletion_permanent(self):
        self.s3.put_object(Bucket="data", Key="tmp/a", Body=b"12345")
        rule = self.cli("lifecycle", "create", "data", "r", "--prefix=tmp/", "--expire-days=1")
        self.assertIn("the trash keeps deleted versions for 7d", rule.stderr)
        plan = self.cli("lifecycle", "dry-run", "data", "--days", "3").stdout
        self.assertIn("delete 5 B. The trash would keep the versions for 7d", plan)
        self.assertIn("only within 7d", self.cli("bucket", "empty", "data", check=False).stderr)
        self.s3.delete_object(Bucket="data", Key="tmp/a")
        self.assertIn("can be restored", self.cli("bucket", "rm", "data").stdout)

    def test_a_restored_bucket_shows_what_waits_for_a_decision(self):
        self.cli("bucket", "set", "data", "--public")
        self.cli("lifecycle", "create", "data", "r", "--prefix=tmp/", "--expire-days=1")
        self.user("limited", statement("Deny", "s3:GetObject", "arn:aws:s3:::data/secret/*"))
        self.assertNotRegex(self.cli("bucket", "show", "data").stdout, "paused|blocked|Only")
        self.s3.delete_bucket(Bucket="data")
        self.cli("bucket", "restore", "data", "--new-name", "other", "--wait")
        shown = self.cli("bucket", "show", "other").stdout
        self.assertRegex(shown, "(?s)rules are paused.*access is blocked.*Only the account's root")

    def test_the_printed_start_of_the_trash_is_a_valid_time_for_a_restore(self):
        self.discard("a")
        since = re.search("complete since (.* UTC)", self.cli("trash", "ls", "data").stdout)[1]
        preview = "bucket", "restore", "data", "--at", since, "--dry-run"
        wait_for("the time has passed", lambda: self.cli(*preview, check=False).returncode == 0)

    def test_the_guide(self):
        env = os.environ | {
            "AWS_ENDPOINT_URL": self.endpoint(),
            "AWS_ACCESS_KEY_ID": ROOT["AccessKeyId"],
            "AWS_SECRET_ACCESS_KEY": ROOT["SecretAccessKey"],
            "AWS_DEFAULT_REGION": "us-east-1",
            "PREDASTORE_CONFIG": str(self.config),
        }
        reader, photo = manual.Reader(self.base / "reader", env), os.urandom(600 * KIB)
        cat = {"Bucket": "photos", "Key": "2026/cat.jpg"}
        self.s3.create_bucket(Bucket="photos")
        reader.follow(GUIDE, "Turn on the trash")
        self.s3.put_object(**cat, Body=photo)
        self.s3.delete_object(**cat)
        reader.follow(GUIDE, "Undo a deletion")
        self.s3.put_object(**cat, Body=b"overwritten")
        reader.follow(GUIDE, "Restore an object")
        self.assertEqual(self.s3.get_object(**cat)["Body"].read(), photo)
        reader.run("predastore trash rm photos --yes")  # The next steps show a single version.
        remove_bucket(self.s3, "photos")
        reader.follow(GUIDE, "Restore a deleted bucket")
        self.assertEqual(self.s3.get_object(**cat)["Body"].read(), photo)
        reader.follow(GUIDE, "Remove data from the trash")
        self.assertEqual(self.kept("photos"), [])


class Access(TrashTest):
    def allowed(self, key, bucket="data"):
        """Sends each request. A purge names a key that the trash lacks."""
        browser, path = self.console(key), f"v1/buckets/{bucket}"
        nothing = {"key": "missing"}
        scope = self.query("trash", "rm", bucket, "--dry-run")["scope"]
        requests = {
            "ViewTrash": ("trash", {}),
            "PurgeTrash": ("trash/purge", {"select": nothing, "scope": scope}),
            "ConfigureTrash": ("trash/period", {"keep_deleted": "7d"}),
        }
        found = {
            name
            for name, (route, body) in requests.items()
            if browser.request("POST", f"{path}/{route}", body).status != 403
        }
        offered = browser.request("POST", "v1/permissions", {"bucket": bucket}).json()["actions"]
        self.assertEqual({name for name in requests if f"predastore:{name}" in offered}, found)
        listed = [each["name"] for each in browser.request("GET", "v1/trash").json()["trashes"]]
        self.assertEqual(bucket in listed, "ViewTrash" in found)
        return found

    def test_a_leaked_application_key_destroys_nothing(self):
        key = self.user("app", statement("Allow", "s3:*"))
        thief = self.client("s3", key)
        self.s3.put_object(Bucket="data", Key="a", Body=b"precious")
        grant = statement("Allow", "*", ["arn:aws:s3:::data"], Principal={"AWS": key["Arn"]})
        outcome(thief.put_bucket_policy, Bucket="data", Policy=policy(grant))
        self.assertEqual(self.allowed(key), set())
        remove_bucket(thief, "data")
        thief.create_bucket(Bucket="data")
        thief.delete_bucket(Bucket="data")
        (deleted,) = self.deleted_buckets()
        self.assertEqual(self.allowed(key, deleted), set())
        self.cli("bucket", "restore", "data", "--wait")
        self.assertEqual(self.s3.get_object(Bucket="data", Key="a")["Body"].read(), b"precious")

    def test_the_reports_of_repair_name_its_keys_only_to_operators(self):
        body = os.urandom(256 * KIB)
        self.discard("merger.pdf", body)
        damage_shard(self.base / "data", body[100:164])
        self.cli("scrub", "start")

        def names_key(report):
            return "merger.pdf" in self.cli("heal", report, check=False).stdout

        self.wait_for("the loss", lambda: all(map(names_key, ("status", "lost"))))
        browser = self.console(self.user("watcher", statement("Allow", "predastore:GetHeal")))
        (damaged,) = browser.request("GET", "v1/heal").json()["damaged"]
        (lost,) = browser.request("POST", "v1/lost-objects", {}).json()["objects"]
        self.assertEqual((damaged["key"], lost["key"]), ("(hidden)", "(hidden)"))

    def test_no_earlier_action_or_pattern_reaches_the_trash(self):
        self.discard("a")
        verbs = "Get List Set Remove Change Restore Plan Empty Read Apply Browse".split()
        patterns = ["s3:*", "predastore:*Bucket", *(f"predastore:{verb}*" for verb in verbs)]
        key = self.user("admin", statement("Allow", patterns))
        self.iam.attach_user_policy(
            UserName="admin", PolicyArn="arn:aws:iam::aws:policy/ReadOnlyAccess"
        )
        self.assertEqual(self.allowed(key), set())
        browser, off = self.console(key), {"keep_deleted": "off"}
        self.assertFalse(ACTIONS & set(browser.user["actions"]))
        self.assertLessEqual(ACTIONS, set(self.console(ROOT).user["actions"]))
        for route in "restore", "restore-plan":
            response = browser.request("POST", f"v1/buckets/data/{route}", {"key": "a"})
            self.assertEqual(response.status, 403, route)
        for path, body in (
            ("v1/buckets/data", off),
            ("v1/cluster", off),
            ("v1/accounts/root/apply", {"buckets": {"data": off}}),
        ):
            response = self.console(ROOT).request("POST", path, body)
            self.assertIn("requires a certificate", response.json()["error"])
        self.assertEqual((self.period("data"), self.kept()), (7 * 86400, ["a"]))

    def test_each_action_is_separate_scoped_and_logged(self):
        self.cli("cluster", "set", "--keep-deleted", "7d")
        tenant = self.cli_key("account", "create", "tenant")
        theirs = self.client("s3", tenant)
        theirs.create_bucket(Bucket="shared")
        self.discard("secret", bucket="shared", s3=theirs)
        self.assertEqual(self.allowed(tenant, "shared") | self.allowed(tenant), set())
        theirs.delete_bucket(Bucket="shared")
        (deleted,) = self.deleted_buckets()
        self.s3.create_bucket(Bucket="shared")
        self.assertEqual(self.kept("shared"), [])

        for name in "ViewTrash", "PurgeTrash", "ConfigureTrash":
            key = self.user(name, statement("Allow", f"predastore:{name}", "arn:aws:s3:::shared"))
            self.assertEqual(self.allowed(key, "shared"), {name})
            self.assertEqual(self.allowed(key, deleted), {name})
            self.assertEqual(self.allowed(key), set())
        own = {"StringEquals": {"aws:ResourceAccount": "${aws:PrincipalAccount}"}}
        key = self.user("local", statement("Allow", "predastore:*Trash", Condition=own))
        self.assertEqual(len(self.allowed(key, "shared")), 3)
        self.assertEqual(self.allowed(key, deleted), set())

        self.cli("bucket", "set", "shared", "--keep-deleted", "off")
        log = self.expect_log('"bucket":"shared","period":"off"')
        for user, detail in (
            ("ViewTrash", '"request":"list all keys"'),
            ("PurgeTrash", '"request":"remove key missing"'),
            ("ConfigureTrash", '"request":"set the period to 7d"'),
            ("ConfigureTrash", '"period":"7d"'),
        ):
            self.assertRegex(log, rf'"by":"[^"]*/{user}".*"bucket":"shared",{detail}')


class Quotas(TrashTest):
    def test_the_trash_counts_for_a_bucket_until_it_is_removed(self):
        self.cli("bucket", "set", "data", "--quota", "100KiB")
        for _ in range(2):
            self.s3.put_object(Bucket="data", Key="a", Body=bytes(50 * KIB))
        self.s3.delete_object(Bucket="data", Key="a")
        with self.assertRaisesRegex(ClientError, "QuotaExceeded.*trash"):
            self.s3.put_object(Bucket="data", Key="b", Body=b"1")
        self.wait_for_problem("including 100.0 KiB in the trash", code="bucket_quota")
        self.assertIn("predastore trash rm data", self.status_text())
        self.cli("bucket", "restore", "data", "--key", "a", "--wait")
        self.cli("trash", "rm", "data", "--yes")
        self.s3.put_object(Bucket="data", Key="b", Body=bytes(50 * KIB))

    def test_an_account_at_its_quota_is_reported_and_cannot_escape_by_deleting_a_bucket(self):
        self.cli("cluster", "set", "--keep-deleted", "7d")
        theirs = self.client("s3", self.cli_key("account", "create", "tenant"))
        self.cli("account", "set", "tenant", "--quota", "100KiB")
        theirs.create_bucket(Bucket="first")
        theirs.put_object(Bucket="first", Key="a", Body=bytes(100 * KIB))
        self.wait_for_problem("100.0 KiB, and rejects", code="account_quota", resource="tenant")
        remove_bucket(theirs, "first")
        theirs.create_bucket(Bucket="second")
        with self.assertRaisesRegex(ClientError, "QuotaExceeded.*trash"):
            theirs.put_object(Bucket="second", Key="a", Body=b"1")
        self.wait_for_problem("including 100.0 KiB in the trash", code="account_quota")
        self.cli("trash", "rm", *self.deleted_buckets(), "--yes")
        self.assertEqual(self.problems(code="account_quota"), "")
        wait_for(
            "the gateway accepts an upload",
            lambda: outcome(theirs.put_object, Bucket="second", Key="a", Body=b"1") == "ok",
        )


class Space(harness.ClusterTest):
    cluster_options = {
        "nodes": 1,
        "rs": "1+0",
        "drive_capacity": "128MiB",
        "settings": "[epochs]\nwrite_epoch_seconds = 1\n",
    }

    def wait_for_part(self, part, condition):
        self.cluster.wait_for_status(lambda status: condition(status["space"]["parts"][part]))

    def test_a_cluster_that_is_full_of_trash_recovers_by_removal_and_by_expiry(self):
        s3 = self.cluster.boto3(1, config={"retries": {"total_max_attempts": 1}})
        body = os.urandom(4 * MIB)

        def put(key):
            return outcome(s3.put_object, Bucket="full", Key=key, Body=body)

        self.cluster.query("bucket", "create", "full", "--keep-deleted", "7d")
        s3.create_bucket(Bucket="copy")
        others = [f"other/{number}" for number in range(4)]
        self.assertEqual({put(key) for key in (*others, "expiring")}, {"ok"})

        def is_full():  # A rejected write can leave a few MiB free.
            self.assertIn("507 InsufficientStorage", (put("a") for _ in range(40)))
            return self.cluster.problems(code="no_space")

        wait_for("the status reports a full cluster", is_full)
        text = self.cluster.wait_for_status_text("the largest part is the trash")
        self.assertIn("predastore trash rm BUCKET", text)
        self.wait_for_part("trash", lambda size: size > 20 * MIB)
        for key in others:
            s3.delete_object(Bucket="full", Key=key)
        selection = ("--deleted-since", "1h", "--prefix", "other/", "--to-bucket", "copy")
        copy = self.cluster.run_admin("bucket", "restore", "full", *selection)
        self.assertIn("Nothing was copied", copy.stderr)
        self.assertGreater(self.cluster.query("trash", "rm", "full", "--yes")["bytes"], 20 * MIB)
        wait_for("an upload fits", lambda: put("b") == "ok")

        self.cluster.query("bucket", "set", "full", "--keep-deleted", "1s")
        remove_bucket(s3, "full")
        wait_for("the bucket expires", lambda: not self.cluster.query("trash", "ls")["trashes"])
        self.wait_for_part("trash", lambda size: size == 0)
        wait_for(
            "the shards are released",
            lambda: self.cluster.node_status(1)["drives"][0]["live_bytes"] < MIB,
        )


if __name__ == "__main__":
    harness.main()
