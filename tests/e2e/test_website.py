#!/usr/bin/env python3
"""Websites, on one node."""
import http.client
import os
import unittest

import harness
from iam_clients import allow, client
from joined_cluster import JoinedCluster
from shard_damage import damage_shard

INDEX = {"IndexDocument": {"Suffix": "index.html"}}
WITH_ERROR = INDEX | {"ErrorDocument": {"Key": "error.html"}}


class Website(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = JoinedCluster(nodes=1, rs="1+0",
                                    settings="[access_log]\ninterval_seconds = 1")
        cls.addClassCleanup(cls.cluster.close)
        cls.port = harness.free_s3_port(1)
        cls.cluster.kill(1)
        config = cls.cluster.config(1)
        config.write_text(config.read_text().replace(
            "[listen]\n", f'[listen]\nwebsite = "127.0.0.1:{cls.port}"\n'))
        cls.cluster.start_all()
        cls.s3 = client(cls.cluster, "s3")

    def site(self, name, configuration, actions="s3:GetObject"):
        self.name = name
        self.s3.create_bucket(Bucket=name)
        self.configure(configuration)
        self.s3.delete_public_access_block(Bucket=name)
        self.publish(actions, "*")
        for key in ("index.html", "a b/index.html", "error.html"):
            self.put(key, Body=key, ContentType="text/html")

    def configure(self, configuration):
        self.s3.put_bucket_website(Bucket=self.name, WebsiteConfiguration=configuration)

    def publish(self, actions, keys):
        arn = f"arn:aws:s3:::{self.name}"
        self.s3.put_bucket_policy(Bucket=self.name, Policy=allow(
            actions, Principal="*", Resource=[arn, f"{arn}/{keys}"]))

    def put(self, key, **arguments):
        self.s3.put_object(Bucket=self.name, Key=key, **arguments)

    def get(self, path, headers=None, method="GET"):
        """The status, and the location or body. Connections stay open, so all loops get some."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        self.addCleanup(connection.close)
        host = self.name if "." in self.name else f"{self.name}.localhost"
        connection.request(method, path, headers={"Host": host} | (headers or {}))
        response = connection.getresponse()
        self.headers = response.headers
        return response.status, response.getheader("Location") or response.read().decode()

    def test_only_current_versions_are_served(self):
        self.site("versions", WITH_ERROR, ["s3:GetObject", "s3:GetObjectVersion", "s3:ListBucket"])
        self.s3.put_bucket_versioning(Bucket=self.name,
                                      VersioningConfiguration={"Status": "Enabled"})
        self.put("index.html", Body="new")
        self.assertEqual(self.get("/index.html?versionId=null"), (200, "new"))
        self.s3.delete_object(Bucket=self.name, Key="index.html")
        self.assertEqual(self.get("/"), (404, "error.html"))

    def test_index_documents_ranges_and_conditions(self):
        self.site("www.site.test", WITH_ERROR)
        self.assertEqual(self.get("/?acl&x=%&x"), (200, "index.html"))
        self.assertEqual(self.headers["Content-Type"], "text/html")
        self.assertEqual(self.get("/", {"If-None-Match": self.headers["ETag"]}), (304, ""))
        self.assertEqual(self.get("/", {"Authorization": "Basic YTpi"}, "HEAD"), (200, ""))
        self.assertEqual(self.headers["Content-Length"], "10")
        self.assertEqual(self.get("/", {"Range": "bytes=0-4"}), (206, "index"))
        self.assertEqual(self.get("/", {"Range": "bytes=99-"})[0], 416)
        self.assertEqual(self.headers["Content-Range"], "bytes */10")
        self.assertEqual(self.get("/a%20b/"), (200, "a b/index.html"))
        self.assertEqual(self.get("/a%20b"), (302, "/a%20b/"))
        self.assertEqual(self.get("//")[0], 403)
        self.assertEqual(self.get("/index.html", method="DELETE")[0], 405)
        large = os.urandom(harness.MIB).hex()
        self.put("large", Body=large)
        self.assertEqual(self.get("/large"), (200, large))

    def test_every_read_needs_anonymous_access(self):
        self.site("private", WITH_ERROR)
        self.put("moved", WebsiteRedirectLocation="/hidden")
        self.publish("s3:GetObject", "error.html")
        signed = self.s3.generate_presigned_url("get_object", {"Bucket": "private", "Key": "moved"})
        for path in ("/", "/a%20b", "/moved", "/missing", "/moved?" + signed.partition("?")[2]):
            self.assertEqual(self.get(path), (403, "error.html"), path)
        self.s3.delete_bucket_policy(Bucket="private")
        for _ in range(4):
            status, page = self.get("/")
            self.assertEqual((status, page.count("Code: AccessDenied")), (403, 2))

    def test_error_documents_and_pages(self):
        self.site("errors", WITH_ERROR, ["s3:GetObject", "s3:ListBucket"])
        self.assertEqual(self.get("/missing", {"Range": "bytes=0-1", "If-None-Match": "*"}),
                         (404, "error.html"))
        self.s3.delete_object(Bucket="errors", Key="error.html")
        status, page = self.get("/%3Cscript%3E")
        self.assertEqual(status, 404)
        self.assertIn("Key: &#60;script&#62;", page)
        self.assertIn("Key: error.html", page)
        self.s3.delete_bucket_website(Bucket="errors")
        self.assertIn("NoSuchWebsiteConfiguration", self.get("/")[1])
        self.assertIn("NoSuchBucket", self.get("/", {"Host": "unknown.test"})[1])

    def test_the_log_has_the_error_that_interrupted_an_error_document(self):
        self.site("interrupted", WITH_ERROR)
        document = os.urandom(16 * harness.MIB)
        self.put("error.html", Body=document)
        damage_shard(self.cluster.dir, document[-64:])
        with self.assertRaises((http.client.IncompleteRead, ConnectionResetError)):
            self.get("/missing")
        [line] = harness.wait_for("the request is logged", lambda: [
            each for each in self.cluster.expect_log('"aborted":true').splitlines()
            if '"aborted":true' in each and '"bucket":"interrupted"' in each])
        self.assertIn('"code":"InternalError"', line)
        self.assertIn('"level":"warn"', line)

    def test_redirects(self):
        self.site("a.test", WITH_ERROR | {"RoutingRules": [
            {"Condition": {"KeyPrefixEquals": "old/"}, "Redirect": {"ReplaceKeyPrefixWith": "v2/"}},
            {"Condition": {"HttpErrorCodeReturnedEquals": "403"},
             "Redirect": {"HostName": "b.test", "HttpRedirectCode": "307"}}]})
        for key in ("moved", "old/moved"):
            self.put(key, Body="unused", WebsiteRedirectLocation="/")
        self.assertEqual(self.get("/moved", {"If-None-Match": "*"}), (301, "/"))
        self.assertEqual(self.get("/old/moved"), (301, "http://a.test/v2/moved"))
        self.assertEqual(self.get("/missing/"), (307, "http://b.test/missing/"))
        self.configure({"RedirectAllRequestsTo": {"HostName": "b.test", "Protocol": "https"}})
        self.assertEqual(self.get("/a%20b?c=d"), (301, "https://b.test/a%20b?c=d"))

    def test_cors_rules_and_access_logs_apply(self):
        self.site("logged.test", INDEX)
        self.s3.put_bucket_cors(Bucket=self.name, CORSConfiguration={
            "CORSRules": [{"AllowedOrigins": ["*"], "AllowedMethods": ["GET"]}]})
        for method in ("GET", "OPTIONS"):
            headers = {"Origin": "http://b.test", "Access-Control-Request-Method": "GET"}
            self.assertEqual(self.get("/", headers, method)[0], 200)
            self.assertEqual(self.headers["Access-Control-Allow-Origin"], "*")
        self.s3.create_bucket(Bucket="logs")
        self.s3.put_bucket_logging(Bucket=self.name, BucketLoggingStatus={
            "LoggingEnabled": {"TargetBucket": "logs", "TargetPrefix": ""}})

        def is_logged():
            self.get("/index.html")
            logs = (self.s3.get_object(Bucket="logs", Key=entry["Key"])["Body"].read()
                    for entry in self.s3.list_objects_v2(Bucket="logs").get("Contents", []))
            return any(b"WEBSITE.GET.OBJECT index.html" in log for log in logs)

        harness.wait_for("the request is in the access log", is_logged, 60)


if __name__ == "__main__":
    harness.main()
