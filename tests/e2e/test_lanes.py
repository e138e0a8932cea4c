#!/usr/bin/env python3
"""The three transports of shard data on four event loops: selection, bit rot, and bad networks."""
import contextlib
import itertools
import os
import pathlib
import socket
import subprocess
from collections.abc import Iterator
from unittest import mock

import harness
import outcomes
from harness import KIB, MIB, Pattern
from joined_cluster import JoinedClusterTest

UNENCRYPTED = "tcp-unencrypted"
RISK = "read, forge and overwrite object data"
NODES = (1, 2, 3)
ETH_P_IP, SO_RCVBUFFORCE = 0x0800, 33


class Lanes(JoinedClusterTest):
    cluster_options = {"threads": 4, "init_options": ("--bulk-transport", UNENCRYPTED)}

    def setUp(self) -> None:
        self.cluster.wait_healthy()
        self.name = self.bucket()
        self.ledger = harness.Ledger()
        self.ports = [self.cluster.s3_port + node - 1 - harness.CLUSTER_BELOW for node in NODES]

    def wait_for_lane(self, transport: str) -> None:
        self.cluster.wait_for_status(lambda status: all(
            node.get("bulk_transport") == transport for node in status["nodes"]))

    def switch(self, transport: str) -> None:
        done = self.cluster.run("cluster", "set", "--bulk-transport", transport,
                                "--dir", self.cluster.dir)
        self.assertEqual(RISK in done.stderr, transport == UNENCRYPTED)
        self.wait_for_lane(transport)

    def restart(self, node: int, **variables: str) -> None:
        self.cluster.kill(node)
        with mock.patch.dict(os.environ, variables):
            self.cluster.start(node)

    def require_private_network(self) -> None:
        if os.geteuid() != 0 or (os.readlink("/proc/self/ns/net") ==
                                 os.readlink(f"/proc/{os.getppid()}/ns/net")):
            self.skipTest("the test has no network namespace")

    @contextlib.contextmanager
    def packet_rule(self, protocol: str, rule: str) -> Iterator[None]:
        """Applies an nftables rule to the packets from and to the cluster ports."""
        self.require_private_network()
        ports = ", ".join(map(str, self.ports))
        rules = "".join(f"add rule ip lanes in {protocol} {side} {{ {ports} }} {rule}; "
                        for side in ("sport", "dport"))
        subprocess.run(["nft", "add table ip lanes; add chain ip lanes in "
                        "{ type filter hook input priority 0; }; " + rules], check=True)
        try:
            yield
        finally:
            subprocess.run(["nft", "delete table ip lanes"], check=True)

    def is_upload_visible(self) -> bool:
        """Whether the packets between nodes contain the plaintext of an upload."""
        marker = os.urandom(16)
        with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM) as capture:
            capture.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 * MIB)
            capture.bind(("lo", ETH_P_IP))
            self.s3.put_object(Bucket=self.name, Key="marked", Body=marker * (16 * KIB))
            with contextlib.suppress(BlockingIOError):
                while packet := capture.recv(65536, socket.MSG_DONTWAIT):
                    if int.from_bytes(packet[22:24], "big") in self.ports and marker in packet:
                        return True
        return False

    def test_a_init_selects_the_lane_and_no_restart_downgrades_it(self) -> None:
        self.wait_for_lane(UNENCRYPTED)
        self.assertRegex(self.cluster.status_text(), f"NOT ENCRYPTED: .*{RISK}")
        self.switch("tcp")
        self.restart(1)
        self.restart(3, PREDASTORE_BULK_TRANSPORT=UNENCRYPTED)
        self.wait_for_lane("tcp")
        self.assertEqual(self.cluster.query("cluster", "show")["bulk_transport"], "tcp")
        self.assertNotIn(RISK, self.cluster.status_text())

    def test_b_only_the_unencrypted_lane_exposes_data(self) -> None:
        self.require_private_network()
        for transport in ("tcp", "quic"):
            self.switch(UNENCRYPTED)
            harness.wait_for("an upload is visible", self.is_upload_visible, 60)
            self.switch(transport)
            self.assertFalse(any(self.is_upload_visible() for _ in range(3)))

    def test_c_status_suggests_tcp_when_quic_loses_packets(self) -> None:
        def has_hint() -> bool:
            self.ledger.put(self.s3, self.name, "lossy", Pattern(0, 2 * MIB))
            return "cluster set --bulk-transport tcp" in self.cluster.status_text()

        self.switch("quic")
        with self.packet_rule("udp", "meta length > 1000 numgen inc mod 20 == 0 drop"):
            harness.wait_for("status has the hint", has_hint, 90)
        self.ledger.verify(self.s3)

    def test_d_damaged_packets_are_never_stored_or_served(self) -> None:
        self.switch(UNENCRYPTED)
        self.ledger.put(self.s3, self.name, "before", Pattern(0, 2 * MIB))
        client = self.cluster.boto3(1, config={"retries": {"max_attempts": 0}})
        numbers = itertools.count(1)

        def is_upload_rejected() -> bool:
            number = next(numbers)
            try:
                self.ledger.put(client, self.name, str(number), Pattern(number, MIB))
            except client.exceptions.ClientError as error:
                harness.log(f"upload {number}: {error}")
                return True
            return False

        # Loopback verifies no TCP checksums. Byte 240 of a large packet is almost always payload.
        damage = f"meta length > 16000 numgen inc mod 3 == 0 @th,{240 * 8},16 set 0x5aa5"
        with self.packet_rule("tcp", damage):
            with contextlib.suppress(outcomes.Unreadable):
                self.ledger.verify(client, "through a damaging network")
            harness.wait_for("a damaged upload is rejected", is_upload_rejected, 90)
        self.cluster.wait_healthy()
        self.ledger.verify(self.s3)
        self.cluster.stop()
        self.addCleanup(self.cluster.start_all)
        for node in NODES:
            self.cluster.run("fsck", "--config", self.cluster.config(node))

    def test_e_bit_rot_is_never_served_and_is_healed_on_each_lane(self) -> None:
        for transport in ("quic", "tcp", UNENCRYPTED):
            self.switch(transport)
            self.check_bit_rot(transport)

    def check_bit_rot(self, key: str) -> None:
        body = os.urandom(MIB)
        needle = body[300_000:300_032]

        def find_needle() -> tuple[pathlib.Path, int] | None:
            for path in self.cluster.dir.glob("n*/data/drives/*/shards/*.shard"):
                with contextlib.suppress(FileNotFoundError, ValueError):
                    return path, path.read_bytes().index(needle)
            return None

        def is_healed() -> bool:
            for client in remotes:
                if client.get_object(Bucket=self.name, Key=key)["Body"].read() != body:
                    raise outcomes.DataLoss(f"a download over {key} returned damaged bytes")
            return find_needle() is not None

        self.s3.put_object(Bucket=self.name, Key=key, Body=body)
        self.cluster.wait_healthy()
        path, offset = harness.wait_for("the shard is stored", find_needle, 60)
        with path.open("r+b") as shard:
            shard.seek(offset)
            shard.write(bytes([needle[0] ^ 1]))
        holder = int(path.relative_to(self.cluster.dir).parts[0][1:])
        # The node with the parity shard may not fetch the damaged one.
        remotes = [self.cluster.boto3(node) for node in NODES if node != holder]
        harness.wait_for(f"the shard is rebuilt over {key}", is_healed, 120)
        self.cluster.wait_healthy()


class LaneVariable(JoinedClusterTest):
    def test_the_variable_affects_only_its_own_node(self) -> None:
        def unencrypted_nodes() -> list[int]:
            nodes = self.cluster.expect_status()["nodes"]
            return sorted(int(node["name"][1:]) for node in nodes if node.get("bulk_unencrypted"))

        name, ledger, enabled = self.bucket(), harness.Ledger(), []
        for node in (3, 2, 1):
            self.assertEqual(self.cluster.query("cluster", "show")["bulk_transport"], "quic")
            self.cluster.kill(node)
            with mock.patch.dict(os.environ, PREDASTORE_BULK_TRANSPORT=UNENCRYPTED):
                self.cluster.start(node)
            enabled.insert(0, node)
            harness.wait_for(f"only {enabled} are unencrypted",
                             lambda: unencrypted_nodes() == enabled, 60)
            self.cluster.wait_healthy()
            ledger.put(self.cluster.boto3(node), name, str(node), Pattern(node, MIB))
        self.assertEqual(self.cluster.query("cluster", "show")["bulk_transport"], UNENCRYPTED)
        self.cluster.run("cluster", "set", "--bulk-transport", "tcp", "--dir", self.cluster.dir)
        harness.wait_for("the setting overrides the variable", lambda: not unencrypted_nodes(), 60)


if __name__ == "__main__":
    harness.main()
