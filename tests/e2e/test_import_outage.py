#!/usr/bin/env python3
"""Imports from a source that fails for longer than requests are retried."""

import concurrent.futures
import dataclasses

import harness
import minio_server
from harness import wait_for
from import_fixture import ImportTest
from import_support import TIMEOUT, Importer
from source_proxy import Forward, Reply, Request, cut, error_reply, respond, rewrite

HTML = [("Content-Type", "text/html")]
WELCOME = Reply(200, b"<html><body><h1>Welcome</h1></body></html>", HTML)
NOT_FOUND = Reply(404, b"<html><body><h1>Not Found</h1></body></html>", HTML)


def withhold_second_half(request: Request, forward: Forward) -> Reply | None:
    if not request.is_download or request.key != "new":
        return None
    reply = forward()
    return dataclasses.replace(reply, cut_at=0 if request.first_byte else len(reply.body) // 2)


class Outage(ImportTest):
    def test_lasting_faults_are_reported_and_the_import_recovers(self) -> None:
        # Each fault has its own bucket, so that their retry timeouts overlap.
        during_finish = {
            "throttled": respond(lambda r: r.bucket == "throttled", error_reply(503, "SlowDown")),
            "truncated": cut(lambda r: r.bucket == "truncated" and r.is_listing),
            "short": rewrite(lambda r: r.bucket == "short" and r.is_listing, lambda b: b[:-30]),
        }
        during_catch_up = {
            "html": respond(lambda r: r.bucket == "html" and r.is_listing, WELCOME),
            "misrouted": respond(lambda r: r.bucket == "misrouted", NOT_FOUND),
        }
        faults = during_finish | during_catch_up
        buckets = [self.create_source(name, "Enabled") for name in (*faults, "partial")]
        self.importer.run("start", *buckets, "--wait")
        before = {bucket: self.copy.versions(bucket) for bucket in buckets}

        with (
            self.proxy.applying(*faults.values(), withhold_second_half),
            concurrent.futures.ThreadPoolExecutor() as pool,
        ):
            unreachable = [pool.submit(self.check_unreachable, word) for word in ("plan", "start")]
            self.source.put("partial", "new", b"never more than half of it arrives")
            finished = self.importer.query("finish", *during_finish, "--force", code=1)
            errors = {each["bucket"]: each["finish_error"] for each in finished["imports"]}
            errors |= {bucket: self.wait_for_field(bucket, "error") for bucket in during_catch_up}
            problems = self.wait_for_field("partial", "problems")
            for check in unreachable:
                check.result()
            self.assertEqual({bucket: self.copy.versions(bucket) for bucket in buckets}, before)
        for bucket in faults:
            self.assertIn(self.proxy.store.endpoint, errors[bucket], bucket)
            self.assert_closed(bucket)
        self.assertIn("throttling", errors["throttled"])
        self.assertEqual([(each["kind"], each["key"]) for each in problems], [("failed", "new")])

        for bucket in faults:
            self.source.put(bucket, "later", b"written after the outage")
        self.assertEqual(self.finish(*buckets, code=0), [])
        for bucket in buckets:
            self.assert_imported(bucket)

    def wait_for_field(self, bucket: str, field: str) -> object:
        return wait_for(f"{bucket}: {field}", lambda: self.importer.status(bucket)[field], TIMEOUT)

    def check_unreachable(self, command: str) -> None:
        endpoint = f"http://127.0.0.1:{harness.free_s3_port(1)}"
        importer = Importer(self.cluster, self.source.replace(endpoint=endpoint))
        message = importer.run(command, "unreachable", code=1).stderr
        self.assertIn(endpoint, message)
        self.assertRegex(message, "(?i)refused")
        self.assertNotIn("unreachable", self.copy.buckets())


if __name__ == "__main__":
    minio_server.main()
