#!/usr/bin/env python3
"""Scheduled metadata backups into real S3 services, and into targets that misbehave."""
import concurrent.futures
import http.server
import json
import os
import re
import socket
import ssl
import subprocess
import threading
import unittest
import unittest.mock
import urllib.request

import harness
import minio_server
import outcomes
from harness import KIB, MIB, wait_for


class TargetTest(harness.ClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def schedule(self, *words):
        done = self.cluster.run("meta", "schedule", *words, "--output", "json",
                                "--dir", self.cluster.dir)
        return json.loads(done.stdout)["last"]

    def start_backup(self, endpoint, *options, bucket="backups"):
        self.schedule("--endpoint", endpoint, "--bucket", bucket,
                      "--key-file", self.cluster.dir / "root_key.toml", *options)

    def back_up(self, *words, **options):
        self.start_backup(*words, **options)
        wait_for("a backup attempt", lambda: self.schedule()["tried_ms"], 180)
        return self.schedule()

    def metric(self, name):
        node = self.cluster.dir / "n1"
        context = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        context.check_hostname = False
        context.load_cert_chain(node / "node.pem", node / "node.key")
        url = f"https://127.0.0.1:{self.cluster.s3_port - harness.ADMIN_BELOW}/metrics"
        with urllib.request.urlopen(url, context=context, timeout=30) as response:
            return float(re.search(rf"^{name} (\S+)$", response.read().decode(), re.M)[1])

    def check_multipart_backup(self, target, *words):
        bucket, count = self.bucket("small-objects"), 2100
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.s3.put_object(
                Bucket=bucket, Key=str(number), Body=os.urandom(8 * KIB)), range(count)))
        last = self.back_up(*words)
        self.assertEqual(last["problem"], "")
        self.assertGreater(last["bytes"], 16 * MIB)
        stored = target.get_object(Bucket="backups", Key=last["key"])
        self.assertRegex(stored["ETag"], r'-2"$')
        file = self.cluster.base / "downloaded"
        file.write_bytes(stored["Body"].read())
        checked = self.cluster.run("meta", "restore", file, "--config",
                                   self.cluster.dir / "n1" / "predastore.toml", check=False)
        self.assertIn(f"{count} object", checked.stdout)
        self.assertEqual(self.metric("predastore_backup_failing"), 0)
        self.assertLess(self.metric("predastore_backup_age_seconds"), 600)


class Https(TargetTest):
    cluster_options = {**TargetTest.cluster_options, "tls": True}

    def test_a_large_backup_is_stored_only_on_a_trusted_server(self):
        self.bucket("backups")
        self.assertIn("certificate", self.back_up(self.cluster.endpoint())["problem"])
        self.check_multipart_backup(self.s3, self.cluster.endpoint(), "--ca", self.cluster.s3_ca)


class Retention(TargetTest):
    def test_no_backup_is_deleted_while_the_sweep_is_off(self):
        self.bucket("backups")
        words = (self.cluster.endpoint(), "--keep", 1)

        def stored():
            return [entry["Key"] for entry in self.s3.list_objects_v2(Bucket="backups")["Contents"]]
        first = self.back_up(*words)["key"]
        self.cluster.run("cluster", "set", "--sweep", "off", "--dir", self.cluster.dir)
        second = self.back_up(*words)
        self.assertEqual(second["problem"], "")
        self.assertEqual(stored(), [first, second["key"]])
        self.cluster.run("cluster", "set", "--sweep", "on", "--dir", self.cluster.dir)
        third = self.back_up(*words)["key"]
        self.assertEqual(stored(), [third])

    def test_the_first_backup_is_reported_as_pending(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            self.start_backup(f"http://127.0.0.1:{silent.getsockname()[1]}")
            shown = self.cluster.run("meta", "schedule", "--dir", self.cluster.dir).stdout
            self.schedule("--off")
        self.assertIn("the first backup is pending", shown)


class WelcomePage(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.targets.append(self.path)
        self.rfile.read(int(self.headers.get("content-length", 0)))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"<html>Welcome</html>")

    do_PUT = do_GET


class BrokenTargets(TargetTest):
    @classmethod
    def setUpClass(cls):
        cls.proxy = http.server.ThreadingHTTPServer(("127.0.0.1", 0), WelcomePage)
        cls.proxy.targets = []
        threading.Thread(target=cls.proxy.serve_forever, daemon=True).start()
        cls.addClassCleanup(cls.proxy.server_close)
        cls.addClassCleanup(cls.proxy.shutdown)
        url = f"http://127.0.0.1:{cls.proxy.server_port}"
        with unittest.mock.patch.dict(os.environ, http_proxy=url, no_proxy="127.0.0.1"):
            super().setUpClass()

    def test_the_welcome_page_of_a_proxy_is_not_a_backup(self):
        last = self.back_up("http://backups.invalid")
        self.assertRegex(self.proxy.targets[0], "^http://backups.invalid/backups/metadata-")
        self.assertIn("Check that the endpoint is an S3 service", last["problem"])
        self.assertEqual((last["made_ms"], last["key"]), (0, ""))
        self.assertEqual(self.metric("predastore_backup_failing"), 1)
        status = self.cluster.expect_status()
        self.assertNotEqual(status["state"], "healthy")
        self.assertIn("backup", " ".join(status["reasons"]))


@minio_server.needs_minio
class Minio(TargetTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with socket.create_server(("127.0.0.1", 0)) as unused:
            address = f"127.0.0.1:{unused.getsockname()[1]}"
        cls.endpoint = f"http://{address}"
        server = subprocess.Popen(
            [minio_server.install() / "minio", "server", "--quiet", "--address", address,
             cls.cluster.base / "minio"],
            env={"PATH": os.environ["PATH"], "HOME": str(cls.cluster.base),
                 "MINIO_ROOT_USER": cls.cluster.env["AWS_ACCESS_KEY_ID"],
                 "MINIO_ROOT_PASSWORD": cls.cluster.env["AWS_SECRET_ACCESS_KEY"],
                 "MINIO_KMS_SECRET_KEY": "test:" + "A" * 43 + "=",
                 "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_CI_CD": "1"})
        cls.addClassCleanup(server.wait)
        cls.addClassCleanup(server.kill)
        with outcomes.setup("start MinIO"):
            wait_for("MinIO is ready", cls.is_ready, 120)
        cls.minio = cls.cluster.boto3(endpoint_url=cls.endpoint)

    @classmethod
    def is_ready(cls):
        try:
            with urllib.request.urlopen(cls.endpoint + "/minio/health/cluster", timeout=5):
                return True
        except OSError:
            return False

    def test_a_large_backup_is_stored_in_a_bucket_with_object_lock(self):
        self.minio.create_bucket(Bucket="backups", ObjectLockEnabledForBucket=True)
        self.minio.put_object_lock_configuration(Bucket="backups", ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled",
            "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}})
        self.check_multipart_backup(self.minio, self.endpoint)

    def test_an_encrypted_backup_is_verified(self):
        self.minio.create_bucket(Bucket="encrypted")
        self.minio.put_bucket_encryption(Bucket="encrypted", ServerSideEncryptionConfiguration={
            "Rules": [{"ApplyServerSideEncryptionByDefault": {
                "SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "test"}}]})
        self.assertEqual(self.back_up(self.endpoint, bucket="encrypted")["problem"], "")

    def test_a_missing_bucket_is_reported(self):
        self.assertIn("NoSuchBucket", self.back_up(self.endpoint, bucket="missing")["problem"])

    def test_retention_reads_all_pages_and_deletes_only_earlier_backups(self):
        self.minio.create_bucket(Bucket="retention")
        words = (self.endpoint, "--prefix", "a/b/", "--keep", 2)
        first = self.back_up(*words, bucket="retention")["key"]
        stem = re.match(r"a/b/metadata-\w+-", first)[0]
        kept = [stem + "20990101T000000Z-1", stem + "before-upgrade"]
        for key in kept + [f"{stem}20200101T000000Z-{index}" for index in range(1005)]:
            self.minio.put_object(Bucket="retention", Key=key)
        second = self.back_up(*words, bucket="retention")["key"]
        listed = self.minio.list_objects_v2(Bucket="retention")["Contents"]
        self.assertEqual([entry["Key"] for entry in listed], [first, second, *kept])


if __name__ == "__main__":
    minio_server.main()
