#!/usr/bin/env python3
"""The `kms` commands on a joined cluster, and the mistakes that they must prevent."""

import base64
import json
import os
import subprocess

import console_client
import harness
from declared_server import ROOT_KEY, DeclaredServerTest, s3_client
from harness import KIB, Ledger, Pattern
from kms_cluster import KmsTest


class Commands(KmsTest):
    def put_with_new_key(self, name: str) -> Ledger:
        ledger = Ledger()
        self.cli("kms", "key", "create", name)
        ledger.put(
            self.s3,
            self.bucket(),
            "object",
            Pattern(name, 100 * KIB),
            ServerSideEncryption="aws:kms",
            SSEKMSKeyId=name,
        )
        return ledger

    def key_warnings(self) -> str:
        return str(self.cluster.report("kms status")["warnings"])

    def test_a_new_cluster_has_a_key_and_one_warning(self) -> None:
        # The first test by name: nothing is encrypted yet.
        harness.wait_for("the default key exists", self.versions, 60)
        warnings = self.cluster.wait_healthy()["warnings"]
        self.assertEqual([text for text in warnings if "no recovery secret" not in text], [])
        self.assert_rejected("already exists.*kms rotate default", "kms", "init")
        self.assertRegex(self.cli("kms", "status").stdout, r"default +1 +current +0 +no")

    def test_cluster_setting_encrypts_new_objects_only(self) -> None:
        bucket = self.bucket()
        for setting, mode in (("on", "AES256"), ("off", None)):
            self.cli("cluster", "set", "--encryption", setting)
            self.assertEqual(self.cluster.query("cluster", "show")["encryption"], setting == "on")
            shown = self.cluster.query("bucket", "show", bucket)
            self.assertEqual(shown.get("encryption"), mode and "SSE-S3")
            put = self.cluster.boto3(2).put_object(Bucket=bucket, Key=setting, Body=b"content")
            self.assertEqual(put.get("ServerSideEncryption"), mode)
        self.assertEqual(
            self.s3.head_object(Bucket=bucket, Key="on")["ServerSideEncryption"], "AES256"
        )

    def test_status_warns_until_each_used_version_is_exported(self) -> None:
        self.put_with_new_key("warned")
        for version in (1, 2):
            self.assertIn(f"warned:{version}", self.key_warnings())
            self.assert_rejected("No such file", "kms", "export", self.cluster.base / "none/file")
            self.assertIn("not been exported", self.key_warnings())
            export = self.cluster.base / f"warned-{version}"
            self.cli("kms", "export", export)
            self.assertEqual(export.stat().st_mode & 0o777, 0o600)
            self.assertNotIn("not been exported", self.key_warnings())
            self.assert_rejected("the file exists", "kms", "export", export)
            self.cli("kms", "rotate", "warned")
        self.cluster.wait_for_problem("no recovery secret", code="recovery_secret")

    def test_retire_keeps_a_version_that_something_needs(self) -> None:
        ledger = self.put_with_new_key("retired")
        self.assert_rejected("current version", "kms", "retire", "retired", 1, "--yes", "--force")
        self.assert_rejected("does not exist", "kms", "retire", "retired", 7, "--yes")
        self.cli("kms", "rotate", "retired")
        self.cluster.wait_for_report("kms status", rotations=[])
        self.assert_rejected("never exported", "kms", "retire", "retired", 1, "--yes")
        self.cli("kms", "export", self.cluster.base / "before-retire")
        self.assert_rejected("with --yes", "kms", "retire", "retired", 1)
        self.assertEqual(self.versions("retired")[0]["state"], "previous")
        self.cli("kms", "retire", "retired", 1, "--yes")
        self.assertEqual(
            [(each["state"], each["bucket_keys"]) for each in self.versions("retired")],
            [("retired", 0), ("current", 1)],
        )
        imported = self.cluster.query("kms", "import", self.cluster.base / "before-retire")
        self.assertEqual((imported["added"], imported["retired"]), (0, 1))
        ledger.verify(self.cluster.boto3(3))

    def test_retire_waits_for_the_next_scheduled_backup(self) -> None:
        def schedule_and_wait(prefix: str) -> None:
            target = ["--endpoint", self.cluster.endpoint(), "--bucket", bucket, "--prefix", prefix]
            self.cli(
                "meta", "schedule", *target, "--key-file", self.cluster.ca_dir / "root_key.toml"
            )
            harness.wait_for(
                "the backup is stored",
                lambda: self.cluster.query("meta", "schedule")["last"]["key"].startswith(prefix),
                120,
            )

        self.put_with_new_key("scheduled")
        bucket = self.bucket("backups")
        self.addCleanup(self.cli, "meta", "schedule", "--off")
        schedule_and_wait("before/")
        self.cli("kms", "rotate", "scheduled", "--watch")
        self.cli("kms", "export", self.cluster.base / "scheduled")
        self.assert_rejected("last scheduled", "kms", "retire", "scheduled", 1, "--yes")
        schedule_and_wait("after/")
        self.cli("kms", "retire", "scheduled", 1, "--yes")

    def test_invalid_input_is_rejected(self) -> None:
        self.assert_rejected("does not exist.*kms key ls", "kms", "rotate", "unknown")
        self.assert_rejected("1 to 64 characters", "kms", "key", "create", "no spaces")
        self.assert_rejected("not configured on node", "kms", "rotate", "--provider", "vault")
        self.assert_rejected("cannot import", "kms", "import", self.cluster.config(1))
        harness.wait_for("the default key exists", self.versions, 60)
        unrelated = self.cluster.base / "unrelated"
        self.cluster.run("kms", "init", "--file", unrelated)
        self.assert_rejected("no master key of this cluster", "kms", "import", unrelated)
        self.assert_rejected("No such file", "kms", "import", self.cluster.base / "none")
        self.assert_rejected("at most 1 MiB", "kms", "import", harness.BINARY)

    def test_export_and_import_work_through_pipes(self) -> None:
        harness.wait_for("the default key exists", self.versions, 60)
        text = self.cli("kms", "export", "-").stdout

        def import_text(keyring: str) -> subprocess.CompletedProcess[str]:
            words = [
                harness.BINARY,
                "kms",
                "import",
                "-",
                "--output",
                "json",
                "--dir",
                self.cluster.dir,
            ]
            return subprocess.run(
                words, input=keyring, text=True, capture_output=True, check=False, timeout=60
            )

        self.assertEqual(json.loads(import_text(text).stdout)["added"], 0)
        cluster_id = self.cluster.expect_status()["cluster_id"]
        self.assertIn("another cluster", import_text(text.replace(cluster_id, "0" * 32)).stderr)
        keys = [line.split()[2] for line in text.splitlines() if line.startswith("key ")]
        self.assertTrue(keys)
        for key in keys:
            self.cluster.expect_not_logged(key)

    def test_console_sessions_cannot_reach_key_material(self) -> None:
        root = console_client.Browser(f"http://127.0.0.1:{self.cluster.s3_port - 1021}/")
        root.sign_in(
            self.cluster.env["AWS_ACCESS_KEY_ID"], self.cluster.env["AWS_SECRET_ACCESS_KEY"]
        )
        self.assertEqual(root.request("GET", "v1/kms").status, 200)
        for path in ("export", "export/confirm", "import", "retire"):
            response = root.request("POST", f"v1/kms/{path}", {})
            self.assertEqual(response.status, 403)
            self.assertIn(b"requires a certificate", response.body)


class Variables(DeclaredServerTest):
    """As in the chart, with a keyring from a Secret."""

    def setUp(self) -> None:
        super().setUp()
        self.address = f"127.0.0.1:{harness.free_s3_port(1)}"
        self.variables = ROOT_KEY | {"PREDASTORE_DIR": "data", "PREDASTORE_LISTEN": self.address}

    def cli(self, *words: str) -> str:
        done = self.execute([harness.BINARY, *words], self.variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_a_server_encrypts_with_a_read_only_keyring_and_rotates_it(self) -> None:
        keyring = self.base / "keyring"
        key_id = self.cli("kms", "init", "--file", "keyring").split("with id ")[1].split()[0]
        keyring.chmod(0o400)
        self.spawn(
            [harness.BINARY, "server"],
            self.variables
            | {
                "PREDASTORE_ENCRYPTION": "on",
                "PREDASTORE_KEYRING": keyring,
                "PREDASTORE_BUCKETS": "uploads",
            },
        )
        self.cli("health", "--wait", "60")
        s3 = s3_client(self.address)
        put = s3.put_object(Bucket="uploads", Key="key", Body=b"content")
        self.assertEqual(put["ServerSideEncryption"], "AES256")
        self.assertRegex(self.cli("kms", "status"), rf"(?s){key_id}.*\(read-only\)")
        self.assertIn(
            "read-only", self.execute([harness.BINARY, "kms", "rotate"], self.variables).stderr
        )

        extended = self.base / "extended"
        extended.write_text(
            f"{keyring.read_text()}key default {base64.b64encode(os.urandom(32)).decode()}\n"
        )
        extended.chmod(0o400)
        extended.replace(keyring)
        self.cli("kms", "rotate", "--watch")
        self.assertRegex(self.cli("kms", "key", "ls"), r"default +2 +current +1 ")
        self.assertEqual(s3.get_object(Bucket="uploads", Key="key")["Body"].read(), b"content")

    def test_invalid_variables_stop_the_server(self) -> None:
        for variables, message in [
            ({"PREDASTORE_ENCRYPTION": "yes"}, "must be on or off"),
            (
                {"PREDASTORE_VAULT_ADDRESS": "https://localhost"},
                "PREDASTORE_VAULT_TOKEN_FILE must be set",
            ),
            ({"PREDASTORE_VAULT_TOKEN_FILE": "token"}, "PREDASTORE_VAULT_ADDRESS: must be set"),
        ]:
            done = self.execute([harness.BINARY, "server"], self.variables | variables)
            self.assertEqual(done.returncode, 2)
            self.assertIn(message, done.stderr)


if __name__ == "__main__":
    harness.main()
