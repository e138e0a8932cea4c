#!/usr/bin/env python3
"""The recipe for s3fs. test_mounts.py covers further file operations."""

import pathlib

import disks
import harness
import recipes


class S3fs(recipes.RecipeTest):
    page = "applications/s3fs.md"
    paths = ("/etc/passwd-s3fs", "/mnt")

    def test_files_become_objects_and_survive_a_new_mount(self) -> None:
        # A concurrent test that creates a mount namespace would otherwise keep s3fs running.
        disks.enter_mount_namespace()
        self.path("/etc").mkdir()
        mount = self.path("/mnt/shared")
        self.addCleanup(self.app.run, "umount --lazy /mnt/shared", codes=(0, 1, 32))
        self.follow("Set up")
        self.follow("Mount")
        self.follow("Check the mount")
        stored = self.s3.get_object(Bucket="shared", Key="check")["Body"].read()
        self.assertEqual(stored, pathlib.Path("/etc/os-release").read_bytes())

        files = self.write_files(mount / "new")
        (mount / "new").rename(mount / "moved")
        self.app.run("umount /mnt/shared")
        self.follow("Mount")
        self.assertEqual(harness.sha256_of_tree(mount / "moved"), files)
        self.assertEqual(self.object_keys("shared", "new"), [])


if __name__ == "__main__":
    harness.main()
