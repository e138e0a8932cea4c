#!/usr/bin/env python3
"""A cluster built with `cluster init` and `node join` is founded once, restores lost votes, and
survives a rolling restart that waits for /-/ready."""
import http.client
import io
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import harness
from harness import BINARY, KIB, Ledger, Pattern, wait_for
from observe import Observer


class LoopbackMachines(Observer):
    """Node i listens on 127.0.0.i."""
    tls = False
    boto3 = harness.Cluster.boto3
    run = harness.Cluster.run

    def __init__(self):
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-rejoin-"))
        self.servers, self.env = {}, {}

    def home(self, i):
        return self.base / f"n{i}"

    def endpoint(self, i):
        return f"http://127.0.0.{i}:9000"

    def admin(self, *words, check=True):
        return self.run(*words, "--config", self.home(1) / "predastore.toml", check=check)

    def init(self, host):
        output = self.run("cluster", "init", "--host", "127.0.0.1", "--dir", self.home(1)).stdout
        config = self.home(1) / "predastore.toml"
        config.write_text(config.read_text().replace("127.0.0.1", host))
        self.env = dict(re.findall(r"(AWS_\w+)=(\S+)", output))
        self.start(1)

    def join(self, i):
        token = self.base / "token"
        self.admin("node", "token", f"n{i}", "--host", f"127.0.0.{i}", "--out", token)
        self.run("node", "join", "--token", token, "--data", self.home(i))
        self.start(i)

    def spawn(self, *numbers):
        for i in numbers:
            with (self.base / f"n{i}.log").open("wb") as log:
                command = [BINARY, "server", "--config", self.home(i) / "predastore.toml"]
                self.servers[i] = subprocess.Popen(command, stdout=log, stderr=log)

    def start(self, *numbers):
        self.spawn(*numbers)
        for i in numbers:
            self.wait_for_probe(i, "live")

    def kill(self, *numbers):
        for i in numbers:
            self.servers[i].kill()
            self.servers.pop(i).wait()

    def run_admin(self, *words):
        return self.admin(*words, check=False)

    def read_log(self, node=None):
        numbers = [node] if node else self.servers
        return "".join((self.base / f"n{i}.log").read_text() for i in numbers)

    def should_respond(self, name):
        return name in [f"n{i}" for i in self.servers]

    def close(self):
        self.kill(*self.servers)
        shutil.rmtree(self.base, ignore_errors=True)


class FirstNode(unittest.TestCase):
    def setUp(self):
        self.machines = LoopbackMachines()
        self.addCleanup(self.machines.close)

    def test_a_foreign_address_is_only_a_warning_if_no_service_is_started(self):
        machines = self.machines
        done = machines.run("cluster", "init", "--host", "192.0.2.1", "--dir", machines.home(1))
        self.assertIn("warning: cannot listen on 192.0.2.1", done.stderr)

    def test_a_changed_root_secret_is_ignored_with_a_warning(self):
        machines = self.machines
        key = machines.home(1) / "root_key.toml"
        machines.init("127.0.0.1")
        self.assertEqual(machines.boto3(1).list_buckets()["Buckets"], [])
        machines.kill(1)
        machines.expect_not_logged("ignored the secret", 1)
        key.write_text(key.read_text().replace(machines.env["AWS_SECRET_ACCESS_KEY"], "x" * 40))
        machines.start(1)
        machines.expect_log("ignored the secret", 1)
        self.assertEqual(machines.boto3(1).list_buckets()["Buckets"], [])

    def test_the_s3_port_is_open_when_status_is_healthy(self):
        machines = self.machines
        machines.run("cluster", "init", "--host", "127.0.0.1", "--dir", machines.home(1))
        with (machines.home(1) / "predastore.toml").open("a") as config:
            config.write("\n[server]\nthreads = 16\n")  # delays the S3 port
        machines.spawn(1)
        machines.wait_for_status(state="healthy", partial=True)
        self.assertEqual(machines.probe(1, "live"), 200)

    def test_no_token_names_a_wildcard_address(self):
        self.machines.init("0.0.0.0")
        self.machines.wait_for_probe(1, "ready")
        done = self.machines.admin("node", "token", "n2", "--host", "127.0.0.2", check=False)
        self.assertIn("cannot connect to node n1 at 0.0.0.0", done.stderr)


class ThreeNodes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.machines = machines = LoopbackMachines()
        cls.addClassCleanup(machines.close)
        machines.init("127.0.0.1")
        machines.wait_for_probe(1, "ready")
        machines.kill(1)
        shutil.copytree(machines.home(1) / "data/meta", machines.base / "before-growth")
        shutil.copytree(machines.home(1), machines.base / "snapshot",
                        ignore=shutil.ignore_patterns("reserve"))
        machines.start(1)
        machines.wait_for_probe(1, "ready")
        machines.join(2)
        machines.join(3)
        machines.wait_for_status(failures_left=1)
        machines.wait_for_probe(1, "ready")
        machines.boto3(1).create_bucket(Bucket="kept")
        machines.admin("bucket", "set", "kept", "--rs", "2+1")
        cls.ledger = Ledger()
        cls.ledger.put(machines.boto3(1), "kept", "inline", Pattern(0, 100))

    def read_without(self, down, through):
        self.machines.kill(down)
        self.machines.wait_for_probe(through, "health")
        self.ledger.verify(self.machines.boto3(through), f"without n{down}")
        self.machines.wait_for_status_text("2 of 3 nodes up")
        self.machines.start(down)
        self.machines.wait_for_status(failures_left=1)

    def assert_first_node_waits_and_rejoins(self):
        machines = self.machines
        machines.start(1)
        machines.expect_log("waiting for its leader", 1)
        self.assertEqual(machines.probe(1, "health"), 503)
        machines.start(2, 3)
        machines.wait_for_status(failures_left=1)
        self.assertNotIn('"first":true', machines.expect_log('"serve"', 1))
        self.read_without(2, through=1)

    def test_1_the_first_node_with_a_rolled_back_replica_does_not_elect_itself(self):
        machines = self.machines
        members = machines.home(1) / "predastore.toml.members"
        machines.kill(1)
        members.unlink()  # as after an upgrade from 0.2.0
        machines.start(1)
        wait_for("the members file is written", members.exists, 60)
        machines.kill(1, 2, 3)
        shutil.rmtree(machines.home(1) / "data/meta")
        shutil.copytree(machines.base / "before-growth", machines.home(1) / "data/meta")
        self.assert_first_node_waits_and_rejoins()

    def test_2_the_first_node_with_empty_storage_does_not_found_the_cluster_again(self):
        self.machines.kill(1, 2, 3)
        shutil.rmtree(self.machines.home(1) / "data")
        self.assert_first_node_waits_and_rejoins()

    def test_3_a_joined_node_votes_again_before_status_allows_a_failure(self):
        self.machines.kill(3)
        shutil.rmtree(self.machines.home(3) / "data/meta")
        self.machines.start(3)
        self.machines.wait_for_status(failures_left=1)
        self.read_without(1, through=3)

    def test_4_a_node_is_ready_only_with_the_shards_that_it_missed(self):
        machines = self.machines
        machines.wait_for_probe(1, "ready")
        machines.admin("cluster", "set", "--degraded-writes", "allow")
        machines.admin("heal", "pause")
        machines.kill(3)
        machines.wait_for_probe(1, "ready")  # another node's failure does not revoke readiness
        client = machines.boto3(1)
        for i in range(10):
            self.ledger.put(client, "kept", f"missed/{i}", Pattern(i, 100 * KIB))
        machines.start(3)

        def waits_for_repair():
            self.assertEqual(machines.probe(3, "ready"), 503)
            return "waiting for repair" in machines.read_log(3)
        wait_for("n3 finds its missing shards", waits_for_repair, 120)
        machines.admin("heal", "resume")
        machines.wait_for_probe(3, "ready")
        self.read_without(2, through=1)

    def test_5_a_node_is_not_ready_while_an_upload_lacks_its_shard(self):
        machines = self.machines
        machines.kill(3)
        machines.wait_for_probe(1, "health")
        url = machines.boto3(1).generate_presigned_url(
            "put_object", {"Bucket": "kept", "Key": "slow"})
        body = bytes(range(256)) * 16 * KIB
        remaining = io.BytesIO(body)
        upload = http.client.HTTPConnection("127.0.0.1", 9000, timeout=60)
        self.addCleanup(upload.close)
        upload.request("PUT", url.removeprefix(machines.endpoint(1)),
                       headers={"Content-Length": str(len(body)), "Expect": "100-continue"})
        self.assertIn(b" 100 ", upload.sock.recv(KIB))
        upload.send(remaining.read(1024 * KIB))
        machines.start(3)

        def waits_for_upload():
            upload.send(remaining.read(2 * KIB))
            self.assertEqual(machines.probe(3, "ready"), 503)
            return ("uploads in flight" in machines.read_log(3)
                    and "uploads in flight" in machines.status_text())
        wait_for("n3 and status find the upload", waits_for_upload, 120)
        upload.send(remaining.read())
        self.assertEqual(upload.getresponse().status, 200)
        machines.wait_for_probe(3, "ready")
        machines.kill(2)
        machines.wait_for_probe(1, "health")
        stored = machines.boto3(1).get_object(Bucket="kept", Key="slow")["Body"].read()
        self.assertEqual(stored, body)
        machines.kill(3)
        machines.start(3)
        machines.wait_for_probe(3, "ready")  # a dead peer does not block readiness
        machines.start(2)
        machines.wait_for_status(failures_left=1)

    def test_6_the_first_node_restored_with_its_configuration_stops_and_then_rejoins(self):
        machines = self.machines
        machines.kill(1)
        shutil.rmtree(machines.home(1))
        (machines.base / "snapshot").rename(machines.home(1))
        machines.spawn(1)
        self.assertGreater(machines.servers[1].wait(120), 0)
        machines.expect_log("has newer metadata", 1)
        machines.wait_for_probe(2, "health")
        self.ledger.verify(machines.boto3(2), "after the rollback of n1")
        machines.start(1)
        machines.wait_for_status(failures_left=1)
        self.read_without(2, through=1)


if __name__ == "__main__":
    harness.main()
