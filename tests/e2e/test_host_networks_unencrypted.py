#!/usr/bin/env python3
"""The network faults of test_host_networks.py, with shard data on the unencrypted lane."""
import harness
import test_host_networks


class HostsUnencrypted(test_host_networks.Hosts):
    bulk_transport = "tcp-unencrypted"


if __name__ == "__main__":
    harness.main()
