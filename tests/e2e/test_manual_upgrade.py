#!/usr/bin/env python3
"""Follows the upgrade guide with Debian packages, on three machines with systemd and HTTPS."""

import pathlib
import shutil
import tempfile
import unittest

import golden
import harness
import installed
import manual
import old_release
import outcomes
from booted_shell import BootedShell, create_network

GUIDE = "guides/upgrade.md"
RELEASE, RELEASE_LEVEL = old_release.LAST_RELEASE, golden.LOWEST_SERVED_LEVEL


@unittest.skipIf(installed.why_not(), installed.why_not())
class Upgrade(unittest.TestCase):
    def setUp(self) -> None:
        with outcomes.setup(f"build {RELEASE}"):
            old_release.build(RELEASE)
        out = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        packages = {
            "old": old_release.package(RELEASE, out / "old"),
            "new": installed.make_package(out / "new"),
        }
        harness.enter_ethernet()
        create_network(self)
        self.nodes = first, *others = [BootedShell(self, number) for number in (1, 2, 3)]
        for node in self.nodes:
            for version, package in packages.items():
                shutil.copy(package, node.directory / f"predastore_{version}_amd64.deb")
            # Answers apt's questions. Without package lists and a manual index, it is faster.
            # Between releases, both packages have the same version.
            node.values["apt-get"] = "apt-get --yes --allow-downgrades --reinstall"
            node.run("mount -t tmpfs none /var/lib/apt/lists; rm -f /var/lib/man-db/auto-update")
            node.run("apt-get install ./predastore_old_amd64.deb")
        first.create_cluster()
        _, tokens, *joins, check = manual.steps("guides/three_machines.md", "Create the cluster")
        first.run(tokens)
        for number, (node, join) in enumerate(zip(others, joins, strict=True), 2):
            shutil.copy(first.directory / f"n{number}.token", node.directory)
            node.run(join)
        first.wait(check)
        for node in self.nodes:
            node.enable_https()
        self.s3, self.ledger = first.boto3(), harness.Ledger()
        self.s3.create_bucket(Bucket="photos")

    def replace(self, node: BootedShell, version: str) -> None:
        key = str(len(self.ledger.objects))
        self.ledger.put(self.s3, "photos", key, harness.Pattern(key, 300 * harness.KIB))
        node.values["_VERSION_amd64.deb"] = f"_{version}_amd64.deb"
        check, *steps = manual.steps(GUIDE, "Rolling upgrade")
        node.wait(check)
        for step in steps:
            node.run(step)
        self.ledger.verify(self.s3)

    def test_a_node_can_be_downgraded_until_the_upgrade_is_finalized(self) -> None:
        first, second, third = self.nodes
        hold, finalize, check = manual.steps(GUIDE, "Finalize or downgrade")
        self.replace(first, "new")
        self.assertIn("level is still", first.run(finalize))  # Too early; `hold` cancels it.
        first.run(hold)
        self.replace(second, "new")
        self.replace(third, "new")
        first.wait("predastore status | grep '^upgrade .*held; all nodes support'")
        self.replace(third, "old")
        self.replace(third, "new")
        first.machine.wait_for_status(feature_level=RELEASE_LEVEL)
        first.run(finalize)
        first.machine.wait_for_status(lambda status: status.get("feature_level", 0) > RELEASE_LEVEL)
        first.wait(check)
        self.ledger.verify(self.s3)


if __name__ == "__main__":
    outcomes.main()
