#!/usr/bin/env python3
"""Requests that s5cmd, DuckDB, Bun and Trino send with their default settings."""

import base64
import re
import zlib

import botocore.auth
import botocore.awsrequest
import botocore.credentials

import harness
from console_client import Response, fetch
from harness import MIB
from one_server import ROOT, Key, OneServerTest, statement


class ClientDefaults(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start()

    def send(
        self,
        request_line: str,
        headers: dict[str, str] | None = None,
        body: bytes = b"",
        *,
        region: str = "us-east-1",
        key: Key = ROOT,
    ) -> Response:
        method, target = request_line.split()
        url = f"http://127.0.0.1:{self.port}{target}"
        request = botocore.awsrequest.AWSRequest(method, url, headers, body)
        credentials = botocore.credentials.Credentials(key["AccessKeyId"], key["SecretAccessKey"])
        botocore.auth.S3SigV4Auth(credentials, "s3", region).add_auth(request)
        return fetch(url, method, body, dict(request.headers))

    def copy_of(self, source: str, key: Key = ROOT) -> bytes | int:
        status = self.send("PUT /data/copy", {"x-amz-copy-source": source}, key=key).status
        return self.send("GET /data/copy").body if status == 200 else status

    def test_a_control_character_changes_no_other_key_of_a_listing(self) -> None:
        for key in ("escape\x1b", "my file", "zürich"):
            self.s3.put_object(Bucket="data", Key=key)
            self.s3.create_multipart_upload(Bucket="data", Key=key)
        for query in ("", "?list-type=2", "?versions", "?uploads"):
            page = self.send(f"GET /data{query}").body.decode()
            keys = re.findall("<Key>(.*?)</Key>", page)
            self.assertEqual(keys, ["escape&#x1b;", "my file", "zürich"], query)
        self.assertEqual(self.s3.list_objects(Bucket="data")["Contents"][0]["Key"], "escape\x1b")
        page = self.send("GET /data?list-type=2", {"User-Agent": "aws-sdk-go/1.44.298"}).body
        keys = re.findall("<Key>(.*?)</Key>", page.decode())
        self.assertEqual(keys, ["escape\ufffd", "my file", "zürich"])

    def test_a_plus_in_a_copy_source_is_a_space_unless_only_the_literal_key_exists(self) -> None:
        self.assertEqual(self.copy_of("data/my+file"), 404)
        self.s3.put_object(Bucket="data", Key="my+file", Body=b"plus")
        self.assertEqual(self.copy_of("data/my+file"), b"plus")
        self.s3.put_object(Bucket="data", Key="my file", Body=b"space")
        self.assertEqual(self.copy_of("/data/my+file"), b"space")
        self.assertEqual(self.copy_of("data/my%2Bfile"), b"plus")

    def test_a_copy_is_authorized_for_the_key_that_it_reads(self) -> None:
        readers = [
            self.user(
                name,
                statement("Allow", "s3:GetObject", f"arn:aws:s3:::data/{key}"),
                statement("Allow", "s3:PutObject"),
            )
            for name, key in (("space", "my file"), ("plus", "my+file"))
        ]
        self.s3.put_object(Bucket="data", Key="my+file", Body=b"plus")
        self.assertEqual([self.copy_of("data/my+file", key) for key in readers], [403, b"plus"])
        self.s3.put_object(Bucket="data", Key="my file", Body=b"space")
        self.assertEqual([self.copy_of("data/my+file", key) for key in readers], [b"space", 403])

    def test_clients_without_a_region_are_accepted(self) -> None:
        for region, status in (("", 200), ("auto", 200), ("eu-west-1", 400)):
            self.assertEqual(self.send("PUT /data/key", region=region).status, status, region)

    def test_a_suffix_range_of_an_empty_object_is_the_object(self) -> None:
        self.s3.put_object(Bucket="data", Key="empty")
        for span, status in (("-13", 200), ("-0", 416), ("0-12", 416)):
            self.assertEqual(
                self.send("GET /data/empty", {"Range": f"bytes={span}"}).status, status
            )

    def test_parts_with_different_checksums_give_the_default_one(self) -> None:
        def checksum_of(key: str) -> str | None:
            response = self.send(f"HEAD /data/{key}", {"x-amz-checksum-mode": "ENABLED"})
            return response.headers["x-amz-checksum-crc64nvme"]

        head, tail = bytes(5 * MIB), b"tail"
        self.send("PUT /data/head", body=head)
        self.send("PUT /data/expected", body=head + tail)
        crc32 = base64.b64encode(zlib.crc32(tail).to_bytes(4, "big")).decode()
        for encryption in ({}, {"ServerSideEncryption": "aws:kms"}):
            names = {"Bucket": "data", "Key": "log"}
            names["UploadId"] = self.s3.create_multipart_upload(**names, **encryption)["UploadId"]
            copied = self.s3.upload_part_copy(**names, PartNumber=1, CopySource="data/head")
            target = f"/data/log?partNumber=2&uploadId={names['UploadId']}"
            sent = self.send(f"PUT {target}", {"x-amz-checksum-crc32": crc32}, tail)
            etags = (copied["CopyPartResult"]["ETag"], sent.headers["ETag"])
            parts = [{"PartNumber": number, "ETag": etag} for number, etag in enumerate(etags, 1)]
            self.s3.complete_multipart_upload(**names, MultipartUpload={"Parts": parts})
            self.assertEqual(checksum_of("log"), checksum_of("expected") or "absent")
            self.assertEqual(self.send("GET /data/log").body, head + tail)


if __name__ == "__main__":
    harness.main()
