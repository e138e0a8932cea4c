#!/usr/bin/env python3
"""packaging/audit.py against a local Debian archive, so that real updates cannot affect it."""
import hashlib
import json
import pathlib
import subprocess
import tempfile
import unittest

import harness
import outcomes
from containers import output

AUDIT = harness.ROOT / "packaging/audit.py"
OFFERED = (("tls", "3.7-2"), ("tls", "3.7-2+deb12u10"), ("json", "1.0-1"),
           ("ngtcp2", "1.10.0-2"))
CURRENT = {"tls": ("3.7-2+deb12u10", "LGPL-2.1-or-later"), "json": ("1.0-1", "MIT")}
PINNED = {"ngtcp2": True, "rocksdb": True}


def write_script(file, commands):
    file.parent.mkdir(exist_ok=True)
    file.write_text(f"#!/bin/sh\n{commands}\n")
    file.chmod(0o755)


class AuditTest(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        index = ""
        for name, version in OFFERED:
            file = f"{name}_{version}.dsc"
            (self.base / file).write_text(file)
            index += (f"Package: {name}\nBinary: lib{name}\nVersion: {version}\nChecksums-Sha256:\n"
                      f" {hashlib.sha256(file.encode()).hexdigest()} {len(file)} {file}\n\n")
        (self.base / "Sources").write_text(index)
        (self.base / "list").write_text(f"deb-src [trusted=yes] copy:{self.base} ./\n")


class Components(AuditTest):
    def audit(self, **changes):
        components = [{"name": f"lib{name}", "version": f"{version}+b1", "purl": "pkg:deb/debian/x",
                       "description": f"Debian {name} {version}",
                       "licenses": [{"expression": spdx}] if spdx else []}
                      for name, (version, spdx) in (CURRENT | changes).items()]
        (self.base / "sbom").write_text(json.dumps({"components": components}))
        output(AUDIT, "--sources-list=list", "components", "--out=sources.tar", "sbom",
               cwd=self.base)

    def assert_rejected(self, message, **changes):
        self.assertRaisesRegex(AssertionError, message, self.audit, **changes)
        self.assertFalse((self.base / "sources.tar").exists())

    def test_the_archive_has_the_bundled_version_of_each_copyleft_component(self):
        self.audit()
        contents = output("tar", "-xOf", self.base / "sources.tar", "sources/debian")
        self.assertEqual(contents, "tls_3.7-2+deb12u10.dsc")

    def test_outdated_foreign_and_unlicensed_components_are_rejected(self):
        self.assert_rejected("deb12u9 is outdated: .*deb12u10", tls=("3.7-2+deb12u9", "MIT"))
        self.assert_rejected("json 2~bpo12 is not part of", json=("2~bpo12", "MIT"))
        self.assert_rejected("the licence of json is unknown", json=("1.0-1", ""))

    def test_a_damaged_source_or_a_missing_index_stops_the_release(self):
        (self.base / "tls_3.7-2+deb12u10.dsc").write_text("other")
        self.assert_rejected("apt-get failed")
        (self.base / "Sources").unlink()
        self.assert_rejected("apt-get failed", tls=("3.7-2+deb12u10", "MIT"))


class Libraries(AuditTest):
    """Runs scripts/release up to its compilation, which only leaves a file here."""

    def setUp(self):
        super().setUp()
        write_script(self.base / "tools/conda_prefix", "")
        write_script(self.base / "scripts/install_dependencies", "")
        write_script(self.base / "scripts/compile", "[ $# = 1 ] || { touch compiled; exit 1; }")
        write_script(self.base / "packaging/audit.py", f'exec "{AUDIT}" --sources-list=list "$@"')
        (self.base / "scripts/release").symlink_to(harness.ROOT / "scripts/release")
        (self.base / "build/optimized").mkdir(parents=True)
        self.git("init")
        self.git("commit", "--allow-empty", "--message=first")

    def git(self, *words):
        output("git", "-c", "user.name=Test", "-c", "user.email=test@example.invalid", *words,
               cwd=self.base)

    def release(self, *options, compiles, pinned=PINNED, ngtcp2="1.10.0"):
        """Returns the messages."""
        (self.base / "compiled").unlink(missing_ok=True)
        (self.base / "build/optimized/libraries.json").write_text(json.dumps(
            [{"name": name, "pinned": is_pinned, "version": ngtcp2}
             for name, is_pinned in pinned.items()]))
        done = subprocess.run([self.base / "scripts/release", *options], capture_output=True,
                              text=True, timeout=300, check=False)
        self.assertEqual((self.base / "compiled").exists(), compiles, done.stderr)
        return done.stderr

    def test_an_ngtcp2_older_than_that_of_debian_testing_is_rejected_before_the_compilation(self):
        for options in ([], ["--build", "build/optimized"]):
            self.assertRegex(self.release(*options, compiles=False, ngtcp2="1.9.0"),
                             r"\Aaudit: ngtcp2 1.9.0 is outdated: .*1.10.0.*\n\Z")
        for version in ("1.10.0", "1.11.0"):
            self.assertEqual(self.release(compiles=True, ngtcp2=version), "")
        self.assertEqual(self.release("--fast", compiles=True, ngtcp2="1.9.0"), "")

    def test_only_the_tagged_commit_of_a_release_gets_a_warning_instead(self):
        self.git("tag", "--annotate", "--message=Predastore", "v1.0.0")
        self.assertIn("warning: ngtcp2 1.9.0 is outdated",
                      self.release(compiles=True, ngtcp2="1.9.0"))
        self.git("commit", "--allow-empty", "--message=second")
        self.git("tag", "very-fast")
        self.assertIn("audit: ngtcp2 1.9.0", self.release(compiles=False, ngtcp2="1.9.0"))

    def test_even_a_tag_needs_the_pinned_libraries(self):
        self.git("tag", "v1.0.0")
        self.assertIn("lacks the rocksdb", self.release(compiles=False, pinned={"ngtcp2": True}))
        self.assertIn("lacks the ngtcp2",
                      self.release(compiles=False, pinned=PINNED | {"ngtcp2": False}))

    def test_a_directory_that_is_no_build_tree_is_named(self):
        self.assertIn("tools/libraries.json not found",
                      self.release("--build", "tools", compiles=False))


if __name__ == "__main__":
    outcomes.main()
