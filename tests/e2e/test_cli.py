#!/usr/bin/env python3
"""The command line: exit codes, messages, status, side by side clusters, certificates, the administration port."""
import json
import os
import pathlib
import re
import signal
import socket
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

import harness
import iam_clients
import openapi


class WithoutCluster(unittest.TestCase):
    def run_it(self, *words):
        return subprocess.run([str(harness.BINARY), *map(str, words)], capture_output=True, text=True, timeout=60)

    def test_usage_errors_exit_with_2(self):
        for words in ((), ("nothing",), ("demo", "--nodes", "x"), ("demo", "kill"), ("status", "--output", "xml"), ("server",)):
            self.assertEqual(self.run_it(*words).returncode, 2, words)

    def test_an_unknown_command_is_named(self):
        self.assertIn('Unknown command "stauts"', self.run_it("stauts").stderr)
        self.assertRegex(self.run_it("drive", "swap").stderr, r"Commands: .*replace.*\nRun `predastore drive --help`")

    def test_common_mistakes_are_explained_and_create_nothing(self):
        with tempfile.TemporaryDirectory() as base:
            for advice, *words in (
                    ("without scheme or port", "cluster", "init", "--host", "127.0.0.1:9000", "--dir", base),
                    ("not the token itself", "node", "join", "--token", "predastore-join-2.SECRET", "--data", base),
                    ("cannot write the backup", "meta", "backup", f"{base}/missing/file", "--dir", base),
                    ("specify a file", "meta", "backup", base, "--dir", base),
                    ("omit the path", "health", "http://127.0.0.1:1/minio/health/live")):
                done = self.run_it(*words)
                self.assertNotEqual(done.returncode, 0, words)
                self.assertIn(advice, done.stderr)
                self.assertNotIn("SECRET", done.stderr)
                self.assertEqual(os.listdir(base), [])

    def test_help_has_examples(self):
        for words in (("--help",), ("demo", "--help"), ("status", "--help"), ("server", "--help")):
            done = self.run_it(*words)
            self.assertEqual(done.returncode, 0)
            self.assertIn("EXAMPLES", done.stdout)

    def test_the_documents_name_commands_and_options_that_exist(self):
        tool = harness.ROOT / "tools" / "check_docs.py"
        done = subprocess.run([sys.executable, str(tool), "--binary", str(harness.BINARY)], capture_output=True, text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_version(self):
        self.assertRegex(self.run_it("version").stdout, r"^predastore \d+\.\d+\.\d+\n(commit [0-9a-f]{10}\n)?$")

    def test_a_demo_that_cannot_be_is_refused_and_makes_nothing(self):
        with tempfile.TemporaryDirectory() as base:
            for options in (("--nodes", "2", "--rs", "2+1"), ("--rs", "3+2"), ("--rs", "two"), ("--s3-port", "80")):
                done = self.run_it("demo", *options, "--dir", f"{base}/demo", "--detach")
                self.assertEqual(done.returncode, 2, (options, done.stderr))
                self.assertFalse(pathlib.Path(base, "demo").exists())
            self.assertEqual(self.run_it("demo", "stop", "--dir", f"{base}/none").returncode, 4)
            self.assertEqual(self.run_it("status", "--dir", f"{base}/none").returncode, 4)
            self.assertIn("found no cluster", self.run_it("status", "--dir", f"{base}/none").stderr)
            pathlib.Path(base, "mine").mkdir()
            pathlib.Path(base, "mine", "file").write_text("x")
            self.assertEqual(self.run_it("demo", "--dir", f"{base}/mine", "--detach").returncode, 1)
            self.assertEqual([p.name for p in pathlib.Path(base, "mine").iterdir()], ["file"])

    def test_config_check_tells_all_errors_with_line_and_column(self):
        with tempfile.TemporaryDirectory() as base:
            path = pathlib.Path(base, "predastore.toml")
            path.write_text('[cluster]\nid = "xyz"\nparty = 1\n[rs]\ndata = 4\n[listen]\ns3 = "nowhere"\n')
            done = self.run_it("config", "check", path)
            self.assertEqual(done.returncode, 3)
            lines = done.stderr.splitlines()
            for line in lines[:-1]:
                self.assertRegex(line, rf"^{re.escape(str(path))}:\d+:\d+: error: ")
            self.assertIn("unknown key \"party\"", done.stderr)
            self.assertIn(f"{path}:7:6", done.stderr)
            self.assertGreater(len(lines), 5)
            self.assertEqual(self.run_it("server", "--config", path).returncode, 3)
            self.assertEqual(self.run_it("config", "check", f"{base}/none").returncode, 4)
            path.write_text("[cluster\n")
            self.assertRegex(self.run_it("config", "check", path).stderr, r"\n1 error\n\Z")

    def test_certificates_for_real_hosts(self):
        with tempfile.TemporaryDirectory() as base:
            base = f"{base}/new/ca"  # as the manual says it, in an empty folder
            self.assertEqual(self.run_it("cert", "init", "--dir", base).returncode, 0)
            self.assertEqual(self.run_it("cert", "init", "--dir", base).returncode, 1)  # never overwritten
            done = self.run_it("cert", "issue", "--dir", base, "--host", "10.0.0.1", "--out", f"{base}/n1")
            self.assertEqual(done.returncode, 0, done.stderr)
            node = re.search(r"node id +([0-9a-f]{16})", done.stdout).group(1)
            self.assertIn(node, self.run_it("cert", "show", f"{base}/n1.pem").stdout)
            for name in ("ca.key", "n1.key"):
                self.assertEqual(pathlib.Path(base, name).stat().st_mode & 0o777, 0o600)


class WithCluster(harness.ClusterTest):
    cluster_options = {"settings": "[ring]\nvnodes = 64\n[limits]\npeer_streams = 32\nstripes_in_flight = 16\n"}

    def test_the_ring_has_the_vnodes_with_which_the_cluster_was_made(self):
        ring = json.loads(self.cluster.run("ring", "show", "--dir", self.cluster.dir, "--output", "json").stdout)
        self.assertEqual(ring["current"]["vnodes"], 64)

    def test_status_for_people_and_for_programs(self):
        table = self.cluster.wait_for_status_text("HEALTHY")
        self.assertRegex(table, r"leader n[123], term \d+")
        status = self.cluster.wait_healthy()
        for key in ("state", "nodes", "leader", "term", "readable", "failures_left", "repair_pending"):
            self.assertIn(key, status)
        config = self.cluster.dir / "n2" / "predastore.toml"
        self.cluster.through(2).wait_healthy()
        self.assertEqual(self.cluster.run("config", "check", config).returncode, 0)
        text = config.read_text()
        for right, wrong, complaint in ((f'cluster = "127.0.0.1:{self.cluster.s3_port - harness.CLUSTER_BELOW}"',
                                         f'cluster = "0.0.0.0:{self.cluster.s3_port - harness.CLUSTER_BELOW}"', "valid only in [listen]"),
                                        ('certificate = "', 'certificate = "missing-', "cannot read")):
            self.assertIn(right, text)
            config.with_name("wrong.toml").write_text(text.replace(right, wrong))
            done = self.cluster.run("config", "check", config.with_name("wrong.toml"), check=False)
            self.assertEqual(done.returncode, 3)
            self.assertIn(complaint, done.stderr)

    def test_the_level_of_the_log_changes_while_a_node_runs(self):
        config, log = self.cluster.dir / "n3" / "predastore.toml", self.cluster.log_file(3)
        text = config.read_text()
        self.addCleanup(config.write_text, text)
        config.write_text(text + '[log]\nlevel = "error"\n')
        os.kill(self.cluster.pid(3), signal.SIGHUP)
        self.cluster.expect_log("received a reload request", 3)
        time.sleep(0.5)
        quiet = log.stat().st_size
        with self.assertRaisesRegex(Exception, "NoSuchBucket"):
            self.cluster.boto3(3).list_objects(Bucket="not-logged")
        time.sleep(0.5)
        self.assertEqual(log.stat().st_size, quiet)

    def test_a_second_demo_runs_beside_the_first(self):
        other = harness.Cluster()
        try:
            self.assertNotEqual(other.env["AWS_ACCESS_KEY_ID"], self.cluster.env["AWS_ACCESS_KEY_ID"])
            self.assertNotEqual(other.env["AWS_SECRET_ACCESS_KEY"], self.cluster.env["AWS_SECRET_ACCESS_KEY"])
            other.boto3(1).create_bucket(Bucket="beside")
            self.assertNotIn("beside", [b["Name"] for b in self.s3.list_buckets()["Buckets"]])
        finally:
            other.close()

    def test_another_shape_for_a_cluster_that_exists_is_refused(self):
        for options in (("--nodes", "5"), ("--rs", "1+1"), ("--s3-port", "9999")):
            self.assertEqual(self.cluster.demo(*options, "--detach", check=False).returncode, 2, options)

    def test_starting_what_runs_and_killing_what_does_not(self):
        self.assertEqual(self.cluster.demo("start", 1, check=False).returncode, 1)
        self.cluster.kill(3)
        self.assertEqual(self.cluster.demo("kill", 3, check=False).returncode, 4)
        self.assertEqual(self.cluster.demo("pause", 3, check=False).returncode, 4)
        self.assertEqual(self.cluster.demo("kill", 9, check=False).returncode, 4)
        self.cluster.wait_for_status_text("predastore demo start 3 --dir", partial=True)
        self.cluster.start(3)
        self.cluster.wait_healthy()

    def test_the_administration_port_wants_a_certificate_of_this_cluster(self):
        port = self.cluster.s3_port - harness.ADMIN_BELOW
        stranger = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        stranger.check_hostname = False
        with self.assertRaises(OSError):
            with urllib.request.urlopen(f"https://127.0.0.1:{port}/v1/status", context=stranger, timeout=10) as answer:
                answer.read()
        with self.assertRaises(OSError):
            urllib.request.urlopen(f"http://127.0.0.1:{port}/v1/status", timeout=10).read()
        node = self.cluster.dir / "n3"
        member = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        member.load_cert_chain(node / "node.pem", node / "node.key")
        member.check_hostname = False
        with urllib.request.urlopen(f"https://127.0.0.1:{port}/v1/status", context=member, timeout=10) as answer:
            self.assertEqual(len(json.load(answer)["nodes"]), 3)
        with urllib.request.urlopen(f"https://127.0.0.1:{port}/health", context=member, timeout=10) as answer:
            self.assertEqual(json.load(answer), {"serving": True})

        def metrics():
            with urllib.request.urlopen(f"https://127.0.0.1:{port}/metrics", context=member, timeout=10) as answer:
                return answer.read().decode()
        # This very node may still be trying its old connection to one that another test has started again.
        harness.wait_for("three nodes in the metrics", lambda: 'predastore_cluster_nodes{state="up"} 3' in metrics(), 60)
        text = metrics()
        self.assertIn("# TYPE predastore_drive_written_bytes_total counter", text)
        with self.assertRaises(urllib.error.HTTPError) as error:
            urllib.request.urlopen(f"https://127.0.0.1:{port}/nothing", context=member, timeout=10)
        self.assertEqual(error.exception.code, 404)

    def test_the_administration_is_as_it_is_described(self):
        member = ssl.create_default_context(cafile=self.cluster.dir / "ca.pem")
        member.load_cert_chain(self.cluster.dir / "operator.pem", self.cluster.dir / "operator.key")
        member.check_hostname = False
        client = openapi.Client(self.cluster.s3_port - harness.ADMIN_BELOW, member)
        document = openapi.load()
        self.cluster.boto3().create_bucket(Bucket="described")
        iam = iam_clients.client(self.cluster, "iam")
        iam.create_user(UserName="described")
        iam.create_group(GroupName="described")
        iam.create_policy(PolicyName="described", PolicyDocument=iam_clients.allow("s3:*"))
        iam.create_role(RoleName="described", AssumeRolePolicyDocument=iam_clients.allow("sts:AssumeRole", Principal={"AWS": "0" * 12}))
        self.assertEqual(openapi.check_routes(client, document), [])
        # test_import_commands.py checks the routes that need an import.
        document["paths"] = {path: methods for path, methods in document["paths"].items() if "{bucket}/import" not in path}
        del document["paths"]["/v1/standby/buckets/{bucket}/problems"]  # test_standby.py checks it
        self.assertEqual(openapi.check_answers(client, document, {"account": "root", "name": "described", "bucket": "described", "node": "n1", "page": "0"}), [])

    def test_a_round_trip_through_every_node(self):
        self.assertIn("check passed", self.cluster.demo("check").stdout)

    def test_the_benchmark_moves_the_right_bytes_in_every_mode(self):
        sizes = {"list": "0", "multipart": "11MiB", "mixed": "4KiB:70,300KiB:30"}
        for mode in ("put", "get", "mixed", "list", "stat", "delete", "multipart", "ranged", "hot-key"):
            # A stall can fill a short duration, and leave a mixed run without a GET.
            limit = ("--duration", "1s")
            if mode == "mixed":
                limit = ("--duration", "120s", "--requests", 200)
            done = self.cluster.run("bench", mode, "--dir", self.cluster.dir, "--size", sizes.get(mode, "300KiB"), "--objects", 20,
                                    "--concurrency", 4, *limit, "--warm-up", "100ms",
                                    "--part-size", "5MiB",
                                    "--payload", "signed" if mode == "put" else "unsigned", "--verify", "--output", "json")
            answer = json.loads(done.stdout)
            self.assertEqual(answer["errors"], {}, mode)
            self.assertGreater(answer["operations"]["get" if mode in ("mixed", "hot-key") else mode]["requests"], 0, mode)
        done = self.cluster.run("bench", "ranged", "--dir", self.cluster.dir, "--size", "300KiB", "--objects", 2, "--range-size", "128KiB",
                                "--sequential", "--requests", 6, "--concurrency", 1, "--warm-up", "0s", "--duration", "120s", "--verify",
                                "--output", "json")
        ranged = json.loads(done.stdout)["operations"]["ranged"]
        self.assertAlmostEqual(ranged["mib_per_s"] / ranged["requests_per_s"], 100 / 1024, delta=0.01)  # 128, 128 and 44 KiB
        # Requests that are still in flight when the last one starts count in full.
        for mode, limit in (("get", "--requests=3"), ("copy", "--requests=3"),
                            ("delete", "--batch=2")):
            done = self.cluster.run("bench", mode, limit, "--dir", self.cluster.dir, "--objects=5",
                                    "--warm-up=0s", "--duration=120s", "--output=json")
            result = json.loads(done.stdout)["operations"][mode]
            self.assertEqual((result["requests"], result["errors"]), (3, 0), mode)
        self.assertAlmostEqual(result["items_per_s"] / result["requests_per_s"], 5 / 3)
        left = self.cluster.boto3().list_objects_v2(Bucket="predastore-bench")
        self.assertEqual(left["KeyCount"], 0)
        refused = self.cluster.run("bench", "get", "--dir", self.cluster.dir, "--size", "many", check=False)
        self.assertEqual(refused.returncode, 2)
        self.assertIn("64KiB", refused.stderr)
        refused = self.cluster.run("bench", "get", "--endpoint", self.cluster.endpoint(), "--access-key", "AKID", check=False)
        self.assertEqual(refused.returncode, 2)
        self.assertIn("AWS_SECRET_ACCESS_KEY", refused.stderr)

    def test_a_foreign_datagram_on_the_cluster_port_is_no_event(self):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stranger:
            for payload in (b"", b"x", b"\xc0" + b"\0" * 1199, bytes(range(256)) * 4):
                stranger.sendto(payload, ("127.0.0.1", self.cluster.s3_port - harness.CLUSTER_BELOW))
        self.assertIn("check passed", self.cluster.demo("check").stdout)


if __name__ == "__main__":
    harness.main()
