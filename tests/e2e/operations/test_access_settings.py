#!/usr/bin/env python3
"""Bucket policies, ACLs and the public access block: set on one node, read on another."""
import json

from support import OperationTest, main


class AccessSettings(OperationTest):
    def test_a_policy_is_returned_as_sent(self):
        bucket = {"Bucket": self.name}
        text = json.dumps({"Statement": {
            "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
            "Resource": f"arn:aws:s3:::{self.name}/*"}}, indent=3)
        self.refused("AccessDenied", self.s3.put_bucket_policy, Policy=text, **bucket)
        self.s3.delete_public_access_block(**bucket)
        self.clients[1].put_bucket_policy(Policy=text, **bucket)
        self.refused("MalformedPolicy", self.s3.put_bucket_policy, Policy="{", **bucket)
        self.assertEqual(self.clients[2].get_bucket_policy(**bucket)["Policy"], text)
        self.assertTrue(self.s3.get_bucket_policy_status(**bucket)["PolicyStatus"]["IsPublic"])
        self.s3.delete_bucket_policy(**bucket)
        self.refused("NoSuchBucketPolicy", self.clients[2].get_bucket_policy, **bucket)

    def test_omitted_flags_of_a_block_are_off(self):
        self.s3.put_public_access_block(
            Bucket=self.name, PublicAccessBlockConfiguration={"IgnorePublicAcls": True})
        read = self.clients[1].get_public_access_block
        flags = read(Bucket=self.name)["PublicAccessBlockConfiguration"]
        self.assertEqual([name for name, is_on in flags.items() if is_on], ["IgnorePublicAcls"])
        self.s3.delete_public_access_block(Bucket=self.name)
        self.refused("NoSuchPublicAccessBlockConfiguration", read, Bucket=self.name)

    def test_acls_work_once_they_are_enabled(self):
        bucket = {"Bucket": self.name}
        self.put()
        self.s3.put_object_acl(Key="k", ACL="private", **bucket)
        self.refused("AccessControlListNotSupported", self.s3.put_bucket_acl, ACL="public-read",
                     **bucket)
        self.s3.delete_bucket_ownership_controls(**bucket)
        self.s3.delete_public_access_block(**bucket)
        self.s3.put_bucket_acl(ACL="public-read", **bucket)
        acl = self.clients[1].get_bucket_acl(**bucket)
        self.assertEqual({grant["Permission"] for grant in acl["Grants"]}, {"READ", "FULL_CONTROL"})
        del acl["ResponseMetadata"]
        self.s3.put_object_acl(Key="k", AccessControlPolicy=acl, **bucket)
        self.assertEqual(self.clients[2].get_object_acl(Key="k", **bucket)["Grants"], acl["Grants"])


if __name__ == "__main__":
    main()
