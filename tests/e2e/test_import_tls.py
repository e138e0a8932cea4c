#!/usr/bin/env python3
"""Imports from a MinIO with TLS, and of objects that it encrypts with customer keys."""

import base64
import concurrent.futures
import hashlib

import minio_server
from import_fixture import ImportTest, kinds_and_keys
from import_support import Importer

CUSTOMER_KEY = b"k" * 32
SSE_C = {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": base64.b64encode(CUSTOMER_KEY).decode(),
    "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(
        hashlib.md5(CUSTOMER_KEY).digest()
    ).decode(),
}


@minio_server.needs_minio
class OverTls(ImportTest):
    has_tls = True  # MinIO accepts SSE-C only over TLS.

    def test_an_untrusted_certificate_is_rejected(self) -> None:
        bucket = self.create_source("untrusted")
        importer = Importer(self.cluster, self.source.replace(ca_file=""))
        self.assertIn("--source-ca", importer.run("start", bucket, code=1).stderr)
        self.assertNotIn(bucket, self.copy.buckets())

    def test_every_object_with_a_customer_key_is_reported_as_skipped(self) -> None:
        bucket = self.create_source("customer-keys")
        readable = [version.key for version in self.source.versions(bucket)]
        secret = [f"secret/{number:04}" for number in range(1010)]
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            list(pool.map(lambda key: self.source.put(bucket, key, b"x", SSE_C), secret))
        skipped = [("skipped", key) for key in secret]

        plan = self.importer.query("plan", bucket)
        self.assertEqual(kinds_and_keys(plan["findings"]), skipped)
        self.assertIn("SSE-C", plan["findings"][0]["detail"])

        self.importer.run("start", bucket)
        printed = self.importer.run("finish", bucket, code=1).stdout
        self.assertEqual([key for key in secret if key not in printed], [])
        self.assertGreater(self.importer.status(bucket)["difference_pages"], 1)
        stored = self.importer.query("differences", bucket)["differences"]
        self.assertEqual(kinds_and_keys(stored), skipped)
        self.assertEqual(self.keys(bucket), readable)
        self.assert_closed(bucket)


if __name__ == "__main__":
    minio_server.main()
