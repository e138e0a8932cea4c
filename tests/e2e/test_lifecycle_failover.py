#!/usr/bin/env python3
"""The lifecycle job survives its leader, and stops after a restore of the metadata."""
import concurrent.futures
import shutil

import harness
from harness import wait_for
from lifecycle_cluster import TIMEOUT, LifecycleTest, rule


class LifecycleFailover(LifecycleTest):
    def test_the_next_leader_continues_the_job(self):
        bucket, count = self.bucket("failover"), 300
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: self.put(bucket, f"k{number}"), range(count)))
        self.cluster.query("job", "rate", 1024)  # The job waits after its first batch.
        self.set_rules(bucket, rule(Expiration={"Date": "2020-01-01"}))
        wait_for("the job starts deleting", lambda: len(self.keys(bucket)) < count, TIMEOUT)
        job = self.cluster.jobs("lifecycle")[-1]
        self.assertEqual((job["kind"], job["state"]), ("lifecycle", "running"))
        status = self.cluster.wait_for_status(lambda status: "lifecycle" in status)
        self.assertGreater(status["lifecycle"]["buckets_due"], 0)
        leader = int(status["leader"][1:])
        self.cluster.kill(leader)
        wait_for("the survivors lift the rate limit", lambda: self.cluster.run(
            "job", "rate", 0, "--dir", self.cluster.dir, check=False).returncode == 0, TIMEOUT)
        client = self.cluster.boto3(leader % 3 + 1)
        wait_for("all objects expire", lambda: not self.keys(bucket, client), TIMEOUT)
        self.cluster.start(leader)
        self.cluster.wait_healthy()

    def test_the_restore_of_a_backup_turns_lifecycle_off(self):
        bucket = self.bucket("restored")
        self.cluster.query("lifecycle", "pause")
        self.put(bucket)
        self.set_rules(bucket, rule(Expiration={"Date": "2020-01-01"}))
        backup = self.cluster.base / "backup"
        self.cluster.run("meta", "backup", backup, "--dir", self.cluster.dir)
        self.cluster.stop()
        for number in (1, 2, 3):
            shutil.rmtree(self.cluster.dir / f"n{number}" / "data" / "meta")
        self.cluster.run("meta", "restore", backup, "--config", self.cluster.config(1), "--yes")
        self.cluster.start_all()
        self.cluster.wait_for_warning("lifecycle is off after")
        self.assertEqual(self.cluster.query("lifecycle", "status")["state"], "paused-by-recovery")
        self.assertEqual(len(self.cluster.query("lifecycle", "dry-run", bucket)["actions"]), 1)
        self.assertEqual(self.keys(bucket), ["k"])
        self.cluster.query("lifecycle", "enable")
        wait_for("the object expires", lambda: not self.keys(bucket), TIMEOUT)


if __name__ == "__main__":
    harness.main()
