#!/usr/bin/env python3
"""No drive, backup or debug bundle contains a secret, and access survives the loss of key files."""

import base64
import ctypes
import re
import shutil

import golden
import harness
import test_golden_machine
import test_peers
from declared_server import SECRET_KEY, kill
from iam_clients import outcome
from keyrings import confirm_secret
from lost_metadata import wait_for_recovery_point
from one_server import OneServerTest
from test_keyring_cluster import read_sparse

ZSTD = ctypes.CDLL("libzstd.so.1")
ZSTD.ZSTD_findFrameCompressedSize.argtypes = [ctypes.c_char_p, ctypes.c_size_t]
ZSTD.ZSTD_decompress.argtypes = [ctypes.c_char_p, ctypes.c_size_t] * 2
ZSTD.ZSTD_findFrameCompressedSize.restype = ZSTD.ZSTD_decompress.restype = ctypes.c_ssize_t
PASSWORD = "Zq7vLx2Kp9Wm4Rt8Yb3N"


def expanded(path):
    """The file, followed by the contents of every zstd frame in it."""
    data, block = read_sparse(path), ctypes.create_string_buffer(8 * harness.MIB)
    parts = [data]
    for frame in re.finditer(re.escape(b"\x28\xb5\x2f\xfd"), data):
        rest = data[frame.start() :]
        if (stored := ZSTD.ZSTD_findFrameCompressedSize(rest, len(rest))) > 0:
            parts.append(block[: max(ZSTD.ZSTD_decompress(block, len(block), rest, stored), 0)])
    return b"".join(parts)


def files_with(directory, *texts):
    forms = [form for text in texts for form in (text.encode(), base64.b64encode(text.encode()))]
    pattern = re.compile(b"|".join(map(re.escape, forms)))
    files = [path for path in harness.find_files(directory) if path.is_file()]
    return {path.name for path in files if pattern.search(expanded(path))}


def last_backup_ms(report):
    return report["last"].get("made_ms", 0)


class OneMachine(OneServerTest):
    def start_with_object(self, *drives):
        self.start(*drives)
        self.s3.put_object(Bucket="data", Key="object", Body=b"x" * 200_000)
        self.key = self.cli_key("key", "create")

    def read(self):
        return outcome(self.client("s3", self.key).get_object, Bucket="data", Key="object")

    def restart_without_sealing_keys(self):
        self.stop()
        for path in harness.find_files(self.base, "secrets.seal"):
            path.unlink()
        self.server = self.spawn(self.server.args, {})
        # The checks that read secrets have no result.
        self.wait_for_status(lambda status: "sealing_key_missing" in str(status), partial=True)

    def test_no_drive_backup_or_debug_bundle_has_a_secret(self):
        self.start_with_object("b", "c")
        secret = self.key["SecretAccessKey"]
        (self.base / "password").write_text(PASSWORD)
        (self.base / "key.toml").write_text(
            f'access_key_id = "{self.key["AccessKeyId"]}"\nsecret_access_key = "{secret}"\n'
        )
        target = ("target", "add", "hook", self.endpoint() + "/hook", "--password-file", "password")
        self.cli(*target, "--user", "first")
        self.cli(*target, "--user", "second", "--replace")
        schedule = ("meta", "schedule", "--endpoint", self.endpoint(), "--bucket", "data")
        self.cli(*schedule, "--key-file", "key.toml")
        self.wait_for("a backup", lambda: self.s3.list_objects_v2(Bucket="data")["KeyCount"] > 1)
        made_ms = self.wait_for_report("meta schedule", last_backup_ms)["last"]["made_ms"]
        recovery = self.base / "recovery-secret"
        confirm_secret(self.run_admin, recovery)
        self.wait_for_report("meta schedule", lambda report: last_backup_ms(report) > made_ms)
        wait_for_recovery_point(self.expect_status)
        self.assertIn("are sealed", self.cli("meta", "backup", "backup").stdout)
        self.cli("debug", "bundle", "--out", "bundle.tar", "--log-file", "server.log")
        self.stop()
        self.assertIn("backup", files_with(self.base, self.key["AccessKeyId"]))
        found = files_with(self.base, SECRET_KEY, secret, PASSWORD, recovery.read_text().strip())
        self.assertEqual(found, {"password", "key.toml", recovery.name})

    def test_an_export_restores_the_keys_of_a_backup_from_before_a_rotation(self):
        self.start_with_object()
        self.wait_for_report("kms key ls", lambda report: report["keys"])
        self.assertIn("recovery secret", self.cli("meta", "backup", "backup").stdout)
        self.cli("kms", "rotate")
        self.cli("kms", "export", "export")
        self.assertEqual((self.base / "export").read_text().count("predastore/sealing"), 2)
        self.stop()
        shutil.rmtree(self.base / "data/data/meta")
        self.assertIn("sealing key", self.cli("meta", "restore", "backup", "--yes").stdout)
        self.restart_without_sealing_keys()
        partial = self.cli("kms", "export", "partial", check=False)
        self.assertEqual(partial.returncode, 1, partial)
        self.assertIn("incomplete: no reachable node has the sealing key", partial.stderr)
        self.cli("kms", "import", "export")
        self.cli("kms", "export", "complete")
        self.wait_for_probe(1, "health")
        self.wait_for("the key works", lambda: self.read() == "ok")

    def test_objects_outlive_a_lost_sealing_key(self):
        self.start_with_object()
        self.restart_without_sealing_keys()
        self.assertEqual(self.read(), "503 ServiceUnavailable")
        self.assertEqual(self.cli("health", check=False).returncode, 1)
        self.assertIn("sealing key", str(self.report("kms status")["warnings"]))
        self.assertIn("cannot decrypt", self.cli("kms", "reseal", check=False).stderr)
        damaged = self.base / "data/secrets.seal"
        damaged.write_text("may still hold the key")
        self.assertIn("is damaged", self.cli("kms", "reseal", "--discard-lost", check=False).stderr)
        damaged.unlink()
        self.assertIn(self.key["AccessKeyId"], self.cli("kms", "reseal", "--discard-lost").stdout)
        self.start()
        self.s3.head_object(Bucket="data", Key="object")  # the environment's root key is back
        self.assertEqual(self.read(), "403 SignatureDoesNotMatch")
        self.key = self.cli_key("key", "rotate", self.key["AccessKeyId"])
        self.assertEqual(self.read(), "ok")
        self.wait_healthy()


class Peers(test_peers.PodTest):
    def test_no_volume_has_a_secret(self):
        self.start(1, 2, 3)
        self.wait_for_probe(1, "health")
        key = self.query("key", "create")
        wait_for_recovery_point(self.expect_status)
        for pod in self.pods.values():
            kill(pod)
        self.assertTrue(files_with(self.base / "volume-2", key["access_key_id"]))
        self.assertEqual(files_with(self.base, SECRET_KEY, key["secret_access_key"]), set())
        self.start(2, 3)  # they become ready only with the founder's sealing key
        self.wait_for_probe(2, "ready")


class ReleasedBackup(test_golden_machine.MachineTest):
    def test_a_backup_of_130ee9f_is_restored_and_sealed_after_the_upgrade(self):
        def run(*words):
            return machine.run(*words, "--config", machine.config).stdout

        self.unpack("machine_130ee9f.tar.xz")
        machine, backup = self.machine, self.machine.root / "backup"
        for copy in [machine.points[0] / "data/meta", *machine.root.glob("mnt/*/metadata/copy")]:
            shutil.rmtree(copy)
        run("meta", "restore", backup, "--yes")
        self.ledger = golden.ledger_of(self.manifest["backup"])
        self.start_and_verify("after the restore")
        secret = machine.env["AWS_SECRET_ACCESS_KEY"].encode()
        self.assertIn(secret, expanded(backup))
        machine.wait_for_problem("plaintext", code="secrets_predate_sealing")
        harness.wait_for("all is sealed", lambda: "are sealed" in run("meta", "backup", backup), 60)
        self.assertNotIn(secret, expanded(backup))
        machine.kill()
        self.start_and_verify("after sealing")


if __name__ == "__main__":
    harness.main()
