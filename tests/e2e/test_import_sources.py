#!/usr/bin/env python3
"""Imports from Garage and SeaweedFS, and what the commands report about a whole source."""

import gzip
import hashlib
import itertools
import time

import disks
import harness
import peer_servers
from containers import HAS_MICROMAMBA, needs_micromamba
from harness import KIB, MIB
from import_dataset import data
from import_fixture import kinds_and_keys
from import_pair import DENIED, ONE_NODE, ImportPairTest
from import_support import TIMEOUT, Importer, assert_same_bucket
from joined_cluster import JoinedClusterTest
from peer_servers import Garage, SeaweedFs
from s3_store import Store
from source_proxy import Forward, Reply, Request, SourceProxy, respond

PACKED = gzip.compress(b"text " * 1000)
TEXT = {"content-type": "text/plain"}
GZIP = TEXT | {"content-encoding": "gzip"}
COMPARED = ("etag", "last-modified", "content-type", "content-encoding", "x-amz-meta-colour")


@needs_micromamba
class Peers(JoinedClusterTest):
    cluster_options = ONE_NODE

    def setUp(self) -> None:
        self.copy = Store.of(self.cluster)

    def check_import(self, source: Store, importer: Importer, bucket: str, *options: str) -> None:
        source.create_bucket(bucket)
        keys = ["a/b", "a.txt", "c d+\u00e9%41", "deleted"]
        for number, key in enumerate(keys):
            source.put(bucket, key, data(number, number * KIB), TEXT | {COMPARED[-1]: "red"})
        source.put(bucket, "packed", PACKED, GZIP)
        source.put_parts(bucket, "parts", {1: data(1, 5 * MIB), 2: data(2, KIB)}, TEXT)
        self.assertNotIn("MinIO", importer.run("plan", bucket, *options).stdout)
        importer.run("start", bucket, *options, "--wait")
        source.delete(bucket, keys.pop())
        importer.run("finish", bucket, "--verify", "bytes", "--accept-deletes")

        keys += ["packed", "parts"]
        self.assertEqual([each.key for each in self.copy.versions(bucket)], sorted(keys))
        for key in keys:
            expected, found = (
                (hashlib.sha256(response.body).digest(), *map(response.headers.get, COMPARED))
                for response in (store.call("GET", bucket, key) for store in (source, self.copy))
            )
            self.assertEqual(found, expected, key)
        self.copy.request("PUT", bucket, "new", headers={"x-amz-acl": "public-read"})
        self.assertNotIn(b"AllUsers", self.copy.request("GET", bucket, "new", {"acl": ""}).body)

    def test_garage(self) -> None:
        with Garage() as garage:
            self.check_import(garage.store, Importer(self.cluster, garage.store), "garage")

    def test_garage_with_virtual_hosted_addressing(self) -> None:
        hosts = self.cluster.base / "hosts"
        hosts.write_text(f"127.0.0.1 localhost {Garage.DOMAIN} hosted.{Garage.DOMAIN}\n")
        disks.mount("--bind", hosts, "/etc/hosts")  # in a mount namespace
        self.cluster.stop()
        self.cluster.start_all()
        with Garage() as garage:
            proxy = SourceProxy(garage.store, self.cluster)
            self.addCleanup(proxy.close)
            numeric = Importer(self.cluster, proxy.store).run("plan", "--virtual-hosted", code=2)
            self.assertIn("not an IP address", numeric.stderr)
            host = f"{Garage.DOMAIN}:{proxy.server_address[1]}"
            importer = Importer(self.cluster, proxy.store.replace(endpoint=f"http://{host}"))
            self.check_import(garage.store, importer, "hosted", "--virtual-hosted")
        used = {each.headers["host"] for each in proxy.requests if each.target != "/"}
        self.assertEqual(used, {f"hosted.{host}"})

    def test_seaweedfs(self) -> None:
        with SeaweedFs() as seaweed:
            source, importer = seaweed.store, Importer(self.cluster, seaweed.store)
            self.check_import(source, importer, "seaweed")

            # The first page ends in a/, so the version listing omits the last two keys.
            source.create_bucket("history", "Enabled")
            keys = [*(f"a/{number}" for number in range(1002)), "a-b/c", "a.txt"]
            ids = {source.put("history", key, b"") for key in keys}
            ids |= {source.delete("history", "a.txt"), source.put("history", "a.txt", b"new")}
            self.assertNotIn("a.txt", [each.key for each in source.versions("history")])
            self.assertIn("can be incomplete", importer.run("start", "history").stderr)
            importer.run("finish", "history", "--verify", "listing", "--accept-lost-settings")
            self.assertEqual({each.version_id for each in self.copy.versions("history")}, ids)


def transcode(request: Request, forward: Forward) -> Reply | None:
    """Like a CDN, which sends every object in the encoding that the client accepts."""
    if not request.key or request.query:
        return None
    reply = forward()
    headers = {name.lower(): value for name, value in reply.headers}
    wants_gzip = "gzip" in request.headers["accept-encoding"]
    if wants_gzip == bool(headers.pop("content-encoding", "")):
        return reply
    headers |= {"etag": "W/" + headers["etag"]} | (GZIP if wants_gzip else {})
    body = (gzip.compress if wants_gzip else gzip.decompress)(reply.body)
    return Reply(reply.status, body, list(headers.items()))


class AnySource(ImportPairTest):
    def test_a_bucket_that_is_created_after_the_start_stops_the_cutover(self) -> None:
        self.fill("first")
        self.importer.run("start")
        self.importer.run("start", "first")
        self.fill("second")
        for words in (), ("first",), ("--dry-run",):
            self.assertIn("import: second", self.importer.run("finish", *words, code=1).stderr)
        self.assertTrue(self.importer.status("first")["active"])
        self.importer.run("start")
        self.fill("third")
        self.assertRegex(self.importer.run("finish", "first").stderr, "warning: .* third")
        self.importer.run("finish", code=1)
        self.importer.run("finish", "--ignore-new-buckets")
        assert_same_bucket(self.source, self.copy, "second")

    def test_accepting_lost_settings_does_not_accept_failed_objects(self) -> None:
        proxy = self.use_proxy()
        self.fill("lossy")
        self.source.put("lossy", "secret", b"data")
        finish = "finish", "lossy", "--accept-lost-settings"
        with proxy.applying(respond(lambda each: "cors" in each.query, DENIED)):
            with proxy.applying(respond(lambda each: each.key == "secret", DENIED)):
                self.importer.run("start", "lossy")
                found = kinds_and_keys(self.importer.query(*finish, code=1)["differences"])
            self.assertEqual(found, [("failed", "secret"), ("setting", "cors")])
            self.importer.run("finish", "lossy", code=1)
            self.assertTrue(self.importer.status("lossy")["active"])
            self.assertIn("setting  lossy cors", self.importer.run(*finish).stdout)
        self.assertEqual(self.importer.status("lossy")["phase"], "finished")

    def test_encoded_objects_keep_their_bytes_behind_a_transcoding_proxy(self) -> None:
        proxy = self.use_proxy()
        self.fill("encoded")
        self.source.put("encoded", "packed", PACKED, GZIP)
        with proxy.applying(transcode):
            self.importer.run("start", "encoded")
            self.importer.run("finish", "encoded")
        assert_same_bucket(self.source, self.copy, "encoded")

    def test_keys_with_a_leading_slash_stay_reachable(self) -> None:
        self.fill("slashes")
        self.source.put("slashes", "/key", b"another object")
        self.copy.create_bucket("slashes")
        self.cluster.query("bucket", "set", "slashes", "--leading-slashes", "strip")
        self.importer.run("start", "slashes")
        self.importer.run("finish", "slashes")
        assert_same_bucket(self.source, self.copy, "slashes")

    def test_passes_over_an_idle_source_become_rarer(self) -> None:
        proxy = self.use_proxy()
        self.fill("idle")
        self.importer.run("start", "idle")
        times: list[float] = []
        with proxy.applying(lambda r, _: times.append(time.monotonic()) if r.is_listing else None):
            harness.wait_for(
                "a pause is twice as long as the shortest",
                lambda: any(later - earlier >= 10 for earlier, later in itertools.pairwise(times)),
                TIMEOUT,
            )
        self.source.put("idle", "new", b"data")
        self.importer.run("status", "idle", "--wait")
        assert_same_bucket(self.source, self.copy, "idle")
        self.importer.run("cancel", "idle")


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        peer_servers.install()
    harness.main()
