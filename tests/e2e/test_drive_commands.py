#!/usr/bin/env python3
"""Drives are added, replaced and removed while their node serves: shards move between them, and every byte is read all the time."""
import json
import os
import signal
import subprocess
import time

import botocore.exceptions

import harness
from harness import BINARY, MIB, Ledger, Pattern
from test_failing_drives import DrivesThatObey

BUCKET = "drives"


class WithDrives(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.s3.create_bucket(Bucket=BUCKET)
        cls.ledger = Ledger()

    def config(self, node=1):
        return self.cluster.dir / f"n{node}" / "predastore.toml"

    def drive(self, *words, **options):
        return self.cluster.run("drive", *words, "--config", self.config(), **options)

    def drives(self):
        return {drive["place"]: drive for drive in json.loads(self.drive("ls", "--output", "json").stdout)["drives"]}

    def live(self):
        return {place: drive["live_bytes"] for place, drive in self.drives().items()}

    def refuse(self, *words):
        """What a command says that changes nothing."""
        before = self.config().read_text()
        done = self.drive(*words, check=False)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertEqual(self.config().read_text(), before)
        return done.stderr


class ThreeNodes(WithDrives):
    """Each chunk has one shard on a node, so any drive of it may hold it."""
    cluster_options = {"drives": 2, "drive_capacity": "100MiB"}

    def test_1_a_new_drive_takes_its_share_though_the_node_is_killed(self):
        with open(self.config(), "a", encoding="utf-8") as config:
            config.write("\n# what people write stays\n")
        for index in range(24):  # 30 MiB on each drive, which takes 36
            self.ledger.put(self.s3, BUCKET, f"k{index}", Pattern(index, 5 * MIB))
        self.assertEqual(list(self.live()), ["drives/0", "drives/1"])
        before = sum(self.live().values())
        third = self.cluster.dir / "n1" / "third"
        # Large enough for the removal in test_2, even before the other drives are compacted.
        self.drive("add", third, "--capacity", "140MiB")
        harness.wait_for("shards move", lambda: self.live()[str(third)] > 0, 60)
        self.cluster.kill(1)
        self.cluster.start(1)

        def is_even():
            self.ledger.verify(self.s3, "while shards move")
            live = self.live()
            return len(live) == 3 and live[str(third)] > 0.25 * before
        harness.wait_for("the new drive has its share", is_even, 180)
        self.cluster.wait_healthy()
        self.assertIn("# what people write stays", self.config().read_text())
        self.cluster.kill(2)
        self.ledger.verify(self.cluster.boto3(1), "with another node killed")
        self.cluster.start(2)
        self.cluster.wait_healthy()

    def test_2_a_drive_that_is_removed_is_emptied_first(self):
        place = next(iter(self.live()))
        # Interrupted, and repeated: it goes on.
        command = [BINARY, "drive", "remove", place, "--config", self.config()]
        interrupted = subprocess.Popen(list(map(str, command)), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        # A fast machine can finish the removal between two polls.
        harness.wait_for("the drive leaves", lambda: interrupted.poll() == 0 or any(drive["leaving"] for drive in self.drives().values()), 60)
        interrupted.send_signal(signal.SIGKILL)
        interrupted.wait()
        if place in self.drives():
            self.drive("remove", place, timeout=300)
        left = self.live()
        self.assertNotIn(place, left)
        self.assertEqual(len(left), 2)
        # One shard, half of each object. The earlier total can include duplicates from the kill in test_1.
        self.assertGreaterEqual(sum(left.values()), 24 * 5 * MIB // 2)
        self.assertIn("# what people write stays", self.config().read_text())
        self.cluster.wait_healthy()
        self.cluster.kill(3)
        self.ledger.verify(self.cluster.boto3(1), "without the drive, and with another node killed")
        self.cluster.start(3)
        self.cluster.wait_healthy()

    def test_3_what_cannot_be_is_refused_and_changes_nothing(self):
        places = list(self.live())
        foreign = next((self.cluster.dir / "n2" / "data" / "drives").iterdir())
        self.assertRegex(self.refuse("add", foreign), "belongs to node n2, but this is node n1")
        small = self.cluster.base / "small"
        for node in ((), ("--node", "n1")):
            error = self.refuse("add", small, "--capacity", "64MiB", *node)
            self.assertIn("keeps 64 MiB free", error)
        self.assertFalse(small.exists())
        mine = self.cluster.base / "mine"
        mine.mkdir()
        (mine / "letter").write_text("dear")
        self.assertIn("has other files", self.refuse("add", mine))
        self.assertEqual([path.name for path in mine.iterdir()], ["letter"])
        self.assertIn("is a drive of this node already", self.refuse("add", places[-1]))
        self.assertIn("already", self.refuse("add", f"{places[-1]}/../{places[-1].rsplit('/')[-1]}/"))
        self.assertIn("is inside the drive", self.refuse("add", f"{places[-1]}/below"))
        if os.geteuid() == 0:  # a file over /etc/fstab needs root
            point, fstab = self.cluster.base / "point", self.cluster.base / "fstab"
            point.mkdir()
            fstab.write_text(f"LABEL=none {point} ext4 defaults 0 2\n")
            script = f"mount --bind {fstab} /etc/fstab && exec {BINARY} drive add {point}/data --config {self.config()}"
            done = subprocess.run(["unshare", "--mount", "sh", "-c", script], capture_output=True, text=True, timeout=60)
            self.assertRegex(done.stderr, "is a mount point.*nothing is mounted")
            self.assertEqual(list(point.iterdir()), [])
        self.assertEqual(self.drive("remove", "/nowhere", check=False).returncode, 4)
        self.assertIn("is in service", self.refuse("replace", places[0]))
        self.cluster.kill(1)
        self.assertIn("no node accepted the request", self.refuse("remove", places[0]))
        self.cluster.start(1)
        self.cluster.wait_healthy()


class FullDrives(WithDrives):
    """One node whose three drives are full: a chunk has a shard on each of them."""
    cluster_options = {"nodes": 1, "drives": 3, "drive_capacity": "160MiB", "settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    def fill(self, name, most):
        """How many objects it takes."""
        for index in range(most):
            try:
                self.ledger.put(self.s3, BUCKET, f"{name}{index}", Pattern(f"{name}{index}", 8 * MIB))
            except botocore.exceptions.ClientError as error:
                self.assertEqual(error.response["ResponseMetadata"]["HTTPStatusCode"], 507, error)
                return index
        return most

    def test_a_fourth_drive_brings_room(self):
        taken = self.fill("first", 60)
        self.assertLess(taken, 60)
        said = self.refuse("remove", "drives/0")
        self.assertRegex(said, r"chunks of 2\+1 need 3 drives here, and 2 would be left")
        fourth = self.cluster.dir / "n1" / "fourth"
        self.drive("add", fourth, "--capacity", "160MiB")

        # A third more in the end. The room comes bit by bit, as shards move, so a PUT that is refused is repeated.
        more = 0

        def has_room():
            nonlocal more
            self.ledger.verify(self.s3, "while shards move")
            more += self.fill(f"more{more}-", 60)
            return more >= taken // 6
        harness.wait_for("there is room again", has_room, 240)
        harness.log(f"three drives took {taken} objects, the fourth brought room for {more}")
        self.ledger.verify(self.s3, "on four drives")

        self.cluster.wait_for_status(lambda status: all(
            reason.startswith("new objects are rejected") for reason in status["reasons"]), drive_failures_left=1)


class DyingDrive(DrivesThatObey, WithDrives):
    """A drive fails while it is emptied."""
    cluster_options = {"nodes": 1, "drives": 4, "settings": "[epochs]\nwrite_epoch_seconds = 1\n"}

    def test_it_goes_and_its_shards_are_made_again(self):
        for index in range(20):
            self.ledger.put(self.s3, BUCKET, f"k{index}", Pattern(index, 3 * MIB))
        place = "drives/3"
        path = self.cluster.dir / "n1/data" / place
        kind = "hang" if os.environ.get("PREDASTORE_SOAK") else "eio"
        self.order(f"{kind} {path}/")
        begun = time.monotonic()
        self.drive("remove", place, timeout=300)
        harness.log(f"removed after {time.monotonic() - begun:.0f} s")
        self.assertEqual(len(self.drives()), 3)
        self.ledger.verify(self.s3, "without the drive")
        status = self.cluster.wait_healthy()
        self.assertEqual(status["drive_failures_left"], 1, status)
        self.ledger.verify(self.s3, "healed")

        self.order(f"eio {path.with_name('2')}/")
        second = next(place for place in self.drives() if place.endswith("drives/2"))
        harness.wait_for("it fails too", lambda: self.drives()[second]["state"] == "failed", 120)
        self.assertIn("too few drives are online", self.refuse("remove", second))
        link = self.cluster.base / "link"
        link.symlink_to(path.with_name("2"))
        edited = self.config().read_text().replace(f'"{second}"', f'"./{second}"')
        self.assertNotEqual(edited, self.config().read_text())
        self.config().write_text(edited)  # the running node still has the old spelling
        for spelling in (link, f"./{second}/", f"{path.parent}//./2/"):
            self.assertIn("too few drives are online", self.refuse("remove", spelling, "--node", "n1"))
        self.assertEqual(self.drive("remove", "/nowhere", check=False).returncode, 4)
        self.drive("add", self.cluster.base / "spare")
        self.drive("remove", link)
        self.cluster.wait_healthy()
        self.ledger.verify(self.s3, "with the spare")


if __name__ == "__main__":
    harness.main()
