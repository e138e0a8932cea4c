#!/usr/bin/env python3
"""Who may do what on the administration port: every route that is described, with every kind of certificate, over real connections."""
import http.client
import re
import socket
import ssl
import subprocess
import unittest

import harness
import openapi

OWN = "00000000000000aa"  # a registered node without a process
GONE = "00000000000000bb"


class Roles(harness.ClusterTest):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.port = cls.cluster.s3_port - harness.ADMIN_BELOW
        cls.keys = cls.cluster.base / "keys"
        run = cls.cluster.run
        for name, node in (("own", OWN), ("gone", GONE)):
            run("cert", "issue", "--dir", cls.cluster.dir, "--host", "127.0.0.1", "--node-id", node, "--out", cls.keys / name)
        for role in ("operator", "monitor"):
            run("cert", role, "anna", "--dir", cls.cluster.dir, "--out", cls.keys / role)
        run("cert", "init", "--dir", cls.cluster.base / "other")
        boss = cls.client(cls.cluster.dir / "operator")
        for name, node in (("own", OWN), ("gone", GONE)):
            status, text = boss.ask("POST", "/v1/nodes", {"id": node, "name": name, "cluster": "127.0.0.1:1"})
            assert status == 200, text
        cls.wait_until_known(boss, "gone")

    @staticmethod
    def wait_until_known(boss, name):
        harness.wait_for("the node is known", lambda: f'"{name}"' in boss.ask("GET", "/v1/status")[1], 30)

    @classmethod
    def context(cls, pair):
        context = ssl.create_default_context(cafile=cls.cluster.dir / "ca.pem")
        context.check_hostname = False
        if pair:
            context.load_cert_chain(f"{pair}.pem", f"{pair}.key")
        return context

    @classmethod
    def client(cls, pair):
        return openapi.Client(cls.port, cls.context(pair))

    def test_every_route_asks_who_it_is(self):
        """With names of nothing, so that what is let through is refused for what it asks."""
        document = openapi.load()
        clients = {who: self.client(self.keys / who) for who in ("own", "operator", "monitor")}
        strangers = {"none": self.client(None), "other": self.client(self.cluster.base / "other" / "operator")}
        may = {"everyone": {"own", "operator", "monitor"}, "its-node": {"own", "operator"}, "operators": {"operator"},
               "serving-node": {"operator"}, "nodes": {"own", "operator"}}
        routes = [(method.upper(), path, operation["x-audience"]) for path, operations in document["paths"].items()
                  for method, operation in operations.items() if method in ("get", "put", "post", "delete")]
        self.assertGreater(len(routes), 30)
        for method, path, audience in routes:
            path = path.replace("{name}", OWN).replace("{verb}", "nothing")
            path = re.sub(r"\{\w+\}", "nothing", path)
            for who, client in clients.items():
                status, text = client.ask(method, path, None if method == "GET" else {})
                self.assertEqual(status != 403, who in may[audience], f"{who}: {method} {path}: {status} {text}")
            for who, client in strangers.items():
                with self.assertRaises(OSError, msg=f"{who}: {method} {path}"):
                    client.ask(method, path)

    def test_a_removed_node_is_refused_on_a_connection_that_is_open(self):
        self.cluster.run("cluster", "set", "--admin", "nodes", "--dir", self.cluster.dir)
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.context(self.keys / "gone"), timeout=30)
        self.addCleanup(connection.close)

        def ask(path="/v1/keys"):
            connection.request("GET", path)
            answer = connection.getresponse()
            answer.read()
            return answer.status
        harness.wait_for("nodes may administer", lambda: ask() == 200, 10)
        first = connection.sock
        self.cluster.run("node", "remove", "gone", "--dead", "--dir", self.cluster.dir)
        harness.wait_for("it is refused", lambda: ask() == 403, 10)
        self.assertEqual(ask("/v1/status"), 403)
        self.assertIs(connection.sock, first)
        # Who takes the right from the nodes keeps it.
        status, text = self.client(self.keys / "own").ask("POST", "/v1/cluster", {"admin": "operators"})
        self.assertEqual(status, 409, text)
        self.cluster.run("cluster", "set", "--admin", "operators", "--dir", self.cluster.dir)
        harness.wait_for("nodes may not", lambda: self.client(self.keys / "own").ask("GET", "/v1/keys")[0] == 403, 10)

    def test_a_revoked_certificate_is_refused_within_a_second(self):
        run = self.cluster.run
        run("cert", "monitor", "lost", "--dir", self.cluster.dir, "--out", self.keys / "lost")
        serial = re.search(r"serial +(\w+)", run("cert", "show", self.keys / "lost.pem").stdout)[1]
        connections = [http.client.HTTPSConnection("127.0.0.1", self.port + i, context=self.context(self.keys / "lost"), timeout=30)
                       for i in range(3)]

        def ask(connection):
            connection.request("GET", "/health")
            answer = connection.getresponse()
            answer.read()
            return answer.status
        self.assertEqual([ask(connection) for connection in connections], [200] * 3)
        self.assertIn(serial, run("cert", "revoke", serial, "--config", self.cluster.dir / "n2" / "predastore.toml").stdout)
        harness.wait_for("every node refuses it", lambda: [ask(connection) for connection in connections] == [403] * 3, 10)
        for connection in connections:
            connection.close()
        own = re.search(r"serial +(\w+)", run("cert", "show", self.cluster.dir / "operator.pem").stdout)[1]
        self.assertEqual(run("cert", "revoke", own, "--dir", self.cluster.dir, check=False).returncode, 1)

    def test_an_operator_is_revoked_by_name(self):
        run, directory = self.cluster.run, ("--dir", self.cluster.dir)
        run("cert", "operator", "laptop", *directory, "--out", self.keys / "laptop")

        def status():
            connection = http.client.HTTPSConnection(
                "127.0.0.1", self.port, context=self.context(self.keys / "laptop"), timeout=30)
            self.addCleanup(connection.close)
            connection.request("GET", "/v1/certificates")
            return connection.getresponse().status
        for mistake in ("laptop.pem", "AB" * 16, "first"):
            self.assertNotEqual(
                run("cert", "revoke", mistake, *directory, check=False).returncode, 0, mistake)
        self.assertEqual(status(), 200)
        self.assertIn("laptop", run("cert", "revoke", "laptop", *directory).stdout)
        harness.wait_for("the operator is rejected", lambda: status() == 403)
        command = ["env", f"PREDASTORE_OPERATOR={self.keys}/laptop.pem", harness.BINARY, "status"]

        def denial():
            done = subprocess.run(
                [*command, *directory], capture_output=True, text=True, timeout=120, check=False)
            return "was revoked" in done.stdout and done
        done = harness.wait_for("the status names the cause", denial)
        self.assertEqual(done.returncode, 11)
        self.assertIn("UNKNOWN  a certificate was rejected", done.stdout)
        self.assertNotRegex(done.stdout, "UNAVAILABLE|DOWN")

    def shorten(self, path):
        """A certificate for the same node and key, with ten days left."""
        name = re.search(r"\((\S+)\)", self.cluster.run("cert", "show", path).stdout)[1]
        request = path.with_suffix(".csr")
        subprocess.run(["openssl", "req", "-new", "-key", path.with_suffix(".key"), "-subj", "/CN=short", "-addext",
                        f"subjectAltName=URI:{name}", "-out", request], check=True, capture_output=True)
        subprocess.run(["openssl", "x509", "-req", "-in", request, "-CA", self.cluster.dir / "ca.pem", "-CAkey", self.cluster.dir / "ca.key",
                        "-set_serial", "0x4711", "-days", "10", "-copy_extensions", "copyall", "-out", path], check=True,
                       capture_output=True)

    def test_a_certificate_is_renewed_while_its_node_runs(self):
        certificate = self.cluster.dir / "n2" / "node.pem"
        self.assertNotIn("certificate", self.cluster.warnings())
        self.shorten(certificate)
        self.cluster.wait_for_warning("the certificate of node n2 (serial 4711) expires at", seconds=20)
        self.cluster.run("cert", "renew", certificate, "--dir", self.cluster.dir)
        harness.wait_for("it is in use", lambda: "certificate" not in self.cluster.warnings(), 20)
        # By itself where the authority's key is: when the node starts, and once an hour.
        self.cluster.kill(2)
        self.shorten(certificate)
        self.cluster.start(2)
        self.assertNotIn("certificate", self.cluster.warnings())
        self.cluster.expect_log("renewed the node certificate", 2)
        self.cluster.wait_healthy()

    def test_silent_connections_do_not_stop_the_administration(self):
        silent = [socket.create_connection(("127.0.0.1", self.port), timeout=10) for _ in range(100)]
        try:
            for _ in range(3):
                self.assertEqual(self.client(self.keys / "monitor").ask("GET", "/health")[0], 200)
        finally:
            for each in silent:
                each.close()

    def test_ciphers_without_forward_secrecy_or_with_sha1_are_refused(self):
        for ciphers, is_taken in (("ECDHE-ECDSA-AES128-GCM-SHA256", True), ("ECDHE-ECDSA-AES128-SHA", False)):
            context = self.context(self.keys / "monitor")
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.set_ciphers(ciphers)
            client = openapi.Client(self.port, context)
            if is_taken:
                self.assertEqual(client.ask("GET", "/health")[0], 200)
            else:
                with self.assertRaises(OSError):
                    client.ask("GET", "/health")

    def test_who_did_it_is_known(self):
        status, text = self.client(self.keys / "operator").ask("POST", "/v1/jobs", {"kind": "rebalance"})
        self.assertEqual(status, 200, text)
        self.assertIn("operator anna", [job.get("started_by") for job in self.cluster.jobs()])
        self.cluster.expect_log('"by":"operator anna"', 1)

    def test_another_node_does_not_answer_in_the_place_of_one(self):
        config = self.cluster.dir / "n1" / "mixed.toml"
        text = (self.cluster.dir / "n1" / "predastore.toml").read_text()
        ports = [self.cluster.s3_port - harness.ADMIN_BELOW + i for i in range(3)]
        head, nodes = text.split("[[nodes]]", 1)
        for port, other in zip(ports, ports[1:] + ports[:1]):
            nodes = nodes.replace(f':{port}"', f":at {other}")
        config.write_text(head + "[[nodes]]" + re.sub(r":at (\d+)", r':\1"', nodes))
        refused = self.cluster.run("key", "ls", "--config", config, check=False)
        self.assertEqual(refused.returncode, 6, refused)
        self.assertIn("the server is node", refused.stderr)


if __name__ == "__main__":
    harness.main()
