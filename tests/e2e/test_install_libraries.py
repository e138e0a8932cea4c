#!/usr/bin/env python3
"""Pinned libraries: checksums, fallbacks and atomic installation, with a mirror in a directory."""
import concurrent.futures
import dataclasses
import hashlib
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest.mock

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
import install_libraries  # noqa: E402
from install_libraries import InstallError  # noqa: E402


class Installation(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(unittest.mock.patch.multiple(
            install_libraries, ROOT=self.base / "opt", debian_mirror=lambda: f"copy:{self.base}"))
        (self.base / "apt.conf").write_text('Acquire::Retries "0";\n')
        self.enterContext(unittest.mock.patch.dict(os.environ, APT_CONFIG=f"{self.base}/apt.conf"))
        self.library = install_libraries.Library(
            "small", "1.0", "MIT", f"copy:{self.base}/upstream",
            hashlib.sha256(b"pinned").hexdigest(), "mirrored")
        self.prefix, self.builds, self.substitutes = self.library.prefix("any"), 0, []

    def recipe(self, _triplet, work):
        self.builds += 1
        (work / "out").mkdir()
        return install_libraries.download_pinned_or_current(self.library, work / "out/file",
                                                            *self.substitutes)

    def install(self):
        install_libraries.install(self.library, "any", self.recipe)
        return (self.prefix / "file").read_text()

    def test_concurrent_runs_build_once(self):
        (self.base / "mirrored").write_text("pinned")
        with concurrent.futures.ThreadPoolExecutor(3) as pool:
            self.assertEqual(set(pool.map(lambda _: self.install(), range(3))), {"pinned"})
        self.assertEqual(self.builds, 1)

    def test_a_changed_file_is_rejected_and_upstream_replaces_it(self):
        (self.base / "mirrored").write_text("edited")
        self.assertRaises(InstallError, self.install)
        self.assertEqual(list(self.prefix.parent.iterdir()), [])
        (self.base / "upstream").write_text("pinned")
        self.assertEqual(self.install(), "pinned")

    def test_a_substitute_needs_no_index_and_is_recorded_as_not_pinned(self):
        (self.base / "older").write_text("older")
        self.substitutes = [dataclasses.replace(
            self.library, version="0.9", sha256=hashlib.sha256(b"older").hexdigest(),
            pool_file="older", pinned=False)]
        self.assertEqual(self.install(), "older")
        manifest = json.loads((self.prefix / "manifest.json").read_text())
        self.assertEqual((manifest["version"], manifest["pinned"]), ("0.9", False))

    def test_an_unsigned_source_index_is_rejected(self):
        (self.base / "dists/testing").mkdir(parents=True)
        (self.base / "dists/testing/Release").write_text("Suite: testing\nComponents: main\n")
        self.assertRaisesRegex(InstallError, "not signed", self.install)


class Program(unittest.TestCase):
    def test_the_build_links_the_libraries_that_it_lists(self):
        libraries = json.loads((harness.BUILD / "libraries.json").read_text())
        self.assertIn("ngtcp2", [library["name"] for library in libraries])
        link = subprocess.check_output(
            ["ninja", "-C", harness.BUILD, "-t", "commands", "-s", "predastore"], text=True).split()
        for library in libraries:
            directories = {str(pathlib.Path(word).parent) for word in link
                           if f"/lib{library['name']}" in word}
            self.assertEqual(directories, {f"{library['prefix']}/lib"})


if __name__ == "__main__":
    harness.main()
