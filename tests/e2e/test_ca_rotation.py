#!/usr/bin/env python3
"""The CA and the cluster secret are replaced while clients write and read."""

import concurrent.futures
import contextlib
import http.client
import shutil
import ssl
import threading
import tomllib
import unittest

import harness
import test_peers
from declared_server import kill, s3_client
from harness import BINARY, KIB, Ledger, Pattern
from package_machines import PackageMachines
from test_key_bundles import is_encrypted


@contextlib.contextmanager
def load(s3):
    """Fails if any request does."""
    ended = threading.Event()

    def work():
        ledger = Ledger()
        while not ended.wait(0.1):
            ledger.put(s3, "files", "load", Pattern(1, 200 * KIB))
            ledger.verify(s3)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        result = pool.submit(work)
        try:
            yield
        finally:
            ended.set()
        result.result()


def connect_admin(etc, context):
    context.load_verify_locations(etc / "ca.pem")
    address = tomllib.loads((etc / "predastore.toml").read_text())["nodes"][0]["admin"]
    return contextlib.closing(http.client.HTTPSConnection(address, context=context, timeout=60))


def responds(connection):
    try:
        connection.request("GET", "/")
        return bool(connection.getresponse().read())
    except (OSError, http.client.HTTPException):
        return False


class Authority(unittest.TestCase):
    def test_running_nodes_change_their_ca(self):
        machines = PackageMachines()
        self.addCleanup(machines.close)
        machines.install(3, "")
        cluster = machines.wait_for_status(state="healthy", failures_left=1)["cluster_id"]
        machines.wait_for_jobs()
        machines.boto3(1).create_bucket(Bucket="files")
        operator = {path: path.read_text() for path in machines.path(1, "etc").glob("operator.*")}
        etc = machines.path(1, "etc")
        old_operator = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        old_operator.check_hostname = False
        old_operator.load_cert_chain(etc / "operator.pem", etc / "operator.key")
        machines.run(1, "cert", "init", "--dir", "new", "--cluster-id", cluster)
        for number in (2, 3):
            shutil.copytree(machines.path(1, "new"), machines.path(number, "new"))

        def rotate(number, step, check=True):
            return machines.run(number, "cert", "rotate", step, "--ca", "new", check=check)

        with load(machines.boto3(2)):
            for step, following in (("trust", "switch"), ("switch", "finish")):
                rotate(1, step)
                rotate(2, step)
                self.assertIn("n3: ", rotate(1, following, check=False).stderr)
                rotate(3, step)
            with connect_admin(etc, old_operator) as connection:
                self.assertTrue(responds(connection))
                for number in (1, 2, 3):
                    rotate(number, "finish")
                harness.wait_for("the old connection ends", lambda: not responds(connection))
        machines.stop(3)
        machines.start(3)
        machines.wait_healthy()
        machines.report("key ls")
        for path, text in operator.items():
            path.write_text(text)
        harness.wait_for(
            "the old operator is rejected",
            lambda: machines.run(1, "key", "ls", check=False).returncode != 0,
        )


class ClusterSecret(test_peers.PodTest):
    def in_pod(self, i, *words):
        command, variables = super().in_pod(i, *words)
        others = {f"PREDASTORE_CLUSTER_SECRET_{name}": text for name, text in self.others.items()}
        return command, variables | others

    def restart_all(self, secret, **others):
        self.secret, self.others = secret, others
        for i in (1, 2, 3):
            with load(s3_client(self.address(i % 3 + 1))):
                self.pods[i].terminate()
                self.pods[i].wait()
                self.start(i)
                self.wait_for_probe(i, "health")
            self.wait_healthy()

    def test_the_secret_is_replaced_and_an_empty_volume_rejoins(self):
        old, new, self.others = self.secret, "n" * 32, {}
        volumes = [self.base / f"volume-{i}" for i in (1, 2, 3)]
        self.start(1, 2, 3)
        for i in (1, 2, 3):
            self.wait_for_probe(i, "health")
        self.write_objects()
        self.wait_healthy()
        self.wait_for("the keys are encrypted", lambda: all(map(is_encrypted, volumes)))
        ids = self.node_ids()
        self.secret, self.others = new, {"PREVIOUS": old}
        self.assertIn("SECRET_NEXT", self.run_admin("server").stderr)

        self.restart_all(old, NEXT=new)
        self.wait_for_problem("pod-1, pod-2, pod-3", code="ca_rotation")
        self.restart_all(new, PREVIOUS=old)
        self.restart_all(new)

        self.wipe(3)
        self.secret = old
        self.assertIn("does not use this", self.run_admin("server").stderr)
        self.start(3)
        self.assert_waits(3)
        kill(self.pods[3])
        self.secret = new
        self.start(3)
        self.wait_for_probe(3, "health")
        self.assertEqual(self.node_ids(), ids)
        self.ledger.verify(s3_client(self.address(3)))

        # Without the secret, not even all volumes reveal a key.
        kill(self.pods[1])
        done = self.execute([BINARY, "cert", "decrypt", "volume-1/node.key"], {})
        self.assertIn("encrypted", done.stderr)
        (self.base / "apart").mkdir()
        alone = volumes[0].rename(self.base / "apart/volume")
        decrypt = [BINARY, "cert", "decrypt", alone / "node.key"]
        self.assertIn("encrypted", self.execute(decrypt, {"PREDASTORE_CLUSTER_SECRET": old}).stderr)
        done = self.execute([BINARY, "recover", alone, "--yes"], {})
        self.assertIn("encrypted with the cluster secret", done.stderr)
        done = self.execute(decrypt, {"PREDASTORE_CLUSTER_SECRET": new})
        self.assertIn("PRIVATE KEY", done.stdout)


if __name__ == "__main__":
    harness.main()
