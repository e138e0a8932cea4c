#!/usr/bin/env python3
"""A revocation reaches derived keys and survives a restart, and a tenant can be bounded."""

import io
import tarfile

import harness
from declared_server import ACCESS_KEY, fetch
from iam_clients import outcome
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
                                   (session, ("role", "revoke", name))):
                key = self.client("iam", creator).create_access_key(UserName="app")["AccessKey"]
                done = self.cli(*words, *flags)
                self.assertIn(key["AccessKeyId"], done.stdout if flags else done.stderr)
                self.assertFalse(self.works(creator), words)
                self.assertEqual(self.works(key), not flags, words)
        self.assertTrue(self.works(unrelated))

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
        self.cli("account", "enable", "tenant")
        self.assertEqual(fetch(f"127.0.0.1:{self.port}", link)[0], 200)


if __name__ == "__main__":
    harness.main()
