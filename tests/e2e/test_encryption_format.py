#!/usr/bin/env python3
"""Decrypts the fixed vectors by docs/internals/formats/encryption.md, without server code."""

import hashlib
import hmac
import json
import unittest
from pathlib import Path
from typing import Any

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF, HKDFExpand
from cryptography.hazmat.primitives.keywrap import InvalidUnwrap, aes_key_unwrap

import harness

VECTORS = Path(__file__).resolve().parent.parent / "golden" / "encryption_v1"
SSE_S3, SSE_KMS, SSE_C = 1, 2, 3
PACKAGE_BYTES = 65536

Record = dict[str, Any]


def expand(key: bytes, info: bytes) -> bytes:
    return HKDFExpand(SHA256(), 32, info).derive(key)


def data_key_of(record: Record) -> bytes:
    if record["mode"] == SSE_C:
        salt = bytes.fromhex(record["customer_key_salt"])
        wrapping_key = HKDF(SHA256(), 32, salt, b"predastore/1/customer").derive(
            bytes.fromhex(record["customer_key"])
        )
    else:
        wrapping_key = bytes.fromhex(record["bucket_key"])
    return aes_key_unwrap(wrapping_key, bytes.fromhex(record["wrapped_key"]))


def decrypt_part(data_key: bytes, part: Record, stored: bytes) -> bytes:
    info = (
        b"predastore/1/part" + part["part_number"].to_bytes(2, "big") + bytes.fromhex(part["salt"])
    )
    cipher = AESGCM(expand(data_key, info))
    packages = [stored[at : at + PACKAGE_BYTES] for at in range(0, len(stored), PACKAGE_BYTES)]
    plaintext = b""
    for index, package in enumerate(packages):
        nonce = index.to_bytes(11, "big") + bytes([index == len(packages) - 1])
        plaintext += cipher.decrypt(nonce, package, None)
    return plaintext


def etag_of(mode: int, data_key: bytes, plaintext: bytes) -> bytes:
    md5 = hashlib.md5(plaintext).digest()
    if mode == SSE_S3:
        return md5
    return hmac.digest(expand(data_key, b"predastore/1/etag"), md5, "sha256")[:16]


def checksum_of(mode: int, data_key: bytes, part: Record) -> bytes:
    if mode == SSE_S3:
        return bytes.fromhex(part["value"])
    sealed = bytes.fromhex(part["sealed_value"])
    return AESGCM(expand(data_key, b"predastore/1/checksum")).decrypt(
        sealed[:12], sealed[12:], None
    )


class Vectors(unittest.TestCase):
    def setUp(self) -> None:
        self.records: dict[str, Record] = {
            each["name"]: each for each in json.loads((VECTORS / "vectors.json").read_text())
        }

    def test_every_part_decrypts_to_its_plaintext(self) -> None:
        self.assertEqual(
            {record["mode"] for record in self.records.values()}, {SSE_S3, SSE_KMS, SSE_C}
        )
        for record in self.records.values():
            data_key = data_key_of(record)
            for part in record["parts"]:
                with self.subTest(part["file"]):
                    expected = bytes(
                        (i + part["part_number"]) % 251 for i in range(part["size_bytes"])
                    )
                    self.assertEqual(
                        decrypt_part(data_key, part, (VECTORS / part["file"]).read_bytes()),
                        expected,
                    )
                    self.assertEqual(
                        etag_of(record["mode"], data_key, expected).hex(), part["etag_md5"]
                    )
                    self.assertEqual(
                        checksum_of(record["mode"], data_key, part),
                        hashlib.sha256(expected).digest(),
                    )

    def test_a_wrong_key_and_a_truncated_part_are_detected(self) -> None:
        record = self.records["sse_c_multipart"]
        with self.assertRaises(InvalidUnwrap):
            data_key_of(record | {"customer_key": "00" * 32})
        part = record["parts"][0]
        with self.assertRaises(InvalidTag):
            decrypt_part(
                data_key_of(record), part, (VECTORS / part["file"]).read_bytes()[:PACKAGE_BYTES]
            )


if __name__ == "__main__":
    harness.main()
