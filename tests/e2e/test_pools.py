#!/usr/bin/env python3
"""Every shard stays in its pool through repair, drain, drive replacement and a restore."""

import shutil

import harness
import test_peers
from declared_server import kill, s3_client
from harness import Ledger, Pattern
from lost_metadata import lose_metadata, restore_cluster, run_restore, wait_for_recovery_point
from observe import only_a_drive_may_fail
from pool_fixtures import FAST_EPOCHS, PooledCluster, PooledMachineTest, label_of, wait_for_pools

GROWTH_MARK = slice(24, 32)  # in a members file


class Objects:
    """A bucket for each pool, with the pool's name."""

    def __init__(self, site, s3, *pools):
        self.site, self.s3, self.ledger = site, s3, Ledger()
        for pool in pools:
            self.add(pool)

    def add(self, pool):
        self.s3.create_bucket(Bucket=pool)
        if pool != "default":
            succeed(self.site, "bucket", "set", pool, "--pool", pool)
        for index in range(8):
            self.ledger.put(self.s3, pool, f"k{index}", Pattern(index, 300_000))

    def check(self, when):
        def misplaced():
            found = {name: self.site.pools_of(*name) for name in self.ledger.objects}
            return {name: pools for name, pools in found.items() if pools != {name[0]}}

        self.site.wait_healthy()
        self.ledger.verify(self.s3, when)
        harness.wait_for(f"all shards are in their pools {when}", misplaced, until=lambda m: not m)


def succeed(site, *words):
    done = site.run_admin(*words)
    assert done.returncode == 0, done


def expect_rejection(site, config, message, *words):
    before = config.read_text()
    done = site.run_admin(*words)
    assert done.returncode != 0 and message in done.stderr, done
    assert config.read_text() == before


def replace_while_running(node, drive):
    drive.rename(f"{drive}.failed")
    node.wait_for_report("drive ls", lambda r: any(d["state"] == "failed" for d in r["drives"]))
    succeed(node, "drive", "replace", drive)


class OneMachine(PooledMachineTest):
    def live_bytes(self):
        return [drive["live_bytes"] for drive in self.report("drive ls")["drives"]]

    def test_shards_stay_in_their_pools(self):
        self.start("ssd2", "ssd3")
        objects = Objects(self, self.s3, "default")
        for words in (["drive", "ls"], ["drive", "ls", "--output", "json"], ["status"]):
            self.assertNotIn("pool", self.run_admin(*words).stdout.lower())
        before = self.live_bytes()
        self.config.write_text(self.config.read_text() + FAST_EPOCHS)
        self.start_pools()
        objects.check("beside a new pool")
        self.assertEqual(self.live_bytes(), [*before, 0, 0, 0])
        objects.add("hdd")
        self.assertRegex(self.cli("drive", "ls").stdout, r"(?s)POOL.* default .* hdd +\S*hdd3")
        for message, *words in [
            ("pool hdd", "remove", "hdd1"),
            ("pool default", "remove", "ssd2"),
            ("is in pool hdd", "add", "hdd1", "--pool", "default"),
            ("invalid pool name", "add", "other", "--pool", "HDD"),
        ]:
            expect_rejection(self, self.config, message, "drive", *words)
        self.assertFalse((self.base / "other").exists())

        self.stop()
        for name in ("ssd2", "hdd2"):
            shutil.rmtree(self.base / name / "shards")
        self.start()
        objects.check("after a repair")
        replace_while_running(self, self.base / "hdd1")
        objects.check("after a replacement")
        self.cli("drive", "add", "hdd4", "--pool", "hdd")
        wait_for_pools(self, default=3, hdd=4)
        self.cli("drive", "remove", "hdd3")
        self.cli("drive", "add", "hdd3")
        self.assertEqual(self.config.read_text().count('pool = "hdd"'), 4)
        self.cli("drive", "remove", "hdd3")
        self.cli("drive", "add", "hdd3", "--pool", "default")
        self.assertEqual(label_of(self.base / "hdd3"), "default")
        objects.check("after a drain")

        wait_for_recovery_point(self.expect_status)
        self.stop()
        for replica in [self.base / "data/data/meta", *self.base.glob("*/metadata/copy/meta")]:
            shutil.rmtree(replica)
        self.assertEqual(run_restore(self.config, "--yes").returncode, 0)
        self.start()
        objects.check("after a restore")

    def test_a_node_without_a_default_pool_keeps_its_labels_without_its_first_disk(self):
        self.start("ssd2", "ssd3", PREDASTORE_POOLS="ssd,hdd=hdd{1...3}")
        self.s3.put_object(Bucket="data", Key="first", Body=bytes(300_000))
        wait_for_pools(self, ssd=3, hdd=3)
        self.wait_for_status(only_a_drive_may_fail)
        objects = Objects(self, self.s3, "ssd", "hdd")
        objects.check("at first")
        self.stop()
        shutil.rmtree(self.base / "data")
        (self.base / "data").mkdir()
        self.start("ssd2", "ssd3")
        objects.check("after the loss of the configuration")
        self.assertEqual(label_of(self.base / "data/data/drives/0"), "ssd")


class FiveNodes(harness.ClusterTest):
    cluster_class = PooledCluster
    cluster_options = {"nodes": 5, "settings": FAST_EPOCHS}

    def test_shards_stay_in_their_pools(self):
        cluster = self.cluster
        wait_for_pools(cluster, default=5, ssd=3)
        objects = Objects(cluster, self.s3, "default", "ssd")
        removal = ["drive", "remove", cluster.ssd(3)]
        expect_rejection(cluster.through(3), cluster.config(3), "pool ssd", *removal)
        expect_rejection(cluster, cluster.config(3), "pool ssd", "node", "drain", "n3")

        cluster.kill(2)
        for drive in (cluster.ssd(2), cluster.dir / "n2/data/drives/0"):
            shutil.rmtree(drive)
        cluster.start(2)
        objects.check("after a repair")
        replace_while_running(cluster.through(1), cluster.ssd(1))
        objects.check("after a replacement")
        wait_for_recovery_point(cluster.expect_status)
        lose_metadata(cluster)
        restore_cluster(cluster)
        objects.check("after a restore")

        for number in (4, 5):
            cluster.ssd(number).mkdir()
            succeed(cluster, "drive", "add", cluster.ssd(number), "--pool=ssd", f"--node=n{number}")
        wait_for_pools(cluster, default=5, ssd=5)
        cluster.wait_for_jobs()
        succeed(cluster.through(3), *removal)
        cluster.wait_for_jobs()
        objects.check("after a node has left the pool")
        succeed(cluster, "node", "drain", "n5")
        cluster.wait_for_jobs()
        objects.check("after a drain")


class Pods(test_peers.PodTest):
    def test_the_founder_rebuilds_the_first_of_its_two_volumes(self):
        self.pools = "ssd,hdd=hdd-{}"
        self.start(1, 2, 3)
        for i in self.pods:
            self.wait_for_probe(i, "health")
        self.write_objects()
        self.wait_healthy()
        ids = self.node_ids()
        members = self.base / "hdd-1/metadata/node/predastore.toml.members"
        self.wait_for(
            "the second volume records that other nodes vote",
            lambda: members.exists() and any(members.read_bytes()[GROWTH_MARK]),
        )
        self.wipe(1)
        (self.base / "volume-1").mkdir()
        self.start(1)
        self.wait_for_probe(1, "ready")
        self.wait_healthy()
        self.assertEqual(self.node_ids(), ids)
        wait_for_pools(self, ssd=3, hdd=3)
        kill(self.pods[2])
        self.wait_for_probe(1, "health")
        self.ledger.verify(s3_client(self.address(1)))


if __name__ == "__main__":
    harness.main()
