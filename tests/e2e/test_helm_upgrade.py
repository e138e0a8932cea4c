#!/usr/bin/env python3
"""Upgrades the chart against a real API server. No kubelet runs: the test sets the pods' status."""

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

    def upgrade(self, *options: str) -> None:
        self.api.helm("upgrade", "predastore", CHART, "--reuse-values", *options)

    def test_an_upgrade_that_could_stop_a_second_pod_must_be_forced_each_time(self) -> None:
        conda_prefix("helm")
        conda_prefix("kubernetes")
        harness.enter_ethernet()
        self.api = ControlPlane(
            self, pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        )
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
