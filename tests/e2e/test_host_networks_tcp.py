#!/usr/bin/env python3
"""The network faults of test_host_networks.py, with shard data on the TCP lane."""
import harness
import test_host_networks


class HostsOverTcp(test_host_networks.Hosts):
    bulk_transport = "tcp"


if __name__ == "__main__":
    harness.main()
