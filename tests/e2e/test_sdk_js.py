#!/usr/bin/env python3
"""npm's @aws-sdk/client-s3 with its defaults: checksums, streams without a length, multipart. The script is js/client.mjs."""
import shutil
import subprocess
import sys
import unittest

import harness
import node_packages
import outcomes

HAS_NODE = shutil.which("node") and shutil.which("npm")


@unittest.skipUnless(HAS_NODE, "node and npm are not installed")
class Sdk(harness.ClusterTest):
    def test_the_aws_sdk_for_javascript(self):
        with outcomes.setup("install the SDK"):
            script = node_packages.install_sdk()
        env = self.cluster.client_env(1)
        env["OTHER_ENDPOINT_URL"] = self.cluster.endpoint(2)
        done = subprocess.run(["node", str(script)], env=env, capture_output=True, text=True, timeout=600)
        sys.stderr.write(done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)


if __name__ == "__main__":
    if HAS_NODE:
        node_packages.install_sdk()  # before the test is in a network of its own, where no registry is
    harness.main()
