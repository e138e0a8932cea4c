#!/usr/bin/env python3
"""A cluster of an earlier release keeps its key shares until it has a recovery secret."""

import shutil

import golden
import harness
import test_golden_machine
from disks import Disk
from keyrings import confirm_secret, keys_in


class UpgradedMachine(test_golden_machine.MachineTest):
    def setUp(self):
        self.unpack("machine_130ee9f.tar.xz")
        machine = self.machine
        self.saved = [point / "metadata/node" for point in machine.points]
        shutil.move(machine.points[0] / "root_key.toml", machine.root)
        self.start_and_verify("after the upgrade")
        machine.wait_for_problem("plaintext", code="secrets_predate_sealing")
        self.wait_encrypted()

    def wait_encrypted(self):
        harness.wait_for("encryption", lambda: not golden.plaintext_key_files(self.machine), 120)

    def replace_disk(self, number):
        self.machine.kill()
        disk = Disk(self.machine.root)
        self.machine.exchange(self.machine.points[number], disk).discard()

    def decrypt(self):
        return self.machine.run("cert", "decrypt", self.saved[1] / "ca.key", check=False).stdout

    def test_two_drives_restore_the_keys_until_the_secret_replaces_the_shares(self):
        machine = self.machine
        self.replace_disk(0)
        self.start_and_verify("after the loss of the first disk")
        machine.wait_for_problem("no recovery secret", code="recovery_secret")
        confirm_secret(machine.run_admin, machine.root / "secret", "--decrypt-keys")
        harness.wait_for(
            "no share is left", lambda: not harness.find_files(machine.root, "bundle.shares"), 120
        )
        machine.kill()
        self.start_and_verify("without shares")
        self.assertIn("PRIVATE KEY", self.decrypt())
        self.replace_disk(0)
        self.assertEqual(self.decrypt(), "")

    def test_a_new_drive_and_a_full_one_decrypt_the_keys(self):
        self.replace_disk(1)
        # A write of new shares fails, as on a full file system.
        (self.saved[2] / "bundle.shares.predastore.new").mkdir()
        self.machine.start()
        harness.wait_for("the keys are saved", (self.saved[1] / "ca.key").exists, 120)
        self.wait_encrypted()
        self.replace_disk(0)
        self.assertIn("PRIVATE KEY", self.decrypt())

    def test_the_access_keys_survive_successive_failures(self):
        self.machine.kill()
        self.machine.detach(self.machine.points[1])
        self.machine.start()
        harness.wait_for("one drive suffices", lambda: keys_in(self.saved[2] / "secrets.seal"), 120)


if __name__ == "__main__":
    harness.main()
