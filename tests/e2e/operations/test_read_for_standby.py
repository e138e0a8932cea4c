#!/usr/bin/env python3
"""A standby's requests over plain HTTP. test_standby_access.py has TLS and a second site."""

import json

from support import OperationTest, main, md5

# isort: split
from s3_store import Store


class ReadForStandby(OperationTest):
    def setUp(self):
        super().setUp()
        self.root = Store.of(self.cluster, 2)
        key = self.cluster.query("key", "create", "--standby")
        self.store = self.root.replace(
            access_key=key["access_key_id"], secret_key=key["secret_access_key"]
        )

    def request(self, part, **query):
        return self.store.request("GET", "", query={"predastore-standby": part} | query)

    def read(self, part, **query):
        response = self.request(part, **query)
        self.assertEqual(response.status, 200, response.body)
        return json.loads(response.body)

    def test_changes_and_reads_have_the_exact_state_of_a_version(self):
        self.root.set_versioning(self.name, "Enabled")
        self.read("watch", buckets=f"{self.name},missing")
        buckets = self.read("overview", after=self.name[:-1])["buckets"]
        bucket = next(each for each in buckets if each["name"] == self.name)
        self.put("k", b"hello")
        self.root.delete(self.name, "k")
        page = self.read("changes", incarnation=bucket["incarnation"], **bucket["end"])
        self.assertEqual((page["changes"][0]["etag"], page["is_last"]), (md5(b"hello"), True))
        for method in "GET", "HEAD":
            positions = []
            for change, status in zip(page["changes"], (200, 405), strict=True):
                query = {"versionId": change["version_id"]}
                read = self.store.request(method, self.name, "k", query)
                modified_ms = int(read.headers["x-predastore-modified-ms"])
                self.assertEqual((read.status, modified_ms), (status, change["last_modified_ms"]))
                positions.append(read.headers["x-predastore-position"])
                ordinary = self.root.request(method, self.name, "k", query)
                self.assertNotIn("x-predastore-position", ordinary.headers)
            self.assertLess(*positions)

    def test_secrets_and_encrypted_objects_need_tls(self):
        self.put("secret", ServerSideEncryption="AES256")
        for response in self.request("identities"), self.store.request("GET", self.name, "secret"):
            self.assertEqual(response.status, 403)
            self.assertIn(b"only over TLS", response.body)
        kinds = {name.partition("/")[0] for name in self.read("accounts")["records"]}
        self.assertEqual(kinds, {"account"})

    def test_invalid_parameters_are_rejected(self):
        for response, code in (
            (self.request("other"), "InvalidArgument"),
            (self.request("changes", incarnation="x"), "InvalidArgument"),
            (self.request("watch", buckets="b," * 33), "InvalidArgument"),
            (self.request("settings", bucket=self.name, incarnation="1"), "NoSuchBucket"),
        ):
            self.assertEqual(response.code, code)
        self.assertTrue(self.read("changes", incarnation=1, era=0, sequence=0)["has_gap"])


if __name__ == "__main__":
    main()
