#!/usr/bin/env python3
"""One node with three drives survives the loss of any one of them, also of the one with the metadata: it is killed, the drive is taken
away, or an empty one is in its place, and the same command starts it with all that was acknowledged."""
import contextlib
import os
import re
import shutil
import subprocess
import unittest

from botocore.exceptions import BotoCoreError, ClientError

import harness
import test_server_directory
from harness import KIB, MIB, Ledger, Pattern
from observe import only_a_drive_may_fail
from test_failing_drives import DrivesThatObey

BUCKET = "kept"
SIZES = [100, 20 * KIB, 300 * KIB, 3 * MIB]


class Directories(test_server_directory.DirectoryTest):
    def write(self, what):
        for index in range(8):
            self.ledger.put(self.boto3(), BUCKET, f"{what}-{index}", Pattern(f"{what} {index}", SIZES[index % len(SIZES)]))

    def start_again(self, where):
        self.process = self.serve()
        self.first_answer()
        self.ledger.verify(self.boto3(), where)
        self.write(where.replace(" ", "-"))

    def kill(self):
        self.process.kill()
        self.process.wait()

    def test_any_directory_may_be_lost(self):
        self.directories = first, second, third = [self.directory, self.base / "b", self.base / "c"]
        self.ledger = Ledger()
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.first_answer()
        self.boto3().create_bucket(Bucket=BUCKET)
        self.write("before")
        self.wait_for_status(only_a_drive_may_fail, state="healthy", seconds=240)
        self.write("later")

        self.kill()
        first.rename(self.base / "old")
        self.start_again("without the first directory")
        self.wait_for_status(only_a_drive_may_fail, state="healthy", seconds=240)

        # Now the metadata lies on another one. That one goes for good: nothing can be made in its place.
        self.kill()
        metadata = third if (third / "metadata/copy/drives.list").exists() else second
        metadata.rename(self.base / "other")
        metadata.write_text("no directory")
        self.start_again("without the second one")

        # An old drive comes back. What it has of the metadata is old as well.
        self.kill()
        metadata.unlink()
        (self.base / "other").rename(metadata)
        self.start_again("with an old drive")
        self.wait_for_status(only_a_drive_may_fail, state="healthy", seconds=240)

        # The first directory cannot be used at all. Another one has the keys.
        self.kill()
        shutil.rmtree(first)
        first.write_text("no directory")
        self.start_again("without a place for the first directory")


class Demo(harness.ClusterTest):
    cluster_options = {"nodes": 1, "drives": 3}

    def test_the_drive_with_the_metadata_is_replaced(self):
        ledger = Ledger()
        self.s3.create_bucket(Bucket=BUCKET)
        data = self.cluster.dir / "n1/data"

        def write(what):
            for index in range(8):
                ledger.put(self.s3, BUCKET, f"{what}-{index}", Pattern(f"{what} {index}", SIZES[index % len(SIZES)]))

        write("before")
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        write("later")
        self.cluster.kill(1)
        for path in data.iterdir():  # all but the other two drives
            if path.name != "drives":
                shutil.rmtree(path) if path.is_dir() else path.unlink()
        shutil.rmtree(data / "drives/0")
        self.cluster.start(1)
        self.cluster.wait_for_status(readable=True)
        ledger.verify(self.s3, "with an empty drive")
        write("afterwards")
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        self.cluster.wait_healthy()
        self.cluster.kill(1)
        self.cluster.start(1)
        self.cluster.wait_for_status(readable=True)
        ledger.verify(self.s3, "after another start")

    def refuse(self, *words):
        done = self.cluster.run(*words, check=False)
        self.assertNotEqual(done.returncode, 0, done)
        return done.stderr

    def names(self):
        def listed():
            try:
                return [found["Key"] for found in self.cluster.boto3().list_objects_v2(Bucket="names").get("Contents", [])]
            except Exception:  # noqa: BLE001: it starts
                return None
        return harness.wait_for("it has the names", listed, 60)

    def test_what_operators_do_with_metadata_knows_of_the_copies(self):
        config, data, backup = self.cluster.dir / "n1/predastore.toml", self.cluster.dir / "n1/data", self.cluster.base / "backup"
        restore, recover = ("meta", "restore", backup, "--config", config, "--yes"), ("meta", "recover", "--config", config, "--yes")

        def put(*keys):
            for key in keys:
                self.cluster.boto3().put_object(Bucket="names", Key=key, Body=b"x")

        self.s3.create_bucket(Bucket="names")
        put("a")
        self.cluster.run("meta", "backup", backup, "--config", config)
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        put("b")
        self.assertIn("is in use", self.refuse(*recover))

        # A backup never takes the place of newer metadata, wherever that lies.
        self.cluster.kill(1)
        shutil.rmtree(data / "meta", ignore_errors=True)
        said = self.refuse(*restore)
        self.assertIn("move these directories aside first", said)
        self.cluster.start(1)
        self.assertEqual(self.names(), ["a", "b"])
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        put("c")

        # Two of three drives go, with the metadata that is in use.
        self.cluster.kill(1)
        log = self.cluster.expect_log("synchronized a metadata copy")
        kept = re.findall('"synchronized a metadata copy","drive":"(.*?)"', log)[-1]
        for path in data.glob("drives/*"):
            if str(path) != kept:
                shutil.rmtree(path)
        self.assertIn("meta recover", self.refuse("demo", "start", 1, "--dir", self.cluster.dir))
        self.cluster.run(*recover)
        self.cluster.start(1)
        self.assertEqual(self.names(), ["a", "b", "c"])

        # And all copies.
        self.cluster.kill(1)
        for path in [data / "meta", *data.glob("drives/*/metadata/copy/meta")]:
            shutil.rmtree(path, ignore_errors=True)
        self.assertIn("meta restore", self.refuse("demo", "start", 1, "--dir", self.cluster.dir))
        self.cluster.run(*restore)
        self.cluster.start(1)
        self.assertEqual(self.names(), ["a"])
        put("d")
        self.assertEqual(self.names(), ["a", "d"])


class SilentDamage(harness.ClusterTest):
    cluster_options = {"nodes": 1, "drives": 3}

    def test_damage_in_the_active_copy_does_not_replace_the_passive_copy(self):
        self.cluster.query("cluster", "set", "--inline-max", 64 * KIB)
        self.cluster.query("bucket", "create", BUCKET, "--rs", "1+0")  # allows inline objects
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        state = self.cluster.dir / "n1/data/meta"
        body = os.urandom(63 * KIB)
        keys = []

        def write(count):
            for _ in range(count):
                key = f"{len(keys):05}"
                self.s3.put_object(Bucket=BUCKET, Key=key, Body=body)
                keys.append(key)

        write(160)
        blobs = harness.wait_for(
            "the inline objects are flushed",
            lambda: [path for path in state.glob("state*/*.blob") if path.stat().st_size > MIB],
            120,
        )
        with blobs[0].open("r+b") as file:
            file.seek(32 * KIB)
            file.write(b"bit rot")
        before = list(keys)
        with contextlib.suppress(BotoCoreError, ClientError):
            write(1100)  # 64 MiB of log cause a refresh of the passive copy
        self.cluster.expect_log("the active metadata copy is damaged")
        harness.wait_for("the node has stopped", lambda: not self.cluster.is_running(1))
        self.cluster.start(1)
        self.cluster.wait_for_status(only_a_drive_may_fail, seconds=240)
        for key in before + keys[-1:]:
            self.assertEqual(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"].read(), body)


class DriveFails(DrivesThatObey):
    """The drive fails under the node, which ends, and does not answer the next one. It takes a while until such a drive counts as lost:
    the other tests of this file run meanwhile."""
    cluster_options = {"nodes": 1, "drives": 3}
    kind, to_the_next = "eio", "hang"

    @classmethod
    def order_drive(cls, of_metadata, of_shards):
        data = cls.cluster.dir / "n1/data"
        cls.order(*[f"{of_metadata} {data}/{path}" for path in ("meta", "drives.list", "metadata_groups")], f"{of_shards} {data}/drives/0/")

    @classmethod
    def begin(cls):
        unittest.addModuleCleanup(cls.doClassCleanups)  # when this class was not asked for
        super().setUpClass()
        cls.environment = {name: os.environ.pop(name) for name in ("LD_PRELOAD", "FAILING_DRIVES")}
        cls.ledger = Ledger()
        cls.s3.create_bucket(Bucket=BUCKET)
        for index in range(8):
            cls.ledger.put(cls.s3, BUCKET, f"k{index}", Pattern(index, SIZES[index % len(SIZES)]))
        cls.cluster.wait_for_status(only_a_drive_may_fail)
        cls.ledger.put(cls.s3, BUCKET, "last", Pattern("last", 100))
        cls.order_drive(cls.kind, cls.kind)

    @classmethod
    def start_again(cls):
        def has_ended():
            try:
                cls.cluster.boto3().put_object(Bucket=BUCKET, Key="unknown", Body=b"perhaps")
            except Exception:  # noqa: BLE001: it need not be stored
                pass
            return not cls.cluster.is_running(1)
        harness.wait_for("the node has ended", has_ended, 120)
        cls.order_drive(cls.to_the_next, "eio")  # shards on a drive that hangs hold up a start
        cls.starting = subprocess.Popen([harness.BINARY, "demo", "start", "1", "--dir", cls.cluster.dir], stdout=subprocess.DEVNULL,
                                        env={**os.environ, **cls.environment})

    @classmethod
    def setUpClass(cls):
        os.environ.update(cls.environment)

    def setUp(self):
        """The drive stays as it is."""

    def test_the_next_start_goes_on_with_a_copy(self):
        def answers():
            try:
                return self.cluster.boto3().list_buckets()
            except Exception:  # noqa: BLE001: it starts
                return None
        self.assertEqual(self.starting.wait(180), 0)
        harness.wait_for("it serves", answers, 120)
        self.ledger.verify(self.cluster.boto3(), "from the copy")
        self.ledger.put(self.cluster.boto3(), BUCKET, "afterwards", Pattern("afterwards", 3 * MIB))


class DriveHangs(DriveFails):
    kind, to_the_next = "hang", "eio"

    def test_the_next_start_goes_on_with_a_copy(self):
        self.start_again()
        super().test_the_next_start_goes_on_with_a_copy()


def setUpModule():
    DriveHangs.begin()
    DriveFails.begin()
    DriveFails.start_again()


if __name__ == "__main__":
    harness.main()
