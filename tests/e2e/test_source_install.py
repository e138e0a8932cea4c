#!/usr/bin/env python3
"""Builds the last commit from a git URL, and uses the installed program without the checkout."""
import pathlib
import shutil
import tempfile
import unittest

import harness
import outcomes
from containers import output


class SourceInstall(unittest.TestCase):
    def test_the_installed_program_stores_and_returns_an_object(self):
        base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        clone, prefix = base / "clone", base / "prefix"
        output("git", "clone", "--quiet", "--depth=1", harness.ROOT.as_uri(), clone)
        commit = output("git", "-C", clone, "rev-parse", "HEAD")[:10]
        output("git", "-C", clone, "tag", "--delete", *output("git", "-C", clone, "tag").split())
        with outcomes.setup("build the program"):  # npm needs the network
            output(clone / "scripts/build")
        output("cmake", "--install", clone / "build/release", "--prefix", prefix)
        shutil.rmtree(clone)
        harness.enter_ethernet()

        def predastore(*words):
            return output(prefix / "bin/predastore", *words, cwd=base)

        self.assertIn(f"commit {commit}", predastore("version"))
        predastore("demo", "--detach", "--s3-port", harness.free_s3_port(3))
        self.addCleanup(predastore, "demo", "stop")
        predastore("demo", "check")
        self.assertTrue((prefix / "share/doc/predastore/README.md").exists())
        self.assertFalse((prefix / "share/doc/predastore/internals").exists())


if __name__ == "__main__":
    outcomes.main()
