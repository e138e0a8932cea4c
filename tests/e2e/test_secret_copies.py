#!/usr/bin/env python3
"""Confirming the recovery secret removes no protection unless the operator has proved or accepted
that. Scripts keep their exit code."""

import json
import os
import re
import shutil
import signal
import subprocess
import unittest
from unittest import mock

import golden
import harness
import manual
import test_golden_machine
from declared_server import ROOT_KEY, environment
from disks import Disk
from harness import BINARY, Ledger
from keyrings import SecretTerminal, confirm_secret, enter_secret, keys_in, put_objects
from lost_metadata import wait_for_recovery_point
from manual_machines import DirectoryMachines, Machines, Shell
from observe import only_a_drive_may_fail
from one_server import OneServerTest
from test_golden_cluster import StoredCluster
from test_key_bundles import is_encrypted
from test_recovery_secret import key_problems, kit_in

DISKS = ["/mnt/hdd1", "/mnt/hdd2", "/mnt/hdd3"]
VARIABLE = "PREDASTORE_RECOVERY_SECRET_FILE"
LOCAL = "is on a disk of this node"


class PageTest(unittest.TestCase):
    """Follows secrets.md, and destroys each disk in turn. Without the page, the access keys and
    the encrypted objects survive the loss of any one of them."""

    def create_machine(self, machines):
        self.machines, self.shell = machines, Shell(machines, 1)
        for disk in DISKS:
            self.shell.mount_disk(disk[1:])

    def follow_page(self):
        """Returns the output of the page's commands, whose exit code must be zero."""
        self.ledger, s3 = Ledger(), self.machines.boto3(1)
        s3.create_bucket(Bucket="photos")
        put_objects(self.ledger, s3, "photos")
        steps = manual.steps("guides/secrets.md", "The recovery secret")
        steps.append(manual.steps("guides/secrets.md", "Replace all stored secrets")[0])
        output = "".join(self.shell.run(step.commands) for step in steps)
        self.machines.wait_for_status(state="healthy", drive_failures_left=1)
        wait_for_recovery_point(self.machines.expect_status)
        return output

    def destroy_in_turn(self, disks, repair):
        """Each loss starts from the same state. `repair` gets the directories of the lost disk."""
        shell = self.shell
        self.machines.stop(1)
        directories = " ".join(each for disk in disks for each in disk)
        shell.run(f"tar -cSf state.tar {directories}")
        for disk in disks:
            with self.subTest(disk=disk):
                shell.run(f"find {directories} -mindepth 1 -delete; tar -xf state.tar -C /")
                shell.run(f"find {' '.join(disk)} -mindepth 1 -delete")
                repair(disk)
                self.machines.spawn(1)
                try:
                    shell.run("predastore health --wait 120")
                    self.ledger.verify(self.machines.boto3(1))
                finally:
                    self.machines.kill(1)


class PackagedServer(PageTest):
    SYSTEM_DISK = ["/etc/predastore", "/var/lib/predastore"]

    def setUp(self):
        self.create_machine(Machines(type(self)))

    def install(self):
        _, init, _ = manual.steps("guides/home_server.md", "Install the server")
        output = self.shell.run(init.commands.replace("cluster init", "cluster init --no-start"))
        self.machines.env = dict(re.findall(r"(AWS_\w+)=(\S+)", output))
        self.shell.serve()

    def reinstall(self, disk, options):
        if "/etc/predastore" in disk:
            self.shell.run(f"predastore node adopt /mnt/hdd[123] --allow-missing-drives {options}")
            self.shell.install_certificate()
            self.shell.run("predastore recover")

    def test_the_secret_is_on_the_system_disk(self):
        self.shell.run("mkdir /mnt/safe")
        self.install()
        self.assertIn(LOCAL, self.follow_page())
        self.machines.wait_for_problem("/mnt/safe/secret, on a node's own", code="recovery_secret")
        disks = [[*self.SYSTEM_DISK, "/mnt/safe"], *([disk] for disk in DISKS)]
        self.destroy_in_turn(disks, lambda disk: self.reinstall(disk, ""))

    def test_the_secret_is_on_another_disk(self):
        self.shell.mount_disk("mnt/safe")
        self.install()
        in_memory = "mount -t tmpfs none /run; predastore secret create /run/secret"
        self.assertIn(LOCAL, self.shell.run(in_memory))
        output = self.follow_page()
        self.assertIn("the recovery secret is confirmed", output)
        self.assertIn("The recovery secret restores it", output)
        self.machines.wait_for_status(lambda status: not key_problems(status))
        self.assertFalse(keys_in(self.machines.path(1, "mnt/hdd1/metadata/node/keyring")))
        disks = [self.SYSTEM_DISK, ["/mnt/safe"], *([disk] for disk in DISKS)]
        options = "--secret-file /mnt/safe/secret"
        self.destroy_in_turn(disks, lambda disk: self.reinstall(disk, options))


class DirectoryServer(PageTest):
    def test_the_secret_is_on_the_disk_of_the_configuration(self):
        self.create_machine(DirectoryMachines(type(self)))
        self.machines.directories = DISKS
        self.shell.install_certificate()
        self.machines.spawn(1)
        self.shell.wait_ready()
        self.shell.run("mkdir /mnt/hdd1/safe; ln -s hdd1/safe /mnt/safe")
        self.assertIn(LOCAL, self.follow_page())
        self.destroy_in_turn([[disk] for disk in DISKS], lambda _: None)


class OneDisk(OneServerTest):
    def setUp(self):
        super().setUp()
        self.ledger, self.secret, self.home = Ledger(), self.base / "secret", self.config.parent
        self.copy = self.home / "data/drives/0/metadata/node/secrets.seal"
        self.start()
        put_objects(self.ledger, self.s3, "data")
        self.wait_for("the drive has the key", lambda: keys_in(self.copy))

    def wait_for_codes(self, *codes):
        self.wait_for_status(lambda status: key_problems(status) == list(codes))

    def confirm_on_a_terminal(self, reply):
        terminal = SecretTerminal(self, "confirm", self.secret, "--config", self.config)
        self.assertIn("from where you saved it", terminal.expect("Recovery secret: "))
        return terminal.finish(reply)

    def test_the_drive_keeps_its_keys_until_a_terminal_gets_the_saved_copy(self):
        self.assertIn(LOCAL, self.cli("secret", "create", self.secret).stderr)
        done = self.cli("secret", "confirm", self.secret, "--output=json")
        self.assertIn("the drives keep their copy", done.stderr)
        self.assertFalse(json.loads(done.stdout)["saved"])
        self.assertIn("restores its keys", self.cli("meta", "backup", "backup").stdout)
        self.assertNotIn("restores it", self.cli("kms", "reseal").stdout)
        with self.secret.open() as redirected:
            done = subprocess.run([BINARY, "secret", "confirm", "--config", self.config], text=True,
                                  stdin=redirected, capture_output=True, env=environment({}),
                                  check=True)
        self.assertIn(LOCAL, done.stderr)
        # Neither the variable nor a command that adds a CA to the kit proves anything.
        self.start(**{VARIABLE: self.secret})
        cluster = self.expect_status()["cluster_id"]
        self.execute([BINARY, "cert", "init", "--ca=new", "--cluster-id", cluster], {})
        for step in ("trust", "switch", "finish"):
            self.cli("cert", "rotate", step, "--ca=new")
        self.start()
        self.assertEqual(self.confirm_on_a_terminal(""), 0)
        other = self.cli("secret", "create", "--replace").stdout.strip()
        self.assertEqual(self.confirm_on_a_terminal(other), 1)
        self.wait_for_problem(f"{self.secret}, on a node's own disk", code="recovery_secret")
        self.assertEqual(self.report("kms status")["recovery_secret"], "local")
        self.assertTrue(keys_in(self.copy))

        self.assertEqual(self.confirm_on_a_terminal(self.secret.read_text().strip()), 0)
        self.wait_for_codes("keyring_on_drive")
        self.assertFalse(keys_in(self.copy))

    def test_a_local_file_replaces_no_saved_secret(self):
        confirm_secret(self.run_admin, self.secret)
        before = kit_in(self.home)["record"]
        self.cli("secret", "create", "new", "--replace")
        self.assertIn("NOT replaced", self.cli("secret", "confirm", "new", "--replace").stderr)
        self.wait_for_problem("NOT replaced", code="recovery_secret")
        self.assertEqual(kit_in(self.home)["record"], before)

        self.stop()
        shutil.copytree(self.home, self.base / "snapshot")
        self.start()
        new = (self.base / "new").read_text()
        self.assertIn("has one disk", enter_secret(self.run_admin, new, "--replace").stdout)
        self.wait_for_codes("keyring_on_drive")
        self.stop()
        shutil.rmtree(self.home)
        shutil.move(self.base / "snapshot", self.home)
        self.start()
        self.assertIn("a snapshot has brought it back", enter_secret(self.run_admin, new).stderr)

    def test_a_variable_encrypts_all_key_files_until_the_operator_decrypts_them(self):
        confirm_secret(self.run_admin, self.secret)
        first = {"PREDASTORE_RECOVERY_SECRET": self.secret.read_text()}
        with (self.home / "drive.key").open("rb") as old_blocks:
            self.start(**first)
            self.wait_for("all keys are encrypted", lambda: is_encrypted(self.home))
            self.assertEqual(old_blocks.read().strip(b"\0"), b"")
        self.wait_for_codes()
        self.stop()
        self.assertIn("PREDASTORE_RECOVERY_SECRET", self.execute(self.server.args, ROOT_KEY).stderr)

        self.start(**first)
        confirm_secret(self.run_admin, self.base / "second", "--replace")
        second = {"PREDASTORE_RECOVERY_SECRET": (self.base / "second").read_text()}
        self.start(**first)
        self.wait_for_problem("runs with a replaced", code="recovery_incomplete")
        self.start(**second)
        self.wait_for("only the new secret opens the drive", lambda: self.secret_count() == 1)
        self.wait_for_codes()

        done = enter_secret(self.run_admin, (self.base / "second").read_text(), "--decrypt-keys")
        self.assertEqual(done.returncode, 0, done)
        self.wait_for_codes("keyring_on_drive")
        self.start()
        self.ledger.verify(self.s3)

    def test_the_file_of_the_variable_causes_a_warning_while_it_is_on_a_disk_of_the_node(self):
        self.cli("secret", "create", self.secret)
        self.start(**{VARIABLE: self.secret})
        done = enter_secret(self.run_admin, self.secret.read_text())
        self.assertEqual(done.returncode, 0, done)
        self.assertRegex(done.stderr, f"{VARIABLE} of node .* is {self.secret}, .*move the file")
        self.wait_for_codes("secret_on_node")

        elsewhere = os.memfd_create("secret")
        self.addCleanup(os.close, elsewhere)
        os.write(elsewhere, self.secret.read_bytes())
        self.start(**{VARIABLE: f"/proc/{os.getpid()}/fd/{elsewhere}"})
        self.wait_for_codes()

    def test_ctrl_c_ends_the_prompt_and_restores_the_terminal(self):
        for verb in ("create", "confirm"):
            terminal = SecretTerminal(self, verb, "--config", self.config)
            terminal.expect("Recovery secret: ")
            self.assertFalse(terminal.has_echo())
            self.assertEqual(terminal.finish("\x03"), -signal.SIGINT)  # 130 in a shell
            self.assertTrue(terminal.has_echo())

    def test_a_file_in_utf_16_is_named_as_such(self):
        self.secret.write_text(self.cli("secret", "create").stdout, encoding="utf-16")
        self.assertIn("save it as UTF-8", self.run_admin("secret", "confirm", self.secret).stderr)

    def test_a_vanished_file_is_no_known_copy(self):
        self.cli("secret", "create", self.secret)
        self.cli("secret", "confirm", self.secret)
        self.secret.unlink()
        self.start()
        problem = self.wait_for_problem(str(self.secret), code="recovery_secret")
        self.assertIn("may be lost", problem)
        self.assertNotIn("only known copy", problem)

    def secret_count(self):
        text = self.copy.with_name("drive.key").read_text()
        return len(json.loads(text.partition("\n")[2])["public_keys"])

    def test_a_new_key_leaves_no_previous_key_file_in_free_blocks(self):
        paths = [self.copy, self.home / "secrets.seal", self.home / "keyring"]
        previous = [self.enterContext(path.open("rb", buffering=0)) for path in paths]
        self.cli("kms", "rotate", "--wait")
        self.wait_for("the blocks are overwritten", lambda: not any(
            os.pread(file.fileno(), 65536, 0).strip(b"\0") for file in previous))
        self.start()
        self.ledger.verify(self.s3)


class UpgradedMachine(test_golden_machine.EncryptedKeysTest):
    """0.6.0 stored no readable key on any disk."""
    is_held = True

    def setUp(self):
        self.unpack("machine_c78174e5.tar.xz", drives=6)
        self.start()
        self.secret = self.machine.root / "secret"
        self.machine.run("secret", "create", self.secret, "--config", self.machine.config)
        done = enter_secret(self.machine.run_admin, self.secret.read_text())
        self.assertEqual(done.returncode, 0, done)
        self.assertIn("keep their key shares", done.stderr)
        self.machine.wait_for_problem("would decrypt the key files", code="recovery_incomplete")

    def restart_without_the_first_disk(self):
        machine = self.machine
        machine.kill()
        self.assertEqual(golden.plaintext_key_files(machine), [])
        machine.exchange(machine.points[0], Disk(machine.root)).discard()
        machine.start()
        machine.wait_for_status(only_a_drive_may_fail, state="healthy")
        self.check_secrets_and_objects()
        self.assertEqual(golden.plaintext_key_files(machine), [])

    def wait_without_shares(self):
        harness.wait_for("the shares are deleted",
                         lambda: not harness.find_files(self.machine.root, "bundle.shares"), 120)

    def test_the_keys_stay_encrypted_until_a_terminal_consents(self):
        self.restart_without_the_first_disk()
        for reply in "ny":
            self.assertEqual(golden.plaintext_key_files(self.machine), [])
            terminal = SecretTerminal(self, "confirm", self.secret, "--config", self.machine.config)
            self.assertIn("all keys in plaintext", terminal.expect("[y/N]"))
            self.assertEqual(terminal.finish(reply), 0)
        self.wait_without_shares()
        self.machine.wait_for_problem("stolen drive", code="keyring_on_drive")

    def test_a_variable_keeps_the_keys_encrypted_without_shares(self):
        self.enterContext(mock.patch.dict(os.environ, {VARIABLE: str(self.secret)}))
        self.machine.kill()
        self.machine.start()
        self.wait_without_shares()
        self.machine.wait_for_status(lambda status: not key_problems(status))
        self.restart_without_the_first_disk()
        drive_key = (self.machine.points[0] / "drive.key").read_text()
        self.assertEqual(json.loads(drive_key.partition("\n")[2])["plain"], "")


class PreviousLevel(unittest.TestCase):
    def test_a_local_secret_waits_until_no_older_node_can_encrypt_its_drives(self):
        harness.enter_ethernet()
        cluster = StoredCluster("cluster_3e47e8f2.tar.xz", len(golden.THREE_ZONES))
        self.addCleanup(cluster.close)
        cluster.start_all()
        words = (cluster.base / "secret", "--dir", cluster.dir)
        cluster.run("secret", "create", *words)
        self.assertIn("NOT in effect", cluster.run("secret", "confirm", *words).stderr)
        self.assertEqual(cluster.report("kms status")["recovery_secret"], "none")
        golden.upgrade_now(cluster)
        self.assertIn("backups contain the keys", cluster.run("secret", "confirm", *words).stderr)


if __name__ == "__main__":
    harness.main()
