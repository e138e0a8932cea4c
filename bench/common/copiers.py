"""The ways to copy buckets between two stores, for scripts/bench replication."""

import abc
import collections
import http.client
import json
import re
import ssl
import time
from collections.abc import Callable
from typing import Any

from common import stores
from common.stores import client

TIMEOUT_SECONDS = 300
POLL_SECONDS = 0.05


def wait_for(what: str, condition: Callable[[], object], interval: float = POLL_SECONDS) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise RuntimeError(f"timed out waiting for {what}")
        time.sleep(interval)


class Admin:
    """A node's admin API. Polling with the command line would take CPU time from the servers."""

    def __init__(self, cluster: stores.Store, node: int = 0) -> None:
        ca = cluster.directory / "ca"
        tls = ssl.create_default_context(cafile=ca / "ca.pem")
        tls.load_cert_chain(ca / "operator.pem", ca / "operator.key")
        self.connection = http.client.HTTPSConnection(
            cluster.hosts[node], 7800, timeout=TIMEOUT_SECONDS, context=tls
        )
        self.last_used = 0.0

    def text(self, method: str, path: str, **body: Any) -> str:
        if time.monotonic() - self.last_used > 2:
            self.connection.close()  # The server closes idle connections.
        self.connection.request(method, path, None if method == "GET" else json.dumps(body))
        response = self.connection.getresponse()
        text = response.read().decode()
        self.last_used = time.monotonic()
        if response.status >= 300:
            raise RuntimeError(f"{method} {path} returned {response.status}: {text}")
        return text

    def call(self, method: str, path: str, **body: Any) -> Any:
        return json.loads(self.text(method, path, **body))


def count_requests(cluster: stores.Store) -> collections.Counter[str]:
    """The S3 requests that a Predastore cluster has served, by operation."""
    counts: collections.Counter[str] = collections.Counter()
    for node in range(stores.NODES):
        page = Admin(cluster, node).text("GET", "/metrics")
        for api, count in re.findall(r'predastore_s3_requests_total\{api="(\w+)".*\} (\S+)', page):
            counts[api] += int(float(count))
    return counts


class Copier(abc.ABC):
    """Copies versioned buckets. The constructor prepares everything that is not measured."""

    title: str
    prefix = ""  # of the buckets at the destination

    def __init__(self, source: stores.Store, destination: stores.Store, *buckets: str) -> None:
        self.source, self.destination, self.buckets = source, destination, buckets
        self.prepare()

    @abc.abstractmethod
    def prepare(self) -> None: ...

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def wait(self) -> None:
        """Returns when the store reports a complete copy."""

    def reported_lag(self) -> float | None:
        return None

    def is_equal(self) -> bool:
        def listing(store: stores.Store, bucket: str) -> list[tuple[str, int, str]]:
            return [(each.key, each.size, each.etag) for each in client(store).versions(bucket)]

        return all(
            listing(self.source, bucket) == listing(self.destination, self.prefix + bucket)
            for bucket in self.buckets
        )

    def check(self) -> None:
        if not self.is_equal():
            raise RuntimeError(f"{self.title} reported a complete copy, but the listings differ")

    def create_destinations(self) -> None:
        for bucket in self.buckets:
            client(self.destination).create_bucket(self.prefix + bucket, "Enabled")


def predastore(cluster: stores.Store, *words: str, **variables: str) -> Any:
    assert isinstance(cluster, stores.PredastoreCluster)
    settings = [f"PREDASTORE_{name}={value}" for name, value in variables.items()]
    command = [cluster.binary, *words, "--config=n0.toml", "--json"]
    return json.loads(cluster.run("env", *settings, *command))


class Import(Copier):
    title, prefix = "Import", "import-"

    def prepare(self) -> None:
        self.admin = Admin(self.destination)
        self.key = {"SOURCE_ACCESS_KEY": stores.ACCESS_KEY, "SOURCE_SECRET_KEY": stores.SECRET_KEY}

    def start(self) -> None:
        names = [f"{bucket}={self.prefix}{bucket}" for bucket in self.buckets]
        url = self.source.endpoints[0]
        predastore(self.destination, "import", "start", url, *names, **self.key)

    def wait(self) -> None:
        def is_complete() -> bool:
            imports = self.admin.call("GET", "/v1/imports")["imports"]
            return all("last_pass" in each for each in imports if each["active"])

        wait_for("the import", is_complete)

    def stop(self) -> None:
        for bucket in self.buckets:
            predastore(self.destination, "import", "cancel", self.prefix + bucket)


class Standby(Copier):
    title = "Standby"

    def prepare(self) -> None:
        self.admin, self.peer = Admin(self.destination), self.source
        self.url = self.source.endpoints[0]
        key = predastore(self.source, "key", "create", "--standby")
        self.key = {
            "SOURCE_ACCESS_KEY": key["access_key_id"],
            "SOURCE_SECRET_KEY": key["secret_access_key"],
        }

    def start(self) -> None:
        words = [self.url, *self.buckets, "--no-identities"]
        predastore(self.destination, "standby", "start", *words, **self.key)

    def complete_until(self) -> float:
        return float(self.admin.call("GET", "/v1/standby").get("complete_until_ms", 0) / 1000)

    def wait(self) -> None:
        needed = time.time() if self.complete_until() else 1  # any time ends the first copy
        wait_for("the standby", lambda: self.complete_until() >= needed)

    def reported_lag(self) -> float:
        until = self.complete_until()
        return time.time() - until

    def change(self, verb: str) -> None:
        self.admin.call("POST", f"/v1/standby/{verb}")

    def stop(self) -> None:
        predastore(self.destination, "standby", "stop", "--yes")


class Push(Copier):
    title, prefix = "Push", "push-"

    def prepare(self) -> None:
        self.admin, self.peer = Admin(self.source), self.destination
        self.target = self.destination.directory.name
        self.create_destinations()
        self.admin.call(
            "PUT",
            f"/v1/targets/{self.target}",
            url=f"s3+{self.destination.endpoints[0]}/{self.prefix}*",
            user=stores.ACCESS_KEY,
            password=stores.SECRET_KEY,
            replace=True,
        )

    def start(self) -> None:
        for bucket in self.buckets:
            client(self.source).configure(
                bucket,
                "replication",
                "<ReplicationConfiguration><Role/><Rule><Status>Enabled</Status>"
                "<Priority>1</Priority><Filter/>"
                "<DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>"
                "<ExistingObjectReplication><Status>Enabled</Status></ExistingObjectReplication>"
                f"<Destination><Bucket>arn:aws:s3:::{self.target}/{self.prefix}{bucket}</Bucket>"
                "</Destination></Rule></ReplicationConfiguration>",
            )

    def values(self, field: str) -> list[Any]:
        return [each[field] for each in self.admin.call("GET", "/v1/replication")["destinations"]]

    def wait(self) -> None:
        wait_for("the replication", lambda: set(self.values("state")) == {"current"})

    def reported_lag(self) -> float:
        return float(max(self.values("lag_ms")) / 1000)

    def change(self, verb: str) -> None:
        for bucket in self.buckets:
            self.admin.call("POST", f"/v1/replication/buckets/{bucket}/{verb}")

    def stop(self) -> None:
        for bucket in self.buckets:
            client(self.source).call("DELETE", bucket, query={"replication": ""})


class MinioReplication(Copier):
    """Asynchronous bucket replication, with the defaults of `mc replicate add`."""

    title, prefix = "MinIO", "copy-"  # On one machine, MinIO rejects equal bucket names.

    def prepare(self) -> None:
        self.create_destinations()

    def start(self) -> None:
        assert isinstance(self.source, stores.Minio)
        source, destination = (
            store.endpoints[0].replace("//", f"//{stores.ACCESS_KEY}:{stores.SECRET_KEY}@")
            for store in (self.source, self.destination)
        )
        mc = ["env", f"MC_HOST_source={source}", self.source.mc, "--config-dir=mc"]
        for bucket in self.buckets:
            remote = f"--remote-bucket={destination}/{self.prefix}{bucket}"
            self.source.run(*mc, "replicate", "add", f"source/{bucket}", remote)

    def wait(self) -> None:
        wait_for("MinIO's replication", self.is_equal, interval=2)
