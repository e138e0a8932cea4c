#!/usr/bin/env python3
"""Installs the Helm chart under a real control plane, and runs the guide's commands with HTTPS."""
import base64
import concurrent.futures
import contextlib
import json
import os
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
import manual
import outcomes
from kube.control_plane import NAMESPACE, ControlPlane
from kube.kubelet import Kubelet
from lost_metadata import wait_for_recovery_point

CHART = harness.ROOT / "packaging/helm/predastore"
NAME = "store-predastore"
STATEFUL_SET = f"/apis/apps/v1/namespaces/{NAMESPACE}/statefulsets/{NAME}"
KEY, SECRET, CLUSTER_SECRET = "admin", "test-secret", "0123456789abcdef" * 2
AUTH = {"rootAccessKey": KEY, "rootSecretKey": SECRET, "clusterSecret": CLUSTER_SECRET}
GUIDE = "guides/kubernetes.md"
# `exec` and `logs` need the API of a real kubelet.
KUBECTL = """#!/bin/sh -e
uid() { "$KUBECTL" get pod "$1" --output 'jsonpath={.metadata.uid}'; }
case $1 in
  exec) pod=$(uid "$2"); shift 2; input=
        if [ "$1" = -i ]; then input=-i; shift; fi
        shift; exec podman exec $input "$pod" "$@" ;;
  logs) exec podman logs "$2" "$(uid "$3")" ;;
  *) exec "$KUBECTL" "$@" ;;
esac
"""


@unittest.skipUnless(containers.IS_SOAK, containers.SOAK_ONLY)
class Kubernetes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        containers.conda_prefix("helm")
        containers.conda_prefix("kubernetes")
        containers.conda_prefix("kubectl")
        cls.base = containers.set_up_podman(cls)
        containers.podman("tag", containers.load_image(cls.base), "localhost/predastore:next")
        cls.network = hosts.Network(12)
        cls.addClassCleanup(cls.network.close)

    def setUp(self):
        base = pathlib.Path(tempfile.mkdtemp(dir=self.base))
        self.network.heal()
        self.addCleanup(containers.podman, "rm", "--all", "--force", "--time", 0)
        self.api = ControlPlane(self, base)
        self.kubelet = Kubelet(self, self.api, self.network, base)
        self.ledger = harness.Ledger()
        self.secret = SECRET
        self.reader = manual.Reader(base, os.environ | {
            "HOME": str(base), "KUBECONFIG": str(self.api.config),
            "KUBECTL": str(containers.conda_prefix("kubectl") / "bin/kubectl"),
        }, {"REGISTRY": "localhost", "VERSION": "next", "packaging/helm/predastore": CHART,
            "helm install": "helm install --set tlsSecret=store-tls"})
        (self.reader.programs / "helm").symlink_to(containers.conda_prefix("helm") / "bin/helm")
        (self.reader.programs / "kubectl").write_text(KUBECTL)
        (self.reader.programs / "kubectl").chmod(0o755)
        self.ca_file = containers.create_certificate(base / "tls", *self.network.addresses.values())
        self.reader.follow("guides/https.md", "Containers and Kubernetes")

    def follow(self, title):
        *steps, check = manual.steps(GUIDE, title)
        for step in steps:
            self.reader.run(step)
        return self.reader.wait(check, seconds=300)

    def install(self):
        self.follow("Install")
        secret = self.api.get("secrets/store-keys")["data"]["root-secret-key"]
        self.secret = base64.b64decode(secret).decode()
        self.client().create_bucket(Bucket="first")

    def test_three_replicas_survive_an_update_lost_volumes_and_scaling(self):
        self.install()
        forgetful = manual.blocks(GUIDE, "Upgrade")[0].replace("--reuse-values", "")
        self.assertIn("existingSecret", self.reader.run(forgetful, codes=(1,)))
        self.reader.values["VERSION"] += " --set metrics.enabled=true"
        with self.traffic():
            self.follow("Upgrade")
        self.assertEqual(len(self.kubelet.pods), 6, "each pod is replaced once")
        self.assertIn(b"predastore_cluster_health_status",
                      containers.http_get(f"http://{self.addresses()[0]}:9100/metrics"))

        # Objects survive the second loss only if the first volume was rebuilt.
        for ordinal in (0, 1):
            with self.traffic():
                self.delete_volume(ordinal)

        with self.traffic():
            self.upgrade(replicas=4, ingress={"enabled": True, "hosts": ["*.s3.test"]})
            self.wait_for_shards(3)
        self.assertEqual(len(self.kubelet.pods), 9, "scaling restarts no pod")

        with self.assertRaisesRegex(AssertionError, "Drain and remove them first"):
            self.upgrade(replicas=3)
        drain, remove, scale, check, *clean_up = manual.steps(GUIDE, "Scale")
        self.assertIn("drain", self.reader.run(remove.commands, codes=(1,)))
        self.reader.run(drain)
        self.reader.wait(remove, seconds=300)
        self.reader.run(scale)
        self.reader.wait(check)
        for step in clean_up:
            self.reader.run(step)
        self.assertEqual(len(self.api.get("persistentvolumeclaims")["items"]), 3)
        self.verify()

    def test_each_pod_gets_a_further_volume_and_drops_it(self):
        self.install()
        orphan, upgrade, *_, check = manual.blocks(GUIDE, "Add volumes")
        self.assertIn("--cascade=orphan", self.reader.run(upgrade, codes=(1,)))
        with self.traffic():
            self.follow("Add volumes")
        for ordinal in range(3):
            self.assertIn("/drives/second", self.reader.run(check.replace("-0", f"-{ordinal}")))

        self.reader.run(orphan)
        with self.assertRaisesRegex(AssertionError, "the volume second may hold data"):
            self.upgrade(persistence={"volumes": []})
        for ordinal in range(3):
            self.reader.run(f"kubectl exec {NAME}-{ordinal} -- predastore drive rm /drives/second")
        self.upgrade(persistence={"volumes": [], "removedVolumes": ["second"]})
        self.wait_for_status("any 1 node")
        self.assertNotIn("/drives/second", self.reader.run(check))
        self.verify()

    def test_one_replica_grows_to_three_and_survives_a_reinstallation(self):
        self.ca_file = None  # The chart's default is HTTP.
        self.deploy("install", replicas=1, auth=AUTH, buckets=["first"], antiAffinity="preferred",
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
        self.deploy("install", auth=AUTH)
        self.verify()

    def test_the_cluster_secret_is_replaced(self):
        self.install()
        self.ledger.put(self.client(), "first", "0", harness.Pattern(1, harness.MIB),
                        ServerSideEncryption="AES256")
        with self.traffic():
            self.follow("Replace the cluster secret")
        self.delete_volume(0)
        self.verify()

    def test_the_cluster_secret_is_replaced_in_the_values(self):
        self.ca_file = None
        self.deploy("install", auth=AUTH, buckets=["first"])
        self.wait_for_status("any 1 node")
        self.ledger.put(self.client(), "first", "a", harness.Pattern(1, harness.MIB),
                        ServerSideEncryption="AES256")
        confirm, _, rotate, check = manual.steps(GUIDE, "Replace the cluster secret")
        self.reader.run(confirm)
        self.wait_for("all pods have the secret", lambda: "do not use" not in self.status())
        auth = {"clusterSecret": self.reader.run("cat new-secret").strip()}
        with self.assertRaisesRegex(AssertionError, "newSecretRevision=2"):
            self.upgrade(auth=auth)
        self.upgrade(auth=auth, newSecretRevision=2)
        self.assertEqual(len(self.kubelet.pods), 6, "each pod is replaced once")
        self.reader.run(rotate)
        self.wait_for("no warning about the old secret is left", lambda: not re.search(
            "ca_rotation|recovery_", self.reader.wait(check)))
        self.verify()

    def test_one_pod_recovers_the_metadata_while_the_others_run(self):
        self.install()
        self.ledger.put(self.client(), "first", "a", harness.Pattern(1, harness.MIB))
        wait_for_recovery_point(lambda: containers.status(self.pod(0).uid))
        self.api.helm("uninstall", "store")
        self.wait_for("no pod is left", lambda: not self.api.get("pods")["items"])
        for pod in self.kubelet.pods.values():
            shutil.rmtree(self.kubelet.base / pod.claim / "data/meta")
        self.reader.run(manual.blocks(GUIDE, "Install")[1].replace("--wait", ""))
        self.wait_for("all pods run", lambda: len(self.kubelet.pods) == 6 and all(
            containers.http_get(f"https://{self.pod(n).address}:9000/-/live") is not None
            for n in range(3)))
        others = [self.pod(1), self.pod(2)]

        orphan, replace, logs, *restore = manual.steps(GUIDE, "Recover the metadata")
        self.reader.run(orphan)
        self.run_recovery_pod(replace.commands)
        self.assertIn("To proceed, add --yes", self.reader.run(logs))
        self.run_recovery_pod(replace.commands.replace('"recover"', '"recover", "--yes"'))
        for step in restore:
            self.reader.run(step)
        self.wait_for("the rollout is complete", self.is_rolled_out)
        self.verify()
        self.assertEqual([self.pod(1), self.pod(2)], others)

    def run_recovery_pod(self, commands):
        self.reader.run(commands)
        uid, pods = self.api.get(f"pods/{NAME}-0")["metadata"]["uid"], self.kubelet.pods
        self.wait_for("the command ends", lambda: uid in pods and pods[uid].exit_code is not None)
        self.assertEqual(pods[uid].exit_code, 0, pods[uid].logs())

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
        old = self.pod(ordinal)
        self.reader.values[f"{NAME}-1"] = old.name
        self.follow("Replace a volume")
        self.assertNotEqual(self.pod(ordinal).claim, old.claim)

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
        return containers.s3_client(f"{address}:9000", KEY, self.secret, self.ca_file)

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
