#!/usr/bin/env python3
"""Master keys survive the loss of drives and nodes, and a missing key is never replaced."""
import base64
import contextlib
import json
import os
import pathlib
import shutil
import stat
import subprocess
from typing import Any

import botocore.exceptions

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from joined_cluster import JoinedCluster, JoinedClusterTest

SSE_S3 = {"ServerSideEncryption": "AES256"}
FOREIGN_KEYRING = f"predastore-keyring 1\ncluster {'ab' * 16}\nkey default {'A' * 43}=\n"


def keys_in(keyring: pathlib.Path) -> set[str]:
    """The keys in Base64; none if the file does not exist."""
    try:
        lines = keyring.read_text().splitlines()
    except FileNotFoundError:
        return set()
    return {line.split()[2] for line in lines if line.startswith("key ")}


def random_key() -> str:
    return base64.b64encode(os.urandom(32)).decode()


def outcome(call: Any, **arguments: Any) -> tuple[int, str]:
    """The HTTP status and the error message; the status is 0 without a response."""
    try:
        call(**arguments)
    except botocore.exceptions.ClientError as error:
        response = error.response
        return response["ResponseMetadata"]["HTTPStatusCode"], response["Error"]["Message"]
    except botocore.exceptions.BotoCoreError as error:
        return 0, str(error)
    return 200, ""


def read_sparse(path: pathlib.Path) -> bytes:
    """Skips preallocated space. A file that the server has just deleted is empty."""
    data = bytearray()
    with contextlib.suppress(OSError), path.open("rb", buffering=0) as file:
        while True:  # SEEK_DATA fails after the last extent.
            start = file.seek(file.tell(), os.SEEK_DATA)
            size = file.seek(start, os.SEEK_HOLE) - start
            data += os.pread(file.fileno(), size, start)
    return bytes(data)


def put_objects(ledger: Ledger, s3: Any, bucket: str) -> None:
    for size in (100, 200 * KIB):
        ledger.put(s3, bucket, f"object-{size}", Pattern(size, size), **SSE_S3)


class OneMachine(DeclaredServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.port = harness.free_s3_port(1)
        self.s3 = s3_client(f"127.0.0.1:{self.port}")
        self.ledger = Ledger()
        self.server: subprocess.Popen[bytes] | None = None

    def start(self, *words: str) -> None:
        self.stop()
        self.server = self.spawn([BINARY, "server", *words, "--s3-port", str(self.port)],
                                 ROOT_KEY | {"PREDASTORE_BUCKETS": "files"})
        self.wait_for("S3 is ready", lambda: outcome(self.s3.head_bucket, Bucket="files")[0] == 200)

    def stop(self) -> None:
        if self.server:
            kill(self.server)

    def cli(self, *words: str) -> subprocess.CompletedProcess[str]:
        return self.execute([BINARY, *words, "--config", "a/predastore.toml"], {})

    def keyrings(self) -> set[str]:
        return {str(path.relative_to(self.base)) for path in self.base.rglob("keyring*")}

    def test_the_keyring_survives_the_loss_of_each_drive_in_turn(self) -> None:
        self.start("a", "b", "c")
        put_objects(self.ledger, self.s3, "files")
        copies = {"a/keyring", "b/metadata/node/keyring", "c/metadata/node/keyring"}
        self.assertEqual(self.keyrings(), copies)
        for copy in copies:
            self.assertEqual(stat.S_IMODE((self.base / copy).stat().st_mode), 0o600)
        keys = keys_in(self.base / "a/keyring")
        self.assertEqual(len(keys), 1)
        for drive in "abc":
            self.wait_for("a drive may fail", lambda: "any 1 drive;" in self.cli("status").stdout)
            self.stop()
            shutil.rmtree(self.base / drive)
            (self.base / drive).mkdir()
            self.start("a", "b", "c")
            self.ledger.verify(self.s3)
            self.wait_for("all drives have the key",
                          lambda: all(keys_in(self.base / copy) == keys for copy in copies))

    def test_a_missing_key_is_not_regenerated_and_nothing_falls_back_to_plaintext(self) -> None:
        self.start("a")
        put_objects(self.ledger, self.s3, "files")
        self.s3.put_object(Bucket="files", Key="plain", Body=b"plain")
        self.assertEqual(self.cli("cluster", "set", "--encryption", "on").returncode, 0)
        self.stop()
        (self.base / "a/keyring").rename(self.base / "saved")
        self.start("a")

        self.assertEqual(self.s3.get_object(Bucket="files", Key="plain")["Body"].read(), b"plain")
        self.s3.create_bucket(Bucket="later")
        for status, message in (outcome(self.s3.get_object, Bucket="files", Key="object-100"),
                                outcome(self.s3.put_object, Bucket="files", Key="new", Body=b"x"),
                                outcome(self.s3.put_object, Bucket="later", Key="new", Body=b"x")):
            self.assertEqual(status, 503)
            self.assertIn("master key default", message)
        self.assertIn("already", self.cli("kms", "init").stderr)
        self.assertIn("lacks master key default:1", self.cli("status").stdout)
        self.assertEqual(self.keyrings(), set())

        (self.base / "saved").rename(self.base / "a/keyring")
        self.wait_for("the key is found", lambda: outcome(
            self.s3.get_object, Bucket="files", Key="object-100")[0] == 200)
        self.ledger.verify(self.s3)

    def test_a_keyring_elsewhere_is_remembered_and_keeps_new_keys_off_the_drives(self) -> None:
        self.start("a", "b", "--keyring", "keyring")
        put_objects(self.ledger, self.s3, "files")
        self.start("a", "b")
        self.assertEqual(self.cli("kms", "rotate").returncode, 0)
        self.ledger.verify(self.s3)
        self.assertEqual(self.keyrings(), {"keyring"})
        self.assertEqual(len(keys_in(self.base / "keyring")), 2)

    def test_existing_keys_follow_the_keyring_to_a_new_path(self) -> None:
        self.start("a", "b")
        put_objects(self.ledger, self.s3, "files")
        first = keys_in(self.base / "a/keyring")
        self.start("a", "b", "--keyring", "moved")
        self.ledger.verify(self.s3)
        self.assertEqual(self.cli("kms", "rotate").returncode, 0)
        self.assertLess(first, keys_in(self.base / "moved"))
        self.assertEqual([keys_in(self.base / path) for path in self.keyrings()], [first, first])

    def test_a_read_only_keyring_supplies_the_keys_and_is_never_written(self) -> None:
        def provide(text: str) -> None:
            keyring.unlink(missing_ok=True)
            keyring.write_text(text)
            keyring.chmod(0o400)

        keyring = self.base / "keyring"
        text = f"predastore-keyring 1\nkey default {random_key()}\n"
        provide(text)
        self.start("a", "b", "--keyring", "keyring")
        put_objects(self.ledger, self.s3, "files")
        self.assertIn("is read-only and has no unused key", self.cli("kms", "rotate").stderr)
        text += f"key default {random_key()}\n"
        provide(text)
        self.assertEqual(self.cli("kms", "rotate").returncode, 0)
        self.start("a", "b")
        self.ledger.verify(self.s3)
        self.assertEqual((keyring.read_text(), self.keyrings()), (text, {"keyring"}))

    def test_the_server_starts_where_no_keyring_can_be_created(self) -> None:
        self.start("a", "--keyring", "keys/keyring")
        self.s3.put_object(Bucket="files", Key="plain", Body=b"plain")
        request = {"Bucket": "files", "Key": "secret", "Body": b"x", **SSE_S3}
        status, message = outcome(self.s3.put_object, **request)
        self.assertEqual(status, 503)
        self.assertIn("failed to create the first master key", message)
        self.assertIn("failed to write the keyring", self.cli("kms", "status").stdout)
        self.wait_for("the failure is logged", lambda: "failed to write the keyring" in self.log())

        (self.base / "keys").mkdir()
        self.wait_for("encryption works", lambda: outcome(self.s3.put_object, **request)[0] == 200)
        self.assertEqual(len(keys_in(self.base / "keys/keyring")), 1)


class ThreeNodes(JoinedClusterTest):
    """Each test leaves a healthy cluster in which all nodes have all keys."""

    def setUp(self) -> None:
        self.ledger, self.name = Ledger(), self.bucket()
        put_objects(self.ledger, self.s3, self.name)
        self.addCleanup(self.cluster.wait_healthy)

    def keyring(self, number: int) -> pathlib.Path:
        return self.cluster.dir / f"n{number}" / "keyring"

    def cli(self, *words: object) -> str:
        return self.cluster.run(*words, "--dir", self.cluster.dir, timeout=180).stdout

    def wait_for_keys(self, number: int, keys: set[str]) -> None:
        harness.wait_for(f"n{number} has all keys",
                         lambda: keys_in(self.keyring(number)) == keys, 120)

    def test_nodes_that_lost_their_keyring_fetch_it_from_the_last_one(self) -> None:
        keys = keys_in(self.keyring(3))
        self.cluster.stop()
        for number in (1, 2):
            self.keyring(number).unlink()
        self.cluster.start_all()
        for number in (1, 2):
            self.wait_for_keys(number, keys)
            self.ledger.verify(self.cluster.boto3(number))

    def test_import_restores_a_keyring_that_all_nodes_lost(self) -> None:
        keys, exported = keys_in(self.keyring(1)), self.cluster.base / "exported"
        self.cli("kms", "export", exported)
        self.cluster.stop()
        for number in (1, 2, 3):
            self.keyring(number).unlink()
        self.cluster.start_all()
        for number in (1, 2, 3):
            get = self.cluster.boto3(number).get_object
            self.assertEqual(outcome(get, Bucket=self.name, Key="object-100")[0], 503)
            self.assertFalse(self.keyring(number).exists())
        self.cli("kms", "import", exported)
        for number in (1, 2, 3):
            self.wait_for_keys(number, keys)
            self.ledger.verify(self.cluster.boto3(number))

    def test_a_foreign_keyring_is_reported_and_left_alone(self) -> None:
        keys = keys_in(self.keyring(1))
        self.cluster.kill(2)
        self.keyring(2).write_text(FOREIGN_KEYRING)
        self.cluster.start(2)
        harness.wait_for("status reports the keyring",
                         lambda: "another cluster" in json.dumps(self.cluster.status()[1]), 120)
        self.ledger.verify(self.cluster.boto3(2))
        self.assertNotEqual(self.cluster.status()[1]["state"], "healthy")
        self.assertEqual(self.keyring(2).read_text(), FOREIGN_KEYRING)
        self.keyring(2).unlink()
        self.wait_for_keys(2, keys)

    def test_a_node_that_was_down_fetches_a_new_key_without_a_request(self) -> None:
        before = keys_in(self.keyring(3))
        self.cluster.kill(3)
        harness.wait_for("a leader is elected", lambda: outcome(
            self.s3.put_object, Bucket=self.name, Key="probe", Body=b"")[0] == 200, 120)
        self.cli("kms", "key", "create", "while-down")
        keys = keys_in(self.keyring(1))
        self.assertEqual((len(keys - before), keys_in(self.keyring(2))), (1, keys))
        self.cluster.start(3)
        self.wait_for_keys(3, keys)

    def test_only_keyrings_contain_master_keys(self) -> None:
        self.cli("meta", "backup", self.cluster.base / "backup")
        self.cli("node", "token", "n9", "--host", "127.0.0.1", "--out", self.cluster.base / "token")
        self.addCleanup(self.cli, "node", "remove", "n9", "--dead")
        texts = [key.encode() for key in keys_in(self.keyring(1))]
        raw = [base64.b64decode(text) for text in texts]
        self.assertTrue(raw)
        for path in self.cluster.base.rglob("*"):
            if path.name not in ("keyring", "exported") and path.is_file():
                contents = read_sparse(path)
                for needle in [*texts, *raw, *(key.hex().encode() for key in raw)]:
                    self.assertFalse(needle in contents, path)


class LateJoiner(JoinedClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    def test_a_node_that_joined_later_can_be_the_only_holder(self) -> None:
        cluster: JoinedCluster = self.cluster
        ledger = Ledger()
        put_objects(ledger, self.s3, self.bucket())
        first, second = (cluster.dir / name / "keyring" for name in ("n1", "n2"))
        keys = keys_in(first)
        cluster.join_node()
        harness.wait_for("n2 has the key", lambda: keys_in(second) == keys, 120)
        cluster.stop()
        first.unlink()
        cluster.start_all()
        ledger.verify(self.s3)
        harness.wait_for("n1 has the key", lambda: keys_in(first) == keys, 120)


if __name__ == "__main__":
    harness.main()
