#!/usr/bin/env python3
"""The hard disks restore their objects and keys after all SSDs are lost."""

import subprocess
import unittest

import disks
import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from joined_cluster import JoinedCluster
from keyrings import confirm_secret
from lost_metadata import wait_for_recovery_point
from pool_fixtures import wait_for_pools

SSDS, HDDS = ["ssd1", "ssd2"], ["hdd1", "hdd2", "hdd3", "hdd4"]
ENCRYPTED = b"predastore-encrypted"


def is_encrypted(drive, name):
    """None if the drive has no such key file yet."""
    path = drive / "metadata/node" / name
    return ENCRYPTED in path.read_bytes() if path.exists() else None


def mount(path):
    disks.mount_tmpfs(path)
    return path


def setUpModule():
    harness.enter_ethernet()
    disks.enter_mount_namespace()


class OneMachine(DeclaredServerTest):
    def run_admin(self, *words):
        return self.execute([BINARY, *words, "--config", "ssd1/predastore.toml"], {})

    def endpoint(self, number=1):
        return f"http://127.0.0.1:{self.port}"

    def insert(self, names):
        for name in names:
            self.addCleanup(disks.unmount, mount(self.base / name))

    def start(self):
        words = [*SSDS, "--pool=hdd=hdd{1...4}", f"--s3-port={self.port}"]
        self.server = self.spawn([BINARY, "server", *words], ROOT_KEY)
        self.wait_for_probe(1, "ready")

    def test_four_hard_disks_restore_two_ssds(self):
        self.port, ledger = harness.free_s3_port(1), Ledger()
        s3 = s3_client(f"127.0.0.1:{self.port}")
        self.insert(SSDS + HDDS)
        self.start()
        wait_for_pools(self, default=2, hdd=4)
        done = self.run_admin("bucket", "create", "cold", "--pool", "hdd", "--output", "json")
        self.assertIn('"2+1"', done.stdout, done)
        ledger.put(s3, "cold", "k", Pattern(1, 200 * KIB), ServerSideEncryption="AES256")
        secret = confirm_secret(self.run_admin, self.base / "secret")
        drives = [self.base / name for name in HDDS]
        self.wait_for(
            "the keys are encrypted", lambda: all(is_encrypted(each, "keyring") for each in drives)
        )
        self.wait_for("the warning ends", lambda: not self.problems(code="drive_reveals_keys"))
        self.wait_for(
            "the hard disks have a checkpoint",
            lambda: sum(any(each.glob("journal/psj1-e-*")) for each in drives) > 2,
        )
        wait_for_recovery_point(self.expect_status)
        kill(self.server)
        self.insert(SSDS)
        words = [*SSDS, *HDDS, "--yes", "--allow-missing-drives"]
        done = self.execute([BINARY, "recover", *words], secret)
        self.assertEqual(done.returncode, 0, done)
        self.start()
        self.wait_healthy()
        ledger.verify(s3)


class ThreeMachines(unittest.TestCase):
    def test_the_only_hard_disk_of_a_node_yields_the_keyring_only_with_the_secret(self):
        cluster = JoinedCluster()
        self.addCleanup(cluster.close)
        for number in (1, 2, 3):
            for pool in ("default", "hdd"):
                drive = mount(cluster.base / f"{pool}{number}")
                self.addCleanup(disks.unmount, drive)
                cluster.query("drive", "add", drive, f"--pool={pool}", f"--node=n{number}")
        wait_for_pools(cluster, default=6, hdd=3)
        secret = confirm_secret(cluster.run_admin, cluster.base / "secret")
        hdd = cluster.base / "hdd2"
        harness.wait_for("the keyring is encrypted", lambda: is_encrypted(hdd, "keyring"), 120)
        cluster.query("bucket", "create", "cold", "--pool", "hdd")
        cluster.boto3().put_object(Bucket="cold", Key="k", Body=Pattern(1, 200 * KIB).bytes())
        cluster.stop()
        (cluster.dir / "n2/drive.key").unlink()
        self.assertTrue(is_encrypted(hdd, "keyring") and is_encrypted(hdd, "node.key"))
        decrypt = [BINARY, "cert", "decrypt", hdd / "metadata/node/keyring"]
        self.assertIn(b"\nkey default ", subprocess.check_output(decrypt, env=secret))


if __name__ == "__main__":
    harness.main()
