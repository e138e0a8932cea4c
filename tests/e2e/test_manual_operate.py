#!/usr/bin/env python3
"""The manual's procedures for operation and recovery, read from the pages and run under HTTPS.

The cases of a class share their machines, and run in the order of their numbers."""
import datetime
import re
import shutil
import unittest

import harness
import manual
from lost_metadata import wait_for_recovery_point
from manual_machines import Machines, Shell, replace_ca

PHOTO = harness.Pattern("cat", 600 * harness.KIB).bytes()
EXAMPLE_TIME = "2026-01-31T12:00:00Z"
PREVIEW, DEGRADED = 2, 10  # Exit codes


def steps(guide: str, title: str) -> list[manual.Step]:
    return manual.steps(f"guides/{guide}.md", title)


def follow(shell: Shell, guide: str, title: str) -> None:
    shell.follow(f"guides/{guide}.md", title)


def now() -> str:
    return datetime.datetime.now(datetime.UTC).isoformat(timespec="milliseconds")


def store_photo(shell: Shell) -> None:
    shell.s3.create_bucket(Bucket="photos")
    shell.s3.put_bucket_versioning(Bucket="photos", VersioningConfiguration={"Status": "Enabled"})
    shell.s3.put_object(Bucket="photos", Key="cat.jpg", Body=PHOTO)


def expect_photo(shell: Shell, bucket: str = "photos") -> None:
    assert shell.s3.get_object(Bucket=bucket, Key="cat.jpg")["Body"].read() == PHOTO


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.machines = Machines(cls)
        cls.nodes = [Shell(cls.machines, number) for number in (1, 2, 3)]
        cls.first = cls.nodes[0]
        for node in cls.nodes:
            node.mount_disk("mnt/b")
            node.mount_disk("mnt/hdd1")
        cls.first.create_cluster()
        for node in cls.nodes[1:]:
            node.join(cls.first)
        cls.machines.wait_for_status(rs="2+1", may_fail="any 1 node")
        store_photo(cls.first)

    def tearDown(self) -> None:
        self.machines.wait_for_jobs()
        self.machines.wait_healthy()
        expect_photo(self.first)

    def test_1_monitoring_and_certificates(self) -> None:
        if self.machines.leader() != 1:
            self.first.run("predastore meta transfer n1")
        self.first.wait(*steps("monitoring", "Check the status"))
        self.first.run("cp /etc/predastore/ca.pem .")
        follow(self.first, "monitoring", "Prometheus")
        follow(self.first, "secrets", "Certificate roles")
        follow(self.first, "secrets", "Renew certificates")
        follow(self.first, "troubleshooting", "Collect a debug bundle")

    def test_2_drives(self) -> None:
        add, check = steps("drives", "Add a drive")
        self.first.run(add)
        self.first.wait(check)
        follow(self.first, "drives", "Scrub")
        for step in steps("drives", "A drive has damaged data"):
            self.first.wait(step)
        self.first.run("find /mnt/b -mindepth 1 -delete")
        self.first.wait("{ predastore drive ls || true; } | grep -E 'failed|lost'")
        find, replace, check = steps("drives", "Replace a failed drive")
        self.first.wait(find, codes=(0, DEGRADED))
        self.first.run(replace)
        self.first.run(check)
        follow(self.first, "drives", "Remove a drive")

    def test_2_undo_a_deletion(self) -> None:
        # With versioning. test_trash.py runs the same steps with a trash.
        s3, photo = self.first.s3, {"Bucket": "photos", "Key": "2026/cat.jpg"}
        version = s3.put_object(**photo, Body=PHOTO)["VersionId"]
        s3.delete_object(**photo)
        follow(self.first, "deleted_objects", "Undo a deletion")
        self.assertEqual(s3.get_object(**photo)["Body"].read(), PHOTO)
        s3.delete_object(**photo, VersionId=version)

    def test_3_rolling_restart(self) -> None:
        check, _install, restart, wait = steps("upgrade", "Rolling upgrade")
        for node in self.nodes:
            node.wait(check)
            node.run(restart)
            node.run(wait)

    def test_4_replace_the_ca(self) -> None:
        replace_ca(self.first, self.nodes[1:])

    def test_5_add_and_decommission_a_node(self) -> None:
        token, join, assign, apply, check = steps("nodes", "Add a node")
        fourth = Shell(self.machines, 4)
        self.first.run(token)
        shutil.copy(self.first.directory / "n4.token", fourth.directory)
        fourth.run(join)
        fourth.serve()
        self.machines.wait_healthy()
        self.first.values["SUM"] = re.search(r"--sum (\w+)", self.first.run(assign))[1]
        self.first.run(apply)
        self.first.wait(check)
        for step in steps("nodes", "Decommission a node"):
            self.machines.wait_for_jobs()
            self.first.run(step)
        self.machines.kill(4)

    def test_6_replace_a_node(self) -> None:
        self.nodes[2] = Shell(self.machines, 5)
        self.nodes[2].mount_disk("mnt/hdd1")
        self.nodes[2].join(self.first)
        self.first.wait(*steps("monitoring", "Mute a problem"))
        self.machines.stop(3)
        follow(self.first, "nodes", "A node is down")
        replace, check = steps("nodes", "Replace a node")
        self.first.wait(replace)  # It is rejected until the node counts as down.
        self.first.run(check)

    def test_7_pools(self) -> None:
        add, check = steps("pools", "Create a pool")
        for node in self.nodes:
            node.run(add)
        self.first.wait(r"predastore pool ls | grep -E '^hdd +3 '")  # Shapes ignore numbers.
        self.first.wait(check)
        (self.first.directory / "cat.jpg").write_bytes(PHOTO)
        for title in ("Storage classes", "Move existing objects", "Overflow", "Retire a pool"):
            self.machines.wait_for_jobs()
            follow(self.first, "pools", title)


class OneNode(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.machines = Machines(cls)
        cls.node = Shell(cls.machines, 1)
        cls.node.create_cluster()
        store_photo(cls.node)

    def tearDown(self) -> None:
        self.node.wait_ready()
        expect_photo(self.node)

    def test_1_restore_a_bucket(self) -> None:
        self.node.values[EXAMPLE_TIME] = now()
        self.machines.wait_healthy()
        self.node.s3.delete_object(Bucket="photos", Key="cat.jpg")
        self.node.run("predastore lifecycle create photos old --noncurrent-expire-days 30 --yes")
        follow(self.node, "deleted_objects", "Restore a bucket to an earlier time")
        self.node.s3.delete_bucket_lifecycle(Bucket="photos")

    def test_1_restore_an_overwritten_version(self) -> None:
        photo = {"Bucket": "photos", "Key": "2026/cat.jpg"}
        self.node.s3.put_object(**photo, Body=PHOTO)
        self.machines.wait_healthy()
        self.node.values["TIME"] = now()
        self.machines.wait_healthy()
        self.node.s3.put_object(**photo, Body=b"overwritten")
        text = manual.section("guides/deleted_objects.md", "Restore an object")
        self.node.run(re.search(r"`(predastore bucket restore .*? --at .*?)`", text)[1])
        self.assertEqual(self.node.s3.get_object(**photo)["Body"].read(), PHOTO)
        listing = self.node.s3.list_object_versions(Bucket="photos", Prefix="2026/")
        for version in listing["Versions"]:
            self.node.s3.delete_object(**photo, VersionId=version["VersionId"])

    def test_2_recover_the_metadata(self) -> None:
        wait_for_recovery_point(self.machines.expect_status)
        self.machines.stop(1)
        self.node.run("rm -r /var/lib/predastore/meta")
        self.machines.spawn(1)
        follow(self.node, "metadata", "Recover the metadata")
        self.machines.wait_for_status_text("scanned")
        follow(self.node, "metadata", "Check protections after a restore or recovery")

    def test_3_adopt_the_drives(self) -> None:
        self.machines.stop(1)
        self.machines.erase(1, "etc")
        adopt, start = steps("metadata", "A machine was reinstalled")
        self.node.run(adopt)
        self.node.install_certificate()
        self.node.run(start)

    def test_4_restore_a_backup(self) -> None:
        self.node.run(steps("metadata", "Back up the metadata")[0])
        stop, restore, check = steps("metadata", "Restore a metadata backup")
        self.node.run(stop)
        self.node.run(restore)
        self.machines.spawn(1)
        self.node.wait(check, codes=(0, DEGRADED))


class TwoSites(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.machines = Machines(cls)
        cls.first, cls.second = Shell(cls.machines, 1), Shell(cls.machines, 2)
        cls.first.create_cluster()
        cls.second.create_cluster()
        store_photo(cls.first)

    def set_up_standby(self, source: Shell, standby: Shell) -> None:
        create, start, check = steps("second_site", "Set up a standby")
        key = dict(re.findall(r"(?m)^(\w+) +(\S+)$", source.run(create)))
        standby.values |= {"KEY_ID": key["access_key_id"], "SECRET": key["secret_access_key"],
                           "s3.example.org": f"127.0.0.{source.number}"}
        standby.run(start)
        standby.wait(check)
        standby.values[EXAMPLE_TIME] = now()
        standby.run("predastore standby status --wait")

    def fail_over(self, source: Shell, standby: Shell) -> None:
        demote, preview, promote, check = steps("lost_site", "Fail over")
        source.run(demote)
        standby.wait(preview, codes=(PREVIEW,))  # One request waits only 8 s for the last writes.
        standby.run(promote)
        standby.run(check)
        expect_photo(standby)

    def test_1_scheduled_backups_and_replication(self) -> None:
        first, second = self.first, self.second
        key, secret = second.env["AWS_ACCESS_KEY_ID"], second.env["AWS_SECRET_ACCESS_KEY"]
        first.values |= {"KEY_ID": key, "s3.example.com": "127.0.0.2:9000"}
        (first.directory / "secret.txt").write_text(secret)
        (first.directory / "key.toml").write_text(
            f'access_key_id = "{key}"\nsecret_access_key = "{secret}"\n')
        second.s3.create_bucket(Bucket="backups")
        _, schedule, check = steps("metadata", "Back up the metadata")
        first.run(schedule)
        first.wait(check)
        first.run("predastore meta schedule --off")

        second.run("predastore bucket create photos-copy --versioning on")
        target, rule, status, verify = steps("second_site", "Replicate a bucket")
        first.run(target)
        first.run(rule)
        first.wait(status)
        first.run(verify)
        expect_photo(second, "photos-copy")
        first.run("predastore replication pause photos")
        resume, verify = steps("second_site", "Replication after a restore")
        first.run(resume)
        first.wait(status)
        first.run(verify)
        first.run("predastore bucket replication rm photos all")

    def test_2_standby_and_drill(self) -> None:
        self.set_up_standby(self.first, self.second)
        follow(self.second, "second_site", "Run a drill")

    def test_3_deleted_objects_and_ransomware(self) -> None:
        photo = {"Bucket": "photos", "Key": "cat.jpg"}
        version = self.first.s3.head_object(**photo)["VersionId"]
        self.first.s3.delete_object(**photo, VersionId=version)
        self.second.run("predastore standby status --wait")
        follow(self.second, "deleted_objects", "Restore from a standby")
        expect_photo(self.second, "recovered")
        self.second.values["KEY_ID"] = self.first.env["AWS_ACCESS_KEY_ID"]
        follow(self.second, "lost_site", "Recover from ransomware")
        expect_photo(self.second)
        self.first.s3.put_object(**photo, Body=PHOTO)
        self.second.run("predastore standby resume; predastore standby status --wait")

    def test_4_fail_over_and_return(self) -> None:
        self.fail_over(self.first, self.second)
        self.set_up_standby(self.second, self.first)
        self.fail_over(self.second, self.first)


if __name__ == "__main__":
    harness.main()
