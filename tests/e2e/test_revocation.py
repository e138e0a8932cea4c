#!/usr/bin/env python3
"""A revocation reaches derived keys and survives a restart, and a tenant can be bounded."""

import io
import tarfile

import harness
from declared_server import ACCESS_KEY, fetch
from iam_clients import client, outcome
from minio_admin_clients import AdminClient, key_of
from observe import wait_for
from one_server import ACCOUNT, ROOT, OneServerTest, statement

ALLOW_ALL = statement("Allow", "*")
FULL = "403 QuotaExceeded"


def archive_of(*sizes):
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w:gz") as tar:
        for number, size in enumerate(sizes):
            member = tarfile.TarInfo(str(number))
            member.size = size
            tar.addfile(member, io.BytesIO(bytes(size)))
    return {"Body": output.getvalue(), "Metadata": {"snowball-auto-extract": "true"}}


class Revocation(OneServerTest):
    def works(self, key):
        return outcome(self.client("s3", key).list_objects_v2, Bucket="data") == "ok"

    def test_a_restart_installs_no_revoked_secret(self):
        file = self.base / "access.toml"
        file.write_text('[users.app]\nread = ["data"]\n'
                        '[keys.app-key]\nuser = "app"\nsecret = "app-secret"\n')
        keys = ROOT, {"AccessKeyId": "app-key", "SecretAccessKey": "app-secret"}
        self.start(PREDASTORE_APPLY=file)
        self.assertTrue(all(map(self.works, keys)))
        self.cli("user", "rm", "app")
        self.cli("key", "disable", ACCESS_KEY)
        self.start(PREDASTORE_APPLY=file)
        self.assertFalse(any(map(self.works, keys)))
        self.assertEqual(self.query("user", "ls")["entities"], [])
        for key in keys:
            self.wait_for_warning(f"revoked secret for access key {key['AccessKeyId']}")
        self.start(PREDASTORE_ROOT_SECRET_KEY="another-secret")
        self.start()
        self.assertFalse(self.works(ROOT))
        self.assertTrue(self.works(ROOT | {"SecretAccessKey": "another-secret"}))

    def test_commands_list_or_disable_derived_keys(self):
        self.start()
        unrelated = self.user("app", ALLOW_ALL)
        for name, flags in (("lists", []), ("disables", ["--derived"])):
            leaked = self.user(f"{name}-key", ALLOW_ALL)
            session = self.assume(ROOT, self.role(name, {"AWS": ACCOUNT}, ALLOW_ALL))
            for creator, words in ((leaked, ("key", "disable", leaked["AccessKeyId"])),
                                   (self.user(name, ALLOW_ALL), ("user", "rm", name)),
                                   (self.user(f"{name}2", ALLOW_ALL),
                                    ("user", "disable", f"{name}2")),
                                   (session, ("role", "revoke", name))):
                key = self.client("iam", creator).create_access_key(UserName="app")["AccessKey"]
                done = self.cli(*words, *flags)
                self.assertIn(key["AccessKeyId"], done.stdout if flags else done.stderr)
                self.assertFalse(self.works(creator), words)
                self.assertEqual(self.works(key), not flags, words)
        self.assertTrue(self.works(unrelated))

    def test_a_disabled_user_has_no_access(self):
        file = self.base / "access.toml"
        file.write_text('[users.app]\nread = ["data"]\n'
                        '[keys.app]\nuser = "app"\nsecret = "app-secret"\nenabled = true\n')
        self.start(PREDASTORE_APPLY=file)
        root = AdminClient(self.port, ROOT)
        for name in "service", "retired":
            self.assertEqual(root.add_key(name, targetUser="app"), "ok")
        self.cli("key", "disable", "retired")
        keys = [key_of("app"), key_of("service")]
        role = self.role("deploy", {"AWS": f"arn:aws:iam::{ACCOUNT}:user/app"}, ALLOW_ALL)
        sessions = [self.assume(keys[0], role),
                    self.client("sts", keys[0]).get_session_token()["Credentials"]]
        browser = self.console(keys[0])
        self.assertTrue(all(map(self.works, keys + sessions)))

        self.cli("user", "disable", "app")
        self.assertEqual(browser.s3("GET", bucket="data").status, 401)
        keys.append(self.cli_key("key", "create", "--user", "app"))
        self.assertEqual(root.add_user("app"), "400 XMinioAdminInvalidArgument")
        self.start(PREDASTORE_APPLY=file)
        self.assertFalse(any(map(self.works, keys + sessions)))
        self.assertIn("(disabled)", self.cli("user", "ls").stdout)
        self.assertRegex(self.cli("key", "ls").stdout, "service +suspended")
        self.assertIn("is suspended", self.cli("key", "enable", "service").stderr)
        for option in "--user", "--key":
            decision = self.query("policy", "explain", "s3:ListBucket", "data", option, "app")
            self.assertEqual(decision["reason"], "the user is disabled")

        self.cli("user", "enable", "app")
        self.assertTrue(all(map(self.works, [*keys, self.assume(keys[0], role)])))
        self.assertFalse(any(map(self.works, [*sessions, key_of("retired")])))

    def test_minio_keys_end_with_their_session_or_creator(self):
        self.start()
        creator = self.user("app", ALLOW_ALL)
        role = self.role("deploy", {"AWS": ACCOUNT}, statement("Allow", "iam:CreateAccessKey"))
        for name, key in (("brief", self.assume(ROOT, role)), ("lasting", creator),
                          ("indirect", key_of("lasting"))):
            self.assertEqual(AdminClient(self.port, key).add_key(name, targetUser="app"), "ok")
            self.assertTrue(self.works(key_of(name)))
        root = AdminClient(self.port, ROOT)
        root.sdk.user_disable("app")
        self.cli("role", "revoke", "deploy")
        root.sdk.user_enable("app")
        self.assertTrue(self.works(key_of("indirect")))
        self.assertFalse(self.works(key_of("brief")))
        self.assertEqual(root.edit_key("brief", newStatus="on"), "400 XMinioAdminInvalidArgument")
        self.cli("key", "disable", creator["AccessKeyId"], "--derived")
        self.assertFalse(self.works(key_of("lasting")) or self.works(key_of("indirect")))

    def test_a_restart_keeps_revocations_of_the_minio_api(self):
        names = "removed", "rotated", "disabled", "kept"
        file = self.base / "access.toml"
        file.write_text("".join(
            f'[users.{name}]\nread = ["data"]\n[keys.{name}]\nuser = "{name}"\n'
            f'secret = "{name}-secret"\nenabled = true\n' for name in names))
        self.start(PREDASTORE_APPLY=file)
        self.assertTrue(all(self.works(key_of(name)) for name in names))
        root = AdminClient(self.port, ROOT)
        root.sdk.user_remove("removed")
        root.sdk.user_disable("disabled")
        self.assertEqual(root.add_user("rotated", "another-secret"), "ok")
        self.start(PREDASTORE_APPLY=file)
        self.assertEqual([name for name in names if self.works(key_of(name))], ["kept"])
        self.assertTrue(self.works(key_of("rotated", "another-secret")))

    def test_an_account_has_a_quota_and_can_be_disabled(self):
        self.start()
        self.cli("cluster", "set", "--minio-profile", "on")
        tenant = self.cli_key("account", "create", "tenant")
        self.cli("account", "set", "tenant", "--quota", "1000")
        s3, browser = self.client("s3", tenant), self.console(tenant)
        source, target = {"Bucket": "one", "Key": "a"}, {"Bucket": "two", "Key": "a"}
        for bucket in ("one", "two"):
            s3.create_bucket(Bucket=bucket)
        s3.put_object(**source, Body=bytes(600))
        upload = s3.create_multipart_upload(**target)["UploadId"]
        part = target | {"UploadId": upload, "PartNumber": 1}
        self.assertEqual(outcome(s3.copy_object, **target, CopySource=source), FULL)
        self.assertEqual(outcome(s3.upload_part, **part, Body=bytes(600)), FULL)
        self.assertEqual(outcome(s3.upload_part_copy, **part, CopySource=source), FULL)
        self.assertEqual(outcome(s3.put_object, **target, **archive_of(300, 300)), FULL)
        s3.upload_part(**part, Body=bytes(400))
        self.assertEqual(self.query("account", "ls")["accounts"][1]["used_bytes"], 1000)

        link = s3.generate_presigned_url("get_object", source).removeprefix(self.endpoint())
        self.assertNotEqual(self.cli("account", "disable", "root", check=False).returncode, 0)
        self.cli("account", "disable", "tenant")
        self.assertEqual(browser.s3("GET", bucket="one").status, 401)
        self.assertEqual(fetch(f"127.0.0.1:{self.port}", link)[0], 403)
        explained = self.query("policy", "explain", "s3:GetObject", "one/a",
                               "--key", tenant["AccessKeyId"])
        self.assertEqual(explained["reason"], "the account is disabled")
        self.cli("account", "enable", "tenant")
        self.assertEqual(fetch(f"127.0.0.1:{self.port}", link)[0], 200)


class QuotaAcrossNodes(harness.ClusterTest):
    def test_each_node_counts_the_writes_and_deletes_of_the_others(self):
        made = self.cluster.query("account", "create", "tenant")
        self.cluster.run("account", "set", "tenant", "--quota", "1000", "--dir", self.cluster.dir)
        tenant = key_of(made["access_key_id"], made["secret_access_key"])
        first, second, third = (client(self.cluster, "s3", tenant, node) for node in (1, 2, 3))
        for bucket in ("one", "two"):
            first.create_bucket(Bucket=bucket)
        first.put_object(Bucket="one", Key="a", Body=bytes(600))

        def upload(s3, size):
            result = outcome(s3.put_object, Bucket="two", Key="a", Body=bytes(size))
            s3.delete_object(Bucket="two", Key="a")
            return result

        for s3 in (second, third):
            wait_for("the node applies the quota", lambda s3=s3: upload(s3, 401) == FULL)
            self.assertEqual(upload(s3, 400), "ok")
        first.delete_object(Bucket="one", Key="a")
        self.assertEqual(upload(second, 1000), "ok")
        third.put_object(Bucket="one", Key="b", Body=bytes(1000))
        wait_for("the first node sees the write", lambda: upload(first, 1) == FULL)


if __name__ == "__main__":
    harness.main()
