#!/usr/bin/env python3
"""The manual's home server keeps an application's object through the loss of any one disk.

test_setups.py follows the complete page, with the package and systemd."""

import re
import unittest

import harness
import manual
from lost_metadata import wait_for_recovery_point
from manual_machines import Machines, Shell

PAGE = "guides/home_server.md"
BACKUP = harness.Pattern("backup", 600 * harness.KIB).bytes()


class HomeServerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.machines = Machines(type(self))
        self.shell = shell = Shell(self.machines, 1)
        for number in (1, 2, 3):
            shell.mount_disk(f"mnt/hdd{number}")
        shell.run("chown root: /mnt/hdd?; chmod 755 /mnt/hdd?")  # As after mkfs.
        shell.mount_disk("mnt/safe")
        shell.values["cluster init"] = "cluster init --no-start"

    def set_up_server(self) -> None:
        _, init, _ = manual.steps(PAGE, "Install the server")
        bucket, create, check = manual.steps(PAGE, "Create a bucket and a key")
        self.machines.env = dict(re.findall(r"(AWS_\w+)=(\S+)", self.shell.run(init)))
        self.shell.serve()
        self.shell.follow("guides/secrets.md", "The recovery secret")
        self.shell.run(bucket)
        key = re.findall(r"(?m)^(access_key_id|secret_access_key) +(\S+)", self.shell.run(create))
        self.assertEqual(len(key), 2)
        self.machines.env |= {f"AWS_{name.upper()}": value for name, value in key}
        self.assertIn("2+1", self.shell.wait(check))

    def expect_backup(self) -> None:
        self.shell.run("predastore health --wait 120")
        stored = self.machines.boto3(1).get_object(Bucket="backups", Key="laptop")
        self.assertEqual(stored["Body"].read(), BACKUP)

    def lose_the_ssd(self) -> tuple[str, manual.Step]:
        """Returns the manual's commands for the adoption and for the start."""
        self.machines.kill(1)
        self.shell.run("find /etc/predastore /var/lib/predastore -mindepth 1 -delete")
        guide = manual.section(PAGE, "When a disk fails")
        adopt = re.search(r"`predastore (node adopt .*) FILE`", guide)[1]
        self.assertNotIn("--allow-missing-drives", adopt)
        _, start = manual.steps("guides/metadata.md", "A machine was reinstalled")
        return f"predastore {adopt} /mnt/safe/secret", start


class UsedSsd(HomeServerTest):
    def test_an_object_on_the_ssd_keeps_the_adoption_from_ignoring_it(self) -> None:
        self.set_up_server()
        self.machines.wait_for_status(state="healthy", problems=[], drive_failures_left=1)
        self.shell.run("predastore bucket set backups --pool default --force")
        self.machines.boto3(1).put_object(Bucket="backups", Key="laptop", Body=BACKUP)
        adopt, _ = self.lose_the_ssd()
        self.assertIn("--allow-missing-drives", self.shell.run(f"{adopt} 2>&1", codes=(1,)))


class HomeServer(HomeServerTest):
    def test_the_ssd_fails_and_then_a_hard_disk(self) -> None:
        machines, shell = self.machines, self.shell
        self.set_up_server()
        machines.boto3(1).put_object(Bucket="backups", Key="laptop", Body=BACKUP)
        machines.wait_for_status(state="healthy", problems=[], drive_failures_left=1)
        wait_for_recovery_point(machines.expect_status)

        adopt, start = self.lose_the_ssd()
        self.assertIn("no object has data in the pool default", shell.run(adopt))
        shell.install_certificate()
        shell.run(start)
        self.expect_backup()

        machines.wait_for_status(state="healthy", drive_failures_left=1)
        machines.kill(1)
        shell.run("find /mnt/hdd1 -mindepth 1 -delete")
        machines.spawn(1)
        self.expect_backup()


if __name__ == "__main__":
    harness.main()
