#!/usr/bin/env python3
"""Installs the Helm chart under a real control plane, and operates it as the guide describes."""
import base64
import concurrent.futures
import contextlib
import json
import pathlib
import random
import re
import shutil
import tempfile
import threading
import unittest

import containers
import harness
import hosts
import outcomes
from kube.control_plane import NAMESPACE, ControlPlane
from kube.kubelet import Kubelet
from lost_metadata import wait_for_recovery_point

CHART = harness.ROOT / "packaging/helm/predastore"
NAME = "store-predastore"
STATEFUL_SET = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/{NAME}"
KEY, SECRET, CLUSTER_SECRET = "admin", "test-secret", "0123456789abcdef" * 2


@unittest.skipUnless(containers.IS_SOAK, containers.SOAK_ONLY)
class Kubernetes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        containers.conda_prefix("helm")
        containers.conda_prefix("kubernetes")
        cls.base = containers.set_up_podman(cls)
        containers.load_image(cls.base)
        cls.network = hosts.Network(12)
        cls.addClassCleanup(cls.network.close)

    def setUp(self):
        base = pathlib.Path(tempfile.mkdtemp(dir=self.base))
        self.network.heal()
        self.addCleanup(containers.podman, "rm", "--all", "--force", "--time", 0)
        self.api = ControlPlane(self, base)
        self.kubelet = Kubelet(self, self.api, self.network, base)
        self.ledger = harness.Ledger()

    def test_three_replicas_survive_an_update_lost_volumes_and_scaling(self):
        data = {"root-access-key": KEY, "root-secret-key": SECRET, "cluster-secret": CLUSTER_SECRET}
        self.api.request("POST", "secrets", {"metadata": {"name": "mine"}, "stringData": data})
        self.deploy("install", existingSecret="mine", buckets=["first"],
                    ingress={"enabled": True, "hosts": ["*.s3.test"], "tlsSecret": "tls"})
        self.wait_for_status("any 1 node")

        with self.traffic():
            self.upgrade(metrics={"enabled": True})
        self.assertEqual(len(self.kubelet.pods), 6, "each pod is replaced once")
        self.assertIn(b"predastore_cluster_health_status",
                      containers.http_get(f"http://{self.addresses()[0]}:9100/metrics"))

        # Objects survive the second loss only if the first volume was rebuilt.
        for ordinal in (0, 1):
            with self.traffic():
                self.delete_volume(ordinal)

        with self.traffic():
            self.upgrade(replicas=4)
            self.wait_for_shards(3)
        self.assertEqual(len(self.kubelet.pods), 9, "scaling restarts no pod")

        with self.assertRaisesRegex(AssertionError, "Drain and remove them first"):
            self.upgrade(replicas=3)
        self.predastore("node", "drain", f"{NAME}-3")
        self.wait_for_jobs()
        self.predastore("node", "remove", f"{NAME}-3")
        self.upgrade(replicas=3, confirmScaleDown=3)
        self.wait_for_status("any 1 node")
        self.verify()

    def test_one_replica_grows_to_three_and_survives_a_reinstallation(self):
        auth = {"rootAccessKey": KEY, "rootSecretKey": SECRET, "clusterSecret": CLUSTER_SECRET}
        self.deploy("install", replicas=1, auth=auth, buckets=["first"], antiAffinity="preferred",
                    apply="# empty\n")
        with self.assertRaisesRegex(AssertionError, "clusterSecret cannot change"):
            self.upgrade(auth={"clusterSecret": "x" * 32})
        with self.traffic():
            self.upgrade(replicas=3)
        self.wait_for_status("any 1 node")
        with self.assertRaisesRegex(AssertionError, "below 3 replicas"):
            self.upgrade(replicas=1, confirmScaleDown=1)
        self.delete_volume(0)

        self.api.helm("uninstall", "store")
        self.wait_for("no pod is left", lambda: not self.api.get("pods")["items"])
        kept = self.api.get(f"secrets/{NAME}")["data"]["cluster-secret"]
        self.assertEqual(base64.b64decode(kept).decode(), CLUSTER_SECRET)
        self.deploy("install", auth=auth)
        self.verify()

    def test_one_pod_recovers_the_metadata_while_the_others_run(self):
        auth = {"rootAccessKey": KEY, "rootSecretKey": SECRET, "clusterSecret": CLUSTER_SECRET}
        self.deploy("install", auth=auth, buckets=["first"])
        self.wait_for_status("any 1 node")
        self.ledger.put(self.client(), "first", "a", harness.Pattern(1, harness.MIB))
        wait_for_recovery_point(lambda: containers.status(self.pod(0).uid))
        self.api.helm("uninstall", "store")
        self.wait_for("no pod is left", lambda: not self.api.get("pods")["items"])
        for pod in self.kubelet.pods.values():
            shutil.rmtree(self.kubelet.base / pod.claim / "data/meta")
        self.api.helm("install", "store", CHART, "--values=-", input=json.dumps({"auth": auth}))
        self.wait_for("all pods run", lambda: len(self.kubelet.pods) == 6 and all(
            containers.http_get(f"http://{self.pod(n).address}:9000/-/live") is not None
            for n in range(3)))
        others = [self.pod(1), self.pod(2)]

        self.api.request("DELETE", f"{STATEFUL_SET}?propagationPolicy=Orphan")
        self.wait_for("the pods are orphans", lambda: not self.api.get(STATEFUL_SET))
        self.assertIn("To proceed, add --yes", self.run_recovery_pod())
        self.run_recovery_pod("--yes")
        self.api.request("DELETE", f"pods/{NAME}-0")
        self.upgrade()
        self.verify()
        self.assertEqual([self.pod(1), self.pod(2)], others)

    def run_recovery_pod(self, *flags):
        """Does what `kubectl replace --force` does with the guide's patch. Returns the log."""
        guide = (harness.ROOT / "docs/guides/kubernetes.md").read_text()
        patch = json.loads(re.search("--patch '([^']+)'", guide)[1])["spec"]
        container, = patch.pop("containers")
        container["args"] += flags
        path = f"pods/{NAME}-0"
        copy = self.api.get(path)
        copy["spec"] |= patch
        copy["spec"]["containers"][0] |= container
        del copy["metadata"]["resourceVersion"]
        self.api.request("DELETE", path)
        self.wait_for("the pod is deleted", lambda: not self.api.get(path))
        uid = json.loads(self.api.request("POST", "pods", copy))["metadata"]["uid"]
        pods = self.kubelet.pods
        self.wait_for("the command ends", lambda: uid in pods and pods[uid].exit_code is not None)
        self.assertEqual(pods[uid].exit_code, 0, pods[uid].logs())
        return containers.podman("logs", uid)

    def deploy(self, *command, **values):
        harness.log("helm", *command, *values)
        self.api.helm(*command, "store", CHART, "--values=-", input=json.dumps(values))
        self.wait_for("the rollout is complete", self.is_rolled_out)

    def upgrade(self, **values):
        self.deploy("upgrade", "--reuse-values", **values)

    def is_rolled_out(self):
        found = self.api.get(STATEFUL_SET)
        status = found["status"]
        counts = {status.get(key) for key in ("replicas", "readyReplicas", "updatedReplicas")}
        return (status.get("observedGeneration") == found["metadata"]["generation"]
                and counts | {len(self.addresses())} == {found["spec"]["replicas"]})

    def delete_volume(self, ordinal):
        started = len(self.kubelet.pods)
        self.api.request("DELETE", f"persistentvolumeclaims/data-{NAME}-{ordinal}")
        self.api.request("DELETE", f"pods/{NAME}-{ordinal}")
        self.wait_for("the pod is replaced",
                      lambda: len(self.kubelet.pods) > started and self.is_rolled_out())
        *old, new = self.kubelet.pods.values()
        self.assertNotIn(new.claim, [pod.claim for pod in old])
        self.wait_for_status("any 1 node")

    def pod(self, ordinal):
        return self.kubelet.pods[self.api.get(f"pods/{NAME}-{ordinal}")["metadata"]["uid"]]

    def predastore(self, *words):
        return containers.podman("exec", self.pod(0).uid, "predastore", *words)

    def status(self):
        try:
            return self.predastore("status")
        except AssertionError as error:  # the exit code is 0 only for a healthy cluster
            return str(error)

    def wait_for_status(self, text):
        self.wait_for(text, lambda: re.search(f"(?s)HEALTHY.*{text}", self.status()))

    def wait_for_jobs(self):
        jobs = json.loads(self.predastore("job", "ls", "--output=json"))["jobs"]
        for job in [job for job in jobs if job["kind"] == "rebalance"][-1:]:
            self.predastore("job", "watch", job["id"])

    def wait_for_shards(self, ordinal):
        url = f"http://{self.pod(ordinal).address}:9100/metrics"
        self.wait_for("the node stores shards", lambda: re.search(
            rb"(?m)^predastore_drive_live_bytes\S* [1-9]", containers.http_get(url) or b""))
        self.wait_for_jobs()

    def wait_for(self, what, condition):
        for _ in range(150):
            self.kubelet.check()
            if condition():
                return
            self.kubelet.stopping.wait(2)
        logs = [f"{pod.name}:\n{pod.logs()}" for pod in self.kubelet.pods.values()
                if not pod.is_deleted]
        self.fail("\n".join([f"timed out: {what}", *logs, self.status()]))

    def addresses(self):
        """Returns the pods to which the S3 Service sends requests."""
        return [address["ip"] for address in self.api.endpoints().get(NAME, [])]

    def client(self, address=None):
        address = address or random.choice(self.addresses())
        return containers.s3_client(f"{address}:9000", KEY, SECRET)

    def verify(self):
        for address in self.addresses():
            self.ledger.verify(self.client(address), f"through {address}")
        harness.log(f"verified {len(self.ledger.objects)} objects")

    @contextlib.contextmanager
    def traffic(self):
        """Writes new objects and reads older ones. No request may fail after the SDK's retries."""
        done = threading.Event()

        def work():
            while not done.wait(0.5):
                number = len(self.ledger.objects)
                self.ledger.put(self.client(), "first", str(number),
                                harness.Pattern(number, 200 * harness.KIB))
                older = str(random.randint(0, number))
                body = self.client().get_object(Bucket="first", Key=older)["Body"]
                self.assertEqual(harness.sha256_of_stream(body),
                                 self.ledger.objects["first", older])

        before = len(self.ledger.objects)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            worker = pool.submit(work)
            try:
                yield
            finally:
                done.set()
        worker.result()
        self.assertGreater(len(self.ledger.objects), before)
        self.verify()


if __name__ == "__main__":
    outcomes.main()
