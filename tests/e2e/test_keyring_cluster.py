#!/usr/bin/env python3
"""The nodes of a cluster fetch master keys from each other, and keep them only in keyrings."""
import base64
import contextlib
import os
import pathlib

import harness
from harness import Ledger
from joined_cluster import JoinedCluster, JoinedClusterTest
from keyrings import keys_in, outcome, put_objects

FOREIGN_KEYRING = f"predastore-keyring 1\ncluster {'ab' * 16}\nkey default {'A' * 43}=\n"


def read_sparse(path: pathlib.Path) -> bytes:
    """Skips preallocated space. A file that the server has just deleted is empty."""
    data = bytearray()
    with contextlib.suppress(OSError), path.open("rb", buffering=0) as file:
        while True:  # SEEK_DATA fails after the last extent.
            start = file.seek(file.tell(), os.SEEK_DATA)
            size = file.seek(start, os.SEEK_HOLE) - start
            data += os.pread(file.fileno(), size, start)
    return bytes(data)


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
        self.cluster.wait_for_status(lambda status: "another cluster" in str(status))
        self.ledger.verify(self.cluster.boto3(2))
        self.assertNotEqual(self.cluster.expect_status()["state"], "healthy")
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
        for path in harness.find_files(self.cluster.base):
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
