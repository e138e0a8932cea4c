"""Two clusters of one node: the source and the destination of imports."""

from import_support import Importer
from joined_cluster import JoinedCluster, JoinedClusterTest
from s3_store import Store
from source_proxy import SourceProxy, error_reply

ONE_NODE = {"nodes": 1, "rs": "1+0"}
DENIED = error_reply(403, "AccessDenied")


class ImportPairTest(JoinedClusterTest):
    cluster_options = ONE_NODE
    source: Store

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.source_cluster = JoinedCluster(**ONE_NODE)
        cls.addClassCleanup(lambda: cls.source_cluster.close(failed=cls.failed))
        cls.source = Store.of(cls.source_cluster)

    def setUp(self) -> None:
        self.copy = Store.of(self.cluster)
        self.importer = Importer(self.cluster, self.source)

    def use_proxy(self) -> SourceProxy:
        proxy = SourceProxy(self.source, self.cluster)
        self.addCleanup(proxy.close)
        self.importer = Importer(self.cluster, proxy.store)
        return proxy

    def fill(self, *buckets: str) -> None:
        for bucket in buckets:
            self.source.create_bucket(bucket)
            self.source.put(bucket, "key", b"data")
