#!/usr/bin/env python3
"""Subvolumes of one disk count as one disk, in redundancy and in free space."""
import shutil
import subprocess

import disks
import harness
import test_server_directory


class SharedDisks(test_server_directory.DirectoryTest):
    def test_btrfs_subvolumes_are_one_disk(self):
        image, point = self.base / "image", self.base / "disk"
        point.mkdir()
        subprocess.run(["truncate", "-s", "900M", image], check=True)
        subprocess.run(["mkfs.btrfs", "-q", image], check=True)
        try:
            disks.mount("-o", "loop", image, point)
        except subprocess.CalledProcessError:
            self.skipTest("the kernel cannot mount btrfs")
        self.addCleanup(disks.unmount, point)
        self.directories = [point / name for name in "abc"]
        self.directory = self.directories[0]
        for directory in self.directories:
            subprocess.run(["btrfs", "-q", "subvolume", "create", directory], check=True)
        free_bytes = shutil.disk_usage(point).free
        self.serve("--s3-port", self.port)
        status = self.wait_for_status(lambda status: status.get("file_system_failures_left") == 0)
        self.assertRegex(status["may_fail"], "^nothing: .* share a disk")
        self.assertLess(status["capacity"]["writable_bytes"], free_bytes * 2 // 3)
        self.assertIn("share one file system", self.problems(code="shared_file_system"))


if __name__ == "__main__":
    harness.main()
