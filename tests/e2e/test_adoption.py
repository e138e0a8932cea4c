#!/usr/bin/env python3
"""Reinstalled machines get their objects and their operator back from the data drives."""

import re
import shutil
import subprocess
import unittest

import harness
import manual
from harness import KIB, Ledger, Pattern, wait_for
from keyrings import confirm_secret
from package_machines import SERVICE_USER, PackageMachines


class AdoptionTest(unittest.TestCase):
    def install(self, count, drives=""):
        machines = self.machines = PackageMachines()
        self.addCleanup(machines.close)
        machines.install(count, drives)
        if count == 3:
            machines.wait_for_status(state="healthy", failures_left=1)
        machines.wait_for_jobs()
        self.ledger = Ledger()
        s3 = machines.boto3(1)
        s3.create_bucket(Bucket="data")
        self.ledger.put(s3, "data", "plain", Pattern(1, 200 * KIB))
        self.ledger.put(s3, "data", "secret", Pattern(2, 200 * KIB), ServerSideEncryption="AES256")
        machines.run(1, "kms", "export", "keyring")
        return machines

    def verify(self, number):
        self.machines.wait_healthy()
        self.ledger.verify(self.machines.boto3(number))
        self.machines.report("key ls")  # requires an operator

    def rejection(self, number, *words):
        before = harness.sha256_of_tree(self.machines.path(number, "etc"))
        done = self.machines.run(number, *words, check=False)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertEqual(harness.sha256_of_tree(self.machines.path(number, "etc")), before)
        return done.stderr


class Adoption(AdoptionTest):
    def certify(self, number, advice):
        """Runs the `cert issue` that an adoption has printed, and adopts with its files."""
        machines, name = self.machines, f"n{number}"
        machines.run(1, *re.search(rf"cert issue [^`\n]* --out {name}", advice)[0].split())
        for file in (f"{name}.pem", f"{name}.key"):
            machines.path(1, file).replace(machines.path(number, file))
        shutil.copy(machines.path(1, "etc/ca.pem"), machines.path(number))
        machines.run(number, "node", "adopt", "--certificate", f"{name}.pem")

    def test_one_disk_is_enough_also_with_another_user_id(self):
        machines = self.install(1)
        saved = machines.path(1, "lib/drives/0/metadata/node")
        wait_for("the members are saved", (saved / "predastore.toml.members").exists)
        self.assertEqual([path.name for path in saved.glob("*key*")], ["keyring"])
        self.assertIn("Stop that server", self.rejection(1, "node", "adopt", "--new-ca"))
        machines.stop(1)
        machines.erase(1, "etc", user=SERVICE_USER + 1)
        error = self.rejection(1, "cluster", "init", "--host", "127.0.0.1", "--no-start")
        self.assertIn("predastore node adopt", error)
        self.assertIn("2 needed, 0 missing", machines.run(1, "recover").stdout)
        machines.run(1, "node", "adopt")
        self.assertEqual(machines.path(1, "etc/ca.key").stat().st_uid, 0)
        machines.start(1)
        self.verify(1)

    def test_an_export_supplies_the_sealing_key(self):
        machines = self.install(1)
        machines.stop(1)
        machines.erase(1, "etc")
        machines.path(1, "lib/drives/0/metadata/node/secrets.seal").unlink()
        machines.path(1, "lib/drives/0/metadata/node/keyring").unlink()
        preview = machines.run(1, "recover").stdout
        self.assertRegex(preview, "missing key +master key default:1 .*the bucket data")
        self.assertRegex(preview, "missing key +sealing key")
        self.assertNotRegex(preview, "would be lost +nothing")
        machines.run(1, "node", "adopt", "--keyring", "keyring")
        self.assertNotIn("sealing", machines.path(1, "etc/keyring").read_text())
        machines.start(1)
        self.verify(1)

    def test_a_rolled_back_system_disk_regains_its_drives_and_master_keys(self):
        machines = self.install(1, drives="ab")
        machines.stop(1)
        subprocess.run(["tar", "cSf", "snapshot", "etc", "lib"], cwd=machines.path(1), check=True)
        machines.start(1)
        machines.erase(1, "mnt/c")
        machines.run(1, "drive", "add", "/mnt/c")
        machines.run(1, "kms", "key", "create", "newer")
        self.ledger.put(machines.boto3(1), "data", "newer", Pattern(3, 200 * KIB),
                        ServerSideEncryption="aws:kms", SSEKMSKeyId="newer")
        saved = machines.path(1, "mnt/a/metadata/node/predastore.toml")
        wait_for("the drive is saved", lambda: "/mnt/c" in saved.read_text())
        machines.wait_healthy()
        machines.stop(1)
        machines.erase(1, "etc", "lib")
        subprocess.run(["tar", "xf", "snapshot"], cwd=machines.path(1), check=True)

        machines.spawn(1)
        config = machines.path(1, "etc/predastore.toml")
        wait_for("the server configures the drive, or rejects its metadata",
                 lambda: "/mnt/c" in config.read_text() or machines.servers[1].poll())
        machines.stop(1)
        machines.run(1, "recover", "--yes")
        machines.start(1)
        self.ledger.verify(machines.boto3(1))
        self.assertIn("/mnt/c", saved.read_text())

    def test_a_node_needs_a_certificate_and_all_nodes_can_change_their_ca(self):
        machines = self.install(3, drives="ab")
        wait_for("no drive has a node key",
                 lambda: not list(machines.base.glob("m?/mnt/?/metadata/node/node.key")))
        machines.stop(2)
        machines.erase(2, "etc")
        self.certify(2, self.rejection(2, "node", "adopt", "/mnt/a", "/mnt/b"))
        machines.start(2)
        self.verify(2)

        # n2 keeps its configuration. For n3, only the replica names the nodes.
        machines.stop(1, 2, 3)
        machines.erase(1, "etc")
        machines.erase(3, "etc", "mnt/a/metadata/node", "mnt/b/metadata/node")
        before = harness.sha256_of_tree(machines.path(3, "lib/meta/state"))
        self.assertIn("node n3", self.rejection(3, "node", "adopt"))
        self.assertEqual(harness.sha256_of_tree(machines.path(3, "lib/meta/state")), before)
        advice = machines.run(1, "node", "adopt", "--new-ca").stdout
        self.certify(2, advice)
        self.certify(3, advice)
        machines.start(1, 2, 3)
        self.verify(3)
        machines.run(1, "node", "token", "n4", "--host", "127.0.0.4")


class SecretTest(AdoptionTest):
    def confirm_and_rotate(self):
        """The secret predates the CA, the master key and the sealing key."""
        machines = self.machines
        confirm_secret(machines.run_admin, machines.path(1, "secret"))
        harness.wait_for("all drives use the secret",
                         lambda: not machines.problems(code="recovery_incomplete"))
        secret = machines.path(1, "secret").read_text().strip()
        cluster = machines.wait_healthy()["cluster_id"]
        machines.run(1, "cert", "init", "--ca", "new", "--cluster-id", cluster)
        for number in machines.servers:
            machines.path(number, "secret").write_bytes(f"{secret}\r\n".encode())
            if number > 1:
                shutil.copytree(machines.path(1, "new"), machines.path(number, "new"))
        for step in ("trust", "switch", "finish"):
            for number in machines.servers:
                machines.run(number, "cert", "rotate", step, "--ca", "new")
        machines.run(1, "cluster", "set", "--encryption", "on")
        machines.run(1, "kms", "rotate", "default", "--wait")
        self.inline = Ledger()
        self.inline.put(machines.boto3(1), "data", "inline", Pattern(4, 100),
                        ServerSideEncryption="AES256")
        machines.run(1, "meta", "backup", "backup")

    def follow(self, number, title):
        """Runs the first command of a procedure."""
        line = manual.blocks("guides/metadata.md", title)[0]
        for example, value in (("/mnt/safe/recovery-secret", "secret"), ("\\\n", ""),
                               ("/mnt/backup/metadata", "backup"), ("10.0.0.1", "127.0.0.1")):
            line = line.replace(example, value)
        return self.machines.run(number, *line.split()[1:]).stdout

    def check_ca(self, number=1, directory="etc"):
        self.assertEqual(self.machines.path(number, f"{directory}/ca.key").read_text(),
                         self.machines.path(1, "new/ca.key").read_text())

    def restore_the_backup_alone(self):
        machines = self.machines
        machines.kill(*machines.servers)
        machines.erase(1, "etc", "lib", "mnt")
        self.assertNotIn("MISSING", self.follow(1, "Restore a backup on a new machine"))
        machines.start(1)
        self.check_ca()
        self.inline.verify(machines.boto3(1))
        machines.report("key ls")


class OneMachineWithSecret(SecretTest):
    def test_the_drive_or_a_backup_restores_everything(self):
        machines = self.install(1)
        self.confirm_and_rotate()
        machines.stop(1)
        machines.erase(1, "etc")
        preview = machines.run(1, "recover", check=False).stdout
        self.assertRegex(preview, "missing key +master key default:2 .*the bucket data")
        self.assertIn("--secret-file", self.rejection(1, "recover", "--yes"))
        machines.path(1, "typo").write_text(machines.path(1, "secret").read_text().strip()[:-1])
        self.assertIn("mistyped", self.rejection(1, "recover", "--secret-file", "typo", "--yes"))
        done = machines.run(1, "recover", "--secret-file", "secret", "--yes")
        self.assertIn(" 0 missing", done.stdout)
        machines.start(1)
        self.check_ca()
        self.verify(1)
        self.restore_the_backup_alone()
        self.inline.put(machines.boto3(1), "data", "later", Pattern(5, 200 * KIB))


if __name__ == "__main__":
    harness.main()
