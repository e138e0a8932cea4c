#!/usr/bin/env python3
"""The broken link of test_broken_link.py, with shard data on the TCP lane."""
import harness
import test_broken_link


class BrokenLinkOverTcp(test_broken_link.BrokenLink):
    bulk_transport = "tcp"


if __name__ == "__main__":
    harness.main()
