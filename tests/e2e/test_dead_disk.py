#!/usr/bin/env python3
"""A disk dies under a running server, in each layout of the guides. Uploads continue, the disk can
be unmounted, and the advice of `status` leads back to HEALTHY. Needs root and loop devices."""

import functools
import os
import shlex
import shutil
import subprocess
import unittest

import disks
import harness
from operator_lab import builders, fullness, maintenance
from operator_lab.installation import Installation, any_drive_may_fail, is_healthy


def codes(status):
    return {problem["code"] for problem in status.get("problems", [])}


def is_complete(status):
    return status.get("complete")


class DiskTest(unittest.TestCase):
    is_ext4 = True

    def setUp(self):
        new_disk = functools.partial(disks.Disk, is_ext4=self.is_ext4)
        self.site = Installation(seed=0, new_disk=new_disk)
        self.addCleanup(self.site.close)

    def run(self, result=None):
        before = len(result.failures) + len(result.errors)
        super().run(result)
        if len(result.failures) + len(result.errors) > before:
            harness.log("\n".join(self.site.history))

    def exchange(self, machine, point):
        """As an operator does, without a lazy unmount."""
        harness.wait_for(f"{point} can be unmounted", lambda: disks.try_unmount(point))
        machine.mounted.pop(point).discard()
        machine.attach(point, self.site.new_disk())

    def replace_as_advised(self, machine, point):
        status = self.site.wait_until(lambda status: "drive_lost" in codes(status))
        lost = next(each for each in status["problems"] if each["code"] == "drive_lost")
        self.exchange(machine, point)
        self.site.administer(self.site.machines[0], *shlex.split(lost["command"])[1:])

    def expect_clean_health(self):
        status = self.site.wait_until(lambda each: is_healthy(each) and any_drive_may_fail(each))
        self.assertFalse(codes(status) & {"metadata_disk", "drive_unreliable", "drive_lost"})
        self.site.verify()


class ThreeMachines(DiskTest):
    def test_half_full_with_two_disks_each(self):
        site = self.site
        builders.joined_nodes(site)
        for machine in site.machines:
            maintenance.add_drive(site, machine)
        fullness.fill(site, 0.3)
        self.assertIs(site.wait_until(is_healthy)["drive_rebuild_fits"], True)
        while site.wait_until(is_healthy, is_noted=False)["drive_rebuild_fits"]:
            site.add_objects(count=4, size=harness.MIB)
        site.add_objects(count=8, size=harness.MIB)
        site.start_background_writes()
        damaged, point = site.machines[2], site.machines[2].points[1]
        damaged.mounted[point].break_down()

        status = site.wait_until(lambda status: "drive_near_full" in codes(status))
        for problem in status["problems"]:
            self.assertNotIn("delete objects", problem["next_step"].lower(), problem)
        removal = site.administer(damaged, "drive", "rm", point, check=False)
        self.assertIn("uploads would stop", removal.stderr)
        removal = site.administer(damaged, "drive", "rm", f"{point}/", check=False)
        self.assertIn("cannot remove", removal.stderr)
        while "drive_full" not in codes(site.wait_until(is_complete, is_noted=False)):
            site.add_objects(count=2, size=harness.MIB)
        site.add_objects(count=4, size=harness.MIB)
        site.machines[1].stop()
        site.machines[1].start()  # It does not know yet why the damaged node is full.
        site.write()
        site.verify()

        self.replace_as_advised(damaged, point)
        self.expect_clean_health()

    def test_the_disk_of_the_data_directory(self):
        site = self.site
        builders.joined_nodes(site)
        site.wait_until(any_drive_may_fail)
        damaged = site.machines[2]
        damaged.mounted[damaged.points[0]].break_down()
        damaged.wait_for_exit()
        damaged.expect_log("the disk of the data directory has failed")
        site.write()
        status = site.wait_until(lambda status: "node_down" in codes(status))
        advice = next(each for each in status["problems"] if each["code"] == "node_down")
        self.assertIn("mount an empty disk", advice["next_step"])

        self.exchange(damaged, damaged.points[0])
        damaged.start()
        self.expect_clean_health()

    def test_the_default_drive_is_erased(self):
        site = self.site
        builders.joined_nodes(site)
        site.wait_until(any_drive_may_fail)
        damaged = site.machines[2]
        shutil.rmtree(damaged.points[0] / "drives/0")
        status = site.wait_until(lambda status: "drive_failed" in codes(status))
        advice = next(each for each in status["problems"] if each["code"] == "drive_failed")
        self.assertIn("is in the data directory", advice["next_step"])
        self.assertNotIn("drives/0", advice["next_step"])
        site.administer(site.machines[0], *shlex.split(advice["command"])[1:])
        self.expect_clean_health()


class OneMachine(DiskTest):
    def test_a_hard_disk_of_the_home_server(self):
        site = self.site
        builders.home_server(site)
        site.wait_until(any_drive_may_fail)
        machine = site.machines[0]
        # No client writes, so its shard file stays open. It also has a copy of the metadata.
        point = next(each for each in machine.points if (each / "metadata/copy").exists())
        machine.mounted[point].break_down()
        self.replace_as_advised(machine, point)
        self.expect_clean_health()

    def test_the_disk_of_the_data_directory(self):
        site = self.site
        builders.home_server(site)
        site.wait_until(any_drive_may_fail)
        machine = site.machines[0]
        point = machine.home / "data"
        machine.mounted[point].break_down()
        machine.wait_for_exit()
        machine.start()
        self.replace_as_advised(machine, point)
        self.expect_clean_health()

        site.wait_until(lambda status: "metadata_displaced" in codes(status))
        machine.stop()
        machine.start()
        self.assertTrue((point / "meta/replica").exists(), "the metadata has returned")
        site.wait_until(any_drive_may_fail)
        machine.kill()
        self.exchange(machine, point)
        machine.start()
        self.assertTrue((point / "meta/replica").exists(), "a start uses the new disk")
        self.expect_clean_health()

    def test_files_that_changed_while_the_server_was_down(self):
        site = self.site
        builders.server_directories(site)
        fullness.fill(site, 0.3)
        machine = site.machines[0]
        machine.kill()
        # A start opens the files that a crash has left, and the scrub takes two weeks.
        files = sorted(machine.points[1].glob("shards/*.shard"), key=os.path.getmtime)
        with open(files[-3], "r+b") as recent:
            recent.seek(64 * harness.KIB)
            recent.write(bytes(512 * harness.KIB))
        machine.start()
        site.wait_until(any_drive_may_fail)
        machine.kill()
        machine.exchange(machine.points[2], disks.Disk(site.root, is_broken=True)).discard()
        machine.start()
        site.verify()

    def test_a_file_system_that_rejects_direct_io(self):
        site = self.site
        machine = site.new_machine(has_home=False)
        pool = site.root / "pool"
        pool.mkdir()
        options = "use_ino,cache.files=partial,minfreespace=1M"
        subprocess.run(["mergerfs", "-o", options, site.new_disk().path, pool], check=True)
        self.addCleanup(disks.unmount, pool)
        machine.points.append(pool)
        machine.start()
        site.connect(pool)
        site.administer(machine, "scrub", "start", "--wait")
        site.wait_until(is_healthy)
        machine.expect_not_logged("found damaged data")
        site.verify()


if __name__ == "__main__":
    harness.main()
