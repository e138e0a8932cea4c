#!/usr/bin/env python3
"""Another program keeps the file system full. When it frees the space, service resumes."""
import contextlib
import ctypes
import os
import pathlib
import subprocess
import tempfile
import time
import unittest
import unittest.mock

import botocore.exceptions

import harness
from harness import KIB, Ledger, Pattern, wait_for

CLONE_NEWNS = 0x20000
# In scripts/soak, longer than the flush interval plus the watchdog's timeout.
FULL_SECONDS = 100 if os.environ.get("PREDASTORE_SOAK") else 0
S3_ERRORS = (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError)


class KeptFull(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
            raise unittest.SkipTest("only root may mount")
        subprocess.run(["mount", "--make-rprivate", "/"], check=True)
        cls.mount = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        # A tmpfs gets no space reserve, which is the state after another program has taken it.
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=900m", "full", cls.mount], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "--lazy", cls.mount])
        with unittest.mock.patch.object(tempfile, "tempdir", str(cls.mount)):
            super().setUpClass()

    def test_service_resumes_without_a_restart(self):
        bucket, ledger, pids = self.bucket(), Ledger(), self.cluster.pids()
        client = self.cluster.boto3(config={"read_timeout": 2,
                                            "retries": {"total_max_attempts": 1}})

        def store(size):
            key = str(time.monotonic_ns())
            try:
                ledger.put(client, bucket, key, Pattern(key, size))
            except S3_ERRORS:
                return False
            return True

        def fill():
            with contextlib.suppress(OSError), open(self.mount / "other", "ab", 0) as other:
                while other.write(bytes(256 * KIB)):
                    pass

        def is_stopped():
            fill()
            store(200 * KIB)
            try:
                client.delete_object(Bucket=bucket, Key="missing")
            except S3_ERRORS:
                return time.monotonic() >= full_until
            return False

        def back_up():
            """A backup flushes RocksDB."""
            with tempfile.TemporaryDirectory() as directory:
                return self.cluster.run("meta", "backup", f"{directory}/backup", "--dir",
                                        self.cluster.dir, check=False).returncode == 0

        wait_for("the first uploads", lambda: store(2 * KIB) and store(200 * KIB), 60)
        fill()
        self.assertFalse(back_up())
        full_until = time.monotonic() + FULL_SECONDS
        wait_for("the voters run out of space", is_stopped, FULL_SECONDS + 60)
        (self.mount / "other").unlink()
        wait_for("uploads succeed again", lambda: store(2 * KIB) and store(200 * KIB), 60)
        self.cluster.wait_healthy()
        wait_for("a backup succeeds again", back_up, 60)
        for number in pids:
            ledger.verify(self.cluster.boto3(number), "after the space was freed")
        self.assertEqual(self.cluster.pids(), pids)


if __name__ == "__main__":
    harness.main()
