#!/usr/bin/env python3
"""Objects of 32 MiB between hosts that are 10 ms apart, with 1 % packet loss, on all lanes."""
import collections
import fcntl
import multiprocessing
import os
import random
import select
import socket
import statistics
import struct
import time
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import harness
import hosts
from outcomes import timing

DELAY_SECONDS, LOSS = 0.010, 0.01
TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
BUCKET = "lossy"
BODY = harness.Pattern(1, 32 * harness.MIB).bytes()


def forward(devices: dict[bytes, int]) -> None:
    """Delays and drops IPv4 packets between TUN devices, which are keyed by host address."""
    queue: collections.deque[tuple[float, bytes]] = collections.deque()
    chance = random.Random(1)
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for device in select.select(list(devices.values()), [], [], timeout)[0]:
            try:
                for _ in range(64):
                    packet = os.read(device, 2048)
                    if packet[0] == 0x45 and chance.random() >= LOSS:
                        queue.append((time.monotonic() + DELAY_SECONDS, packet))
            except BlockingIOError:
                pass
        while queue and queue[0][0] <= time.monotonic():
            packet = queue.popleft()[1]
            os.write(devices[packet[16:20]], packet)


def route_through_tun(network: hosts.Network) -> dict[bytes, int]:
    """Routes the traffic between hosts through TUN devices. Clients keep using the bridge."""
    devices = {}
    for host, address in network.addresses.items():
        name = f"wire{host}"
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
        hosts.ip("link", "set", name, "netns", network.holders[host - 1].pid)
        network.on(host, "ip", "link", "set", name, "up", "txqueuelen", 20000)
        for other in set(network.addresses.values()) - {address}:
            network.on(host, "ip", "route", "add", other, "dev", name, "src", address)
        devices[socket.inet_aton(address)] = device
    return devices


def median_rate(what: str, transfer: Callable[[], None]) -> float:
    rates = []
    for _ in range(4):
        begun = time.monotonic()
        transfer()
        rates.append(round(len(BODY) / 1e6 / (time.monotonic() - begun), 1))
    harness.log(f"{what}: {rates} MB/s")
    return statistics.median(rates)


@unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "only in scripts/soak")
class LossyLink(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        network = hosts.Network(3)
        cls.addClassCleanup(network.close)
        wire = multiprocessing.Process(target=forward, args=(route_through_tun(network),),
                                       daemon=True)
        wire.start()
        cls.addClassCleanup(wire.kill)
        cls.cluster = hosts.Cluster(network)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.wait_healthy()
        cls.s3 = cls.cluster.boto3(config={"retries": {"max_attempts": 0}})
        cls.s3.create_bucket(Bucket=BUCKET)

    def put(self) -> None:
        self.s3.put_object(Bucket=BUCKET, Key="object", Body=BODY)

    def get(self) -> None:
        body = self.s3.get_object(Bucket=BUCKET, Key="object")["Body"].read()
        self.assertTrue(body == BODY, "the download differs from the upload")

    def get_concurrently(self) -> None:
        with ThreadPoolExecutor(4) as pool:
            for download in [pool.submit(self.get) for _ in range(4)]:
                download.result()

    def test_downloads_over_quic_complete(self) -> None:
        self.cluster.use_bulk_transport("quic")
        self.put()
        self.get_concurrently()

    def test_downloads_without_encryption_complete(self) -> None:
        self.cluster.use_bulk_transport("tcp-unencrypted")
        self.put()
        self.get_concurrently()

    def test_tcp_reaches_10_megabytes_per_second(self) -> None:
        self.cluster.use_bulk_transport("tcp")
        rates = median_rate("PUT", self.put), median_rate("GET", self.get)
        self.get_concurrently()
        with timing():
            self.assertGreaterEqual(min(rates), 10)


if __name__ == "__main__":
    harness.main()
