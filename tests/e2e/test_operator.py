#!/usr/bin/env python3
"""`status` never overstates redundancy: whatever it says may fail is failed, and every acknowledged
object is read. A seed selects how the cluster is built and what happens to its drives and nodes,
and how full the drives are. A client writes throughout.
Encryption is on, so the master keys must survive too.

PREDASTORE_OPERATOR_SEEDS=FIRST..LAST selects other seeds, both inclusive. Each process has private
network and mount namespaces, so several ranges can run in parallel.
"""
import os
import re
import sys
import unittest

import harness
from operator_lab import sequence

DEFAULT_SEEDS = [0, 1, 2, 3, 4]


def selected_seeds():
    text = os.environ.get("PREDASTORE_OPERATOR_SEEDS")
    if not text:
        return DEFAULT_SEEDS
    match = re.fullmatch(r"(\d+)\.\.(\d+)", text)
    if not match or int(match[1]) > int(match[2]):
        sys.exit(f"PREDASTORE_OPERATOR_SEEDS={text} is not a valid range; use FIRST..LAST")
    return range(int(match[1]), int(match[2]) + 1)


class Operator(unittest.TestCase):
    """Has one test per seed."""


for selected in selected_seeds():
    setattr(Operator, f"test_seed_{selected}", lambda _, seed=selected: sequence.run(seed))

if __name__ == "__main__":
    harness.main()
