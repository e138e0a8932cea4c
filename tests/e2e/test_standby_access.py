#!/usr/bin/env python3
"""The standby key at the source, and the source's identities and settings at the standby."""

import json
import os
from unittest import mock

import boto3
from botocore.exceptions import ClientError

import harness
from standby_lab import SiteTest, Standby, iso

ACTION = "predastore:ReadForStandby"
COPIED = "acl cors encryption ownershipControls policy publicAccessBlock tagging versioning website"
DEFERRED = ("lifecycle", "logging", "object-lock")


def policy(effect, action, resource="*", **more):
    statement = {"Effect": effect, "Action": action, "Resource": resource} | more
    return json.dumps({"Version": "2012-10-17", "Statement": [statement]})


def client(service, store, token=None):
    return boto3.client(
        service,
        endpoint_url=store.endpoint,
        aws_access_key_id=store.access_key,
        aws_secret_access_key=store.secret_key,
        aws_session_token=token,
        region_name=store.region,
        verify=store.ca_file,
    )


def setting(store, bucket, name):
    response = store.request("GET", bucket, query={name: ""})
    return response.code or response.body


def expiration(name, selection):
    return {"ID": name, "Status": "Enabled", "Filter": selection, "Expiration": {"Days": 9}}


class StandbyAccess(SiteTest):
    @classmethod
    def setUpClass(cls):
        cls.source = cls.shared_site()
        cls.root = cls.source.store()
        cls.key = cls.source.create_key("--standby")
        cls.account = cls.source.query("account", "create", "tenant")["id"]
        cls.tenant = cls.source.create_key("--root", "--account", "tenant")
        cls.tenant.create_bucket("private")
        cls.tenant.put("private", "k", b"private")
        others = {"StringNotEquals": {"aws:PrincipalAccount": cls.account}}
        resources = ["arn:aws:s3:::private", "arn:aws:s3:::private/*"]
        denial = policy("Deny", "s3:*", resources, Principal="*", Condition=others)
        cls.tenant.configure("private", "policy", denial)

    def follow(self, *words):
        site = self.site()
        standby = Standby(site, self.key)
        standby.run("start", *words)
        standby.catch_up()
        return site, standby

    def wait_for_read(self, store, bucket, status):
        """Nodes cache identities and settings for a second."""
        harness.wait_for(
            f"status {status}", lambda: store.request("GET", bucket, "k").status == status, 60
        )

    def test_only_a_standby_key_reads_all_accounts_and_it_writes_nothing(self):
        def key_with(action, *words):
            file = self.source.base / "policy.json"
            file.write_text(policy("Allow", action))
            return self.source.create_key("--policy", file, *words)

        query = {"predastore-standby": "identities"}
        for store in (
            self.root,
            key_with(["*", "predastore:*"], "--root"),
            key_with(ACTION),
            key_with(ACTION, "--root", "--account", "tenant"),
        ):
            self.assertIn(b"key create --standby", store.request("GET", "", query=query).body)
            self.assertEqual(store.request("GET", "private", "k").status, 403)
        # A standby without this parameter would accept the keys of disabled users.
        self.assertIn(b"Upgrade the standby", self.key.request("GET", "", query=query).body)
        self.key.call("GET", "", query=query | {"user-states": "1"})
        self.assertEqual(self.key.call("GET", "private", "k").body, b"private")
        for method, bucket, key in (
            ("PUT", "private", "k"),
            ("DELETE", "private", "k"),
            ("PUT", "new", ""),
        ):
            self.assertEqual(self.key.request(method, bucket, key).status, 403)
        self.assertRaisesRegex(ClientError, "Denied", client("iam", self.key).create_access_key)

    def configure_everything(self):
        self.source.query("kms", "key", "create", "payroll")
        self.root.create_bucket("logs")
        self.root.create_bucket("full", has_lock=True)
        s3, full = self.root.boto3(), {"Bucket": "full"}
        s3.delete_public_access_block(**full)
        s3.delete_bucket_ownership_controls(**full)
        s3.put_bucket_acl(**full, ACL="authenticated-read")
        tenant = {"AWS": self.account}
        grant = policy("Allow", "s3:PutObject", "arn:aws:s3:::full/*", Principal=tenant)
        s3.put_bucket_policy(**full, Policy=grant)
        cors = {"AllowedMethods": ["GET"], "AllowedOrigins": ["*"]}
        s3.put_bucket_cors(**full, CORSConfiguration={"CORSRules": [cors]})
        s3.put_bucket_tagging(**full, Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        s3.put_bucket_website(**full, WebsiteConfiguration={"IndexDocument": {"Suffix": "i"}})
        kms = {"SSEAlgorithm": "aws:kms", "KMSMasterKeyID": "payroll"}
        encryption = {"Rules": [{"ApplyServerSideEncryptionByDefault": kms}]}
        s3.put_bucket_encryption(**full, ServerSideEncryptionConfiguration=encryption)
        rules = {"Rules": [expiration("old", {"Prefix": "tmp/"})]}
        s3.put_bucket_lifecycle_configuration(**full, LifecycleConfiguration=rules)
        logging = {"LoggingEnabled": {"TargetBucket": "logs", "TargetPrefix": ""}}
        s3.put_bucket_logging(**full, BucketLoggingStatus=logging)
        retention = {"DefaultRetention": {"Mode": "GOVERNANCE", "Days": 1}}
        lock = {"ObjectLockEnabled": "Enabled", "Rule": retention}
        s3.put_object_lock_configuration(**full, ObjectLockConfiguration=lock)
        self.source.query("bucket", "set", "full", "--quota", "1MiB")

    def test_settings_are_exact_and_some_wait_for_the_promotion(self):
        self.configure_everything()
        self.tenant.put("full", "k", b"theirs")
        site, standby = self.follow("full", "logs")
        self.tenant.boto3().put_object_acl(Bucket="full", Key="k", ACL="bucket-owner-read")
        standby.catch_up()
        copy = site.store()
        for name in (*COPIED.split(), *DEFERRED):
            is_equal = setting(copy, "full", name) == setting(self.root, "full", name)
            self.assertEqual(is_equal, name not in DEFERRED, name)
        owners = self.tenant, site.with_key_of(self.tenant)
        acls = [each.call("GET", "full", "k", query={"acl": ""}).body for each in owners]
        self.assertEqual(*acls)
        headers = copy.call("GET", "full", "k").headers
        self.assertIn("payroll", headers["x-amz-server-side-encryption-aws-kms-key-id"])

        standby.run("promote", "--yes")
        for name in (*COPIED.split(), *DEFERRED):
            self.assertEqual(setting(copy, "full", name), setting(self.root, "full", name), name)
        site.with_key_of(self.tenant).put("full", "new", b"x")
        self.assertIn("Quota", copy.request("PUT", "full", "big", body=bytes(1 << 20)).code)

    def test_a_promotion_restores_the_grants_of_a_deleted_bucket_only_with_the_bucket(self):
        names = "retired", "reused", "attacked"
        for bucket in names:
            self.root.create_bucket(bucket)
            resource = f"arn:aws:s3:::{bucket}/*"
            grant = policy("Allow", "s3:PutObject", resource, Principal={"AWS": self.account})
            self.root.configure(bucket, "policy", grant)
        self.source.query("bucket", "set", "reused", "--quota", "1KiB")
        (latest, plain), (earlier, rewound) = (self.follow(*names) for _ in range(2))
        for bucket in "retired", "reused":
            self.root.call("DELETE", bucket)
        good_ms = rewound.catch_up()
        self.root.create_bucket("reused")
        self.root.call("DELETE", "attacked")
        for standby in plain, rewound:
            standby.catch_up()
        plain.run("promote", "--yes")
        rewound.run("promote", "--to", iso(good_ms), "--yes")
        for site, expected in (latest, [403, 403, 403]), (earlier, [403, 403, 200]):
            tenant = site.with_key_of(self.tenant)
            found = [tenant.request("PUT", name, "k").status for name in names]
            self.assertEqual(found, expected)
            site.store().put("reused", "above the former quota", bytes(2000))

    def test_identities_of_the_source_only_read_the_copy(self):
        iam = client("iam", self.root)
        trust = {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"AWS": "0" * 12}}
        role = iam.create_role(
            RoleName="admin", AssumeRolePolicyDocument=json.dumps({"Statement": [trust]})
        )
        iam.put_role_policy(RoleName="admin", PolicyName="all", PolicyDocument=policy("Allow", "*"))
        iam.create_user(UserName="bob")
        iam.put_user_policy(UserName="bob", PolicyName="all", PolicyDocument=policy("Allow", "*"))
        site, standby = self.follow("private")
        site.store().create_bucket("local")
        site.store().put("local", "k", b"local")
        bob = site.with_key_of(self.source.create_key("--user", "bob"))
        standby.catch_up()

        tenant, root = site.with_key_of(self.tenant), site.with_key_of(self.root)
        self.assertEqual(tenant.call("GET", "private", "k").body, b"private")
        self.assertEqual(tenant.buckets(), ["private"])
        self.assertEqual(root.buckets(), [])
        disabled = site.run("key", "disable", bob.access_key, "--dir", site.dir, check=False)
        self.assertIn("standby pause", disabled.stderr)
        for store, *request in (
            (tenant, "PUT", "private", "k"),
            (root, "GET", "local", "k"),
            (root, "DELETE", "local", "", {"policy": ""}),
            (root, "PUT", "new"),
            (site.with_key_of(self.key), "GET", "", "", {"predastore-standby": "identities"}),
        ):
            self.assertIn(b"denied by the standby", store.request(*request).body, request)
        session = client("sts", bob).assume_role(RoleArn=role["Role"]["Arn"], RoleSessionName="s1")
        keys = session["Credentials"]
        assumed = bob.replace(access_key=keys["AccessKeyId"], secret_key=keys["SecretAccessKey"])
        for caller in client("iam", root), client("iam", assumed, keys["SessionToken"]):
            self.assertRaisesRegex(ClientError, "AccessDenied", caller.create_user, UserName="eve")

        standby.run("stop", "--yes")
        self.assertEqual(root.request("GET", "").code, "InvalidAccessKeyId")
        self.wait_for_read(site.create_key("--root", "--account", "tenant"), "private", 200)

    def test_a_node_starts_although_its_declarations_conflict_with_the_copy(self):
        self.root.create_bucket("declared")
        site, standby = self.follow("declared")
        site.stop()
        variables = {
            "PREDASTORE_BUCKETS": "declared:public",
            "PREDASTORE_ROOT_ACCESS_KEY": self.tenant.access_key,
            "PREDASTORE_ROOT_SECRET_KEY": "local-secret",
        }
        with mock.patch.dict(os.environ, variables):
            site.start_all()
        standby.catch_up()
        declared = site.with_key_of(self.tenant).replace(secret_key="local-secret")
        declared.create_bucket("local")
        self.assertEqual(setting(declared, "declared", "policy"), "NoSuchBucketPolicy")

    def test_a_rewind_lists_revoked_keys_and_only_the_operator_enables_them(self):
        self.root.create_bucket("leak")
        self.root.put("leak", "k", b"data")
        iam = client("iam", self.root)
        iam.create_user(UserName="dan")
        iam.put_user_policy(UserName="dan", PolicyName="all", PolicyDocument=policy("Allow", "*"))
        keys = [self.source.create_key("--read", "leak") for _ in range(4)]
        site, standby = self.follow("leak")
        keys = kept, disabled, removed, rotated = [site.with_key_of(key) for key in keys]
        before = iso(standby.catch_up())
        self.source.query("key", "disable", disabled.access_key)
        self.source.run("key", "rm", removed.access_key, "--dir", self.source.dir)
        secret = self.source.query("key", "rotate", rotated.access_key)["secret_access_key"]
        iam.delete_user_policy(UserName="dan", PolicyName="all")
        standby.catch_up()

        def readers():
            return [key.access_key for key in keys if key.request("GET", "leak", "k").status == 200]

        printed = standby.run("rewind", "--to", before).stdout
        self.assertEqual(readers(), [kept.access_key])
        for key, reason in (disabled, "disabled"), (removed, "removed"), (rotated, "replaced"):
            self.assertRegex(printed, f"{key.access_key}: was disabled .* later {reason}")
        self.assertIn("/dan: is restored", printed)
        self.assertNotIn(kept.access_key, printed)
        self.assertEqual(standby.query("resume")["problems"], [])
        self.wait_for_read(rotated.replace(secret_key=secret), "leak", 200)

        standby.run("rewind", "--to", before)
        site.query("key", "enable", removed.access_key)
        standby.run("promote", "--yes")
        self.assertEqual(readers(), [kept.access_key, removed.access_key])

    def test_a_rewind_undoes_changes_to_keys_and_settings(self):
        self.root.create_bucket("data")
        self.root.put("data", "k", b"data")
        s3 = self.root.boto3()
        by_prefix = expiration("a", {"Prefix": "t"})
        by_tag = expiration("b", {"Tag": {"Key": "k", "Value": "v"}})
        rules = {"Rules": [by_prefix, by_tag]}
        s3.put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration=rules)
        application = self.source.create_key("--read-write", "data")
        site, standby = self.follow("data")
        earlier_ms = standby.catch_up()
        good_ms = standby.catch_up()

        intruder = site.with_key_of(self.source.create_key("--root"))
        self.source.query("key", "disable", application.access_key)
        everything = {"Rules": [expiration("all", {})]}
        s3.put_bucket_lifecycle_configuration(Bucket="data", LifecycleConfiguration=everything)
        denial = policy("Deny", "s3:PutObject", "arn:aws:s3:::data/*", Principal="*")
        self.root.configure("data", "policy", denial)
        standby.catch_up()
        self.wait_for_read(intruder, "data", 200)
        self.wait_for_read(site.with_key_of(application), "data", 403)

        standby.run("rewind", "--to", iso(good_ms))
        site.query("key", "disable", self.root.access_key)
        listed = site.run("key", "ls", "--dir", site.dir).stdout
        self.assertRegex(listed, rf"{self.key.access_key} .*\(standby\) \(copied\)")
        self.assertNotRegex(listed, rf"{site.store().access_key} .*\(copied\)")
        standby.run("promote", "--to", iso(earlier_ms), "--yes")
        self.assertEqual(site.with_key_of(application).request("GET", "data", "k").status, 403)
        site.query("key", "enable", application.access_key)
        self.wait_for_read(site.with_key_of(application), "data", 200)
        site.with_key_of(application).put("data", "new", b"x")
        for store in intruder, site.with_key_of(self.root), site.with_key_of(self.key):
            self.assertEqual(store.request("GET", "").code, "InvalidAccessKeyId")
        installed = site.store().boto3().get_bucket_lifecycle_configuration(Bucket="data")
        self.assertEqual(installed["Rules"], [by_prefix, by_tag])


if __name__ == "__main__":
    harness.main()
