#!/usr/bin/env python3
"""With four loops, a busy leader moves its cluster port to a thread, and loses no write."""
import concurrent.futures
import itertools
import pathlib
import threading

from botocore.exceptions import BotoCoreError, ClientError

import harness
from harness import KIB, Pattern

WRITERS = 6


class PortThread(harness.ClusterTest):
    cluster_options = {"settings": "[server]\nthreads = 4\n"}

    def wakeups(self, node):
        for task in pathlib.Path(f"/proc/{self.cluster.pid(node)}/task").iterdir():
            status = harness.read_process_file(task / "status")
            if "cluster port" in status:
                return int(status.partition("\nvoluntary_ctxt_switches:")[2].split()[0])
        raise AssertionError(f"node {node} has no thread for its cluster port")

    def wait_for_offload(self, nodes):
        """Returns the node whose thread works, which is a leader."""
        before = {node: self.wakeups(node) for node in nodes}

        def busy_nodes():
            return [node for node in nodes if self.wakeups(node) > before[node] + 100]

        return harness.wait_for("a port's thread works", busy_nodes, 120)[0]

    def test_writes_survive_the_crash_and_the_shutdown_of_a_busy_leader(self):
        self.cluster.query("cluster", "set", "--inline-max", 64 * KIB)
        bucket, ledger, is_over = self.bucket(), harness.Ledger(), threading.Event()

        def write(user, client):
            for number in itertools.takewhile(lambda _: not is_over.is_set(), itertools.count()):
                size = 60 * KIB if number % 4 else 4 * KIB  # inline, so Raft carries the data
                try:
                    ledger.put(client, bucket, f"{user}/{number}", Pattern(number + user, size))
                except (BotoCoreError, ClientError):
                    is_over.wait(0.1)

        clients = [self.cluster.boto3(node) for node in (1, 2, 3)]
        with concurrent.futures.ThreadPoolExecutor(WRITERS) as pool:
            writers = [pool.submit(write, user, clients[user % 3]) for user in range(WRITERS)]
            try:
                leader = self.wait_for_offload({1, 2, 3})
                harness.wait_for("writes succeed", lambda: len(ledger.objects) > 30, 120)
                self.cluster.kill(leader)
                self.wait_for_offload({1, 2, 3} - {leader})
                self.cluster.stop()
            finally:
                is_over.set()
            for writer in writers:
                writer.result()
        self.cluster.start_all()
        self.assertGreater(ledger.verify(self.cluster.boto3(leader)), 30)
        self.cluster.expect_not_logged("assertion")


if __name__ == "__main__":
    harness.main()
