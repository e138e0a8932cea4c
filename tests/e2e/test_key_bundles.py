#!/usr/bin/env python3
"""With a recovery secret, only the first disk reveals keys. Without one, any disk restores them."""

import os
import shutil
import subprocess
import sys
import tomllib
import unittest

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from keyrings import confirm_secret, keys_in, outcome
from lost_metadata import wait_for_recovery_point
from observe import only_a_drive_may_fail
from test_sealed_secrets import files_with

HEADER = b"predastore-encrypted"
PRIVATE_MOUNTS = "PREDASTORE_TEST_PRIVATE_MOUNTS"


def is_encrypted(directory):
    names = ("ca.key", "node.key", "operator.key", "keyring", "secrets.seal")
    paths = [directory / name for name in names]
    return all(path.exists() and HEADER in path.read_bytes() for path in paths)


@unittest.skipUnless(PRIVATE_MOUNTS in os.environ, "mounts need root")
class KeyBundles(DeclaredServerTest):
    def run_admin(self, *words):
        return self.execute([BINARY, *words, "--config", "a/predastore.toml"], {})

    def endpoint(self, number=1):
        return f"http://127.0.0.1:{self.port}"

    def mount(self, name):
        subprocess.run(["mount", "-t", "tmpfs", "-osize=2g", name, self.base / name], check=True)
        self.addCleanup(subprocess.run, ["umount", "--lazy", self.base / name], check=True)

    def start(self, drives, variables):
        self.server = self.spawn([BINARY, "server", *drives, f"--s3-port={self.port}"], variables)
        self.wait_for_probe(1, "health")

    def prepare(self, drives):
        self.secret = {}
        self.port, self.ledger = harness.free_s3_port(1), Ledger()
        self.s3 = s3_client(f"127.0.0.1:{self.port}")
        for name in drives:
            (self.base / name).mkdir()
            self.mount(name)

    def create(self, drives):
        self.prepare(drives)
        self.start(drives, ROOT_KEY | {"PREDASTORE_BUCKETS": "files"})
        self.ledger.put(self.s3, "files", "k", Pattern(1, 200 * KIB), ServerSideEncryption="AES256")
        wait_for_recovery_point(self.expect_status)

    def confirm(self):
        self.secret = confirm_secret(self.run_admin, self.base / "secret")

    def wait_encrypted(self):
        directories = [self.base / name for name in ("b/metadata/node", "c/metadata/node")]
        self.wait_for("the keys are encrypted", lambda: all(map(is_encrypted, directories)))
        self.wait_for("the warning ends", lambda: not self.problems(code="drive_reveals_keys"))

    def recover_without_the_first_disk(self, drives):
        self.mount("a")
        for name in drives:
            shutil.rmtree(self.base / name / "metadata/copy", ignore_errors=True)
        done = self.execute([BINARY, "recover", *drives, "--yes"], self.secret)
        self.assertEqual(done.returncode, 0, done)
        self.start(drives, {})
        self.ledger.verify(self.s3)

    def test_the_secret_and_the_other_drives_restore_the_keys(self):
        self.create("abc")
        self.confirm()
        self.wait_encrypted()
        kill(self.server)
        ca_key = (self.base / "a/ca.key").read_text()
        self.recover_without_the_first_disk("abc")
        self.wait_encrypted()
        self.assertEqual(self.execute([BINARY, "cert", "decrypt", "a/ca.key"], {}).stdout, ca_key)

    def test_only_the_first_disk_reveals_keys_also_during_an_outage(self):
        self.prepare("abc")
        self.start("abc", {})
        self.confirm()
        self.wait_encrypted()
        self.wait_for_status(only_a_drive_may_fail)
        kill(self.server)
        subprocess.run(["mount", "-oremount,ro", self.base / "b"], check=True)
        self.start("abc", {})
        self.assertEqual(self.run_admin("kms", "key", "create", "outage").returncode, 0)
        kill(self.server)
        home = self.base / "a"
        secrets = keys_in(home / "keyring") | keys_in(home / "secrets.seal")
        self.assertGreaterEqual(len(secrets), 3)
        secrets.add((home / "ca.key").read_text().splitlines()[2])
        secrets.add(tomllib.loads((home / "root_key.toml").read_text())["secret_access_key"])
        for name in "bc":
            self.assertEqual(files_with(self.base / name, *secrets), set())

        self.mount("a")
        decrypt = [BINARY, "cert", "decrypt", "c/metadata/node/ca.key"]
        self.assertIn("PREDASTORE_RECOVERY_SECRET", self.execute(decrypt, {}).stderr)
        self.assertIn("PRIVATE KEY", self.execute(decrypt, self.secret).stdout)

    def test_a_start_without_the_first_disk_needs_the_secret_once(self):
        self.create("abc")
        self.confirm()
        self.wait_encrypted()
        self.wait_for_status(only_a_drive_may_fail)
        kill(self.server)
        self.mount("a")
        self.assertIn("PREDASTORE_RECOVERY_SECRET_FILE", self.execute(self.server.args, {}).stderr)
        self.assertEqual(list((self.base / "a").iterdir()), [])
        self.start("abc", self.secret)
        self.wait_for_status(only_a_drive_may_fail)
        kill(self.server)
        self.start("abc", {})
        self.ledger.verify(self.s3)

    def test_a_running_server_survives_its_first_disk_without_the_secret(self):
        def uploads():
            self.assertIsNone(self.server.poll())
            return outcome(self.s3.put_object, Bucket="files", Key="new", Body=b"x")[0] == 200

        self.create("abc")
        kill(self.server)
        library, orders = self.base / "failing.so", self.base / "orders"
        source = harness.ROOT / "tests/e2e/failing_drive.c"
        subprocess.run(["cc", "-shared", "-fPIC", source, "-o", library, "-ldl"], check=True)
        self.start("abc", {"LD_PRELOAD": library, "FAILING_DRIVES": orders})
        self.confirm()
        self.wait_encrypted()
        self.wait_for_status(only_a_drive_may_fail)
        orders.write_text(f"eio {self.base}/a\n")
        self.repeat_until_logged(uploads, "the node starts from")
        self.wait_for("the failover ends", uploads)
        self.ledger.verify(self.s3)

    def test_plaintext_stays_until_the_drive_has_the_wrapped_key(self):
        self.create("abc")
        # The write fails, as on a full file system.
        obstacle = self.base / "c/metadata/node/drive.key.predastore.new"
        obstacle.mkdir()
        self.confirm()
        self.wait_for_problem(obstacle.name, code="drive_reveals_keys")
        self.assertTrue(keys_in(obstacle.with_name("keyring")))
        kill(self.server)
        obstacle.rmdir()
        self.start("abc", {})
        self.wait_encrypted()
        self.ledger.verify(self.s3)

    def recover_from_the_last_drive(self):
        self.wait_for_status(only_a_drive_may_fail)
        kill(self.server)
        self.mount("a")
        self.mount("b")
        words = [*"abc", "--yes", "--allow-missing-drives"]
        done = self.execute([BINARY, "recover", *words], self.secret)
        self.assertEqual(done.returncode, 0, done)
        self.start("abc", {})
        self.assertEqual(self.s3.list_objects_v2(Bucket="files")["KeyCount"], 1)

    def test_the_last_drive_restores_the_access_keys_before_the_proof(self):
        self.create("abc")
        self.assertEqual(harness.find_files(self.base, "bundle.shares"), [])
        self.recover_from_the_last_drive()

    def test_the_last_drive_and_the_secret_restore_the_access_keys(self):
        self.create("abc")
        self.confirm()
        self.wait_encrypted()
        self.recover_from_the_last_drive()

    def test_a_removed_drive_keeps_no_keys_or_metadata(self):
        self.create("abcd")
        self.confirm()
        self.wait_encrypted()
        done = self.run_admin("drive", "remove", self.base / "d")
        self.assertEqual(done.returncode, 0, done)
        parts = [self.base / "d" / part for part in ("metadata/node", "metadata/copy", "journal")]
        self.wait_for("the drive is erased", lambda: not any(part.exists() for part in parts))
        self.ledger.verify(self.s3)

    def test_one_of_two_drives_restores_the_keys(self):
        self.create("ab")
        self.wait_for_problem("no recovery secret", code="recovery_secret")
        kill(self.server)
        self.recover_without_the_first_disk("ab")


if __name__ == "__main__":
    if os.geteuid() == 0 and PRIVATE_MOUNTS not in os.environ:
        os.environ[PRIVATE_MOUNTS] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.argv])
    harness.main()
