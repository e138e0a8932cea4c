"""Two sites exchange their roles twice, with the commands of the guide."""

import socket

import harness
from standby_lab import SiteTest, Standby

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
        self.assertIn("target add indexer", there.run("problems").stdout)
        preview = there.run("promote", code=2).stderr
        self.assertIn("target add indexer", preview)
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


if __name__ == "__main__":
    harness.main()
