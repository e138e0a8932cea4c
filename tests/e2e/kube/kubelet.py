"""Stands in for the scheduler, the kubelet, the volume provisioner and the cluster DNS.

A real kubelet changes kernel settings of the host. This one runs each pod with podman, at a new
address, and supports only the fields that the chart uses. It enforces no resource limits. Where a
real kubelet would restart a container, it records a failure.
"""
import base64
import concurrent.futures
import os
import re
import threading
import time

import harness
import installed
from containers import CGROUP_OPTIONS, http_get, output, podman
from kube.control_plane import NAMESPACE


class Kubelet:
    def __init__(self, test, api, network, base):
        self.api, self.network, self.base = api, network, base
        self.pods = {}  # by uid, including deleted pods
        self.hosts = base / "hosts"
        self.hosts.touch(mode=0o644)
        self.stopping = threading.Event()
        self.pool = concurrent.futures.ThreadPoolExecutor(network.count + 1)
        self.tasks = []
        self.tasks.append(self.pool.submit(self.watch))
        test.addCleanup(self.pool.shutdown)
        test.addCleanup(self.stopping.set)

    def check(self):
        """Raises the first failure of any pod."""
        for task in self.tasks:
            if task.done():
                task.result()

    def watch(self):
        while not self.stopping.wait(1):
            for found in self.api.get("pods")["items"]:
                uid = found["metadata"]["uid"]
                if uid in self.pods:
                    if "deletionTimestamp" in found["metadata"]:
                        self.pods[uid].is_deleted = True
                elif claim := self.claim_of(found["spec"]):
                    self.pods[uid] = Pod(self, found, claim, host=len(self.pods) + 1)
                    self.tasks.append(self.pool.submit(self.pods[uid].run))
            self.publish_names()

    def claim_of(self, spec, volume_name="data"):
        """Returns the uid of a volume's claim, or None while it is missing or being deleted."""
        name, = (volume["persistentVolumeClaim"]["claimName"] for volume in spec["volumes"]
                 if volume["name"] == volume_name)
        metadata = (self.api.get(f"persistentvolumeclaims/{name}") or {}).get("metadata", {})
        return None if "deletionTimestamp" in metadata else metadata.get("uid")

    def publish_names(self):
        text = "127.0.0.1 localhost\n" + "".join(
            f"{address['ip']} {address['hostname']}.{service}.{NAMESPACE}.svc.cluster.local\n"
            for service, addresses in self.api.endpoints().items()
            for address in addresses if "hostname" in address)
        # The file is mounted into the pods, so overwrite it in place, without truncation.
        with open(self.hosts, "r+") as file:
            file.write(text.ljust(2048, "\n"))


class Pod:
    def __init__(self, kubelet, pod, claim, host):
        self.kubelet, self.api, self.claim, self.host = kubelet, kubelet.api, claim, host
        self.metadata, self.spec = pod["metadata"], pod["spec"]
        self.name, self.uid = self.metadata["name"], self.metadata["uid"]
        self.container, = self.spec["containers"]
        self.address = kubelet.network.addresses[host]
        self.is_deleted = False
        self.exit_code = None  # only of a pod that is never restarted

    def run(self):
        if "nodeName" not in self.spec:
            self.api.request("POST", f"pods/{self.name}/binding",
                             {"metadata": {"name": self.name}, "target": {"name": "substitute"}})
        self.start()
        self.report(is_ready=False)
        if self.spec["restartPolicy"] == "Never":
            exit_code = int(podman("wait", self.uid))
            phase = "Failed" if exit_code else "Succeeded"
            self.api.request("PATCH", f"pods/{self.name}/status", {"status": {"phase": phase}})
            self.exit_code = exit_code
            return
        self.probe()
        if self.is_deleted:
            time.sleep(self.container["lifecycle"]["preStop"]["sleep"]["seconds"])
            podman("stop", "--time", self.spec["terminationGracePeriodSeconds"], self.uid)
            self.kubelet.network.pull_cable(self.host)
            self.api.request("DELETE", f"pods/{self.name}?gracePeriodSeconds=0")

    def start(self):
        security = self.spec["securityContext"] | self.container["securityContext"]
        options = [*CGROUP_OPTIONS, f"--user={security['runAsUser']}:{security['runAsGroup']}",
                   f"--group-add={security['fsGroup']}",
                   f"--read-only={security['readOnlyRootFilesystem']}",
                   f"--cap-drop={','.join(security['capabilities']['drop'])}",
                   *(f"--env={name}={value}" for name, value in self.environment().items())]
        volumes = {volume["name"]: volume for volume in self.spec["volumes"]}
        for mount in self.container["volumeMounts"]:
            projected = volumes[mount["name"]].get("projected")
            path = (self.project(projected) if projected
                    else self.provision(mount["name"], security["fsGroup"]))
            mode = "ro" if mount.get("readOnly") else "rw"
            options.append(f"--volume={path}:{mount['mountPath']}:{mode}")
        output(*self.kubelet.network.command(
            self.host, "podman", "run", "--detach", f"--name={self.uid}", "--network=host",
            f"--hostname={self.spec['hostname']}", "--dns=none", "--no-hosts", "--no-healthcheck",
            f"--volume={self.kubelet.hosts}:/etc/hosts:ro", "--read-only-tmpfs=false",
            "--pull=never", *options, self.container["image"], *self.container["args"]))

    def environment(self):
        values = {}
        for entry in self.container["env"]:
            if "valueFrom" in entry:
                field = entry["valueFrom"]["fieldRef"]["fieldPath"].removeprefix("metadata.")
                values[entry["name"]] = self.metadata[field]
            else:
                values[entry["name"]] = re.sub(r"\$\((\w+)\)", lambda match: values[match[1]],
                                               entry["value"])
        return values

    def provision(self, volume_name, group):
        """Applies fsGroup to every file at every start, as some CSI drivers do."""
        path = self.kubelet.base / self.kubelet.claim_of(self.spec, volume_name)
        (path / "lost+found").mkdir(parents=True, exist_ok=True)
        output("chgrp", "-R", group, path)
        output("chmod", "-R", "g+rwX", path)
        path.chmod(0o2775)
        return path

    def project(self, volume):
        path = self.kubelet.base / self.uid
        (path / "..data").mkdir(parents=True)
        for source in volume["sources"]:
            (kind, reference), = source.items()
            for key, text in self.api.get(f"{kind.lower()}s/{reference['name']}")["data"].items():
                (path / key).symlink_to(f"..data/{key}")
                content = base64.b64decode(text) if kind == "secret" else text.encode()
                (path / key).write_bytes(content)
                (path / key).chmod(volume["defaultMode"])
        return path

    def probe(self):
        pid = podman("inspect", "--format={{.State.Pid}}", self.uid)
        startup, liveness, readiness = (Probe(self, f"{kind}Probe")
                                        for kind in ("startup", "liveness", "readiness"))
        was_ready = False
        while not self.is_deleted and not self.kubelet.stopping.wait(0.2):
            for probe in (liveness, readiness) if startup.result else (startup,):
                probe.run_if_due()
            if not os.path.exists(f"/proc/{pid}") or False in (startup.result, liveness.result):
                raise AssertionError(f"{self.name} exited or failed a probe:\n{self.logs()}")
            if bool(readiness.result) != was_ready:
                was_ready = not was_ready
                self.report(was_ready)

    def report(self, is_ready):
        harness.log(f"{self.name} at {self.address}: {'ready' if is_ready else 'not ready'}")
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.api.request("PATCH", f"pods/{self.name}/status", {"status": {
            "phase": "Running", "podIP": self.address, "podIPs": [{"ip": self.address}],
            "conditions": [{"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}]}})

    def logs(self):
        return installed.run("podman", "logs", "--tail=25", self.uid)


class Probe:
    def __init__(self, pod, name):
        self.spec = pod.container[name]
        ports = {port["name"]: port["containerPort"] for port in pod.container["ports"]}
        target = self.spec["httpGet"]
        scheme = target["scheme"].lower()
        self.url = f"{scheme}://{pod.address}:{ports[target['port']]}{target['path']}"
        self.result = None  # until the first success, or the failure threshold
        self.failures = self.due = 0

    def run_if_due(self):
        if time.monotonic() < self.due:
            return
        self.due = time.monotonic() + self.spec["periodSeconds"]
        if http_get(self.url, self.spec["timeoutSeconds"]) is not None:
            self.result, self.failures = True, 0
        else:
            self.failures += 1
            if self.failures >= self.spec["failureThreshold"]:
                self.result = False
