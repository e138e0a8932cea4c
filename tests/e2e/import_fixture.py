"""The base class of tests that import single buckets from MinIO.

They guard against data loss, so they also run where MinIO cannot be installed. The source is then a
second Predastore.
"""

from typing import Any

import import_support
from containers import HAS_MICROMAMBA
from harness import KIB, MIB
from import_dataset import data
from import_pair import ONE_NODE
from import_support import Importer
from joined_cluster import JoinedCluster, JoinedClusterTest
from minio_server import MinioServer
from s3_store import Store
from source_proxy import Gate, SourceProxy


class ImportTest(JoinedClusterTest):
    """`importer` copies from `source` to `copy`. Without TLS it reads through `proxy`."""

    has_tls = False

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        if HAS_MICROMAMBA:
            cls.minio = MinioServer(cls.has_tls)
            cls.addClassCleanup(cls.minio.close)
            cls.source = cls.minio.store
        else:
            source_cluster = JoinedCluster(**ONE_NODE)
            cls.addClassCleanup(source_cluster.close)
            cls.source = Store.of(source_cluster)
        cls.copy = Store.of(cls.cluster, 2)
        if not cls.has_tls:
            cls.proxy = SourceProxy(cls.source, cls.cluster)
            cls.addClassCleanup(cls.proxy.close)
        cls.importer = Importer(cls.cluster, cls.source if cls.has_tls else cls.proxy.store)

    def tearDown(self) -> None:
        imports = self.importer.query("status", code=None)["imports"]
        if active := [each["bucket"] for each in imports if each["active"]]:
            self.importer.run("cancel", *active)

    def create_source(self, bucket: str, versioning: str = "", has_parts: bool = False) -> str:
        """A bucket with the keys k0 to k5, and optionally `parts`. Returns its name."""
        self.source.create_bucket(bucket, versioning)
        for number in range(6):
            self.source.put(bucket, f"k{number}", data(number, number * 30 * KIB))
        if has_parts:
            self.source.put_parts(bucket, "parts", {1: data(1, 5 * MIB), 2: data(2, 100 * KIB)})
        return bucket

    def delete_source(self, bucket: str) -> None:
        """Deletes a bucket with its contents, in one step as far as the importer can see."""
        if HAS_MICROMAMBA:
            self.source.call("DELETE", bucket, headers={"x-minio-force-delete": "true"})
            return
        with self.proxy.applying(Gate(lambda request: request.bucket == bucket)):
            for version in self.source.versions(bucket):
                self.source.delete(bucket, version.key, version.version_id)
            self.source.call("DELETE", bucket)

    def keys(self, bucket: str) -> list[str]:
        return [version.key for version in self.copy.versions(bucket)]

    def finish(self, *words: object, code: int) -> list[tuple[str, str]]:
        """Returns the kind and key of each difference."""
        return kinds_and_keys(self.importer.query("finish", *words, code=code)["differences"])

    def assert_imported(self, bucket: str) -> None:
        import_support.assert_same_bucket(self.source, self.copy, bucket)

    def assert_closed(self, bucket: str) -> None:
        response = self.copy.request("PUT", bucket, "local", body=b"local")
        self.assertEqual((response.status, response.code), (409, "InvalidBucketState"))

    def assert_open(self, bucket: str) -> None:
        self.copy.delete(bucket, "local", self.copy.put(bucket, "local", b"local"))


def kinds_and_keys(differences: list[dict[str, Any]]) -> list[tuple[str, str]]:
    return sorted((each["kind"], each["key"]) for each in differences)
