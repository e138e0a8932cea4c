#!/usr/bin/env python3
"""Disks are exchanged or rolled back while the cluster runs. Needs root."""

import os
import re
import shutil
import subprocess
import unittest

import disks
import harness
from operator_lab import builders, fullness, maintenance
from operator_lab.installation import any_drive_may_fail, any_node_may_fail
from package_machines import PackageMachines
from test_dead_disk import DiskTest, codes, is_complete


class LiveTest(DiskTest):
    is_ext4 = False

    def replace(self, machine, point):
        return self.site.administer(machine, "drive", "replace", point, check=False)


class OneMachine(LiveTest):
    def test_exchanged_disks_are_replaced_at_once_or_name_the_next_step(self):
        site = self.site
        builders.home_server(site)
        site.wait_until(any_drive_may_fail)
        machine = site.machines[0]
        hard_disks = machine.plain_drives()
        self.assertIn("in service", self.replace(machine, hard_disks[0]).stderr)
        machine.exchange(hard_disks[0], site.new_disk())
        site.administer(machine, "drive", "replace", hard_disks[0])
        site.write()
        self.expect_clean_health()

        for point in hard_disks:
            machine.detach(point)
        site.wait_until(lambda status: "no_quorum" in codes(status))
        for point in hard_disks:
            self.assertIn("nothing is mounted", self.replace(machine, point).stderr)
            machine.attach(point, site.new_disk())
            self.assertRegex(self.replace(machine, point).stderr,
                             "was replaced, but .*`predastore recover`.*Stop the node")
        machine.stop()
        site.administer(machine, "recover", "--yes")
        machine.start()
        site.wait_until(lambda status: "earlier drives" in str(status.get("problems")))

    def test_a_replacement_that_dies_before_its_rebuild_loses_nothing(self):
        site = self.site
        builders.serve_directories(site, 3)
        machine = site.machines[0]
        # With a fourth drive, some chunks have no shard on the dead disk, and can be moved.
        maintenance.add_drive(site, machine)
        fullness.fill(site, 0.5)
        site.wait_until(any_drive_may_fail)
        site.administer(machine, "heal", "pause")
        point, moved = machine.points[2], "moved shards between drives"
        passes = machine.expect_log("/v1/heal/pause").count(moved)
        machine.exchange(point, site.new_disk())
        site.administer(machine, "drive", "replace", point)
        machine.expect_log(moved, count=passes + 1)
        machine.exchange(point, site.new_disk())
        site.administer(machine, "drive", "replace", point)
        site.verify()
        site.administer(machine, "heal", "resume")
        self.expect_clean_health()

    def test_an_unmounted_disk_needs_a_replacement_and_keeps_its_shards_when_it_returns(self):
        site = self.site
        builders.serve_directories(site, 3)
        site.wait_until(any_drive_may_fail)
        machine = site.machines[0]
        point = machine.points[2]
        original = machine.detach(point)
        # Writes that were running during the unmount leave such files.
        (point / "metadata").mkdir(exist_ok=True)
        shutil.copy(original.path / "drives.map", point)
        rejected = self.replace(machine, point)
        self.assertIn(f"nothing is mounted at {point}", rejected.stderr)
        self.assertFalse((point / "drive.id").exists())
        machine.attach(point, site.new_disk())
        site.administer(machine, "drive", "replace", point)
        harness.wait_for("the rebuild has begun", lambda: any(point.glob("shards/*.shard")))
        site.wait_until(any_drive_may_fail)
        machine.stop()
        stray = next(point.glob("shards/*.shard"))
        # A running server creates such files until its next check of drive.id.
        shutil.copy(stray, original.path / "shards")
        machine.exchange(point, original)
        machine.start()
        self.assertNotIn("belongs to another", str(site.wait_until(is_complete)["problems"]))
        self.expect_clean_health()
        self.assertTrue(stray.with_suffix(".shard.foreign").exists())


class ThreeMachines(LiveTest):
    def snapshot_a_follower(self):
        """Returns both followers, and a snapshot of the first that lacks the latest objects."""
        site = self.site
        builders.joined_nodes(site)
        leader = site.wait_until(any_node_may_fail)["leader"]
        follower, other = (each for each in site.machines if str(each) != leader)
        with follower.frozen():
            snapshot = disks.Disk(site.root, copy_of=follower.points[0])
        site.write()
        site.wait_until(any_node_may_fail)
        return follower, other, snapshot

    def test_a_drive_that_is_rolled_back_in_use_is_repaired_without_a_read(self):
        follower, other, snapshot = self.snapshot_a_follower()
        with follower.frozen():
            for name in ("drives/0/shards", "drives/0/kv"):
                shutil.rmtree(follower.points[0] / name)
                shutil.copytree(snapshot.path / name, follower.points[0] / name)
        follower.expect_log("as after a rollback of its file system")
        follower.expect_log("brought a drive online")
        self.site.wait_until(any_node_may_fail)
        other.kill()
        self.site.verify()

    def test_the_disk_of_a_restored_follower_is_not_blamed(self):
        follower, _, snapshot = self.snapshot_a_follower()
        follower.kill()
        follower.exchange(follower.points[0], snapshot)
        follower.start()
        self.expect_clean_health()

    def test_a_node_that_started_without_a_quorum_names_the_restart(self):
        site = self.site
        builders.joined_nodes(site)
        machine = site.machines[0]
        maintenance.add_drive(site, machine)
        site.wait_until(any_node_may_fail)
        for each in site.machines:
            each.kill()
        machine.spawn()
        harness.wait_for("the admin API responds", lambda: "state" in site.status(machine))
        machine.exchange(machine.points[1], site.new_disk())
        rejected = self.replace(machine, machine.points[1]).stderr
        self.assertRegex(rejected, "(?s)has not read the metadata.*restart the node")
        machine.kill()
        for each in site.machines:
            each.spawn()
        self.expect_clean_health()


class Package(unittest.TestCase):
    def test_a_new_disk_that_belongs_to_root_is_reported_with_its_chown(self):
        machines = PackageMachines()
        self.addCleanup(machines.close)
        machines.install(1, "ab")
        machines.wait_for_status(state="healthy")
        disk = machines.path(1, "mnt/b")
        disk.rename(machines.path(1, "old"))
        disk.mkdir()
        replace = ("drive", "replace", "/mnt/b", "--node", "n1")
        for mode in (0o700, 0o755):
            os.chmod(disk, mode)
            rejected = machines.run(1, *replace, check=False).stderr
            self.assertRegex(rejected, r"`chown \S+ /mnt/b`")
        subprocess.run(["chown", re.search(r"`chown (\S+)", rejected)[1], disk], check=True)
        machines.run(1, *replace)
        self.assertTrue((disk / "drive.id").exists())


if __name__ == "__main__":
    harness.main()
