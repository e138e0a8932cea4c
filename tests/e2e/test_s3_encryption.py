#!/usr/bin/env python3
"""Server-side encryption through S3, on three nodes.

n1 and n2 serve HTTP and trust 127.0.0.1 as a proxy that terminates TLS. n3 serves HTTPS.
"""

import base64
import concurrent.futures
import hashlib
import http.client
import io
import itertools
import json
import ssl
import urllib.parse
import zipfile
from collections.abc import Callable
from typing import Any

import harness
from console_client import Browser, Response, fetch, query
from harness import KIB, MIB, Pattern
from iam_clients import outcome
from joined_cluster import JoinedCluster, JoinedClusterTest

Arguments = dict[str, Any]
SSE = "x-amz-server-side-encryption"
PROXIED = {"X-Forwarded-Proto": "https"}
PACKAGE = 65_520
TIMEOUT = 60
KEY = b"customer key of thirty-two bytes"
OTHER_KEY = b"another key of thirty-two bytes!"


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


def customer(key: bytes = KEY, prefix: str = "") -> Arguments:
    """Encoded here, because old versions of boto3 encode the key only for some operations."""
    names = (f"{prefix}SSECustomer{name}" for name in ("Algorithm", "Key", "KeyMD5"))
    return dict(zip(names, customer_headers(key).values(), strict=True))


def customer_headers(key: bytes = KEY) -> dict[str, str]:
    return {
        f"{SSE}-customer-algorithm": "AES256",
        f"{SSE}-customer-key": encoded(key),
        f"{SSE}-customer-key-md5": encoded(hashlib.md5(key).digest()),
    }


# For each mode: the arguments that start an object, and those of every later request.
MODES: dict[str, tuple[Arguments, Arguments]] = {
    "plain": ({}, {}),
    "sse-s3": ({"ServerSideEncryption": "AES256"}, {}),
    "sse-kms": ({"ServerSideEncryption": "aws:kms", "SSEKMSKeyId": "named"}, {}),
    "sse-c": (customer(), customer()),
}
ENCRYPTED = {name: arguments for name, arguments in MODES.items() if name != "plain"}


def mode_of(response: Arguments) -> str:
    """The mode that the headers of a response report."""
    headers = response["ResponseMetadata"]["HTTPHeaders"]
    reported = {name: value for name, value in headers.items() if name.startswith(SSE)}
    expected = {
        "plain": {},
        "sse-s3": {SSE: "AES256"},
        "sse-kms": {SSE: "aws:kms", f"{SSE}-aws-kms-key-id": "named"},
        "sse-c": {k: v for k, v in customer_headers().items() if not k.endswith("-key")},
    }
    return next((mode for mode in MODES if expected[mode] == reported), str(reported))


class EncryptionCluster(JoinedCluster):
    def __init__(self) -> None:
        super().__init__(
            settings='[access_log]\ninterval_seconds = 1\n[audit]\nfile = "audit.log"\n'
        )

    def _configure_next_node(self) -> None:
        super()._configure_next_node()
        config = self.config(self.nodes)
        text = config.read_text()
        settings = 'trusted_proxies = ["127.0.0.1"]\n'
        if self.nodes == 1:
            self.website_port = harness.free_s3_port(4) + 3
            text = text.replace(
                "[listen]\n", f'[listen]\nwebsite = "127.0.0.1:{self.website_port}"\n'
            )
        if self.nodes == 3:
            ca_dir, pair = self.base / "s3-ca", config.parent / "s3"
            ca_dir.mkdir()
            self.run("cert", "init", "--dir", ca_dir)
            self.run("cert", "issue", "--dir", ca_dir, "--host", "127.0.0.1", "--out", pair)
            self.s3_ca.write_bytes((ca_dir / "ca.pem").read_bytes())
            settings = f'tls_certificate = "{pair}.pem"\ntls_key = "{pair}.key"\n'
        config.write_text(text.replace("[s3]\n", "[s3]\n" + settings))

    def endpoint(self, number: int = 1) -> str:
        return f"{'https' if number == 3 else 'http'}://127.0.0.1:{self.s3_port + number - 1}"


class S3Encryption(JoinedClusterTest):
    cluster_class = EncryptionCluster

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.cluster.run("kms", "key", "create", "named", "--dir", cls.cluster.dir)
        cls.clients = [cls.cluster.boto3(n, verify=str(cls.cluster.s3_ca)) for n in (1, 2, 3)]
        for client in cls.clients[:2]:
            client.meta.events.register(
                "before-send.s3", lambda request, **_: request.headers.update(PROXIED)
            )
        cls.s3, cls.https = cls.clients[0], cls.clients[2]
        cls.tls = ssl.create_default_context(cafile=cls.cluster.s3_ca)
        cls.numbers = itertools.count()

    def setUp(self) -> None:
        self.name = self.bucket(f"bucket-{next(self.numbers)}")
        self.at = {"Bucket": self.name, "Key": "k"}

    def set_default(self, bucket: str = "", **default: str) -> None:
        rule = {"ApplyServerSideEncryptionByDefault": default or {"SSEAlgorithm": "AES256"}}
        self.s3.put_bucket_encryption(
            Bucket=bucket or self.name, ServerSideEncryptionConfiguration={"Rules": [rule]}
        )

    def read(self, mode: str, **arguments: Any) -> bytes:
        response = self.https.get_object(**self.at | MODES[mode][1] | arguments)
        self.assertEqual(mode_of(response), mode)
        return response["Body"].read()

    def start_upload(self, **arguments: Any) -> Arguments:
        return self.at | {
            "UploadId": self.s3.create_multipart_upload(**self.at, **arguments)["UploadId"]
        }

    def upload_parts(
        self, upload: Arguments, bodies: list[bytes], mode: str, **arguments: Any
    ) -> Arguments:
        """Returns the arguments that complete the upload."""
        parts = []
        for number, body in enumerate(bodies, 1):
            response = self.clients[number % 3].upload_part(
                **upload, PartNumber=number, Body=body, **MODES[mode][1], **arguments
            )
            self.assertEqual(mode_of(response), mode)
            names = ("ETag", "ChecksumSHA256", "ChecksumCRC32")
            parts.append({"PartNumber": number} | {n: response[n] for n in names if n in response})
        return upload | {"MultipartUpload": {"Parts": parts}}

    def assert_fails(self, expected: str, call: Callable[..., Any], **arguments: Any) -> None:
        self.assertEqual(outcome(call, **arguments), expected)

    def test_content_md5_is_verified_in_every_mode(self) -> None:
        # Only plain objects are compressed.
        self.cluster.run(
            "bucket", "set", self.name, "--compression=lz4", "--dir", self.cluster.dir
        )
        wrong = {"ContentMD5": encoded(bytes(16))}
        s3 = self.cluster.boto3(
            3, verify=str(self.cluster.s3_ca), config={"retries": {"max_attempts": 0}}
        )
        for mode, size in itertools.product(("plain", "sse-s3", "sse-c"), (0, 100, MIB + 1)):
            with self.subTest(mode=mode, size=size):
                body, (first, later) = Pattern(mode, size).bytes(), MODES[mode]
                right = {"Body": body, "ContentMD5": encoded(hashlib.md5(body).digest())}
                s3.put_object(**self.at, **first, **right)
                with self.assertRaisesRegex(s3.exceptions.ClientError, "BadDigest"):
                    s3.put_object(**self.at, **first, Body=body + b"x", **wrong)
                self.assertEqual(self.read(mode), body)

                upload = self.start_upload(**first) | later
                s3.upload_part(**upload, PartNumber=1, **right)
                with self.assertRaisesRegex(s3.exceptions.ClientError, "BadDigest"):
                    s3.upload_part(**upload, PartNumber=2, **right | wrong)
                self.assertEqual(len(s3.list_parts(**upload)["Parts"]), 1)
        # Content-MD5 is reported before the checksum, and does not replace it.
        for md5, culprit in ((wrong, "Content-MD5"), ({}, "CRC32")):
            with self.assertRaisesRegex(s3.exceptions.ClientError, f"The {culprit} you specified"):
                s3.put_object(**self.at, **right | md5, ChecksumCRC32=encoded(bytes(4)))

    def test_objects_of_every_size_and_their_etags(self) -> None:
        for (mode, (start, later)), size in itertools.product(
            ENCRYPTED.items(), (0, 1, 4 * KIB, PACKAGE, PACKAGE + 1, MIB + 3)
        ):
            with self.subTest(mode=mode, size=size):
                body = Pattern(size, size).bytes()
                stored = self.s3.put_object(**self.at, Body=body, **start)
                head = self.clients[1].head_object(**self.at, **later)
                self.assertEqual((mode_of(stored), mode_of(head)), (mode, mode))
                self.assertEqual((head["ETag"], head["ContentLength"]), (stored["ETag"], size))
                self.assertRegex(stored["ETag"], '^"[0-9a-f]{32}"$')
                is_md5 = stored["ETag"].strip('"') == hashlib.md5(body).hexdigest()
                self.assertEqual(is_md5, mode == "sse-s3")
                self.assertEqual(self.read(mode, IfMatch=stored["ETag"]), body)
                (listed,) = self.s3.list_objects_v2(Bucket=self.name)["Contents"]
                self.assertEqual((listed["ETag"], listed["Size"]), (stored["ETag"], size))

    def test_ranges_cross_the_boundaries_of_unaligned_parts(self) -> None:
        size = 5 * MIB + 1
        bodies = [Pattern(1, size).bytes(), Pattern(2, size).bytes(), b"end"]
        whole = b"".join(bodies)
        for mode, (start, later) in ENCRYPTED.items():
            with self.subTest(mode):
                complete = self.upload_parts(self.start_upload(**start), bodies, mode)
                done = self.s3.complete_multipart_upload(**complete, **later)
                self.assertEqual((mode_of(done), done["ETag"][-3:]), (mode, '-3"'))
                self.assertTrue(self.read(mode) == whole)
                self.assertTrue(self.read(mode, PartNumber=2) == bodies[1])
                self.assertEqual(self.read(mode, Range="bytes=-5"), whole[-5:])
                for edge, (before, after) in itertools.product(
                    (PACKAGE, size, size + PACKAGE, 2 * size), ((1, -1), (1, 0), (0, 0), (99, 2))
                ):
                    first, last = edge - before, edge + after
                    self.assertEqual(
                        self.read(mode, Range=f"bytes={first}-{last}"), whole[first : last + 1]
                    )

    def test_a_default_encrypts_uploads_and_copied_parts(self) -> None:
        body = Pattern("layer", 5 * MIB + 100).bytes()
        self.set_default()
        complete = self.upload_parts(self.start_upload(), [body], "sse-s3")
        self.s3.complete_multipart_upload(**complete)
        self.assertEqual(mode_of(self.https.head_object(**self.at)), "sse-s3")

        source, self.at = self.at, self.at | {"Key": "assembled"}
        upload, parts = self.start_upload(), []
        for number, (first, last) in enumerate(((0, 5 * MIB), (5 * MIB + 1, len(body) - 1)), 1):
            copied = self.clients[1].upload_part_copy(
                **upload,
                PartNumber=number,
                CopySource=source,
                CopySourceRange=f"bytes={first}-{last}",
            )
            etag = copied["CopyPartResult"]["ETag"]
            self.assertEqual(etag.strip('"'), hashlib.md5(body[first : last + 1]).hexdigest())
            parts.append({"PartNumber": number, "ETag": etag})
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
        self.assertTrue(self.read("sse-s3") == body)

    def test_copies_between_all_modes(self) -> None:
        body = Pattern("copy", 2 * PACKAGE + 5).bytes()
        checksum = encoded(hashlib.sha256(body).digest())
        for source_mode, mode in itertools.product(MODES, MODES):
            with self.subTest(source=source_mode, target=mode):
                source = self.at | {"Key": "source"}
                self.s3.put_object(
                    **source, Body=body, ChecksumAlgorithm="SHA256", **MODES[source_mode][0]
                )
                key = customer(prefix="CopySource") if source_mode == "sse-c" else {}
                start, later = MODES[mode]
                copied = self.clients[1].copy_object(**self.at, CopySource=source, **key, **start)
                self.assertEqual(mode_of(copied), mode)
                self.assertEqual(copied["CopyObjectResult"]["ChecksumSHA256"], checksum)
                self.assertEqual(self.read(mode), body)

                upload = self.start_upload(**start)
                copied = self.https.upload_part_copy(
                    **upload,
                    PartNumber=1,
                    CopySource=source,
                    CopySourceRange=f"bytes=7-{PACKAGE + 7}",
                    **key,
                    **later,
                )
                self.assertEqual(mode_of(copied), mode)
                parts = [{"PartNumber": 1, "ETag": copied["CopyPartResult"]["ETag"]}]
                self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})
                self.assertEqual(self.read(mode), body[7 : PACKAGE + 8])

    def test_a_copy_onto_itself_changes_the_encryption(self) -> None:
        self.s3.put_object(**self.at, Body=b"body")
        itself = self.at | {"CopySource": self.at}
        copy = self.s3.copy_object
        self.assert_fails("400 InvalidRequest", copy, **itself)
        copy(**itself, **customer(OTHER_KEY))
        self.assert_fails("400 InvalidRequest", copy, **itself, **customer())
        self.assert_fails("403 AccessDenied", copy, **itself, **customer(KEY, "CopySource"))
        copy(**itself, **customer(OTHER_KEY, "CopySource"), **customer())
        self.assertEqual(self.read("sse-c"), b"body")
        copy(**itself, **customer(KEY, "CopySource"), **MODES["sse-kms"][0])
        self.assertEqual(self.read("sse-kms"), b"body")
        self.assert_fails("400 InvalidRequest", copy, **itself)
        self.set_default()
        copy(**itself)
        self.assertEqual(self.read("sse-s3"), b"body")

    def test_reads_require_the_customer_key(self) -> None:
        attributes = self.at | {"ObjectAttributes": ["ObjectSize"]}
        for body in (b"", b"body"):
            self.s3.put_object(**self.at, Body=body, **customer())
            for call, arguments in (
                (self.https.head_object, self.at),
                (self.https.get_object, self.at),
                (self.https.get_object_attributes, attributes),
            ):
                self.assertEqual(outcome(call, **arguments)[:3], "400")
                self.assertEqual(outcome(call, **arguments, **customer(OTHER_KEY))[:3], "403")
            found = self.https.get_object_attributes(**attributes, **customer())
            self.assertEqual(found["ObjectSize"], len(body))

    def test_parts_require_the_customer_key(self) -> None:
        upload = self.start_upload(**customer())
        for key in ({}, customer(OTHER_KEY)):
            self.assert_fails(
                "400 InvalidRequest", self.s3.upload_part, **upload, PartNumber=1, Body=b"x", **key
            )
        complete = self.upload_parts(upload, [b"part"], "sse-c", ChecksumAlgorithm="CRC32")
        self.assertNotIn("ChecksumCRC32", self.s3.list_parts(**upload)["Parts"][0])
        finish = self.s3.complete_multipart_upload
        self.assert_fails("400 InvalidRequest", finish, **complete, **customer(OTHER_KEY))
        self.assertNotIn("ChecksumCRC32", finish(**complete))
        self.assertEqual(self.read("sse-c", ChecksumMode="ENABLED"), b"part")

    def test_checksums_are_those_of_the_plaintext(self) -> None:
        body = Pattern("checksum", PACKAGE + 9).bytes()
        digest = hashlib.sha256(body).digest()
        composite = encoded(hashlib.sha256(digest).digest())
        for mode, (start, later) in ENCRYPTED.items():
            with self.subTest(mode):
                upload = self.start_upload(ChecksumAlgorithm="SHA256", **start)
                complete = self.upload_parts(upload, [body], mode, ChecksumAlgorithm="SHA256")
                (listed,) = self.https.list_parts(**upload, **later)["Parts"]
                self.assertEqual(listed["ChecksumSHA256"], encoded(digest))
                finish = self.s3.complete_multipart_upload
                if later:
                    self.assert_fails("400 InvalidRequest", finish, **complete)
                for _ in range(2):
                    self.assertEqual(
                        finish(**complete, **later)["ChecksumSHA256"], composite + "-1"
                    )
                for call in (self.https.head_object, self.https.get_object):
                    found = call(**self.at, ChecksumMode="ENABLED", **later)
                    self.assertEqual(found["ChecksumSHA256"], composite + "-1")
                self.assertEqual(found["Body"].read(), body)
                found = self.s3.get_object_attributes(
                    **self.at, ObjectAttributes=["Checksum", "ObjectParts"], **later
                )
                self.assertEqual(found["Checksum"]["ChecksumSHA256"], composite)
                self.assertEqual(
                    found["ObjectParts"]["Parts"][0]["ChecksumSHA256"], encoded(digest)
                )

    def test_presigned_urls(self) -> None:
        def send(
            call: str, arguments: Arguments, headers: Arguments, body: bytes = b""
        ) -> Response:
            url = self.https.generate_presigned_url(call, self.at | arguments)
            return fetch(url, "PUT" if body else "GET", body or None, headers, self.tls)

        self.assertEqual(send("put_object", MODES["sse-s3"][0], {SSE: "AES256"}, b"a").status, 200)
        self.assertEqual(self.read("sse-s3"), b"a")
        self.assertEqual(send("put_object", customer(), customer_headers(), b"b").status, 200)
        self.assertEqual(send("get_object", customer(), customer_headers()).body, b"b")
        for signed in (customer(), {}):
            response = send("get_object", signed, {})
            self.assertIn(response.status, (400, 403))
            self.assertIn(b"<Error>", response.body)

    def test_forms(self) -> None:
        for mode, fields in (
            ("sse-s3", {SSE: "AES256"}),
            ("sse-kms", {SSE: "aws:kms", f"{SSE}-aws-kms-key-id": "named"}),
            ("sse-c", customer_headers()),
        ):
            form = self.https.generate_presigned_post(
                self.name, "k", dict(fields), [{name: value} for name, value in fields.items()]
            )
            body = "".join(
                f'--edge\r\nContent-Disposition: form-data; name="{name}"\r\n\r\n{value}\r\n'
                for name, value in (form["fields"] | {"file": mode}).items()
            )
            headers = {"Content-Type": "multipart/form-data; boundary=edge"}
            response = fetch(form["url"], "POST", f"{body}--edge--\r\n".encode(), headers, self.tls)
            self.assertEqual(response.status, 204, response.body)
            self.assertEqual(response.headers[SSE], fields.get(SSE))
            self.assertEqual(self.read(mode), mode.encode())

    def test_a_customer_key_needs_https_or_a_trusted_proxy(self) -> None:
        self.https.put_object(**self.at, Body=b"body", **customer())
        direct = self.cluster.boto3(1)
        self.assert_fails("400 InvalidArgument", direct.put_object, **self.at, **customer())
        self.assert_fails("400 InvalidArgument", direct.get_object, **self.at, **customer())
        url = direct.generate_presigned_url("get_object", self.at | customer())
        for source, status in (("127.0.0.1", 200), ("127.0.0.2", 400)):
            connection = http.client.HTTPConnection(
                "127.0.0.1", self.cluster.s3_port, TIMEOUT, (source, 0)
            )
            self.addCleanup(connection.close)
            target = url.removeprefix(self.cluster.endpoint(1))
            connection.request("GET", target, headers=customer_headers() | PROXIED)
            self.assertEqual(connection.getresponse().status, status)

    def test_parallel_first_puts_through_all_nodes(self) -> None:
        for client in self.clients:  # Every node caches the bucket without a default.
            client.put_object(**self.at)
        self.set_default(SSEAlgorithm="aws:kms", KMSMasterKeyID="named")

        def put(number: int) -> str:
            client = self.clients[number % 3]
            return mode_of(
                client.put_object(Bucket=self.name, Key=str(number), Body=b"%d" % number)
            )

        with concurrent.futures.ThreadPoolExecutor(24) as pool:
            self.assertEqual(set(pool.map(put, range(24))), {"sse-kms"})
        for client, number in itertools.product(self.clients, range(24)):
            body = client.get_object(Bucket=self.name, Key=str(number))["Body"].read()
            self.assertEqual(body, b"%d" % number)

    def test_a_bucket_that_is_created_again_gets_its_own_key(self) -> None:
        for attempt in range(5):
            body = b"%d" % attempt
            self.clients[1].put_object(**self.at, Body=body, **MODES["sse-s3"][0])
            self.assertEqual(self.read("sse-s3"), body)
            self.s3.delete_object(**self.at)
            self.s3.delete_bucket(Bucket=self.name)
            self.s3.create_bucket(Bucket=self.name)

    def test_the_default_of_the_cluster(self) -> None:
        def set_cluster(value: str) -> None:
            self.cluster.run("cluster", "set", "--encryption", value, "--dir", self.cluster.dir)

        self.s3.put_object(**self.at, Body=b"old")
        set_cluster("on")
        self.addCleanup(set_cluster, "off")
        for client in self.clients:
            self.assertEqual(mode_of(client.put_object(Bucket=self.name, Key="new")), "sse-s3")
        self.assertEqual(self.read("plain"), b"old")
        found = self.s3.get_bucket_encryption(Bucket=self.name)
        (rule,) = found["ServerSideEncryptionConfiguration"]["Rules"]
        self.assertEqual(rule["ApplyServerSideEncryptionByDefault"], {"SSEAlgorithm": "AES256"})

    def test_the_website_and_the_console_decrypt(self) -> None:
        bodies = {mode: Pattern(mode, PACKAGE + 1).bytes() for mode in ENCRYPTED}
        for mode, body in bodies.items():
            self.s3.put_object(Bucket=self.name, Key=mode, Body=body, **MODES[mode][0])
        self.s3.put_bucket_website(
            Bucket=self.name, WebsiteConfiguration={"IndexDocument": {"Suffix": "sse-s3"}}
        )
        self.s3.delete_public_access_block(Bucket=self.name)
        statement = {"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject"}
        statement["Resource"] = f"arn:aws:s3:::{self.name}/*"
        self.s3.put_bucket_policy(Bucket=self.name, Policy=json.dumps({"Statement": statement}))

        def visit(path: str) -> Response:
            url = f"http://127.0.0.1:{self.cluster.website_port}/{path}"
            return fetch(url, headers={"Host": f"{self.name}.localhost"})

        self.assertEqual(visit("").body, bodies["sse-s3"])
        self.assertEqual((visit("sse-kms").status, visit("sse-c").status), (400, 400))

        env = self.cluster.env
        browser = Browser(f"http://127.0.0.1:{self.cluster.s3_port - harness.CONSOLE_BELOW}/")
        browser.sign_in(env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"])
        self.assertEqual(browser.s3("GET", bucket=self.name, key="sse-kms").body, bodies["sse-kms"])
        archive = browser.request("GET", f"zip?bucket={self.name}&key=sse-s3&key=sse-kms").body
        with zipfile.ZipFile(io.BytesIO(archive)) as opened:
            for mode in ("sse-s3", "sse-kms"):
                self.assertEqual(opened.read(mode), bodies[mode])
        denied = browser.request("GET", "zip?" + query(bucket=self.name, key="sse-c"))
        self.assertEqual(denied.status, 400)

    def test_no_drive_or_log_holds_plaintext_or_a_customer_key(self) -> None:
        logs = self.bucket("logs")
        self.set_default(logs)
        target = {"TargetBucket": logs, "TargetPrefix": ""}
        self.s3.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={"LoggingEnabled": target})
        secret, control = (hashlib.sha256(seed).hexdigest().encode() for seed in (b"1", b"2"))
        for (mode, (start, _)), count in itertools.product(MODES.items(), (1, 4000)):
            body = (control if mode == "plain" else secret) * count
            self.s3.put_object(Bucket=self.name, Key=f"{mode}/{count}", Body=body, **start)
        # Some SDKs move the key into the query of a presigned URL.
        url = self.s3.generate_presigned_url("get_object", self.at)
        url += "&" + urllib.parse.urlencode(customer_headers())

        def delivered_log() -> bytes | None:
            fetch(url, headers=PROXIED)
            for entry in self.s3.list_objects_v2(Bucket=logs).get("Contents", []):
                response = self.s3.get_object(Bucket=logs, Key=entry["Key"])
                self.assertEqual(mode_of(response), "sse-s3")
                if b"customer-key=" in (text := response["Body"].read()):
                    return text
            return None

        contents = {"access log": harness.wait_for("the log is delivered", delivered_log, TIMEOUT)}
        for path in harness.find_files(self.cluster.dir):
            try:
                contents[str(path)] = path.read_bytes() if path.is_file() else b""
            except FileNotFoundError:  # compacted meanwhile
                continue
        self.assertTrue(any(control in content for content in contents.values()))
        digest = hashlib.md5(KEY).digest()
        for needle in (
            secret,
            KEY,
            digest,
            encoded(KEY)[:16].encode(),
            encoded(digest)[:8].encode(),
        ):
            self.assertEqual(
                [name for name, data in contents.items() if needle in data], [], needle
            )


if __name__ == "__main__":
    harness.main()
