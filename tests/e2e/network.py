"""The network of an end-to-end test: a private namespace if permitted, and free ports."""
import ctypes
import functools
import os
import socket
import subprocess
import sys

import outcomes

# Distances below the S3 port, as in docs/reference/configuration.md.
CLUSTER_BELOW, ADMIN_BELOW, CONSOLE_BELOW = 1300, 1200, 1021
CLONE_NEWNET = 0x40000000

# A range holds the S3 ports of one test process at its end, and the other ports below them. All
# ranges are below the ephemeral ports.
S3_PORTS_PER_RANGE = 700
RANGE_SIZE = CLUSTER_BELOW + S3_PORTS_PER_RANGE
RANGE_STARTS = range(10000, 32768 - RANGE_SIZE, RANGE_SIZE)
CLUSTER_SPACING = 40  # leaves ports for nodes that join later


@functools.cache
def enter_ethernet():
    """Moves this process and its future children into a private network with an MTU of 1500. The
    usual loopback device accepts 64 KiB, which hides faults. PREDASTORE_NETWORK=host omits the
    namespace, and PREDASTORE_NETWORK=loopback keeps the large MTU."""
    wanted = os.environ.get("PREDASTORE_NETWORK")
    if wanted == "host":
        return
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        print(f"no network namespace ({os.strerror(ctypes.get_errno())}): using the host's "
              "loopback device", file=sys.stderr)
        return
    mtu = "65536" if wanted == "loopback" else "1500"
    subprocess.run(["ip", "link", "set", "lo", "up", "mtu", mtu], check=True)


_range_locks = {}


def reserved_ranges():
    """Yields the first ports of the ranges of this process, and reserves more on demand.

    A port is unbound before its server starts and during a restart, so probing cannot prevent a
    collision with another test. The lock is an abstract socket: it has the scope of the ports, also
    across users and checkouts, and ends with the process."""
    yield from list(_range_locks)
    for start in RANGE_STARTS:
        with socket.socket(socket.AF_UNIX) as lock:
            try:
                lock.bind(f"\0predastore-test-ports-{start}")
            except OSError:
                continue
            _range_locks[start] = lock.detach()
        yield start


def is_free(kind, port):
    with socket.socket(socket.AF_INET, kind) as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def are_node_ports_free(s3_port):
    return is_free(socket.SOCK_DGRAM, s3_port - CLUSTER_BELOW) and all(
        is_free(socket.SOCK_STREAM, s3_port - below) for below in (0, ADMIN_BELOW, CONSOLE_BELOW))


def free_s3_port(count):
    """Returns the first S3 port of `count` nodes whose ports are all free."""
    for start in reserved_ranges():
        end = start + RANGE_SIZE - max(count, CLUSTER_SPACING)
        for port in range(start + CLUSTER_BELOW, end, CLUSTER_SPACING):
            if all(are_node_ports_free(port + node) for node in range(count)):
                return port
    raise outcomes.SetupFailure("no free ports: too many tests share this network")
