#!/usr/bin/env python3
"""The versioning state of a bucket, and `versionId` in each operation that takes it."""
from support import OperationTest, main, wait_for


class BucketVersioning(OperationTest):
    def set_status(self, status, **more):
        self.s3.put_bucket_versioning(Bucket=self.name,
                                      VersioningConfiguration={"Status": status, **more})

    def test_every_node_reports_the_state(self):
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket=self.name))
        for status in ("Suspended", "Enabled", "Suspended"):
            self.set_status(status)
            for client in self.clients:
                self.assertEqual(client.get_bucket_versioning(Bucket=self.name)["Status"], status)

    def test_bad_input_changes_nothing(self):
        self.refused("MalformedXML", self.set_status, "enabled")
        self.refused("NotImplemented", self.set_status, "Enabled", MFADelete="Enabled")
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket=self.name))
        self.refused("NoSuchBucket", self.s3.get_bucket_versioning, Bucket="none-such")

    def test_responses_name_a_version_once_the_bucket_is_versioned(self):
        key = {"Bucket": self.name, "Key": "k"}
        self.assertNotIn("VersionId", self.put(body=b"before"))
        self.assertNotIn("VersionId", self.s3.head_object(**key))
        self.set_status("Enabled")
        self.assertEqual(self.s3.head_object(**key)["VersionId"], "null")
        self.assertEqual(self.put()["VersionId"], self.clients[1].head_object(**key)["VersionId"])
        self.assertEqual(self.body(VersionId="null"), b"before")

    def test_a_bucket_with_object_lock_cannot_be_suspended(self):
        self.s3.create_bucket(Bucket="born-locked", ObjectLockEnabledForBucket=True)
        self.refused("InvalidBucketState", self.s3.put_bucket_versioning, Bucket="born-locked",
                     VersioningConfiguration={"Status": "Suspended"})
        self.assertEqual(self.s3.get_bucket_versioning(Bucket="born-locked")["Status"], "Enabled")

    def test_the_access_log_names_the_created_version(self):
        def is_logged():
            written.append(self.put()["VersionId"])
            logs = self.s3.list_objects_v2(Bucket="version-logs").get("Contents", [])
            fields = [field for log in logs for field in self.s3.get_object(
                Bucket="version-logs", Key=log["Key"])["Body"].read().decode().split()]
            return set(written) & set(fields)

        written = []
        self.set_status("Enabled")
        self.s3.create_bucket(Bucket="version-logs")
        self.s3.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={
            "LoggingEnabled": {"TargetBucket": "version-logs", "TargetPrefix": ""}})
        wait_for("a line has the id of a version", is_logged, 60)

    def test_operations_act_on_the_named_version(self):
        self.set_status("Enabled")
        _, _, whole = self.upload()
        old = self.s3.head_object(Bucket=self.name, Key="k")["VersionId"]
        new = self.put(body=b"new")["VersionId"]
        version = {"Bucket": self.name, "Key": "k", "VersionId": old}
        self.assertEqual(self.body(VersionId=old, PartNumber=3), whole[-7:])
        self.assertEqual(self.body(VersionId=old, Range="bytes=3-9"), whole[3:10])
        self.assertEqual(self.s3.head_object(**version)["ContentLength"], len(whole))
        attributes = self.s3.get_object_attributes(**version, ObjectAttributes=["ObjectSize"])
        self.assertEqual((attributes["VersionId"], attributes["ObjectSize"]), (old, len(whole)))
        self.assertEqual(self.header(self.s3.get_object_acl(**version), "x-amz-version-id"), old)

        tags = [{"Key": "age", "Value": "old"}]
        tagged = self.s3.put_object_tagging(**version, Tagging={"TagSet": tags})
        self.assertEqual(tagged["VersionId"], old)
        self.assertEqual(self.s3.get_object_tagging(**version)["TagSet"], tags)
        current = self.s3.get_object_tagging(Bucket=self.name, Key="k")
        self.assertEqual((current["VersionId"], current["TagSet"]), (new, []))
        self.assertEqual(self.s3.delete_object_tagging(Bucket=self.name, Key="k")["VersionId"], new)

        restored = self.s3.copy_object(Bucket=self.name, Key="k", CopySource=version)
        self.assertEqual(restored["CopySourceVersionId"], old)
        self.assertNotIn(restored["VersionId"], (old, new))
        self.assertTrue(self.body() == whole)

    def test_missing_versions_and_delete_markers(self):
        self.set_status("Enabled")
        key = {"Bucket": self.name, "Key": "k"}
        gone = self.put()["VersionId"]
        for _ in range(2):
            self.assertEqual(self.s3.delete_object(**key, VersionId=gone)["VersionId"], gone)
        error = self.refused("NoSuchVersion", self.s3.get_object, **key, VersionId=gone)["Error"]
        self.assertEqual((error["Key"], error["VersionId"]), ("k", gone))
        for call in (self.s3.get_object, self.s3.delete_object, self.s3.get_object_tagging):
            self.refused("InvalidArgument", call, **key, VersionId="malformed")

        marker = self.s3.delete_object(**key)["VersionId"]
        named = {**key, "VersionId": marker}
        for code, call, words in (("NoSuchKey", self.s3.get_object, key),
                                  ("404", self.s3.head_object, key),
                                  ("MethodNotAllowed", self.s3.delete_object_tagging, key),
                                  ("MethodNotAllowed", self.s3.get_object, named),
                                  ("405", self.s3.head_object, named)):
            error = self.refused(code, call, **words)
            self.assertEqual(self.header(error, "x-amz-delete-marker"), "true")
            self.assertEqual(self.header(error, "x-amz-version-id"), marker)
        self.assertEqual(self.header(error, "allow"), "DELETE")
        self.assertTrue(self.header(error, "last-modified"))
        self.assertTrue(self.s3.delete_object(**named)["DeleteMarker"])


if __name__ == "__main__":
    main()
