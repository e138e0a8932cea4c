#!/usr/bin/env python3
"""Object Lock on a joined cluster: cases that failed with backup tools in other stores."""
import base64
import datetime
import zlib

import urllib3

import harness
from iam_clients import outcome
from versioned_cluster import VersionedBucketTest

DENIED = "403 AccessDenied"
FAR = datetime.datetime(2140, 1, 1, tzinfo=datetime.UTC)


def retained(mode, until=FAR):
    return {"ObjectLockMode": mode, "ObjectLockRetainUntilDate": until}


class ObjectLock(VersionedBucketTest):
    has_object_lock = True

    def set_default(self, days):
        self.s3.put_object_lock_configuration(Bucket=self.name, ObjectLockConfiguration={
            "ObjectLockEnabled": "Enabled",
            "Rule": {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": days}}})

    def retain(self, mode, until):
        document = (f"<Retention><Mode>{mode}</Mode><RetainUntilDate>{until}</RetainUntilDate>"
                    "</Retention>")
        return self.send("k?retention", document.encode(), with_md5=True)

    def delete(self, version):
        return outcome(self.other.delete_object, **self.key, VersionId=version)

    def test_retention_without_a_namespace_until_2140(self):
        version = self.put()
        self.assertEqual(self.retain("COMPLIANCE", "2140-01-01T00:00:00Z"), "200")
        self.assertEqual(self.other.get_object_retention(**self.key)["Retention"],
                         {"Mode": "COMPLIANCE", "RetainUntilDate": FAR})
        self.assertEqual(self.other.head_object(**self.key)["ObjectLockRetainUntilDate"], FAR)
        self.assertEqual(self.delete(version), DENIED)

    def test_a_locked_version_can_be_superseded_but_not_destroyed(self):
        locked = self.put(b"locked", **retained("COMPLIANCE"))
        newer = self.put(b"newer")
        self.assertEqual(self.history(), ([newer, locked], []))
        self.s3.delete_object(**self.key, VersionId=newer)
        self.assertEqual(self.delete(locked), DENIED)
        self.assertTrue(self.s3.delete_object(**self.key)["DeleteMarker"])
        self.assertEqual(outcome(self.s3.delete_bucket, Bucket=self.name), "409 BucketNotEmpty")
        self.assertEqual(self.read(VersionId=locked), b"locked")

    def test_retained_data_needs_a_checksum(self):
        self.assertEqual(self.send("k", b"data"), "200")
        self.set_default(1)
        self.assertEqual(self.send("k", b"data"), "400 InvalidRequest")
        self.assertEqual(self.send("k", b"data", with_md5=True), "200")
        crc = base64.b64encode(zlib.crc32(b"data").to_bytes(4, "big")).decode()
        self.assertEqual(self.send("k", b"data", {"x-amz-checksum-crc32": crc}), "200")
        self.assertEqual(len(self.history()[0]), 3)

    def test_a_date_that_is_not_earlier_needs_no_bypass(self):
        self.put(**retained("GOVERNANCE"))
        for until in ("00Z", "00.000000001Z", "00.250999Z", "00.25Z", "01+00:00"):
            self.assertEqual(self.retain("GOVERNANCE", "2140-01-01T00:00:" + until), "200", until)
        self.assertEqual(self.retain("GOVERNANCE", "2140-01-01T00:00:00.999Z"), DENIED)

    def test_multipart_uploads_are_locked(self):
        explicit = self.put_in_parts(**retained("COMPLIANCE"))
        held = self.put_in_parts(ObjectLockLegalHoldStatus="ON")
        self.set_default(1)
        for version in (explicit, held, self.put_in_parts()):
            self.assertEqual(self.delete(version), DENIED)

    def test_forms_are_locked(self):
        fields = {"x-amz-object-lock-mode": "COMPLIANCE",
                  "x-amz-object-lock-retain-until-date": "2140-01-01T00:00:00Z"}
        form = self.s3.generate_presigned_post(
            self.name, "k", fields, [{name: value} for name, value in fields.items()])
        body, content_type = urllib3.encode_multipart_formdata(
            [*form["fields"].items(), ("file", ("name", b"data"))])
        with urllib3.PoolManager() as pool:
            response = pool.request("POST", form["url"], body=body,
                                    headers={"Content-Type": content_type})
        self.assertEqual(response.status, 204, response.data)
        self.assertEqual(self.delete(response.headers["x-amz-version-id"]), DENIED)

    def test_a_short_retention_overrides_the_default_and_ends(self):
        def put_briefly():
            until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=3)
            # A stalled machine can deliver the request after that date.
            return outcome(self.put, **retained("COMPLIANCE", until)) == "ok" and until

        self.set_default(50)
        until = harness.wait_for("the version is stored", put_briefly, 60)
        (version,), _ = self.history()
        harness.wait_for("the retention ends", lambda: self.delete(version) != DENIED, 120)
        self.assertGreaterEqual(datetime.datetime.now(datetime.UTC),
                                until - datetime.timedelta(seconds=1))
        self.assertEqual(self.history(), ([], []))


if __name__ == "__main__":
    harness.main()
