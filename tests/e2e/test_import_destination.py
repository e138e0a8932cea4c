#!/usr/bin/env python3
"""What an import does to the local bucket, and what it leaves alone."""

import subprocess
import urllib.error
import urllib.request

import minio_server
from harness import KIB, MIB
from import_dataset import retention
from import_fixture import ImportTest
from import_support import assert_same_listing
from source_proxy import flip_last_bit, rewrite

TAGS = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
LIFECYCLE = (
    "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>"
    "<Expiration><Days>1</Days></Expiration></Rule></LifecycleConfiguration>"
)
DEFAULT_RETENTION = (
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
    "<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>"
    "</Rule></ObjectLockConfiguration>"
)
DEFAULT_ENCRYPTION = (
    "<ServerSideEncryptionConfiguration><Rule><ApplyServerSideEncryptionByDefault>"
    "<SSEAlgorithm>{}</SSEAlgorithm>"
    "</ApplyServerSideEncryptionByDefault></Rule></ServerSideEncryptionConfiguration>"
)


class Destination(ImportTest):
    # Without a fixed capacity, the reported free space depends on other users of the file system.
    cluster_options = {"drive_capacity": "1GiB"}

    def test_a_bucket_that_holds_objects_is_rejected_and_unchanged(self) -> None:
        occupied, marked = self.create_source("occupied"), self.create_source("marked")
        self.copy.create_bucket(occupied)
        self.copy.put(occupied, "k1", b"local")
        self.copy.create_bucket(marked, "Enabled")
        self.copy.delete(marked, "k1")
        for bucket in (occupied, marked):
            before = self.copy.versions(bucket)
            self.assertFalse(self.importer.query("plan", bucket, code=1)["can_start"])
            message = self.importer.run("start", bucket, code=1).stderr
            self.assertRegex(message, f"{bucket}.*(not empty|holds|contains)")
            self.assert_open(bucket)
            self.assertEqual(self.copy.versions(bucket), before)
        self.assertEqual(self.copy.call("GET", occupied, "k1").body, b"local")

        self.importer.run("start", f"{occupied}=another-name", "--wait")
        assert_same_listing(self.source, self.copy, occupied, "another-name")

    def test_plan_reports_a_source_that_does_not_fit_and_changes_nothing(self) -> None:
        bucket = self.create_source("planned", "Enabled")
        before = self.copy.buckets(), self.cluster.jobs("import")
        plan = self.importer.query("plan", bucket)
        self.assertEqual((plan["fits"], plan["can_start"], plan["findings"]), (True, True, []))
        self.assertEqual(plan["total"]["bytes"], 15 * 30 * KIB)

        # The listing inflates k5 to a size that would fit without its parity.
        size = plan["free_bytes"] * 8 // 10
        with self.proxy.applying(
            rewrite(
                lambda request: request.is_listing,
                lambda body: body.replace(b"<Size>%d" % (150 * KIB), b"<Size>%d" % size),
            )
        ):
            plan = self.importer.query("plan", bucket, "--quick", code=1)
        self.assertEqual((plan["fits"], plan["total"]["bytes"]), (False, 300 * KIB + size))
        self.assertEqual(self.copy.buckets(), before[0])
        self.assertEqual(len(self.cluster.jobs("import")), len(before[1]))
        self.importer.run("status", bucket, code=4)

    def test_clients_can_read_but_not_write_until_the_import_ends(self) -> None:
        plain, locked = self.create_source("closed"), "closed-locked"
        self.source.create_bucket(locked, has_lock=True)
        version = {"versionId": self.source.put(locked, "k1", b"data")}
        self.importer.run("start", plain, locked, "--wait")

        until = retention("COMPLIANCE")["x-amz-object-lock-retain-until-date"]
        retain = f"<Mode>COMPLIANCE</Mode><RetainUntilDate>{until}</RetainUntilDate>"
        enable = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        hold = "<LegalHold><Status>ON</Status></LegalHold>"
        for method, bucket, key, query, headers, body in (
            ("PUT", plain, "new", {}, {}, "small"),
            ("PUT", plain, "k1", {}, {}, "large" * 100 * KIB),
            ("PUT", plain, "new", {}, {"x-amz-copy-source": f"{plain}/k1"}, ""),
            ("PUT", plain, "new", {"renameObject": ""}, {"x-amz-rename-source": "k1"}, ""),
            ("POST", plain, "new", {"uploads": ""}, {}, ""),
            ("DELETE", plain, "k1", {}, {}, ""),
            ("DELETE", locked, "k1", {}, {}, ""),
            ("DELETE", locked, "k1", version, {}, ""),
            ("PUT", plain, "k1", {"tagging": ""}, {}, TAGS),
            ("DELETE", plain, "k1", {"tagging": ""}, {}, ""),
            ("PUT", locked, "k1", {"legal-hold": ""}, {}, hold),
            ("PUT", locked, "k1", {"retention": ""}, {}, f"<Retention>{retain}</Retention>"),
            ("PUT", plain, "", {"versioning": ""}, {}, enable),
            ("PUT", plain, "", {"lifecycle": ""}, {}, LIFECYCLE),
            ("PUT", locked, "", {"object-lock": ""}, {}, DEFAULT_RETENTION),
        ):
            with self.subTest(method=method, bucket=bucket, key=key, query=query, headers=headers):
                response = self.copy.request(method, bucket, key, query, headers, body.encode())
                self.assertEqual((response.status, response.code), (409, "InvalidBucketState"))
        delete = b"<Delete><Object><Key>k1</Key></Object></Delete>"
        response = self.copy.request("POST", plain, query={"delete": ""}, body=delete)
        self.assertIn(b"<Code>InvalidBucketState</Code>", response.body)
        self.assertEqual(self.post_form(plain), 409)
        self.assertEqual(self.copy.request("DELETE", plain).status, 409)

        self.assert_imported(plain)
        self.assert_imported(locked)
        self.importer.run("cancel", plain)
        self.assert_imported(plain)
        self.assertEqual(self.post_form(plain), 204)
        self.assert_closed(locked)

    def post_form(self, bucket: str) -> int:
        form = self.s3.generate_presigned_post(bucket, "from-a-form")
        body = "".join(
            f'--=\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
            for name, value in (form["fields"] | {"file": "data"}).items()
        )
        headers = {"Content-Type": 'multipart/form-data; boundary="="'}
        request = urllib.request.Request(form["url"], f"{body}--=--\r\n".encode(), headers)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(request, timeout=60) as response:
                return response.status
        except urllib.error.HTTPError as error:
            return error.code

    def test_default_encryption_applies_to_imported_versions_and_keeps_their_etags(self) -> None:
        text = b"must not reach a drive in clear. "
        objects = {"small": text, "large": text * 10 * KIB}
        parts = {1: (text * 200 * KIB)[: 5 * MIB], 2: text}
        modes = {"sse-s3": "AES256", "sse-kms": "aws:kms"}
        for bucket, mode in modes.items():
            self.source.create_bucket(bucket)
            for key, body in objects.items():
                self.source.put(bucket, key, body)
            self.source.put_parts(bucket, "parts", parts)
            self.copy.create_bucket(bucket)
            self.copy.configure(bucket, "encryption", DEFAULT_ENCRYPTION.format(mode))

        self.importer.run("start", *modes)
        self.assertEqual(self.finish(*modes, "--verify", "bytes", code=0), [])
        for bucket, mode in modes.items():
            assert_same_listing(self.source, self.copy, bucket)
            for key, body in (objects | {"parts": parts[1] + parts[2]}).items():
                response = self.copy.call("GET", bucket, key)
                self.assertEqual(response.headers["x-amz-server-side-encryption"], mode)
                self.assertTrue(response.body == body, key)
        self.assertEqual(self.files_containing(text), [])

    def test_parts_are_verified_although_sse_kms_hides_their_digests(self) -> None:
        bucket = self.create_source("damaged-kms", has_parts=True)
        self.copy.create_bucket(bucket)
        self.copy.configure(bucket, "encryption", DEFAULT_ENCRYPTION.format("aws:kms"))
        with self.proxy.applying(
            rewrite(lambda request: request.is_download and request.key == "parts", flip_last_bit)
        ):
            status = self.importer.query("start", bucket, "--wait", code=1)["imports"][0]
            self.assertIn("does not match its ETag", status["problems"][0]["detail"])
            self.assertNotIn("parts", self.keys(bucket))

    def files_containing(self, text: bytes) -> list[str]:
        command = ["grep", "-rlsF", text, self.cluster.dir]
        return subprocess.run(command, capture_output=True, text=True).stdout.split()


if __name__ == "__main__":
    minio_server.main()
