#!/usr/bin/env python3
"""Three hosts with a network of their own, and what happens between real hosts: a cable is pulled, one direction fails, large packets
vanish, a host comes back with another address. Nothing acknowledged is lost, and `status` tells the truth all the time."""
import os
import shutil
import time
import unittest

import harness
import hosts
from outcomes import timing

ANSWER_MAX = 4 if os.environ.get("PREDASTORE_SOAK") else 8  # seconds; a busy machine answers later


@unittest.skipUnless(os.geteuid() == 0, "only root makes network namespaces")
class Hosts(unittest.TestCase):
    bulk_transport = "quic"

    @classmethod
    def setUpClass(cls):
        try:
            cls.network = hosts.Network(3)
        except Exception as error:
            raise unittest.SkipTest(f"NOT TESTED: hosts with a network of their own are not possible here: {error}") from error
        cls.addClassCleanup(cls.network.close)
        cls.cluster = hosts.Cluster(cls.network)
        cls.failed = True
        cls.addClassCleanup(lambda: cls.cluster.close(failed=cls.failed))
        cls.ledger = harness.Ledger()
        cls.cluster.wait_healthy()
        cls.cluster.use_bulk_transport(cls.bulk_transport)
        cls.cluster.boto3(1).create_bucket(Bucket="hosts")
        cls.count = 0

    def tearDown(self):
        self.network.heal()
        self.cluster.wait_healthy()
        for i in (1, 2, 3):
            self.ledger.verify(self.cluster.boto3(i), f"through host {i}")
        type(self).failed = False

    def setUp(self):
        type(self).failed = True
        harness.log(self._testMethodName)

    def put(self, through, size):
        """Seconds until it was acknowledged. Errors are errors: an SDK would hide them."""
        type(self).count += 1
        begun = time.monotonic()
        self.ledger.put(self.cluster.boto3(through), "hosts", f"{self.count}", harness.Pattern(self.count, size))
        return time.monotonic() - begun

    def test_a_idle_nodes_use_no_processor(self):
        self.put(1, harness.MIB)
        time.sleep(2)
        before = {i: self.cluster.cpu_seconds(i) for i in (1, 2, 3)}
        time.sleep(4)
        for i, seconds in before.items():
            used = (self.cluster.cpu_seconds(i) - seconds) / 4
            harness.log(f"host {i}: {used:.1%} of a core")
            self.assertLess(used, 0.10)  # 2 % on a quiet machine; the fault was 50

    def test_b_a_cable_is_pulled(self):
        away = self.cluster.leader() % 3 + 1
        near = away % 3 + 1
        self.assertEqual(self.cluster.probe(away, "health"), 200)
        self.network.pull_cable(away)
        for size in (1000, harness.MIB, 1000, harness.MIB):
            took = self.put(near, size)
            harness.log(f"{size} bytes: {took:.1f} s")
            with timing():
                self.assertLess(took, ANSWER_MAX)

        self.cluster.expect_status(state="degraded")
        self.cluster.expect_log('"event":"lost the connection to a node"', near)

    def test_c_one_direction_fails(self):
        leader = self.cluster.leader()
        follower = leader % 3 + 1
        for sender, receiver in ((leader, follower), (follower, leader)):
            with self.subTest(sender=sender, receiver=receiver):
                self.network.drop(sender, receiver)
                for _ in range(6):
                    took = self.put(follower, 1000)
                    harness.log(f"through {follower}: {took:.1f} s")
                    with timing():
                        self.assertLess(took, ANSWER_MAX)

                self.cluster.wait_for_status(lambda status: "cannot reach node" in str(status["reasons"]),
                                             state="degraded", partial=True, seconds=30)
                self.assertEqual(self.cluster.probe(follower, "health"), 200)  # it serves through the third
                self.network.heal()
                self.cluster.wait_healthy()

    def test_d_large_packets_vanish(self):
        self.put(1, harness.MIB)
        clients = [self.cluster.boto3(2) for _ in range(4)]  # one on each event loop
        for client in clients * 2:
            client.put_object(Bucket="hosts", Key="narrow", Body=bytes(harness.MIB))
        self.network.narrow(2, 1300)
        # The TCP lane retransmits for 3 s, and only then does QUIC reduce its packet size.
        limit = ANSWER_MAX if self.bulk_transport == "quic" else max(ANSWER_MAX, 6)
        for through in (1, 2, 3):
            took = self.put(through, harness.MIB)
            harness.log(f"through {through}: {took:.1f} s")
            with timing():
                self.assertLess(took, limit)
        # The other event loops must not have to find the fault again.
        for client in clients:
            response = client.put_object(Bucket="hosts", Key="narrow", Body=bytes(harness.MIB))
            self.assertEqual(response["ResponseMetadata"]["RetryAttempts"], 0)

    @unittest.skipUnless(os.environ.get("PREDASTORE_SOAK") and shutil.which("vde_switch"), "only in scripts/soak")
    def test_f_a_slow_network_that_loses_packets(self):
        self.network.slow(10, 1)
        self.addCleanup(self.network.quick)
        for through in (1, 2, 3):
            for size in (1000, harness.MIB):
                took = self.put(through, size)
                harness.log(f"{size} bytes through {through}: {took:.1f} s")
                with timing():
                    self.assertLess(took, ANSWER_MAX)

    def test_e_a_host_comes_back_with_another_address(self):
        moved = self.cluster.leader() % 3 + 1
        self.cluster.kill(moved)
        old = self.network.addresses[moved]
        self.network.change_address(moved, "10.77.0.77")
        try:
            self.cluster.write_config(moved)  # the others keep their files
            self.cluster.start(moved)
            self.cluster.wait_healthy()
            took = self.put(moved, harness.MIB)
            with timing():
                self.assertLess(took, ANSWER_MAX)
        finally:
            self.assertNotEqual(old, self.network.addresses[moved])


if __name__ == "__main__":
    harness.main()
