#!/usr/bin/env python3
"""S3, IAM, STS and the console decide alike, and one account cannot harm another."""

import base64
import datetime
import functools
import hashlib
import json
import re
from typing import Any

import harness
import openapi
from console_client import Browser
from iam_clients import outcome
from one_server import ACCOUNT, DENIED, ROOT, Key, OneServerTest, policy, statement

BUCKETS = "arn:aws:s3:::*"
OWNERS = {"data": "root", "theirs": "tenant"}
ALLOW_ALL = statement("Allow", "*")
# The tests connect from loopback.
FROM_OUTSIDE = {
    "NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"},
    "Bool": {"aws:ViaAWSService": "false"},
}
IN_OWN_ACCOUNT = {"StringEquals": {"aws:ResourceAccount": ACCOUNT}}
# Each is true for every request of these tests.
GLOBAL_CONDITIONS = [
    FROM_OUTSIDE,
    {"Bool": {"aws:SecureTransport": "false"}},
    {"Bool": {"aws:PrincipalIsAWSService": "false"}},
    {"StringEquals": {"aws:RequestedRegion": "us-east-1"}},
    IN_OWN_ACCOUNT,
    {"DateGreaterThan": {"aws:CurrentTime": "2020-01-01T00:00:00Z"}},
    {"NumericGreaterThan": {"aws:EpochTime": 1}},
    {"StringLike": {"aws:UserAgent": "*"}},
]


@functools.cache
def admin_routes(bucket: str) -> list[tuple[str, str]]:
    """Every route that a policy governs. The file is generated from the route table."""
    names = {"name": bucket, "bucket": bucket, "account": OWNERS[bucket]}
    return [
        (method.upper(), re.sub(r"\{(\w+)\}", lambda m: names.get(m[1], "nothing"), path[1:]))
        for path, operations in openapi.load()["paths"].items()
        for method, operation in operations.items()
        if path.startswith("/v1/")
        and method != "parameters"
        and operation.get("x-sessions") != "handler"
    ]


def iam_actions() -> list[tuple[str, dict[str, str]]]:
    """Every row of the IAM action table, with the parameter that names its entity."""
    table = (harness.ROOT / "src/api/iam/action_table.cc").read_text()
    actions = []
    for name, mode, kind in re.findall(r'\{"(\w+)", \w+, (\w+), k(\w+)', table):
        target = {"Policy": "PolicyArn", "Provider": "OpenIDConnectProviderArn"}
        if mode == "create":
            target = {"Provider": "Url"}
        if mode not in ("sts", "session", "web_session"):
            fields = {} if mode == "list" else {target.get(kind, f"{kind}Name"): "nothing"}
            actions.append((name, fields))
    return actions


def s3_requests(bucket: str) -> list[tuple[str, dict[str, str]]]:
    """A request for every operation of the router on a bucket or an object."""
    table = (harness.ROOT / "src/api/s3/operation_table.cc").read_text()
    rows = set(re.findall(r'"([A-Z]+)",\s+(bucket|object)((?:,\s+"[^"]*"){0,2})', table))
    requests = []
    for method, scope, selectors in sorted(rows):
        if method != "OPTIONS":
            fields = dict(pair.partition("=")[::2] for pair in re.findall(r"[\w=-]+", selectors))
            fields |= {name: "1" for name in ("partNumber", "uploadId") if name in fields}
            key = {"key": "secret"} if scope == "object" else {}
            requests.append((method, {"bucket": bucket} | key | fields))
    return requests


def is_denied(browser: Browser, method: str, fields: dict[str, str]) -> bool:
    """Any other error, such as a missing body, shows that the request passed authorization."""
    body, headers = None, {}
    if "renameObject" in fields:
        headers["x-amz-rename-source"] = "/other"
    if "delete" in fields:  # Each key is authorized separately.
        body = b"<Delete><Object><Key>secret</Key></Object></Delete>"
        headers["Content-MD5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
    response = browser.s3(method, body, headers, **fields)
    return response.status in (403, 501) or any(
        code in response.body for code in (b"AccessDenied", b"BucketAlreadyExists")
    )


class Tenants(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start(PREDASTORE_AUDIT_LOG=self.base / "audit.jsonl")
        self.tenant = self.cli_key("account", "create", "tenant")
        self.client("s3", self.tenant).create_bucket(Bucket="theirs")
        self.client("s3", self.tenant).put_object(Bucket="theirs", Key="secret")
        self.s3.put_object(Bucket="data", Key="secret")

    def allowed_routes(self, browser: Browser, bucket: str) -> list[tuple[str, str]]:
        routes = admin_routes(bucket)
        self.assertGreater(len(routes), 80)
        return [
            (method, path)
            for method, path in routes
            if browser.request(method, path, None if method == "GET" else {}).status != 403
        ]

    def allowed_iam_actions(self, browser: Browser) -> list[str]:
        actions = iam_actions()
        self.assertGreater(len(actions), 80)
        return [name for name, fields in actions if browser.iam(name, **fields).status != 403]

    def allowed_s3_requests(self, browser: Browser, bucket: str) -> list[object]:
        requests = s3_requests(bucket)
        self.assertGreater(len(requests), 100)
        return [each for each in requests if not is_denied(browser, *each)]

    def test_no_api_opens_the_bucket_of_another_account(self) -> None:
        callers = {
            "all actions on buckets": [statement("Allow", "*", BUCKETS)],
            "NotAction on buckets": [
                {"Effect": "Allow", "NotAction": "s3:Delete*", "Resource": BUCKETS}
            ],
            "NotAction on everything": [{"Effect": "Allow", "NotAction": "iam:*", "Resource": "*"}],
            "everything in the own account": [statement("Allow", "*", Condition=IN_OWN_ACCOUNT)],
            "nothing in other accounts": [
                ALLOW_ALL,
                statement(
                    "Deny", "*", Condition={"StringNotEquals": IN_OWN_ACCOUNT["StringEquals"]}
                ),
            ],
            "NotResource": [{"Effect": "Allow", "Action": "*", "NotResource": "arn:aws:s3:::x"}],
        }
        for number, (name, statements) in enumerate(callers.items()):
            with self.subTest(name):
                browser = self.console(self.user(f"user{number}", *statements))
                self.assertEqual(browser.s3("GET", bucket="data").status, 200)
                self.assertEqual(self.allowed_routes(browser, "theirs"), [])
                self.assertEqual(self.allowed_s3_requests(browser, "theirs"), [])
        for key in (self.tenant, self.user("admin", ALLOW_ALL, root=self.tenant)):
            browser = self.console(key)
            self.assertEqual(self.allowed_routes(browser, "data"), [])
            self.assertEqual(self.allowed_s3_requests(browser, "data"), [])

    def test_administration_needs_its_service_or_everything(self) -> None:
        for number, grant in enumerate((ALLOW_ALL, statement("Allow", "predastore:Get*", BUCKETS))):
            browser = self.console(self.user(f"user{number}", grant))
            self.assertEqual(browser.request("GET", "v1/buckets/theirs").status, 200)

    def test_an_address_restriction_covers_every_route_and_action(self) -> None:
        deny = statement("Deny", "*", Condition=FROM_OUTSIDE)
        browser = self.console(self.user("admin", ALLOW_ALL, deny))
        self.assertEqual(self.allowed_routes(browser, "data"), [])
        self.assertEqual(self.allowed_iam_actions(browser), [])
        self.assertEqual(self.allowed_s3_requests(browser, "data"), [])

    def test_all_apis_have_the_same_global_condition_keys(self) -> None:
        key = self.user("caller")
        role = self.role("any", {"AWS": ACCOUNT}, ALLOW_ALL)
        s3, iam, sts = (self.client(service, key) for service in ("s3", "iam", "sts"))
        browser = self.console(key)
        browser.headers["User-Agent"] = "test"
        for condition in GLOBAL_CONDITIONS:
            document = policy(statement("Allow", "*", Condition=condition))
            self.iam.put_user_policy(UserName="caller", PolicyName="p", PolicyDocument=document)
            with self.subTest(condition):
                self.assertEqual(outcome(s3.head_bucket, Bucket="data"), "ok")
                self.assertEqual(outcome(iam.list_users), "ok")
                self.assertEqual(outcome(sts.assume_role, RoleArn=role, RoleSessionName="id"), "ok")
                self.assertEqual(browser.request("GET", "v1/buckets/data").status, 200)

    def test_a_full_account_blocks_no_other_account_and_can_still_revoke(self) -> None:
        iam = self.client("iam", self.tenant)
        key = self.user("app", ALLOW_ALL, root=self.tenant)
        trust = policy(statement("Allow", "sts:AssumeRole", None, Principal={"AWS": key["Arn"]}))
        iam.create_role(RoleName="deploy", AssumeRolePolicyDocument=trust)
        count = 0
        for size in (20000, 200):
            document = policy(statement("Allow", "s3:GetObject", "arn:aws:s3:::" + "x" * size))
            while (
                outcome(iam.create_policy, PolicyName=f"p{count}", PolicyDocument=document) == "ok"
            ):
                count += 1
                self.assertLess(count, 600, "the account has no limit")
        self.assertEqual(
            outcome(iam.create_user, UserName="u" * 64, Path=f"/{'x' * 500}/"), "409 LimitExceeded"
        )

        self.assume(self.user("other"), self.role("r", {"AWS": "*"}, ALLOW_ALL))
        self.console(self.tenant)
        self.cli("role", "revoke", "deploy", "--account", "tenant")
        deny = policy(statement("Deny", "*"))
        iam.put_user_policy(UserName="app", PolicyName="stop", PolicyDocument=deny)
        iam.update_access_key(UserName="app", AccessKeyId=key["AccessKeyId"], Status="Inactive")
        iam.delete_policy(PolicyArn=key["Arn"].replace("user/app", "policy/p0"))
        iam.create_user(UserName="fits-again")

    def limited_root_key(self, *words: object) -> Key:
        return self.cli_key("key", "create", "--root", *words)

    def test_a_key_policy_limits_the_keys_and_sessions_of_other_identities(self) -> None:
        self.user("admin", ALLOW_ALL)
        role = self.role("admin", {"AWS": ACCOUNT}, ALLOW_ALL)
        file = self.base / "no-deletes.json"
        file.write_text(policy(ALLOW_ALL, statement("Deny", "s3:DeleteObject")))
        limited = self.limited_root_key("--policy", file)
        session = self.assume(limited, role)
        created = [
            self.client("iam", creator).create_access_key(UserName="admin")["AccessKey"]
            for creator in (limited, session)
        ]
        for key in (session, *created):
            s3 = self.client("s3", key)
            self.assertEqual(outcome(s3.put_object, Bucket="data", Key="k"), "ok")
            self.assertEqual(outcome(s3.delete_object, Bucket="data", Key="k"), DENIED)
        narrowed = self.assume(ROOT, role, Policy=policy(statement("Allow", "iam:*")))
        self.assertEqual(
            outcome(self.client("iam", narrowed).create_access_key, UserName="admin"), DENIED
        )

    def test_a_chained_session_keeps_the_session_policy(self) -> None:
        role = self.role("admin", {"AWS": ACCOUNT}, ALLOW_ALL)
        no_deletes = policy(ALLOW_ALL, statement("Deny", "s3:DeleteObject"))
        parent = self.assume(ROOT, role, Policy=no_deletes)
        s3 = self.client("s3", self.assume(parent, role))
        self.assertEqual(outcome(s3.put_object, Bucket="data", Key="k"), "ok")
        self.assertEqual(outcome(s3.delete_object, Bucket="data", Key="k"), DENIED)

    def test_each_session_policy_of_a_chain_limits_the_last_session(self) -> None:
        role = self.role("admin", {"AWS": ACCOUNT}, ALLOW_ALL)
        session = ROOT
        for action in ("s3:GetObject", "s3:DeleteObject", "*"):
            allow = statement("Allow", ["sts:AssumeRole", "s3:PutObject", action])
            session = self.assume(session, role, Policy=policy(allow))
        s3 = self.client("s3", self.assume(session, role))
        self.assertEqual(outcome(s3.put_object, Bucket="data", Key="k"), "ok")
        self.assertEqual(outcome(s3.get_object, Bucket="data", Key="k"), DENIED)
        self.assertEqual(outcome(s3.delete_object, Bucket="data", Key="k"), DENIED)

    def test_a_key_expires_with_its_session_unless_the_role_can_change_its_own_trust(self) -> None:
        self.user("app")
        for name, action in (("limited", "iam:CreateAccessKey"), ("admin", "iam:*")):
            role = self.role(name, {"AWS": ACCOUNT}, statement("Allow", action))
            session = self.assume(ROOT, role, DurationSeconds=900)
            created = self.client("iam", session).create_access_key(UserName="app")["AccessKey"]
            keys = {key["access_key_id"]: key for key in self.query("key", "ls")["keys"]}
            self.assertEqual(
                keys[created["AccessKeyId"]].get("expires_ms") or 0,
                session["Expiration"].timestamp() * 1000 if name == "limited" else 0,
            )

    def test_no_credential_outlives_its_key_or_session(self) -> None:
        self.user("admin", ALLOW_ALL)
        role = self.role("admin", {"AWS": ACCOUNT}, ALLOW_ALL)
        first = self.assume(ROOT, role, DurationSeconds=900)
        self.assertEqual(self.assume(first, role)["Expiration"], first["Expiration"])

        expiring = self.limited_root_key("--expires", "1h")
        created = self.client("iam", expiring).create_access_key(UserName="admin")["AccessKey"]
        ends = {
            key["access_key_id"]: key.get("expires_ms") for key in self.query("key", "ls")["keys"]
        }
        self.assertEqual(ends[created["AccessKeyId"]], ends[expiring["AccessKeyId"]])
        self.assertEqual(
            self.console(expiring).request("POST", "v1/keys", {"root": True}).status, 403
        )

    def test_a_deny_that_can_never_match_is_rejected(self) -> None:
        bucket = "arn:aws:s3:::data"
        prefix = {"StringLike": {"s3:prefix": "private/*"}}
        misspelled = {"StringEquals": {"s3:x-amz-acls": "public-read"}}
        for deny in (
            statement("Deny", "s3:DeleteObject", bucket),
            statement("Deny", "s3:DeleteBucket", f"{bucket}/*"),
            statement("Deny", "s3:GetObject", f"{bucket}/*", Condition=prefix),
            statement("Deny", "s3:PutObject", f"{bucket}/*", Condition=misspelled),
        ):
            with self.subTest(deny):
                self.assertEqual(
                    outcome(self.iam.create_policy, PolicyName="p", PolicyDocument=policy(deny)),
                    "400 MalformedPolicyDocument",
                )
                document = policy(deny | {"Principal": "*"})
                self.assertEqual(
                    outcome(self.s3.put_bucket_policy, Bucket="data", Policy=document),
                    "400 MalformedPolicy",
                )
        document = policy(statement("Deny", "s3:*", bucket, Principal={"AWS": "123456789012"}))
        self.assertEqual(
            outcome(self.s3.put_bucket_policy, Bucket="data", Policy=document),
            "400 MalformedPolicy",
        )

    def test_status_lists_a_stored_deny_that_can_never_match(self) -> None:
        self.cli("account", "create", "gone", "--id", "123456789012")
        document = policy(
            statement("Deny", "s3:*", "arn:aws:s3:::data", Principal={"AWS": "123456789012"})
        )
        self.s3.put_bucket_policy(Bucket="data", Policy=document)
        self.cli("account", "rm", "gone")
        self.start()
        self.wait_for_problem("policy of bucket data")
        self.s3.put_bucket_policy(Bucket="data", Policy=document)  # unchanged
        self.s3.delete_bucket_policy(Bucket="data")
        self.wait_for("the warning ends", lambda: "never match" not in self.problems())

    def test_status_reports_buckets_that_it_has_not_checked(self) -> None:
        for number in range(600):
            self.s3.create_bucket(Bucket=f"bucket-{number}")
        self.start()
        self.wait_for_problem("not checked yet", code="check_unknown")
        self.wait_for("the scan ends", lambda: "not checked yet" not in self.problems())

    def test_a_policy_shows_the_current_names_of_its_principals(self) -> None:
        self.s3.put_object(Bucket="data", Key="report")
        original = self.user("app")
        principal = {"AWS": original["Arn"]}
        grant = statement("Allow", "s3:GetObject", "arn:aws:s3:::data/*", Principal=principal)
        self.s3.put_bucket_policy(Bucket="data", Policy=policy(grant))
        self.role("r", principal, ALLOW_ALL)
        self.iam.update_user(UserName="app", NewUserName="renamed")
        newcomer = self.user("app")

        def principals() -> set[str]:
            documents = (
                json.loads(self.s3.get_bucket_policy(Bucket="data")["Policy"]),
                self.iam.get_role(RoleName="r")["Role"]["AssumeRolePolicyDocument"],
            )
            return {each["Statement"][0]["Principal"]["AWS"] for each in documents}

        renamed = self.iam.get_user(UserName="renamed")["User"]
        self.assertEqual(principals(), {renamed["Arn"]})
        shown = self.s3.get_bucket_policy(Bucket="data")["Policy"]
        self.s3.put_bucket_policy(Bucket="data", Policy=shown)
        for key, expected in ((original, "ok"), (newcomer, DENIED)):
            head = self.client("s3", key).get_object
            self.assertEqual(outcome(head, Bucket="data", Key="report"), expected)
        self.cli("user", "rm", "renamed")
        self.assertEqual(principals(), {renamed["UserId"]})

    def test_the_audit_log_links_sessions_to_users_and_records_grants(self) -> None:
        user = self.user("ann")
        session = self.assume(user, self.role("ops", {"AWS": user["Arn"]}, ALLOW_ALL))
        administrator = "arn:aws:iam::aws:policy/AdministratorAccess"
        self.client("iam", session).attach_user_policy(UserName="ann", PolicyArn=administrator)
        file = self.base / "audit.jsonl"

        def by_operation() -> dict[str, Any]:
            complete = file.read_text().split("\n")[:-1]
            return {line.get("operation"): line for line in map(json.loads, complete)}

        # Each event loop adds its line after the response, so the lines can be in any order.
        wanted = {"CreateAccessKey", "AssumeRole", "AttachUserPolicy"}
        self.wait_for("the lines are written", lambda: wanted <= by_operation().keys())
        lines, text = by_operation(), file.read_text()

        issued = lines["AssumeRole"]["result"]
        self.assertEqual(issued["access_key_id"], session["AccessKeyId"])
        self.assertEqual(
            datetime.datetime.fromisoformat(issued["expiration"]), session["Expiration"]
        )
        self.assertEqual(lines["CreateAccessKey"]["result"]["access_key_id"], user["AccessKeyId"])
        attached = lines["AttachUserPolicy"]
        self.assertEqual(attached["parameters"], {"UserName": "ann", "PolicyArn": administrator})
        self.assertEqual(attached["source_principal"], user["Arn"])
        self.assertEqual(attached["source_access_key_id"], user["AccessKeyId"])
        for secret in (
            user["SecretAccessKey"],
            session["SecretAccessKey"],
            session["SessionToken"],
        ):
            self.assertNotIn(secret, text)

    def test_tools_find_no_other_credentials_before_they_delete_a_user(self) -> None:
        self.iam.create_user(UserName="leaver")
        for call in (self.iam.get_login_profile, self.iam.delete_login_profile):
            self.assertEqual(outcome(call, UserName="leaver"), "404 NoSuchEntity")
        for call, element in (
            (self.iam.list_ssh_public_keys, "SSHPublicKeys"),
            (self.iam.list_mfa_devices, "MFADevices"),
            (self.iam.list_signing_certificates, "Certificates"),
            (self.iam.list_service_specific_credentials, "ServiceSpecificCredentials"),
        ):
            self.assertEqual(call(UserName="leaver")[element], [])
            self.assertEqual(outcome(call, UserName="unknown"), "404 NoSuchEntity")
        self.assertEqual(self.iam.list_virtual_mfa_devices()["VirtualMFADevices"], [])


if __name__ == "__main__":
    harness.main()
