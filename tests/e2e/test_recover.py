#!/usr/bin/env python3
"""`predastore recover` after disks were lost or returned to a snapshot."""

import re
import shutil
import subprocess
import unittest

import harness
import manual
from harness import KIB, Ledger, Pattern
from lost_metadata import wait_for_recovery_point
from package_machines import CONFIG, PackageMachines

RUNBOOK = ("guides/metadata.md", "Recover the metadata")


class RecoverTest(unittest.TestCase):
    def install(self, count, drives):
        self.machines, self.ledger = PackageMachines(), Ledger()
        self.addCleanup(self.machines.close)
        self.machines.install(count, drives)
        if count == 3:
            self.machines.wait_for_status(failures_left=1)
        self.machines.boto3().create_bucket(Bucket="data")
        self.put("old")
        return self.machines

    def put(self, key):
        for size in (100, 100 * KIB):
            self.ledger.put(self.machines.boto3(), "data", f"{key}-{size}", Pattern(key, size))
        wait_for_recovery_point(lambda: self.machines.wait_for_status(lambda s: "journal" in s))

    def roll_back_system_disks(self, *numbers):
        machines = self.machines
        machines.kill(*numbers)
        for number in numbers:
            paths = [machines.path(number, name) for name in ("lib", "snapshot")]
            subprocess.run(["cp", "-a", *paths], check=True)
        machines.start(*numbers)
        self.put("new")
        machines.kill(*numbers)
        for number in numbers:
            shutil.rmtree(machines.path(number, "lib"))
            machines.path(number, "snapshot").rename(machines.path(number, "lib"))
        machines.spawn(*numbers)
        for number in numbers:
            machines.expect_log("predastore recover --accept-loss", number)

    def run_unchanged(self, number, *words):
        """Returns the exit code and the output of a command that must change no file."""

        def files():
            paths = harness.find_files(self.machines.path(number))
            return {path: path.stat().st_mtime_ns for path in paths}

        before = files()
        done = self.machines.run(number, *words, check=False)
        self.assertEqual(files(), before)
        return f"{done.returncode}: {done.stdout}{done.stderr}"

    def follow_runbook(self, number):
        """Runs its commands, and returns the output of the inspection."""
        machines, output = self.machines, ""
        for line in "".join(manual.blocks(*RUNBOOK)).splitlines():
            program, *words = line.split("#")[0].split()
            if program == "systemctl":
                {"stop": machines.stop, "start": machines.start}[words[0]](number)
            elif "--yes" in words:
                machines.run(number, *words)
            else:
                output = self.run_unchanged(number, *words)
        return output


class OneNode(RecoverTest):
    def test_a_rolled_back_system_disk_stops_the_node_until_the_journal_is_restored(self):
        machines = self.install(1, "ab")
        self.roll_back_system_disks(1)
        harness.wait_for("the node is unhealthy", lambda: machines.probe(1, "health") == 503, 60)
        machines.wait_for_status(
            lambda s: any(each["code"] == "metadata_rolled_back" for each in s["problems"]),
            state="unavailable",
            partial=True,
        )
        self.assertIn("is in use", machines.run(1, "recover", "--yes", check=False).stderr)
        self.assertRegex(self.follow_runbook(1), "newest source +the journal")
        self.ledger.verify(machines.boto3())
        machines.run(1, "cluster", "set", "--sweep", "on")
        machines.kill(1)
        self.assertIn("needs no recovery", self.run_unchanged(1, "recover", "--yes"))

    def test_an_accepted_loss_can_be_undone_until_the_sweep_is_confirmed(self):
        machines = self.install(1, "ab")
        self.roll_back_system_disks(1)
        machines.kill(1)
        rejected = self.run_unchanged(1, "meta", "recover", "--config", CONFIG, "--yes")
        self.assertRegex(rejected, "(?s)^1: .*older than the journal")
        machines.run(1, "recover", "--accept-loss", "--yes")
        machines.start(1)
        self.assertEqual(machines.boto3().list_objects_v2(Bucket="data")["KeyCount"], 2)
        sweep = machines.run(1, "cluster", "set", "--sweep", "on", check=False)
        restore = re.search("`predastore (meta restore .*) --dry-run`", sweep.stderr)[1]
        machines.kill(1)
        machines.run(1, *restore.replace("FILE", str(CONFIG)).split(), "--yes")
        machines.start(1)
        self.ledger.verify(machines.boto3())
        machines.run(1, "cluster", "set", "--sweep", "on", "--yes")

    def test_the_drives_alone_restore_a_reinstalled_machine(self):
        machines = self.install(1, "ab")
        machines.kill(1)
        machines.erase(1, "etc", "lib")
        inspection = self.run_unchanged(1, "recover", "/mnt/a", "/mnt/b", "/mnt/typo")
        self.assertRegex(inspection, "(?s)^0: .*/mnt/typo does not exist.*--yes")
        machines.run(1, "recover", "/mnt/a", "/mnt/b", "--yes")
        machines.start(1)
        self.ledger.verify(machines.boto3())
        machines.run(1, "heal", "status")

    def test_a_new_disk_that_belongs_to_root_is_reported_with_its_remedy(self):
        machines = self.install(1, "ab")
        machines.kill(1)
        machines.erase(1, "lib", user=0)
        rejected = self.run_unchanged(1, "recover", "--yes")
        owner = re.search(r"`chown (\S+) /var/lib/predastore`", rejected)[1]
        subprocess.run(["chown", owner, machines.path(1, "lib")], check=True)
        machines.run(1, "recover", "--yes")
        machines.start(1)
        self.ledger.verify(machines.boto3())


class ThreeNodes(RecoverTest):
    def test_the_runbook_recovers_from_the_rollback_of_all_system_disks(self):
        lines = [line for line in manual.section(*RUNBOOK).splitlines() if "```" not in line]
        self.assertLessEqual(len(lines), 30, "the runbook fits on one screen")
        machines = self.install(3, "a")
        self.roll_back_system_disks(1, 2, 3)
        self.assertRegex(self.follow_runbook(2), "newest source +the journal")
        for number in (1, 3):
            self.assertNotEqual(machines.servers[number].wait(120), 0)
            self.assertIn("a recovery has replaced", self.follow_runbook(number))
        machines.wait_for_status(failures_left=1)
        self.ledger.verify(machines.boto3(3))


if __name__ == "__main__":
    harness.main()
