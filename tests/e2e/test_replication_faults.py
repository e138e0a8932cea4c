#!/usr/bin/env python3
"""Replication through a proxy that fails, and the failures that users of other stores reported."""

import os
import re
import ssl
import unittest
from collections.abc import Callable
from typing import Any

import harness
import openapi
from harness import MIB, Pattern, wait_for
from replication_pair import TIMEOUT, Pair, histories
from source_proxy import (
    Forward,
    Gate,
    Reply,
    Request,
    SourceProxy,
    cut,
    error_reply,
    flip_last_bit,
    respond,
)
from standby_lab import SiteTest

PARTS = {1: Pattern(1, 5 * MIB + 3).bytes(), 4: b"end"}


def puts(key: str = "") -> Callable[[Request], bool]:
    return lambda request: request.method == "PUT" and key in ("", request.key)


class Faults(SiteTest):
    @classmethod
    def setUpClass(cls) -> None:
        cls.source = cls.shared_site(nodes=3, tls=False)
        cls.destination = cls.shared_site(tls=False)

    def setUp(self) -> None:
        self.proxy = SourceProxy(self.destination.store(), self.source)
        self.addCleanup(self.proxy.close)

    def pair(self, name: str, **options: Any) -> Pair:
        return Pair(self.source, self.destination.store(), name, **options)

    def started(self, name: str, **options: Any) -> Pair:
        pair = self.pair(name, **options)
        pair.start(self.proxy.store)
        return pair

    def outage(self) -> Any:
        return self.proxy.applying(respond(lambda _: True, Reply(404, b"no backend")))

    def test_a_failed_key_is_retried_in_order_and_holds_back_no_other(self) -> None:
        pair = self.started("retried", versioning="Enabled")
        with self.proxy.applying(respond(puts("bad"), error_reply(500, "InternalError"))):
            for key, body in (("bad", b"1"), ("bad", b"2"), ("good", b"3")):
                pair.put(key, body)
            pair.wait("InternalError", failed=2, sent=1, pending=0)
            self.assertEqual(pair.status_of("bad"), "FAILED")
            self.assertEqual(pair.status_of("good"), "COMPLETED")
        pair.assert_equal()

    def test_unequal_parts_are_sent_again_as_equal_ones_if_they_are_rejected(self) -> None:
        def completes_unequal_parts(request: Request) -> bool:
            if request.method != "POST" or "uploadId" not in request.query:
                return False
            sizes = {
                each.query["partNumber"]: len(each.body)
                for each in self.proxy.requests
                if each.method == "PUT" and each.query["uploadId"] == request.query["uploadId"]
            }
            return sizes["2"] > sizes["1"]

        pair = self.started("unequal")
        parts = {1: PARTS[1], 2: PARTS[1] + b"longer"}
        with self.proxy.applying(respond(completes_unequal_parts, error_reply(400, "InvalidPart"))):
            pair.local.put_parts(pair.name, "key", parts)
            pair.wait(state="current", sent=1)
        self.assertTrue(pair.replica("key") == parts[1] + parts[2])
        self.assertEqual(pair.differences(), {})

    def test_a_moved_object_keeps_its_old_name_while_the_new_one_fails(self) -> None:
        pair = self.started("renamed")
        pair.put("old")
        pair.assert_equal()
        with self.proxy.applying(respond(puts("new"), error_reply(500, "InternalError"))):
            pair.put("new")
            pair.delete("old")
            pair.put("other")
            pair.wait("the deletion waits", failed=2, sent=2, pending=0)
            self.assertEqual(pair.replica("old"), b"data")
        pair.assert_equal()

    def test_versioning_at_the_destination_releases_a_held_deletion(self) -> None:
        pair = self.started("released")
        pair.put("old")
        pair.wait(state="current")
        with self.proxy.applying(respond(puts("new"), error_reply(403, "AccessDenied"))):
            pair.put("new")
            pair.delete("old")
            pair.wait("the deletion waits", failed=2)
            pair.remote.set_versioning(pair.copy, "Enabled")
            pair.run("replication", "retry", pair.name)
            pair.wait(failed=1)
            self.assertIsNone(pair.replica("old"))
            kept = pair.remote.call("GET", pair.copy, "old", query={"versionId": "null"})
            self.assertEqual(kept.body, b"data")
        pair.wait(state="current")

    def test_a_key_with_a_leading_slash_never_deletes_the_replica_of_another(self) -> None:
        pair = self.started("slashes")
        self.destination.query("bucket", "set", pair.copy, "--leading-slashes", "strip")
        pair.run("replication", "resume", pair.name, "--overwrite")

        def assert_survives(key: str, change: Callable[[str], object]) -> None:
            """Delays any DELETE of /key until the replica of `key` has arrived."""
            gate = Gate(lambda request: request.method == "DELETE")
            with self.proxy.applying(gate):
                change(f"/{key}")
                wait_for("the change", lambda: gate.held or not pair.wait()["pending"], TIMEOUT)
                pair.put(key)
                wait_for("the replica", lambda: pair.status_of(key) == "COMPLETED", TIMEOUT)
            pair.wait(pending=0, failed=0)
            self.assertEqual(pair.replica(key), b"data", key)

        assert_survives("written", pair.put)
        pair.put("/deleted")
        pair.wait("leading slash", skipped=2)
        assert_survives("deleted", pair.delete)

    def test_the_deletion_of_a_version_is_never_sent(self) -> None:
        pair = self.started("versions", versioning="Enabled")
        old = pair.put("key", b"old")
        pair.put("key", b"new")
        pair.assert_equal()
        pair.delete("key", old)
        pair.put("later")
        pair.wait(state="current")
        self.assertEqual(pair.replica("key"), b"new")
        self.assertNotIn("DELETE", [request.method for request in self.proxy.requests])

    def test_lost_responses_and_new_rules_add_no_versions_or_markers(self) -> None:
        def lose_response(request: Request, forward: Forward) -> None:
            is_completion = request.method == "POST" and "uploadId" in request.query
            if is_completion or (request.method in ("PUT", "DELETE") and not request.query):
                forward()
                raise ConnectionError

        def is_conditional(request: Request) -> bool:
            return bool({"if-match", "if-none-match"} & request.headers.keys())

        pair = self.started("repeats", versioning="Enabled")
        no_conditions = respond(is_conditional, error_reply(501, "NotImplemented"))
        with self.proxy.applying(no_conditions, lose_response):
            self.assertIn("late or lost", pair.run("target", "test", pair.name).stderr)
            for body in (b"same", b"same", b""):
                pair.put("key", body)
            pair.delete("key")
            pair.local.put_parts(pair.name, "key", PARTS)
            pair.assert_equal()
        pair.local.call("DELETE", pair.name, query={"replication": ""})
        pair.start(self.proxy.store)
        pair.assert_equal()

    def test_new_versions_behind_delete_markers_need_no_listing(self) -> None:
        pair = self.started("lock-files", versioning="Enabled")
        pair.wait(state="current")
        pair.run("replication", "pause", pair.name)
        for _ in range(3):
            pair.put("lock")
            pair.delete("lock")
        pair.run("replication", "resume", pair.name)
        pair.wait(state="current")
        self.assertEqual([each for each in self.proxy.requests if "versions" in each.query], [])
        pair.assert_equal()

    def test_an_old_delete_marker_is_sent_again_only_if_it_is_current(self) -> None:
        pair = self.started("markers", versioning="Enabled")
        newer = {}
        for key in "overwritten", "deleted", "uncovered":
            pair.put(key, b"1")
            pair.delete(key)
            newer[key] = pair.put(key, b"2")
        pair.assert_equal()
        pair.local.call("DELETE", pair.name, query={"replication": ""})
        pair.put("overwritten", b"3")
        pair.put("deleted", b"3")
        pair.delete("deleted")
        pair.start(self.proxy.store)
        pair.assert_equal()
        pair.delete("uncovered", newer["uncovered"])
        pair.run("replication", "retry", pair.name, "--key", "uncovered")
        pair.wait(state="current")
        self.assertIsNone(pair.replica("uncovered"))

    def test_nothing_partial_or_damaged_becomes_visible(self) -> None:
        def damage(request: Request, _: Forward) -> None:
            if request.method == "PUT" and request.key == "damaged":
                request.body = flip_last_bit(request.body)

        pair = self.started("partial")
        denial = error_reply(403, "AccessDenied")
        no_last_part = respond(lambda request: request.query.get("partNumber") == "2", denial)
        with self.proxy.applying(damage, no_last_part):
            pair.put("damaged")
            pair.local.put_parts(pair.name, "parts", PARTS)
            pair.wait("BadDigest", failed=2)
            self.assertEqual(pair.remote.versions(pair.copy), [])
        pair.assert_equal()
        self.assertEqual(pair.replica("parts"), b"".join(PARTS.values()))
        uploads = pair.remote.call("GET", pair.copy, query={"uploads": ""})
        self.assertNotIn(b"<Upload>", uploads.body)

    @unittest.skipUnless(os.environ.get("PREDASTORE_SOAK"), "needs 15 GiB")
    def test_an_object_above_5_gib_keeps_its_parts(self) -> None:
        pair = self.pair("huge")
        pair.start()
        part = Pattern(2, 900 * MIB).bytes()
        pair.local.put_parts(pair.name, "key", dict.fromkeys(range(1, 7), part))
        wait_for("the copy", lambda: pair.status_of("key") == "COMPLETED", 1800)
        pair.assert_equal()
        for pid in self.source.pids().values():
            self.assertLess(harness.resident_bytes(pid)[1], len(part))

    def test_changes_outlast_an_outage_and_the_loss_of_the_leader(self) -> None:
        pair = self.started("outage")
        pair.put("deleted")
        pair.assert_equal()
        with self.outage():
            pair.delete("deleted")
            pair.put("new", Pattern(3, 3 * MIB).bytes())
            pair.wait("HTTP 404", state="failing", pending=2, failed=0, sent=1)
            self.assertEqual(pair.status_of("new"), "PENDING")
            leader = self.source.leader()
            self.source.kill(leader)
            self.addCleanup(self.source.start, leader)
            pair.local = self.source.store(leader % 3 + 1)
        pair.assert_equal()

    def test_the_metrics_of_the_alerts_show_an_outage_and_its_end(self) -> None:
        ca_dir = self.source.ca_dir
        tls = ssl.create_default_context(cafile=ca_dir / "ca.pem")
        tls.load_cert_chain(ca_dir / "operator.pem", ca_dir / "operator.key")
        admin = openapi.Client(self.source.s3_port - harness.ADMIN_BELOW, tls)

        def nonzero() -> set[str]:
            pattern = r'predastore_replication_(\w+)\{.*target="metrics".*\} (.+)'
            found = re.findall(pattern, admin.ask("GET", "/metrics")[1])
            return {name for name, value in found if float(value)}

        behind = {"lag_seconds", "pending_changes", "pending_bytes", "failing_destinations"}
        with self.outage():
            self.started("metrics").put("key")
            wait_for("the metrics of an outage", lambda: nonzero() == behind, TIMEOUT)
        current = {"sent_changes_total", "sent_bytes_total"}
        wait_for("the metrics of the recovery", lambda: nonzero() == current, TIMEOUT)

    def test_a_frozen_first_copy_blocks_neither_deletes_nor_other_targets(self) -> None:
        pair, other = self.pair("frozen"), self.pair("unaffected")
        for number in range(40):
            pair.put(f"k{number}")
        gate = Gate(puts())
        with self.proxy.applying(gate):
            pair.start(self.proxy.store)
            held = gate.wait().key
            pair.delete(held)
            pair.put("during")
            other.start()
            other.put("key")
            other.assert_equal()
        pair.assert_equal()
        self.assertIsNone(pair.replica(held))

    def test_a_bucket_with_pending_work_can_be_deleted(self) -> None:
        pair = self.started("deleted")
        pair.put("key")
        pair.assert_equal()
        with self.outage():
            pair.delete("key")
            pair.local.call("DELETE", pair.name)
            pair.wait(state="failing")
            self.assertEqual(pair.replica("key"), b"data")
        wait_for("the deletion arrives", lambda: pair.replica("key") is None, TIMEOUT)

    def test_a_changed_target_does_not_inherit_the_progress(self) -> None:
        pair = self.started("moved")
        pair.put("first")
        pair.assert_equal()
        pair.copy = "moved-elsewhere"
        pair.remote.create_bucket(pair.copy)
        with self.assertRaisesRegex(AssertionError, "cannot change"):
            pair.set_target(pair.remote)
        pair.target = "elsewhere"
        pair.start()
        pair.put("second")
        pair.assert_equal()
        self.assertEqual(list(histories(pair.remote, "moved-copy")), ["first"])

    def test_replaced_data_and_a_full_queue_end_in_the_present_state(self) -> None:
        pair = self.started("present")
        pair.run("bucket", "set", pair.name, "--backlog-limit", "64KiB")
        pair.run("replication", "pause", pair.name)
        for body in (b"replaced", b"present"):
            pair.put("key", body)
        pair.put("gone")
        pair.delete("gone")
        for number in range(140):
            pair.put(f"{number:01000}")
        pair.run("replication", "resume", pair.name)
        pair.assert_equal()
        bodies = [request.body for request in self.proxy.requests if puts("key")(request)]
        self.assertEqual(bodies, [b"present"])

    def test_a_pending_version_that_was_deleted_does_not_hold_back_its_key(self) -> None:
        pair = self.started("collected", versioning="Enabled")
        denial = error_reply(403, "AccessDenied")
        with self.proxy.applying(respond(lambda request: request.body == b"removed", denial)):
            removed = pair.put("key", b"removed")
            pair.put("key", b"kept")
            pair.wait(failed=2)
            pair.delete("key", removed)
            pair.assert_equal()

    def test_each_problem_of_the_destination_has_a_clear_error(self) -> None:
        pair = self.pair("errors")
        pair.put("key", bytes(2 * MIB))
        closed = f"http://127.0.0.1:{harness.free_s3_port(1)}"
        pair.start(pair.remote.replace(endpoint=closed))
        pair.wait("cannot connect", state="failing")
        pair.target = "proxied"
        pair.start(self.proxy.store.replace(secret_key="wrong-secret-key"))
        pair.wait("Check the target's keys", state="failing")
        self.assertNotEqual(pair.run("target", "test", pair.target, check=False).returncode, 0)
        with self.outage():
            tested = pair.run("target", "test", pair.target, check=False)
        self.assertIn("not from an S3 service", tested.stdout + tested.stderr)
        pair.local.set_versioning(pair.name, "Enabled")
        with self.proxy.applying(cut(lambda request: request.is_listing)):
            pair.set_target(self.proxy.store)
            pair.wait(" bytes ", state="failing")
        pair.run("replication", "retry", pair.name)
        pair.wait("Enable versioning there", state="failing")
        self.destination.query("bucket", "set", pair.copy, "--quota", "1MiB")
        pair.target = "direct"
        pair.start()
        pair.remote.set_versioning(pair.copy, "Enabled")
        pair.wait("The destination is full", state="failing", pending=1, failed=0)
        self.destination.query("bucket", "set", pair.copy, "--quota", "1GiB")
        pair.assert_equal()

    def test_other_data_is_neither_replaced_nor_deleted_without_consent(self) -> None:
        pair = self.started("foreign")
        pair.put("own")
        pair.assert_equal()
        for key in ("replaced", "deleted"):
            pair.remote.put(pair.copy, key, b"theirs")
            pair.put(key)
        pair.delete("deleted")
        pair.wait("other data", failed=1, pending=0)
        self.assertEqual({pair.replica("replaced"), pair.replica("deleted")}, {b"theirs"})
        self.assertEqual(pair.differences(), {})
        pair.run("replication", "resume", pair.name, "--overwrite")
        pair.wait(state="current")
        self.assertEqual(pair.replica("replaced"), b"data")

        pair.run("replication", "pause", pair.name)
        pair.remote.put(pair.copy, "adopted", b"", {"x-amz-meta-predastore-source": "former"})
        for key in ("adopted", "deleted"):
            pair.put(key)
            pair.delete(key)
        pair.run("replication", "resume", pair.name)
        pair.wait(state="current")
        self.assertEqual((pair.replica("adopted"), pair.replica("deleted")), (None, b"theirs"))

    def test_a_cycle_is_paused_and_a_bucket_never_overwrites_itself(self) -> None:
        forth = self.started("forth")
        back = Pair(self.destination, forth.local, "back")
        back.copy = forth.name
        back.start()
        back.wait("cycle", state="paused")

        pair = Pair(self.source, forth.local, "itself", versioning="Enabled")
        pair.copy = pair.name
        pair.start()
        pair.wait("cycle", state="paused")
        pair.run("replication", "resume", pair.name, "--overwrite")
        pair.put("key")
        pair.wait("cycle", failed=1)
        self.assertEqual(len(pair.local.versions(pair.name)), 1)

    def test_a_damaged_version_is_reported_and_does_not_hold_back_its_successor(self) -> None:
        site = self.site(tls=False)
        pair = Pair(site, self.destination.store(), "unreadable", versioning="Enabled")
        pair.put("key", Pattern(4, 4 * MIB).bytes())
        shards = max(harness.find_files(site.dir, "*.shard"), key=lambda path: path.stat().st_size)
        with shards.open("r+b") as file:
            file.seek(3 * MIB)
            file.write(bytes(100_000))
        pair.start()
        pair.wait("failed to read the object in this cluster", failed=1)
        self.assertIsNone(pair.replica("key"))
        pair.put("key", b"intact")
        pair.wait("is damaged", skipped=1, sent=1, failed=0)
        self.assertEqual(pair.replica("key"), b"intact")

    def test_a_first_copy_without_heads_replaces_and_duplicates_nothing(self) -> None:
        pair = self.pair("headless", versioning="Enabled")
        for key in "absent", "taken":
            pair.put(key)
        with self.proxy.applying(respond(puts("taken"), error_reply(403, "AccessDenied"))):
            pair.start(self.proxy.store)
            pair.wait(sent=1, failed=1)
            pair.remote.put(pair.copy, "taken", b"other")
        self.assertEqual(next(r.method for r in self.proxy.requests if r.key == "absent"), "PUT")
        pair.run("replication", "retry", pair.name, "--all")
        pair.wait("other data", sent=2, pending=0)
        self.assertEqual(pair.replica("taken"), b"other")
        self.assertEqual(len(pair.remote.versions(pair.copy)), 2)

    def test_verify_reports_a_legal_hold_that_only_the_replica_has(self) -> None:
        pair = self.started("on-hold", has_lock=True)
        pair.put("key")
        pair.assert_equal()
        hold = b"<LegalHold><Status>ON</Status></LegalHold>"
        pair.remote.call("PUT", pair.copy, "key", query={"legal-hold": ""}, body=hold)
        self.assertEqual(pair.differences(), {"key": "different"})
        pair.local.call("PUT", pair.name, "key", query={"legal-hold": ""}, body=hold)
        pair.assert_equal()

    def test_a_metadata_restore_pauses_and_neither_deletes_nor_duplicates(self) -> None:
        site = self.site(tls=False)
        pair = Pair(site, self.destination.store(), "restored")
        pair.start()
        pair.run("replication", "pause", pair.name)
        for key in ("changed", "added"):
            pair.put(key, b"old")
        pair.delete("added")
        versioned = Pair(site, self.destination.store(), "restored-versions", versioning="Enabled")
        versioned.start()
        versioned.run("replication", "pause", versioned.name)
        for key in ("current", "hidden"):
            versioned.put(key, b"1")
            versioned.delete(key)
            versioned.put(key, b"2")
            versioned.put(key, b"3")
        versioned.delete("hidden")
        site.back_up_metadata()
        versioned.run("replication", "resume", versioned.name)
        versioned.assert_equal()
        pair.run("replication", "resume", pair.name)
        for key in ("changed", "added"):
            pair.put(key, b"only copy")
        pair.assert_equal()
        site.restore_metadata()
        pair.wait(state="paused")
        self.assertEqual(pair.differences(), {"changed": "different", "added": "extra"})
        pair.run("replication", "resume", pair.name)
        pair.put("later")
        pair.wait("only copy", failed=2, pending=0)
        self.assertEqual({pair.replica("changed"), pair.replica("added")}, {b"only copy"})
        pair.run("replication", "resume", pair.name, "--overwrite")
        pair.assert_equal()
        versioned.run("replication", "resume", versioned.name)
        versioned.assert_equal()

    def test_a_restore_of_the_destination_pauses_and_resume_compares(self) -> None:
        site, destination = self.site(tls=False), self.site(tls=False)
        plain = Pair(site, destination.store(), "plain")
        versioned = Pair(site, destination.store(), "versioned", versioning="Enabled")
        for pair in plain, versioned:
            pair.start()
            for key in "kept", "changed", "deleted":
                pair.put(key, b"old")
            pair.assert_equal()
        for _ in range(120):
            versioned.put("many equal versions")
        versioned.assert_equal()
        destination.back_up_metadata()
        for pair in plain, versioned:
            pair.put("changed", b"noncurrent")
            pair.put("changed", b"new")
            pair.put("added")
            pair.delete("deleted")
            pair.assert_equal()
        site.stop()
        destination.restore_metadata()
        site.start_all()
        for pair in plain, versioned:
            pair.wait("the destination was restored", state="paused")
            self.assertEqual(pair.replica("changed"), b"old")
            pair.run("replication", "resume", pair.name)
            pair.wait(state="current")
        versioned.assert_equal()
        self.assertEqual(plain.differences(), {"deleted": "extra"})


if __name__ == "__main__":
    harness.main()
