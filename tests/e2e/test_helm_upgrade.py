#!/usr/bin/env python3
"""Upgrades the chart against a real API server. No kubelet runs: the test sets the pods' status."""

import json
import pathlib
import shutil
import tempfile
import unittest

import harness
import outcomes
from containers import conda_prefix
from kube.control_plane import ControlPlane

CHART = harness.ROOT / "packaging/helm/predastore"


@unittest.skipUnless(shutil.which("micromamba"), "needs micromamba")
class Upgrade(unittest.TestCase):
    def set_ready(self, *states: bool) -> None:
        for ordinal, is_ready in enumerate(states):
            status = {"conditions": [{"type": "Ready", "status": str(is_ready)}]}
            self.api.request("PATCH", f"pods/predastore-{ordinal}/status", {"status": status})

    def upgrade(self, *options: str) -> str:
        return self.api.helm("upgrade", "predastore", CHART, "--reuse-values", *options)

    def setUp(self) -> None:
        conda_prefix("helm")
        conda_prefix("kubernetes")
        harness.enter_ethernet()
        self.api = ControlPlane(
            self, pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        )

    def test_a_volume_keeps_its_size_class_and_pool(self) -> None:
        def volumes(**changes: str) -> str:
            listed = [{"name": name, "size": "1.1Ti", "pool": "hdd"} for name in "abc"]
            listed[-1] |= changes
            return f"--set-json=persistence.volumes={json.dumps(listed)}"

        options = ("--set=existingSecret=keys,persistence.size=1024Gi", volumes())
        self.assertIn("at least 1152Mi", self.api.helm("install", "predastore", CHART, *options))
        for option, message in (
            ("--set=persistence.size=2Ti", "size of the claim template data. Keep 1Ti"),
            ("--set=persistence.storageClass=fast", "storageClass of the claim template data"),
            ("--set=persistence.pool=ssd", 'data cannot change its pool. Keep "default"'),
            (volumes(size="2Ti"), "size of the claim template drive-c"),
            (volumes(pool=""), 'drive-c cannot change its pool. Keep "hdd"'),
            (volumes(name="d"), "--cascade=orphan"),
        ):
            with self.subTest(option), self.assertRaisesRegex(AssertionError, message):
                self.upgrade(option, "--set=persistence.removedVolumes={c}")
        notes = self.upgrade("--set=persistence.pool=default,resources.limits.memory=1.5Gi")
        self.assertNotIn("hard disk", notes)

    def test_an_upgrade_that_could_stop_a_second_pod_must_be_forced_each_time(self) -> None:
        self.api.helm("install", "predastore", CHART, "--set=existingSecret=keys")
        harness.wait_for("three pods exist", lambda: len(self.api.get("pods")["items"]) == 3, 300)

        self.set_ready(False, True, True)
        with self.assertRaisesRegex(AssertionError, "predastore-0 is not ready.*Revision=2"):
            self.upgrade()
        self.upgrade("--set=forceUpgradeRevision=2")
        with self.assertRaisesRegex(AssertionError, "forceUpgradeRevision=3"):
            self.upgrade()
        # Kubernetes replaces the last pod first, and then waits for it.
        for states in ((True, True, False), (False, False, False), (True, True, True)):
            self.set_ready(*states)
            self.upgrade()


if __name__ == "__main__":
    outcomes.main()
