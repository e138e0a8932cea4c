#!/usr/bin/env python3
"""A node that grows online gets metadata copies, and no start or command prefers older metadata."""
import shutil
import subprocess

import harness
import test_server_directory
from observe import only_a_drive_may_fail


class GrownNode(test_server_directory.DirectoryTest):
    def command(self, *words, succeeds=True):
        done = self.run_admin(*words)
        self.assertEqual(done.returncode == 0, succeeds, done)
        return done.stdout + done.stderr

    def start(self):
        self.process = self.serve()
        return sorted(bucket["Name"] for bucket in self.first_answer()["Buckets"])

    def test_copies_are_created_verified_and_preferred(self):
        meta, snapshot = self.directory / "data/meta", self.base / "snapshot"
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.first_answer()
        for name in "bc":
            self.command("drive", "add", self.base / name)
        self.wait_for_status(only_a_drive_may_fail)
        self.boto3().create_bucket(Bucket="early")
        self.command("meta", "backup", self.base / "backup")
        self.end(self.process)
        shutil.copytree(meta, snapshot)

        # fsck reports a damaged standby copy, and the node replaces it.
        table = next(self.base.glob("*/metadata/copy/checkpoint.*/*.sst"))
        table.write_bytes(table.read_bytes()[::-1])
        self.assertIn("checksum mismatch", self.command("fsck", succeeds=False))
        self.assertEqual(self.start(), ["early"])
        self.wait_for_status(only_a_drive_may_fail)
        self.boto3().create_bucket(Bucket="late")
        self.end(self.process)
        self.assertIn("state verified", self.command("fsck"))

        # Neither a backup nor a snapshot replaces the newer standby copy.
        shutil.rmtree(meta)
        rejection = self.command("meta", "restore", self.base / "backup", "--yes", succeeds=False)
        self.assertIn("/metadata/copy/meta", rejection)
        snapshot.rename(meta)
        self.assertEqual(self.start(), ["early", "late"])

    def grow_and_roll_back(self):
        """Leaves the first disk running alone, from a snapshot that predates the other disks."""
        snapshot = self.base / "snapshot"
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.first_answer()
        self.boto3().create_bucket(Bucket="early")
        self.end(self.process)
        shutil.copytree(self.directory, snapshot, ignore=shutil.ignore_patterns("reserve"))
        self.start()
        client = self.boto3()
        for index in range(20):  # the standby's log starts after the other history's last entry
            client.put_object(Bucket="early", Key=str(index), Body=b"")
        for name in "bc":
            self.command("drive", "add", self.base / name)
        self.wait_for_status(only_a_drive_may_fail)
        client.create_bucket(Bucket="grown")
        self.end(self.process)
        shutil.rmtree(self.directory)
        snapshot.rename(self.directory)
        self.assertEqual(self.start(), ["early"])
        self.directories = [self.directory, self.base / "b", self.base / "c"]

    def diverge(self):
        self.grow_and_roll_back()
        self.boto3().create_bucket(Bucket="alone")
        self.end(self.process)
        done = subprocess.run([harness.BINARY, "server", *self.directories],
                              capture_output=True, text=True, timeout=60, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("was rolled back or has diverged", done.stderr)

    def test_a_rollback_without_client_writes_fails_over(self):
        self.grow_and_roll_back()
        self.end(self.process)
        self.assertEqual(self.start(), ["early", "grown"])

    def test_a_diverged_data_directory_can_be_discarded(self):
        self.diverge()
        (self.directory / "data/meta").rename(self.directory / "data/discarded")
        self.assertEqual(self.start(), ["early", "grown"])

    def test_a_diverged_data_directory_can_be_kept(self):
        self.diverge()
        for drive in self.directories[1:]:
            (drive / "metadata").rename(drive / "discarded")
        self.command("meta", "recover", "--accept-loss", "--yes")
        self.assertEqual(self.start(), ["alone", "early"])


if __name__ == "__main__":
    harness.main()
