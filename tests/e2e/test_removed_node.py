#!/usr/bin/env python3
"""A node that missed its own removal learns of it from the nodes that reject it."""
import ssl
import subprocess
import time

import harness
import openapi

ANNOUNCEMENT = "this node was removed from the cluster and stopped serving"
MEMBERS = 1, 2, 3


class RemovedNode(harness.ClusterTest):
    """The tests run in the order of their names, because each changes the cluster."""

    cluster_options = {"nodes": 5}

    def remove(self, number):
        """Returns when all remaining nodes reject its certificate."""
        self.cluster.wait_for_report("node ls", lambda report: any(
            node["name"] == f"n{number}" and not node["up"] for node in report["nodes"]))
        self.cluster.query("node", "rm", f"n{number}", "--dead")
        context = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        home = self.cluster.config(number).parent
        context.load_cert_chain(home / "node.pem", home / "node.key")
        first_port = self.cluster.s3_port - harness.ADMIN_BELOW
        clients = [openapi.Client(first_port + other - 1, context) for other in range(1, 6)
                   if other != number and self.cluster.is_running(other)]
        harness.wait_for("the others reject it", lambda: all(
            client.ask("GET", "/v1/status")[0] == 403 for client in clients), 60)

    def expect_removed(self, number):
        self.cluster.expect_log(ANNOUNCEMENT, number)
        screen = self.cluster.through(number).wait_for_status_text(
            f"this machine's node n{number} was removed")
        self.assertNotIn("predastore recover", screen)
        for member in MEMBERS:
            self.cluster.expect_not_logged(ANNOUNCEMENT, member)

    def test_1_a_node_that_was_paused(self):
        self.cluster.pause(4)
        self.remove(4)
        self.cluster.resume(4)
        self.addCleanup(self.cluster.kill, 4)
        self.expect_removed(4)

    def test_2_a_node_that_was_stopped_needs_a_majority_of_the_last_members(self):
        members = self.cluster.config(5).with_suffix(".toml.members")
        address = f":{self.cluster.s3_port + 3}".encode()
        harness.wait_for("n5 forgets n4", lambda: address not in members.read_bytes(), 60)
        self.cluster.kill(5)
        self.remove(5)
        self.cluster.pause(2)
        self.cluster.pause(3)
        # `demo start` would wait until the node serves.
        with self.cluster.log_file(5).open("ab") as log:
            server = subprocess.Popen(
                [harness.BINARY, "server", "--config", self.cluster.config(5)],
                stdout=log, stderr=log)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        self.cluster.expect_log("a peer rejected this node as removed", 5)
        time.sleep(8)  # longer than a read of the metadata may take
        self.cluster.expect_not_logged(ANNOUNCEMENT, 5)

        # That makes two of three members, but only half of the nodes in its configuration.
        self.cluster.resume(2)
        self.expect_removed(5)
        self.cluster.resume(3)
        self.assertIsNone(server.poll(), "a service manager would restart it forever")


if __name__ == "__main__":
    harness.main()
