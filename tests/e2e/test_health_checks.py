#!/usr/bin/env python3
"""`status`, the metrics and the maintenance probe of a joined cluster show one result."""
import http.client
import json
import ssl
import unittest
import urllib.request

import harness
from joined_cluster import JoinedCluster


class HealthChecks(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = JoinedCluster(drives=2)
        cls.addClassCleanup(cls.cluster.close)
        cls.cluster.run("cert", "monitor", "monitor", "--out", cls.cluster.dir / "monitor",
                        "--dir", cls.cluster.ca_dir)

    def get(self, node, path):
        context = ssl.create_default_context(cafile=self.cluster.ca_dir / "ca.pem")
        context.load_cert_chain(self.cluster.dir / "monitor.pem", self.cluster.dir / "monitor.key")
        url = f"https://127.0.0.1:{self.cluster.s3_port + node - 1 - harness.ADMIN_BELOW}{path}"
        with urllib.request.urlopen(url, context=context, timeout=60) as response:
            return response.read().decode()

    def wait_for_metric(self, node, code, severity, resource, muted):
        series = (f'predastore_health_check{{code="{code}",severity="{severity}",'
                  f'resource="{resource}",muted="{json.dumps(muted)}"}} 1')
        harness.wait_for(series, lambda: series in self.get(node, "/metrics"))

    def maintenance_probe(self, node):
        address = self.cluster.endpoint(node).removeprefix("http://")
        connection = http.client.HTTPConnection(address, timeout=60)
        self.addCleanup(connection.close)
        connection.request("GET", "/minio/health/cluster?maintenance=true")
        return connection.getresponse().status

    def mute(self, *words):
        """A busy node can miss a check, and only a current problem can be muted."""
        harness.wait_for("the mute", lambda: self.cluster.run_admin("health", "mute", *words),
                         until=lambda done: done.returncode == 0)

    def test_a_muted_warning_is_listed_separately_on_every_node(self):
        self.mute("shared_file_system", "n2", "--for", "30d")
        status = self.cluster.wait_healthy()
        self.assertIn("n2", [each["resource"] for each in status["muted"]])
        self.assertNotIn("node n2 share", str(status["warnings"]))
        self.cluster.wait_for_status_text("muted    shared_file_system n2")
        self.wait_for_metric(3, "shared_file_system", "warning", "n2", muted=True)
        self.wait_for_metric(3, "shared_file_system", "warning", "n1", muted=False)
        self.cluster.query("health", "unmute", "shared_file_system")
        self.cluster.wait_for_warning("node n2 share")

    def test_mistakes_are_explained(self):
        for words, text in ((("shared", "--for", "1h"), "shared_file_system n1"),
                            (("shared_file_system",), "--for"),
                            (("shared_file_system", "--for", "ever"), "--for"),
                            (("shared_file_system", "--for", "2"), "such as 30m"),
                            (("shared_file_system", "--for", "400d"), "365 days")):
            done = self.cluster.run_admin("health", "mute", *words)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(text, done.stderr)

    def test_no_second_node_may_stop_even_if_the_first_is_muted(self):
        harness.wait_for("n2 may stop", lambda: self.maintenance_probe(2) == 200)
        self.cluster.kill(3)
        self.assertEqual(self.maintenance_probe(2), 412)
        self.mute("node_down", "n3", "--for", "1h")
        self.wait_for_metric(2, "node_down", "error", "n3", muted=True)
        self.cluster.expect_status(state="degraded", failures_left=0)
        self.assertEqual(self.maintenance_probe(2), 412)
        self.cluster.wait_for_probe(2, "health")
        self.cluster.start(3)
        harness.wait_for("n2 may stop again", lambda: self.maintenance_probe(2) == 200)


if __name__ == "__main__":
    harness.main()
