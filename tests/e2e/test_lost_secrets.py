#!/usr/bin/env python3
"""Clusters lose all system disks but keep their secret, and peers lose their secret."""

import hashlib
import shutil
import unittest

import golden
import harness
import manual
import test_adoption
import test_peers
from declared_server import kill, s3_client
from disks import Disk
from harness import KIB, Pattern
from iam_clients import client
from keyrings import confirm_secret
from lost_metadata import wait_for_recovery_point
from test_ca_rotation import load

NEW_SECRET = "fedcba9876543210" * 2


class ThreeMachines(test_adoption.SecretTest):
    def test_the_drives_or_a_backup_restore_everything(self) -> None:
        machines = self.install(3, drives="ab")
        self.confirm_and_rotate()
        machines.run(2, "cert", "restore", "--secret-file", "secret", "--ca", "restored")
        self.check_ca(2, "restored")
        wait_for_recovery_point(machines.expect_status)
        machines.kill(1, 2, 3)
        for number in (1, 2, 3):
            machines.erase(number, "etc", "lib")
            self.follow(number, "All system disks are lost")
        machines.spawn(2, 3)
        for number in (2, 3):
            machines.wait_for_probe(number, "live")
        self.assertIn(" 0 missing", machines.run(1, "recover", "--yes").stdout)
        machines.start(1)
        machines.wait_for_probe(3, "health")
        self.check_ca()
        self.verify(3)
        self.restore_the_backup_alone()


class UpgradedMachine(unittest.TestCase):
    def test_the_first_secret_restores_what_c78174e5_stored(self) -> None:
        machine = golden.GoldenMachine(drives=6)
        self.addCleanup(machine.close)
        manifest = golden.unpack("machine_c78174e5.tar.xz", machine.root)
        config, secret = ("--config", machine.config), machine.root / "secret"
        machine.start()
        golden.release_hold(machine)
        machine.wait_healthy()
        confirm_secret(machine.run_admin, secret, "--decrypt-keys")
        machine.run("kms", "rotate", "default", "--wait", *config)
        harness.wait_for(
            "the shares are deleted", lambda: not harness.find_files(machine.root, "bundle.shares")
        )
        wait_for_recovery_point(machine.expect_status)
        machine.kill()
        machine.exchange(machine.points[0], Disk(machine.root)).discard()
        for copy in list(machine.root.glob("mnt/*/metadata/copy")):
            shutil.rmtree(copy)

        done = machine.run("recover", *machine.points, "--secret-file", secret, "--yes")
        self.assertIn(" 0 missing", done.stdout)
        machine.start()
        machine.wait_healthy()
        key = machine.run("cert", "decrypt", machine.points[0] / "ca.key").stdout
        self.assertEqual(hashlib.sha256(key.encode()).hexdigest(), manifest["ca_key"])
        golden.ledger_of(manifest["objects"]).verify(client(machine, "s3", manifest["user"]))


class Peers(test_peers.PodTest):
    def setUp(self) -> None:
        super().setUp()
        self.start(1, 2, 3)
        for i in (1, 2, 3):
            self.wait_for_probe(i, "health")
        self.write_objects()
        self.wait_for_status(state="healthy", failures_left=1)
        self.ids = self.node_ids()
        self.wait_for("the secret is confirmed", (self.base / "volume-1/recovery.kit").exists)
        self.wait_for("all use the secret", lambda: not self.problems(code="recovery_incomplete"))

    def run_on(self, i: int, line: str) -> None:
        done = self.execute(*self.in_pod(i, *line.removeprefix("predastore").split()))
        self.assertEqual(done.returncode, 0, done)

    def put_encrypted(self, key: str) -> None:
        s3 = s3_client(self.address(1))
        self.ledger.put(s3, "files", key, Pattern(key, 100 * KIB), ServerSideEncryption="AES256")

    def check_that_an_empty_volume_rejoins(self) -> None:
        """Its list names only itself, as before the growth of a cluster."""
        self.wait_for_status(state="healthy", failures_left=1)
        self.wipe(1)
        self.replicas = 1
        self.start(1)
        self.wait_for_probe(1, "health")
        self.assertEqual(self.node_ids(), self.ids)
        self.ledger.verify(s3_client(self.address(1)))

    def test_running_peers_replace_a_lost_secret(self) -> None:
        old, self.secret = self.secret, NEW_SECRET
        self.assertIn("does not trust", self.run_admin("cert", "rotate", "trust").stderr)
        (self.base / "secret").write_text(NEW_SECRET)
        self.run_on(1, "secret confirm secret --replace")
        self.wait_for("all have the secret", lambda: "do not use" not in self.problems())
        for i in (1, 2, 3):
            with load(s3_client(self.address(i % 3 + 1))):
                self.pods[i].terminate()
                self.pods[i].wait()
                self.start(i)
                self.wait_for_probe(i, "health")
            self.wait_healthy()
        with load(s3_client(self.address(2))):
            for step in ("switch", "finish"):
                for i in (1, 2, 3):
                    self.run_on(i, f"cert rotate {step}")
        self.secret = old
        self.assertIn("was replaced", self.run_admin("server").stderr)
        self.secret = NEW_SECRET
        self.check_that_an_empty_volume_rejoins()

    def test_stopped_peers_keep_their_unencrypted_objects(self) -> None:
        self.ledger = harness.Ledger()  # Some objects of the setup are encrypted.
        self.ledger.put(s3_client(self.address(1)), "files", "plain", Pattern(1, 200 * KIB))
        for pod in self.pods.values():
            kill(pod)
        self.secret = NEW_SECRET
        self.assertIn("The secret is lost", self.run_admin("server").stderr)
        adopt, discard, _ = manual.blocks("guides/recovery.md", "The secret is lost")
        for i in (1, 2, 3):
            self.run_on(i, adopt)
        self.start(1, 2, 3)
        reseal, *write_off = discard.splitlines()
        self.wait_for(
            "all peers confirm the loss",
            lambda: self.run_admin(*reseal.split()[1:]).returncode == 0,
        )
        for line in write_off:
            self.run_on(1, line)
        for i in (1, 2, 3):
            self.wait_for_probe(i, "health")
        self.put_encrypted("new")
        self.check_that_an_empty_volume_rejoins()


if __name__ == "__main__":
    harness.main()
