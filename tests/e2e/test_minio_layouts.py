#!/usr/bin/env python3
"""Volumes that are nearly full, have much parity, or contain more than MinIO's files convert."""

import os
import shutil

import disks
import minio_server
from declared_server import kill
from harness import KIB, MIB
from test_minio_conversion import ConversionTest, contents


class Layouts(ConversionTest):
    def test_a_volume_that_is_85_percent_full_moves_after_consent(self):
        self.write_volumes(size=10 * MIB)
        disks.mount_tmpfs(self.base / "disk")
        self.addCleanup(disks.unmount, self.base / "disk")
        self.use([shutil.copytree(self.drives[0], self.base / "disk/data")])
        for number in range(86):  # on one drive, an object's files do not depend on its key
            shutil.copytree(self.drives[0] / "photos/large", self.drives[0] / f"photos/{number}")
        self.assert_rejected("cannot return to MinIO.*estimated downtime.*online import")
        self.serve(**self.advice())
        digests = list(self.expected["photos"].values())
        self.assertEqual(list(contents(self.store)["photos"].values()), 87 * digests)

    def test_old_and_new_buckets_survive_as_many_drives_as_before(self):
        self.write_volumes(drives=7, MINIO_STORAGE_CLASS_STANDARD="EC:2")
        server = self.serve()
        self.expect_finding("(5+2")
        self.remove("--yes")
        self.store.create_bucket("new")
        for number in range(20):
            self.store.put("new", str(number), os.urandom(100 * KIB))
        expected = self.expected | {"new": contents(self.store)["new"]}
        self.remove()  # waits until all shards are stored
        kill(server)
        for drive in self.drives[:2]:
            shutil.rmtree(drive / ".predastore")
        self.serve()
        self.assertEqual(contents(self.store), expected)

    def test_harmless_changes_block_neither_the_start_nor_the_removal(self):
        self.write_volumes()
        self.minio.start()
        old = self.minio.store
        parts = {1: os.urandom(5 * MIB), 2: b"last"}
        old.put_parts("photos", "upload", parts, {"x-amz-checksum-algorithm": "SHA256"})
        old.put("photos", "renamed", b"", {"x-amz-copy-source": "photos/upload"})
        for number in range(40):
            old.put("data", "history", str(number).encode())
        expected = contents(old)
        self.minio.kill()
        shutil.copytree(self.drives[0] / "photos", self.drives[0] / "#recycle")
        server = self.serve()
        self.expect_log("composite checksum")
        self.assertEqual(contents(self.store), expected)
        self.remove("--yes")
        self.assertCountEqual(os.listdir(self.drives[0]), [".predastore", "#recycle"])

        kill(server)
        self.minio.start()
        self.minio.kill()
        self.assertIn("Keep .predastore", self.command("server", code=1))

    def test_buckets_convert_without_the_system_directory(self):
        self.write_volumes()
        shutil.rmtree(self.drives[0] / ".minio.sys")
        self.assert_rejected("no versioning")
        self.assertFalse((self.drives[0] / ".minio.sys").exists())
        shutil.rmtree(self.drives[0] / "data")
        self.serve()
        self.assertEqual(self.store.versions("photos"), list(self.expected["photos"]))


if __name__ == "__main__":
    minio_server.main()
