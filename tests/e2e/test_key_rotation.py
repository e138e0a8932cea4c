#!/usr/bin/env python3
"""Rotates the master key under load while nodes are killed, retires the old versions, and then
restores a metadata backup that needs one of them."""

import contextlib
import itertools
import threading
from collections.abc import Iterator

import botocore.exceptions

import harness
from harness import KIB, Ledger, Pattern
from kms_cluster import KmsTest

BUCKETS = [f"bucket-{index:02}" for index in range(24)]


class Rotation(KmsTest):
    @contextlib.contextmanager
    def writing(self, ledger: Ledger) -> Iterator[None]:
        """Also creates buckets, whose first keys race with the rotation."""
        stop = threading.Event()
        clients = [self.cluster.boto3(number) for number in (1, 2, 3)]

        def write() -> None:
            for index in itertools.count():
                client, bucket = clients[index % 3], f"load-{index // 4}"
                with contextlib.suppress(
                    botocore.exceptions.BotoCoreError, botocore.exceptions.ClientError
                ):
                    if index % 4 == 0:
                        client.create_bucket(Bucket=bucket)
                    ledger.put(client, bucket, str(index), Pattern(index, 70 * KIB))
                if stop.wait(0.1):
                    return

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            stop.set()
            writer.join()

    def rotate_and_kill_the_leader(self) -> None:
        leader = int(self.cluster.wait_healthy()["leader"].removeprefix("n"))
        self.cli("kms", "rotate")
        self.cluster.kill(leader)
        self.cluster.wait_for_report("kms status", rotations=[])
        self.cluster.start(leader)

    def test_objects_survive_rotations_kills_and_a_restore(self) -> None:
        self.cli("cluster", "set", "--encryption", "on")
        old, new = Ledger(), Ledger()
        for index, bucket in enumerate(BUCKETS):
            old.put(
                self.s3, self.bucket(bucket), "old", Pattern(bucket, (1 + index % 2 * 150) * KIB)
            )
        backup, export = self.cluster.base / "metadata", self.cluster.base / "keyring"
        self.assertIn("needs master key default:1", self.cli("meta", "backup", backup).stdout)
        self.cli("kms", "export", export)

        with self.writing(new):
            self.rotate_and_kill_the_leader()
            self.rotate_and_kill_the_leader()
            harness.wait_for("writes succeed", lambda: len(new.objects) >= 8, 120)
        self.cluster.wait_healthy()
        self.assertEqual([each["bucket_keys"] for each in self.versions()][:2], [0, 0])
        jobs = self.cluster.jobs("key-rotation")
        self.assertEqual([(job["state"], job["bytes_done"]) for job in jobs], [("done", 0)] * 2)
        self.cli("kms", "retire", "default", 1, "--yes")
        self.cli("kms", "retire", "default", 2, "--yes", "--force")
        self.cluster.stop()  # Empties the key caches.
        self.cluster.start_all()
        old.verify(self.cluster.boto3(2), "after the rotations")
        new.verify(self.cluster.boto3(3), "after the rotations")

        self.assertRegex(self.restore_metadata(backup), "needs master key default:1 .*MISSING")
        self.assertEqual(self.get_status(1, BUCKETS[0], "old"), 503)
        with self.assertRaisesRegex(botocore.exceptions.ClientError, "ServiceUnavailable"):
            self.s3.put_object(Bucket=BUCKETS[0], Key="plain", Body=b"never stored in plaintext")
        self.cluster.wait_for_problem("default:1", code="key_missing")

        harness.wait_for(
            "the import succeeds",
            lambda: self.cli("kms", "import", export, check=False).returncode == 0,
            120,
        )
        for number in (1, 2, 3):
            harness.wait_for(
                f"n{number} serves",
                lambda number=number: self.get_status(number, BUCKETS[0], "old") == 200,
                60,
            )
        old.verify(self.cluster.boto3(3), "after the restore")
        (key, *_) = self.cluster.report("kms status")["keys"]
        self.assertEqual(key["versions"][0]["bucket_keys"], len(BUCKETS))


if __name__ == "__main__":
    harness.main()
