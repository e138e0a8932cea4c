#!/usr/bin/env python3
"""Buckets as file systems: s3fs, and the mount command of rclone. A tree is copied in, renamed, changed, compared and deleted."""
import os
import pathlib
import shutil
import subprocess
import unittest

import disks
import harness
from harness import MIB, Pattern, wait_for


def is_mounted(path):
    return any(line.split()[1] == str(path) for line in pathlib.Path("/proc/self/mounts").read_text().splitlines())


class Mounts(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        absent = [name for name in ("s3fs", "rclone", "fusermount3") if not shutil.which(name)]
        if absent:
            raise unittest.SkipTest(f"{' and '.join(absent)} not here (scripts/install_dependencies --test)")
        try:
            os.close(os.open("/dev/fuse", os.O_RDWR))
        except OSError as error:
            raise unittest.SkipTest(f"/dev/fuse cannot be used: {error}") from None
        # A concurrent test that creates a mount namespace would copy the mount, and keep its program running.
        disks.enter_mount_namespace()
        super().setUpClass()
        cls.tree = cls.cluster.base / "tree"
        for number in range(30):
            path = cls.tree / f"dir {number % 4}" / f"file+{number} ü&c"
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(Pattern(f"mount {number}", number * 5003).bytes())
        Pattern("mount", 21 * MIB + 3).write_to(cls.tree / "big")
        cls.digests = harness.sha256_of_tree(cls.tree)

    def mount(self, words, env):
        at = self.cluster.base / self._testMethodName
        at.mkdir()
        log = open(self.cluster.base / f"{at.name}.log", "w")
        program = subprocess.Popen([str(at if word == "AT" else word) for word in words], env=env, stdout=log, stderr=log)
        self.addCleanup(log.close)
        self.addCleanup(program.wait, 60)
        self.addCleanup(subprocess.run, ["fusermount3", "-u", "-z", str(at)], check=False)
        wait_for(f"{words[0]} mounts: {log.name}", lambda: is_mounted(at) or program.poll() is not None, 60)
        self.assertIsNone(program.poll(), pathlib.Path(log.name).read_text())
        return at

    def files_in(self, bucket):
        return sum(not entry["Key"].endswith("/") for entry in self.s3.list_objects_v2(Bucket=bucket).get("Contents", []))

    def use(self, at, bucket):
        shutil.copytree(self.tree, at / "new")
        self.assertEqual(harness.sha256_of_tree(at / "new"), self.digests)
        wait_for("the whole tree in the bucket", lambda: self.files_in(bucket) == len(self.digests), 60)  # rclone uploads behind the copy
        (at / "new").rename(at / "moved")
        self.assertEqual(harness.sha256_of_tree(at / "moved"), self.digests)
        with open(at / "moved" / "big", "ab") as file:
            file.write(b"more")
        expected = Pattern("mount", 21 * MIB + 3).bytes() + b"more"
        self.assertEqual((at / "moved" / "big").read_bytes(), expected)
        big = {"Bucket": bucket, "Key": "moved/big"}
        # rclone uploads after close() has returned.
        wait_for("the upload ends", lambda: self.s3.head_object(**big)["ContentLength"] == len(expected), 60)
        self.assertEqual(self.s3.get_object(**big)["Body"].read(), expected)  # what other clients see
        (at / "moved" / "big").write_bytes(b"less")
        self.assertEqual((at / "moved" / "big").read_bytes(), b"less")
        shutil.rmtree(at / "moved")
        self.assertEqual(list(at.iterdir()), [])
        self.assertEqual(self.s3.list_objects_v2(Bucket=bucket)["KeyCount"], 0)

    def test_s3fs(self):
        bucket, keys = self.bucket("s3fs"), self.cluster.base / "keys"
        keys.write_text(f"{self.cluster.env['AWS_ACCESS_KEY_ID']}:{self.cluster.env['AWS_SECRET_ACCESS_KEY']}\n")
        keys.chmod(0o600)
        at = self.mount(["s3fs", bucket, "AT", "-f", "-o", f"passwd_file={keys}", "-o", f"url={self.cluster.endpoint()}", "-o", "use_path_request_style",
                         "-o", f"endpoint={self.cluster.env['AWS_DEFAULT_REGION']}"], self.cluster.client_env())
        os.symlink("elsewhere", at / "link")  # s3fs keeps owner, mode and type in user metadata
        self.assertEqual(os.readlink(at / "link"), "elsewhere")
        (at / "link").unlink()
        (at / "script").write_text("#!/bin/sh\n")
        (at / "script").chmod(0o750)
        os.utime(at / "script", (1e9, 1e9))
        found = (at / "script").stat()
        self.assertEqual((found.st_mode & 0o777, found.st_mtime), (0o750, 1e9))
        (at / "script").unlink()
        self.use(at, bucket)

    def test_rclone(self):
        bucket = self.bucket("rclone")
        env = {**self.cluster.client_env(), "RCLONE_CONFIG_HERE_TYPE": "s3", "RCLONE_CONFIG_HERE_PROVIDER": "Other", "RCLONE_CONFIG_HERE_ENV_AUTH": "true",
               "RCLONE_CONFIG_HERE_ENDPOINT": self.cluster.endpoint()}
        # Files go into the bucket when they are closed, not 5 s later.
        self.use(self.mount(["rclone", "mount", f"here:{bucket}", "AT", "--vfs-cache-mode", "writes", "--vfs-write-back", "0s", "--cache-dir",
                             self.cluster.base / "cache"], env), bucket)


if __name__ == "__main__":
    harness.main()
