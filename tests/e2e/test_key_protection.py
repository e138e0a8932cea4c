#!/usr/bin/env python3
"""Commands and `status` report no protection of keys or metadata that does not exist."""

import concurrent.futures
import pathlib
import shutil
import subprocess

import harness
from keyrings import SSE_S3, keys_in, outcome
from one_server import ACCOUNT, OneServerTest, policy, statement
from vault_stand_in import VaultStandIn


class KeyTest(OneServerTest):
    def put(self) -> int:
        return outcome(self.s3.put_object, Bucket="data", Key="key", Body=b"secret", **SSE_S3)[0]

    def get(self) -> int:
        return outcome(self.s3.get_object, Bucket="data", Key="key")[0]

    def assert_rejected(self, message: str, *words: object) -> None:
        done = self.cli(*words, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn(message, done.stderr)


class Vault(KeyTest):
    def setUp(self) -> None:
        super().setUp()
        self.vault = self.new_vault()

    def new_vault(self) -> VaultStandIn:
        vault = VaultStandIn(self.base / "token")
        self.addCleanup(vault.close)
        return vault

    def start_with_object(self) -> None:
        self.start(**self.vault.variables())
        self.assertEqual(self.put(), 200)

    def test_status_reports_a_lost_version_before_a_client_needs_it(self) -> None:
        self.start_with_object()
        self.assertIn("back up Vault", self.cli("kms", "rotate", "--watch").stderr)
        del self.vault.versions[1:]
        self.start(**self.vault.variables())
        self.wait_for_problem("cannot use Vault to decrypt with master key default:2")
        self.expect_status(state="degraded", readable=False)

    def test_only_a_lost_version_can_be_retired_while_it_wraps_keys(self) -> None:
        self.start_with_object()
        versions = self.vault.versions[:]
        self.vault.versions.clear()
        self.start(**self.vault.variables())
        self.wait_for_problem("cannot use Vault to decrypt")
        self.cli("kms", "rotate", "--provider", "keyring")
        self.assert_rejected("pass --force", "kms", "retire", "default", "1", "--yes")
        self.cli("kms", "retire", "default", "1", "--yes", "--force")
        self.wait_for_status(state="healthy", readable=False)
        self.vault.versions[:] = versions
        self.wait_for("the object returns", lambda: self.get() == 200)

    def test_a_version_is_not_lost_while_vault_only_limits_the_rate(self) -> None:
        self.start_with_object()
        self.vault.rate_limited_requests = 1_000_000
        self.start(**self.vault.variables())
        self.wait_for_problem("cannot use Vault to decrypt")
        self.cli("kms", "rotate", "--provider", "keyring")
        self.assert_rejected("still wraps", "kms", "retire", "default", "1", "--yes", "--force")

    def test_a_cached_key_of_a_lost_version_moves_to_the_keyring(self) -> None:
        self.start_with_object()
        self.vault.versions.clear()
        self.cli("kms", "rotate", "--provider", "keyring", "--watch")
        self.start()
        self.assertEqual(self.get(), 200)

    def test_a_rotation_replaces_a_lost_version_that_failed_a_request(self) -> None:
        self.start_with_object()
        self.cli("kms", "rotate", "--watch")
        del self.vault.versions[1:]
        self.s3.create_bucket(Bucket="new")
        upload = {"Bucket": "new", "Key": "key", "ServerSideEncryption": "AES256"}
        self.assertEqual(outcome(self.s3.put_object, **upload)[0], 503)
        self.cli("kms", "rotate", "--watch")
        self.assertEqual(outcome(self.s3.put_object, **upload)[0], 200)

    def test_a_key_that_moved_to_vault_expires_from_the_cache(self) -> None:
        self.start()
        self.assertEqual(self.put(), 200)
        self.start(**self.vault.variables(cache_seconds=2))
        self.assertEqual(self.get(), 200)
        self.cli("kms", "rotate", "--provider", "vault", "--watch")
        self.vault.token = "revoked"
        harness.wait_for("access ends", lambda: (self.get(), self.put()) == (503, 503), 30)

    def test_a_server_that_ignores_associated_data_is_rejected(self) -> None:
        self.start()
        self.assertEqual(self.put(), 200)
        self.vault.ignores_associated_data = True
        self.start(**self.vault.variables())
        self.assert_rejected("Vault 1.13", "kms", "rotate", "--provider", "vault")

    def test_keys_that_such_a_server_wrapped_survive_its_upgrade(self) -> None:
        self.start(**self.vault.variables())
        self.wait_for("the key exists", lambda: self.query("kms", "key", "ls")["keys"])
        self.vault.ignores_associated_data = True
        self.assertEqual(self.put(), 200)
        self.start(**self.vault.variables())
        self.wait_for_problem("ignores associated data")
        self.vault.ignores_associated_data = False
        self.start(**self.vault.variables())
        self.assertEqual(self.get(), 200)

    def test_a_version_that_the_last_backup_needs_is_not_retired(self) -> None:
        self.start_with_object()
        target = harness.Cluster(nodes=1, rs="1+0")
        self.addCleanup(target.close)
        target.boto3().create_bucket(Bucket="backups")
        key = self.base / "key.toml"
        key.touch(0o600)
        key.write_text(
            f'access_key_id = "{target.env["AWS_ACCESS_KEY_ID"]}"\n'
            f'secret_access_key = "{target.env["AWS_SECRET_ACCESS_KEY"]}"\n'
        )
        schedule = ("meta", "schedule")
        self.cli(*schedule, "--endpoint", target.endpoint(), "--bucket=backups", "--key-file", key)
        self.wait_for("a backup exists", lambda: self.query(*schedule)["last"].get("made_ms"))
        self.cli("kms", "rotate", "--watch")
        self.assert_rejected("last scheduled", "kms", "retire", "default", 1, "--yes")

    def test_a_standby_and_a_rate_limit_fail_no_request_and_misses_are_combined(self) -> None:
        self.start_with_object()
        standby = self.new_vault()
        standby.active_address = self.vault.address
        self.vault.rate_limited_requests = 2
        self.vault.decrypt_seconds = 0.5
        self.vault.decrypt_count = 0
        self.start(**standby.variables())
        with concurrent.futures.ThreadPoolExecutor(10) as pool:
            self.assertEqual(set(pool.map(lambda _: self.get(), range(10))), {200})
        self.assertLessEqual(self.vault.decrypt_count, 3)  # includes the periodic check

    def test_a_node_that_cannot_use_vault_blocks_a_rotation(self) -> None:
        self.start()
        self.assertEqual(self.put(), 200)
        self.vault.token = "revoked"
        self.start(**self.vault.variables())
        self.wait_for_problem("cannot use Vault")
        self.assert_rejected("Correct this first", "kms", "rotate", "--provider", "vault")

    def test_status_warns_of_an_expiring_token_and_of_a_token_on_a_data_drive(self) -> None:
        self.vault.lifetime = {"renewable": True, "ttl": 3600, "creation_ttl": 86400}
        self.start("second", **self.vault.variables())
        self.assertEqual(self.put(), 200)
        self.wait_for_problem("token expires within 1 h")
        self.assertNotIn("on a data drive", self.problems())
        self.vault.token_file = pathlib.Path(shutil.copy(self.base / "token", self.base / "data"))
        self.start("second", **self.vault.variables())
        self.wait_for_problem("token is on a data drive")


class Keyring(KeyTest):
    def test_a_policy_can_name_a_master_key_by_its_arn(self) -> None:
        self.start()
        for name in ("approved", "other"):
            self.cli("kms", "key", "create", name)
        arn = f"arn:aws:kms:us-east-1:{ACCOUNT}:key/"
        for operator, name in (("ArnNotEqualsIfExists", "approved"), ("StringEquals", "other")):
            condition = {operator: {"s3:x-amz-server-side-encryption-aws-kms-key-id": arn + name}}
            objects = "arn:aws:s3:::data/*"
            deny = statement("Deny", "s3:PutObject", objects, Principal="*", Condition=condition)
            self.s3.put_bucket_policy(Bucket="data", Policy=policy(deny))
            upload = {"Bucket": "data", "Key": "key", "ServerSideEncryption": "aws:kms"}
            for key_id, status in ((arn + "approved", 200), ("approved", 200), ("other", 403)):
                self.assertEqual(
                    outcome(self.s3.put_object, SSEKMSKeyId=key_id, **upload)[0], status
                )

    def test_a_pattern_for_aliases_names_no_master_key(self) -> None:
        self.start()
        aliases = {"s3:x-amz-server-side-encryption-aws-kms-key-id": "arn:aws:kms:*:*:alias/team-*"}
        user = self.user("app", statement("Allow", "*", Condition={"StringLike": aliases}))
        upload = {"Bucket": "data", "Key": "key", "ServerSideEncryption": "aws:kms"}
        put = self.client("s3", user).put_object
        self.assertEqual(outcome(put, SSEKMSKeyId="default", **upload)[0], 403)

    def test_a_key_is_not_durable_until_its_directory_is_synced(self) -> None:
        library, keys, failing = (self.base / name for name in ("sync.so", "keys", "failing"))
        source = pathlib.Path(__file__).with_name("failing_sync.c")
        subprocess.run(["cc", "-shared", "-fPIC", source, "-o", library], check=True)
        keys.mkdir()
        variables = {"LD_PRELOAD": library, "FAILING_DIRECTORY": failing}
        self.start("--keyring", keys / "keyring", **variables)
        self.assertEqual(self.put(), 200)
        failing.symlink_to(keys)
        self.assert_rejected("failed to write the keyring", "kms", "rotate")
        self.start(**variables)
        self.wait_for_problem("has not stored master key")
        failing.unlink()
        self.cli("kms", "rotate", "--watch")

    def test_status_warns_of_a_single_keyring_on_a_data_drive(self) -> None:
        self.start("second", "--keyring", self.base / "second" / "keys")
        self.assertEqual(self.put(), 200)
        self.wait_for_problem("is lost if that drive fails")

    def test_every_change_of_the_path_copies_the_keys(self) -> None:
        first, second = self.base / "first-keyring", self.base / "second-keyring"
        self.start("--keyring", first)
        self.assertEqual(self.put(), 200)
        self.start("--keyring", second)
        self.assertEqual(self.get(), 200)
        self.wait_for("the keys are copied", lambda: keys_in(second) == keys_in(first))


class Restore(KeyTest):
    def check_reports(self, output: str) -> None:
        self.start()
        self.wait_for_problem("may have reverted")
        for text in (output, self.problems()):
            for protection in ("default encryption", "versioning", "Object Lock", "rotations"):
                self.assertIn(protection, text)
        self.cli("cluster", "set", "--sweep", "on", "--yes")
        self.assertNotIn("may have reverted", self.problems())

    def test_a_restore_names_the_protections_that_it_may_have_reverted(self) -> None:
        self.start()
        self.cli("meta", "backup", "backup")
        self.stop()
        shutil.rmtree(next(self.base.glob("data/**/meta")))
        self.check_reports(self.cli("meta", "restore", "backup", "--yes").stdout)

    def test_a_recovery_does_too(self) -> None:
        self.start()
        self.stop()
        self.check_reports(self.cli("meta", "recover", "--yes").stdout)


if __name__ == "__main__":
    harness.main()
