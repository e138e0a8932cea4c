#!/usr/bin/env python3
"""What an import does with versions that the source deletes."""

import concurrent.futures
import itertools

import minio_server
from harness import KIB, wait_for
from import_fixture import ImportTest
from import_support import TIMEOUT
from s3_store import Store
from source_proxy import Gate, Request


class Deletes(ImportTest):
    def listed(self, bucket: str) -> list[str]:
        return [each["key"] for each in self.importer.query("deletes", bucket)["deleted"]]

    def figures(self, bucket: str) -> tuple[int, int, int]:
        status = self.importer.status(bucket)
        return status["deleted_versions"], status["deleted_bytes"], status["hidden_objects"]

    def test_deleted_versions_stay_until_the_operator_decides(self) -> None:
        plain, history = self.create_source("plain"), self.create_source("history", "Enabled")
        suspended = self.create_source("suspended", "Suspended")
        buckets = plain, history, suspended
        self.importer.run("start", *buckets, "--wait")
        self.source.delete(plain, "k5")
        self.source.delete(suspended, "k5")  # Its delete marker replaces the version.
        self.source.delete(history, "k5", self.source.versions(history)[-1].version_id)
        self.source.delete(history, "k1")

        self.assertIn("--ignore-deletes", self.importer.run("finish", "--dry-run", code=1).stderr)
        done = self.importer.run("finish", "--accept-lost-settings", code=1)
        for printed in done.stdout, self.importer.run("status").stdout:
            self.assertRegex(printed, r"history: 1 version \(150.* kept here; 1 object hidden")
        for bucket in buckets:
            self.assertEqual(self.figures(bucket), (1, 150 * KIB, int(bucket == history)))
            self.assertEqual(self.listed(bucket), ["k5"])
            self.assertEqual(len(self.copy.call("GET", bucket, "k5").body), 150 * KIB)
            self.assert_closed(bucket)

        self.importer.run("finish", "--accept-deletes", "--keep-deleted", code=2)
        self.importer.run("finish", "--accept-deletes", "--dry-run")
        self.assertIn("k5", self.keys(plain))
        self.assertIn("removed here", self.importer.run("finish", "--accept-deletes").stdout)
        for bucket in buckets:
            self.assert_imported(bucket)

    def test_consent_covers_only_the_deletes_that_finish_has_reported(self) -> None:
        bucket = self.create_source("reviewed")
        self.importer.run("start", bucket, "--wait")
        self.source.delete(bucket, "k5")
        self.importer.run("finish", code=1)
        self.source.delete(bucket, "k4")
        done = self.importer.run("finish", "--accept-deletes", code=1)
        self.assertRegex(done.stderr, "further deletes.* 2 versions")
        self.assertEqual(self.listed(bucket), ["k4", "k5"])
        self.importer.run("finish", "--accept-deletes")
        self.assert_imported(bucket)

    def test_keep_and_force_open_the_bucket_with_the_deleted_versions(self) -> None:
        self.importer.run("start", *map(self.create_source, ("kept", "forced")), "--wait")
        for bucket, option, code in ("kept", "--keep-deleted", 0), ("forced", "--force", 1):
            self.source.delete(bucket, "k5")
            self.assertIn(
                "kept here", self.importer.run("finish", bucket, option, code=code).stdout
            )
            self.assertIn("k5", self.keys(bucket))
            self.assert_open(bucket)

    def test_a_kept_marker_that_hides_an_object_and_a_write_during_the_removal_differ(self) -> None:
        bucket = self.create_source("undeleted", "Enabled")
        marker = self.source.delete(bucket, "k1")
        self.importer.run("start", bucket, "--wait")
        self.source.delete(bucket, "k1", marker)
        self.assertEqual(self.finish("--keep-deleted", code=1), [("content", "k1")])

        listings = itertools.count(1)

        def is_removal(request: Request) -> bool:
            """The second listing after the last pass."""
            phase = request.is_listing and self.importer.status(bucket)["phase"]
            return phase == "comparing" and next(listings) == 2

        gate = Gate(is_removal)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with self.proxy.applying(gate):
                finish = pool.submit(self.finish, "--accept-deletes", "--verify=listing", code=1)
                gate.wait()
                self.source.put(bucket, "late", b"data")
            self.assertEqual(finish.result(), [("changed", "late")])
        self.assert_closed(bucket)

    def test_only_a_small_share_of_the_bytes_is_removed_without_consent(self) -> None:
        bucket, small = self.create_source("shares"), [f"s{number:03}" for number in range(210)]
        for key in small:
            self.source.put(bucket, key, b"1")
        self.importer.run("start", bucket, "--wait")
        for key in small:
            self.source.delete(bucket, key)
        self.assertEqual(self.listed(bucket), small, "the list has two pages")
        for key in small[1:]:
            self.source.put(bucket, key, b"1")
        self.source.delete(bucket, "k5")
        self.assertIn("only copy of 2 versions", self.importer.run("finish", code=1).stderr)

        self.source.put(bucket, "k5", b"restored")
        self.proxy.requests.clear()
        self.importer.run("finish", "--verify", "listing")
        self.assert_imported(bucket)
        requests = [each for each in self.proxy.downloads(bucket) if each.key == small[0]]
        self.assertEqual(len(requests), 1, "only the removal requests a marked version again")

    def test_accepting_the_deletes_frees_space_but_covers_no_later_ones(self) -> None:
        bucket = self.create_source("full")
        self.copy.create_bucket(bucket)
        self.cluster.query("bucket", "set", bucket, "--quota", "460KiB")
        self.importer.run("start", bucket, "--wait")
        self.source.put(bucket, "a-new-one", bytes(100 * KIB))
        self.source.delete(bucket, "k5")
        self.assertIn("import accept-deletes full", self.importer.run("finish", code=1).stderr)
        self.assertIn("1 version (150", self.importer.run("accept-deletes", bucket, code=2).stderr)
        self.importer.run("accept-deletes", bucket, "--yes", "--max-versions=0", code=1)

        gate = Gate(lambda request: request.is_listing)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with self.proxy.applying(gate):
                gate.wait()
                self.source.delete(bucket, "k1")
                accepted = pool.submit(self.importer.run, "accept-deletes", bucket, "--yes")
                wait_for("the removal lists the source", lambda: len(gate.held) > 1, TIMEOUT)
            self.assertIn("Removed 1 version", accepted.result().stdout)
        self.importer.run("finish", "--keep-deleted")
        self.assertEqual(self.keys(bucket), ["a-new-one", "k0", "k1", "k2", "k3", "k4"])

    def test_with_a_new_leader_the_cutover_removes_no_more_than_was_counted(self) -> None:
        bucket = self.create_source("failover")
        self.importer.run("start", bucket, "--wait")
        self.source.delete(bucket, "k5")
        self.importer.run("finish", code=1)
        leader = self.cluster.leader()
        self.copy = Store.of(self.cluster, leader % 3 + 1)
        self.addCleanup(self.cluster.start_all)

        removal = Gate(lambda request: request.key == "k5")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with self.proxy.applying(removal):
                finish = pool.submit(self.finish, "--accept-deletes", code=1)
                removal.wait()
                self.source.delete(bucket, "k4")
                self.cluster.kill(leader)
                wait_for("the new leader counts", lambda: len(removal.held) > 1, TIMEOUT)
            self.assertEqual({kind for kind, _ in finish.result()}, {"changed"})
        self.assertIn("k4", self.keys(bucket))
        self.importer.run("finish", "--accept-deletes")
        self.assert_imported(bucket)


if __name__ == "__main__":
    minio_server.main()
