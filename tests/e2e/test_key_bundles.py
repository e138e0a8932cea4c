#!/usr/bin/env python3
"""No single drive of a machine reveals a key, and any two drives restore all keys."""

import os
import shutil
import subprocess
import sys
import unittest

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from lost_metadata import wait_for_recovery_point

PRIVATE_MOUNTS = "PREDASTORE_TEST_PRIVATE_MOUNTS"


def is_encrypted(directory):
    names = ("ca.key", "node.key", "operator.key", "keyring", "secrets.seal")
    paths = [directory / name for name in names]
    return all(path.exists() and b"predastore-encrypted" in path.read_bytes() for path in paths)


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
        kill(self.server)
        (self.base / "a/root_key.toml").unlink()
        self.start("abc", {})
        self.wait_encrypted()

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
