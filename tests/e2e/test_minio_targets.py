#!/usr/bin/env python3
"""The same notification setup must deliver the same messages from MinIO and from Predastore."""

import json
import re
import socket

import minio_server
from broker_server import INSTALLED, redis_command
from containers import output
from iam_clients import outcome
from notification_lab import Receiver, key_of, put_rules, rule
from one_server import OneServerTest
from s3_store import Store

ARNS = [f"arn:minio:sqs::{end}" for end in ("A:nats", "A:redis", "A:webhook", "log:redis")]
EVENTS = [
    ("s3:ObjectCreated:Put", "gone"),
    ("s3:ObjectCreated:Put", "kept ü"),
    ("s3:ObjectRemoved:Delete", "gone"),
]


def events_in(lists):
    return sorted({(record["eventName"], key_of(record)) for each in lists for record in each})


@minio_server.needs_minio
class MinioTargets(OneServerTest):
    def setUp(self):
        super().setUp()
        self.receiver = self.enterContext(Receiver())
        nats = [INSTALLED / "usr/sbin/nats-server", "-a", "127.0.0.1", "-p", "-1"]
        self.spawn(nats, {}, "nats")
        self.wait_for("NATS is ready", lambda: "Server is ready" in self.read_log("nats"))
        port = re.search(r"connections on 127.0.0.1:(\d+)", self.read_log("nats"))[1]
        subscriber = self.enterContext(socket.create_connection(("127.0.0.1", port), 120))
        subscriber.sendall(b"SUB uploads 1\r\n")
        self.nats_lines = self.enterContext(subscriber.makefile("rb"))
        next(line for line in self.nats_lines if line.startswith(b"+OK"))
        reserved = self.enterContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        self.redis_port = str(reserved.getsockname()[1])
        options = ["--port", self.redis_port, "--requirepass", "hidden"]
        self.spawn(redis_command(self.base) + options, {}, "redis")
        self.wait_for("Redis is ready", lambda: "Ready to accept" in self.read_log("redis"))
        self.redis_login = {"address": "127.0.0.1:" + self.redis_port, "password": "hidden"}
        targets = {
            "nats": {"address": "127.0.0.1:" + port, "subject": "uploads"},
            "redis": self.redis_login | {"key": "objects", "format": "namespace"},
        }
        self.variables = {
            f"MINIO_NOTIFY_{kind}_{key}_A".upper(): value
            for kind, values in targets.items()
            for key, value in (values | {"enable": "on"}).items()
        }

    def redis(self, *words):
        login = ("-h", "127.0.0.1", "-p", self.redis_port, "-a", "hidden", "--no-auth-warning")
        return output("redis-cli", *login, *words).strip().splitlines()

    def admin(self, *words, error=None):
        keys = f"//{self.store.access_key}:{self.store.secret_key}@"
        env = {"HOME": self.base, "MC_HOST_s": self.store.endpoint.replace("//", keys)}
        program = minio_server.install() / "mc"
        done = self.execute([program, "-C", "mc", "--json", "admin", *words], env)
        self.assertEqual(done.returncode != 0, bool(error), done.stdout + done.stderr)
        if error or words[0] != "service":  # under load, `service restart` can print nothing
            self.assertIn(error or "success", done.stdout)
        return done.stdout

    def configure(self):
        hook = ("endpoint=" + self.receiver.url, "auth_token=Token hidden", "queue_limit=0")
        self.admin("config", "set", "s", "notify_webhook:A", *hook)
        login = map("=".join, self.redis_login.items())
        self.admin("config", "set", "s", "notify_redis:log", *login, "key=log", "format=access")

    def check_delivery(self):
        self.assertIn(ARNS[-1], json.loads(self.admin("info", "s"))["info"]["sqsARN"])
        self.store.create_bucket("media")
        put_rules(self.store.boto3(), "media", *map(rule, ARNS))
        for key in "gone", "kept ü":
            self.store.put("media", key, b"1")
        self.wait_for("two fields", lambda: self.redis("HLEN", "objects") == ["2"])
        self.store.delete("media", "gone")
        self.wait_for("one field", lambda: self.redis("HKEYS", "objects") == ["media/kept ü"])
        field = json.loads(self.redis("HVALS", "objects")[0])
        self.assertEqual((list(field), events_in(field.values())), (["Records"], EVENTS[1:2]))

        def log():
            return [json.loads(line)[0] for line in self.redis("LRANGE", "log", "0", "-1")]

        self.wait_for("the list", lambda: events_in(each["Event"] for each in log()) == EVENTS)
        self.assertEqual(log()[0]["EventTime"], log()[0]["Event"][0]["eventTime"])
        self.wait_for("the webhook", lambda: events_in([self.receiver.records()]) == EVENTS)
        self.assertEqual(self.receiver.requests[-1].headers["authorization"], "Token hidden")
        published = []
        while events_in(each["Records"] for each in published) != EVENTS:
            published.append(json.loads(next(x for x in self.nats_lines if x.startswith(b"{"))))
        self.assertEqual(list(published[0]), ["EventName", "Key", "Records"])

    def check_tenant_is_excluded(self):
        tenant = self.client("s3", self.cli_key("account", "create", "tenant"))
        tenant.create_bucket(Bucket="rented")
        put = tenant.put_bucket_notification_configuration
        for arn in *ARNS, "arn:minio:sqs::A.webhook:webhook":
            rules = {"QueueConfigurations": [rule(arn)]}
            result = outcome(put, Bucket="rented", NotificationConfiguration=rules)
            self.assertEqual(result, "400 InvalidArgument", arn)

    def test_minio(self):
        minio = minio_server.MinioServer(variables=self.variables)
        self.addCleanup(minio.close)
        self.store = minio.store
        self.configure()
        minio.kill()  # `service restart` returns before the old process has stopped
        minio.start()
        self.wait_for("the targets are loaded", lambda: ARNS[-1] in self.admin("info", "s"))
        self.check_delivery()

    def test_predastore(self):
        self.store = Store(f"http://127.0.0.1:{self.port}", "operator", "operator-secret")
        self.variables |= {
            "PREDASTORE_ROOT_ACCESS_KEY": self.store.access_key,
            "PREDASTORE_ROOT_SECRET_KEY": self.store.secret_key,
            "PREDASTORE_AUDIT_LOG": self.base / "audit.log",
        }
        for _ in range(2):  # an init container runs at every start
            self.start(**self.variables)
            self.configure()
            self.admin("service", "restart", "s")
        self.check_delivery()
        self.check_tenant_is_excluded()

        self.admin("config", "set", "s", "api", "requests_max=1", error="supports only notify_")
        self.admin("config", "set", "s", "notify_redis:log", "key=other", error="repeat all")
        self.admin("config", "reset", "s", "notify_webhook:A", error="target rm A.webhook")
        self.cli("target", "discard", "A.webhook", "--rules", "--force")
        self.admin("config", "reset", "s", "notify_webhook:A")
        self.cli("target", "rm", "A", "--force")
        targets = self.query("target", "ls")["targets"]
        users = {target["name"]: target["buckets"] for target in targets}
        self.assertEqual(users, {"A.redis": 1, "log": 1})
        self.expect_not_logged("hidden")
        self.wait_for("the audit log", lambda: "MinioResetConfig" in self.read_log("audit"))
        self.assertNotIn("hidden", self.read_log("audit"))

    def test_variables_do_not_turn_jetstream_off(self):
        url = f"nats://{self.variables['MINIO_NOTIFY_NATS_ADDRESS_A']}/"
        self.start()
        for query, options in ("", []), ("?jetstream=off", ["--replace"]):
            self.cli("target", "add", "A", url + "old" + query, *options)
            self.start(**self.variables)
            target = self.query("target", "ls")["targets"][0]
            self.assertEqual(target["address"], url + "uploads" + query)


if __name__ == "__main__":
    minio_server.main()
