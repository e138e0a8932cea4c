#!/usr/bin/env python3
"""Put, Get and DeleteBucketLifecycle, and the response headers that announce actions."""
import datetime
import email.utils

from support import OperationTest, main, wait_for

MINIMUM_SIZE = "x-amz-transition-default-minimum-object-size"
TAG = {"Key": "größe", "Value": "a b+c="}
RULES = [
    {"ID": "logs, \"old\"", "Status": "Enabled", "Filter": {"Prefix": "logs/"},
     "Expiration": {"Days": 90}, "Transitions": [{"Days": 30, "StorageClass": "STANDARD_IA"}],
     "AbortIncompleteMultipartUpload": {"DaysAfterInitiation": 7}},
    {"ID": "tagged", "Status": "Enabled", "Expiration": {"Days": 3},
     "Filter": {"And": {"Prefix": "", "Tags": [TAG], "ObjectSizeLessThan": 100}}},
    {"ID": "versions", "Status": "Enabled", "Filter": {},
     "Expiration": {"ExpiredObjectDeleteMarker": True},
     "NoncurrentVersionExpiration": {"NoncurrentDays": 5, "NewerNoncurrentVersions": 2}},
    {"ID": "off", "Status": "Disabled", "Filter": {"ObjectSizeGreaterThan": 0},
     "Expiration": {"Date": datetime.datetime(2020, 1, 1, tzinfo=datetime.UTC)}},
]


def midnight_after(moment, days):
    date = moment.astimezone(datetime.UTC) + datetime.timedelta(days + 1)
    return date.replace(hour=0, minute=0, second=0, microsecond=0)


class BucketLifecycle(OperationTest):
    def set_rules(self, rules):
        return self.s3.put_bucket_lifecycle_configuration(
            Bucket=self.name, LifecycleConfiguration={"Rules": rules})

    def configuration(self):
        return self.clients[1].get_bucket_lifecycle_configuration(Bucket=self.name)

    def expiration(self, key, **words):
        return self.s3.head_object(Bucket=self.name, Key=key, **words).get("Expiration")

    def test_rules_are_returned_as_written_until_they_are_deleted(self):
        self.refused("NoSuchLifecycleConfiguration", self.configuration)
        self.set_rules(RULES)
        self.assertEqual(self.configuration()["Rules"], RULES)
        self.assertEqual(self.header(self.configuration(), MINIMUM_SIZE),
                         "all_storage_classes_128K")
        for _ in range(2):
            self.assertEqual(self.status(self.s3.delete_bucket_lifecycle(Bucket=self.name)), 204)
        self.refused("NoSuchLifecycleConfiguration", self.configuration)

    def test_a_thousand_large_rules(self):
        rules = [{"ID": f"{number:0255}", "Status": "Enabled", "Expiration": {"Days": number + 1},
                  "Filter": {"Prefix": f"{number:0300}/"}} for number in range(1001)]
        self.refused("MalformedXML", self.set_rules, rules)
        self.set_rules(rules[:1000])
        self.assertEqual(self.configuration()["Rules"], rules[:1000])

    def test_a_rejected_configuration_keeps_the_earlier_rules(self):
        self.set_rules(RULES)
        marker = {"ExpiredObjectDeleteMarker": True}
        for code, change in (
                ("InvalidRequest", {"Filter": {"Tag": TAG}, "Expiration": marker}),
                ("MalformedXML", {"Expiration": {"Days": 1, **marker}}),
                ("InvalidArgument", {"Expiration": {"Days": 0}}),
                ("NotImplemented", {"Transitions": [{"Days": 1, "StorageClass": "GLACIER"}]})):
            self.refused(code, self.set_rules, [{"Status": "Enabled", "Filter": {}, **change}])
        self.assertEqual(self.configuration()["Rules"], RULES)

    def test_responses_announce_the_expiration_of_current_versions(self):
        self.s3.put_bucket_versioning(Bucket=self.name,
                                      VersioningConfiguration={"Status": "Enabled"})
        self.set_rules(RULES)
        first = self.put("logs/a")
        head = self.s3.head_object(Bucket=self.name, Key="logs/a")
        date = email.utils.format_datetime(midnight_after(head["LastModified"], 90), usegmt=True)
        expected = f'expiry-date="{date}", rule-id="logs%2C%20%22old%22"'
        self.assertEqual((first["Expiration"], head["Expiration"]), (expected, expected))
        wait_for("another node announces it", lambda: self.clients[2].get_object(
            Bucket=self.name, Key="logs/a").get("Expiration") == expected, 60)
        copy = self.s3.copy_object(Bucket=self.name, Key="logs/a", MetadataDirective="REPLACE",
                                   CopySource=f"{self.name}/logs/a")
        self.assertIn("Expiration", copy)
        self.assertIsNone(self.expiration("logs/a", VersionId=first["VersionId"]))

        other = self.put("other")  # Only the rule for noncurrent versions applies.
        self.assertIsNone(self.expiration("other"))
        self.assertIsNone(self.expiration("other", VersionId=other["VersionId"]))
        self.s3.put_object_tagging(Bucket=self.name, Key="other", Tagging={"TagSet": [TAG]})
        self.assertIn('rule-id="tagged"', self.expiration("other"))

    def test_responses_announce_the_abort_of_uploads(self):
        self.set_rules(RULES)
        created = self.s3.create_multipart_upload(Bucket=self.name, Key="logs/a")
        upload = {"Bucket": self.name, "Key": "logs/a", "UploadId": created["UploadId"]}
        initiated = self.s3.list_multipart_uploads(Bucket=self.name)["Uploads"][0]["Initiated"]
        for response in (created, self.s3.list_parts(**upload)):
            self.assertEqual(response["AbortDate"], midnight_after(initiated, 7))
            self.assertEqual(response["AbortRuleId"], "logs%2C%20%22old%22")
        self.assertNotIn("AbortDate", self.s3.create_multipart_upload(Bucket=self.name, Key="k"))
        etag = self.s3.upload_part(**upload, PartNumber=1, Body=b"x")["ETag"]
        completed = self.s3.complete_multipart_upload(
            **upload, MultipartUpload={"Parts": [{"PartNumber": 1, "ETag": etag}]})
        self.assertEqual(completed["Expiration"], self.expiration("logs/a"))


if __name__ == "__main__":
    main()
