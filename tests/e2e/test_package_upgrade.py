#!/usr/bin/env python3
"""Upgrades a running service from the Debian package of the previous release to the current one."""
import json
import os
import shutil
import unittest

import booted
import golden
import harness
import old_release
import outcomes
from installed import make_package, make_roots, run, why_not

RELEASE = old_release.LAST_RELEASE
ADDRESS = "10.0.0.1"
OBJECTS = {"inline": harness.Pattern(1, harness.KIB), "sharded": harness.Pattern(2, harness.MIB)}


@unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "compiles a release; scripts/soak runs it")
@unittest.skipIf(why_not(), why_not())
class PackageUpgrade(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with outcomes.setup(f"build {RELEASE}"):
            old_release.build(RELEASE)
        base, roots = make_roots(cls, ["machine"])
        cls.root = roots["machine"]
        shutil.copy(old_release.package(RELEASE, base / "old"), cls.root / "tmp/old.deb")
        shutil.copy(make_package(base / "new"), cls.root / "tmp/new.deb")

    def install(self, package):
        """Between releases, both packages have the same version."""
        return self.machine.run("apt-get", "--yes", "--no-install-recommends", "--reinstall",
                                "install", package)

    def aws(self, *words):
        return self.machine.run(
            "env", f"AWS_ACCESS_KEY_ID={self.key['access_key_id']}",
            f"AWS_SECRET_ACCESS_KEY={self.key['secret_access_key']}",
            "/usr/bin/aws", "--region=us-east-1", f"--endpoint-url=http://{ADDRESS}:9000", *words)

    def assert_objects_are_intact(self):
        for name, pattern in OBJECTS.items():
            self.aws("s3", "cp", f"s3://kept/{name}", "/tmp/read")
            self.assertEqual(harness.sha256_of_file(self.root / "tmp/read"), pattern.sha256())

    def test_the_service_keeps_its_objects_keys_and_configuration(self):
        self.machine = machine = booted.Machine(self, self.root)
        machine.run("ip", "address", "add", f"{ADDRESS}/32", "dev", "lo")
        self.install("/tmp/old.deb")
        machine.run("predastore", "cluster", "init", "--host", ADDRESS)
        machine.wait_healthy()
        self.key = json.loads(machine.run("predastore", "key", "create", "--output=json"))
        self.aws("s3", "mb", "s3://kept")
        for name, pattern in OBJECTS.items():
            pattern.write_to(self.root / "tmp/written")
            self.aws("s3", "cp", "/tmp/written", f"s3://kept/{name}")
        configuration = self.root / "etc/predastore/predastore.toml"
        before = configuration.read_text()

        printed = self.install("/tmp/new.deb")
        self.assertRegex(printed, r"Unpacking predastore \(.*\) over")
        self.assertIn("systemctl restart predastore", printed)
        self.assertEqual(machine.run("predastore", "version"), run(harness.BINARY, "version"))
        self.assertEqual(configuration.read_text(), before)
        self.assert_objects_are_intact()  # from the old process

        machine.run("systemctl", "restart", "predastore")
        self.assertEqual(machine.run("systemctl", "is-enabled", "predastore"), "enabled\n")
        machine.wait_healthy()
        self.assert_objects_are_intact()

        machine.run("predastore", "cluster", "set", "--upgrade", "now")
        machine.wait_for_status(feature_level=golden.NEWEST_LEVEL)
        self.assert_objects_are_intact()


if __name__ == "__main__":
    outcomes.main()
