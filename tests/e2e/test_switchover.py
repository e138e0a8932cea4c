"""Two sites exchange their roles twice, with the commands of the guide."""

import socket

import harness
from standby_lab import SiteTest, Standby, iso

RULES = (
    "<NotificationConfiguration><QueueConfiguration><Queue>arn:minio:sqs::indexer:webhook</Queue>"
    "<Event>s3:ObjectRemoved:*</Event></QueueConfiguration></NotificationConfiguration>"
)
LIFECYCLE = (
    "<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>"
    "<Expiration><Days>30</Days></Expiration></Rule></LifecycleConfiguration>"
)


class Switchover(SiteTest):
    def test_a_round_trip_keeps_objects_keys_and_settings(self):
        first, second = self.site(), self.site()
        first.query("cluster", "set", "--encryption", "on")
        unused = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        first.query("target", "add", "indexer", f"http://127.0.0.1:{unused.getsockname()[1]}/")
        root = first.store()
        root.create_bucket("data")
        root.configure("data", "lifecycle", LIFECYCLE)
        untested = {"x-amz-skip-destination-validation": "true"}
        root.call("PUT", "data", query={"notification": ""}, body=RULES.encode(), headers=untested)
        root.put("data", "large", bytes(1 << 20))
        app, leaked = (first.create_key("--read-write", "data") for _ in range(2))
        there = Standby(second, first.create_key("--standby"))
        back = Standby(first, second.create_key("--standby"))
        there.run("start", "--wait")
        self.assertIn("target create indexer", there.run("problems").stdout)
        preview = there.run("promote", code=2).stderr
        self.assertIn("target create indexer", preview)
        self.assertIn("still accepts writes", preview)

        back.run("demote", code=2)
        app.put("data", "last", b"1")
        self.assertEqual(back.query("demote", "--yes")["state"], "demoted")
        self.assertEqual(app.request("PUT", "data", "late", body=b"2").status, 503)
        there.run("promote", "--yes")
        self.assertIn("arn:minio:sqs::indexer", there.run("problems").stdout)
        written = second.with_key_of(app).call("PUT", "data", "new", body=b"3")
        self.assertEqual(written.headers["x-amz-server-side-encryption"], "AES256")
        second.query("key", "disable", leaked.access_key)

        (bucket,) = back.query("start", "--wait")["buckets"]
        self.assertEqual((bucket["retained_versions"], bucket["diverged"]), (0, 0))
        self.assertLess(bucket["bytes_copied"], 100)
        self.assertEqual(root.request("GET", "data", query={"lifecycle": ""}).status, 404)
        there.run("demote", "--yes")
        back.run("promote", "--yes")
        app.put("data", "again", b"4")
        keys = [each.key for each in root.versions("data")]
        self.assertEqual(keys, ["again", "large", "last", "new"])
        self.assertEqual(leaked.request("GET", "data", "last").status, 403)
        root.call("GET", "data", query={"lifecycle": ""})

    def test_keys_that_only_the_old_source_revoked_stay_disabled(self):
        first, second = self.site(), self.site()
        first.store().create_bucket("data")
        first.store().put("data", "object", b"1")
        disabled, removed, rotated, needed, agreed, untouched = (
            first.create_key("--read-write", "data") for _ in range(6)
        )
        there = Standby(second, first.create_key("--standby"))
        back = Standby(first, second.create_key("--standby"))
        there.run("start", "--wait")
        there.run("promote", "--yes")
        for key in (disabled, needed, agreed):
            first.query("key", "disable", key.access_key)
        first.run("key", "rm", removed.access_key, "--dir", first.dir)
        first.query("key", "rotate", rotated.access_key)
        revoked = [disabled, removed, rotated, needed, agreed]
        valid = [untouched, second.store(), second.create_key("--read-write", "data")]

        def assert_named(text):
            for key in revoked + valid:
                self.assertEqual(f"/{key.access_key}" in text, key in revoked, text)

        def assert_access():
            harness.wait_for(
                "only the valid keys can read",
                lambda: [
                    first.with_key_of(key).request("GET", "data", "object").status
                    for key in revoked + valid
                ],
                until=lambda found: found == [403] * len(revoked) + [200] * len(valid),
            )

        back.run("demote", "--yes")
        assert_named(back.run("start", code=2).stderr)
        complete_ms = back.query("start", "--yes", "--wait")["complete_until_ms"]
        assert_named(back.run("problems").stdout)
        assert_access()
        back.run("rewind", "--to", iso(complete_ms), "--force")
        back.run("resume")
        assert_access()

        back.run("pause")
        first.query("key", "enable", needed.access_key)
        back.run("resume")
        for command in ("disable", "enable"):
            second.query("key", command, agreed.access_key)
            back.catch_up()
        valid += [revoked.pop(), revoked.pop()]
        there.run("demote", "--yes")
        assert_named(back.run("promote", code=2).stderr)
        back.run("promote", "--yes")
        assert_access()

        # A demoted cluster can still revoke root keys, also after a lossless switchover.
        second.query("key", "disable", first.store().access_key)
        there.source = first.create_key("--standby")
        self.assertIn(first.store().access_key, there.run("start", code=2).stderr)


if __name__ == "__main__":
    harness.main()
