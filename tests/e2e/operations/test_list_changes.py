#!/usr/bin/env python3
"""Pages and tokens of the change feed. test_change_feed.py has permissions and failures."""

from support import OperationTest, main, md5

# isort: split
from feed_clients import changes, keys_of, request_changes
from s3_store import Store


class ListChanges(OperationTest):
    def setUp(self):
        super().setUp()
        self.store = Store.of(self.cluster, 2)
        self.token = changes(Store.of(self.cluster, 3), self.name)["token"]

    def test_committed_changes_are_listed_in_order(self):
        key = 'a b+%2F"\\\n\x1b/ü'
        self.put(key, b"hello")
        rejected = self.store.request("PUT", self.name, key, headers={"if-none-match": "*"})
        self.assertEqual(rejected.status, 412)
        self.store.delete(self.name, key)
        created, removed = changes(self.store, self.name, token=self.token)["changes"]
        self.assertLess(created.pop("sequencer"), removed.pop("sequencer"))
        for change in created, removed:
            self.assertRegex(change.pop("time"), r"^20.*T.*Z$")
            self.assertEqual(change.pop("key"), key)
        self.assertEqual(created, {"event": "ObjectCreated:Put", "size": 5, "etag": md5(b"hello")})
        self.assertEqual(removed, {"event": "ObjectRemoved:Delete"})

    def test_pages_continue_without_a_gap(self):
        for key in "a1", "b1", "a2", "a3", "b2":
            self.put(key)
        page = {"token": self.token}
        for expected in (["a1", "a2"], True), (["a3"], False), ([], False):
            query = {"prefix": "a", "max_changes": "2", "wait": "1"}
            page = changes(self.store, self.name, token=page["token"], **query)
            self.assertEqual((keys_of(page), page["is_truncated"]), expected)
        self.assertEqual(changes(self.store, self.name), page)

    def test_invalid_parameters_are_rejected(self):
        self.store.create_bucket(self.name + "2")
        foreign = changes(self.store, self.name + "2")["token"]
        for name, values in (
            ("token", ["", "x", self.token[:-2], foreign]),
            ("wait", ["", "-1", "61", "1s"]),
            ("max-changes", ["0", "-1", "x"]),
        ):
            for value in values:
                response = request_changes(self.store, self.name, **{name: value})
                self.assertEqual((response.status, response.code), (400, "InvalidArgument"), value)
                self.assertEqual(response.xml().findtext("ArgumentName"), name)

    def test_a_token_expires_with_its_bucket(self):
        self.s3.delete_bucket(Bucket=self.name)
        self.assertEqual(request_changes(self.store, self.name, token=self.token).status, 404)
        self.s3.create_bucket(Bucket=self.name)
        changes(self.store, self.name)
        self.assertEqual(request_changes(self.store, self.name, token=self.token).status, 410)


if __name__ == "__main__":
    main()
