#!/usr/bin/env python3
"""packaging/audit.py against a local Debian archive, so that real updates cannot affect it."""
import hashlib
import json
import pathlib
import tempfile
import unittest

import harness
import outcomes
from containers import output

OFFERED = (("tls", "3.7-2"), ("tls", "3.7-2+deb12u10"), ("json", "1.0-1"),
           ("ngtcp2", "1.10.0-2"))
CURRENT = {"tls": ("3.7-2+deb12u10", "LGPL-2.1-or-later"), "json": ("1.0-1", "MIT")}
PINNED = {"ngtcp2": True, "rocksdb": True}


class Audit(unittest.TestCase):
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

    def audit(self, pinned=PINNED, ngtcp2="1.10.0", **changes):
        components = [{"name": f"lib{name}", "version": f"{version}+b1", "purl": "pkg:deb/debian/x",
                       "description": f"Debian {name} {version}",
                       "licenses": [{"expression": spdx}] if spdx else []}
                      for name, (version, spdx) in (CURRENT | changes).items()]
        (self.base / "sbom").write_text(json.dumps({"components": components}))
        (self.base / "libraries").write_text(json.dumps(
            [{"name": name, "pinned": is_pinned, "version": ngtcp2}
             for name, is_pinned in pinned.items()]))
        output(harness.ROOT / "packaging/audit.py", "--libraries=libraries", "--sources-list=list",
               "--out=sources.tar", "sbom", cwd=self.base)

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

    def test_the_program_needs_the_pinned_libraries(self):
        self.assert_rejected("lacks the rocksdb", pinned={"ngtcp2": True})
        self.assert_rejected("lacks the ngtcp2", pinned=PINNED | {"ngtcp2": False})

    def test_ngtcp2_must_be_as_new_as_that_of_debian_testing(self):
        self.assert_rejected("ngtcp2 1.9.0 is outdated: .*1.10.0", ngtcp2="1.9.0")
        self.audit(ngtcp2="1.11.0")

    def test_a_damaged_source_or_a_missing_index_stops_the_release(self):
        (self.base / "tls_3.7-2+deb12u10.dsc").write_text("other")
        self.assert_rejected("apt-get failed")
        (self.base / "Sources").unlink()
        self.assert_rejected("apt-get failed", tls=("3.7-2+deb12u10", "MIT"))


if __name__ == "__main__":
    outcomes.main()
