#!/usr/bin/env python3
"""Imports that are interrupted, paused or limited."""

import time

import minio_server
from harness import KIB, MIB, wait_for
from import_dataset import data
from import_fixture import ImportTest
from import_support import TIMEOUT, Importer
from shard_damage import damage_shard
from source_proxy import Gate


@minio_server.needs_minio
class Resume(ImportTest):
    def test_a_resumed_multipart_copy_does_not_read_finished_parts_again(self) -> None:
        bucket = "resumed"
        self.source.create_bucket(bucket)
        self.source.put_parts(bucket, "large", {n: data(n, 5 * MIB) for n in (1, 2, 3)})
        gate = Gate(lambda request: request.is_download and request.first_byte == 10 * MIB)
        with self.proxy.applying(gate):
            self.importer.run("start", bucket)
            wait_for("two parts are stored", lambda: self.staged_parts(bucket) == 2, TIMEOUT)
            self.assertEqual(self.copy.request("GET", bucket, "large").code, "NoSuchKey")
            self.assertEqual(self.keys(bucket), [])
            worker = gate.wait().node
            before = len(self.proxy.downloads(bucket))
            self.cluster.kill(worker)
        self.cluster.start(worker)
        self.importer.run("status", bucket, "--wait")

        offsets = {request.first_byte for request in self.proxy.downloads(bucket)[before:]}
        self.assertEqual(offsets, {10 * MIB})
        self.assert_imported(bucket)
        self.assertEqual(self.staged_parts(bucket), 0)

    def test_cancel_removes_the_parts_of_an_unfinished_copy(self) -> None:
        bucket = self.create_source("cancelled", has_parts=True)
        with self.proxy.applying(Gate(lambda r: r.is_download and r.first_byte == 5 * MIB)):
            self.importer.run("start", bucket)
            wait_for("a part is stored", lambda: self.staged_parts(bucket) == 1, TIMEOUT)
            self.importer.run("cancel", bucket)
            self.copy.put(bucket, "parts", b"local")
        wait_for("the part is removed", lambda: self.staged_parts(bucket) == 0, TIMEOUT)
        self.assertEqual(self.copy.call("GET", bucket, "parts").body, b"local")

    def test_a_part_that_is_lost_before_its_version_is_complete_is_copied_again(self) -> None:
        bucket, last = "damaged", data(8, 128 * KIB)
        self.source.create_bucket(bucket)
        self.source.put_parts(bucket, "large", {1: data(7, 5 * MIB), 2: last})
        first_part = f"bytes=0-{5 * MIB - 1}"
        with self.proxy.applying(Gate(lambda request: request.headers.get("range") == first_part)):
            self.importer.run("start", bucket)
            wait_for("a part is stored", lambda: self.staged_parts(bucket) == 1, TIMEOUT)
            for piece in (last[100:164], last[-64:]):
                damage_shard(self.cluster.dir, piece)
            self.cluster.run("scrub", "start", "--dir", self.cluster.dir)
            self.cluster.wait_for_report("heal status", chunks_unrepairable=1)
        self.importer.run("status", bucket, "--wait")
        self.assert_imported(bucket)
        self.assertEqual(self.staged_parts(bucket), 0)

    def staged_parts(self, bucket: str) -> int:
        uploads = self.copy.call("GET", bucket, query={"uploads": ""}).xml().findall("Upload")
        count = 0
        for upload in uploads:
            query = {"uploadId": upload.findtext("UploadId")}
            response = self.copy.request("GET", bucket, upload.findtext("Key"), query)
            count += response.body.count(b"<Part>")
        return count

    def test_the_rate_limit_applies_to_all_nodes_and_buckets_together(self) -> None:
        buckets = ("limited-a", "limited-b")
        for bucket in buckets:
            self.source.create_bucket(bucket)
            for number in range(48):
                self.source.put(bucket, f"k{number}", data(number, 64 * KIB))
        self.addCleanup(self.importer.run, "limit", "--rate", 0)
        start = time.monotonic()
        self.importer.run("start", *buckets, "--rate", "1MiB")
        wait_for("all is copied", lambda: all(len(self.keys(b)) == 48 for b in buckets), TIMEOUT)
        self.assertGreater(time.monotonic() - start, 4, "6 MiB at 1 MiB/s, less an initial burst")

    def test_an_import_continues_after_a_pause_and_with_new_credentials(self) -> None:
        bucket = self.create_source("paused", "Enabled")
        self.minio.mc("admin", "user", "add", "minio", "reader", "secret-of-the-reader")
        self.minio.mc("admin", "policy", "attach", "minio", "readwrite", "--user=reader")
        reader = self.proxy.store.replace(access_key="reader", secret_key="secret-of-the-reader")
        Importer(self.cluster, reader).run("start", bucket, "--wait")

        before = len(self.proxy.downloads(bucket))
        self.assertEqual(self.importer.query("pause")["state"], "paused")
        self.minio.mc("admin", "user", "remove", "minio", "reader")
        self.source.put(bucket, "later", b"written during the pause")
        self.assertEqual(self.importer.query("resume")["state"], "running")
        error = wait_for("an error", lambda: self.importer.status(bucket)["error"], TIMEOUT)
        self.assertRegex(error, "(?i)access key")

        self.importer.run("start", bucket, "--wait")
        self.assert_imported(bucket)
        read = {request.key for request in self.proxy.downloads(bucket)[before:]}
        self.assertEqual(read - {"k0"}, {"later"})  # `import start` reads k0 to test the key.


if __name__ == "__main__":
    minio_server.main()
