#!/usr/bin/env python3
"""A standby whose source fails, and the failures that other stores have had in replication."""

import functools
import os
import re
import threading
import unittest

import harness
from containers import HAS_MICROMAMBA
from harness import KIB, MIB, wait_for
from import_dataset import data
from import_support import assert_same_bucket
from minio_server import MinioServer
from one_server import policy, statement
from source_proxy import Gate, SourceProxy, cut, error_reply, flip_last_bit, respond, rewrite
from standby_lab import TIMEOUT, SiteTest, Standby, iso, now_ms
from test_import_faults import FirstAttempts, without_keys
from test_standby import SSE_C

TAGS = b"<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
LEGAL_HOLD = b"<LegalHold><Status>ON</Status></LegalHold>"
EXPIRE_NONCURRENT = (
    "<LifecycleConfiguration><Rule><ID>old</ID><Filter/><Status>Enabled</Status>"
    "<NoncurrentVersionExpiration><NoncurrentDays>1</NoncurrentDays>"
    "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
)
DENIED = error_reply(403, "AccessDenied")
LOCKED = {
    "x-amz-object-lock-mode": "COMPLIANCE",
    "x-amz-object-lock-retain-until-date": "2099-01-01T00:00:00Z",
}


def toggle_damage(site, body):
    """Inverts the last stored byte of `body`, which is random."""
    for path in harness.find_files(site.dir, "*.shard"):
        stored = path.read_bytes()
        if (offset := stored.find(body[-32:-1])) >= 0:
            with path.open("r+b") as file:
                file.seek(offset + 31)
                file.write(bytes([stored[offset + 31] ^ 0xFF]))
            return
    raise AssertionError("no shard file has the data")


def as_before_an_overwrite(listing):
    return re.sub(rb"<LastModified>\d{4}", b"<LastModified>2020", listing)


class ProxiedStandby(SiteTest):
    @classmethod
    def follow(cls, key, *options):
        site = cls.shared_site(tls=False)
        cls.copy = site.store()
        cls.proxy = SourceProxy(key, site)
        cls.addClassCleanup(cls.proxy.close)
        cls.standby = Standby(site, cls.proxy.store)
        cls.standby.run("start", *options)

    def create(self, bucket, *keys, **options):
        self.source.create_bucket(bucket, **options)
        versions = [self.source.put(bucket, key, data(len(key), 20 * KIB)) for key in keys]
        self.standby.catch_up()
        return versions

    def keys(self, bucket):
        return [version.key for version in self.copy.versions(bucket)]

    def assert_follows(self, bucket):
        self.standby.catch_up()
        assert_same_bucket(self.source, self.copy, bucket)

    def assert_recovers(self, bucket):
        now = now_ms()
        self.standby.wait("it recovers", lambda status: status["complete_until_ms"] > now)
        assert_same_bucket(self.source, self.copy, bucket)


class WithFeed(ProxiedStandby):
    @classmethod
    def setUpClass(cls):
        cls.origin = cls.shared_site(tls=False)
        cls.source = cls.origin.store()
        cls.follow(cls.origin.create_key("--standby"), "--no-identities")

    def test_failed_keys_hold_the_time_and_are_retried_while_others_continue(self):
        self.create("failing")
        with self.proxy.applying(
            rewrite(lambda request: request.key == "damaged", flip_last_bit),
            respond(lambda request: request.key.startswith("denied"), DENIED),
        ):
            self.source.put("failing", "damaged", b"data")
            written = now_ms()
            self.standby.wait("it fails", lambda status: "ETag" in str(status["problems"]))
            for number in range(110):  # more than the list of retries holds
                self.source.put("failing", f"denied{number}", b"data")
            self.source.put("failing", "good", b"data")
            wait_for("the good key arrives", lambda: self.keys("failing") == ["good"], TIMEOUT)
            status = self.standby.wait("all fail", lambda status: status["failed"] >= 111)
            self.assertLessEqual(status["complete_until_ms"], written)
        self.assert_recovers("failing")

    def test_truncated_responses_add_no_versions_and_omit_no_parts(self):
        self.create("truncated", versioning="Enabled")
        first = FirstAttempts(lambda request: request.is_download or "sequence" in request.query)
        with self.proxy.applying(cut(first)):
            self.source.put("truncated", "plain", data(1, 300 * KIB))
            self.source.delete("truncated", "plain")
            self.source.put_parts("truncated", "parts", {1: data(1, 5 * MIB), 2: b"end"})
            self.assert_follows("truncated")
        self.assertGreaterEqual(len(first.targets), 4)
        self.assertEqual(self.standby.bucket("truncated")["retained_versions"], 0)

    def test_a_multipart_object_that_is_replaced_after_each_read_does_not_stop_the_time(self):
        self.create("hot")
        turn = threading.Lock()

        def upload():
            self.source.put_parts("hot", "key", {1: bytes(5 * MIB), 2: b"%d" % now_ms()})

        def replace(request, forward):
            if not request.is_download:
                return None
            with turn:
                reply = forward()
                if reply.status < 300:
                    upload()
                return reply

        with self.proxy.applying(replace):
            upload()
            written = now_ms()
            status = self.standby.wait(
                "it is copied", lambda s: s["failed"] or s["complete_until_ms"] > written
            )
            self.assertEqual((status["failed"], self.keys("hot")), (0, ["key"]))

    def test_a_renamed_multipart_object_is_not_downloaded_again(self):
        self.create("renamed")
        self.source.put_parts("renamed", "old", {1: data(1, 5 * MIB), 2: b"end"})
        self.standby.catch_up()
        rename = {"x-amz-rename-source": "old"}
        self.source.call("PUT", "renamed", "new", query={"renameObject": ""}, headers=rename)
        self.assert_follows("renamed")
        requests = [each for each in self.proxy.requests if each.bucket == "renamed"]
        self.assertEqual({each.key for each in requests if each.is_download}, {"old"})

    def test_deleting_an_old_version_keeps_the_current_one(self):
        old, current = self.create("history", "key", "key", versioning="Enabled")
        self.source.delete("history", "key", old)
        self.assert_follows("history")
        self.assertEqual(self.copy.call("GET", "history", "key").version_id, current)

    def test_changes_during_an_outage_and_restarts_arrive_without_a_listing(self):
        self.create("outage", "deleted", "replaced")
        with self.proxy.applying(respond(lambda _: True, DENIED)):
            self.standby.wait("it reports the outage", lambda status: status["error"])
            self.proxy.requests.clear()
            self.source.delete("outage", "deleted")
            for number in range(3):  # The source frees inline data immediately.
                self.source.put("outage", "replaced", bytes(number))
            for site in (self.origin, self.standby.site):
                site.kill(1)
                site.start(1)
        self.assert_recovers("outage")
        self.assertFalse([each.target for each in self.proxy.requests if each.is_listing])

    def test_a_delete_during_the_first_copy_is_not_lost(self):
        gate = Gate(lambda request: request.key == "doomed")

        def delay_response(request, forward):
            reply = forward()
            gate(request, forward)
            return reply

        self.standby.run("pause")
        self.source.create_bucket("resync")
        self.source.put("resync", "doomed", b"data")
        self.addCleanup(gate.open)
        with self.proxy.applying(delay_response):
            self.standby.run("resume")
            gate.wait()
            self.source.delete("resync", "doomed")
            self.source.put("resync", "later", b"data")
            wait_for("the feed overtakes the pass", lambda: self.keys("resync"), TIMEOUT)
            gate.open()
        self.assert_follows("resync")

    def test_a_frozen_standby_does_not_block_the_deletion_of_a_bucket(self):
        self.create("frozen", "copied")
        self.standby.site.pause(1)
        try:
            self.source.put("frozen", "pending", b"data")
            for key in ("copied", "pending"):
                self.source.delete("frozen", key)
            self.source.call("DELETE", "frozen")
        finally:
            self.standby.site.resume(1)
        wait_for("it notices", lambda: self.standby.bucket("frozen")["phase"] == "deleted", TIMEOUT)
        self.assertEqual(self.standby.bucket("frozen")["retained_versions"], 1)

    def test_verify_finds_what_a_gap_hides_and_a_comparison_repairs_it(self):
        deleted, *_ = self.create("gap", "deleted", "held", "tagged", "x" * 1000, has_lock=True)
        self.origin.query("bucket", "set", "gap", "--backlog-limit", "64KiB")
        self.standby.run("pause")
        self.source.delete("gap", "deleted", deleted)
        self.source.put("gap", "new", b"data")
        self.source.call("PUT", "gap", "held", query={"legal-hold": ""}, body=LEGAL_HOLD)
        self.source.call("PUT", "gap", "tagged", query={"tagging": ""}, body=TAGS)
        for _ in range(80):
            self.source.call("DELETE", "gap", "x" * 1000, query={"tagging": ""})
        before = self.copy.versions("gap")
        found = self.standby.query("verify", "gap", code=1)["differences"]
        self.assertCountEqual([each["key"] for each in found], ["deleted", "held", "new", "tagged"])
        self.assertEqual(self.copy.versions("gap"), before)
        self.proxy.requests.clear()
        self.standby.run("resume")
        self.assert_follows("gap")
        self.assertEqual({each.bucket for each in self.proxy.requests if each.is_listing}, {"gap"})

        self.source.call("PUT", "gap", "new", query={"tagging": ""}, body=TAGS)
        self.source.call("PUT", "gap", "new", query={"legal-hold": ""}, body=LEGAL_HOLD)
        self.assert_follows("gap")
        self.standby.run("verify", "gap")
        damage = rewrite(lambda r: r.is_download and r.key == "new", flip_last_bit)
        with self.proxy.applying(damage):
            printed = self.standby.run("verify", "gap", "--level=bytes", code=1).stdout
            self.standby.run("resume", "--compare")  # must keep the intact copy
            self.assert_follows("gap")
        self.assertIn("byte 3", printed)

    def test_a_full_standby_keeps_what_it_retains_and_does_not_hold_up_another(self):
        self.create("full", "retained")
        small = Standby(self.site(tls=False, drive_capacity="128MiB"), self.proxy.store)
        small.run("start", "full", "--no-identities", "--wait")
        self.source.delete("full", "retained")
        small.catch_up()
        self.source.put("full", "large", data(1, MIB) * 130)
        written = now_ms()
        status = small.wait("it is full", lambda status: "no free space" in str(status))
        self.assertLessEqual(status["complete_until_ms"], written)
        self.assertEqual(status["retained_versions"], 1)
        self.assertEqual(small.site.store().versions("full"), [])
        self.standby.catch_up()
        self.assertEqual(self.keys("full"), ["large"])
        self.source.delete("full", "large")
        small.wait("it continues", lambda status: status["complete_until_ms"] > written)


class Damaged(ProxiedStandby):
    @classmethod
    def setUpClass(cls):
        cls.origin = cls.shared_site(tls=False)
        cls.source = cls.origin.store()
        cls.follow(cls.origin.create_key("--standby"), "--no-identities")

    def put_locked(self, bucket, key):
        body = os.urandom(200 * KIB)
        self.source.put(bucket, key, body, LOCKED)
        return body

    def test_a_read_error_at_the_source_does_not_fail_an_intact_copy(self):
        self.create("intact", has_lock=True)
        self.put_locked("intact", "key")
        self.standby.catch_up()
        with self.proxy.applying(respond(lambda request: request.is_download, DENIED)):
            self.standby.run("verify", "intact", "--level=bytes", code=1)
            self.standby.run("resume", "--compare")
            self.standby.catch_up()
            with self.proxy.applying(respond(lambda request: request.key == "key", DENIED)):
                self.standby.run("resume", "--compare")
                self.standby.wait("the HEAD fails", lambda status: status["failed"])
            self.standby.wait("the retry needs no data", lambda status: not status["failed"])
        self.assertEqual(self.standby.bucket("intact")["skipped"], 0)

    def test_versions_that_are_damaged_before_their_copy_are_skipped_until_a_comparison(self):
        origin = self.site(tls=False)
        source = origin.store()
        source.create_bucket("early", has_lock=True)
        # The response for the large version has started when the source finds the damage.
        bodies = {"small": os.urandom(200 * KIB), "large": os.urandom(9 * MIB)}
        for key, body in bodies.items():
            source.put("early", key, b"older")
            source.put("early", key, body, LOCKED)
            toggle_damage(origin, body)
        standby = Standby(self.site(tls=False), origin.create_key("--standby"))
        standby.run("start", "--no-identities")
        status = standby.wait("both are skipped", lambda status: status["skipped"] == 2)
        self.assertIn("damaged at the source", str(status["problems"]))
        standby.catch_up()
        for key, body in bodies.items():
            self.assertEqual(standby.site.store().request("GET", "early", key).status, 404)
            toggle_damage(origin, body)
        standby.run("resume", "--compare")
        standby.catch_up()
        assert_same_bucket(source, standby.site.store(), "early")
        self.assertEqual(standby.status()["skipped"], 0)

    def test_damage_at_the_source_holds_the_time_if_the_old_name_has_the_only_copy(self):
        origin = self.site(tls=False)
        source, body = origin.store(), os.urandom(200 * KIB)
        source.create_bucket("moved")
        source.put("moved", "old", body)
        standby = Standby(self.site(tls=False), origin.create_key("--standby"))
        standby.run("start", "--no-identities", "--wait")
        toggle_damage(origin, body)
        rename = {"x-amz-rename-source": "old"}
        standby.run("pause")
        standby.site.kill(1)  # ends the requests in flight
        source.call("PUT", "moved", "new", query={"renameObject": ""}, headers=rename)
        standby.site.start(1)
        standby.run("resume", "--compare")  # unlike the feed, a listing does not show a rename
        status = standby.wait("the copy ends", lambda status: status["failed"] or status["skipped"])
        self.assertEqual(status["skipped"], 0)
        origin.kill(1)
        standby.run("promote", "--yes")
        self.assertEqual(standby.site.store().call("GET", "moved", "old").body, body)

    def test_damage_at_the_source_holds_the_time_if_a_live_or_retained_copy_is_intact(self):
        origin = self.site(tls=False)
        source = origin.store()
        source.create_bucket("copied", "Enabled")
        for setting in "ownershipControls", "publicAccessBlock":
            source.call("DELETE", "copied", query={setting: ""})
        bodies = {key: os.urandom(200 * KIB) for key in ("live", "retained")}
        versions = {key: source.put("copied", key, body) for key, body in bodies.items()}
        standby = Standby(self.site(tls=False), origin.create_key("--standby"))
        standby.run("start", "--no-identities", "--wait")
        origin.back_up_metadata()
        for body in bodies.values():
            toggle_damage(origin, body)
        source.delete("copied", "retained", versions["retained"])
        standby.catch_up()
        origin.restore_metadata()
        standby.wait("it pauses", lambda status: status["state"] == "paused")
        acl = {"x-amz-acl": "public-read"}
        source.call("PUT", "copied", "live", query={"acl": ""}, headers=acl)
        standby.run("resume")
        status = standby.wait("both end", lambda status: status["failed"] + status["skipped"] == 2)
        self.assertEqual((status["skipped"], status["retained_versions"]), (0, 1))

    def test_a_restore_reports_a_damaged_retained_version(self):
        body = os.urandom(200 * KIB)
        self.source.create_bucket("rotten")
        self.source.put("rotten", "key", body)
        standby = Standby(self.site(tls=False), self.origin.create_key("--standby"))
        standby.run("start", "rotten", "--no-identities", "--wait")
        self.source.delete("rotten", "key")
        standby.catch_up()
        toggle_damage(standby.site, body)
        standby.site.store().create_bucket("found")
        done = standby.run("restore", "rotten", "--to-bucket", "found", code=1)
        self.assertIn("damaged", done.stdout + done.stderr)
        standby.site.wait_for_status(state="unavailable")
        advice = wait_for(
            "the version is listed",
            lambda: standby.site.run_admin("heal", "status").stdout,
            TIMEOUT,
            until=lambda text: "version retained-" in text,
        )
        self.assertIn("standby purge", advice)
        standby.site.start_all()  # must not wait for the lost chunk

    def test_a_damaged_copy_is_dropped_only_for_the_same_data(self):
        self.create("repair", has_lock=True)
        bodies = [self.put_locked("repair", "key"), os.urandom(200 * KIB)]
        self.source.put_parts("repair", "key", {1: bodies[1]}, LOCKED)
        before = self.standby.catch_up()
        for body in bodies:
            toggle_damage(self.standby.site, body)
        self.standby.run("verify", "repair", "--level=bytes", code=1)
        with self.proxy.applying(rewrite(lambda request: request.is_download, flip_last_bit)):
            self.standby.run("resume", "--compare")
            self.standby.wait("other data is rejected", lambda status: status["failed"] == 2)
            self.source.call("PUT", "repair", "key", query={"tagging": ""}, body=TAGS)
            tags = functools.partial(self.copy.call, "GET", "repair", "key", query={"tagging": ""})
            wait_for("the tags arrive", lambda: b"<Key>a</Key>" in tags().body, TIMEOUT)
        self.assert_recovers("repair")
        self.assertEqual(self.standby.bucket("repair")["retained_versions"], 0)
        self.standby.site.wait_healthy()
        self.standby.run("rewind", "--to", iso(before))
        self.addCleanup(self.standby.run, "resume")
        self.source.call("DELETE", "repair", "key", query={"tagging": ""})  # as at that time
        assert_same_bucket(self.source, self.copy, "repair")


@unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "needs 11 GiB")
class Huge(SiteTest):
    def test_an_object_above_5_gib_keeps_its_parts(self):
        origin, site = self.site(tls=False), self.site(tls=False)
        source = origin.store()
        source.create_bucket("huge")
        part = harness.Pattern(2, 900 * MIB).bytes()
        source.put_parts("huge", "key", dict.fromkeys(range(1, 7), part))
        standby = Standby(site, origin.create_key("--standby"))
        standby.run("start", "--no-identities")
        wait_for("the copy", lambda: standby.status().get("complete_until_ms"), 1800)
        self.assertEqual(site.store().versions("huge"), source.versions("huge"))
        last = site.store().call("GET", "huge", "key", query={"partNumber": "6"})
        self.assertTrue(last.body == part)
        self.assertLess(harness.resident_bytes(site.pid(1))[1], len(part))


class Encrypted(SiteTest):
    def test_an_object_with_a_customer_key_is_listed_and_does_not_hold_the_time(self):
        origin = self.site()
        source = origin.store()
        source.create_bucket("secret")
        source.put("secret", "listed", b"data", SSE_C)
        source.put("secret", "fed", b"replaced")
        standby = Standby(self.site(), origin.create_key("--standby"))
        standby.run("start", "--wait")
        source.put("secret", "fed", b"data", SSE_C)
        standby.catch_up()
        self.assertEqual(standby.site.store().versions("secret"), [])
        self.assertEqual(standby.status()["retained_versions"], 1)
        skipped = [each for each in standby.status()["problems"] if "SSE-C" in each["detail"]]
        self.assertCountEqual([each["key"] for each in skipped], ["listed", "fed"])
        source.delete("secret", "listed")
        standby.catch_up()
        self.assertEqual(standby.status()["skipped"], 1)

        source.set_versioning("secret", "Enabled")
        source.put("secret", "hidden", b"deleted")
        source.set_versioning("secret", "Suspended")
        source.delete("secret", "hidden")
        standby.catch_up()
        standby.run("pause")
        source.put("secret", "hidden", b"data", SSE_C)
        standby.run("resume", "--compare")
        standby.catch_up()
        self.assertEqual(standby.site.store().request("GET", "secret", "hidden").status, 404)

    def test_a_skipped_version_hides_its_predecessor_until_it_is_deleted(self):
        origin, site = self.site(tls=False), self.site(tls=False)
        source, copy = origin.store(), site.store()
        # SSE-C needs HTTPS, which a trusted proxy can claim.
        config, trusted = origin.config(1), '[s3]\ntrusted_proxies = ["127.0.0.1"]\n'
        origin.stop()
        config.write_text(config.read_text().replace("[s3]\n", trusted))
        origin.start_all()
        secret = SSE_C | {"x-forwarded-proto": "https"}
        source.create_bucket("secret", "Enabled")
        keys = "listed", "fed", "retried", "null"
        old = {key: source.put("secret", key, b"old") for key in keys}
        skipped = {"listed": source.put("secret", "listed", b"data", secret)}
        proxy = SourceProxy(origin.create_key("--standby"), site)
        self.addCleanup(proxy.close)
        standby = Standby(site, proxy.store)
        standby.run("start", "--no-identities", "--wait")
        skipped["fed"] = source.put("secret", "fed", b"data", secret)
        with proxy.applying(respond(lambda request: request.key == "retried", DENIED)):
            skipped["retried"] = source.put("secret", "retried", b"data", secret)
            standby.wait("it fails", lambda status: status["failed"])
        standby.wait("the retry skips it", lambda status: status["skipped"] == 3)
        source.set_versioning("secret", "Suspended")
        source.put("secret", "null", b"replaced")
        standby.catch_up()
        source.put("secret", "null", b"data", secret)
        skipped["null"] = "null"

        def check_hidden():
            standby.catch_up()
            for key, version in old.items():
                self.assertEqual(copy.request("GET", "secret", key).status, 404, key)
                reply = copy.call("GET", "secret", key, query={"versionId": version})
                self.assertEqual(reply.body, b"old")
            status = standby.status()
            self.assertEqual((status["skipped"], status["retained_versions"]), (4, 1))

        source.configure("secret", "lifecycle", EXPIRE_NONCURRENT)
        check_hidden()
        standby.run("resume", "--compare")
        check_hidden()
        hidden_ms = standby.catch_up()
        for key, version in skipped.items():
            source.delete("secret", key, version)
        standby.catch_up()
        assert_same_bucket(source, copy, "secret")

        # The markers return, although no version is listed as skipped any more.
        standby.run("promote", "--to", iso(hidden_ms), "--yes")
        self.assertIn("newest version was skipped", standby.run("problems").stdout)
        self.assertIn(b"Disabled", copy.call("GET", "secret", query={"lifecycle": ""}).body)
        copy.delete("secret", "fed", skipped["fed"])
        self.assertEqual(copy.call("GET", "secret", "fed").body, b"old")


@unittest.skipUnless(HAS_MICROMAMBA, "needs micromamba")
class FromMinio(ProxiedStandby):
    @classmethod
    def setUpClass(cls):
        minio = MinioServer()
        cls.addClassCleanup(minio.close)
        cls.source = minio.store
        cls.follow(cls.source)

    def test_a_failed_repair_is_repeated(self):
        body = os.urandom(200 * KIB)
        self.source.create_bucket("repair")
        self.source.put("repair", "key", body)
        self.standby.catch_up()
        toggle_damage(self.standby.site, body)
        self.standby.run("verify", "repair", "--level=bytes", code=1)
        with self.proxy.applying(rewrite(lambda request: request.is_download, flip_last_bit)):
            self.standby.run("resume", "--compare")
            self.standby.wait("the repair fails", lambda status: status["failed"])
        self.assert_recovers("repair")

    def test_an_archived_version_hides_its_predecessor_until_it_is_restored_or_deleted(self):
        keys = "deleted", "restored"
        self.create("archive", *keys, versioning="Enabled")
        reply = error_reply(403, "InvalidObjectState")
        with self.proxy.applying(respond(lambda r: r.is_download and r.bucket == "archive", reply)):
            archived = [self.source.put("archive", key, b"new") for key in keys]
            self.standby.catch_up()
            for key in keys:
                self.assertEqual(self.copy.request("GET", "archive", key).status, 404)
            self.source.delete("archive", "deleted", archived[0])
        self.assert_follows("archive")

    def test_listings_are_followed_and_only_denied_versions_are_removed(self):
        self.source.create_bucket("flat")
        for key in ("deleted", "hidden", "replaced"):
            self.source.put("flat", key, b"old")
        old, _ = self.create("versions", "key", "key", versioning="Enabled")
        self.assertFalse(self.standby.status()["feed"])
        with self.proxy.applying(rewrite(lambda r: r.is_listing, without_keys(b"hidden"))):
            self.source.delete("flat", "deleted")
            self.source.put("flat", "replaced", b"new")
            self.source.delete("versions", "key", old)
            self.source.delete("versions", "key")
            self.source.put_parts("versions", "parts", {1: data(1, 5 * MIB), 2: b"end"})
            self.assert_follows("flat")
        assert_same_bucket(self.source, self.copy, "versions")
        retained = [self.standby.bucket(name)["retained_versions"] for name in ("flat", "versions")]
        self.assertEqual(retained, [2, 1])
        self.standby.run("pause")
        self.standby.run("verify", "--level=bytes")  # when it ends, the last pass has stopped
        with self.proxy.applying(rewrite(lambda r: r.is_listing, as_before_an_overwrite)):
            self.standby.run("verify", "flat")
        self.standby.run("resume")

        self.source.call("DELETE", "flat", headers={"x-minio-force-delete": "true"})
        flat = functools.partial(self.standby.bucket, "flat")
        wait_for("its versions are retained", lambda: flat()["retained_versions"] == 4, TIMEOUT)
        self.assertEqual(self.keys("flat"), [])


@unittest.skipUnless(HAS_MICROMAMBA, "needs micromamba")
class PromotedFromMinio(ProxiedStandby):
    def test_a_deletion_that_is_found_after_a_later_grant_is_not_undone(self):
        minio = MinioServer()
        self.addCleanup(minio.close)
        self.source = minio.store
        for bucket in "opened", "other":
            self.source.create_bucket(bucket)
        self.source.put("opened", "secret", b"private")
        self.follow(self.source, "--wait")
        self.standby.run("pause")
        self.standby.run("verify")  # when it ends, the last pass has stopped
        self.source.delete("opened", "secret")
        grant = statement("Allow", "s3:GetObject", "arn:aws:s3:::opened/*", Principal="*")
        self.source.configure("opened", "policy", policy(grant))

        # The other bucket stops the complete time between the grant and the end of the listing.
        gate = Gate(lambda request: request.bucket == "opened" and request.is_listing)
        with self.proxy.applying(gate):
            self.standby.run("resume")
            gate.wait()
            granted_ms = now_ms()
            wait_for(
                "the other bucket is listed",
                lambda: self.standby.bucket("other")["complete_until_ms"] > granted_ms,
                TIMEOUT,
            )
            self.enterContext(self.proxy.applying(respond(lambda r: r.bucket == "other", DENIED)))
            wait_for("it fails", lambda: self.standby.bucket("other")["error"], TIMEOUT)
        self.standby.wait("the time advances", lambda s: s["complete_until_ms"] > granted_ms)
        self.standby.run("promote", "--yes")
        self.assertEqual(self.keys("opened"), [])

    def test_a_bucket_that_changes_during_every_listing_is_reported(self):
        minio = MinioServer()
        self.addCleanup(minio.close)
        for bucket in "busy", "quiet":
            minio.store.create_bucket(bucket)
        self.follow(minio.store, "--wait")

        def write(request, _):
            if request.bucket == "busy" and request.is_listing:
                minio.store.put("busy", os.urandom(8).hex(), b"x")

        with self.proxy.applying(write):
            self.standby.catch_up()
            self.standby.run("promote", "--force", "--yes")
        problems = self.standby.query("problems")["problems"]
        inexact = [each["bucket"] for each in problems if each["kind"] == "inexact"]
        self.assertEqual(inexact, ["busy"])


if __name__ == "__main__":
    harness.main()
