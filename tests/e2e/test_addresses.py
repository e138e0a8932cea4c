#!/usr/bin/env python3
"""Clusters whose addresses change, and restores with an outdated list of members."""

import os
import re
import shutil
import unittest
from unittest import mock

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from lost_metadata import run_restore, wait_for_recovery_point

SECRET = "0123456789abcdef" * 2


@unittest.skipIf(os.geteuid() != 0, "the fixed ports need a network namespace")
class Addresses(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        self.servers = {}
        self.hosts = {}
        self.ledger = Ledger()
        self.has_peer_list = True

    def config(self, number):
        return self.base / f"v{number}/predastore.toml"

    def start(self, *numbers):
        for number in numbers:
            variables = ROOT_KEY | {
                "PREDASTORE_HOST": self.hosts[number],
                "PREDASTORE_BUCKETS": "files",
                "PREDASTORE_BULK_TRANSPORT": "tcp",
            }
            if self.has_peer_list:
                variables["PREDASTORE_PEERS"] = ",".join(self.hosts.values())
                variables["PREDASTORE_CLUSTER_SECRET"] = SECRET
            elif len(self.hosts) > 1:  # The volumes of former peers are encrypted.
                variables["PREDASTORE_RECOVERY_SECRET"] = SECRET
            command = [BINARY, "server", f"v{number}"]
            self.servers[number] = self.spawn(command, variables, f"v{number}")

    def stop_all(self):
        while self.servers:
            kill(self.servers.popitem()[1])

    def endpoint(self, number=1):
        return f"http://{self.hosts[number]}:9000"

    def run_admin(self, *words):
        command = [BINARY, *words, "--config", self.config(len(self.hosts))]
        return self.execute(command, {"PREDASTORE_RECOVERY_SECRET": SECRET})

    def run_at(self, *last_bytes):
        """Restarts all nodes at these addresses, and reads and writes through each."""
        self.stop_all()
        self.hosts = {i: f"127.0.0.{byte}" for i, byte in enumerate(last_bytes, 1)}
        self.start(*self.hosts)
        expected = {}
        for number, host in self.hosts.items():
            self.wait_for_probe(number, "ready")
            node_id = re.search(r'\[node\]\nid = "(.*)"', self.config(number).read_text())[1]
            expected[node_id] = (f"{host}:7700", f"{host}:9000")

        def is_stored(status):
            return expected == {
                node["id"]: (node["cluster_address"], node["s3_address"])
                for node in status["nodes"]
            }

        self.wait_for_status(is_stored, state="healthy")
        for number, host in self.hosts.items():
            self.wait_for_probe(number, "health")
            client = s3_client(f"{host}:9000")
            seed = len(self.ledger.objects)
            self.ledger.put(client, "files", f"k{seed}", Pattern(seed, 200 * KIB))
            self.ledger.verify(client)

    def test_a_single_node_moves(self):
        self.has_peer_list = False
        self.run_at(11)
        self.run_at(21)

    def test_two_nodes_swap_addresses_without_a_peer_list(self):
        self.run_at(11, 12)
        self.has_peer_list = False
        self.run_at(12, 11)

    def test_a_new_peer_takes_the_address_that_a_member_is_named_after(self):
        self.run_at(11, 12)
        self.run_at(11, 22)
        self.run_at(11, 22, 12)

    def test_voters_and_a_non_voter_move_and_restart(self):
        self.run_at(11, 12, 13, 14)
        self.run_at(24, 23, 22, 21)
        for number in self.hosts:
            members = self.config(number).with_suffix(".toml.members")
            self.wait_for(
                f"{members} has no old address",
                lambda members=members: not re.search(rb"127\.0\.0\.1\d:", members.read_bytes()),
            )
        self.has_peer_list = False
        self.run_at(24, 23, 22, 21)
        # The configuration of v4 has the old addresses of the other nodes.
        kill(self.servers.pop(4))
        self.wait_for("another node responds", lambda: self.run_admin("key", "ls").returncode == 0)

    @mock.patch.dict(os.environ, PREDASTORE_CLUSTER_SECRET=SECRET)
    def test_a_restore_finds_members_that_no_local_file_names(self):
        self.run_at(11, 12, 13)
        wait_for_recovery_point(self.expect_status)
        self.stop_all()
        for number in self.hosts:
            shutil.rmtree(self.base / f"v{number}/data/meta")
        for path in list(self.base.glob("v1/**/*.members")):
            path.unlink()
        self.assertNotIn("127.0.0.12", self.config(1).read_text())

        def prints(text):
            return lambda: text in run_restore(self.config(1), "--dry-run").stdout

        self.start(2)
        self.wait_for("the silent node is named", prints("reach 127.0.0.13 at 127.0.0.13:7700"))
        self.start(3)
        self.wait_for("all drives are searched", prints("3 with journal files"))
        self.assertEqual(run_restore(self.config(1), "--yes").returncode, 0)
        self.run_at(11, 12, 13)

    @mock.patch.dict(os.environ, PREDASTORE_CLUSTER_SECRET=SECRET)
    def test_a_restore_names_a_stopped_member_that_only_the_checkpoint_has(self):
        self.run_at(11, 12)
        wait_for_recovery_point(self.expect_status)
        self.stop_all()
        shutil.rmtree(self.base / "v1/data/meta")
        for path in list(self.base.glob("v1/**/*.members")):
            path.unlink()
        done = run_restore(self.config(1), "--yes")
        self.assertIn("127.0.0.12 at 127.0.0.12:7700, which only the metadata", done.stdout)
        self.assertFalse((self.base / "v1/data/meta/replica").exists())
        done = run_restore(self.config(1), "--yes", "--without-node", "127.0.0.12")
        self.assertEqual(done.returncode, 0)


if __name__ == "__main__":
    harness.main()
