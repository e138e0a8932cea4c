#!/usr/bin/env python3
"""The admin routes behind the console's live pages, on a joined cluster:
activity, request traces, placement, problems, browsing, and policy drafts."""
import concurrent.futures
import http.client
import json
import ssl
import subprocess
import threading
import tomllib
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable
from typing import Any

from botocore.exceptions import ClientError

import harness
import iam_clients
import openapi
from harness import KIB, MIB
from joined_cluster import JoinedClusterTest

Json = dict[str, Any]
DOCUMENT = openapi.load()
TIMEOUT = 60


class Activity(JoinedClusterTest):
    def ask(self, method: str, path: str, body: Json | None = None, node: int = 1,
            expected: int = 200, **names: str) -> Json:
        """Calls a route, and checks its response against openapi.yaml."""
        context = ssl.create_default_context(cafile=self.cluster.ca_dir / "ca.pem")
        context.check_hostname = False
        context.load_cert_chain(self.cluster.ca_dir / "operator.pem",
                                self.cluster.ca_dir / "operator.key")
        client = openapi.Client(self.cluster.s3_port + node - 1 - harness.ADMIN_BELOW, context)
        status, text = client.ask(method, path.format(**names), body)
        self.assertEqual(status, expected, text)
        value = json.loads(text or "{}")
        if status in (200, 201):
            content = DOCUMENT["paths"][path][method.lower()]["responses"][str(status)]["content"]
            schema = content["application/json"]["schema"]
            self.assertEqual(openapi.differences(DOCUMENT, schema, value), [])
        return value

    def total(self, series: str, column: str, node: int = 1) -> int:
        return sum(self.ask("GET", "/v1/activity", node=node)[series][column])

    def start_trace(self, **filters: Any) -> Json:
        def start() -> Json | None:
            page = self.ask("POST", "/v1/trace", filters)
            return None if page["gaps"] else {**filters, "cursor": page["cursor"]}

        def keep_from_expiring() -> None:
            while not finished.wait(1):
                start()

        query = harness.wait_for("all nodes trace", start, TIMEOUT)
        finished, keeper = threading.Event(), threading.Thread(target=keep_from_expiring)
        keeper.start()
        self.addCleanup(keeper.join)
        self.addCleanup(finished.set)
        return query

    def traced(self, query: Json, count: int) -> list[Json]:
        """Reads from the start of the trace, through another node than the one that started it."""
        def read() -> list[Json] | None:
            requests = self.ask("POST", "/v1/trace", query, node=2)["requests"]
            return requests if len(requests) >= count else None
        return harness.wait_for(f"{count} requests are traced", read, TIMEOUT)

    def placement(self, bucket: str, key: str, expected: int = 200, **query: Any) -> Json:
        return self.ask("POST", "/v1/buckets/{name}/placement", {"key": key, **query},
                        expected=expected, name=bucket)

    def session_of(self, user: str, *statements: Json) -> Callable[..., tuple[int, Json]]:
        """Creates a user and signs in to the console. The result sends a GET, or POSTs a body."""
        iam = iam_clients.client(self.cluster, "iam")
        iam.create_user(UserName=user)
        iam.put_user_policy(UserName=user, PolicyName="test", PolicyDocument=json.dumps({
            "Version": "2012-10-17",
            "Statement": [{"Effect": "Allow", **each} for each in statements]}))
        key = iam.create_access_key(UserName=user)["AccessKey"]
        port = tomllib.loads(self.cluster.config(1).read_text())["listen"]["console"].split(":")[-1]
        connection = http.client.HTTPConnection("127.0.0.1", int(port), timeout=TIMEOUT)
        self.addCleanup(connection.close)
        headers = {"Origin": f"http://127.0.0.1:{port}", "Content-Type": "application/json"}

        def call(path: str, body: Json | None = None) -> tuple[int, Json]:
            connection.request("GET" if body is None else "POST", path,
                               None if body is None else json.dumps(body), headers)
            response = connection.getresponse()
            if cookie := response.getheader("Set-Cookie"):
                headers["Cookie"] = cookie.partition(";")[0]
            return response.status, json.load(response)

        _, session = call("/session", {"access_key_id": key["AccessKeyId"],
                                       "secret_access_key": key["SecretAccessKey"]})
        headers["X-Predastore-Csrf"] = session["user"]["csrf_token"]
        return call

    def test_activity_sums_all_nodes_and_loops(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=bytes(300 * KIB))
        clients = [self.cluster.boto3(1 + i % 3) for i in range(6)]

        def read(client: Any) -> None:
            for _ in range(5):
                client.get_object(Bucket=bucket, Key="k")["Body"].read()
            with self.assertRaises(ClientError):
                client.head_object(Bucket=bucket, Key="absent")

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            list(pool.map(read, clients))
        # This test runs first, so no other reads are counted.
        for node in (1, 3):
            harness.wait_for("all reads are counted",
                             lambda node=node: self.total("reads", "requests", node) == 36, TIMEOUT)
        reads = self.ask("GET", "/v1/activity")["reads"]
        self.assertEqual({len(column) for column in reads.values()}, {300})
        self.assertEqual((sum(reads["bytes"]), sum(reads["client_errors"])), (30 * 300 * KIB, 6))
        for requests, p50, p99 in zip(reads["requests"], reads["p50_us"], reads["p99_us"],
                                      strict=True):
            self.assertEqual(0 < p50 <= p99, requests > 0)

    def test_browse_shows_a_restricted_user_only_what_it_can_open(self) -> None:
        for name in ("home", "payroll", "reports"):
            self.bucket(name)
        call = self.session_of(
            "dave",
            {"Action": ["s3:ListBucket", "predastore:GetObjectPlacement"],
             "Resource": "arn:aws:s3:::reports"},
            {"Action": "s3:ListBucket", "Resource": "arn:aws:s3:::home",
             "Condition": {"StringLike": {"s3:prefix": "${aws:username}/*"}}},
            {"Action": "s3:DeleteObject*", "Resource": "arn:aws:s3:::home/${aws:username}/*"})
        self.assertEqual([(each["name"], each["can_list"], each["prefixes"], "objects" in each)
                          for each in call("/v1/browse")[1]["buckets"]],
                         [("home", False, ["dave/"], False), ("reports", True, [], True)])

        def actions(bucket: str, key: str = "") -> list[str]:
            return call("/v1/permissions", {"bucket": bucket, "key": key})[1]["actions"]

        self.assertIn("s3:DeleteObject", actions("home", "dave/"))
        self.assertNotIn("s3:DeleteObject", actions("home", "erin/"))
        self.assertIn("predastore:GetObjectPlacement", actions("reports"))
        self.assertEqual(actions("payroll"), actions("no-such-bucket"))
        for path, body in (("/v1/status", None), ("/v1/activity", None), ("/v1/trace", {}),
                           ("/v1/buckets/home/placement", {"key": "dave/k"})):
            self.assertEqual(call(path, body)[0], 403, path)

    def test_bytes_are_counted_while_an_upload_is_in_flight(self) -> None:
        url = urllib.parse.urlsplit(self.cluster.boto3(2).generate_presigned_url(
            "put_object", {"Bucket": self.bucket(), "Key": "slow"}))
        before = self.total("writes", "bytes")
        upload = http.client.HTTPConnection(url.netloc, timeout=TIMEOUT)
        self.addCleanup(upload.close)
        upload.putrequest("PUT", f"{url.path}?{url.query}")
        upload.putheader("Content-Length", str(6 * MIB))
        upload.endheaders(bytes(5 * MIB))
        harness.wait_for("the first bytes are counted",
                         lambda: self.total("writes", "bytes") >= before + MIB, TIMEOUT)
        upload.send(bytes(MIB))
        self.assertEqual(upload.getresponse().status, 200)

    def test_trace_filters_and_shows_no_secrets(self) -> None:
        bucket = self.bucket()
        everything = self.start_trace(bucket=bucket)
        errors = self.start_trace(bucket=bucket, errors_only=True)
        one = self.start_trace(node="n3", prefix="logs/", operation="putobject", user="root")
        for node in (1, 2, 3):
            self.cluster.boto3(node).put_object(Bucket=bucket, Key=f"logs/{node}", Body=b"abc")
        url = self.s3.generate_presigned_url("get_object", {"Bucket": bucket, "Key": "logs/1"})
        urllib.request.urlopen(url, timeout=TIMEOUT).close()
        for wrong in (url.replace("logs/1", "logs/2"), url.replace("?", "%3F"),
                      url.replace("logs/1", "%FF")):
            with self.assertRaises(urllib.error.HTTPError):
                urllib.request.urlopen(wrong, timeout=TIMEOUT)

        requests = self.traced(everything, 6)
        self.assertCountEqual(
            [(each["node"], each["received_bytes"]) for each in requests
             if each["operation"] == "PutObject"], [("n1", 3), ("n2", 3), ("n3", 3)])
        signature = urllib.parse.parse_qs(urllib.parse.urlsplit(url).query)["X-Amz-Signature"][0]
        self.assertNotIn(signature, json.dumps(requests))
        failed = self.traced(errors, 2)
        self.assertIn(("logs/2", "SignatureDoesNotMatch"),
                      [(each["key"], each["error"]) for each in failed])
        self.assertTrue(all(each["status"] >= 400 for each in failed))
        self.assertEqual([each["key"] for each in self.traced(one, 1)], ["logs/3"])
        self.ask("POST", "/v1/trace", {"cursor": "nonsense"}, expected=400)
        self.ask("POST", "/v1/trace", {"node": "n9"}, expected=404)

    def test_trace_command_escapes_control_characters(self) -> None:
        bucket, key = self.bucket(), "a\x1b[2J\n\u202eb"
        outputs = []
        for options in ([], ["--json"]):
            command = [harness.BINARY, "trace", "--bucket", bucket, "--count", "1", *options,
                       "--dir", self.cluster.dir]
            process = self.enterContext(subprocess.Popen(
                command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, encoding="utf-8"))
            self.addCleanup(process.kill)

            def has_exited(process: subprocess.Popen[str] = process) -> bool:
                self.s3.put_object(Bucket=bucket, Key=key, Body=b"")
                return process.poll() is not None
            harness.wait_for("the command has shown a request", has_exited, TIMEOUT)
            outputs.append(process.communicate()[0])
            self.assertEqual(process.returncode, 0)
            self.assertFalse({"\x1b", "\u202e"} & set(outputs[-1]))
        self.assertRegex(outputs[0], r"\ATIME.*\n.* n1 .* root +PutObject +200 .*/a\\x1[bB].*b\n\Z")
        self.assertEqual(json.loads(outputs[1])["key"], key)

    def test_placement_of_inline_multipart_and_noncurrent_objects(self) -> None:
        bucket = self.bucket()
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        old = self.s3.put_object(Bucket=bucket, Key="k", Body=b"small")["VersionId"]
        upload = {"Bucket": bucket, "Key": "k"}
        upload["UploadId"] = self.s3.create_multipart_upload(**upload)["UploadId"]
        parts = [{"PartNumber": number, "ETag": self.s3.upload_part(
            **upload, PartNumber=number, Body=bytes(size))["ETag"]}
            for number, size in ((2, 5 * MIB), (7, 3 * MIB))]
        self.s3.complete_multipart_upload(**upload, MultipartUpload={"Parts": parts})

        inline = self.placement(bucket, "k", version_id=old)
        self.assertEqual((inline["inline_bytes"], inline["chunks"]), (5, []))
        self.assertEqual([each["node"] for each in inline["metadata_replicas"]], ["n1", "n2", "n3"])
        first = self.placement(bucket, "k", limit=1)
        self.assertEqual((first["chunk_count"], first["next_chunk"]), (2, 1))
        last = self.placement(bucket, "k", first_chunk=1)
        self.assertNotIn("next_chunk", last)
        self.assertEqual([(each["part"], each["offset"], each["size_bytes"])
                          for each in last["chunks"]], [(7, 5 * MIB, 3 * MIB)])
        self.assertIn("stored inline", self.cluster.run(
            "bucket", "placement", bucket, "k", "--version-id", old, "--dir", self.cluster.dir
        ).stdout)
        self.s3.delete_object(Bucket=bucket, Key="k")
        self.assertIn("delete marker", self.placement(bucket, "k", expected=404)["error"])
        self.assertIn("does not exist", self.placement(bucket, "absent", expected=404)["error"])
        self.placement(bucket, "k", expected=400, limit=65)

    def test_drafts_are_explained_without_being_saved(self) -> None:
        bucket = self.bucket()
        iam = iam_clients.client(self.cluster, "iam")
        iam.create_user(UserName="alice")
        iam.put_user_policy(UserName="alice", PolicyName="all",
                            PolicyDocument=iam_clients.allow("s3:*"))

        def explain(**fields: Any) -> Json:
            return self.ask("POST", "/v1/accounts/{account}/explain",
                            {"action": "s3:DeleteObject", "resource": f"{bucket}/k", **fields},
                            account="root")

        draft = iam_clients.allow(
            "s3:DeleteObject",
            Condition={"StringEquals": {"predastore:BucketVersioning": "Enabled"}})
        self.assertFalse(explain(draft_policy=draft)["allowed"])
        self.assertFalse(explain(user="alice", draft_policy=draft, draft_replaces="all")["allowed"])
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        self.assertEqual(explain(draft_policy=draft)["draft_line"], 1)
        deny = json.dumps({"Statement": {"Effect": "Deny", "Principal": "*", "Action": "s3:*",
                                         "Resource": f"arn:aws:s3:::{bucket}/*"}})
        self.assertFalse(explain(user="alice", draft_bucket_policy=deny)["allowed"])
        self.assertTrue(explain(user="alice")["allowed"])
        findings = self.ask("POST", "/v1/policies/validate",
                            {"policy": iam_clients.allow("predastore:TraceRequest")})["findings"]
        self.assertEqual(findings[0]["suggestion"], "predastore:TraceRequests")

    def test_keys_of_a_user(self) -> None:
        for name in ("bob", "carol"):
            iam_clients.client(self.cluster, "iam").create_user(UserName=name)
        path = "/v1/accounts/{account}/users/{name}/keys"
        bob = {"account": "root", "name": "bob"}
        key = self.ask("POST", path, {}, expected=201, **bob)["access_key_id"]
        self.ask("POST", path + "/{id}/{verb}", id=key, verb="disable", **bob)
        self.assertEqual([(each["access_key_id"], each["enabled"])
                          for each in self.ask("GET", path, **bob)["keys"]], [(key, False)])
        self.ask("DELETE", path + "/{id}", expected=404, account="root", name="carol", id=key)
        self.ask("DELETE", path + "/{id}", expected=204, id=key, **bob)
        self.assertEqual(self.ask("GET", path, **bob)["keys"], [])

    def test_job_rate_accepts_units(self) -> None:
        self.assertEqual(self.cluster.query("job", "rate", "64MiB"), {"bytes_per_second": 64 * MIB})

    def test_with_a_killed_node(self) -> None:
        bucket = self.bucket()
        self.s3.put_object(Bucket=bucket, Key="k", Body=bytes(3 * MIB))

        def states() -> dict[str, tuple[str, bool]]:
            shards = self.placement(bucket, "k")["chunks"][0]["shards"]
            return {each["node"]: (each["state"], "drive" in each) for each in shards}

        intact = dict.fromkeys(("n1", "n2", "n3"), ("ok", True))
        harness.wait_for("all shards are stored", lambda: states() == intact, TIMEOUT)
        self.cluster.kill(3)

        def degraded() -> Json | None:
            status = self.ask("GET", "/v1/status")
            return status if status["state"] == "degraded" and status["nodes_up"] == 2 else None

        status = harness.wait_for("the cluster is degraded", degraded, TIMEOUT)
        self.assertCountEqual([each["text"] for each in status["problems"]],
                              status["reasons"] + status["warnings"])
        down = next(each for each in status["problems"] if each["code"] == "node_down")
        self.assertEqual((down["node"], down["severity"]), ("n3", "error"))
        self.assertEqual(down["command"], "systemctl start predastore")
        # Only the command line knows that the node belongs to a demo.
        self.cluster.wait_for_status_text(f"predastore demo start 3 --dir {self.cluster.dir}")
        harness.wait_for("the shard is reported as down",
                         lambda: states() == {**intact, "n3": ("node_down", False)}, TIMEOUT)
        harness.wait_for("activity lacks only n3", lambda: self.ask(
            "GET", "/v1/activity")["missing_nodes"] == ["n3"], TIMEOUT)
        harness.wait_for("the trace lacks only n3", lambda: [
            gap["node"] for gap in self.ask("POST", "/v1/trace", {})["gaps"]] == ["n3"], TIMEOUT)


if __name__ == "__main__":
    harness.main()
