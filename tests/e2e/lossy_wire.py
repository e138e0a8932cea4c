"""A link between hosts that delays, drops and reorders packets, and has no offloads."""

import contextlib
import dataclasses
import fcntl
import heapq
import multiprocessing
import os
import random
import select
import socket
import struct
import time
from collections.abc import Iterator

import hosts

TUNSETIFF, IFF_TUN_NO_PI = 0x400454CA, 0x1001
IPV4_FIRST_BYTE = 0x45
REORDER_SECONDS = 0.0003  # the additional delay of a reordered packet


@dataclasses.dataclass(frozen=True)
class Link:
    delay_ms: float = 0  # in each direction
    loss_percent: float = 0
    reorder_percent: float = 0
    mtu: int = 1500


@contextlib.contextmanager
def connect(network: hosts.Network, link: Link) -> Iterator[None]:
    """Routes the traffic between hosts over the link. Clients keep using the bridge."""
    devices = route_through_tun(network, link.mtu)
    wire = multiprocessing.Process(target=forward, args=(devices, link), daemon=True)
    wire.start()
    try:
        yield
    finally:
        wire.kill()
        wire.join()
        for device in devices.values():
            os.close(device)


def route_through_tun(network: hosts.Network, mtu: int) -> dict[bytes, int]:
    """Returns the descriptor of each host's TUN device, by the host's address."""
    devices = {}
    for host, address in network.addresses.items():
        name = f"wire{host}"
        device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TUN_NO_PI))
        hosts.ip("link", "set", name, "netns", network.holders[host - 1].pid)
        network.on(host, "ip", "link", "set", name, "up", "txqueuelen", 20000, "mtu", mtu)
        for other in set(network.addresses.values()) - {address}:
            network.on(host, "ip", "route", "add", other, "dev", name, "src", address)
        devices[socket.inet_aton(address)] = device
    return devices


def forward(devices: dict[bytes, int], link: Link) -> None:
    queue: list[tuple[float, bytes]] = []
    chance = random.Random(1)
    while True:
        timeout = max(0, queue[0][0] - time.monotonic()) if queue else None
        for device in select.select(list(devices.values()), [], [], timeout)[0]:
            with contextlib.suppress(BlockingIOError):
                for _ in range(64):
                    packet = os.read(device, link.mtu)
                    percentile = 100 * chance.random()
                    if packet[0] != IPV4_FIRST_BYTE or percentile < link.loss_percent:
                        continue
                    due = time.monotonic() + link.delay_ms / 1000
                    if percentile > 100 - link.reorder_percent:
                        due += REORDER_SECONDS
                    heapq.heappush(queue, (due, packet))
        while queue and queue[0][0] <= time.monotonic():
            packet = heapq.heappop(queue)[1]
            os.write(devices[packet[16:20]], packet)
