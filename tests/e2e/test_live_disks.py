#!/usr/bin/env python3
"""Disks are exchanged or rolled back while the cluster runs. Needs root."""

import os
import re
import shutil
import subprocess
import unittest

import disks
import harness
from operator_lab import builders, maintenance
from operator_lab.installation import any_drive_may_fail, any_node_may_fail
from package_machines import PackageMachines
from test_dead_disk import DiskTest, codes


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
            machine.exchange(point, site.new_disk())
        site.wait_until(lambda status: "no_quorum" in codes(status))
        for point in hard_disks:
            self.assertRegex(self.replace(machine, point).stderr,
                             "was replaced, but .*`predastore recover`.*Stop the node")
        machine.stop()
        site.administer(machine, "recover", "--yes")
        machine.start()
        site.wait_until(lambda status: "earlier drives" in str(status.get("problems")))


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
