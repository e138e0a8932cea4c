#!/usr/bin/env python3
"""The standby commands, their bad input, and the procedures of docs/guides/lost_site.md."""

import base64
import hashlib
import json
import os
import re
import signal
import ssl
import time
import urllib.request
from collections.abc import Callable

import harness
import notification_lab
import openapi
from console_client import Browser, fetch
from import_support import assert_same_bucket
from one_server import policy, statement
from replication_pair import Pair
from s3_store import Store
from source_proxy import SourceProxy, error_reply, respond
from standby_lab import TIMEOUT, Site, SiteTest, Standby, iso, now_ms

LIFECYCLE = (
    "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>"
    "<Expiration><Days>90</Days></Expiration></Rule></LifecycleConfiguration>"
)
OPEN_POLICY = policy(statement("Allow", "s3:*", "arn:aws:s3:::data/*", Principal="*"))
SSE_C = {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": base64.b64encode(b"k" * 32).decode(),
    "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(
        hashlib.md5(b"k" * 32).digest()
    ).decode(),
}


def contents(store: Store, bucket: str = "data") -> dict[str, bytes]:
    return {each.key: store.call("GET", bucket, each.key).body for each in store.versions(bucket)}


def admin_client(site: Site) -> openapi.Client:
    tls = ssl.create_default_context(cafile=site.ca_dir / "ca.pem")
    tls.load_cert_chain(site.ca_dir / "operator.pem", site.ca_dir / "operator.key")
    return openapi.Client(site.s3_port - harness.ADMIN_BELOW, tls)


def admin_request(site: Site, path: str, body: bytes | None = None) -> str:
    client = admin_client(site)
    url = f"{client.base}/{path}"
    with urllib.request.urlopen(url, body, context=client.context, timeout=30) as response:
        return response.read().decode()


def metric(site: Site, name: str) -> float:
    def find() -> re.Match[str] | None:
        return re.search(rf"(?m)^predastore_standby_{name} (.+)", admin_request(site, "metrics"))

    return float(harness.wait_for(f"the metric {name}", find, 60)[1])


class Commands(SiteTest):
    def setUp(self) -> None:
        self.first, self.second = self.site(), self.site()
        self.source, self.copy = self.first.store(), self.second.store()
        self.key = self.first.create_key("--standby")
        self.standby = Standby(self.second, self.key)
        self.source.create_bucket("data")
        self.source.put("data", "a", b"1")

    def rejects(
        self, text: str, *words: object, code: int = 1, source: Store | None = None
    ) -> None:
        standby = Standby(self.second, source or self.key)
        self.assertRegex(standby.run(*words, code=code).stderr, text)

    def wait_paused(self) -> str:
        return self.standby.wait("a pause", lambda s: s["state"] == "paused")["pause_reason"]

    def anonymous(self, method: str, path: str) -> int:
        tls = ssl.create_default_context(cafile=self.copy.ca_file)
        return fetch(f"{self.copy.endpoint}/{path}", method, tls=tls).status

    def lifecycle_status(self) -> int:
        return self.copy.request("GET", "data", query={"lifecycle": ""}).status

    def test_bad_input_gives_a_clear_error_and_changes_nothing(self) -> None:
        for words in (["pause"], ["verify"], ["promote"], ["promote", "--yes"], ["stop", "--yes"]):
            self.rejects("not a standby", *words)
        plain = self.site(tls=False)
        plain_key = plain.create_key("--standby")
        secrets = plain_key.request("GET", "", query={"predastore-standby": "identities"})
        self.assertRegex(secrets.body, b"<Error>.*(TLS|HTTPS)")
        for text, source in (
            ("secret key", self.key.replace(secret_key="w" * 40)),
            ("key create --standby", self.source),
            ("--source-ca", self.key.replace(ca_file="")),
            ("of this cluster", self.copy),
            ("only over TLS", plain_key),
        ):
            self.rejects(text, "start", source=source)
        key_as_ca = self.key.replace(ca_file=str(self.first.dir / "s3.key"))
        self.rejects("certificate in PEM format", "start", source=key_as_ca, code=2)
        self.rejects("has no bucket missing", "start", "missing")
        self.rejects("not a valid bucket name", "start", "data/prefix", code=2)
        self.rejects("positive duration", "start", "--keep-deleted", "0d", code=2)
        self.rejects("3650d", "start", "--keep-deleted", "9999d", code=2)
        self.copy.create_bucket("data")
        self.copy.put("data", "mine", b"local")
        self.rejects("local bucket data already holds objects", "start")
        self.assertEqual(self.standby.status()["state"], "none")
        self.assertEqual(contents(self.copy), {"mine": b"local"})

        self.copy.delete("data", "mine")
        self.assertEqual(self.standby.query("start", "--wait")["keep_deleted_seconds"], 30 * 86400)
        self.rejects("already a standby of", "start", source=plain_key)
        plain.stop()
        self.rejects(re.escape(plain.endpoint()), "start", source=plain_key)
        self.rejects("already follows all", "start", "data")
        self.rejects("standby set", "start", "--keep-deleted", "1d")
        self.rejects("--yes", "set", "--keep-deleted", "1d", code=2)
        self.rejects("time zone", "rewind", "--to", "2026-01-31T12:00:00", code=2)
        self.rejects("no complete history", "promote", "--yes", "--to", iso(0))
        self.rejects("ISO 8601", "promote", "--to", "", "--yes", code=2)
        self.rejects("no complete history", "promote", "--to", "2020-01-31 12:00:00 UTC")
        self.rejects("future", "rewind", "--to", iso(now_ms() + 3_600_000))
        self.rejects("no bucket missing", "verify", "missing", code=4)
        cycle = Standby(self.first, self.second.create_key("--standby"))
        self.assertIn("cycle", cycle.run("start", code=1).stderr)
        self.assertEqual(self.standby.status()["state"], "following")

    def test_local_rules_never_send_what_the_standby_copies(self) -> None:
        third = self.site(tls=False).store()
        pair = Pair(self.second, third, "data")
        pair.start()
        pair.put("mine")
        pair.assert_equal()
        self.rejects("data has replication rules.*rules first", "start")
        self.copy.call("DELETE", "data", query={"replication": ""})
        pair.delete("mine")
        self.second.query("target", "add", "hook", third.endpoint)
        rule = notification_lab.rule(notification_lab.arn_of("hook"))
        self.copy.boto3().put_bucket_notification_configuration(
            Bucket="data",
            NotificationConfiguration={"QueueConfigurations": [rule]},
            SkipDestinationValidation=True,
        )
        self.rejects("data has notification rules", "start")
        notification_lab.put_rules(self.copy.boto3(), "data")
        self.standby.run("start", "--wait")

        late = Pair(self.second, third, "late")
        late.start()
        self.source.create_bucket("late")
        self.source.put("late", "a", b"1")
        self.standby.wait("an error", lambda s: "late has replication rules" in s["error"])
        self.standby.wait("a problem", lambda s: s["problems"])
        self.assertIn("bucket late: not copied", self.standby.run("verify", code=1).stderr)
        self.standby.run("verify", "data")
        self.copy.call("DELETE", "late", query={"replication": ""})
        harness.wait_for("the copy", lambda: self.copy.versions("late"), TIMEOUT)
        self.assertEqual(contents(third, pair.copy), {"mine": b"data"})
        self.assertEqual(contents(third, late.copy), {})
        self.standby.wait("no problem", lambda s: not s["problems"])

    def test_a_promotion_continues_the_replication_and_notifications_of_the_source(self) -> None:
        third = self.site(tls=False).store()
        pair = Pair(self.first, third, "sent")
        pair.start()
        for site in self.first, self.second:
            site.query("target", "add", "hook", third.endpoint)
        rule = notification_lab.rule(notification_lab.arn_of("hook"))
        self.source.boto3().put_bucket_notification_configuration(
            Bucket="sent",
            NotificationConfiguration={"QueueConfigurations": [rule]},
            SkipDestinationValidation=True,
        )
        promoted = Pair(self.second, third, "sent", exists=True)
        promoted.set_target(third)
        self.standby.run("start", "--wait")
        unknown = self.first.with_key_of(self.copy).request("GET", "")
        self.assertEqual(unknown.code, "InvalidAccessKeyId")
        notification = {"notification": ""}
        self.assertNotIn(b"hook", self.copy.call("GET", "sent", query=notification).body)
        self.assertEqual(self.copy.request("GET", "sent", query={"replication": ""}).status, 404)

        self.first.kill(1)
        self.assertEqual(self.standby.query("promote", "--yes")["problems"], [])
        self.assertIn(b"hook", self.copy.call("GET", "sent", query=notification).body)
        promoted.put("after")
        promoted.assert_equal()

    def check_console_session(self) -> None:
        browser = Browser(
            f"https://127.0.0.1:{self.second.s3_port - harness.CONSOLE_BELOW}/",
            tls=ssl.create_default_context(cafile=self.second.s3_ca),
        ).sign_in(self.copy.access_key, self.copy.secret_key)
        self.assertEqual(browser.request("GET", "v1/standby").status, 200)
        for verb in ("promote", "rewind", "stop", "resync"):
            self.assertEqual(browser.request("POST", f"v1/standby/{verb}", {}).status, 403, verb)
        for path in ("v1/standby", "v1/standby/keep-deleted"):
            self.assertEqual(browser.request("PUT", path, {}).status, 403, path)

    def test_an_operator_extends_pauses_verifies_and_stops_a_standby(self) -> None:
        self.source.configure("data", "lifecycle", LIFECYCLE)
        self.source.call("DELETE", "data", query={"publicAccessBlock": ""})
        self.source.configure("data", "policy", OPEN_POLICY)
        self.source.create_bucket("later")
        self.source.put("later", "\x1b[2Jhidden", b"x", SSE_C)
        self.standby.run("start", "data", "--no-identities", "--keep-deleted", "7d", "--wait")
        self.assertEqual(self.copy.buckets(), ["data"])
        self.assertIn(b"standby", self.copy.request("PUT", "data", "b", body=b"x").body)
        self.assertIn("0 differences in 1 v", self.standby.run("verify", "--level=bytes").stdout)
        self.check_console_session()

        self.standby.run("set", "--rate", "50MiB", "--requests", 4)
        self.standby.source = self.first.create_key("--standby")
        self.first.run("key", "disable", self.key.access_key, "--dir", self.first.dir)
        status = self.standby.query("start", "--all-buckets", "--identities", "--wait")
        self.assertEqual(status["limits"], {"bytes_per_second": 50 << 20, "requests_per_node": 4})
        self.assertEqual((status["keep_deleted_seconds"], status["skipped"]), (7 * 86400, 1))
        self.assertEqual(contents(self.second.with_key_of(self.source)), {"a": b"1"})
        self.assertIn("except 1 skipped version", self.standby.run("status").stdout)
        self.assertRegex(self.standby.run("problems").stdout, r"later/\\x1b\[2Jhidden: .*SSE-C")
        (difference,) = self.standby.query("verify", code=1)["differences"]
        self.assertEqual((difference["bucket"], difference["kind"]), ("later", "skipped"))
        api = openapi.load()
        api["paths"] = {path: each for path, each in api["paths"].items() if "/standby" in path}
        names = {"bucket": "later", "page": "0"}
        self.assertEqual(openapi.check_answers(admin_client(self.second), api, names), [])

        paused = self.standby.query("pause")
        self.source.put("data", "b", b"2")
        self.rejects("the standby is paused. Run", "status", "--wait")
        self.second.wait_for_problem("standby is paused")
        self.assertEqual(metric(self.second, "paused"), 1)
        self.assertEqual(self.standby.status()["complete_until_ms"], paused["complete_until_ms"])
        job = self.second.jobs("standby")[-1]["id"]
        self.second.run("job", "cancel", job, "--dir", self.second.dir)
        self.standby.run("resume", "--compare")
        self.standby.catch_up()

        self.rejects("--yes", "stop", code=2)
        self.assertEqual(self.anonymous("GET", "data/a"), 200)
        harness.wait_for(
            "the stop ends although it is repeated",
            lambda: '"stopped"' in admin_request(self.second, "v1/standby/stop", b""),
            60,
        )
        self.assertEqual(self.standby.query("stop", "--yes")["state"], "stopped")
        self.assertEqual(self.anonymous("DELETE", "data/a"), 403)
        assert_same_bucket(self.source, self.copy, "data")
        self.assertEqual(self.lifecycle_status(), 404)
        self.copy.put("data", "c", b"3")
        self.assertEqual(self.second.with_key_of(self.source).request("GET", "data").status, 403)
        self.assertEqual(metric(self.second, "lag_seconds"), 0)

    def test_a_rewind_undoes_an_attack_and_the_old_site_takes_over_again(self) -> None:
        self.source.configure("data", "lifecycle", LIFECYCLE)
        self.source.put("data", "b", b"2")
        good = self.standby.query("start", "--wait")["complete_until_ms"]
        self.source.put("data", "a", b"ransom")
        self.source.delete("data", "b")
        self.standby.catch_up()
        self.assertEqual(self.standby.query("rewind", "--to", iso(good))["complete_until_ms"], good)
        self.assertEqual(contents(self.copy), {"a": b"1", "b": b"2"})
        self.rejects("is rewound", "stop", "--yes")
        self.rejects("differences.*is rewound", "verify")
        self.rejects("combined with a rewind", "promote", "--latest", "--yes")
        self.assertNotIn("--latest", self.standby.run("promote", code=2).stderr)
        self.standby.run("resume")
        self.assertEqual(contents(self.copy), {"a": b"ransom"})
        self.assertEqual(self.lifecycle_status(), 404)

        self.first.stop()
        self.rejects("complete until", "promote", code=2)
        for _ in range(2):
            self.standby.run("promote", "--to", iso(good), "--yes")
        self.assertEqual(self.lifecycle_status(), 200)
        self.second.with_key_of(self.source).put("data", "c", b"3")

        rebuilt = self.site()
        back = Standby(rebuilt, self.second.create_key("--standby"))
        back.run("start", "--wait")
        back.run("promote", "--yes")
        found = contents(rebuilt.with_key_of(self.source))
        self.assertEqual(found, {"a": b"1", "b": b"2", "c": b"3"})

    def test_a_metadata_restore_on_either_side_pauses_the_standby(self) -> None:
        self.standby.run("start", "--wait")
        self.first.back_up_metadata()
        self.second.back_up_metadata()
        backed_up = now_ms()
        self.source.put("data", "b", b"2")
        self.standby.catch_up()

        self.second.restore_metadata()
        self.assertIn("this cluster was restored", self.wait_paused())
        self.assertLess(self.standby.status()["complete_until_ms"], backed_up)
        self.standby.run("resume")
        self.standby.catch_up()
        assert_same_bucket(self.source, self.copy, "data")

        self.standby.run("pause")
        self.first.restore_metadata()
        self.standby.run("resume", "--compare", code=None)  # does not accept an unseen restore
        self.assertIn("restored", self.wait_paused())
        self.assertEqual(self.standby.query("start")["state"], "paused")
        self.assertEqual(contents(self.copy), {"a": b"1", "b": b"2"})
        self.standby.run("resume")
        self.standby.catch_up()
        self.assertEqual(contents(self.copy), {"a": b"1"})
        self.assertEqual(self.standby.status()["retained_versions"], 1)

    def crash_when(self, has_begun: Callable[[], bool], last_event: str) -> None:
        """On a busy machine, the operation may end first. The result must be the same."""
        pid, deadline = self.second.pid(1), time.monotonic() + TIMEOUT
        while not has_begun():  # wait_for() polls too slowly
            self.assertLess(time.monotonic(), deadline)
        os.kill(pid, signal.SIGSTOP)
        self.second.kill(1)
        has_ended = last_event in self.second.read_log()
        harness.log(f"killed the node {'after' if has_ended else 'before'} it {last_event}")
        self.second.start(1)

    def test_a_rewind_and_a_promotion_continue_after_a_crash_between_buckets(self) -> None:
        buckets = [f"bucket-{number:02}" for number in range(12)]
        for bucket in buckets:
            self.source.create_bucket(bucket)
            self.source.configure(bucket, "lifecycle", LIFECYCLE)
            self.source.put(bucket, "a", b"1")
            self.source.put(bucket, "b", b"2")
        good = self.standby.query("start", "--wait")["complete_until_ms"]
        for bucket in buckets:
            self.source.put(bucket, "a", b"ransom")
            self.source.delete(bucket, "b")
        intruder = self.first.create_key("--root")
        self.standby.catch_up()
        self.first.stop()

        admin_request(self.second, "v1/standby/rewind", json.dumps({"to": iso(good)}).encode())
        self.crash_when(
            lambda: self.copy.request("HEAD", buckets[0], "b").status == 200,
            "changed the point in time",
        )
        status = self.standby.wait("a complete time", lambda s: "complete_until_ms" in s)
        self.assertEqual((status["state"], status["complete_until_ms"]), ("paused", good))
        for bucket in buckets:
            self.assertEqual(contents(self.copy, bucket), {"a": b"1", "b": b"2"})

        root = self.second.with_key_of(self.source)
        admin_request(self.second, "v1/standby/promote", b"{}")
        self.crash_when(
            lambda: root.request("PUT", buckets[0], "a", body=b"new").status == 200,
            "promoted the standby",
        )
        status = self.standby.wait("the promotion ends", lambda s: s["state"] == "promoted")
        self.assertEqual(status["complete_until_ms"], good)
        for bucket in buckets:
            expected = {"a": b"new" if bucket == buckets[0] else b"1", "b": b"2"}
            self.assertEqual(contents(root, bucket), expected)
            root.call("GET", bucket, query={"lifecycle": ""})
            root.put(bucket, "c", b"3")
        for key in intruder, self.key:
            self.assertEqual(self.second.with_key_of(key).request("GET", "").status, 403)

    def test_an_incomplete_copy_is_promoted_only_by_force_and_despite_a_crash(self) -> None:
        self.source.put("data", "large", bytes(8 << 20))
        self.standby.run("start", "--rate", "8KiB")
        status = self.standby.wait("the bucket exists", lambda s: s["buckets"])
        self.assertNotIn("complete_until_ms", status)
        self.rejects("--force", "promote", "--yes")
        admin_request(self.second, "v1/standby/promote", b'{"force":true}')
        self.second.kill(1)
        self.second.start(1)
        status = self.standby.wait("the promotion ends", lambda s: s["state"] == "promoted")
        self.assertNotIn("complete_until_ms", status)
        self.assertNotIn("large", contents(self.copy))
        self.copy.put("data", "large", b"new")


class HeldTime(SiteTest):
    """A failed key holds the complete time, and the source keeps changing both buckets."""

    def setUp(self) -> None:
        first, second = self.site(tls=False), self.site(tls=False)
        source, self.copy = first.store(), second.store()
        proxy = SourceProxy(first.create_key("--standby"), second)
        self.addCleanup(proxy.close)
        denial = respond(lambda request: request.key == "denied", error_reply(403, "AccessDenied"))
        self.enterContext(proxy.applying(denial))
        source.create_bucket("data")
        source.create_bucket("stuck")
        source.put("data", "lock", b"1")
        source.put("stuck", "old", b"1")
        self.standby = Standby(second, proxy.store)
        self.standby.run("start", "--no-identities", "--wait")
        source.put("stuck", "denied", b"2")
        self.standby.wait("the key fails", lambda s: s["failed"])
        source.delete("data", "lock")
        source.delete("stuck", "old")
        source.put("stuck", "index", b"3")
        changed_ms = now_ms()
        self.standby.wait("the time", lambda s: s["buckets"][0]["complete_until_ms"] > changed_ms)
        harness.wait_for(
            "the later changes arrive",
            lambda: [each.key for each in self.copy.versions("stuck")] == ["index"],
            TIMEOUT,
        )
        first.kill(1)

    def test_a_promotion_sets_back_only_the_bucket_with_the_failed_key(self) -> None:
        preview = self.standby.run("promote", code=2).stderr
        self.assertRegex(preview, r"(?s)stuck +[^\n]+ ago +1 version.*--latest")
        result = self.standby.run("promote", "--yes").stdout
        for text in preview, result:
            self.assertRegex(text, "held by +1 failed key in bucket stuck")
            self.assertIn("different complete times", text)
        self.assertEqual((contents(self.copy), contents(self.copy, "stuck")), ({}, {"old": b"1"}))
        self.standby.run("promote", "--latest", "--yes", code=1)
        self.standby.run("restore", "stuck", *re.search("restore BUCKET (.*)`", result)[1].split())
        self.assertEqual(contents(self.copy, "stuck"), {"old": b"1", "later/index": b"3"})

    def test_latest_keeps_all_that_has_arrived(self) -> None:
        self.assertIn("never had", self.standby.run("promote", "--latest", code=2).stderr)
        self.assertNotIn("undelete_after_ms", self.standby.query("promote", "--latest", "--yes"))
        self.assertEqual(contents(self.copy, "stuck"), {"index": b"3"})


class BlockedBucket(SiteTest):
    """A local bucket has the name of a new one at the source, which holds the complete time."""

    def setUp(self) -> None:
        self.first, self.second = self.site(), self.site()
        self.source, self.copy = self.first.store(), self.second.store()
        account = self.first.query("account", "create", "tenant")["id"]
        self.tenant = self.first.create_key("--root", "--account", "tenant")
        for name in "emptied", "hidden", "recreated", "lent", "acls", "gone", "unchanged":
            self.source.create_bucket(name, "Enabled" if name == "hidden" else "")
            self.source.put(name, "secret", b"private")
        borrower = {"AWS": account}
        grant = statement("Allow", "s3:GetObject", "arn:aws:s3:::lent/*", Principal=borrower)
        self.source.configure("lent", "policy", policy(grant))
        self.source.boto3().put_bucket_ownership_controls(
            Bucket="acls", OwnershipControls={"Rules": [{"ObjectOwnership": "ObjectWriter"}]})
        self.tenant.create_bucket("shared")
        self.tenant.put("shared", "secret", b"private")
        self.copy.create_bucket("clash")
        self.copy.put("clash", "local", b"1")
        self.standby = Standby(self.second, self.first.create_key("--standby"))
        self.standby.run("start", "--wait")
        self.source.create_bucket("clash")
        self.standby.wait("the bucket fails", lambda s: s["problems"])

    def test_a_promotion_undoes_no_deletion_that_preceded_a_new_grant(self) -> None:
        public = "emptied", "hidden", "recreated"
        for name in *public, "lent", "acls", "gone", "unchanged":
            self.source.delete(name, "secret")
        self.tenant.delete("shared", "secret")
        for name in "recreated", "gone":
            self.source.call("DELETE", name)
        self.source.create_bucket("recreated")
        for name in public:
            self.first.query("bucket", "set", name, "--public")
        reader = self.first.create_key("--account", "tenant", "--read", "shared")
        reader, changed_ms = self.second.with_key_of(reader), now_ms()
        self.standby.wait("the changes arrive", lambda s: all(
            (each.get("complete_until_ms") or 0) > changed_ms for each in s["buckets"]))
        harness.wait_for("the key arrives", lambda: reader.request("GET", "shared").status == 200,
                         TIMEOUT)

        self.assertIn("standby demote", self.standby.run("promote", "--yes", code=1).stderr)
        self.first.kill(1)
        status = self.standby.query("promote", "--yes")
        for name in *public, "lent", "acls", "gone", "unchanged":
            self.assertEqual(self.copy.request("GET", name, "secret").status, 404, name)
        self.assertEqual(reader.request("GET", "shared", "secret").status, 404)
        deleted = [each["bucket"] for each in status["buckets"] if each["phase"] == "deleted"]
        self.assertEqual(deleted, ["gone"])
        self.assertEqual(self.standby.query("restore", "emptied", "--key", "secret")["restored"], 1)

    def test_the_bucket_is_reported_after_the_loss_of_the_source(self) -> None:
        self.source.call("DELETE", "clash")
        self.standby.wait("no problem", lambda s: not s["problems"])
        self.source.create_bucket("clash")
        (problem,) = self.standby.wait("a problem", lambda s: s["problems"])["problems"]
        self.assertRegex(problem["detail"], "local bucket clash .* holds objects.* delete it")
        self.first.kill(1)
        self.standby.wait("the source fails", lambda s: "connect" in s["error"])
        preview = self.standby.run("promote", code=2).stderr
        for text in preview, self.standby.run("promote", "--yes").stdout:
            self.assertRegex(text, "held by +bucket clash, which is not copied")
        (problem,) = self.standby.query("problems", "clash")["problems"]
        self.assertEqual((problem["bucket"], problem["kind"]), ("clash", "bucket"))
        self.assertNotIn("delete", problem["detail"])


if __name__ == "__main__":
    harness.main()
