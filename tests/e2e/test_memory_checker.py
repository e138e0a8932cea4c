#!/usr/bin/env python3
"""The checked link detects an object that is destroyed twice, in the objects of build/release."""
import os
import subprocess
import unittest

import harness

CHECKED = harness.BUILD / "checked"
REPORT = "AddressSanitizer: attempting double-free"


def run(program, *words, options=""):
    return subprocess.run([program, *words], env={**os.environ, "ASAN_OPTIONS": options},
                          capture_output=True, text=True, timeout=60, check=False)


class CheckedLink(unittest.TestCase):
    def test_correct_code_passes(self):
        done = run(CHECKED / "double_free", options="detect_leaks=0")  # see tests/leaks.supp
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_a_second_destruction_is_detected(self):
        done = run(CHECKED / "double_free", "twice")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(REPORT, done.stderr)

    def test_the_checked_server_allocates_through_the_runtime(self):
        done = run(CHECKED / "predastore", "--version", options="atexit=1:detect_leaks=0")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stderr, r"malloced \(\d+M for red zones\) by [1-9]\d\d+ calls")


if __name__ == "__main__":
    harness.main()
