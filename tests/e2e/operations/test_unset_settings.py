#!/usr/bin/env python3
"""Questions about settings that cannot be made yet get AWS's answer for a bucket where nobody made them: programs ask before they store."""
from support import OperationTest, main, table

CODES = {"GetBucketCors": "NoSuchCORSConfiguration",
         "GetBucketLifecycleConfiguration": "NoSuchLifecycleConfiguration", "GetBucketPolicy": "NoSuchBucketPolicy",
         "GetBucketPolicyStatus": "NoSuchBucketPolicy", "GetBucketReplication": "ReplicationConfigurationNotFoundError",
         "GetBucketTagging": "NoSuchTagSet", "GetBucketWebsite": "NoSuchWebsiteConfiguration",
         "GetBucketMetadataConfiguration": "MetadataConfigurationNotFound",
         "GetBucketMetadataTableConfiguration": "V1APIsNotAllowed", "GetObjectAnnotation": "NoSuchAnnotation"}


class UnsetSettings(OperationTest):
    def test_each_has_an_answer(self):
        self.put()
        asked = 0
        for operation, state in table().items():
            if state != "unset" or operation not in self.model.operation_names:
                continue
            members = self.model.operation_model(operation).input_shape.members
            words = {name: value for name, value in {"Bucket": self.name, "Key": "k", "Id": "one", "AnnotationName": "a"}.items() if name in members}
            code = "NoSuchConfiguration" if "Id" in members else CODES.get(operation)
            with self.subTest(operation):
                if code:
                    self.refused(code, lambda: self.s3._make_api_call(operation, words))
                else:
                    self.assertEqual(self.status(self.s3._make_api_call(operation, words)), 200)
                asked += 1
        self.assertGreaterEqual(asked, 8)

    def test_defaults(self):
        self.assertEqual(self.s3.get_bucket_request_payment(Bucket=self.name)["Payer"], "BucketOwner")
        self.assertNotIn("Status", self.s3.get_bucket_versioning(Bucket=self.name))
        access = self.s3.get_public_access_block(Bucket=self.name)["PublicAccessBlockConfiguration"]
        self.assertEqual(set(access.values()), {True})
        acl = self.s3.get_bucket_acl(Bucket=self.name)
        self.assertEqual([grant["Permission"] for grant in acl["Grants"]], ["FULL_CONTROL"])
        self.assertEqual(acl["Grants"][0]["Grantee"]["ID"], acl["Owner"]["ID"])
        self.refused("NoSuchBucket", self.s3.get_bucket_cors, Bucket="none-such")


if __name__ == "__main__":
    main()
