#!/usr/bin/env python3
"""A cluster of 32 processes survives two kills, heals, gains a node and drains another.

Every object is verified after each step. Runs only with PREDASTORE_SOAK=1 (scripts/soak).
"""
import os
import subprocess
import unittest

import harness
from harness import KIB, MIB, Ledger, Pattern
from joined_cluster import AUTOMATIC_NODES, JoinedCluster, JoinedClusterTest

NODES = 32
VOTERS = 5
SCHEME, SHARDS_PER_CHUNK = "3+2", 5
BUCKET = "many-nodes"
TIMEOUT_SECONDS = 600


class WideCluster(JoinedCluster):
    """Three nodes to start with, and ports for all that join later."""

    added_server: subprocess.Popen[bytes] | None = None

    def start(self, number: int) -> None:
        if number <= NODES:
            super().start(number)
            return
        # `demo start` manages at most 32 nodes.
        with self.log_file(number).open("ab") as log:
            self.added_server = subprocess.Popen(
                [harness.BINARY, "server", "--config", self.config(number)], stdout=log, stderr=log)
        (self.dir / f"n{number}" / "server.pid").write_text(str(self.added_server.pid))

    def close(self, failed: bool = False) -> None:
        if self.added_server:
            self.added_server.kill()
            self.added_server.wait()
        super().close(failed)

    def _build(self, nodes: int, rs: str) -> None:
        super()._build(AUTOMATIC_NODES, rs)


@unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "only in scripts/soak")
class ManyNodes(JoinedClusterTest):
    cluster_class = WideCluster
    cluster_options = {"nodes": NODES + 1, "threads": 1}

    def setUp(self) -> None:
        self.ledger = Ledger()
        self.running = set(range(1, AUTOMATIC_NODES + 1))

    def voters(self) -> set[int]:
        """The voters that respond to the leader."""
        members = self.cluster.report("meta ls")["members"]
        return {int(each["name"][1:]) for each in members if each["votes"] and each["heard"]}

    def shards(self) -> dict[int, int]:
        """The number of shards on each node that has any."""
        counts = self.cluster.query("ring", "show")["preview"]["shards"]
        return {int(name[1:]): count["before"] for name, count in counts.items() if count["before"]}

    def join(self, count: int) -> list[int]:
        numbers = [self.cluster.join_node() for _ in range(count)]
        self.running.update(numbers)
        self.cluster.assign(*numbers)
        return numbers

    def kill(self, number: int) -> None:
        self.cluster.kill(number)
        self.running.remove(number)

    def write(self, step: str, count: int) -> None:
        """Writes inline and erasure-coded objects, through a voter and a node without a replica."""
        clients = [self.cluster.boto3(number) for number in (min(self.running), max(self.running))]
        for i in range(count):
            size = MIB + i if i % 20 == 0 else [KIB, 70 * KIB, 200 * KIB][i % 3] + i
            self.ledger.put(clients[i % 2], BUCKET, f"{step}/{i:03}", Pattern((step, i), size))

    def verify(self, step: str) -> None:
        s3 = self.cluster.boto3(max(self.running))
        count = self.ledger.verify(s3, step)
        pages = s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET)
        listed = [(BUCKET, entry["Key"]) for page in pages for entry in page["Contents"]]
        self.assertCountEqual(listed, self.ledger.objects.keys())
        harness.log(f"verified {count} objects {step}")

    def wait_settled(self) -> None:
        def has_no_active_job() -> bool:
            jobs = self.cluster.jobs()
            states = {job["state"] for job in jobs}
            self.assertNotIn("failed", states, jobs)
            return states <= {"done"}

        harness.wait_for("all jobs are done", has_no_active_job, TIMEOUT_SECONDS)
        harness.wait_for("five voters respond", lambda: len(self.voters()) == VOTERS,
                         TIMEOUT_SECONDS)
        self.assertEqual(self.cluster.wait_healthy(TIMEOUT_SECONDS)["repair_pending"], 0)
        self.assertEqual(self.cluster.query("ring", "show")["preview"]["shards_moving"], 0)

    def grow_and_fill(self) -> None:
        self.join(NODES - AUTOMATIC_NODES)
        self.wait_settled()
        self.cluster.wait_for_status(rs=SCHEME, seconds=TIMEOUT_SECONDS)
        self.s3.create_bucket(Bucket=BUCKET)
        self.assertEqual(self.cluster.report(f"bucket show {BUCKET}")["rs"], SCHEME)
        self.write("first", 300)
        self.ledger.put(self.s3, BUCKET, "large", Pattern("large", 70 * MIB + 1))
        self.assertEqual(set(self.shards()), self.running)
        self.verify(f"on {NODES} nodes")

    def kill_leader_and_voter(self) -> list[int]:
        members = self.cluster.query("meta", "ls")["members"]
        leader = next(int(member["name"][1:]) for member in members if member["leads"])
        victims = [leader, min(self.voters() - {leader})]
        for number in victims:
            self.kill(number)
        harness.wait_for("the other voters elect a leader",
                         lambda: len(self.voters() & self.running) == VOTERS - 2, TIMEOUT_SECONDS)
        self.verify(f"without the nodes {victims}")
        self.write("degraded", 60)
        self.verify("after writes with two nodes down")
        return victims

    def heal(self, dead: list[int]) -> None:
        """The cluster rebuilds the dead nodes and replaces their votes unattended."""
        total = sum(self.shards().values())
        self.cluster.query("cluster", "set", "--rebuild-after", "1s")
        self.cluster.wait_for_status(lambda status: len(dead) == sum(
            node.get("rebuild_state") == "rebuilt" for node in status["nodes"]),
            seconds=TIMEOUT_SECONDS)
        self.cluster.query("cluster", "set", "--rebuild-after", "1h")
        self.assert_all_shards_on_running_nodes(total)
        self.verify("after the heal")
        for number in dead:
            self.cluster.query("node", "remove", f"n{number}", "--dead")
        self.wait_settled()
        self.verify("after the removal of the dead nodes")

    def drain_voter(self) -> None:
        total, number = sum(self.shards().values()), max(self.voters() - {NODES + 1})
        self.cluster.query("node", "drain", f"n{number}")
        harness.wait_for(f"n{number} is empty and has handed over its vote", lambda: (
            number not in self.shards() and number not in self.voters()), TIMEOUT_SECONDS)
        self.wait_settled()
        self.cluster.query("node", "remove", f"n{number}")
        self.kill(number)
        self.wait_settled()
        self.assert_all_shards_on_running_nodes(total)
        self.verify(f"after the drain of n{number}")

    def assert_all_shards_on_running_nodes(self, total: int) -> None:
        shards = self.shards()
        self.assertEqual(set(shards), self.running)
        self.assertEqual(sum(shards.values()), total)
        self.assertEqual(total % SHARDS_PER_CHUNK, 0)

    def test_two_kills_a_heal_an_added_node_and_a_drain(self) -> None:
        self.grow_and_fill()
        self.heal(self.kill_leader_and_voter())

        total = sum(self.shards().values())
        self.join(1)
        self.wait_settled()
        self.assert_all_shards_on_running_nodes(total)
        self.verify("through the added node")

        self.drain_voter()
        self.write("last", 20)
        self.verify("at the end")


if __name__ == "__main__":
    harness.main()
