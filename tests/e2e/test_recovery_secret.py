#!/usr/bin/env python3
"""Creating, confirming and replacing the recovery secret."""

import json
import re
import shutil
import zlib

import harness
import test_peers
from declared_server import kill
from harness import Ledger
from joined_cluster import JoinedClusterTest
from keyrings import SecretTerminal, confirm_secret, enter_secret, keys_in, outcome, put_objects
from one_server import OneServerTest
from test_key_bundles import is_encrypted
from test_sealed_secrets import files_with

KEY_CODES = re.compile("recovery_|key|secret")


def key_problems(status):
    return [each["code"] for each in status["problems"] if KEY_CODES.search(each["code"])]


def kit_in(directory):
    return json.loads((directory / "recovery.kit").read_text().partition("\n")[2])


class OneMachine(OneServerTest):
    def setUp(self):
        super().setUp()
        self.ledger, self.secret, self.home = Ledger(), self.base / "secret", self.config.parent
        self.drive = self.home / "data/drives/0/metadata/node"
        self.start()
        put_objects(self.ledger, self.s3, "data")

    def assert_rejected(self, reason, text, *options):
        before = kit_in(self.home)["record"]
        done = enter_secret(self.run_admin, text, *options)
        self.assertEqual(done.returncode, 1, done)
        self.assertIn(reason, done.stderr)
        self.assertEqual(kit_in(self.home)["record"], before)

    def test_one_command_ends_the_warning_and_the_secret_restores_later_keys(self):
        self.wait_for_status(lambda status: key_problems(status) == ["recovery_secret"])
        self.assertIn("predastore secret create", self.status_text())
        self.secret.write_bytes(self.create_on_a_terminal() + b"\r\n")
        self.cli("kms", "rotate", "--wait")
        retire = ("kms", "retire", "default", 1, "--yes")
        self.assertIn("predates the recovery secret", self.run_admin(*retire).stderr)
        self.cli(*retire, "--force")
        self.wait_for(
            "the kit drops the retired key",
            lambda: [each["name"] for each in kit_in(self.drive)["items"]].count("default") == 1,
        )
        # The only volume still has every key in plaintext.
        self.wait_for_status(lambda status: key_problems(status) == ["keyring_on_drive"])
        self.stop()
        self.assertEqual(files_with(self.base, self.secret.read_text().strip()), {"secret"})

        (self.home / "keyring").unlink()
        self.start()
        self.assertEqual(outcome(self.s3.get_object, Bucket="data", Key="object-100")[0], 503)
        self.assertIn("restored 1 key", self.cli("secret", "confirm", self.secret).stdout)
        self.wait_for(
            "the key is used",
            lambda: outcome(self.s3.get_object, Bucket="data", Key="object-100")[0] == 200,
        )
        self.ledger.verify(self.s3)

    def test_a_write_off_warns_until_the_secret_is_entered_or_replaced(self):
        confirm_secret(self.run_admin, self.secret)
        self.restart_without("keyring", "key_missing")
        self.cli("kms", "rotate")
        self.cli("kms", "retire", "default", 1, "--force", "--yes")
        self.wait_for_problem("may be lost", code="recovery_secret")
        _, message = outcome(self.s3.get_object, Bucket="data", Key="object-100")
        self.assertIn("written off", message)
        self.assertNotIn("retry", message)
        self.wait_for_problem("NOT readable in: data", code="key_written_off")
        self.wait_for_status_text("NOT all data readable")
        self.cli("kms", "export", "export")
        self.cli("kms", "import", "export")
        self.assertIn("may be lost", self.problems(code="recovery_secret"))
        self.cli("secret", "confirm", self.secret)
        self.wait_for("the warning ends", lambda: not self.problems(code="recovery_secret"))
        self.wait_for("the key is back", lambda: not self.problems(code="key_written_off"))

        self.restart_without("secrets.seal", "sealing_key_missing")
        self.cli("kms", "reseal", "--discard-lost")
        self.wait_for_problem("may be lost", code="recovery_secret")
        confirm_secret(self.run_admin, self.base / "second", "--replace")
        self.wait_for("the warning ends", lambda: not self.problems(code="recovery_secret"))

    def restart_without(self, name, code):
        self.stop()
        for path in harness.find_files(self.home, name):
            path.unlink()
        self.server = self.spawn(self.server.args, {})
        self.wait_for_status(lambda status: code in str(status), partial=True)

    def create_on_a_terminal(self):
        terminal = SecretTerminal(self, "create", "--config", self.config)
        secret = terminal.expect("Recovery secret: ").split()[0]
        self.assertEqual(terminal.finish(secret), 0)
        return secret.encode()

    def test_a_wrong_secret_changes_nothing_and_a_restore_revives_no_replaced_one(self):
        self.assertIn("directory of the node", self.run_admin("secret", "create", "data/s").stderr)
        confirm_secret(self.run_admin, self.secret)
        first = self.secret.read_text()
        self.assert_rejected("mistyped", first[:30] + first[32:], "--replace")
        foreign = f"psr1-{'0' * 72}{zlib.crc32(b'0' * 72):08x}"
        self.assert_rejected("another cluster", foreign, "--replace")
        self.assert_rejected("not a recovery secret", "password" * 8, "--replace")
        second = self.cli("secret", "create", "--replace").stdout
        self.assert_rejected("add --replace", second)
        self.cli("meta", "backup", "backup")

        (self.base / "ca").mkdir()
        shutil.copy(self.home / "ca.pem", self.base / "ca")
        shutil.move(self.home / "ca.key", self.base / "ca")
        self.assert_rejected("would not restore the CA", second, "--replace")
        done = enter_secret(self.run_admin, second, "--replace", "--ca=ca", "--output=json")
        self.assertTrue(json.loads(done.stdout)["has_ca"])
        self.stop()
        shutil.rmtree(self.home / "data/meta")
        self.cli("meta", "restore", "backup", "--yes")
        self.start()
        self.cli("kms", "key", "create", "later")
        self.assert_rejected("was replaced", first, "--replace")
        self.ledger.verify(self.s3)

    def test_a_modified_drive_does_not_redirect_the_keys(self):
        confirm_secret(self.run_admin, self.secret)
        leaked = kit_in(self.drive)["record"]
        confirm_secret(self.run_admin, self.base / "second", "--replace")
        self.stop()
        record = kit_in(self.drive)["record"]
        for name, forged in (("own", record | {"public_key": "09" * 32}), ("leaked", leaked)):
            body = json.dumps({"record": forged | {"generation": 2**50}})
            header = f"predastore-recovery-kit 1 {zlib.crc32(body.encode()):08x}\n"
            (self.drive / "recovery.kit").write_text(header + body)
            self.start(PREDASTORE_RECOVERY_SECRET_FILE=self.secret)
            self.cli("kms", "key", "create", name)
            self.stop()
            kit = kit_in(self.drive)
            self.assertEqual(kit["record"], record)
            self.assertIn(name, [each["name"] for each in kit["items"]])


class ThreeNodes(JoinedClusterTest):
    def test_a_node_that_misses_the_proof_is_reported_until_its_drive_is_encrypted(self):
        cluster = self.cluster
        copy = cluster.dir / "n3/data/drives/0/metadata/node/secrets.seal"
        harness.wait_for("the drive has the sealing key", lambda: keys_in(copy))
        cluster.kill(3)
        cluster.wait_for_status(state="degraded")
        confirm_secret(cluster.run_admin, cluster.base / "secret")
        cluster.wait_for_problem("drives of n3 do", code="recovery_incomplete")
        self.assertTrue(keys_in(copy))
        cluster.start(3)
        cluster.wait_for_status(lambda status: not key_problems(status), state="healthy")
        self.assertIn("predastore-encrypted", copy.read_text())


class Peers(test_peers.PodTest):
    def test_peers_need_no_proof_and_reveal_no_key_during_an_outage(self):
        self.start(1, 2, 3)
        self.wait_for_probe(1, "health")
        volumes = [self.base / f"volume-{number}" for number in (1, 2, 3)]
        self.wait_for("the keys are encrypted", lambda: all(map(is_encrypted, volumes)))
        self.wait_for_status(lambda status: not key_problems(status), state="healthy")
        kill(self.pods[3])
        self.wait_for_status(state="degraded", partial=True)
        self.write_objects()
        self.start(3)
        self.wait_for_status(state="healthy")
        self.assertTrue(all(map(is_encrypted, volumes)))
        self.assertEqual(harness.find_files(self.base, "bundle.shares"), [])


if __name__ == "__main__":
    harness.main()
