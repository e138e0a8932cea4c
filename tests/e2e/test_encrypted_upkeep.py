#!/usr/bin/env python3
"""The cluster heals, scrubs, migrates, transitions and renames SSE-C objects, whose key it never
has, and stores neither their plaintext nor that key."""

import base64
import hashlib
import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import harness
from harness import KIB, MIB, wait_for

CUSTOMER_KEY = hashlib.sha256(b"the key of the customer").digest()
SSE_C = {"SSECustomerAlgorithm": "AES256", "SSECustomerKey": CUSTOMER_KEY}
SECRET, PUBLIC = b"Qz7-confidential-Kx2", b"Vw4-unencrypted-Jm9"
SIZES = {"empty": [0], "inline": [KIB], "chunk": [300 * KIB], "parts": [5 * MIB + 1, 70 * KIB]}
SETTINGS = "[epochs]\nwrite_epoch_seconds = 1\n[upkeep]\nscrub_period_hours = 1\n"
TIMEOUT = 240


def marked(marker: bytes, seed: str, size: int) -> bytes:
    """Every KiB has the marker. The rest is random, so that compression cannot hide the marker."""
    body = bytearray(hashlib.shake_128(seed.encode()).digest(size))
    for at in range(0, size - len(marker), KIB):
        body[at : at + len(marker)] = marker
    return bytes(body)


def encodings(value: bytes) -> list[bytes]:
    return [value, base64.b64encode(value).rstrip(b"="), value.hex().encode()]


class EncryptedUpkeep(harness.ClusterTest):
    cluster_options = {"tls": True, "settings": SETTINGS}

    def query(self, *words: object) -> Any:
        done = self.cluster.run(*words, "--output", "json", "--dir", self.cluster.dir)
        return json.loads(done.stdout)

    def put(self, key: str, sizes: list[int]) -> None:
        name = {"Bucket": "secrets", "Key": key}
        bodies = [marked(SECRET, f"{key}{size}", size) for size in sizes]
        if len(bodies) == 1:
            etag = self.s3.put_object(**name, Body=bodies[0], **SSE_C)["ETag"]
        else:
            name["UploadId"] = self.s3.create_multipart_upload(**name, **SSE_C)["UploadId"]
            parts = [
                {
                    "PartNumber": number,
                    "ETag": self.s3.upload_part(**name, PartNumber=number, Body=body, **SSE_C)[
                        "ETag"
                    ],
                }
                for number, body in enumerate(bodies, 1)
            ]
            etag = self.s3.complete_multipart_upload(**name, MultipartUpload={"Parts": parts})[
                "ETag"
            ]
        self.objects[key] = b"".join(bodies), etag
        self.forbidden += [
            each for body in bodies if body for each in encodings(hashlib.md5(body).digest())
        ]

    def verify(self, number: int) -> None:
        client = self.cluster.boto3(number, config={"retries": {"max_attempts": 10}})
        for key, (body, etag) in self.objects.items():
            found = client.get_object(Bucket="secrets", Key=key, **SSE_C)
            self.assertEqual(found["ETag"], etag, key)
            self.assertTrue(found["Body"].read() == body, f"{key} has changed")

    def verify_without(self, stopped: int, number: int) -> None:
        self.cluster.wait_healthy()
        self.cluster.kill(stopped)
        self.verify(number)
        self.cluster.start(stopped)
        self.cluster.wait_healthy()

    def schemes(self, key: str) -> set[str]:
        return {
            chunk["rs"] for chunk in self.query("bucket", "placement", "secrets", key)["chunks"]
        }

    def shard_files(self, number: int) -> list[Path]:
        return sorted((self.cluster.dir / f"n{number}").glob("data/drives/*/shards/*.shard"))

    def scrub(self) -> None:
        self.cluster.kill(2)
        self.cluster.start(2)  # seals its shard files, which the scrub then reads
        self.cluster.kill(2)
        path = max(self.shard_files(2), key=lambda each: len(each.read_bytes().rstrip(b"\0")))
        content = bytearray(path.read_bytes())
        content[20 * KIB] ^= 0x10
        path.write_bytes(content)
        self.cluster.start(2)
        self.cluster.wait_for_repair(1)

    def heal(self) -> None:
        self.cluster.kill(3)
        for drive in (self.cluster.dir / "n3" / "data" / "drives").iterdir():
            shutil.rmtree(drive)
            drive.mkdir()
        self.cluster.start(3)
        self.cluster.wait_for_repair(3)

    def rename(self, source: str, key: str) -> None:
        """Debian's boto3 predates RenameObject."""

        def as_rename(request: Any, **_: object) -> None:
            request.url += "?renameObject"
            request.headers["x-amz-rename-source"] = source

        client = self.cluster.boto3(2)
        client.meta.events.register("before-sign.s3.PutObject", as_rename)
        client.put_object(Bucket="secrets", Key=key)
        self.objects[key] = self.objects.pop(source)

    def migrate(self) -> None:
        self.query("bucket", "set", "secrets", "--rs", "1+1")
        self.cluster.run(
            "rs", "migrate", "secrets", "--watch", "--dir", self.cluster.dir, timeout=TIMEOUT
        )
        self.assertEqual(self.schemes("renamed"), {"1+1"})

    def transition(self) -> None:
        self.query("class", "set", "GLACIER_IR", "--rs", "1+2", "--compression", "zstd")
        rule = {
            "ID": "cold",
            "Status": "Enabled",
            "Filter": {"ObjectSizeGreaterThan": 1},
            "Transitions": [{"Days": 1, "StorageClass": "GLACIER_IR"}],
        }
        self.s3.put_bucket_lifecycle_configuration(
            Bucket="secrets", LifecycleConfiguration={"Rules": [rule]}
        )
        wait_for(
            "all objects are transitioned",
            lambda: all(
                entry["StorageClass"] == "GLACIER_IR" or entry["Size"] == 0
                for entry in self.s3.list_objects_v2(Bucket="secrets")["Contents"]
            ),
            TIMEOUT,
        )
        for key in ("inline", "chunk", "renamed"):
            self.assertEqual(self.schemes(key), {"1+2"}, key)

    def files_with(self, needles: list[bytes]) -> Iterator[str]:
        for path in harness.find_files(self.cluster.base):
            if path.is_file():
                content = path.read_bytes()
                if any(needle in content for needle in needles):
                    yield str(path.relative_to(self.cluster.base))

    def search_files(self) -> None:
        for key, size in (("inline", KIB), ("chunk", 300 * KIB)):
            self.s3.put_object(Bucket="control", Key=key, Body=marked(PUBLIC, key, size))
        self.cluster.run(
            "meta", "backup", self.cluster.base / "metadata.backup", "--dir", self.cluster.dir
        )
        self.cluster.stop()
        # The same search finds unencrypted objects wherever they are stored.
        found = "\n".join(self.files_with([PUBLIC]))
        for place in (r"\.shard$", "/meta/", r"metadata\.backup$"):
            self.assertRegex(found, re.compile(place, re.MULTILINE))
        self.assertEqual(list(self.files_with(self.forbidden)), [])

    def test_upkeep_needs_no_key_and_stores_no_secret(self) -> None:
        self.objects: dict[str, tuple[bytes, str]] = {}
        self.forbidden = [
            SECRET,
            *encodings(CUSTOMER_KEY),
            *encodings(hashlib.md5(CUSTOMER_KEY).digest()),
        ]
        self.query("lifecycle", "test-day", 1)
        self.bucket("secrets")
        self.bucket("control")
        for key, sizes in SIZES.items():
            self.put(key, sizes)
        self.scrub()
        self.verify_without(stopped=3, number=2)
        self.heal()
        self.verify_without(stopped=2, number=3)
        self.rename("parts", "renamed")
        self.migrate()
        self.verify(1)
        self.transition()
        self.verify(2)
        self.search_files()


if __name__ == "__main__":
    harness.main()
