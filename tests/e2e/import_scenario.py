"""The acceptance test of imports, for any source: three nodes import everything under writes, while
nodes are killed."""

import datetime
import itertools
import os
import pathlib
from collections.abc import Callable

import harness
import import_dataset
from containers import output
from harness import MIB, log, wait_for
from import_dataset import MULTIPART, Writer
from import_support import TIMEOUT, Importer, assert_same_bucket, part_sizes
from joined_cluster import JoinedClusterTest
from s3_store import Store
from source_proxy import Gate, Request, SourceProxy

BUCKETS = (*import_dataset.BUCKETS, "restic")
SYNCED_PREFIXES = ("attributes/", "parts/", "sizes/", "small/1/")


class Scenario(JoinedClusterTest):
    def run_scenario(self, source: Store, is_minio: bool) -> None:
        self.source, self.copy = source, Store.of(self.cluster, 2)
        self.proxy = SourceProxy(source, self.cluster)
        self.addCleanup(self.proxy.close)
        self.importer = Importer(self.cluster, self.proxy.store)

        log("fill the source")
        import_dataset.fill(source, is_minio)
        self.create_restic_repository()
        self.check_plan()
        with Writer(source):
            self.import_while_killing_nodes()
            log("catch up")
            self.importer.run("status", "--wait")
        log("finish")
        finished = self.importer.query("finish", "--verify", "bytes", "--accept-deletes")
        self.assertEqual(finished["differences"], [])
        phases = {each["bucket"]: each["phase"] for each in finished["imports"]}
        self.assertEqual(phases, dict.fromkeys(BUCKETS, "finished"))

        log("compare")
        self.check_requests()
        self.check_buckets()
        self.check_aws_sync()
        self.restic(self.copy, "check", "--read-data")
        self.check_locks()
        self.check_writes()

    def check_plan(self) -> None:
        entries = [entry for bucket in BUCKETS for entry in self.source.versions(bucket)]
        versions = [entry for entry in entries if not entry.is_delete_marker]
        self.assertIn(("preexisting/oldest", "null"), [version[:2] for version in versions])
        expected = {
            "objects": sum(version.is_latest for version in versions),
            "versions": len(versions),
            "delete_markers": len(entries) - len(versions),
            "bytes": sum(version.size for version in versions),
            "skipped": 0,
            "failed": 0,
        }
        total = self.importer.query("plan")["total"]
        self.assertEqual({name: total[name] for name in expected}, expected)
        self.assertEqual(self.copy.buckets(), [])

    def import_while_killing_nodes(self) -> None:
        """Each kill happens while the proxy holds a download, so the copy cannot be complete."""

        def is_third_part(request: Request) -> bool:
            is_object = (request.bucket, request.key) == ("plain", "parts/uneven")
            return request.is_download and is_object and request.first_byte > 11 * MIB

        def after_downloads(count: int) -> Callable[[Request], bool]:
            """Of the bucket that starts last, because `import start` reads objects too."""
            numbers = itertools.count()
            return lambda r: r.is_download and r.bucket == "versioned" and next(numbers) >= count

        kills: dict[Gate, tuple[str, Callable[[Request], list[int]]]] = {
            Gate(is_third_part): ("the node that copies a part", lambda held: [held.node]),
            Gate(after_downloads(300)): ("the leader", lambda _: [self.cluster.leader()]),
            Gate(after_downloads(600)): ("all nodes", lambda _: [1, 2, 3]),
        }
        with self.proxy.applying(*kills):
            self.importer.run("start")
            while kills:
                gate = wait_for(
                    "a download is held", lambda: next((g for g in kills if g.held), None), TIMEOUT
                )
                description, select = kills.pop(gate)
                victims = select(gate.held[-1])
                log(f"kill {description}: {victims}")
                for number in victims:
                    self.cluster.kill(number)
                gate.open()
                if len(victims) == 1:
                    self.wait_for_download(other_gates=list(kills))
                self.cluster.start_all()

    def wait_for_download(self, other_gates: list[Gate]) -> None:
        before = len(self.proxy.downloads())
        wait_for(
            "the other nodes continue the import",
            lambda: len(self.proxy.downloads()) > before or any(g.held for g in other_gates),
            TIMEOUT,
        )

    def check_requests(self) -> None:
        self.assertLessEqual({request.method for request in self.proxy.requests}, {"GET", "HEAD"})
        # Only the leader lists. Without this, a failover alone would give several readers.
        leader, other_readers = None, set()
        for request in self.proxy.requests:
            if request.is_listing:
                leader = request.node
            elif request.is_download and request.node not in (leader, None):
                other_readers.add(request.node)
        self.assertGreaterEqual(len(other_readers), 2, "the leader does not distribute the copy")

    def check_buckets(self) -> None:
        self.assertEqual(self.copy.buckets(), sorted(BUCKETS))
        for bucket in BUCKETS:
            assert_same_bucket(self.source, self.copy, bucket)
            expected, found = (
                store.call("GET", bucket, query={"versioning": ""}).xml().findtext("Status")
                for store in (self.source, self.copy)
            )
            self.assertEqual(found, expected, bucket)
            uploads = self.copy.call("GET", bucket, query={"uploads": ""}).xml().findall("Upload")
            self.assertEqual(uploads, [], bucket)
        for (bucket, key), (sizes, _) in MULTIPART.items():
            self.assertEqual(part_sizes(self.copy, bucket, key), sizes, key)

    def client(self, store: Store, *words: object) -> str:
        env = self.cluster.client_env() | store.env | {"RESTIC_PASSWORD": "of a test"}
        return output(*words, env=env)

    def restic(self, store: Store, *words: object) -> None:
        self.client(store, "restic", "--no-cache", f"--repo=s3:{store.endpoint}/restic", *words)

    def create_restic_repository(self) -> None:
        self.restic(self.source, "init")
        self.restic(self.source, "backup", harness.ROOT / "docs")

    def check_aws_sync(self) -> None:
        """The CLI has one endpoint for both sides, so a directory stands between the stores."""
        mirror = self.cluster.base / "mirror"
        filters = ["--exclude=*", *(f"--include={prefix}*" for prefix in SYNCED_PREFIXES)]

        def sync(store: Store, *words: object) -> str:
            aws = ["/usr/bin/aws", f"--endpoint-url={store.endpoint}"]
            return self.client(store, *aws, "s3", "sync", *filters, *words)

        self.assertIn("download:", sync(self.source, "s3://plain", mirror))
        for version in self.source.versions("plain"):
            if version.key.startswith(SYNCED_PREFIXES):
                _set_time(mirror / version.key, version.last_modified)
        self.assertEqual(sync(self.copy, "--exact-timestamps", "s3://plain", mirror), "")
        self.assertEqual(sync(self.copy, mirror, "s3://plain"), "")

    def check_locks(self) -> None:
        versions = self.copy.versions("locked")
        ids = {each.key: each.version_id for each in versions if not each.is_delete_marker}

        def delete(key: str, bypass: str) -> int:
            headers = {"x-amz-bypass-governance-retention": bypass}
            query = {"versionId": ids[key]}
            return self.copy.request("DELETE", "locked", key, query, headers).status

        for key in ("compliance", "multipart", "legal-hold"):
            self.assertEqual(delete(key, "true"), 403, key)
        for key in ("governance", "default"):
            self.assertEqual((delete(key, "false"), delete(key, "true")), (403, 204), key)
        self.assertEqual(delete("unlocked", "false"), 204)
        ids["new"] = self.copy.put("locked", "new", b"gets the default retention")
        self.assertEqual(delete("new", "false"), 403)

    def check_writes(self) -> None:
        """A new version follows the imported ones, and deleting it uncovers them again."""
        before = self.copy.versions("versioned")
        created = self.copy.put("versioned", "same-time", b"new")
        self.assertEqual(self.copy.call("GET", "versioned", "same-time").body, b"new")
        self.copy.delete("versioned", "same-time", created)
        self.assertEqual(self.copy.versions("versioned"), before)

        self.copy.put("suspended", "null-between", b"replaces the imported null version")
        history = [each for each in self.copy.versions("suspended") if each.key == "null-between"]
        self.assertEqual([each.version_id == "null" for each in history], [True, False, False])

        self.copy.put("plain", "parts/uneven", b"new")
        self.assertEqual(self.copy.call("GET", "plain", "parts/uneven").body, b"new")


def _set_time(path: pathlib.Path, text: str) -> None:
    """The CLI rounds the times of files down to seconds, but compares them with milliseconds."""
    nanoseconds = round(datetime.datetime.fromisoformat(text).timestamp() * 1000) * 1_000_000
    os.utime(path, ns=(nanoseconds, nanoseconds))
