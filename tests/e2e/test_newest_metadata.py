#!/usr/bin/env python3
"""A node that grows online gets metadata copies, and no start or command prefers older metadata."""
import shutil
import subprocess
import unittest

import harness
import test_server_directory


class GrownNode(unittest.TestCase):
    tls = False
    boto3 = harness.Cluster.boto3
    setUp = test_server_directory.ServerDirectory.setUp
    endpoint = test_server_directory.ServerDirectory.endpoint
    serve = test_server_directory.ServerDirectory.serve
    end = test_server_directory.ServerDirectory.end
    read_keys = test_server_directory.ServerDirectory.read_keys
    first_answer = test_server_directory.ServerDirectory.first_answer
    status = test_server_directory.ServerDirectory.status

    def command(self, *words, succeeds=True):
        done = subprocess.run(
            [harness.BINARY, *words, "--config", self.directory / "predastore.toml"],
            capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode == 0, succeeds, done)
        return done.stdout + done.stderr

    def wait_redundant(self):
        harness.wait_for("any drive may fail",
                         lambda: self.status().get("may_fail") == "any 1 drive; no node", 120)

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
        self.wait_redundant()
        self.boto3().create_bucket(Bucket="early")
        self.command("meta", "backup", self.base / "backup")
        self.end(self.process)
        shutil.copytree(meta, snapshot)

        # fsck reports a damaged standby copy, and the node replaces it.
        table = next(self.base.glob("*/metadata/copy/checkpoint.*/*.sst"))
        table.write_bytes(table.read_bytes()[::-1])
        self.assertIn("checksum mismatch", self.command("fsck", succeeds=False))
        self.assertEqual(self.start(), ["early"])
        self.wait_redundant()
        self.boto3().create_bucket(Bucket="late")
        self.end(self.process)
        self.assertIn("state verified", self.command("fsck"))

        # Neither a backup nor a snapshot replaces the newer standby copy.
        shutil.rmtree(meta)
        rejection = self.command("meta", "restore", self.base / "backup", "--yes", succeeds=False)
        self.assertIn("/metadata/copy/meta", rejection)
        snapshot.rename(meta)
        self.assertEqual(self.start(), ["early", "late"])


if __name__ == "__main__":
    harness.main()
