#!/usr/bin/env python3
"""A cluster with a peer list moves to another domain."""

import harness
from declared_server import kill, s3_client
from harness import KIB, Pattern
from test_peers import PodTest


class HostNames(PodTest):
    def test_all_host_names_and_addresses_change_with_several_loops(self):
        self.start(1, 2, 3)
        for i in self.pods:
            self.wait_for_probe(i, "health")
        self.write_objects()
        for i, pod in self.pods.items():
            kill(pod)
            self.network.change_address(i, f"10.77.0.{110 + i}")
            with (self.base / f"volume-{i}/predastore.toml").open("a") as config:
                config.write("\n[server]\nthreads = 3\n")
        self.domain = "moved.test"
        self.start(1, 2, 3)
        moved = {f"pod-{i}.moved.test:7700" for i in self.pods}
        self.wait_for_status(
            lambda status: {node["cluster_address"] for node in status["nodes"]} == moved,
            state="healthy")
        for i in self.pods:
            self.wait_for_probe(i, "health")
            for client in [s3_client(self.address(i)) for _ in range(3)]:  # one for each loop
                seed = len(self.ledger.objects)
                self.ledger.put(client, "files", f"k{seed}", Pattern(seed, 200 * KIB))
                self.ledger.verify(client)


if __name__ == "__main__":
    harness.main()
