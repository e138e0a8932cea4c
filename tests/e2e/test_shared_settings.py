#!/usr/bin/env python3
"""What joined nodes inherit from the cluster, and what they can do without the first machine."""
import http.client
import http.server
import json
import threading

import harness
from joined_cluster import JoinedClusterTest
from lost_metadata import lose_metadata, restore_cluster, wait_for_recovery_point

SECURE = '[audit]\nfile = "audit.log"\n[s3]\ntrusted_proxies = ["127.0.0.1"]\n'
INTERNAL_ONLY = {"Version": "2012-10-17", "Statement": [{
    "Effect": "Allow", "Principal": "*", "Action": "s3:GetObject",
    "Resource": "arn:aws:s3:::intranet/*",
    "Condition": {"IpAddress": {"aws:SourceIp": "127.0.0.0/16"}}}]}
DIAGNOSIS = ("heal status", "job ls", "node ls", "meta ls", "ring show", "drive ls",
             "drive ls --node n3", "cluster show", "lifecycle status", "kms status", "target ls",
             "meta schedule", "import status", "replication status")


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.batches.append((self.path, self.headers["Authorization"], body))
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class SharedSettings(JoinedClusterTest):
    """Only the file of n1 names the proxy and the audit log."""

    cluster_options = {"first_node": lambda text: text.replace("[s3]\n", SECURE)}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        s3 = cls.cluster.boto3()
        s3.create_bucket(Bucket="intranet")
        s3.put_object(Bucket="intranet", Key="plan", Body=b"internal")
        s3.delete_public_access_block(Bucket="intranet")
        s3.put_bucket_policy(Bucket="intranet", Policy=json.dumps(INTERNAL_ONLY))

    def setUp(self):
        self.cluster.start_all()
        self.cluster.wait_healthy()

    def get(self, number, path="/intranet/plan", **headers):
        """The status of an outside client's request through a proxy on loopback."""
        link = http.client.HTTPConnection(self.cluster.endpoint(number).split("/")[2], timeout=60)
        self.addCleanup(link.close)
        link.request("GET", path, headers={"X-Forwarded-For": "203.0.113.7"} | headers)
        return link.getresponse().status

    def decision(self, number):
        return harness.wait_for("the node decides", lambda: self.get(number),
                                until=lambda status: status != 503)

    def set(self, key, *options):
        self.addCleanup(self.cluster.query, "cluster", "set", "--unset", key)
        return self.cluster.run("cluster", "set", *options, "--dir", self.cluster.dir)

    def restart(self, number, config):
        self.cluster.kill(number)
        self.cluster.config(number).write_text(config)
        self.cluster.start(number)
        self.cluster.wait_healthy()

    def edit(self, number, old, new):
        config = self.cluster.config(number).read_text()
        self.addCleanup(self.restart, number, config)
        self.restart(number, config.replace(old, new))

    def elect_first_node(self):
        def transfer():
            self.cluster.run_admin("meta", "transfer", "n1")
            return self.cluster.expect_status()["leader"] == "n1"

        harness.wait_for("n1 is the leader", transfer)

    def wait_audited(self, file, text):
        path = self.cluster.dir / file
        harness.wait_for(f"{file} has {text}", lambda: path.exists() and text in path.read_text())

    def test_joined_nodes_follow_the_file_of_the_first_node(self):
        for number in (1, 2, 3):
            self.assertEqual(self.decision(number), 403)
            self.wait_audited(f"n{number}/audit.log", "203.0.113.7")
        self.assertNotIn("differs", self.cluster.warnings())
        self.assertIn({"key": "s3.trusted_proxies", "value": "127.0.0.1", "exceptions": [],
                       "origin": "configuration of n1"},
                      self.cluster.report("cluster show")["shared_settings"])
        self.edit(1, "trusted_proxies", "#trusted_proxies")
        harness.wait_for("no node trusts the proxy",
                         lambda: [self.get(number) for number in (1, 2, 3)] == [200] * 3)

    def test_a_file_takes_precedence_and_status_names_the_differences(self):
        done = self.set("s3.trusted_proxies", "--trusted-proxies", "none")
        self.assertIn("node n1 keeps s3.trusted_proxies = 127.0.0.1", done.stderr)
        self.cluster.wait_for_warning("trusted_proxies differs: 127.0.0.1 on n1; none on n2, n3")
        self.assertEqual([self.decision(number) for number in (1, 2)], [403, 200])
        self.edit(3, "us-east-1", "eu-west-1")
        self.cluster.wait_for_warning("s3.region differs: eu-west-1 on n3; us-east-1 on n1, n2")

    def test_domains_and_signatures_change_without_a_restart(self):
        signer = self.cluster.boto3(2, config={"signature_version": "s3"})
        url = signer.generate_presigned_url("get_object", {"Bucket": "intranet", "Key": "plan"})
        signed = url.removeprefix(self.cluster.endpoint(2))
        harness.wait_for("version 2 works", lambda: self.get(2, signed) == 200)
        self.set("s3.signature_v2", "--signature-v2", "off")
        harness.wait_for("version 2 is rejected", lambda: self.get(2, signed) in (400, 403))
        self.set("s3.domains", "--domains", "s3.test")
        inside = {"Host": "intranet.s3.test", "X-Forwarded-For": "127.0.0.9"}
        harness.wait_for("the domain works", lambda: self.get(2, "/plan", **inside) == 200)

    def test_a_node_that_restarts_without_a_quorum_serves_nothing(self):
        self.cluster.kill_all()
        starting = threading.Thread(target=self.cluster.start, args=(2,))  # waits for a quorum
        starting.start()
        self.addCleanup(starting.join)
        self.cluster.wait_for_probe(2, "live")
        self.assertEqual(self.get(2), 503)
        self.cluster.start(3)
        self.assertEqual(self.decision(2), 403)

    def test_an_unusable_audit_file_is_a_problem(self):
        obstacle = self.cluster.dir / "n2/audit-2.log"
        obstacle.mkdir()
        self.set("audit.file", "--audit-file", "audit-2.log")
        self.cluster.wait_for_problem("node n2 cannot deliver", code="audit_log_failing")
        self.elect_first_node()
        self.cluster.pause(2)  # a slow response must not hide the problem
        delay = threading.Timer(1, self.cluster.resume, (2,))
        delay.start()
        self.addCleanup(delay.join)
        self.cluster.expect_status(state="degraded")
        self.get(2, "/intranet/queued")
        obstacle.rmdir()
        self.wait_audited("n2/audit-2.log", "/intranet/queued")
        self.cluster.wait_healthy()

    def test_the_audit_file_stays_in_the_directories_of_the_node(self):
        rejected = self.cluster.run_admin("cluster", "set", "--audit-file", "keyring")
        self.assertIn("audit.file must be", rejected.stderr)
        self.set("audit.file", "--audit-file", "../audit.log")
        self.cluster.wait_for_problem("node n2 writes", code="audit_file_not_inherited")
        self.get(2, "/intranet/elsewhere")
        self.wait_audited("n2/data/audit.log", "/intranet/elsewhere")
        self.assertFalse((self.cluster.dir / "audit.log").exists())

    def test_a_webhook_keeps_its_secrets_and_records_its_replacement(self):
        collector = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Collector)
        collector.batches = []
        threading.Thread(target=collector.serve_forever, daemon=True).start()
        self.addCleanup(collector.server_close)
        self.addCleanup(collector.shutdown)

        def wait_received(path, authorization, text):
            harness.wait_for(f"{path} has {text}", lambda: any(
                text in batch[2] for batch in collector.batches
                if batch[:2] == (path, authorization)))

        origin, token = f"http://127.0.0.1:{collector.server_port}", self.cluster.base / "bearer"
        token.write_text("s3cret\n")
        self.set("audit.webhook", "--audit-webhook", f"{origin}/s3cret",
                 "--audit-webhook-token-file", token)
        self.cluster.report("cluster show")
        wait_received("/s3cret", "Bearer s3cret", "predastore:GetCluster")
        collector.batches.clear()
        shown = str(self.cluster.through(2).report("cluster show"))
        self.assertIn(origin, shown)
        self.assertNotIn("s3cret", shown + str(self.cluster.expect_status()))
        wait_received("/s3cret", "Bearer s3cret", '"node":"n2"')
        self.set("audit.webhook", "--audit-webhook", f"{origin}/second")
        self.cluster.report("cluster show")
        wait_received("/second", None, "predastore:GetCluster")
        wait_received("/s3cret", "Bearer s3cret", "predastore:SetCluster")
        self.cluster.expect_not_logged("s3cret")

    def test_diagnosis_works_while_the_first_machine_is_down(self):
        self.elect_first_node()
        self.cluster.kill(1)
        second = self.cluster.through(2)
        second.wait_for_status(state="degraded")
        for command in DIAGNOSIS:
            second.report(command)
        self.assertRegex(second.run_admin("meta", "ls").stdout, r"n1 .* no +unknown")
        self.assertNotIn("differs", second.problems())
        for command in ("key ls", "heal pause", "cluster set --trusted-proxies none"):
            self.assertIn("requires an operator", second.run_admin(*command.split()).stderr)

    def test_the_settings_survive_a_restore(self):
        self.set("audit.file", "--audit-file", "restored-audit.log")
        wait_for_recovery_point(self.cluster.expect_status)
        lose_metadata(self.cluster)
        restore_cluster(self.cluster)
        self.assertEqual(self.decision(2), 403)
        self.wait_audited("n2/restored-audit.log", "203.0.113.7")


if __name__ == "__main__":
    harness.main()
