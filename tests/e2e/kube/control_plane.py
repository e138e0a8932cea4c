"""Runs etcd, the API server and the controller manager in the test's network namespace."""
import json
import secrets
import ssl
import subprocess
import urllib.error
import urllib.request

import harness
import outcomes
from containers import conda_prefix, output

SERVER = "https://127.0.0.1:6443"
NAMESPACE = "object-storage"
# No Node object exists, so the controllers that evict pods from missing nodes stay off.
CONTROLLERS = "statefulset,endpoint,serviceaccount,pvc-protection,disruption,garbagecollector"


class ControlPlane:
    """Has one namespace, which enforces the `restricted` Pod Security level."""

    def __init__(self, test, base, *api_server_options):
        self.test, self.base = test, base
        self.token = secrets.token_hex()
        self.config, certificate, key = base / "kubeconfig", base / "api.pem", base / "api.key"
        output("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=api",
               "-addext", "subjectAltName=IP:127.0.0.1", "-out", certificate, "-keyout", key)
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=certificate)))
        (base / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        self.config.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {
                "server": SERVER, "certificate-authority": str(certificate)}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {
                "cluster": "test", "user": "test", "namespace": NAMESPACE}}]}))

        self.start("etcd", f"--data-dir={base}/etcd")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
                   "--bind-address=127.0.0.1", "--advertise-address=10.77.0.254",
                   "--service-cluster-ip-range=10.96.0.0/24", f"--token-auth-file={base}/tokens",
                   f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
                   f"--service-account-issuer={SERVER}", f"--service-account-key-file={key}",
                   f"--service-account-signing-key-file={key}", *api_server_options)
        with outcomes.setup("start the API server"):
            harness.wait_for("the API server is ready", self.is_ready, 300)
        self.start("kube-controller-manager", f"--kubeconfig={self.config}", "--secure-port=0",
                   "--leader-elect=false", f"--controllers={CONTROLLERS}")
        self.request("POST", "/api/v1/namespaces", {"metadata": {
            "name": NAMESPACE, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})

    def start(self, program, *arguments):
        with open(self.base / f"{program}.log", "wb") as log:
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", conda_prefix("kubernetes") / "bin" / program,
                 *arguments], stdout=log, stderr=log)
        self.test.addCleanup(process.wait)
        self.test.addCleanup(process.kill)

    def is_ready(self):
        try:
            return self.request("GET", "/readyz") == b"ok"
        except OSError:
            return False

    def request(self, method, path, body=None):
        """A relative path names a core resource in the namespace."""
        if not path.startswith("/"):
            path = f"/api/v1/namespaces/{NAMESPACE}/{path}"
        kind = "merge-patch+json" if method == "PATCH" else "json"
        request = urllib.request.Request(
            SERVER + path, method=method, data=body and json.dumps(body).encode(),
            headers={"Authorization": f"Bearer {self.token}",
                     "Content-Type": f"application/{kind}"})
        with self.opener.open(request, timeout=60) as response:
            return response.read()

    def get(self, path):
        """Returns None if the object does not exist."""
        try:
            return json.loads(self.request("GET", path))
        except urllib.error.HTTPError as error:
            if error.code == 404:
                return None
            raise

    def endpoints(self):
        """Returns the published addresses of each Service."""
        return {each["metadata"]["name"]: [address for subset in each.get("subsets", [])
                                           for address in subset.get("addresses", [])]
                for each in self.get("endpoints")["items"]}

    def helm(self, *words, **options):
        return output(conda_prefix("helm") / "bin/helm", f"--kubeconfig={self.config}", *words,
                      **options)
