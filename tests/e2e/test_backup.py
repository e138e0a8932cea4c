#!/usr/bin/env python3
"""The metadata of every node is deleted, and comes back from a backup: everything that was in it and not deleted since reads as
before, also what repairs have moved meanwhile. Backups by a schedule, into a bucket. PREDASTORE_RESTORE_OBJECTS=N: with N objects."""
import json
import os
import shutil
import threading
import time
import unittest

import harness
from harness import KIB, MIB, Ledger, Pattern, log, wait_for

MANY = int(os.environ.get("PREDASTORE_RESTORE_OBJECTS", "0"))


class BackupTest(harness.ClusterTest):
    def ask(self, *words, **options):
        return self.cluster.run(*words, "--dir", self.cluster.dir, **options)

    def voters(self):
        done = self.ask("meta", "ls", "--output", "json", check=False)
        members = json.loads(done.stdout)["members"] if done.returncode == 0 else []
        return [member["name"] for member in members if member["votes"]] if len(members) == 3 else []

    def lose_all_metadata_and_restore(self, backup):
        self.cluster.stop()
        for number in (1, 2, 3):
            shutil.rmtree(self.cluster.dir / f"n{number}" / "data" / "meta")
        begin = time.monotonic()
        config = self.cluster.dir / "n1" / "predastore.toml"
        done = self.cluster.run("meta", "restore", backup, "--config", config, "--yes", timeout=1800)
        log(f"restored in {time.monotonic() - begin:.1f} s: {done.stdout}")
        self.assertIn("assigns votes automatically", done.stdout)
        self.assertIn("shared settings", done.stdout)
        self.cluster.start_all()
        wait_for("all replicas vote again", lambda: sorted(self.voters()) == ["n1", "n2", "n3"], 600)

    def wait_looked_through(self):
        """All nodes have compared their drives with the restored metadata."""
        return self.cluster.wait_for_status(lambda status: any(
            "restored from a backup" in line and "3 nodes have scanned" in line
            for line in status["warnings"]), seconds=300)["warnings"]


class Restore(BackupTest):
    def put_all(self, ledger, bucket, first, count):
        for index in range(first, first + count):
            ledger.put(self.s3, bucket, f"k-{index:03}", Pattern(index, [2 * KIB, 150 * KIB + index, 2 * MIB][index % 3]))

    def move_all_shards_of(self, number):
        """A drive is lost: what it held is made anew, as other tries of later generations."""
        self.cluster.kill(number)
        shutil.rmtree(self.cluster.dir / f"n{number}" / "data" / "drives" / "0")
        self.cluster.start(number)
        self.cluster.wait_healthy(300)

    def test_every_object_of_the_backup_reads_as_before(self):
        bucket, kept, since = self.bucket("restored"), Ledger(), Ledger()
        self.put_all(kept, bucket, 0, 30)
        stop, slowest = threading.Event(), [0.0]

        def write():  # the cluster goes on while the backup is made
            client, index = self.cluster.boto3(2), 0
            while not stop.is_set():
                begin = time.monotonic()
                client.put_object(Bucket=bucket, Key=f"beside-{index}", Body=b"x" * 1000)
                slowest[0], index = max(slowest[0], time.monotonic() - begin), index + 1
        writer = threading.Thread(target=write)
        writer.start()
        backup = self.cluster.base / "metadata.backup"
        try:
            said = self.ask("meta", "backup", backup).stdout
        finally:
            stop.set()
            writer.join()
        log(f"{said}slowest PUT meanwhile: {slowest[0]:.2f} s")
        self.assertEqual(backup.stat().st_mode & 0o777, 0o600)
        self.move_all_shards_of(2)
        self.move_all_shards_of(3)
        self.put_all(since, bucket, 100, 6)
        for key in ("k-001", "k-002"):
            kept.delete(self.s3, bucket, key)
        self.s3.put_object(Bucket=bucket, Key="k-004", Body=Pattern("other", 150 * KIB).bytes())
        kept.objects.pop((bucket, "k-004"))  # its bytes of then are gone, as those of what was deleted
        time.sleep(10)
        self.lose_all_metadata_and_restore(backup)
        log(self.wait_looked_through())
        for number in (1, 2, 3):
            kept.verify(self.cluster.boto3(number), f"through node {number} after the restore")
        for (_, key) in since.objects:
            with self.assertRaises(self.s3.exceptions.ClientError):
                self.s3.head_object(Bucket=bucket, Key=key)
        self.assertFalse(json.loads(self.ask("cluster", "show", "--output", "json").stdout)["sweep"])
        for key in ("k-001", "k-002", "k-004"):  # names without data
            self.s3.delete_object(Bucket=bucket, Key=key)
        self.put_all(kept, bucket, 200, 10)
        self.cluster.wait_healthy(300)
        for number in (1, 2, 3):
            self.cluster.kill(number)
            kept.verify(self.cluster.boto3(number % 3 + 1), f"without node {number}")
            self.cluster.start(number)
            self.cluster.wait_healthy(300)

    def test_what_is_no_backup_of_this_cluster_is_refused(self):
        backup = self.cluster.base / "refused.backup"
        self.ask("meta", "backup", backup)
        config = self.cluster.dir / "n1" / "predastore.toml"
        whole = backup.read_bytes()

        def restore():
            return self.cluster.run("meta", "restore", backup, "--config", config, "--yes", check=False)
        self.assertRegex(restore().stderr, "a replica already exists.*first stop the node")
        flipped = whole[:60] + bytes([whole[60] ^ 1]) + whole[61:]
        for damaged in (whole[:-1], whole[:len(whole) // 2], flipped, whole + b"?", b""):
            backup.write_bytes(damaged)
            done = restore()
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertNotIn("replica", done.stderr)


class Schedule(BackupTest):
    def test_the_newest_backups_are_kept_in_a_bucket(self):
        self.s3.create_bucket(Bucket="backups")

        def keys():
            return [entry["Key"] for entry in self.s3.list_objects_v2(Bucket="backups").get("Contents", [])]
        words = ["meta", "schedule", "--endpoint", self.cluster.endpoint(2), "--bucket", "backups", "--prefix", "demo/",
                 "--key-file", self.cluster.dir / "root_key.toml", "--keep", 2]
        made = set()
        for count in (1, 2, 3):
            self.assertIn("every 24 h", self.ask(*words).stdout)  # a new schedule begins with a backup
            made |= set(wait_for(f"backup {count}", lambda: set(keys()) - made, 60))
        wait_for("the oldest is gone", lambda: keys() == sorted(made)[-2:], 30)
        wait_for("the result is recorded", lambda: "pending" not in self.ask("meta", "schedule").stdout, 60)
        shown = self.ask("meta", "schedule").stdout
        self.assertIn(sorted(made)[-1], shown)
        self.assertNotIn("failed", shown)
        backup = self.cluster.base / "scheduled.backup"
        backup.write_bytes(self.s3.get_object(Bucket="backups", Key=keys()[-1])["Body"].read())
        config = self.cluster.dir / "n1" / "predastore.toml"
        self.assertIn("objects", self.cluster.run("meta", "restore", backup, "--config", config, check=False).stdout)
        partial = self.cluster.run("meta", "schedule", "--keep", "3", "--dir", self.cluster.dir, check=False)
        self.assertEqual(partial.returncode, 2)
        self.ask("meta", "schedule", "--off")


@unittest.skipUnless(MANY, "PREDASTORE_RESTORE_OBJECTS is not set")
class ManyObjects(BackupTest):
    def bench(self, *words):
        common = ["bench", "get", "--size", 1000, "--objects", MANY, "--concurrency", 64, "--warm-up", "0s", "--bucket", "many",
                  "--duration", "6h"]
        return self.ask(*common, *words, timeout=6 * 3600).stdout

    def test_many_objects_come_back(self):
        self.ask("cluster", "set", "--inline-max", 0)  # each has a chunk, and shards on all nodes
        begin = time.monotonic()
        self.bench("--keep", "--requests", 1)
        log(f"{MANY} objects in {time.monotonic() - begin:.0f} s")
        self.cluster.expect_status(objects=MANY)
        backup, begin = self.cluster.base / "many.backup", time.monotonic()
        said = self.ask("meta", "backup", backup, timeout=1800).stdout
        log(f"backup in {time.monotonic() - begin:.1f} s: {said}")
        self.lose_all_metadata_and_restore(backup)
        log(self.wait_looked_through())
        log(self.bench("--prepared", "--verify", "--requests", MANY))  # exit code 1 when one fails
        self.cluster.wait_healthy(3600)


if __name__ == "__main__":
    harness.main()
