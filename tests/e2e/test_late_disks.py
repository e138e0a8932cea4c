#!/usr/bin/env python3
"""A node starts without its hard disks, calls nothing lost, and opens them when they appear."""
from botocore.exceptions import ClientError

import disks
import harness
import test_server_directory
from harness import KIB, Ledger, Pattern
from observe import only_a_drive_may_fail


class LateDisks(test_server_directory.DirectoryTest):
    def setUp(self):
        super().setUp()
        self.directories = [self.directory, self.base / "ssd2"]
        self.hard_disks = [self.base / f"hdd{number}" for number in range(3)]
        self.disks = {point: disks.Disk(self.base) for point in self.directories + self.hard_disks}
        for point, disk in self.disks.items():
            disk.mount_at(point)
            self.addCleanup(disk.discard)
            self.addCleanup(disks.unmount, point)
        self.labels = [f"--pool=hdd={point}" for point in self.hard_disks]

    def wait_for_failed_drives(self, count):
        def has_count(listed):
            return sum(drive["state"] != "ok" for drive in listed["drives"]) == count

        self.wait_for_report("drive ls", has_count)

    def mount(self, points):
        for point in points:
            self.assertEqual(list(point.iterdir()), [])
            self.disks[point].mount_at(point)

    def store_objects(self):
        def has_pool(listed):
            return any(pool["drives"] == 3 for pool in listed["pools"])

        self.process = self.serve("--s3-port", self.port, *self.labels)
        self.read_keys(self.process)
        self.first_answer()
        self.wait_for_report("pool ls", has_pool)
        self.wait_healthy()
        done = self.run_admin("bucket", "create", "cold", "--pool", "hdd", "--rs", "2+1")
        self.assertEqual(done.returncode, 0, done.stderr)
        ledger, client = Ledger(), self.boto3()
        for key in "abcd":
            ledger.put(client, "cold", key, Pattern(key, 1024 * KIB))
        self.wait_for_status(only_a_drive_may_fail, state="healthy")
        self.end(self.process)
        return ledger

    def test_a_node_with_one_ssd_waits_for_most_of_its_disks(self):
        self.directories = [self.directory]
        ledger = self.store_objects()
        for point in self.hard_disks:
            disks.unmount(point)
        self.process = self.serve(*self.labels)
        for count in (1, 2):
            self.expect_log("delayed the start", count=count)
            self.mount(self.hard_disks[count - 1:count])
        self.first_answer()
        self.mount(self.hard_disks[2:])
        self.wait_for_failed_drives(0)
        self.wait_for_status(only_a_drive_may_fail, state="healthy")
        ledger.verify(self.boto3(), "after the delayed start")

    def test_a_late_disk_reveals_a_rolled_back_configuration(self):
        self.directories = [self.directory]
        ledger = self.store_objects()
        snapshot = disks.Disk(self.base, copy_of=self.directory)
        self.addCleanup(snapshot.discard)
        self.process = self.serve(*self.labels, f"--pool=hdd={self.base / 'ssd2'}")
        saved = [point / "metadata/node/predastore.toml" for point in self.hard_disks]
        harness.wait_for("the new drive is saved",
                         lambda: all("ssd2" in path.read_text() for path in saved), 120)
        self.wait_for_status(only_a_drive_may_fail, state="healthy")
        self.end(self.process)
        for point in [self.directory, *self.hard_disks]:
            disks.unmount(point)
        snapshot.mount_at(self.directory)

        self.process = self.serve(*self.labels)
        self.expect_log("delayed the start")
        self.mount(self.hard_disks)
        self.assertNotEqual(self.process.wait(60), 0)
        self.expect_log("has a newer configuration")
        self.process = self.serve(*self.labels)
        self.first_answer()
        self.wait_for_report("drive ls", lambda listed: len(listed["drives"]) == 5)
        ledger.verify(self.boto3(), "after the rollback")

    def test_absent_disks_lose_nothing_and_return_without_a_restart(self):
        ledger = self.store_objects()
        for point in self.hard_disks:
            disks.unmount(point)
        self.process = self.serve(*self.labels)
        self.first_answer()
        self.wait_for_failed_drives(3)
        self.mount(self.hard_disks[:1])
        self.wait_for_failed_drives(2)

        self.wait_for_problem("4 chunks have too few intact shards while drives are offline")
        self.wait_for_report("heal status", lambda status: status["chunks_waiting"] == 4)
        self.assertEqual(self.report("heal status")["chunks_unrepairable"], 0)
        self.assertEqual(self.problems(code="data_damaged"), "")
        with self.assertRaises(ClientError) as raised:
            self.boto3().get_object(Bucket="cold", Key="a")
        self.assertEqual(raised.exception.response["ResponseMetadata"]["HTTPStatusCode"], 503)

        self.mount(self.hard_disks[1:])
        self.wait_for_failed_drives(0)
        self.wait_for_status(only_a_drive_may_fail, state="healthy")
        ledger.verify(self.boto3(), "after the late mount")

        disks.unmount(self.hard_disks[0])
        self.wait_for_failed_drives(1)
        self.disks[self.hard_disks[0]].mount_at(self.hard_disks[0])
        self.wait_for_failed_drives(0)
        self.wait_for_status(only_a_drive_may_fail, state="healthy")
        ledger.verify(self.boto3(), "after a disk was unmounted in use")


if __name__ == "__main__":
    harness.main()
