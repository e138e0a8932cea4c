#!/usr/bin/env python3
"""The procedures of the manual's part "Use", on a cluster with HTTPS."""

import datetime
import re
import tempfile

import harness
import manual
from containers import HAS_MICROMAMBA, conda_prefix, needs_micromamba
from notification_lab import Receiver
from test_web_identity import Provider
from vault_server import ROOT_TOKEN, VaultServer

ACCESS = "guides/access.md"
CLIENTS = "guides/clients.md"
ENCRYPTION = "guides/encryption.md"
SINGLE_SIGN_ON = "guides/single_sign_on.md"
TASKS = "guides/tasks.md"
VERSIONING = "guides/versioning.md"


class ManualTest(harness.ClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0", "tls": True}

    def setUp(self) -> None:
        self.reader = manual.Reader.of_cluster(self.cluster)
        self.reader.env["CURL_CA_BUNDLE"] = str(self.cluster.s3_ca)
        self.directory = self.reader.directory

    def restart_with(self, config: str) -> None:
        self.cluster.kill(1)
        self.cluster.config(1).write_text(config)
        self.cluster.start(1)
        self.reader.wait("predastore bucket ls")

    def put(self, bucket: str, key: str) -> dict[str, str]:
        return self.s3.put_object(Bucket=bucket, Key=key, Body=b"purr")


class Guides(ManualTest):
    def test_website(self) -> None:
        self.put(self.bucket("docs"), "index.html")
        port = self.reader.values["8080"] = harness.free_s3_port(1)
        listen = f'[listen]\nwebsite = "127.0.0.1:{port}"\n'
        self.restart_with(self.cluster.config(1).read_text().replace("[listen]\n", listen))
        self.reader.env["no_proxy"] = "*"
        configure, publish, check = manual.steps(CLIENTS, "Static websites")
        self.reader.run(configure)
        self.reader.run(publish)
        self.assertEqual(self.reader.wait(check), "purr")

    def test_a_key_is_created_and_revoked(self) -> None:
        self.bucket("backups")
        create, explain = manual.steps(ACCESS, "Create a key")
        self.reader.values["KEY_ID"] = re.search(r"\bPS\w{18}\b", self.reader.run(create))[0]
        self.reader.run(explain)
        self.reader.follow(ACCESS, "Revoke access")
        self.reader.run(explain.commands, codes=(1,))

    def test_a_key_is_replaced_and_restricted(self) -> None:
        section = manual.section(ACCESS, "Change or replace a key")
        restrict, copy, disable = re.findall(r"`(predastore [^`]+)`", section)
        bucket = self.reader.values["backups"] = self.bucket()

        def create(command: str) -> str:
            return re.search(r"\bPS\w{18}\b", self.reader.run(command))[0]

        def expect(key: str, action: str, code: int) -> None:
            explain = f"predastore policy explain s3:{action} {bucket}/a --access-key {key}"
            self.reader.run(explain, codes=(code,))

        first = self.reader.values["KEY_ID"] = create("predastore key create --read-write backups")
        second = create(copy)
        self.reader.run(disable)
        expect(first, "PutObject", 1)
        expect(second, "PutObject", 0)
        self.reader.run(restrict)
        expect(second, "PutObject", 1)
        expect(second, "GetObject", 0)

    def test_a_bucket_is_emptied_and_removed(self) -> None:
        section = manual.section(VERSIONING, "Empty a bucket")
        empty, remove = re.findall(r"`(predastore bucket [^`]+)`", section)
        bucket = self.reader.values["NAME"] = self.bucket()
        self.put(bucket, "cat.jpg")
        self.reader.run(f"{empty} --yes")  # in place of the name that a person types
        self.reader.run(remove)
        self.assertNotIn(bucket, [each["Name"] for each in self.s3.list_buckets()["Buckets"]])

    def test_users_and_accounts(self) -> None:
        for title in ("Users and groups", "Accounts", "Rate limits"):
            self.reader.follow(ACCESS, title)

    def test_audit_log(self) -> None:
        self.reader.values["/var/lib/predastore"] = self.cluster.config(1).parent
        enable, check = manual.steps(ACCESS, "Audit log")
        self.reader.run(enable)
        denied = f"curl -sS -o denied.xml {self.cluster.endpoint()}/{self.bucket()}\n"
        self.reader.wait(manual.Step(denied + check.commands, check.shown))

    def test_apply_file(self) -> None:
        title = "Declare buckets and keys in a file"
        (file,) = manual.blocks(TASKS, title, "toml")
        (self.directory / "store.toml").write_text(file)
        self.reader.env["APP_SECRET"] = secret = "secret-of-the-app"
        preview, apply = manual.steps(TASKS, title)
        self.assertIn("uploads", self.reader.run(preview))
        self.assertNotIn("app-key", self.reader.run("predastore key ls"))
        self.reader.run(apply)
        self.assertEqual(self.s3.get_bucket_versioning(Bucket="uploads")["Status"], "Enabled")
        self.assertIn("no changes", self.reader.run(apply))
        self.reader.env |= {"AWS_ACCESS_KEY_ID": "app-key", "AWS_SECRET_ACCESS_KEY": secret}
        self.reader.run('aws --endpoint-url "$AWS_ENDPOINT_URL" s3 cp store.toml s3://uploads')

    def test_one_folder_becomes_public(self) -> None:
        self.put(self.bucket("shop"), "images/logo.png")
        self.put("shop", "orders/1")
        self.reader.env["no_proxy"] = "*"
        self.reader.follow(TASKS, "Publish one folder")
        self.assertEqual((self.directory / "logo.png").read_text(), "purr")
        for path in ("shop/orders/1", "shop?prefix=images/"):
            self.assertIn("AccessDenied", self.reader.run(f'curl -sS "$AWS_ENDPOINT_URL/{path}"'))

    def test_a_bucket_policy_admits_a_user_and_limits_locks(self) -> None:
        create, store, check = manual.steps(TASKS, "Set a bucket policy")
        self.reader.run(create)
        self.reader.run(check.commands, codes=(1,))
        self.reader.run(store)
        self.reader.run(check)
        self.reader.run("predastore bucket set invoices --object-lock on --yes")

        def lock(days: int) -> None:
            end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days)
            retention = {"ObjectLockMode": "COMPLIANCE", "ObjectLockRetainUntilDate": end}
            self.s3.put_object(Bucket="invoices", Key="1.pdf", Body=b"1", **retention)

        lock(89)
        with self.assertRaisesRegex(self.s3.exceptions.ClientError, "AccessDenied"):
            lock(92)

    def test_single_sign_on(self) -> None:
        provider = self.enterContext(Provider())
        self.addCleanup(provider.shutdown)
        token = provider.token({"aud": "storage", "groups": ["staff"]})
        (self.directory / "token.jwt").write_text(token)
        self.reader.values["https://login.example.com"] = provider.url
        self.reader.values["login.example.com"] = provider.name
        output = self.reader.follow(SINGLE_SIGN_ON, "Roles for workloads")
        self.assertIn("assumed-role/staff/ann", output)

    def test_a_user_assumes_a_role(self) -> None:
        create, attach, assume = manual.steps(SINGLE_SIGN_ON, "Assume a role with a key")
        key = self.reader.run("predastore user create ann; predastore key create --user ann")
        self.reader.run(create)
        self.reader.run(attach)
        for field in ("access_key_id", "secret_access_key"):
            self.reader.env[f"AWS_{field.upper()}"] = re.search(rf"{field} +(\S+)", key)[1]
        self.assertIn("assumed-role/reader/ann", self.reader.run(assume))

    def test_a_deleted_object_is_recovered(self) -> None:
        bucket = self.reader.values["photos"] = self.bucket()
        self.reader.follow(VERSIONING, "Enable versioning")
        self.reader.values["VERSION_ID"] = self.put(bucket, "cat.jpg")["VersionId"]
        self.s3.delete_object(Bucket=bucket, Key="cat.jpg")
        self.reader.follow(VERSIONING, "Recover an object")
        self.assertEqual((self.directory / "cat.jpg").read_text(), "purr")

    def test_locks(self) -> None:
        self.reader.follow(VERSIONING, "Lock versions")
        version = self.put("archive", "dump")["VersionId"]
        with self.assertRaisesRegex(self.s3.exceptions.ClientError, "AccessDenied"):
            self.s3.delete_object(Bucket="archive", Key="dump", VersionId=version)

    def test_lifecycle(self) -> None:
        self.put(self.bucket("logs"), "app/server.log")
        *commands, document = manual.steps(VERSIONING, "Lifecycle rules")
        for step in commands:
            self.reader.run(step)
        (rule,) = self.s3.get_bucket_lifecycle_configuration(Bucket="logs")["Rules"]
        self.assertEqual(rule["Status"], "Enabled")
        self.s3.delete_bucket_lifecycle(Bucket="logs")
        self.reader.run(document)
        self.assertEqual(self.s3.get_bucket_lifecycle_configuration(Bucket="logs")["Rules"], [rule])

    def test_incomplete_uploads_expire(self) -> None:
        self.assertRegex(self.reader.follow(VERSIONING, "Incomplete uploads"), "expire-uploads +7d")

    def test_webhook(self) -> None:
        # test_notification_guide.py tests the example programs.
        receiver, bucket = self.enterContext(Receiver()), self.bucket()
        self.reader.values |= {"8080": receiver.port, "photos": bucket}
        self.reader.follow("guides/notifications.md")
        self.put(bucket, "cat.jpg")
        receiver.wait_until("an event", lambda: any(each.records for each in receiver.requests))


class Keyring(ManualTest):
    def test_an_object_survives_a_rotation(self) -> None:
        other_disk = self.enterContext(tempfile.TemporaryDirectory(dir="/dev/shm"))
        self.reader.values["/mnt/safe"] = other_disk
        self.reader.wait("predastore kms key ls | grep default")
        enable, check = manual.steps(ENCRYPTION, "Enable encryption")
        self.reader.run(enable)
        self.assertEqual(self.put(self.bucket("photos"), "cat")["ServerSideEncryption"], "AES256")
        self.reader.follow("guides/secrets.md", "The recovery secret")
        self.reader.wait(check)
        self.reader.follow(ENCRYPTION, "Rotate a master key")
        self.assertEqual(self.s3.get_object(Bucket="photos", Key="cat")["Body"].read(), b"purr")


@needs_micromamba
class Vault(ManualTest):
    def test_the_master_key_moves_to_vault_and_is_lost_there(self) -> None:
        bucket, unused = self.bucket("used"), self.bucket("unused")
        for name in (bucket, unused):
            self.s3.put_object(Bucket=name, Key="cat", Body=b"purr", ServerSideEncryption="AES256")
        program = conda_prefix("vault") / "bin/vault"
        vault = VaultServer(program)
        self.addCleanup(vault.close)
        vault.wait_until_started()
        (self.reader.programs / "vault").symlink_to(program)
        self.reader.env.update(
            VAULT_ADDR=vault.address, VAULT_CACERT=str(vault.ca_file), VAULT_TOKEN=ROOT_TOKEN
        )
        create_key, create_token, move, check = manual.steps(ENCRYPTION, "Vault")
        self.reader.run(create_key)
        self.reader.run(create_token)
        (section,) = manual.blocks(ENCRYPTION, "Vault", "toml")
        section = section.replace("https://vault.example.org:8200", vault.address)
        section = section.replace("/etc/predastore/vault-ca.pem", str(vault.ca_file))
        section = section.replace("/etc/predastore", str(self.directory))
        self.restart_with(f"{self.cluster.config(1).read_text()}\n{section}")
        self.reader.run(move)
        self.reader.wait(check)
        self.restart_and_read(bucket)

        vault.call("transit/keys/predastore/config", deletion_allowed=True)
        vault.call("transit/keys/predastore", "DELETE")
        self.save_cached_keys()
        self.restart_and_read(bucket)
        with self.assertRaisesRegex(self.s3.exceptions.ClientError, "ServiceUnavailable"):
            self.s3.get_object(Bucket=unused, Key="cat")

    def restart_and_read(self, bucket: str) -> None:
        """Afterwards, the node has only the key of this bucket in its cache."""
        self.restart_with(self.cluster.config(1).read_text())
        self.assertEqual(self.s3.get_object(Bucket=bucket, Key="cat")["Body"].read(), b"purr")

    def save_cached_keys(self) -> None:
        rotate, count, retire, check = manual.steps(ENCRYPTION, "Failures")
        self.cluster.wait_for_problem("cannot use Vault")
        self.assertIn("current", self.reader.run(retire.commands, codes=(1,)))
        self.reader.run(rotate)
        self.reader.wait(f"{count.commands.strip()} | grep -E 'current +1 '")
        self.assertRegex(self.reader.run(count), "previous +1 ")
        self.reader.run(retire)
        self.reader.wait(check)


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        conda_prefix("vault")
    harness.main()
