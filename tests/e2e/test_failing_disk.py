#!/usr/bin/env python3
"""A single node whose disks are about to go: read-only file systems, a clean stop, a removed drive
and damaged metadata."""
import json
import os
import shutil
import subprocess
import time

from botocore.exceptions import ClientError

import disks
import harness
from harness import KIB, MIB, Pattern
from test_server_directory import DirectoryTest


class FailingDisk(DirectoryTest):
    def install(self, drives):
        self.disk = self.base / "disk"
        disks.mount_tmpfs(self.disk)
        self.addCleanup(disks.unmount, self.disk)
        self.directories = [self.disk / name for name in drives]
        self.directory = self.directories[0]
        self.objects = {}
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.first_answer()
        self.wait_healthy()
        self.boto3().create_bucket(Bucket="data")
        self.put("first")

    def start(self):
        self.process = self.serve()
        self.first_answer()

    def crash(self):
        self.process.kill()
        self.process.wait()

    def put(self, prefix):
        client = self.boto3()
        for size in (10, 8 * KIB, 2 * MIB):
            for options in ({}, {"ServerSideEncryption": "AES256"}):
                key = f"{prefix}-{len(self.objects)}"
                self.objects[key] = Pattern(len(self.objects), size).bytes()
                client.put_object(Bucket="data", Key=key, Body=self.objects[key], **options)

    def check_objects(self):
        client = self.boto3()
        listed = client.list_objects_v2(Bucket="data")["Contents"]
        self.assertEqual([each["Key"] for each in listed], sorted(self.objects))
        for key, body in self.objects.items():
            self.assertTrue(client.get_object(Bucket="data", Key=key)["Body"].read() == body, key)

    def check_read_only_start(self):
        disks.mount("-o", "remount,ro", self.disk)
        before = harness.sha256_of_tree(self.disk)
        self.assertEqual(self.run_admin("fsck").stdout.count("; 0 problems"), len(self.directories))
        self.assertIn("cannot rebuild the index", self.run_admin("fsck", "--repair-kv").stdout)
        self.start()
        self.wait_for_status(
            lambda status: all(each["code"] != "drive_rebuilding" for each in status["problems"]),
            state="degraded",
        )
        self.wait_for_problem("serves only reads", code="read_only")
        self.assertNotIn("verifying its shards", self.status_text())
        self.check_objects()

        disks.mount("-o", "remount,rw", self.disk)  # The server must still write nothing.
        client = self.boto3()
        for change in (client.put_object, client.delete_object):
            with self.assertRaisesRegex(ClientError, "file system is read-only"):
                change(Bucket="data", Key="first-0")
        for command in (("key", "create"), ("drive", "remove", self.directories[-1])):
            self.assertIn("serves only reads", self.run_admin(*command).stderr)
        self.end(self.process)
        self.assertEqual(self.process.returncode, 0)
        self.assertEqual(harness.sha256_of_tree(self.disk), before)

        self.start()
        self.wait_healthy()
        self.put("later")
        self.check_objects()

    def test_one_read_only_drive_is_readable_after_a_crash(self):
        self.install("a")
        self.end(self.process)
        self.start()
        self.put("unflushed")
        self.crash()
        self.check_read_only_start()

    def test_read_only_drives_are_readable_without_indexes_and_the_active_metadata(self):
        self.install("abc")
        self.crash()
        for lost in ("a/data/meta", "b/kv", "c/kv"):
            shutil.rmtree(self.disk / lost)
        self.check_read_only_start()

    def test_a_restore_after_a_clean_stop_loses_nothing(self):
        self.install("a")
        self.end(self.process)
        self.expect_not_logged("failed to confirm")
        shutil.rmtree(self.directory / "data/meta")
        done = self.run_admin("meta", "restore", "--from-drives", "--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.start()
        self.check_objects()

    def test_a_drive_is_released_after_the_replacing_checkpoint(self):
        self.install("abcd")
        self.wait_for_status(lambda status: (status.get("journal") or {}).get("checkpoint_ms"))
        before = self.expect_status()["journal"]["checkpoint_ms"]
        done = self.run_admin("drive", "remove", self.directories[-1])
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertGreater(self.expect_status()["journal"]["checkpoint_ms"], before)
        self.expect_log("a drive is leaving")

    def test_fsck_as_root_leaves_only_files_of_the_owner(self):
        self.install("a")
        self.assertIn("Stop that server first", self.run_admin("fsck").stderr)
        self.end(self.process)
        self.base.chmod(0o755)
        for path in self.disk.glob("**/*"):  # also directories; the server is stopped
            os.chown(path, 65534, 65534)
        done = self.run_admin("fsck")
        self.assertEqual(done.returncode, 0, done)
        self.assertEqual({path.stat().st_uid for path in harness.find_files(self.disk)}, {65534})

    def test_fsck_finds_a_damaged_table_and_the_recovery_replaces_it(self):
        self.install("a")
        self.end(self.process)
        for path in (self.directory / "data/meta/state").glob("*.sst"):
            path.write_bytes(b"damage" + path.read_bytes()[6:])
        done = self.run_admin("fsck")
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stdout, "the replica in .* is damaged: .*`predastore recover`")
        done = self.run_admin("recover", "--yes")
        self.assertEqual(done.returncode, 0, done)
        self.start()
        self.check_objects()

    def test_fsck_and_recover_report_recorded_damage_of_the_node_in_a_directory(self):
        self.install("abc")
        self.end(self.process)
        (self.directory / "data/meta/state/DAMAGED").touch()
        fault = {"directory": str(self.directory / "data/meta"), "detail": "bad block",
                 "found_ms": int(time.time() * 1000)}
        (self.directory / "data/meta/state.fault").write_text(json.dumps(fault))
        for command, code, text in (("fsck", 1, "is damaged"), ("recover", 0, "a passive copy")):
            words = [harness.BINARY, command, "--dir", self.directory]
            done = subprocess.run(words, capture_output=True, text=True, timeout=120, check=False)
            self.assertEqual(done.returncode, code, done)
            self.assertIn(text, done.stdout)
        self.start()
        self.expect_log("failed over to a metadata copy")
        self.wait_for_problem("bad block", code="metadata_disk")
        self.check_objects()

    def test_a_damaged_only_replica_names_the_recovery(self):
        self.install("a")
        self.end(self.process)
        for path in (self.directory / "data/meta/raft").glob("vote*"):
            path.write_bytes(b"x" * path.stat().st_size)
        self.process = self.serve()
        self.expect_log("run `predastore recover`")
        self.wait_for_status(
            lambda status: status["problems"][0].get("command") == "predastore recover",
            partial=True,
        )
        harness.wait_for("the fault is saved", (self.directory / "data/meta/state.fault").exists)
        self.crash()
        done = self.run_admin("recover", "--yes")
        self.assertEqual(done.returncode, 0, done)
        self.start()
        self.wait_for_problem("vote", code="metadata_disk")


if __name__ == "__main__":
    harness.main()
