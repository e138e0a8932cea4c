#!/usr/bin/env python3
"""The console's server without a browser: sessions, authorization, S3, ZIP files, share links."""

import gzip
import http.client
import io
import itertools
import json
import re
import time
import urllib.parse
import zipfile
from collections.abc import Iterator
from typing import Any

import harness
import openapi
from console_client import Browser, Response, fetch, query
from iam_clients import allow, client, outcome
from joined_cluster import JoinedClusterTest

DOCUMENT = openapi.load()
SETTINGS = '[audit]\nfile = "audit.log"\n'
CONSOLE_ROUTES = [
    ("GET", "s3"),
    ("PUT", "s3?bucket=nothing&key=k"),
    ("POST", "s3"),
    ("GET", "zip?bucket=nothing"),
    ("POST", "zip/check"),
    ("POST", "share"),
    ("DELETE", "session"),
]
HOSTILE_KEYS = [
    "<img src=x onerror=alert(1)>.html",
    "a/../b",
    "a//b",
    "%2e",
    "a%20b+/c d/x",
    "line\r\nend",
    "cat\u202egpj.exe",
    'quote";x=',
    "?acl&versionId=1",
    "k" * 1024,
]
USER_NUMBERS = itertools.count()


def admin_routes() -> Iterator[tuple[str, str, dict[str, Any]]]:
    """Method, path and description. The paths name nothing that exists."""
    for path, methods in DOCUMENT["paths"].items():
        for method, route in methods.items():
            names = {
                each["name"]: each["schema"].get("enum", ["nothing"])[0]
                for each in route.get("parameters", [])
            }
            if path.startswith("/v1/"):
                yield method.upper(), path[1:].format(**names), route


def is_denied(response: Response) -> bool:
    return response.status == 403


class ConsoleApi(JoinedClusterTest):
    cluster_options = {"settings": SETTINGS}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.iam = client(cls.cluster, "iam")
        cls.root_key = (
            cls.cluster.env["AWS_ACCESS_KEY_ID"],
            cls.cluster.env["AWS_SECRET_ACCESS_KEY"],
        )
        cls.root = Browser(cls.url(1)).sign_in(*cls.root_key)

    @classmethod
    def url(cls, node: int) -> str:
        return f"http://127.0.0.1:{cls.cluster.s3_port + node - 1 - harness.CONSOLE_BELOW}/"

    def new_key(self, policy: str | None = None) -> tuple[str, str]:
        name = f"user{next(USER_NUMBERS)}"
        self.iam.create_user(UserName=name)
        if policy:
            self.iam.put_user_policy(UserName=name, PolicyName="rights", PolicyDocument=policy)
        key = self.iam.create_access_key(UserName=name)["AccessKey"]
        return key["AccessKeyId"], key["SecretAccessKey"]

    def new_user(self, policy: str | None = None) -> Browser:
        return Browser(self.url(1)).sign_in(*self.new_key(policy))

    def assert_schema(self, name: str, response: Response) -> None:
        self.assertEqual(
            openapi.differences(
                DOCUMENT, {"$ref": f"#/components/schemas/{name}"}, response.json()
            ),
            [],
        )

    def archive(self, parameters: str) -> dict[str, bytes]:
        response = self.root.request("GET", "zip?" + parameters)
        self.assertEqual(response.status, 200, response.body[:300])
        with zipfile.ZipFile(io.BytesIO(response.body)) as archive:
            return {name: archive.read(name) for name in archive.namelist()}

    def test_the_page_is_served_without_a_session_and_cached_by_its_hash(self) -> None:
        page = fetch(self.url(1))
        self.assertEqual((page.status, page.headers["Cache-Control"]), (200, "no-cache"))
        self.assertRegex(
            page.headers["Content-Security-Policy"], "^default-src 'none'; script-src 'self';"
        )
        self.assertNotIn("unsafe", page.headers["Content-Security-Policy"])
        self.assertEqual(
            fetch(self.url(2), headers={"If-None-Match": page.headers["ETag"]}).status, 304
        )
        script = self.url(1) + re.findall(r'src="\./(assets/[^"]+)"', page.body.decode())[0]
        packed = fetch(script, headers={"Accept-Encoding": "gzip, br"})
        self.assertIn("immutable", packed.headers["Cache-Control"])
        self.assertEqual(gzip.decompress(packed.body), fetch(script).body)
        for path in ("../predastore.toml", "assets/", "metrics"):
            self.assertEqual(fetch(self.url(1) + path).status, 404)

    def test_a_session_describes_its_user_and_works_on_every_node(self) -> None:
        browser = Browser(self.url(2))
        self.assertEqual(browser.request("GET", "session").json(), {"providers": [], "roles": []})
        response = browser.try_sign_in(
            *self.new_key(allow(["predastore:GetStatus", "iam:ListUsers"]))
        )
        self.assert_schema("Session", response)
        self.assertRegex(
            response.headers["Set-Cookie"], r"; Max-Age=43\d\d\d; HttpOnly; SameSite=Strict$"
        )
        self.assertEqual(
            (browser.user["node"], browser.user["s3_url"]), ("n2", self.cluster.endpoint(2))
        )
        self.assertLessEqual(
            {"predastore:GetStatus", "iam:ListUsers"}, set(browser.user["actions"])
        )
        self.assertFalse(
            {"predastore:ListJobs", "iam:CreateUser", "s3:CreateBucket"}
            & set(browser.user["actions"])
        )
        for node in (1, 2, 3):
            self.assertEqual(browser.at(self.url(node)).request("GET", "v1/status").status, 200)

    def test_every_route_rejects_missing_and_ended_sessions_other_origins_and_missing_tokens(
        self,
    ) -> None:
        ended = Browser(self.url(1)).sign_in(*self.root_key)
        self.assertEqual(ended.at(self.url(1)).request("DELETE", "session").status, 204)
        for method, path in [
            *((method, path) for method, path, _ in admin_routes()),
            *CONSOLE_ROUTES,
        ]:
            with self.subTest(f"{method} {path}"):
                self.assertEqual(Browser(self.url(1)).request(method, path).status, 401)
                self.assertEqual(ended.request(method, path).status, 401)
                forgeries = [
                    {"Origin": self.cluster.endpoint(1)},
                    {"Origin": "null"},
                    {"Sec-Fetch-Site": "same-site"},
                ]
                if method != "GET":
                    forgeries += [
                        {"Origin": None},
                        {"X-Predastore-Csrf": None},
                        {"X-Predastore-Csrf": ended.user["csrf_token"]},
                    ]
                for headers in forgeries:
                    response = self.root.request(method, path, headers=headers)
                    self.assertEqual(response.status, 403, headers)
                    self.assertRegex(response.json()["error"], "origin|CSRF")
        forged = Browser(self.url(1), headers={"Origin": self.cluster.endpoint(1)})
        self.assertEqual(forged.try_sign_in(*self.root_key).status, 403)

    def test_every_admin_route_needs_exactly_its_action(self) -> None:
        user = self.new_user()

        def call(method: str, path: str, **statement: Any) -> Response:
            policy = {
                "Version": "2012-10-17",
                "Statement": {"Effect": "Allow", "Resource": "*", **statement},
            }
            self.iam.put_user_policy(
                UserName=user.user["name"], PolicyName="rights", PolicyDocument=json.dumps(policy)
            )
            # Invalid JSON keeps most authorized requests from changing anything.
            return user.request(method, path, None if method == "GET" else b"{")

        for method, path, route in admin_routes():
            action, sessions = route["x-action"], route.get("x-sessions")
            with self.subTest(f"{method} {path}"):
                self.assertEqual(
                    is_denied(call(method, path, NotAction=action)), sessions != "handler"
                )
                self.assertEqual(
                    is_denied(call(method, path, Action=action)), sessions in ("root", "never")
                )
                if sessions in ("root", "never"):
                    self.assertEqual(
                        is_denied(self.root.request(method, path, b"{")), sessions == "never"
                    )

    def test_admin_routes_grant_no_further_privileges(self) -> None:
        bucket = self.bucket("managed")
        operator = self.new_user(allow("predastore:*"))
        for path, body in [
            ("v1/keys", {"root": True}),
            (f"v1/keys/{self.root_key[0]}/rotate", None),
            ("v1/cluster", {"admin": "nodes"}),
            (
                "v1/accounts/root/policies/AdministratorAccess/attach",
                {"user": operator.user["name"]},
            ),
            (f"v1/buckets/{bucket}", {"is_public": True}),
        ]:
            self.assertEqual(operator.request("POST", path, body).status, 403, path)
        self.assertEqual(operator.s3("GET", bucket=bucket).status, 403)
        self.assertEqual(operator.iam("CreateUser", UserName="other").status, 403)

        owner = self.new_user(allow("predastore:SetBucket", Resource=f"arn:aws:s3:::{bucket}"))
        self.assertEqual(
            owner.request("POST", f"v1/buckets/{bucket}", {"quota": "1GiB"}).status, 200
        )
        self.assertEqual(owner.request("POST", "v1/buckets/another", {"quota": "1GiB"}).status, 403)
        remote = self.new_user(
            allow("predastore:*", Condition={"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}})
        )
        self.assertEqual(
            remote.request("GET", "v1/status", headers={"X-Forwarded-For": "10.0.0.1"}).status, 403
        )

        limited = self.root.request(
            "POST", "v1/keys", {"root": True, "policy": allow("predastore:*")}
        ).json()
        limited_root = Browser(self.url(1)).sign_in(
            limited["access_key_id"], limited["secret_access_key"]
        )
        self.assertEqual(limited_root.request("POST", "v1/keys", {"root": True}).status, 403)

    def test_the_root_user_of_another_account_cannot_administer_the_cluster(self) -> None:
        key = self.root.request("POST", "v1/accounts", {"name": "tenant"}).json()
        tenant = Browser(self.url(1)).sign_in(key["access_key_id"], key["secret_access_key"])
        for method, path, route in admin_routes():
            if route.get("x-sessions") != "handler":
                self.assertTrue(
                    is_denied(
                        tenant.request(method, path.replace("accounts/nothing", "accounts/root"))
                    ),
                    path,
                )
        self.assertEqual(tenant.request("GET", "v1/accounts/tenant/users").status, 200)
        self.assertEqual(tenant.iam("CreateUser", UserName="ann").status, 200)

    def test_a_sign_out_ends_only_that_session_on_every_node(self) -> None:
        browser = Browser(self.url(1)).sign_in(*self.root_key)
        copies = [browser.at(self.url(node)) for node in (1, 2, 3)]
        self.assertEqual([copy.s3("GET").status for copy in copies], [200] * 3)
        self.assertEqual(browser.request("DELETE", "session").status, 204)
        self.assertEqual(browser.cookies, {})
        time.sleep(1)  # the documented bound
        self.assertEqual([copy.s3("GET").status for copy in copies], [401] * 3)
        self.assertNotIn("user", copies[2].request("GET", "session").json())
        self.assertEqual(self.root.s3("GET").status, 200)

    def test_a_session_ends_with_its_key(self) -> None:
        for verb in ("disable", "rotate"):
            user = self.new_user(allow("s3:*"))
            self.assertEqual(
                self.root.request("POST", f"v1/keys/{user.user['access_key_id']}/{verb}").status,
                200,
            )
            self.assertEqual(user.s3("GET").status, 401)

    def test_cookies_and_sts_tokens_are_not_interchangeable(self) -> None:
        ((name, value),) = self.root.cookies.items()
        key_id, token = value.split(".")
        issued = client(self.cluster, "sts").get_session_token()["Credentials"]
        for cookie in (
            f"{issued['AccessKeyId']}.{issued['SessionToken']}",
            f"{key_id}.{issued['SessionToken']}",
            f"{key_id}.",
            value[:-8],
        ):
            self.assertEqual(Browser(self.url(1), {name: cookie}).s3("GET").status, 401)
        s3 = client(
            self.cluster,
            "s3",
            {
                "AccessKeyId": key_id,
                "SecretAccessKey": self.root.user["csrf_token"],
                "SessionToken": token,
            },
        )
        self.assertEqual(outcome(s3.list_buckets), "403 SignatureDoesNotMatch")
        self.assertEqual(self.root.iam("GetSessionToken").status, 403)

    def test_failed_sign_ins_are_limited(self) -> None:
        key, secret = self.new_key()
        browser = Browser(self.url(3))
        self.assertEqual(browser.try_sign_in(key, "x" * 20_000).status, 400)
        wrong, unknown = browser.try_sign_in(key, "wrong"), browser.try_sign_in("unknown", secret)
        self.assertEqual((wrong.status, wrong.body), (401, unknown.body))
        statuses = []
        while 429 not in statuses and len(statuses) < 12:
            response = browser.try_sign_in(key, "wrong")
            statuses.append(response.status)
        self.assertEqual((statuses[:3], statuses[-1]), ([401] * 3, 429))
        self.assertGreaterEqual(int(response.headers["Retry-After"]), 1)
        harness.wait_for(
            "the delay has passed", lambda: browser.try_sign_in(key, secret).status == 200, 90
        )

    def test_plain_http_on_a_private_address_names_the_settings(self) -> None:
        origin = "http://192.168.1.5:7979"
        browser = Browser(
            self.url(1),
            headers={"Host": "192.168.1.5:7979", "Origin": origin, "Referer": origin + "/"},
        )
        self.assertIn("console.allow_http", browser.request("GET", "session").json()["refusal"])
        self.assertEqual(browser.try_sign_in(*self.root_key).status, 403)
        self.assertEqual(browser.cookies, {})

    def test_objects_with_any_name_are_stored_and_only_ever_downloaded(self) -> None:
        bucket = self.bucket("names")
        headers = {
            "Content-Type": "text/html",
            "Content-Disposition": "inline",
            "Content-Encoding": "gzip",
            "X-Amz-Meta-Note": "a  b",
        }
        for key in HOSTILE_KEYS:
            with self.subTest(key[:40]):
                self.assertEqual(
                    self.root.s3("PUT", b"<script>", headers, bucket=bucket, key=key).status, 200
                )
                self.assertEqual(
                    self.s3.get_object(Bucket=bucket, Key=key)["Body"].read(), b"<script>"
                )
                got = self.root.s3(
                    "GET", bucket=bucket, key=key, **{"response-content-disposition": "inline"}
                )
                self.assertEqual((got.body, got.headers["x-amz-meta-note"]), (b"<script>", "a  b"))
                self.assertEqual(got.headers.get_all("Content-Type"), ["application/octet-stream"])
                self.assertEqual(
                    got.headers.get_all("Content-Disposition"),
                    [
                        "attachment; filename*=UTF-8''"
                        + urllib.parse.quote(key.rpartition("/")[2], safe="")
                    ],
                )
                self.assertEqual(
                    (got.headers["X-Predastore-Content-Type"], got.headers["Content-Encoding"]),
                    ("text/html", None),
                )
                self.assertEqual(got.headers["X-Content-Type-Options"], "nosniff")
                self.assertIn("sandbox", got.headers["Content-Security-Policy"])
                self.assertEqual(self.root.s3("DELETE", bucket=bucket, key=key).status, 204)
        self.assertEqual(self.root.s3("DELETE", bucket=bucket, key="").status, 400)
        self.assertEqual(self.s3.list_objects_v2(Bucket=bucket)["KeyCount"], 0)

    def test_s3_requests_follow_the_policies_of_the_user_and_the_bucket(self) -> None:
        bucket = self.bucket("homes")
        user = self.new_user(allow("s3:*", Resource=f"arn:aws:s3:::{bucket}/${{aws:username}}/*"))
        own, data = user.user["name"] + "/big", harness.Pattern(1, 3 * harness.MIB).bytes()
        upload = re.findall(
            "<UploadId>(.*)</UploadId>",
            user.s3("POST", bucket=bucket, key=own, uploads="").body.decode(),
        )[0]
        etag = user.s3(
            "PUT", data, bucket=bucket, key=own, uploadId=upload, partNumber="1"
        ).headers["ETag"]
        part = f"<Part><PartNumber>1</PartNumber><ETag>{etag}</ETag></Part>"
        parts = f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>"
        self.assertEqual(
            user.s3("POST", parts.encode(), bucket=bucket, key=own, uploadId=upload).status, 200
        )
        self.assertEqual(
            user.s3("GET", None, {"Range": "bytes=5-"}, bucket=bucket, key=own).body, data[5:]
        )
        self.assertEqual(
            user.s3("PUT", b"", {"If-None-Match": "*"}, bucket=bucket, key=own).status, 412
        )
        self.assertEqual(user.s3("PUT", b"", bucket=bucket, key="other/x").status, 403)
        self.assertEqual(user.request("GET", f"zip?bucket={bucket}").status, 403)
        self.s3.put_bucket_policy(
            Bucket=bucket,
            Policy=allow(
                "s3:GetObject", Effect="Deny", Principal="*", Resource=f"arn:aws:s3:::{bucket}/*"
            ),
        )
        self.assertEqual(user.s3("GET", bucket=bucket, key=own).status, 403)

    def test_derived_keys_are_listed_without_computing_their_access(self) -> None:
        key = self.new_key()[0]
        response = self.root.request("GET", "v1/derived-keys")
        self.assertEqual(response.status, 200)
        self.assert_schema("KeyList", response)
        listed = {each["access_key_id"]: each for each in response.json()["keys"]}
        self.assertIn(self.root_key[0], listed[key]["derived_from"])
        self.assertNotIn("access", listed[key])
        self.assertNotIn(self.root_key[0], listed)

    def test_a_folder_downloads_as_a_zip_file_whose_names_stay_inside_it(self) -> None:
        bucket = self.bucket("folders")
        plain = {
            "empty": b"",
            "sub/": b"",
            "sub/größe +%.bin": harness.Pattern(2, 3 * harness.MIB).bytes(),
        }
        unsafe = ["../up", "/absolute", "a/../../b", "..\\windows", "C:\\x"]
        for name, body in [*plain.items(), *((name, name.encode()) for name in unsafe), ("", b"")]:
            self.s3.put_object(Bucket=bucket, Key="d/" + name, Body=body)
        self.s3.put_object(Bucket=bucket, Key="d2/outside", Body=b"outside")
        entries = self.archive(query(bucket=bucket, prefix="d/"))
        self.assertEqual({name: entries.pop(name) for name in plain}, plain)
        self.assertCountEqual(entries.values(), [name.encode() for name in unsafe])
        for name in entries:
            self.assertFalse(
                {"", ".", ".."} & set(name.split("/")) or {"\\", ":"} & set(name), name
            )
        self.assertCountEqual(
            self.archive(query(bucket=bucket, key="d/empty", folder="d2/")),
            ["d/empty", "d2/outside"],
        )
        self.assertEqual(self.archive(query(bucket=bucket, prefix="nothing/")), {})
        self.assertEqual(
            self.root.request(
                "GET", "zip?" + query(bucket=bucket, prefix="d/", key="d2/outside")
            ).status,
            400,
        )

    def test_small_objects_of_a_zip_file_are_read_concurrently(self) -> None:
        bucket = self.bucket("many-small")
        objects = {f"{number:03}": b"%d" % number * 1000 for number in range(100)}
        objects["050"] *= 200  # streamed between the others
        for key, body in objects.items():
            self.s3.put_object(Bucket=bucket, Key=key, Body=body)
        trace = {"bucket": bucket, "operation": "GetObject", "cursor": ""}
        reads: list[dict[str, Any]] = []

        def poll() -> bool:
            page = self.root.request("POST", "v1/trace", trace).json()
            trace["cursor"] = page["cursor"]
            reads.extend(page["requests"])
            return len(reads) >= len(objects)

        poll()
        self.assertEqual(list(self.archive(query(bucket=bucket)).items()), list(objects.items()))
        harness.wait_for("the trace has all reads", poll)
        self.assertEqual(len(reads), len(objects))
        ends = [each["time_ms"] for each in reads]
        start = min(each["time_ms"] - each["duration_us"] / 1000 for each in reads)
        self.assertGreater(sum(each["duration_us"] for each in reads) / 1000, max(ends) - start + 1)

    def test_a_read_error_fails_the_zip_download(self) -> None:
        bucket = self.bucket("partly-readable")
        for key in "ab":
            self.s3.put_object(Bucket=bucket, Key=key, Body=b"x")
        user = self.new_user(
            allow("s3:*", Resource=[f"arn:aws:s3:::{bucket}", f"arn:aws:s3:::{bucket}/a"])
        )
        with self.assertRaises((http.client.IncompleteRead, ConnectionError)):
            user.request("GET", f"zip?bucket={bucket}")
        self.assertIn(
            f"{bucket}/b", user.request("GET", f"zip?bucket={bucket}&key=b").json()["error"]
        )
        selection = f"bucket={bucket}&unreadable=report".encode()
        check = user.request("POST", "zip/check", selection)
        self.assert_schema("DownloadCheck", check)
        self.assertEqual(check.json()["unreadable"], [{"key": "b", "cause": "access is denied"}])
        # A form sends a line end, and no token.
        form = user.request("POST", "zip", selection + b"\r\n", {"X-Predastore-Csrf": None})
        with zipfile.ZipFile(io.BytesIO(form.body)) as archive:
            self.assertEqual(archive.namelist(), ["a", "NOT-DOWNLOADED.txt"])
        for origin in None, "http://other.test":
            self.assertEqual(user.request("POST", "zip", selection, {"Origin": origin}).status, 403)

    def test_a_share_link_has_the_rights_of_its_user_and_ends_with_the_key(self) -> None:
        bucket, key = self.bucket("shared"), "a b+/../c?d"
        self.s3.put_bucket_versioning(Bucket=bucket, VersioningConfiguration={"Status": "Enabled"})
        version = self.s3.put_object(Bucket=bucket, Key=key, Body=b"old")["VersionId"]
        self.s3.put_object(Bucket=bucket, Key=key, Body=b"new")
        user = self.new_user(allow("s3:GetObject*"))
        request = {"bucket": bucket, "key": key, "seconds": 600}
        link = user.request("POST", "share", request)
        self.assert_schema("ShareLink", link)
        self.assertEqual(fetch(link.json()["url"]).body, b"new")
        self.assertNotIn("/../", link.json()["url"])
        self.assertEqual(
            fetch(
                user.request("POST", "share", request | {"version_id": version}).json()["url"]
            ).body,
            b"old",
        )
        self.assertEqual(
            fetch(self.new_user().request("POST", "share", request).json()["url"]).status, 403
        )
        self.assertEqual(
            user.request("POST", "share", request | {"seconds": 8 * 86400}).status, 400
        )
        self.root.request("POST", f"v1/keys/{user.user['access_key_id']}/disable")
        self.assertEqual(fetch(link.json()["url"]).status, 403)

    def test_the_audit_log_and_jobs_name_the_user(self) -> None:
        user = self.new_user(allow(["predastore:StartJob", "s3:ListAllMyBuckets"]))
        job = user.request("POST", "v1/jobs", {"kind": "rebalance"})
        self.assertEqual(job.status, 200, job.body)
        self.assertIn(user.user["arn"], self.root.request("GET", "v1/jobs").body.decode())
        user.s3("GET")
        user.request("GET", "v1/nodes")
        user.request("DELETE", "session")
        log = self.cluster.config(1).with_name("audit.log")

        def events() -> list[tuple[str, int]]:
            lines = [
                json.loads(line)
                for line in log.read_text().split("\n")[:-1]
                if f'"{user.user["arn"]}"' in line
            ]
            return [
                (line["checks"][0]["action"], line["status"])
                for line in lines
                if line["principal"] == user.user["arn"]
            ]

        harness.wait_for("the sign-out is logged", lambda: len(events()) >= 5, 60)
        self.assertCountEqual(
            events(),
            [
                ("predastore:SignIn", 200),
                ("predastore:StartJob", 200),
                ("s3:ListAllMyBuckets", 200),
                ("predastore:ListNodes", 403),
                ("predastore:SignOut", 204),
            ],
        )
        cookie = next(iter(self.root.cookies.values()))
        self.assertNotIn(cookie, log.read_text())
        self.cluster.expect_not_logged(cookie, 1)

    def test_without_a_quorum_an_open_session_reads_only_the_status(self) -> None:
        # Runs last, because it leaves two nodes stopped.
        unprivileged = self.new_user()
        self.cluster.kill(2)
        self.cluster.kill(3)
        harness.wait_for(
            "the cluster is unavailable",
            lambda: self.root.request("GET", "v1/status").json().get("state") == "unavailable",
            90,
        )
        harness.wait_for(
            "other routes fail", lambda: self.root.request("GET", "v1/nodes").status == 503, 90
        )
        self.assertEqual(self.root.request("GET", "v1/status").status, 200)
        self.assertEqual(self.root.request("GET", "session").json()["user"]["name"], "root")
        self.assertEqual(unprivileged.request("GET", "v1/status").status, 403)
        self.assertIn(
            "predastore status", Browser(self.url(1)).request("GET", "session").json()["refusal"]
        )


if __name__ == "__main__":
    harness.main()
