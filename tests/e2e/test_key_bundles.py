#!/usr/bin/env python3
"""No single drive of a machine reveals a key, and any two drives restore all keys."""

import os
import shutil
import subprocess
import sys
import tomllib
import unittest

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from lost_metadata import wait_for_recovery_point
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

    def wait_encrypted(self):
        directories = [self.base / name for name in ("a", "b/metadata/node", "c/metadata/node")]
        self.wait_for("the keys are encrypted", lambda: all(map(is_encrypted, directories)))
        self.wait_for("the warning ends", lambda: not self.problems(code="drive_reveals_keys"))

    def recover_without_the_first_disk(self, drives):
        self.mount("a")
        for name in drives:
            shutil.rmtree(self.base / name / "metadata/copy", ignore_errors=True)
        done = self.execute([BINARY, "recover", *drives, "--yes"], {})
        self.assertEqual(done.returncode, 0, done)
        self.start(drives, {})
        self.ledger.verify(self.s3)

    def test_two_of_three_drives_restore_the_keys(self):
        self.create("abc")
        self.wait_encrypted()
        kill(self.server)
        decrypt = [BINARY, "cert", "decrypt"]
        key = self.execute([*decrypt, "a/ca.key"], {}).stdout
        self.assertIn("PRIVATE KEY", key)
        search = self.execute(["grep", "-rlF", key.splitlines()[2], *"abc"], {})
        self.assertEqual((search.returncode, search.stdout), (1, ""))
        shutil.copytree(self.base / "a", self.base / "old", ignore=lambda *_: ["data"])
        self.recover_without_the_first_disk("abc")
        self.wait_encrypted()
        kill(self.server)
        self.assertEqual(self.execute([*decrypt, "a/ca.key"], {}).stdout, key)

        # The replaced disk does not combine with a current one.
        self.mount("a")
        self.mount("b")
        self.assertIn("second drive", self.execute([*decrypt, "old/ca.key"], {}).stderr)

    def test_keys_next_to_the_first_access_key_stay_readable_until_it_is_moved(self):
        self.prepare("abc")
        self.start("abc", {})
        self.wait_for_problem("root_key.toml off the drives", code="drive_reveals_keys")
        self.assertIn("PRIVATE KEY", (self.base / "a/ca.key").read_text())
        ca_key = (self.base / "a/ca.key").read_text().splitlines()[2]
        moved = shutil.move(self.base / "a/root_key.toml", self.base / "root_key.toml")
        key = tomllib.loads(moved.read_text())
        self.wait_encrypted()
        kill(self.server)
        for name in "abc":
            self.assertEqual(files_with(self.base / name, ca_key, key["secret_access_key"]), set())
        self.start("abc", {})
        address = f"127.0.0.1:{self.port}"
        s3_client(address, key["access_key_id"], key["secret_access_key"]).list_buckets()

    def test_a_new_drive_and_a_full_one_decrypt_the_keys(self):
        self.create("abc")
        self.wait_encrypted()
        kill(self.server)
        # A write of new shares fails, as on a full file system.
        (self.base / "c/metadata/node/bundle.shares.predastore.new").mkdir()
        self.mount("b")
        self.start("abc", {})
        self.wait_for("the keys are saved", lambda: is_encrypted(self.base / "b/metadata/node"))
        self.wait_for_problem("bundle.shares.predastore.new", code="drive_reveals_keys")
        kill(self.server)
        self.mount("a")
        done = self.execute([BINARY, "cert", "decrypt", "b/metadata/node/ca.key"], {})
        self.assertIn("PRIVATE KEY", done.stdout, done)

    def keep_only_the_last_drive(self):
        kill(self.server)
        self.mount("a")
        self.mount("b")
        done = self.execute([BINARY, "recover", *"abc", "--yes", "--allow-missing-drives"], {})
        self.assertEqual(done.returncode, 0, done)

    def test_the_last_drive_has_the_access_keys_after_successive_failures(self):
        self.create("abc")
        self.wait_encrypted()
        kill(self.server)
        subprocess.run(["mount", "-oremount,ro", self.base / "b"], check=True)
        self.start("abc", {})
        files = [self.base / "c/metadata/node" / name for name in ("keyring", "secrets.seal")]
        self.wait_for("plaintext", lambda: all(HEADER not in path.read_bytes() for path in files))
        self.wait_for_problem("a single drive", code="drive_reveals_keys")
        self.keep_only_the_last_drive()
        self.start("abc", {})
        self.assertEqual(self.s3.list_objects_v2(Bucket="files")["KeyCount"], 1)

    def test_the_last_drive_has_readable_metadata_after_simultaneous_failures(self):
        self.create("abc")
        self.wait_encrypted()
        self.keep_only_the_last_drive()
        for name in ("keyring", "secrets.seal"):
            shutil.move(self.base / "c/metadata/node" / name, self.base / name)
        self.server = self.spawn(self.server.args, {})
        # The checks that read secrets cannot finish.
        self.wait_for_status(lambda status: "sealing_key_missing" in str(status), partial=True)
        done = self.run_admin("kms", "reseal", "--discard-lost")
        self.assertEqual(done.returncode, 0, done)
        kill(self.server)
        self.start("abc", ROOT_KEY)
        self.assertEqual(self.s3.list_objects_v2(Bucket="files")["KeyCount"], 1)

    def test_a_removed_drive_keeps_no_keys_or_metadata(self):
        self.create("abcd")
        self.wait_encrypted()
        done = self.run_admin("drive", "remove", self.base / "d")
        self.assertEqual(done.returncode, 0, done)
        parts = [self.base / "d" / part for part in ("metadata/node", "metadata/copy", "journal")]
        self.wait_for("the drive is erased", lambda: not any(part.exists() for part in parts))
        self.ledger.verify(self.s3)

    def test_one_of_two_drives_restores_the_keys(self):
        self.create("ab")
        self.wait_for_problem("one data shard", code="drive_reveals_keys")
        kill(self.server)
        self.recover_without_the_first_disk("ab")


if __name__ == "__main__":
    if os.geteuid() == 0 and PRIVATE_MOUNTS not in os.environ:
        os.environ[PRIVATE_MOUNTS] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, *sys.argv])
    harness.main()
