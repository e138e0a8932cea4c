#!/usr/bin/env python3
"""Disks of one machine are added, swapped, unmounted and rolled back. No object is lost."""
import os
import shutil
import subprocess
import sys
import unittest

import harness
import test_server_directory
from harness import BINARY, KIB, Ledger, Pattern

BUCKET = "kept"
PRIVATE_MOUNTS = "PREDASTORE_TEST_PRIVATE_MOUNTS"


class Disks(test_server_directory.DirectoryTest):
    def setUp(self):
        super().setUp()
        self.directories = [self.directory, self.base / "b", self.base / "c"]
        self.ledger = Ledger()

    def create(self):
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.first_answer()
        self.boto3().create_bucket(Bucket=BUCKET)
        self.write("first")
        self.wait_redundant()

    def start(self, situation):
        self.process = self.serve()
        self.first_answer()
        self.ledger.verify(self.boto3(), situation)

    def write(self, prefix):
        client = self.boto3()
        for key in (f"{prefix}-{index}" for index in range(6)):
            self.ledger.put(client, BUCKET, key, Pattern(key, 200 * KIB))

    def wait_redundant(self):
        self.wait_for_status(lambda status: "any 1 drive;" in status["may_fail"], state="healthy")

    def drive(self, *words):
        command = [BINARY, "drive", *words, "--config", self.directory / "predastore.toml"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stderr

    def states(self):
        return [drive["state"] for drive in self.expect_status()["nodes"][0]["drives"]]

    def assert_degraded_by_one_drive(self):
        config = self.directories[2] / "metadata/node/predastore.toml"
        status = harness.ConfigObserver(config).expect_status(state="degraded")
        working = [drive for drive in status["nodes"][0]["drives"] if drive["state"] != "failed"]
        self.assertEqual([drive["reconciled"] for drive in working], [True, True])

    def test_saved_files_follow_drive_changes(self):
        first, second, third = self.directories
        added, removed = self.base / "added", self.base / "removed"
        self.create()
        self.assertIn("removed did not exist and was created", self.drive("add", removed))
        key = removed / "metadata/node/node.key"
        harness.wait_for("the key is saved", key.exists, 60)
        self.assertEqual(key.stat().st_mode & 0o777, 0o600)
        self.drive("remove", removed)
        harness.wait_for("the key is deleted", lambda: not key.exists(), 60)
        added.mkdir()
        self.assertNotIn("did not exist", self.drive("add", added))
        harness.wait_for("the map is saved", (added / "drives.map").exists, 60)
        self.write("later")
        self.wait_redundant()
        self.end(self.process)

        shutil.rmtree(first)
        third.rename(first)
        self.directory = third
        self.start("with the first disk lost, and another one at its path")
        self.assertEqual(self.states(), ["ok"] * 4)
        self.end(self.process)

        (third / "ca.key").unlink()
        self.start("with the CA key taken offline")
        saved = second / "metadata/node/ca.key"
        harness.wait_for("the saved CA key is deleted", lambda: not saved.exists(), 60)

    def test_a_recent_rollback_is_rebuilt_without_a_read(self):
        _, second, third = self.directories
        snapshot = self.base / "snapshot"
        self.create()
        self.end(self.process)
        shutil.copytree(second, snapshot, ignore=shutil.ignore_patterns("reserve"))
        self.start("before the rollback")
        self.write("later")
        self.end(self.process)
        shutil.rmtree(second)
        snapshot.rename(second)
        self.process = self.serve()
        self.first_answer()
        self.wait_redundant()
        self.end(self.process)
        shutil.rmtree(third)
        self.start("with one disk rolled back and another one lost")

    def test_a_rejected_start_does_not_rewrite_the_configuration(self):
        def assert_rejected(reason):
            done = subprocess.run([BINARY, "server", *self.directories, added], text=True,
                                  capture_output=True, timeout=120, check=False)
            self.assertIn(reason, done.stderr)
            self.assertEqual(config.read_text(), before)
            self.assertFalse(added.exists())
        self.create()
        added, config = self.base / "added", self.directory / "predastore.toml"
        before = config.read_text()
        assert_rejected("another process uses it")
        self.end(self.process)
        shutil.rmtree(self.directory / "data/meta")
        for directory in self.directories:
            shutil.rmtree(directory / "metadata/copy", ignore_errors=True)
        assert_rejected("no in-sync metadata copy")

    def test_a_mistyped_path_in_the_configuration_does_not_become_a_drive(self):
        def assert_rejected(path, reason):
            config.write_text(before.replace(f'"{old}"', f'"{path}"'))
            self.assertIn(reason, self.run_admin("config", "check").stderr)
            self.assertIn(reason, self.refuse("--config", config))
            self.assertEqual(drive_list.read_text(), listed)
            self.assertFalse((path / "drive.id").exists())
        self.create()
        self.end(self.process)
        config, drive_list = self.directory / "predastore.toml", self.directory / "data/drives.list"
        before, listed = config.read_text(), drive_list.read_text()
        old, typo, empty = self.directories[2], self.base / "typo", self.base / "empty"
        empty.mkdir()
        assert_rejected(typo, f"the drive at {old} is intact")
        assert_rejected(empty, f"the drive at {old} is intact")
        moved = self.base / "disk/drive"
        moved.parent.mkdir()
        old.rename(moved)
        assert_rejected(moved.parent, f"{moved.parent} contains other files")
        assert_rejected(typo, f"{typo} does not exist")
        self.assertFalse(typo.exists())

        typo.mkdir()  # as the error advises for a replacement
        self.directories = ["--config", config]
        self.start("with a replacement at another path")
        self.wait_redundant()

    @unittest.skipUnless(os.environ.get(PRIVATE_MOUNTS), "only root may mount")
    def test_nothing_is_written_beneath_a_mount_point(self):
        def mount(point):
            subprocess.run(["mount", "--bind", point.with_suffix(".disk"), point], check=True)
        for point in self.directories:
            point.mkdir()
            point.with_suffix(".disk").mkdir()
            mount(point)
            self.addCleanup(subprocess.run, ["umount", "--lazy", point], check=False)
        self.create()
        for point in self.directories[:2]:
            self.end(self.process)
            subprocess.run(["umount", point], check=True)
            self.start(f"without {point.name}")
            self.assert_degraded_by_one_drive()
            self.write(point.name)
            self.end(self.process)
            self.assertEqual(list(point.iterdir()), [])
            mount(point)
            self.start(f"with {point.name} mounted again")
            self.wait_redundant()
            self.assertEqual(self.states(), ["ok"] * 3)

    @unittest.skipUnless(os.environ.get(PRIVATE_MOUNTS), "only root may mount")
    def test_a_mount_of_the_service_sandbox_is_not_expected_outside_it(self):
        _, plain, mounted = self.directories
        disk = self.base / "disk"
        for directory in plain, mounted, disk:
            directory.mkdir()
        # systemd binds a state directory onto itself, whether or not a disk is mounted there.
        mounts = (plain, plain), (disk, mounted), (mounted, mounted)
        for source, point in mounts:
            subprocess.run(["mount", "--make-private", "--bind", source, point], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", "--quiet", point], check=False)
        self.create()
        self.end(self.process)
        for _, point in mounts:
            subprocess.run(["umount", point], check=True)

        self.start("without the disk")
        self.assertEqual(self.states(), ["ok", "ok", "failed"])
        self.end(self.process)
        self.assertEqual(list(mounted.iterdir()), [])

        subprocess.run(["mount", "--bind", disk, mounted], check=True)
        shutil.rmtree(plain)
        plain.mkdir()
        self.start("with an empty directory that never was a disk")
        self.assertTrue((plain / "drive.id").exists())
        self.wait_redundant()

    @unittest.skipUnless(os.environ.get(PRIVATE_MOUNTS), "only root may mount")
    def test_a_mount_of_the_service_sandbox_does_not_replace_a_disk_of_fstab(self):
        def bind(source, point):
            subprocess.run(["mount", "--make-private", "--bind", source, point], check=True)
            self.addCleanup(subprocess.run, ["umount", "--lazy", "--quiet", point], check=False)
        _, bound, mounted = self.directories
        disk, fstab = self.base / "disk", self.base / "fstab"
        for directory in bound, mounted, disk:
            directory.mkdir()
        fstab.write_text(f"{bound} {bound}/ none bind\nLABEL=disk {mounted} ext4 nofail 0 2\n")
        for pair in (fstab, "/etc/fstab"), (bound, bound), (disk, mounted), (mounted, mounted):
            bind(*pair)
        self.create()
        self.assertEqual(self.states(), ["ok"] * 3)
        self.end(self.process)

        for _ in range(2):
            subprocess.run(["umount", mounted], check=True)
        bind(mounted, mounted)
        self.start("with only the mount of the sandbox")
        self.assertEqual(self.states(), ["ok", "ok", "failed"])
        self.end(self.process)
        self.assertEqual(list(mounted.iterdir()), [])

        fstab.write_text("")
        self.start("with a mount point that only drives.map lists")
        self.assertTrue((mounted / "drive.id").exists())
        self.wait_redundant()


if __name__ == "__main__":
    if not os.environ.get(PRIVATE_MOUNTS):
        probe = subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False)
        if probe.returncode == 0:
            os.environ[PRIVATE_MOUNTS] = "1"
            os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.argv])
    harness.main()
