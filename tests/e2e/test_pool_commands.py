#!/usr/bin/env python3
"""Buckets and classes select pools, and the rings follow the drives."""

import os

import harness
from harness import Pattern
from pool_fixtures import PooledCluster, PooledMachineTest, wait_for_pools

BODY = Pattern(1, 300_000).bytes()


def expect_error(site, message, command):
    done = site.run_admin(*command.split())
    assert done.returncode != 0 and message in done.stderr, done


class OneMachine(PooledMachineTest):
    def test_one_pool_is_never_named(self):
        self.start()
        for command in ("bucket ls", "bucket show data", "class ls", "ring show", "node ls"):
            for options in ([], ["--output", "json"]):
                self.assertNotIn("pool", self.cli(*command.split(), *options).stdout.lower())

    def test_a_disk_does_not_join_the_system_disk_by_default(self):
        self.start("--pool", "hdd=hdd{1...3}")
        expect_error(self, "--pool hdd, or with --pool default", "drive add hdd4")
        expect_error(self, "predastore drive add", "drive replace hdd4")
        self.cli("drive", "add", "hdd4", "--pool", "default")
        wait_for_pools(self, default=2, hdd=3)
        self.cli("pool", "set", "hdd", "--for-new-buckets")
        self.cli("drive", "rm", "hdd4")
        self.cli("drive", "add", "hdd5", "--pool", "hdd")
        wait_for_pools(self, default=1, hdd=4)

    def test_a_rejected_drive_is_left_as_it_was(self):
        self.start("--pool", "hdd=hdd{1...3}")
        disk = self.base / "hdd4"
        self.assertNotIn("was created", self.run_admin("drive", "add", disk / "data").stderr)
        self.assertFalse(disk.exists())
        if os.geteuid() == 0:
            disk.mkdir()
            os.chown(disk, 65534, 65534)
            expect_error(self, "--pool hdd", f"drive add {disk}")
            self.assertEqual((disk.stat().st_uid, disk.stat().st_gid), (65534, 65534))

    def test_a_machine_whose_drives_all_have_labels(self):
        self.start("ssd2", "ssd3", "--pool", "ssd", "--pool", "hdd=hdd{1...3}")
        self.expect_log("with 6 drives (2+1)")
        self.assertIn("copies = 2", self.config.read_text())
        bucket = self.query("bucket", "show", "data")
        self.assertEqual((bucket["pool"], bucket["rs"]), ("ssd", "2+1"))
        self.cli("class", "set", "STANDARD_IA", "--pool", "hdd")
        self.cli("pool", "set", "ssd", "--overflow", "hdd")
        before = self.query("class", "ls"), self.query("bucket", "ls"), self.query("ring", "show")
        for message, command in [
            ("unknown pool default", "bucket set data --pool default"),
            ("unknown pool tape", "bucket create other --pool tape"),
            ("unknown pool tape", "class set GLACIER_IR --pool tape"),
            ("needs 6 drives", "bucket set data --pool hdd --rs 4+2 --compression zstd --force"),
            ("cycle", "pool set hdd --overflow ssd"),
            ("invalid pool name", "bucket set data --pool HDD"),
        ]:
            expect_error(self, message, command)
        after = self.query("class", "ls"), self.query("bucket", "ls"), self.query("ring", "show")
        self.assertEqual(after, before)
        classes = ("STANDARD", "STANDARD_IA")
        for name in classes:
            self.s3.put_object(Bucket="data", Key=name, Body=BODY, StorageClass=name)
        harness.wait_for(
            "each class is in its pool",
            lambda: [self.pools_of("data", name) for name in classes] == [{"ssd"}, {"hdd"}],
        )
        self.cli("pool", "set", "hdd", "--for-new-buckets")
        self.assertEqual(self.query("bucket", "create", "cold")["pool"], "hdd")
        self.assertNotIn("pool", self.query("class", "rm", "STANDARD_IA"))


class FourNodes(harness.ClusterTest):
    cluster_class = PooledCluster
    cluster_options = {"nodes": 4}

    def test_a_pool_keeps_its_nodes_and_a_weak_one_needs_force(self):
        cluster = self.cluster
        wait_for_pools(cluster, default=4, ssd=3)
        cluster.query("bucket", "create", "hot", "--pool", "ssd")
        advice = "the pool ssd would have 2. First run `predastore drive add PATH --pool ssd`"
        expect_error(cluster, advice, "node drain n3 --force")
        (cluster.base / "scratch").mkdir()
        cluster.query("drive", "add", cluster.base / "scratch", "--pool=scratch", "--node=n1")
        choice = "bucket set hot --pool scratch --rs 1+0"
        expect_error(cluster, "fewer node failures", choice)
        self.assertEqual(cluster.query(*choice.split(), "--force")["pool"], "scratch")
        staged = cluster.query("ring", "assign", "n1", "--zone", "east")["staged"]
        cluster.query("ring", "apply", "--sum", staged["sum"])
        rings = cluster.query("ring", "show")["pools"]
        zones = {name: ring["slots"][0]["zone"] for name, ring in rings.items()}
        self.assertEqual(zones, {"scratch": "east", "ssd": "east"})


if __name__ == "__main__":
    harness.main()
