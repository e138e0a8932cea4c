#!/usr/bin/env python3
"""Every metadata replica is lost, and the data drives restore the cluster."""

import contextlib
import datetime
import re
import shutil
import threading
import time

import botocore.exceptions

import harness
from declared_server import kill
from harness import KIB, Ledger, Pattern, wait_for
from iam_clients import allow, client, outcome
from joined_cluster import JoinedClusterTest
from lost_metadata import lose_metadata, restore_cluster, run_restore, wait_for_recovery_point
from one_server import OneServerTest, statement

RETAIN_UNTIL = datetime.datetime(2099, 1, 1, tzinfo=datetime.UTC)


def last_index(journal_file):
    return int(journal_file.name.split("-")[4])


def snapshot(directory):
    return {path: (path.stat().st_size, path.stat().st_ctime_ns) for path in directory.rglob("*")}


class Load(threading.Thread):
    """Writes locked and tagged versions, inline or not and encrypted or not, until it fails."""

    def __init__(self, s3):
        super().__init__(daemon=True)
        self.s3, self.acknowledged, self.required = s3, [], []
        s3.create_bucket(Bucket="locked", ObjectLockEnabledForBucket=True)
        self.start()
        wait_for("versions are written", lambda: len(self.acknowledged) >= 12, 120)

    @staticmethod
    def body(number):
        return Pattern(number, 100 if number % 2 else 100 * KIB).bytes()

    def run(self):
        with contextlib.suppress(botocore.exceptions.BotoCoreError, self.s3.exceptions.ClientError):
            for number in range(1000):
                response = self.s3.put_object(
                    Bucket="locked",
                    Key=f"key{number % 5}",
                    Body=self.body(number),
                    Tagging=f"number={number}",
                    ObjectLockMode="COMPLIANCE",
                    ObjectLockRetainUntilDate=RETAIN_UNTIL,
                    **({"ServerSideEncryption": "aws:kms"} if number % 4 < 2 else {}),
                )
                self.acknowledged.append(response["VersionId"])
                time.sleep(0.1)

    def wait_until_protected(self, status):
        self.required = list(self.acknowledged)
        wait_for_recovery_point(status)

    def verify(self, test, s3):
        """The required versions are listed, and every listed version is complete."""
        versions = s3.list_object_versions(Bucket="locked")["Versions"]
        test.assertLessEqual(set(self.required), {each["VersionId"] for each in versions})
        for version in versions:
            name = {"Bucket": "locked", "Key": version["Key"], "VersionId": version["VersionId"]}
            number = int(s3.get_object_tagging(**name)["TagSet"][0]["Value"])
            response = s3.get_object(**name)
            test.assertEqual(response["Body"].read(), self.body(number))
            test.assertEqual(response.get("ServerSideEncryption") == "aws:kms", number % 4 < 2)
            test.assertEqual(response["ObjectLockRetainUntilDate"], RETAIN_UNTIL)
        test.assertEqual(outcome(s3.delete_object, **name), "403 AccessDenied")


class ThreeNodes(JoinedClusterTest):
    cluster_options = {"settings": "[epochs]\nwrite_epoch_seconds = 1"}

    def assert_rejected(self, message, *words):
        before = snapshot(self.cluster.dir / "n1")
        done = run_restore(self.cluster.config(1), "--yes", *words)
        self.assertNotEqual(done.returncode, 0)
        self.assertRegex(done.stdout, message)
        self.assertEqual(snapshot(self.cluster.dir / "n1"), before)

    def test_all_metadata_and_a_drive_are_lost_under_load(self):
        cluster, ledger, bucket = self.cluster, Ledger(), self.bucket("plain")
        iam = client(cluster, "iam")
        iam.create_user(UserName="reader")
        iam.put_user_policy(UserName="reader", PolicyName="p", PolicyDocument=allow("s3:Get*"))
        reader = client(cluster, "s3", iam.create_access_key(UserName="reader")["AccessKey"])
        for seed in range(6):  # overwrites each key
            ledger.put(self.s3, bucket, f"key{seed % 3}", Pattern(seed, 256 * KIB))
        ledger.delete(self.s3, bucket, "key2")
        cluster.wait_for_status(garbage_pending=0)
        self.assertEqual(run_restore(cluster.config(2), "--dry-run").returncode, 0)
        load = Load(cluster.boto3(2))
        load.wait_until_protected(cluster.expect_status)

        cluster.kill(1)
        self.assert_rejected("a replica already exists|node n. has a metadata replica")
        shutil.rmtree(cluster.dir / "n1/data/meta")
        (cluster.dir / "n1/data/meta").mkdir()
        self.assert_rejected("node n. has a metadata replica")
        lose_metadata(cluster)
        load.join()
        shutil.rmtree(cluster.dir / "n1/data/drives/0")
        self.assert_rejected("failed to reach n3 at 127", "--without-node", "n2")
        drive = cluster.dir / "n2/data/drives/0"
        self.assert_rejected("too few drives", "--drive", drive, "--without-node", "n3")

        restore_cluster(cluster)
        self.assertIn("restored from the drives", cluster.warnings())
        load.verify(self, cluster.boto3(3))
        ledger.verify(reader)
        self.assertEqual(outcome(reader.list_buckets), "403 AccessDenied")
        self.assertEqual(cluster.boto3(1).list_objects_v2(Bucket=bucket)["KeyCount"], 2)


class TwoDrives(OneServerTest):
    def journal_files(self, pattern="*"):
        return sorted(harness.find_files(self.base, f"journal/psj1-{pattern}"), key=last_index)

    def put(self, key):
        """Returns the last entry of the segment that records the object."""
        self.s3.put_object(Bucket="data", Key=key, Body=key)
        return wait_for_recovery_point(self.expect_status)["index"]

    def keys(self):
        return [each["Key"] for each in self.s3.list_objects_v2(Bucket="data")["Contents"]]

    def lose_metadata(self):
        self.stop()
        shutil.rmtree(self.base / "data/data/meta")

    def restore(self, *words):
        done = run_restore(self.config, "--yes", *words)
        self.assertEqual(done.returncode, 0)
        self.start("second")
        return done.stdout

    def assert_unchanged(self, code, message, *words):
        before = snapshot(self.base)
        done = run_restore(self.config, *words)
        self.assertEqual(done.returncode, code)
        self.assertRegex(done.stdout, message)
        self.assertEqual(snapshot(self.base), before)
        return done.stdout

    @contextlib.contextmanager
    def damaged(self, paths):
        contents = {path: path.read_bytes() for path in paths}
        for path, content in contents.items():
            path.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
        yield
        for path, content in contents.items():
            path.write_bytes(content)

    def test_the_drive_with_the_metadata_is_lost_under_load(self):
        self.start("second")
        reader = self.client("s3", self.user("reader", statement("Allow", "s3:List*")))
        load = Load(self.s3)
        load.wait_until_protected(self.expect_status)
        self.stop()
        load.join()
        shutil.rmtree(self.base / "data")
        (self.base / "data").mkdir()
        command = [harness.BINARY, "server", "data", "second", "--s3-port", str(self.port)]
        self.assertRegex(self.execute(command, {}).stderr, "`predastore recover .*data .*second`")

        shutil.copytree(self.base / "second/metadata/node", self.base / "data", dirs_exist_ok=True)
        waiting = self.spawn(command, {})
        self.expect_log("meta restore --from-drives")
        self.assertIn("is in use", run_restore(self.config, "--yes").stdout)
        kill(waiting)
        self.assert_unchanged(0, "recovery point +20", "--dry-run", "--yes")
        self.assert_unchanged(2, "repeat the command with --yes")
        self.restore()
        self.wait_healthy()
        load.verify(self, self.s3)
        self.assertEqual(outcome(reader.list_objects_v2, Bucket="locked"), "ok")

    def test_damage_is_reported_and_never_skipped(self):
        self.start("second")
        self.put("first")
        self.stop()
        self.journal_files("e-*")[-1].unlink()
        self.start("second")
        self.expect_log("redundancy changed")
        before, gap, _ = [self.put(key) for key in ("second", "third", "fourth")]
        self.lose_metadata()
        for keyring in harness.find_files(self.base, "keyring"):
            keyring.rename(keyring.with_name("hidden"))

        with self.damaged(self.journal_files("e-*")):
            self.assert_unchanged(1, "no checkpoint is readable", "--yes")
        segment = [each for each in self.journal_files("s-*") if last_index(each) == gap]
        with self.damaged([path for path in segment if path.suffix == ".0"]):
            self.assert_unchanged(0, "has 1 unreadable journal file", "--dry-run")
        with self.damaged(segment):
            self.assert_unchanged(1, "gap after entry .* is damaged.* --until", "--yes")
        identity = self.base / "second/drive.id"
        own = identity.read_bytes()
        shutil.copy(harness.ROOT / "tests/golden/drive_v1.id", identity)
        self.assert_unchanged(1, "drive of another cluster", "--yes")
        identity.write_bytes(own)

        for path in self.journal_files("e-*")[-2:]:
            path.write_bytes(b"damaged")
        output = self.restore("--until", before + 1)
        self.assertIn("starts from the previous checkpoint", output)
        self.assertEqual(self.keys(), ["first", "second"])
        self.put("fifth")
        self.lose_metadata()
        self.restore("--history", re.search(r"history +(\d+)", output)[1])
        self.assertEqual(self.keys(), ["first", "fourth", "second", "third"])

    def test_default_encryption_covers_the_journal_and_follows_a_rotation(self):
        self.start("second")
        self.put("a-telling-name")
        self.cli("cluster", "set", "--encryption", "on")
        self.wait_for(
            "the plaintext is deleted",
            lambda: all(path.name.split("-")[9] == "1" for path in self.journal_files()),
        )
        self.cli("kms", "rotate", "--watch")
        self.cli("kms", "export", "exported")
        retire = ("kms", "retire", "default", 1, "--force", "--yes")
        self.wait_for("the key is retired", lambda: self.cli(*retire, check=False).returncode == 0)
        self.put("another-telling-name")
        status = self.wait_for_status(lambda status: "journal" in status)
        self.assertTrue(status["journal"]["encrypted"])
        self.lose_metadata()
        self.assertFalse(any(b"telling" in path.read_bytes() for path in self.journal_files()))
        for keyring in harness.find_files(self.base, "keyring"):
            keyring.unlink()
        self.assert_unchanged(1, "master key default:2.*--keyring", "--yes")
        self.restore("--keyring", self.base / "exported")
        self.cli("kms", "import", "exported")
        for key in ("a-telling-name", "another-telling-name"):
            body = self.s3.get_object(Bucket="data", Key=key)["Body"].read()
            self.assertEqual(body.decode(), key)


if __name__ == "__main__":
    harness.main()
