#!/usr/bin/env python3
"""Master keys in the transit engine of a real Vault server."""

import os
import pathlib
import shutil
from unittest import mock

import botocore.exceptions

import harness
from containers import HAS_MICROMAMBA, conda_prefix, needs_micromamba
from declared_server import ROOT_KEY, DeclaredServerTest, s3_client
from harness import KIB, Ledger, Pattern
from kms_cluster import KmsTest
from lost_metadata import run_restore, wait_for_recovery_point
from vault_server import VaultServer

CACHE_SECONDS = 20


@needs_micromamba
class Vault(KmsTest):
    """The cluster starts with a keyring, and then moves its default key to Vault."""

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.vault = VaultServer(conda_prefix("vault") / "bin/vault")
        cls.addClassCleanup(cls.vault.close)
        cls.vault.set_up()
        cls.ledger = Ledger()
        cls.s3.create_bucket(Bucket="data")
        cls.ledger.put(cls.s3, "data", "old", Pattern(1, 200 * KIB), ServerSideEncryption="aws:kms")
        for number in (1, 2, 3):
            cls.vault.write_token(cls.token_file(number))
            with cls.cluster.config(number).open("a") as config:
                config.write(
                    f'[vault]\naddress = "{cls.vault.address}"\ntoken_file = "vault-token"\n'
                    f'ca_file = "{cls.vault.ca_file}"\ntimeout_seconds = 2\n'
                    f"cache_seconds = {CACHE_SECONDS}\n"
                )
        cls.restart()
        cls.cluster.run("kms", "rotate", "--provider", "vault", "--watch", "--dir", cls.cluster.dir)

    @classmethod
    def token_file(cls, number: int) -> pathlib.Path:
        return cls.cluster.dir / f"n{number}" / "vault-token"

    @classmethod
    def restart(cls) -> None:
        cls.cluster.stop()
        cls.cluster.start_all()

    def setUp(self) -> None:
        self.wait_for_vault()

    def wait_for_vault(self) -> None:
        """After an outage, a rotation is rejected until every node has reached Vault again."""
        self.cluster.wait_healthy()
        self.cluster.wait_for_status(
            lambda status: all("cannot use Vault" not in p["text"] for p in status["problems"])
        )

    def wait_for_get(self, number: int, status: int) -> None:
        harness.wait_for(
            f"n{number} returns {status}",
            lambda: self.get_status(number, "data", "old") == status,
            120,
        )

    def test_rotation_moves_bucket_keys_to_a_new_transit_version(self) -> None:
        self.cli("kms", "rotate", "--watch")
        self.cli("kms", "retire", "default", 1, "--yes", "--force")
        latest = self.vault.call("transit/keys/predastore", "GET")["data"]["latest_version"]
        self.assertGreater(latest, 1)
        current = self.versions()[-1]
        self.assertEqual(
            (current["reference"], current["bucket_keys"]), (f"predastore:{latest}", 1)
        )
        self.vault.call("transit/keys/predastore/config", min_decryption_version=latest)
        self.restart()
        self.ledger.verify(self.cluster.boto3(2))

    def test_e12_a_restart_without_the_key_server_returns_503_until_it_is_back(self) -> None:
        with self.vault.stopped():
            self.restart()
            self.assertEqual(
                [self.get_status(number, "data", "old") for number in (1, 2, 3)], [503] * 3
            )
            with self.assertRaisesRegex(
                botocore.exceptions.ClientError, "ServiceUnavailable"
            ) as raised:
                self.s3.put_object(
                    Bucket="data", Key="new", Body=b"x", ServerSideEncryption="AES256"
                )
            self.assertNotIn(self.vault.address, str(raised.exception))
            self.s3.put_object(Bucket="data", Key="plain", Body=b"needs no key")
            self.cluster.wait_for_problem("timed out", code="key_provider")
        self.wait_for_get(1, 200)
        self.assertEqual(self.get_status(1, "data", "new"), 404)
        self.ledger.verify(self.s3)

    def test_a_version_is_kept_until_an_interrupted_rotation_is_resumed(self) -> None:
        retire = ("kms", "retire", "default", self.versions()[-1]["version"], "--yes", "--force")
        with self.vault.sealed():
            self.restart()  # A cached bucket key would be rewrapped without Vault.
            job = self.cluster.query("kms", "rotate", "--provider", "keyring")["id"]
            harness.wait_for(
                "the job reports its bucket",
                lambda: "bucket data: cannot use" in self.cli("kms", "status").stdout,
                60,
            )
            self.cli("job", "cancel", job)
        self.assert_rejected("still wraps 1 bucket keys.*--resume", *retire)
        self.cli("kms", "rotate", "--resume", "--watch")
        self.cli(*retire)
        self.cli("kms", "export", self.cluster.base / "resumed")
        self.wait_for_vault()
        self.cli("kms", "rotate", "--provider", "vault", "--watch")

    def test_cached_keys_serve_for_a_limited_time(self) -> None:
        self.restart()
        self.wait_for_get(1, 200)
        with self.vault.sealed():
            self.assertEqual(self.get_status(1, "data", "old"), 200)
            self.cluster.wait_for_problem("Vault is sealed", code="key_provider")
            self.wait_for_get(1, 503)
        self.wait_for_get(1, 200)

    def test_a_revoked_token_affects_one_node_and_is_replaced_without_a_restart(self) -> None:
        token = self.token_file(2).read_text().strip()
        self.vault.call("auth/token/revoke", token=token)
        self.cluster.wait_for_problem("node n2 cannot use Vault", code="key_provider")
        self.wait_for_get(2, 503)
        self.assertEqual(self.get_status(3, "data", "old"), 200)
        self.cluster.expect_not_logged(token, 2)
        self.vault.write_token(self.token_file(2))
        self.wait_for_get(2, 200)

    def test_a_restore_from_the_drives_unwraps_its_key_with_vault(self) -> None:
        self.cli("cluster", "set", "--encryption", "on")
        self.addCleanup(self.cli, "cluster", "set", "--encryption", "off")
        self.assertTrue(wait_for_recovery_point(self.cluster.expect_status)["encrypted"])

        def dry_run() -> str:
            return run_restore(self.cluster.config(1), "--dry-run").stdout

        harness.wait_for("the journal is readable", lambda: "recovery point" in dry_run(), 120)
        with self.vault.sealed():
            harness.wait_for("the key is needed", lambda: "Vault is sealed" in dry_run(), 120)

        # A container has variables instead of the section.
        config = self.cluster.config(1).with_name("container.toml")
        config.write_text(self.cluster.config(1).read_text().split("[vault]\naddress")[0])
        shutil.copy(f"{self.cluster.config(1)}.members", f"{config}.members")
        variables = {
            "PREDASTORE_VAULT_ADDRESS": self.vault.address,
            "PREDASTORE_VAULT_TOKEN_FILE": str(self.token_file(1)),
            "PREDASTORE_VAULT_CA_FILE": str(self.vault.ca_file),
        }
        with mock.patch.dict(os.environ, variables):
            harness.wait_for(
                "the variables are used",
                lambda: "recovery point" in run_restore(config, "--dry-run").stdout,
                120,
            )

    def test_a_periodic_token_is_renewed(self) -> None:
        token = self.vault.write_token(self.token_file(3), period="45s")
        self.addCleanup(self.vault.write_token, self.token_file(3))
        harness.wait_for(
            "the token is renewed",
            lambda: "last_renewal" in self.vault.call("auth/token/lookup", token=token)["data"],
            60,
        )

    def test_a_server_with_an_unknown_ca_is_rejected(self) -> None:
        trusted = self.vault.ca_file.read_text()
        self.vault.ca_file.write_text((self.cluster.ca_dir / "ca.pem").read_text())
        try:
            self.assert_rejected("certificate", "kms", "rotate")
        finally:
            self.vault.ca_file.write_text(trusted)

    def test_named_keys_need_a_suitable_transit_key(self) -> None:
        create = ("kms", "key", "create", "payroll", "--vault-key")
        self.assert_rejected(
            "vault write -f transit/keys/predastore-pay", *create, "predastore-pay"
        )
        self.assert_rejected("permission denied", *create, "other")
        self.vault.call("transit/keys/predastore-sign", type="ed25519")
        self.assert_rejected("aes256-gcm96", *create, "predastore-sign")
        self.vault.call("transit/keys/predastore-pay")
        self.cli(*create, "predastore-pay")
        self.ledger.put(
            self.s3,
            "data",
            "pay",
            Pattern(2, KIB),
            ServerSideEncryption="aws:kms",
            SSEKMSKeyId="payroll",
        )
        # The policy does not allow the rotation of this key.
        self.assert_rejected("predastore-pay/rotate` first", "kms", "rotate", "payroll")
        self.vault.call("transit/keys/predastore-pay/rotate")
        self.cli("kms", "rotate", "payroll", "--watch")
        self.cli("kms", "rotate", "payroll", "--provider", "keyring", "--watch")
        self.cli("kms", "export", self.cluster.base / "keyring")
        self.restart()
        self.ledger.verify(self.cluster.boto3(3))


@needs_micromamba
class Variables(DeclaredServerTest):
    def test_a_new_server_creates_its_key_in_vault(self) -> None:
        vault = VaultServer(conda_prefix("vault") / "bin/vault")
        self.addCleanup(vault.close)
        vault.set_up()
        vault.write_token(self.base / "token")
        address = f"127.0.0.1:{harness.free_s3_port(1)}"
        variables = ROOT_KEY | {
            "PREDASTORE_DIR": "data",
            "PREDASTORE_LISTEN": address,
            "PREDASTORE_BUCKETS": "uploads",
            "PREDASTORE_ENCRYPTION": "on",
            "PREDASTORE_VAULT_ADDRESS": vault.address,
            "PREDASTORE_VAULT_TOKEN_FILE": "token",
            "PREDASTORE_VAULT_CA_FILE": vault.ca_file,
        }
        self.spawn([harness.BINARY, "server"], variables)
        health = self.execute([harness.BINARY, "health", "--wait", "60"], variables)
        self.assertEqual(health.returncode, 0, self.log_tail())
        put = s3_client(address).put_object(Bucket="uploads", Key="key", Body=b"content")
        self.assertEqual(put["ServerSideEncryption"], "AES256")
        self.assertIn(
            "predastore:1", self.execute([harness.BINARY, "kms", "status"], variables).stdout
        )
        self.assertFalse((self.base / "data/keyring").exists())


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        conda_prefix("vault")
    harness.main()
