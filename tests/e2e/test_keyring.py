#!/usr/bin/env python3
"""On one machine, master keys survive the loss of drives, and a missing key is never replaced."""
import base64
import os
import shutil
import stat
import subprocess

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, Ledger
from keyrings import SSE_S3, keys_in, outcome, put_objects
from observe import only_a_drive_may_fail


def random_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


class OneMachine(DeclaredServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.port = harness.free_s3_port(1)
        self.s3 = s3_client(f"127.0.0.1:{self.port}")
        self.ledger = Ledger()
        self.server: subprocess.Popen[bytes] | None = None

    def start(self, *words: str) -> None:
        self.stop()
        self.server = self.spawn([BINARY, "server", *words, "--s3-port", str(self.port)],
                                 ROOT_KEY | {"PREDASTORE_BUCKETS": "files"})
        self.wait_for("S3 is ready", lambda: outcome(self.s3.head_bucket, Bucket="files")[0] == 200)

    def stop(self) -> None:
        if self.server:
            kill(self.server)

    def run_admin(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.execute([BINARY, *words, "--config", "a/predastore.toml"], {})

    def keyrings(self) -> set[str]:
        paths = harness.find_files(self.base, "keyring*")
        return {str(path.relative_to(self.base)) for path in paths if path.name != "keyring.paths"}

    def test_the_keyring_survives_the_loss_of_each_drive_in_turn(self) -> None:
        self.start("a", "b", "c")
        put_objects(self.ledger, self.s3, "files")
        copies = {"a/keyring", "b/metadata/node/keyring", "c/metadata/node/keyring"}
        self.assertEqual(self.keyrings(), copies)
        for copy in copies:
            self.assertEqual(stat.S_IMODE((self.base / copy).stat().st_mode), 0o600)
        keys = keys_in(self.base / "a/keyring")
        self.assertEqual(len(keys), 1)
        for drive in "abc":
            self.wait_for_status(only_a_drive_may_fail)
            self.stop()
            shutil.rmtree(self.base / drive)
            (self.base / drive).mkdir()
            self.start("a", "b", "c")
            self.ledger.verify(self.s3)
            self.wait_for("all drives have the key",
                          lambda: all(keys_in(self.base / copy) == keys for copy in copies))

    def test_a_missing_key_is_not_regenerated_and_nothing_falls_back_to_plaintext(self) -> None:
        self.start("a")
        put_objects(self.ledger, self.s3, "files")
        self.s3.put_object(Bucket="files", Key="plain", Body=b"plain")
        self.assertEqual(self.run_admin("cluster", "set", "--encryption", "on").returncode, 0)
        self.stop()
        (self.base / "a/keyring").rename(self.base / "saved")
        self.start("a")

        self.assertEqual(self.s3.get_object(Bucket="files", Key="plain")["Body"].read(), b"plain")
        self.s3.create_bucket(Bucket="later")
        for status, message in (outcome(self.s3.get_object, Bucket="files", Key="object-100"),
                                outcome(self.s3.put_object, Bucket="files", Key="new", Body=b"x"),
                                outcome(self.s3.put_object, Bucket="later", Key="new", Body=b"x")):
            self.assertEqual(status, 503)
            self.assertIn("master key default", message)
        self.assertIn("already", self.run_admin("kms", "init").stderr)
        self.assertIn("lacks master key default:1", self.status_text())
        self.assertEqual(self.keyrings(), set())

        (self.base / "saved").rename(self.base / "a/keyring")
        self.wait_for("the key is found", lambda: outcome(
            self.s3.get_object, Bucket="files", Key="object-100")[0] == 200)
        self.ledger.verify(self.s3)

    def test_a_keyring_elsewhere_is_remembered_and_keeps_new_keys_off_the_drives(self) -> None:
        self.start("a", "b", "--keyring", "keyring")
        put_objects(self.ledger, self.s3, "files")
        self.start("a", "b")
        self.assertEqual(self.run_admin("kms", "rotate").returncode, 0)
        self.ledger.verify(self.s3)
        self.assertEqual(self.keyrings(), {"keyring"})
        self.assertEqual(len(keys_in(self.base / "keyring")), 2)

    def test_existing_keys_follow_the_keyring_to_a_new_path(self) -> None:
        self.start("a", "b")
        put_objects(self.ledger, self.s3, "files")
        first = keys_in(self.base / "a/keyring")
        self.start("a", "b", "--keyring", "moved")
        self.ledger.verify(self.s3)
        self.assertEqual(self.run_admin("kms", "rotate").returncode, 0)
        self.assertLess(first, keys_in(self.base / "moved"))
        self.assertEqual([keys_in(self.base / path) for path in self.keyrings()], [first, first])

    def test_a_read_only_keyring_supplies_the_keys_and_is_never_written(self) -> None:
        def provide(text: str) -> None:
            keyring.unlink(missing_ok=True)
            keyring.write_text(text)
            keyring.chmod(0o400)

        keyring = self.base / "keyring"
        text = f"predastore-keyring 1\nkey default {random_key()}\n"
        provide(text)
        self.start("a", "b", "--keyring", "keyring")
        put_objects(self.ledger, self.s3, "files")
        self.assertIn("is read-only and has no unused key", self.run_admin("kms", "rotate").stderr)
        text += f"key default {random_key()}\n"
        provide(text)
        self.assertEqual(self.run_admin("kms", "rotate").returncode, 0)
        self.start("a", "b")
        self.ledger.verify(self.s3)
        self.assertEqual((keyring.read_text(), self.keyrings()), (text, {"keyring"}))

    def test_the_server_starts_where_no_keyring_can_be_created(self) -> None:
        self.start("a", "--keyring", "keys/keyring")
        self.s3.put_object(Bucket="files", Key="plain", Body=b"plain")
        request = {"Bucket": "files", "Key": "secret", "Body": b"x", **SSE_S3}
        status, message = outcome(self.s3.put_object, **request)
        self.assertEqual(status, 503)
        self.assertIn("failed to create the first master key", message)
        self.assertIn("failed to write the keyring", self.run_admin("kms", "status").stdout)
        self.expect_log("failed to write the keyring")

        (self.base / "keys").mkdir()
        self.wait_for("encryption works", lambda: outcome(self.s3.put_object, **request)[0] == 200)
        self.assertEqual(len(keys_in(self.base / "keys/keyring")), 1)


if __name__ == "__main__":
    harness.main()
