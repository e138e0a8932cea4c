#!/usr/bin/env python3
"""The broken link of test_broken_link.py, with shard data on the unencrypted lane."""
import harness
import test_broken_link


class BrokenLinkUnencrypted(test_broken_link.BrokenLink):
    bulk_transport = "tcp-unencrypted"


if __name__ == "__main__":
    harness.main()
