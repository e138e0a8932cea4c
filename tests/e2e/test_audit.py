#!/usr/bin/env python3
"""The audit log of a server, in a file and at a webhook."""
import http.server
import json
import threading
import urllib.parse

import boto3

import harness
from declared_server import ACCESS_KEY, ROOT_KEY, SECRET_KEY, DeclaredServerTest, fetch, s3_client
from harness import BINARY
from iam_clients import allow, outcome


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        status = self.server.status if self.headers["Authorization"] == "Bearer t0ken" else 401
        if status == 204:
            self.server.text += body
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


class Audit(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        port = harness.free_s3_port(3)
        self.address, self.website, self.metrics = (f"127.0.0.1:{port + i}" for i in range(3))
        self.file = self.base / "audit.log"
        self.variables = ROOT_KEY | {
            "PREDASTORE_DIR": self.base / "data", "PREDASTORE_LISTEN": self.address,
            "PREDASTORE_BUCKETS": "data", "PREDASTORE_AUDIT_LOG": self.file,
            "PREDASTORE_WEBSITE_LISTEN": self.website, "PREDASTORE_METRICS_LISTEN": self.metrics}

    def serve(self):
        process = self.spawn([BINARY, "server"], self.variables)
        self.wait_for("the server is ready", lambda: fetch(self.address, "/-/health")[0] == 200)
        return process

    def client(self, service, key=ACCESS_KEY, secret=SECRET_KEY, token=None):
        return boto3.client(service, endpoint_url=f"http://{self.address}", region_name="us-east-1",
                            aws_access_key_id=key, aws_secret_access_key=secret,
                            aws_session_token=token)

    def line(self, **fields):
        text = self.file.read_text()
        found = [line for line in map(json.loads, text.splitlines())
                 if fields.items() <= line.items()]
        self.assertEqual(len(found), 1, f"{fields} in\n{text}")
        return found[0]

    def test_lines_name_the_versions_that_were_created_and_deleted(self):
        self.serve()
        s3 = s3_client(self.address)
        s3.put_bucket_versioning(Bucket="data", VersioningConfiguration={"Status": "Enabled"})
        version = s3.put_object(Bucket="data", Key="k")["VersionId"]
        s3.delete_objects(Bucket="data", Delete={"Objects": [{"Key": "k", "VersionId": version}]})
        self.wait_for("the lines are written", lambda: all(
            f'"operation":"{name}"' in self.file.read_text().rpartition("\n")[0]
            for name in ("PutObject", "DeleteObjects")))
        self.assertEqual(self.line(operation="PutObject")["version_id"], version)
        (check,) = self.line(operation="DeleteObjects")["checks"]
        self.assertEqual((check["action"], check["version_id"]),
                         ("s3:DeleteObjectVersion", version))

    def test_every_kind_of_request_has_one_line_without_secrets(self):
        process = self.serve()
        iam = self.client("iam")
        arn = iam.create_user(UserName="alice")["User"]["Arn"]
        iam.put_user_policy(UserName="alice", PolicyName="p", PolicyDocument=allow(
            ["s3:*Object"], Sid="Own", Resource="arn:aws:s3:::data/own*"))
        key = iam.create_access_key(UserName="alice")["AccessKey"]
        key_id, secret = key["AccessKeyId"], key["SecretAccessKey"]
        session = self.client("sts", key_id, secret).get_session_token()["Credentials"]
        s3 = self.client("s3", session["AccessKeyId"], session["SecretAccessKey"],
                         session["SessionToken"])
        s3.put_object(Bucket="data", Key='own"\n')
        outcome(s3.delete_bucket, Bucket="data")
        s3.delete_objects(Bucket="data", Delete={"Objects": [{"Key": "own"}, {"Key": "other"}]})
        url = urllib.parse.urlsplit(
            s3.generate_presigned_url("get_object", {"Bucket": "data", "Key": 'own"\n'}))
        self.assertEqual(fetch(self.address, f"{url.path}?{url.query}")[0], 200)
        self.assertEqual(fetch(self.address, f"{url.path}%3F{url.query}")[0], 403)
        outcome(s3_client(self.address, key_id, "wrong").list_buckets)
        outcome(s3_client(self.address, secret, key_id).list_buckets)
        fetch(self.website, "/page")
        self.assertEqual(self.execute([BINARY, "key", "create"], self.variables).returncode, 0)
        process.terminate()
        self.assertEqual(process.wait(60), 0)

        check, = self.line(operation="PutObject", principal=arn, address="127.0.0.1",
                           decision="allowed", status=200)["checks"]
        self.assertEqual((check["action"], check["resource"]),
                         ("s3:PutObject", 'arn:aws:s3:::data/own"\n'))
        self.assertIn('Sid "Own"', check["reason"])
        self.line(operation="DeleteBucket", decision="denied", status=403)
        self.assertEqual(len(self.line(decision="partial")["checks"]), 2)
        self.line(api="s3", principal="anonymous", decision="denied")
        self.assertNotIn("principal",
                         self.line(error="SignatureDoesNotMatch", access_key_id=key_id))
        self.assertEqual(self.line(api="iam", operation="CreateUser")["checks"][0]["resource"], arn)
        self.line(api="sts", operation="GetSessionToken", access_key_id=key_id)
        self.line(api="website", path="/page", status=404)
        self.assertIn("certificate", self.line(api="admin", method="POST", decision="allowed"))
        signature, = (value for name, value in urllib.parse.parse_qsl(url.query)
                      if name.endswith("Signature"))
        for hidden in (secret, session["SecretAccessKey"], session["SessionToken"], signature):
            self.assertNotIn(hidden, urllib.parse.unquote(self.file.read_text()))

    def test_a_webhook_catches_up_after_an_outage_and_rejected_lines_are_counted(self):
        collector = http.server.HTTPServer(("127.0.0.1", 0), Collector)
        collector.status, collector.text = 503, ""
        threading.Thread(target=collector.serve_forever, daemon=True).start()
        self.addCleanup(collector.server_close)
        self.addCleanup(collector.shutdown)
        self.variables |= {"PREDASTORE_AUDIT_WEBHOOK": f"http://127.0.0.1:{collector.server_port}/a",
                           "PREDASTORE_AUDIT_WEBHOOK_TOKEN": "t0ken"}
        self.serve()
        for number in range(20):
            self.assertEqual(fetch(self.address, f"/data/{number}")[0], 403)
        self.wait_for("the file has all lines", lambda: self.file.read_text().count("\n") == 20)
        self.expect_log("HTTP status 503")
        collector.status = 204
        self.wait_for("the webhook has all lines", lambda: collector.text.count("\n") == 20)
        self.assertCountEqual(collector.text.splitlines(), self.file.read_text().splitlines())
        collector.status = 400
        fetch(self.address, "/data/lost")
        self.wait_for("the loss is counted", lambda: (
            "\npredastore_audit_lines_lost_total 1\n" in fetch(self.metrics, "/metrics")[1]))
        self.expect_not_logged("t0ken")

    def test_the_server_does_not_start_without_its_audit_file(self):
        self.variables["PREDASTORE_AUDIT_LOG"] = self.base / "missing" / "audit.log"
        done = self.execute([BINARY, "server"], self.variables)
        self.assertEqual(done.returncode, 1)
        self.assertIn("failed to open the audit log", done.stderr)


if __name__ == "__main__":
    harness.main()
