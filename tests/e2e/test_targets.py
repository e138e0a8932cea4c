#!/usr/bin/env python3
"""Operators define notification targets, see their state, and cannot lose events by mistake."""

import base64
import hmac
import json
import re
import socket
import subprocess
import tarfile

import disks
import golden
import harness
from declared_server import DeclaredServerTest, fetch
from notification_lab import Receiver, Request, add_target, arn_of, put_rules, rule
from one_server import ROOT, OneServerTest, statement

SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()
WEBHOOK = "MINIO_NOTIFY_WEBHOOK_"


def is_signed(request: Request, secret: str) -> bool:
    headers = request.headers
    text = f"{headers['webhook-id']}.{headers['webhook-timestamp']}.".encode() + request.body
    digest = hmac.digest(base64.b64decode(secret.removeprefix("whsec_")), text, "sha256")
    return headers["webhook-signature"] == "v1," + base64.b64encode(digest).decode()


def minio_rule(target: str, **filters: str) -> dict[str, object]:
    return rule(f"arn:minio:sqs::{target}:webhook", **filters)


class OneNode(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.port = harness.free_s3_port(2)  # the second port serves the metrics
        self.receiver = self.enterContext(Receiver())

    def fails(self, code: int, text: str, *words: object) -> None:
        done = self.cli(*words, check=False)
        self.assertEqual(done.returncode, code, f"{words}: {done.stdout}{done.stderr}")
        self.assertIn(text, done.stderr)
        self.assertNotIn("hidden", done.stdout + done.stderr)

    def names(self) -> list[str]:
        return [target["name"] for target in self.query("target", "ls")["targets"]]

    def put(self, *keys: str, bucket: str = "data") -> None:
        for key in keys:
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"x")

    def rules(self, bucket: str = "data") -> list[dict[str, object]]:
        stored = self.s3.get_bucket_notification_configuration(Bucket=bucket)
        return stored.get("QueueConfigurations", [])

    def metrics(self) -> dict[str, float]:
        page = fetch(f"127.0.0.1:{self.port + 1}", "/metrics")[1]
        found = re.findall(r"(?m)^predastore_notification_(\S+) (\S+)$", page)
        return {name: float(value) for name, value in found}

    def greeting_at_second_address(self, url: str) -> bytes:
        """In `url`, HOST stands for a name whose first address does not respond."""
        hosts = self.base / "hosts"
        hosts.write_text("127.0.0.1 localhost app.test\n127.0.0.2 app.test\n")
        disks.mount("--bind", hosts, "/etc/hosts")  # in a mount namespace
        self.addCleanup(disks.unmount, "/etc/hosts")
        silent = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(silent.getsockname()))  # fills the backlog
        port = silent.getsockname()[1]
        second = self.enterContext(socket.create_server(("127.0.0.2", port)))
        second.settimeout(60)
        self.start(RESOLV_MULTI="on")
        self.cli("target", "add", "app", url.replace("HOST", f"app.test:{port}"))
        put_rules(self.s3, "data", rule(arn_of("app")))
        self.put("key")
        with second.accept()[0] as connection:
            connection.settimeout(60)
            return connection.recv(4)

    def test_a_silent_address_does_not_hide_the_next_one(self) -> None:
        self.assertEqual(self.greeting_at_second_address("http://HOST/"), b"POST")

    def test_a_silent_address_does_not_hide_the_next_broker(self) -> None:
        url = "amqp://user:password@HOST?routing_key=events"
        self.assertEqual(self.greeting_at_second_address(url), b"AMQP")

    def test_mistakes_change_nothing(self) -> None:
        self.start()
        url, port = self.receiver.url, self.receiver.port
        (self.base / "empty").write_text("\n")
        (self.base / "word").write_text("hidden")
        self.cli("target", "add", "app", url, "--token-file", "word")
        before = self.query("target", "ls")
        for code, text, *words in (
            (2, "target name must", url + "?hidden", "new"),
            (2, "specify the target's URL", "new"),
            (2, "must start with", "new", f"127.0.0.1:{port}/hidden"),
            (2, "target new: ", "new", "http://127.0.0.1:99999/hidden"),
            (2, "target new: ", "new", f"kafka://127.0.0.1:{port}/topic?password=hidden"),
            (2, "target new: ", "new", f"https://127.0.0.1:{port}", "--ca-file", "word"),
            (2, "is empty", "new", url, "--signing-secret-file", "empty"),
            (2, "whsec_", "new", url, "--signing-secret-file", "word"),
            (2, "account nobody does not exist", "new", url, "--account", "nobody"),
            (1, "target set", "app", url),
            (4, "does not exist", "App", "--replace", "--batch", 2),
            (2, "cannot change", "app", f"nats://127.0.0.1:{port}/subject", "--replace"),
            (2, "another host", "app", f"http://localhost:{port}", "--replace"),
            (2, "or scheme", "app", f"https://127.0.0.1:{port}", "--replace"),
        ):
            self.fails(code, text, "target", "add", *words)
        for verb in ("test", "rm", "discard"):
            self.fails(4, "does not exist", "target", verb, "new")
        self.assertEqual(self.query("target", "ls"), before)
        self.assertEqual(self.receiver.requests, [])
        self.assertNotIn("notifications", self.expect_status())
        self.cli("target", "rm", "app")
        self.assertEqual(self.names(), [])

    def test_a_replaced_target_keeps_its_backlog_and_its_secrets_stay_hidden(self) -> None:
        self.start(PREDASTORE_AUDIT_LOG=self.base / "audit.json")
        url = self.receiver.url.replace("//", "//me:hidden%2F1@") + "/hidden?code=hidden"
        added = self.cli("target", "add", "app", url).stdout
        (secret,) = re.findall(r"signing_secret +(whsec_\S+)", added)
        self.assertIn(arn_of("app"), added)
        self.receiver.stop()
        put_rules(self.s3, "data", rule(arn_of("app")))
        self.put("a", "b")
        self.wait_for_problem("app is failing")
        self.fails(1, "failed the test", "target", "test", "app")
        shown = [self.status_text("healthy"), self.cli("target", "ls").stdout]
        self.assertRegex(shown[0], r"events +3 pending, the oldest for")
        self.assertRegex(shown[1], r"app +data +3 .* failing since")
        shown.append(json.dumps(self.query("target", "ls")))
        self.cli("debug", "bundle", "--out", "bundle.tar.gz")
        with tarfile.open(self.base / "bundle.tar.gz") as bundle:
            shown += [bundle.extractfile(each).read().decode() for each in bundle if each.isfile()]

        moved = self.enterContext(Receiver())
        shown.append(self.cli("target", "add", "app", moved.url, "--replace").stdout)
        moved.wait_for_keys("ab")
        self.assertTrue(is_signed(moved.requests[-1], secret))
        basic = "Basic " + base64.b64encode(b"me:hidden/1").decode()
        self.assertEqual(moved.requests[-1].headers["authorization"], basic)
        self.wait_for_status(lambda status: status.get("notifications", {}).get("pending") == 0)
        audit = self.base / "audit.json"
        self.wait_for("the audit line", lambda: "predastore:SetTarget" in audit.read_text())
        for text in (*shown, added.replace(secret, ""), audit.read_text()):
            self.assertNotRegex(text, "hidden|whsec_")
        self.expect_not_logged("hidden")
        self.expect_not_logged("whsec_")

        words = "target add app --replace --unset user,password --signing-secret-file - --dir data"
        command = [harness.BINARY, *words.split()]
        subprocess.check_output(command, cwd=self.base, input=f"\ufeff{SECRET}\r\n".encode())
        self.cli("target", "test", "app")
        self.assertTrue(is_signed(moved.requests[-1], SECRET))
        self.assertNotIn("authorization", moved.requests[-1].headers)

    def test_a_loss_needs_confirmation_and_is_counted(self) -> None:
        self.start(PREDASTORE_METRICS_LISTEN=f"127.0.0.1:{self.port + 1}")
        for name in ("app", "other"):
            add_target(self.cli, name, self.receiver.url, "--format", "minio")  # no test event
        put_rules(self.s3, "data", minio_rule("app"), minio_rule("other", prefix="none/"))
        self.fails(1, "rules and 0 pending events of bucket data", "target", "rm", "app")
        self.receiver.status = lambda request: 500 if b"poison" in request.body else 200
        self.put("poison", "good")
        self.wait_for_problem("app is failing")
        self.fails(1, "key poison", "target", "discard", "app", "--oldest")
        done = self.cli("target", "discard", "app", "--oldest", "--force")
        self.assertIn("discarded 1 event of key poison", done.stdout)
        self.wait_for("the next event", lambda: self.metrics().get("delivered_events_total") == 1)

        self.receiver.status = 503
        self.put("a", "b")
        self.fails(4, "does not use", "target", "discard", "app", "--bucket", "typo", "--force")
        self.assertIn("2 events", self.cli("target", "discard", "app", "--force").stdout)
        self.s3.create_bucket(Bucket="gone")
        put_rules(self.s3, "gone", rule(arn_of("app")))
        self.put("a", bucket="gone")
        self.s3.delete_object(Bucket="gone", Key="a")
        self.s3.delete_bucket(Bucket="gone")
        self.put("c", "d", "e")
        self.s3.create_bucket(Bucket="gone")
        put_rules(self.s3, "gone", rule(arn_of("app")))
        only_deleted = "delete 2 pending events of deleted bucket gone. Pass"
        self.fails(1, only_deleted, "target", "discard", "app", "--bucket", "gone", "--rules")
        put_rules(self.s3, "gone")
        self.assertEqual(self.metrics()['pending_events{target="app"}'], 5)
        self.fails(1, "3 pending events of bucket data", "target", "rm", "app")
        self.assertCountEqual(
            self.query("target", "rm", "app", "--force")["buckets"],
            [
                {"bucket": "data", "events": 3, "rules_removed": True},
                {"bucket": "gone", "events": 2, "rules_removed": False},
            ],
        )
        self.assertEqual(self.names(), ["other"])
        self.assertEqual([each["QueueArn"].split(":")[4] for each in self.rules()], ["other"])
        metrics = self.metrics()
        self.assertEqual((metrics["lost_events_total"], metrics["delivered_events_total"]), (8, 1))
        self.assertIn("events of bucket data were lost", self.problems())

    def test_a_tenant_sees_only_its_own_targets_and_no_address(self) -> None:
        self.start()
        key = self.cli_key("account", "create", "tenant")
        s3, tenant = self.client("s3", key), self.console(key)
        s3.create_bucket(Bucket="theirs")
        self.receiver.stop()
        put_rules(self.s3, "data", rule(add_target(self.cli, "private", self.receiver.url)))
        add_target(self.cli, "shared", self.receiver.url, "--account", "tenant")

        def view() -> dict[str, list[dict[str, object]]]:
            return tenant.request("GET", "v1/notifications/theirs").json()

        self.assertEqual(view()["subscriptions"], [])
        (target,) = view()["targets"]
        put_rules(s3, "theirs", rule(target["arn"]))
        self.wait_for("an error is shown", lambda: "last_error" in view()["subscriptions"][0])
        self.assertNotRegex(json.dumps(view()), r"127\.0|private|data")
        for path in ("v1/targets", "v1/notifications/data"):
            self.assertEqual(tenant.request("GET", path).status, 403)
        for verb in ("test", "remove", "discard"):
            self.assertEqual(tenant.request("POST", f"v1/targets/shared/{verb}", {}).status, 403)
        reader = self.console(self.user("reader", statement("Allow", "s3:Get*"), root=key))
        self.assertEqual(reader.request("GET", "v1/notifications/theirs").json()["targets"], [])
        user = self.console(self.user("admin", statement("Allow", "*")))
        for browser, status in ((tenant, 403), (user, 403), (self.console(ROOT), 200)):
            response = browser.request("PUT", "v1/targets/new", {"url": self.receiver.url})
            self.assertEqual(response.status, status)

        withdraw = ("target", "add", "shared", "--replace", "--account", "root")
        self.fails(2, "--bucket theirs --rules", *withdraw)
        self.cli("target", "discard", "shared", "--bucket", "theirs", "--rules", "--force")
        self.cli(*withdraw)
        self.assertEqual(view(), {"targets": [], "subscriptions": []})

    def test_the_apply_file_declares_targets_rules_and_feed_options(self) -> None:
        (self.base / "secret").write_text(SECRET + "\n")
        file = self.base / "apply.toml"
        text = f"""
            [targets.app]
            url = "{self.receiver.url}"
            signing_secret_file = "secret"
            [buckets.photos]
            keep_changes = "7d"
            backlog_limit = "64KiB"
            when_full = "refuse"
            [buckets.photos.notifications.new]
            target = "app"
            events = ["s3:ObjectCreated:*"]
            prefix = "a+b 100%/"
        """
        file.write_text(text)
        self.start("--apply", file)
        self.put("other", "a+b 100%/1", bucket="photos")
        self.receiver.wait_for_keys(["a+b 100%/1"])
        self.assertEqual(self.receiver.keys(), ["a+b 100%/1"])
        self.assertTrue(is_signed(self.receiver.requests[0], SECRET))
        self.assertTrue(self.query("target", "ls")["subscriptions"][0]["refuses_when_full"])
        self.assertEqual(self.cli("apply", file).stdout, "no changes\n")

        file = file.with_name("unwatched.toml")
        second = f'[targets.second]\nurl = "{self.receiver.url}"\n'
        more = "signed = false\n[buckets.photos.notifications.more]\n"
        for error, addition in (
            ("signed = false", ""),
            ("invalid TOML", "token = hidden"),
            ("does not exist", more + 'target = "typo"\nevents = "s3:ObjectRemoved:*"'),
            ("overlapping", more + 'target = "app"\nevents = "s3:ObjectCreated:Put"'),
            ("s3:Typo", more + 'target = "app"\nevents = "s3:Typo"'),
        ):
            file.write_text(text + second + addition)
            self.fails(2, error, "apply", file)
        file.write_text(second + "signed = false\n[buckets.photos]\nnotifications = {}")
        planned = self.cli("apply", file, "--dry-run").stdout
        self.assertRegex(
            planned,
            r"^would create target second\n  url: .*\nwould update bucket photos\n"
            r"  notification rule new: {.*} -> \(not set\)\nwould keep bucket photos\n"
            r"  keep_changes: 168h .*\n  backlog_limit: 64KiB .*\n  when_full: refuse .*\n$",
        )
        self.assertEqual((self.names(), len(self.rules("photos"))), (["app"], 1))
        self.cli("apply", file)
        self.assertEqual((self.names(), self.rules("photos")), (["app", "second"], []))

    def test_minio_variables_define_a_target_that_is_down(self) -> None:
        self.receiver.stop()
        url = self.receiver.url + "?code=hidden"
        variables = {
            **{"ENABLE": "on", "ENDPOINT": url},
            **{"ENABLE_MY_APP": "on", "ENDPOINT_MY_APP": url, "AUTH_TOKEN_MY_APP": "hidden"},
            **{"QUEUE_DIR_MY_APP": "queue", "ENABLE_OFF": "off", "ENDPOINT_OFF": url},
            **{"ENABLE_BAD": "on", "ENABLE_PORT": "on", "ENDPOINT_PORT": "http://127.0.0.1:x"},
        }
        variables = {WEBHOOK + name: value for name, value in variables.items()}
        self.start(**variables, MINIO_NOTIFY_KAFKA_ENABLE="on")
        put_rules(self.s3, "data", minio_rule("MY_APP"))
        self.put("a")
        self.expect_log(WEBHOOK + "*_BAD: endpoint: must be")
        self.expect_log("MINIO_NOTIFY_KAFKA_*: brokers: must be set")
        self.expect_not_logged("hidden")
        self.expect_not_logged("QUEUE_DIR")

        self.receiver.start()
        self.start()
        self.assertEqual(self.names(), ["MY_APP", "_"])
        self.receiver.wait_for_keys(["a"])
        request = self.receiver.requests[-1]
        self.assertEqual(request.message["Key"], "data/a")
        self.assertEqual(request.path, "/events?code=hidden")
        self.assertEqual(request.headers["authorization"], "Bearer hidden")

        moved = url.replace("127.0.0.1", "localhost")
        self.start(**{WEBHOOK + "ENABLE_MY_APP": "on", WEBHOOK + "ENDPOINT_MY_APP": moved})
        target = self.query("target", "ls")["targets"][0]
        self.assertIn("localhost", target["address"])
        self.assertEqual(target["credentials"], [])


class AfterAnUpgrade(DeclaredServerTest):
    def test_declared_targets_take_effect_when_the_feature_level_rises(self) -> None:
        machine = golden.GoldenMachine(drives=3)
        self.addCleanup(machine.close)
        golden.unpack("machine_fc19f5f.tar.xz", machine.root)
        golden.extend_certificates(machine.root / "mnt", machine.points[0])
        receiver = self.enterContext(Receiver())
        variables = {WEBHOOK + "ENABLE": "on", WEBHOOK + "ENDPOINT": receiver.url}
        (self.base / "apply.toml").write_text(
            '[buckets.new.notifications.all]\ntarget = "_"\nevents = "s3:ObjectCreated:*"'
        )
        self.spawn([harness.BINARY, "server", *machine.points, "--apply", "apply.toml"], variables)

        node = harness.ConfigObserver(machine.config)
        cli = node.run_admin
        node.wait_healthy()
        self.wait_for("the rule exists", lambda: " new " in cli("target", "ls").stdout)
        self.assertEqual(cli("target", "test", "_").returncode, 0)


class ThreeNodes(harness.ClusterTest):
    def test_the_leader_sends_the_test_and_the_state_survives_its_failure(self) -> None:
        cluster, receiver = self.cluster, self.enterContext(Receiver())
        receiver.status = 503
        put_rules(self.s3, self.bucket(), rule(add_target(cluster.query, "app", receiver.url)))

        def is_failing(status: dict) -> bool:
            return "503" in status.get("notifications", {}).get("last_error", "")

        status = cluster.wait_for_status(is_failing, state="healthy")
        leader = int(status["leader"].removeprefix("n"))
        cluster.kill(leader)
        status = cluster.wait_for_status(is_failing, state="degraded")
        self.assertEqual(status["notifications"]["pending"], 1)
        moved = self.enterContext(Receiver())
        add_target(cluster.query, "app", moved.url, "--replace")
        moved.wait_until("the pending event", moved.messages)
        for number in (1, 2, 3):
            words = ("target", "test", "app", "--json", "--config", cluster.config(number))
            self.assertTrue(json.loads(cluster.run(*words).stdout)["leader"])


if __name__ == "__main__":
    harness.main()
