#!/usr/bin/env python3
"""The Object Lock configuration of a bucket, and the retention and legal hold of a version."""
import datetime

from support import OperationTest, main

SOON, LATER = (datetime.datetime(year, 1, 1, tzinfo=datetime.UTC) for year in (2090, 2091))


class LockSettings(OperationTest):
    def configure(self, **retention):
        rule = {"Rule": {"DefaultRetention": retention}} if retention else {}
        configuration = {"ObjectLockEnabled": "Enabled", **rule}
        self.s3.put_object_lock_configuration(Bucket=self.name,
                                              ObjectLockConfiguration=configuration)
        return configuration

    def enable(self):
        self.s3.put_bucket_versioning(Bucket=self.name,
                                      VersioningConfiguration={"Status": "Enabled"})
        self.configure()

    def version(self, **words):
        return {"Bucket": self.name, "Key": "k", "VersionId": self.put(**words)["VersionId"]}

    def retain(self, version, mode, until, bypass=False):
        self.s3.put_object_retention(**version, BypassGovernanceRetention=bypass,
                                     Retention={"Mode": mode, "RetainUntilDate": until})

    def test_a_bucket_without_object_lock_rejects_locks(self):
        key = {"Bucket": self.name, "Key": "k"}
        self.refused("InvalidBucketState", self.configure)
        self.refused("ObjectLockConfigurationNotFoundError", self.s3.get_object_lock_configuration,
                     Bucket=self.name)
        self.refused("InvalidRequest", self.put, ObjectLockLegalHoldStatus="ON")
        self.refused("InvalidRequest", self.s3.create_multipart_upload, **key,
                     ObjectLockLegalHoldStatus="ON")
        self.absent()
        self.put()
        self.refused("InvalidRequest", self.retain, key, "GOVERNANCE", SOON)
        self.refused("InvalidRequest", self.s3.get_object_retention, **key)
        self.refused("InvalidRequest", self.s3.get_object_legal_hold, **key)

    def test_the_default_retention_applies_to_new_versions_only(self):
        self.enable()
        before = self.version()
        configuration = self.configure(Mode="GOVERNANCE", Days=2)
        self.refused("InvalidRetentionPeriod", self.configure, Mode="GOVERNANCE", Days=0)
        stored = self.clients[1].get_object_lock_configuration(Bucket=self.name)
        self.assertEqual(stored["ObjectLockConfiguration"], configuration)
        head = self.s3.head_object(**self.version())
        self.assertEqual(head["ObjectLockMode"], "GOVERNANCE")
        self.assertEqual((head["ObjectLockRetainUntilDate"] - head["LastModified"]).days, 2)
        self.configure()
        for version in (before, self.version()):
            self.refused("NoSuchObjectLockConfiguration", self.s3.get_object_retention, **version)

    def test_governance_is_weakened_only_with_a_bypass(self):
        self.enable()
        version = self.version(ObjectLockMode="GOVERNANCE", ObjectLockRetainUntilDate=LATER)
        self.refused("AccessDenied", self.retain, version, "GOVERNANCE", SOON)
        self.refused("AccessDenied", self.s3.put_object_retention, **version, Retention={})
        self.retain(version, "GOVERNANCE", SOON, bypass=True)
        self.assertEqual(self.s3.get_object_retention(**version)["Retention"],
                         {"Mode": "GOVERNANCE", "RetainUntilDate": SOON})
        self.s3.put_object_retention(**version, Retention={}, BypassGovernanceRetention=True)
        self.s3.delete_object(**version)

    def test_compliance_can_only_be_extended(self):
        self.enable()
        version = self.version()
        self.refused("InvalidArgument", self.retain, version, "COMPLIANCE", SOON.replace(year=2020))
        self.retain(version, "COMPLIANCE", SOON)
        self.retain(version, "COMPLIANCE", LATER)
        self.refused("AccessDenied", self.retain, version, "COMPLIANCE", SOON, bypass=True)
        self.refused("AccessDenied", self.retain, version, "GOVERNANCE", LATER, bypass=True)
        self.refused("AccessDenied", self.s3.delete_object, **version,
                     BypassGovernanceRetention=True)

    def test_a_legal_hold_has_no_bypass_and_is_not_copied(self):
        self.enable()
        version = self.version()
        self.refused("NoSuchObjectLockConfiguration", self.s3.get_object_legal_hold, **version)
        self.s3.put_object_legal_hold(**version, LegalHold={"Status": "ON"})
        self.assertEqual(self.s3.get_object_legal_hold(**version)["LegalHold"]["Status"], "ON")
        self.refused("AccessDenied", self.s3.delete_object, **version,
                     BypassGovernanceRetention=True)
        copy = {"Bucket": self.name, "Key": "copy"}
        self.s3.copy_object(**copy, CopySource=version)
        self.assertNotIn("ObjectLockLegalHoldStatus", self.s3.head_object(**copy))
        self.s3.copy_object(**copy, CopySource=version, ObjectLockLegalHoldStatus="ON")
        self.assertEqual(self.s3.head_object(**copy)["ObjectLockLegalHoldStatus"], "ON")
        self.s3.put_object_legal_hold(**version, LegalHold={"Status": "OFF"})
        self.s3.delete_object(**version)


if __name__ == "__main__":
    main()
