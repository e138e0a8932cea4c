#!/usr/bin/env python3
"""Imports from a MinIO whose responses a proxy rejects, truncates or falsifies."""

import re
from collections.abc import Callable

import minio_server
from harness import wait_for
from import_fixture import ImportTest, kinds_and_keys
from import_support import TIMEOUT, Importer
from source_proxy import Gate, Request, cut, error_reply, flip_last_bit, respond, rewrite

ENTRY = re.compile(rb"<(Version|Contents)>.*?</\1>")


class FirstAttempts:
    """Matches the first request for each target, among those that `matches` accepts."""

    def __init__(self, matches: Callable[[Request], bool]) -> None:
        self.targets: set[tuple[str, str]] = set()
        self._matches = matches

    def __call__(self, request: Request) -> bool:
        target = request.method, request.target
        if not self._matches(request) or target in self.targets:
            return False
        self.targets.add(target)
        return True


def without_keys(pattern: bytes) -> Callable[[bytes], bytes]:
    """Removes entries from a listing, which stays well-formed."""
    key = re.compile(rb"<Key>%s</Key>" % pattern)
    return lambda body: ENTRY.sub(lambda entry: b"" if key.search(entry[0]) else entry[0], body)


class SourceFaults(ImportTest):
    def test_wrong_credentials_and_a_missing_bucket_are_reported_and_create_nothing(self) -> None:
        bucket = self.create_source("credentials")
        before = self.copy.buckets()
        for fields, name, message in (
            ({"secret_key": "not-the-secret"}, bucket, "(?i)secret key"),
            ({"access_key": "unknown"}, bucket, "(?i)access key"),
            ({}, "missing", "(?i)missing.*(not exist|not found|NoSuchBucket)"),
        ):
            importer = Importer(self.cluster, self.proxy.store.replace(**fields))
            for command in ("plan", "start"):
                with self.subTest(command=command, **fields):
                    self.assertRegex(importer.run(command, name, code=1).stderr, message)
        self.assertEqual(self.copy.buckets(), before)

    def test_throttled_requests_are_retried(self) -> None:
        bucket = self.create_source("throttled", "Enabled", has_parts=True)
        objects = FirstAttempts(lambda request: bool(request.key))
        listings = FirstAttempts(lambda request: request.is_listing)
        with self.proxy.applying(
            respond(objects, error_reply(503, "SlowDown")),
            respond(listings, error_reply(429, "TooManyRequests")),
        ):
            self.importer.run("start", bucket, "--wait")
        self.assertTrue(objects.targets and listings.targets)
        self.assert_imported(bucket)

    def test_truncated_responses_are_read_again(self) -> None:
        broken = self.create_source("broken-connection", "Enabled", has_parts=True)
        short = self.create_source("short-document")
        responses = FirstAttempts(lambda r: r.bucket == broken and (r.is_download or r.is_listing))
        listings = FirstAttempts(lambda r: r.bucket == short and r.is_listing)
        with self.proxy.applying(
            cut(responses), rewrite(listings, lambda body: body[: ENTRY.search(body).end()])
        ):
            self.importer.run("start", broken, short, "--wait")
        self.assertTrue(responses.targets and listings.targets)
        self.assert_imported(broken)
        self.assert_imported(short)

    def test_an_incomplete_listing_deletes_nothing(self) -> None:
        hidden = {"gaps": rb"k[024]", "early-end": rb"k[1-9]", "empty": rb".*?"}
        changes = {
            self.create_source(f"{name}-{state or 'unversioned'}".lower(), state): without_keys(
                keys
            )
            for name, keys in hidden.items()
            for state in ("", "Enabled")
        }
        self.importer.run("start", *changes, "--wait")
        rules = [
            rewrite(lambda r, bucket=bucket: r.is_listing and r.bucket == bucket, change)
            for bucket, change in changes.items()
        ]
        with self.proxy.applying(*rules):
            # The same pass must still notice a real deletion.
            for bucket in changes:
                self.source.delete(bucket, "k5", self.source.versions(bucket)[-1].version_id)
            imports = self.importer.query("status", *changes, "--wait", code=None)["imports"]
            for bucket in changes:
                self.importer.run("accept-deletes", bucket, "--yes")
        for each in imports:
            self.assertLess(each["last_pass"]["versions"], 5, "the proxy changed no listing")
            self.assertEqual(each["deleted_versions"], 1, each["bucket"])
            self.assert_imported(each["bucket"])

    def test_a_key_that_is_not_utf8_is_skipped_and_reported(self) -> None:
        bucket = self.create_source("latin1")
        skipped = [("skipped", "k5\ufffd")]
        with self.proxy.applying(
            rewrite(lambda r: r.is_listing, lambda body: body.replace(b">k5<", b">k5%E9<"))
        ):
            findings = self.importer.query("plan", bucket)["findings"]
            self.assertEqual(kinds_and_keys(findings), skipped)
            status = self.importer.query("start", bucket, "--wait")["imports"][0]
            self.assertEqual(kinds_and_keys(status["problems"]), skipped)
            self.assertEqual(self.finish(bucket, "--force", code=1), skipped)
        self.assertEqual(self.keys(bucket), ["k0", "k1", "k2", "k3", "k4"])
        self.assert_open(bucket)

    def test_corrupted_data_never_becomes_visible(self) -> None:
        bucket = self.create_source("corrupted", "Enabled", has_parts=True)
        damaged = ("k3", "parts")
        with self.proxy.applying(
            rewrite(lambda r: r.is_download and r.key in damaged, flip_last_bit)
        ):
            status = self.importer.query("start", bucket, "--wait", code=1)["imports"][0]
            self.assertEqual(kinds_and_keys(status["problems"]), [("failed", k) for k in damaged])
            self.assertIn("ETag", status["problems"][0]["detail"])
            self.assertEqual(self.keys(bucket), ["k0", "k1", "k2", "k4", "k5"])
            self.assertEqual(self.finish(bucket, code=1), [("failed", key) for key in damaged])
        self.assertEqual(self.finish(bucket, "--verify", "bytes", code=0), [])
        self.assert_imported(bucket)

    def test_a_vanished_source_bucket_deletes_nothing(self) -> None:
        bucket = self.create_source("vanished", "Enabled")
        self.importer.run("start", bucket, "--wait")
        before = self.copy.versions(bucket)
        self.delete_source(bucket)

        done = self.importer.run("finish", bucket, "--force", code=1)
        self.assertRegex(done.stderr, "(?i)not exist|not found|NoSuchBucket")
        error = wait_for("an error", lambda: self.importer.status(bucket)["error"], TIMEOUT)
        self.assertIn(bucket, error)
        self.assert_closed(bucket)
        self.importer.run("cancel", bucket)
        self.assert_open(bucket)
        self.assertEqual(self.copy.versions(bucket), before)

    def test_a_source_bucket_that_was_created_again_is_followed_only_on_request(self) -> None:
        buckets = [self.create_source("new-plain"), self.create_source("new-history", "Enabled")]
        self.importer.run("start", *buckets, "--wait")
        before = [set(self.keys(bucket)) for bucket in buckets]
        for bucket, versioning in zip(buckets, ("", "Enabled"), strict=True):
            self.delete_source(bucket)
            self.source.create_bucket(bucket, versioning)
            self.source.put(bucket, "a-new-object", b"new")
            self.source.put(bucket, "k1", b"has the key of an imported object")

        for bucket, keys, count in zip(buckets, before, (5, 6), strict=True):
            done = self.importer.run("finish", bucket, code=1)
            self.assertIn(f"only copy of {count} versions", done.stderr)
            self.assertLessEqual(keys, set(self.keys(bucket)))

        imports = self.importer.query("start", *buckets, "--follow-emptied", "--wait")["imports"]
        self.assertEqual([each["versions_removed"] for each in imports], [0, 0])
        self.assertEqual(self.finish(*buckets, code=0), [])
        for bucket in buckets:
            self.assert_imported(bucket)
        again = self.importer.run("finish", *buckets, "--dry-run", code=1)
        self.assertIn("has already finished", again.stderr)

    def test_a_source_bucket_that_is_emptied_during_the_first_pass_is_not_followed(self) -> None:
        bucket = "emptied-early"
        self.source.create_bucket(bucket, "Enabled")
        for number in range(40):
            self.source.put(bucket, f"k{number:02}", b"data")

        def end_page_early(body: bytes) -> bytes:
            marker = b"<IsTruncated>true</IsTruncated><NextKeyMarker>k39</NextKeyMarker>"
            body = re.sub(rb"<NextKeyMarker>.*?</NextKeyMarker>", b"", body)
            return body.replace(b"<IsTruncated>false</IsTruncated>", marker)

        def is_first_page(request: Request) -> bool:
            return request.is_listing and not request.query.get("key-marker")

        second_page = Gate(lambda request: request.is_listing and not is_first_page(request))
        with self.proxy.applying(second_page):
            with self.proxy.applying(rewrite(is_first_page, end_page_early)):
                self.importer.run("start", bucket)
                wait_for("the first order has ended", lambda: len(self.keys(bucket)) >= 32, TIMEOUT)
            self.delete_source(bucket)
            self.source.create_bucket(bucket, "Enabled")
            self.source.put(bucket, "written-later", b"new")

        self.assertIn(
            "only copy of 32 versions", self.importer.run("finish", bucket, code=1).stderr
        )
        self.assertEqual(self.keys(bucket), [*(f"k{n:02}" for n in range(32)), "written-later"])


if __name__ == "__main__":
    minio_server.main()
