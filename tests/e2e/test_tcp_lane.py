#!/usr/bin/env python3
"""The TCP lane on a joined cluster with two event loops: switching, fallback and revocation."""
import contextlib
import itertools
import os
import re
import socket
import subprocess
import threading
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import harness
from harness import MIB, Pattern
from joined_cluster import JoinedClusterTest

NO_RETRIES = {"retries": {"max_attempts": 0}}
OBJECT_BYTES = 2 * MIB


class TcpLane(JoinedClusterTest):
    cluster_options = {"threads": 2}

    def setUp(self) -> None:
        self.cluster.wait_healthy()
        self.name = self.bucket()
        self.ledger = harness.Ledger()
        self.ledger.put(self.s3, self.name, "first", Pattern(0, OBJECT_BYTES))

    def port(self, node: int) -> int:
        return self.cluster.s3_port + node - 1 - harness.CLUSTER_BELOW

    def sockets(self, node: int, *options: str) -> str:
        """Describes the established TCP connections that a node has accepted."""
        return subprocess.run(["ss", "-Htn", *options, "state", "established", "sport", "=",
                               str(self.port(node))],
                              check=True, capture_output=True, text=True).stdout

    def tcp_bytes(self) -> int:
        details = "".join(self.sockets(node, "-i") for node in (1, 2, 3))
        return sum(map(int, re.findall(r"bytes_(?:sent|received):(\d+)", details)))

    def wait_for_lanes(self, *lanes: str | None) -> dict:
        return self.cluster.wait_for_status(
            lambda status: tuple(node.get("bulk_transport") for node in status["nodes"]) == lanes)

    def switch(self, transport: str) -> None:
        shown = self.cluster.query("cluster", "set", "--bulk-transport", transport)
        self.assertEqual(shown["bulk_transport"], transport)
        self.wait_for_lanes(transport, transport, transport)

    def wait_for_tcp_traffic(self) -> None:
        wanted = self.tcp_bytes() + 3 * OBJECT_BYTES
        harness.wait_for("shard data flows over TCP", lambda: self.tcp_bytes() > wanted, 60)

    @contextlib.contextmanager
    def load(self, *, writes: bool) -> Iterator[None]:
        """Two clients of n1, one for each event loop. Any failed request fails the test."""
        done = threading.Event()
        expected = Pattern(0, OBJECT_BYTES).bytes()

        def work(worker: int, client: object) -> None:
            for count in itertools.count(1):
                if writes:
                    self.ledger.put(client, self.name, f"w{worker}", Pattern(count, OBJECT_BYTES))
                body = client.get_object(Bucket=self.name, Key="first")["Body"].read()
                self.assertTrue(body == expected, "the download differs from the upload")
                if done.wait(0.2):
                    return

        with ThreadPoolExecutor(2) as pool:
            workers = [pool.submit(work, worker, self.cluster.boto3(1, config=NO_RETRIES))
                       for worker in range(2)]
            try:
                yield
            finally:
                done.set()
                for worker in workers:
                    worker.result()
        self.ledger.verify(self.s3)

    def test_a_switching_under_load_fails_no_request(self) -> None:
        self.assertEqual(self.cluster.query("cluster", "show")["bulk_transport"], "quic")
        self.assertIn("transferred over QUIC", self.cluster.status_text())
        rejected = self.cluster.run("cluster", "set", "--bulk-transport", "udp",
                                    "--dir", self.cluster.dir, check=False)
        self.assertEqual(rejected.returncode, 2)
        with self.load(writes=True):
            self.switch("tcp")
            self.wait_for_tcp_traffic()
            self.assertIn("transferred over TCP\n", self.cluster.status_text())
            self.switch("tcp-unencrypted")
            self.wait_for_tcp_traffic()
            self.switch("quic")
            harness.wait_for("the TCP connections are closed", lambda: not self.tcp_bytes(), 60)

    def test_b_a_port_in_use_is_reported(self) -> None:
        self.switch("quic")
        with socket.create_server(("127.0.0.1", self.port(2))):
            self.cluster.query("cluster", "set", "--bulk-transport", "tcp")
            harness.wait_for("status names the port", lambda: re.search(
                rf"node n2 cannot accept shard data over TCP: .*:{self.port(2)}",
                self.cluster.status_text()), 60)
            self.ledger.put(self.s3, self.name, "meanwhile", Pattern(1, OBJECT_BYTES))
            self.ledger.verify(self.s3)
        self.wait_for_lanes("tcp", "tcp", "tcp")

    @unittest.skipUnless(os.geteuid() == 0, "only root can filter packets")
    def test_c_downloads_continue_when_the_tcp_ports_are_blocked(self) -> None:
        if os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{os.getppid()}/ns/net"):
            self.skipTest("the test has no network namespace")
        self.switch("tcp")
        ports = ", ".join(str(self.port(node)) for node in (1, 2, 3))
        with self.load(writes=False):
            self.wait_for_tcp_traffic()
            subprocess.run(["nft", "add table inet lane; "
                            "add chain inet lane in { type filter hook input priority 0; }; "
                            f"add rule inet lane in tcp dport {{ {ports} }} drop"], check=True)
            try:
                status = self.wait_for_lanes("mixed", "mixed", "mixed")
                self.assertIn("node n1 falls back to QUIC", "\n".join(status["warnings"]))
                self.ledger.put(self.s3, self.name, "blocked", Pattern(1, OBJECT_BYTES))
            finally:
                subprocess.run(["nft", "delete table inet lane"], check=True)
        status = self.wait_for_lanes("tcp", "tcp", "tcp")
        self.assertNotIn("QUIC", "\n".join(status["warnings"]))

    def test_d_a_killed_node_returns_to_the_lane(self) -> None:
        self.switch("tcp")
        with self.load(writes=False):
            self.wait_for_tcp_traffic()
            self.cluster.kill(3)
            self.wait_for_lanes("tcp", "tcp", None)
            self.cluster.start(3)
            harness.wait_for("n3 accepts connections", lambda: self.sockets(3), 60)
            self.wait_for_lanes("tcp", "tcp", "tcp")

    def test_e_a_revoked_node_loses_its_open_connections(self) -> None:
        self.switch("tcp-unencrypted")  # it also has TLS connections, for other bulk requests

        def has_connections() -> bool:
            ports = " or ".join(f"dport = {self.port(node)}" for node in (1, 2))
            dialled = subprocess.run(["ss", "-Htnp", "state", "established", f"( {ports} )"],
                                     check=True, capture_output=True, text=True).stdout
            return f"pid={self.cluster.pid(3)}," in dialled or bool(self.sockets(3))

        harness.wait_for("n3 has TCP connections", has_connections, 60)
        config = self.cluster.config(3)
        certificate = config.parent / re.search(r'certificate = "(.+)"', config.read_text())[1]
        serial = re.search(r"serial +(\w+)", self.cluster.run("cert", "show", certificate).stdout)
        self.cluster.run("cert", "revoke", serial[1], "--config", self.cluster.config(1))
        harness.wait_for("n3 has no TCP connections", lambda: not has_connections(), 60)
        self.ledger.verify(self.s3)


if __name__ == "__main__":
    harness.main()
