#!/usr/bin/env python3
"""The generated references match the code."""
import pathlib
import runpy
import shutil
import subprocess
import sys
import tempfile
import types
import unittest

import harness

TOOL = harness.ROOT / "tools" / "generate_reference.py"
generator = types.SimpleNamespace(**runpy.run_path(str(TOOL)))


def generate(*options):
    return subprocess.run([sys.executable, TOOL, "--binary", harness.BINARY, *options],
                          capture_output=True, text=True, timeout=120)


class Reference(unittest.TestCase):
    def test_the_pages_are_current(self):
        done = generate("--check")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_stale_page_is_reported_and_regenerated(self):
        pages = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        names = ("command_line.md", "configuration.md", "metrics.md", "health_checks.md")
        for name in names:
            page = shutil.copy(harness.ROOT / "docs" / "reference" / name, pages / name)
            page.write_bytes(page.read_bytes().replace(b"<!-- end", b"outdated\n<!-- end"))
        done = generate("--pages", pages, "--check")
        self.assertEqual(done.returncode, 1)
        for name in names:
            self.assertIn(f"{name} is stale. Run tools/generate_reference.py", done.stderr)
        self.assertEqual(generate("--pages", pages).returncode, 0)
        self.assertEqual(generate("--pages", pages, "--check").returncode, 0)

    def test_a_key_needs_a_description(self):
        with self.assertRaisesRegex(generator.Undocumented,
                                    "s3.new to src/program/config/keys.toml"):
            list(generator.key_entries({"s3.new": {}}, {}))

    def test_a_metric_needs_a_description(self):
        for source in ('page.gauge("predastore_new", "", 1);', 'other("predastore_new");'):
            with self.assertRaisesRegex(generator.Undocumented, "metric predastore_new"):
                list(generator.metric_entries(source))


if __name__ == "__main__":
    harness.main()
