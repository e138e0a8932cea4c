#!/usr/bin/env python3
"""The programs and commands of docs/guides/notifications.md, as printed except for the port."""

import base64
import contextlib
import hmac
import http.client
import re
import shlex
import sys
import time

import harness
import manual
from declared_server import ACCESS_KEY, SECRET_KEY, fetch, kill
from notification_lab import Receiver
from one_server import OneServerTest

GUIDE = "guides/notifications.md"
KEY = "2026/a+b 100% ü\n.jpg"


class Guide(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start(PREDASTORE_BUCKETS="photos")
        self.variables = {
            "HOME": self.base,
            "AWS_ENDPOINT_URL": f"http://127.0.0.1:{self.port}",
            "AWS_ACCESS_KEY_ID": ACCESS_KEY,
            "AWS_SECRET_ACCESS_KEY": SECRET_KEY,
            "AWS_DEFAULT_REGION": "us-east-1",
            "AWS_EC2_METADATA_DISABLED": "true",
        }

    def shell(self, commands: str) -> None:
        binary, config = shlex.quote(str(harness.BINARY)), shlex.quote(str(self.config))
        script = f'predastore() {{ {binary} "$@" --config {config}; }}\n{commands}'
        done = self.execute(["bash", "-ec", script], self.variables)
        self.assertEqual(done.returncode, 0, f"{commands}{done.stdout}{done.stderr}")

    def start_example(self, source: str) -> None:
        (self.base / "example.py").write_text(source)
        self.example = self.spawn([sys.executable, "example.py"], self.variables, "example")

    def printed(self) -> list[str]:
        return re.findall(r"(?m)^(?:Object|Exists|Listing).*", self.read_log("example"))

    def expect_lines(self, *lines: str) -> None:
        self.wait_for("the example prints its last line", lambda: lines[-1] in self.printed())
        self.assertEqual(self.printed(), list(lines))

    def put(self, key: str) -> None:
        self.s3.put_object(Bucket="photos", Key=key, Body=b"x")

    def test_the_receiver_verifies_signatures_and_discards_repeats(self) -> None:
        recorder = self.enterContext(Receiver())
        address = f"127.0.0.1:{recorder.port}"
        generate, create, subscribe, check, source = (
            block.replace("8080", str(recorder.port))
            for language in ("sh", "python")
            for block in manual.blocks(GUIDE, "Receive a webhook", language)
        )

        def start_receiver() -> None:
            self.start_example(source)
            self.wait_for("the receiver listens", lambda: fetch(address, "/")[0])

        def post(body: bytes, headers: dict[str, str]) -> int:
            with contextlib.closing(http.client.HTTPConnection(address, timeout=60)) as connection:
                connection.request("POST", "/", body, headers)
                return connection.getresponse().status

        recorder.stop()
        self.shell(generate + create)
        start_receiver()
        self.shell(subscribe + check)
        kill(self.example)
        # Record a real request without acknowledging it, to repeat it later.
        recorder.status = lambda request: 503 if request.records else 200
        recorder.start()
        self.put(KEY)
        recorder.wait_until("an event", lambda: any(each.records for each in recorder.requests))
        recorder.stop()
        first = next(each for each in recorder.requests if each.records)
        start_receiver()
        self.s3.delete_object(Bucket="photos", Key=KEY)
        events = "ObjectCreated:Put", "ObjectRemoved:Delete"
        self.expect_lines(*(f"{event} photos {KEY!r}" for event in events))
        self.wait_for(
            "the events are acknowledged",
            lambda: self.query("target", "ls")["targets"][0]["delivery"]["pending"] == 0,
        )

        kill(self.example)
        start_receiver()
        self.assertEqual(post(first.body, first.headers), 204)
        changed = first.body.replace(b".jpg", b".png")
        self.assertEqual(post(changed, first.headers), 401)
        self.assertEqual(post(changed, {}), 401)
        secret = base64.b64decode((self.base / "secret.txt").read_text().removeprefix("whsec_"))
        for age_seconds, status in ((600, 401), (0, 204), (0, 204)):
            timestamp = str(int(time.time()) - age_seconds)
            digest = hmac.digest(secret, f"id.{timestamp}.".encode() + changed, "sha256")
            headers = {
                "webhook-id": "id",
                "webhook-timestamp": timestamp,
                "webhook-signature": f"v1,{base64.b64encode(digest).decode()}",
            }
            self.assertEqual(post(changed, headers), status)
        self.expect_lines(f"ObjectCreated:Put photos {KEY.replace('.jpg', '.png')!r}")

    def test_the_reader_resumes_and_lists_again_after_a_gap(self) -> None:
        (keep_changes,) = manual.blocks(GUIDE, "Read the change feed")
        (source,) = manual.blocks(GUIDE, "Read the change feed", "python")
        self.shell(keep_changes)
        self.put("first")
        self.start_example(source)
        self.expect_lines("Listing the bucket", "Exists 'first'")
        self.wait_for("the token is saved", (self.base / "token.txt").exists)

        kill(self.example)
        self.put(KEY)
        self.start_example(source)
        self.expect_lines(f"ObjectCreated:Put {KEY!r}")
        self.start(PREDASTORE_BUCKETS="photos")
        self.s3.delete_object(Bucket="photos", Key=KEY)
        self.expect_lines(f"ObjectCreated:Put {KEY!r}", f"ObjectRemoved:Delete {KEY!r}")

        kill(self.example)
        self.cli("bucket", "set", "photos", "--backlog-limit", "64KiB")
        long_key = "k" * 1000
        for _ in range(80):
            self.put(long_key)
        self.start_example(source)
        listing = "Listing the bucket", "Exists 'first'", f"Exists {long_key!r}"
        self.expect_lines(*listing)
        self.put("last")
        self.expect_lines(*listing, "ObjectCreated:Put 'last'")


if __name__ == "__main__":
    harness.main()
