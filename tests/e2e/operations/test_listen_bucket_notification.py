#!/usr/bin/env python3
"""MinIO's stream of events. test_change_feed.py runs mc."""

from support import OperationTest, main

# isort: split
from feed_clients import listen, next_message
from s3_store import Store


class ListenBucketNotification(OperationTest):
    def test_the_stream_has_pings_and_the_selected_events(self):
        store = Store.of(self.cluster, 2)
        self.put("a/old.jpg")
        with listen(store, self.name, prefix="a/", suffix=".jpg", ping="1") as lines:
            self.assertEqual([next(lines), next(lines)], [{"Records": None}] * 2)
            store.delete(self.name, "a/old.jpg")
            for key in "b/1.jpg", "a/2.png", "a/3 +.jpg":
                self.put(key)
            record = next_message(lines)
        self.assertEqual(record["eventName"], "s3:ObjectCreated:Put")
        self.assertEqual(record["s3"]["object"]["key"], "a/3 +.jpg")

    def test_invalid_requests_are_rejected(self):
        for status, bucket, query in (
            (400, self.name, {"events": "s3:Nothing"}),
            (400, self.name, {"ping": "0"}),
            (404, "no-such-bucket", {}),
            (501, "", {}),
        ):
            fields = {"events": "s3:ObjectCreated:*", **query}
            response = Store.of(self.cluster).request("GET", bucket, query=fields)
            self.assertEqual(response.status, status, response)


if __name__ == "__main__":
    main()
