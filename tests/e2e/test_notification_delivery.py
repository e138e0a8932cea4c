#!/usr/bin/env python3
"""Events reach a webhook across restarts, failovers and outages, and any loss is visible."""

import base64
import hmac
import json
import ssl
import subprocess
import time
from typing import Any

import botocore.exceptions

import harness
from harness import KIB, MIB, Pattern
from notification_lab import Receiver, add_target, key_of, put_rules, rule
from one_server import OneServerTest


def status_of_put(s3: Any, bucket: str, key: str, body: bytes = b"x") -> int:
    try:
        response = s3.put_object(Bucket=bucket, Key=key, Body=body)
    except botocore.exceptions.ClientError as error:
        response = error.response
    return response["ResponseMetadata"]["HTTPStatusCode"]


def history(receiver: Receiver, key: str) -> list[int | None]:
    """The sizes in the key's events; None for a removal."""
    return [each["s3"]["object"].get("size") for each in receiver.records() if key_of(each) == key]


def is_drained(status: dict[str, Any]) -> bool:
    return status.get("notifications", {}).get("pending") == 0


class OneNode(OneServerTest):
    LONG_KEYS = tuple(f"{index:03}".ljust(1000, "k") for index in range(80))  # more than 64 KiB

    def setUp(self) -> None:
        super().setUp()
        self.receiver = self.enterContext(Receiver())
        self.start()

    def subscribe(self, *options: object) -> None:
        put_rules(self.s3, "data", rule(add_target(self.cli, "hook", self.receiver.url, *options)))

    def put(self, *keys: str) -> None:
        for key in keys:
            self.s3.put_object(Bucket="data", Key=key, Body=b"x")

    def state(self) -> dict[str, Any]:
        """The status lacks the notifications if their check takes more than 1.5 s."""
        return self.wait_for_status(lambda status: "notifications" in status)["notifications"]

    def wait_for_error(self, text: str) -> None:
        self.wait_for(f"the error {text}", lambda: text in (self.state().get("last_error") or ""))

    def test_events_survive_a_crash_and_a_target_that_is_down_at_startup(self) -> None:
        self.subscribe()
        self.receiver.hang()
        self.put("before")
        self.receiver.wait_until(
            "the event is in flight", lambda: any(each.records for each in self.receiver.requests)
        )
        self.stop()
        self.receiver.stop()
        self.start()
        self.put("after")
        self.wait_for_error("cannot connect")
        self.receiver.start()
        self.receiver.wait_for_keys(["before", "after"])
        sent = [each for each in self.receiver.requests if b'"before"' in each.body]
        self.assertGreater(len(sent), 1)
        self.assertEqual(len({(each.headers["webhook-id"], each.body) for each in sent}), 1)

    def test_a_stall_is_visible_and_a_deleted_bucket_is_still_delivered(self) -> None:
        self.receiver.url += "/hidden-path?hidden-query"
        self.subscribe()
        self.wait_for_status(is_drained)
        self.receiver.status = 404
        self.put("key")
        self.s3.delete_object(Bucket="data", Key="key")
        self.s3.delete_bucket(Bucket="data")
        self.wait_for_error("HTTP 404")
        self.assertEqual(self.state()["pending"], 2)
        self.assertGreater(self.state()["oldest_age_ms"], 0)
        self.wait_for_status_text("HTTP 404")
        status = self.wait_for_status(lambda status: "notifications" in status)
        self.assertNotIn("hidden-", json.dumps(status))
        self.expect_not_logged("hidden-")
        self.receiver.status = 204
        self.wait_for_status(is_drained)
        self.assertEqual(history(self.receiver, "key"), [1, None])
        self.assertIsNone(self.state().get("last_error"))

    def test_a_failing_key_is_set_aside_and_a_restart_repeats_no_other(self) -> None:
        self.subscribe("--format=minio", "--concurrency=1", "--timeout-seconds=120")
        self.receiver.status = lambda request: 500 if b"damaged" in request.body else 200
        self.put("damaged", "damaged", "a", "b")
        self.wait_for("the others count", lambda: self.state()["delivered"] == 2)
        self.assertEqual(self.state()["pending"], 2)
        self.stop()
        count = len(self.receiver.accepted())
        self.receiver.status = 200
        self.start()
        self.wait_for_status(is_drained)
        later = {key_of(each.records[0]) for each in self.receiver.accepted()[count:]}
        self.assertEqual((later, history(self.receiver, "damaged")), ({"damaged"}, [1, 1]))
        changed = self.query("target", "add", "hook", "--replace", "--unset=concurrency")
        self.assertEqual((changed.get("concurrency"), changed["timeout_seconds"]), (None, 120))

    def test_a_full_backlog_counts_its_gap(self) -> None:
        self.subscribe()
        self.wait_for_status(is_drained)
        self.cli("bucket", "set", "data", "--backlog-limit", "64KiB")
        self.receiver.stop()
        self.put(*self.LONG_KEYS)
        lost = self.state()["lost"]
        self.assertIn(lost, range(1, 40))
        self.receiver.start()
        self.wait_for_status(is_drained)
        self.assertLessEqual(set(self.LONG_KEYS[lost:]), set(self.receiver.keys()))
        self.assertEqual(self.state()["lost"], lost)
        status = self.wait_for_status(lambda status: "notifications" in status)
        self.assertIn("notifications_gap", json.dumps(status))

    def test_a_full_backlog_refuses_writes_if_the_operator_chose_that(self) -> None:
        self.subscribe()
        self.cli("bucket", "set", "data", "--when-full", "refuse", "--backlog-limit", "64KiB")
        self.receiver.stop()
        statuses = {key: status_of_put(self.s3, "data", key) for key in self.LONG_KEYS}
        self.assertEqual(set(statuses.values()), {200, 503})
        self.receiver.start()
        self.wait_for_status(is_drained)
        stored = [each["Key"] for each in self.s3.list_objects_v2(Bucket="data")["Contents"]]
        self.assertEqual(stored, [key for key, status in statuses.items() if status == 200])
        self.assertCountEqual(self.receiver.keys(), stored)
        self.assertEqual(self.state()["lost"], 0)
        self.assertEqual(status_of_put(self.s3, "data", "again"), 200)

    def test_a_hanging_target_holds_up_no_request_no_other_target_and_no_shutdown(self) -> None:
        hanging = self.enterContext(Receiver())
        hanging.hang()
        put_rules(
            self.s3,
            "data",
            rule(add_target(self.cli, "hanging", hanging.url), prefix="a"),
            rule(add_target(self.cli, "hook", self.receiver.url), prefix="b"),
        )
        self.put(*(f"a{index}" for index in range(40)))
        hanging.wait_until("requests hang", lambda: len(hanging.requests) >= 3)
        for index in range(10):
            self.put(f"b{index}")
            self.receiver.wait_for_keys([f"b{index}"])
        self.assertLess(len({each.client_port for each in self.receiver.requests}), 10)
        self.assertGreaterEqual(self.state()["pending"], 40)
        self.server.terminate()
        self.assertEqual(self.server.wait(60), 0)

    def test_messages_are_signed_and_a_rejection_is_counted_and_logged(self) -> None:
        added = self.query("target", "add", "hook", self.receiver.url)
        put_rules(self.s3, "data", rule(added["arn"]))
        self.receiver.status = lambda request: 413 if b"too-large" in request.body else 200
        self.put("too-large", "größe")
        self.wait_for_status(is_drained)
        self.assertEqual((self.receiver.keys(), self.state()["rejected"]), (["größe"], 1))
        self.expect_log("target rejected an event")
        key = base64.b64decode(added["signing_secret"].removeprefix("whsec_"))
        for request in self.receiver.requests:
            timestamp = request.headers["webhook-timestamp"]
            signed = f"{request.headers['webhook-id']}.{timestamp}.".encode() + request.body
            signature = base64.b64encode(hmac.digest(key, signed, "sha256")).decode()
            self.assertEqual(request.headers["webhook-signature"], f"v1,{signature}")
            self.assertAlmostEqual(int(timestamp), time.time(), delta=300)

    def test_mutual_tls(self) -> None:
        for name in ("hook", "sender"):
            command = (
                "openssl req -x509 -newkey ed25519 -nodes -addext subjectAltName=IP:127.0.0.1 "
                f"-subj /CN={name} -keyout {name}.key -out {name}.pem"
            )
            subprocess.run(command.split(), cwd=self.base, check=True, capture_output=True)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=self.base / "sender.pem")
        tls.load_cert_chain(self.base / "hook.pem", self.base / "hook.key")
        tls.verify_mode = ssl.CERT_REQUIRED
        self.receiver = self.enterContext(Receiver(tls))
        self.subscribe("--client-cert-file", "sender.pem", "--client-key-file", "sender.key")
        self.put("key")
        self.wait_for_error("certificate verify failed")
        self.assertEqual(self.receiver.requests, [])
        self.cli("target", "add", "hook", "--replace", "--ca-file", "hook.pem")
        self.receiver.wait_for_keys(["key"])


class ClusterDeliveryTest(harness.ClusterTest):
    def setUp(self) -> None:
        self.receiver = self.enterContext(Receiver())
        self.name = self.bucket()
        arn = add_target(self.cluster.query, self.name, self.receiver.url)
        put_rules(self.s3, self.name, rule(arn))


class Failover(ClusterDeliveryTest):
    def test_the_next_leader_continues_in_order(self) -> None:
        self.receiver.status = lambda request: 503 if b'"size":3' in request.body else 200
        for size in range(1, 6):
            for key in "ab":
                self.s3.put_object(Bucket=self.name, Key=key, Body=bytes(size))
        self.receiver.wait_for_records(4)
        self.cluster.kill(int(self.cluster.wait_healthy()["leader"].removeprefix("n")))
        self.receiver.status = 200
        self.cluster.wait_for_status(is_drained)
        for key in "ab":
            self.assertEqual(history(self.receiver, key), [1, 2, 3, 4, 5])


class BadDrives(ClusterDeliveryTest):
    cluster_options = {"nodes": 1, "rs": "1+0", "drives": 1, "drive_capacity": "256MiB"}

    def test_damaged_objects_have_their_events(self) -> None:
        self.receiver.stop()
        self.s3.put_object(Bucket=self.name, Key="key", Body=Pattern(1, MIB).bytes())
        self.cluster.kill(1)
        for path in self.cluster.dir.glob("n1/**/*.shard"):
            with path.open("r+b") as file:
                file.seek(16 * KIB)
                file.write(bytes(KIB))
        self.receiver.start()
        self.cluster.start(1)
        s3 = self.cluster.boto3()
        s3.head_object(Bucket=self.name, Key="key")
        errors = (botocore.exceptions.ClientError, botocore.exceptions.BotoCoreError)
        with self.assertRaises(errors):
            s3.copy_object(Bucket=self.name, Key="copy", CopySource=f"{self.name}/key")
        s3.delete_object(Bucket=self.name, Key="key")
        self.cluster.wait_for_status(is_drained)
        self.assertEqual(history(self.receiver, "key"), [MIB, None])
        self.assertEqual(history(self.receiver, "copy"), [])

    def test_full_nodes_deliver_their_backlog(self) -> None:
        self.receiver.stop()
        body, stored = Pattern(1, 8 * MIB).bytes(), []
        while (status := status_of_put(self.s3, self.name, f"k{len(stored)}", body)) == 200:
            stored.append(f"k{len(stored)}")
            self.assertLess(len(stored), 40)
        self.assertEqual(status, 507)
        self.s3.delete_object(Bucket=self.name, Key="k0")
        self.receiver.start()
        self.cluster.wait_for_status(is_drained)
        self.assertCountEqual(self.receiver.keys(), [*stored, "k0"])


if __name__ == "__main__":
    harness.main()
