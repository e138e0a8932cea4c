#!/usr/bin/env python3
"""Put, Get and DeleteBucketEncryption."""

from typing import Any

from support import OperationTest, main

NOT_FOUND = "ServerSideEncryptionConfigurationNotFoundError"
ARN = "arn:aws:kms:us-east-1:000000000000:key/default"


def by_default(algorithm: str, **more: str) -> dict[str, Any]:
    return {"ApplyServerSideEncryptionByDefault": {"SSEAlgorithm": algorithm, **more}}


class BucketEncryption(OperationTest):
    def set_rules(self, *rules: dict[str, Any]) -> None:
        self.s3.put_bucket_encryption(
            Bucket=self.name, ServerSideEncryptionConfiguration={"Rules": list(rules)}
        )

    def rules(self) -> list[dict[str, Any]]:
        found = self.clients[1].get_bucket_encryption(Bucket=self.name)
        return found["ServerSideEncryptionConfiguration"]["Rules"]

    def test_a_default_applies_to_new_objects_until_it_is_deleted(self) -> None:
        self.refused(NOT_FOUND, self.rules)
        self.put("before")
        self.set_rules(by_default("AES256"))
        self.assertEqual(self.rules(), [by_default("AES256") | {"BucketKeyEnabled": False}])
        self.put("during")
        self.assertEqual(self.status(self.s3.delete_bucket_encryption(Bucket=self.name)), 204)
        self.refused(NOT_FOUND, self.rules)
        self.put("after")
        for key, expected in (("before", None), ("during", "AES256"), ("after", None)):
            found = self.clients[2].get_object(Bucket=self.name, Key=key)
            self.assertEqual(
                (found.get("ServerSideEncryption"), found["Body"].read()), (expected, b"x")
            )

    def test_kms_settings_are_reported_as_written(self) -> None:
        rule = by_default("aws:kms", KMSMasterKeyID=ARN) | {"BucketKeyEnabled": True}
        self.set_rules(rule)
        self.assertEqual(self.rules(), [rule])
        for response in (self.put(), self.s3.head_object(Bucket=self.name, Key="k")):
            self.assertEqual((response["SSEKMSKeyId"], response["BucketKeyEnabled"]), (ARN, True))
        own = self.put(
            ServerSideEncryption="aws:kms",
            BucketKeyEnabled=False,
            SSEKMSEncryptionContext="eyJhIjoiYiJ9",
        )
        self.assertEqual(
            (own["SSEKMSKeyId"], own.get("BucketKeyEnabled"), own["SSEKMSEncryptionContext"]),
            ("default", None, "eyJhIjoiYiJ9"),
        )

    def test_invalid_rules_and_unknown_keys_are_rejected(self) -> None:
        for code, rules in (
            ("MalformedXML", []),
            ("MalformedXML", [by_default("AES256")] * 2),
            ("MalformedXML", [by_default("AES128")]),
            ("InvalidArgument", [by_default("AES256", KMSMasterKeyID="default")]),
            ("NotImplemented", [by_default("aws:kms:dsse")]),
            ("KMS.NotFoundException", [by_default("aws:kms", KMSMasterKeyID="unknown")]),
        ):
            self.refused(code, self.set_rules, *rules)
        self.refused(NOT_FOUND, self.rules)
        for name in ("unknown", "alias/aws/s3", "../x"):
            self.refused(
                "KMS.NotFoundException", self.put, ServerSideEncryption="aws:kms", SSEKMSKeyId=name
            )
        self.absent()


if __name__ == "__main__":
    main()
