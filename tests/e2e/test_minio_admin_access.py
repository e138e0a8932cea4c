#!/usr/bin/env python3
"""MinIO's admin API grants no more than IAM, and bad input changes nothing."""

import json
import urllib.parse

import harness
import minio_identities as minio
from declared_server import ROOT_KEY, fetch
from iam_clients import outcome
from minio_admin_clients import CHACHA, AdminClient, encrypt, key_of
from one_server import ACCOUNT, DENIED, ROOT, Key, OneServerTest, policy, statement

INVALID = "400 XMinioAdminInvalidArgument"
ARN = f"arn:aws:iam::{ACCOUNT}"
EVERYTHING = minio.policy(minio.ALL)
NEVER = "1970-01-01T00:00:00Z"
CLUSTER_ROUTES = (
    "PUT set-bucket-quota?bucket=data",
    "GET get-bucket-quota?bucket=data",
    "GET datausageinfo",
    "GET info",
)
USER_AND_KEY_ROUTES = (
    "PUT set-user-status?accessKey=app&status=disabled",
    "DELETE remove-user?accessKey=app",
    "GET user-info?accessKey=app",
    "PUT set-user-or-group-policy?isGroup=false&policyName=readwrite&userOrGroup=app",
    "POST update-service-account?accessKey=job",
    "DELETE delete-service-account?accessKey=job",
    "GET info-service-account?accessKey=job",
    "GET info-access-key?accessKey=job",
    "GET list-service-accounts?user=app",
    "GET list-access-keys-bulk?listType=all&users=app",
)
CONFIG_ROUTES = ("PUT set-config-kv", "DELETE del-config-kv", "POST service?action=restart")
OTHER_ROUTES = (
    "PUT add-user?accessKey=app",
    "GET list-users",
    "PUT set-group-status?group=team&status=disabled",
    "GET group?group=team",
    "GET groups",
    "DELETE remove-canned-policy?name=rw",
    "GET info-canned-policy?name=readwrite",
    "GET list-canned-policies",
    "GET idp/builtin/policy-entities",
    "GET idp/builtin/policy-entities?user=app",
)
ROUTES_WITH_THE_TARGET_IN_THE_BODY = (
    "PUT update-group-members",
    "PUT add-canned-policy?name=rw",
    "POST idp/builtin/policy/attach",
    "POST idp/builtin/policy/detach",
    "PUT add-service-account",
)


class Access(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start(PREDASTORE_AUDIT_LOG=self.base / "audit.log")
        self.root = self.admin(ROOT)
        self.assertEqual(self.root.add_user("app"), "ok")

    def admin(self, key: Key) -> AdminClient:
        return AdminClient(self.port, key)

    def assert_denied(self, admin: AdminClient, routes: tuple[str, ...]) -> None:
        """The body is not encrypted, so an attempt to decrypt it would return 400."""
        for route in routes:
            self.assertEqual(admin.send(route, {}).outcome, DENIED, route)

    def user_names(self) -> list[str]:
        return [user["UserName"] for user in self.iam.list_users()["Users"]]

    def test_only_the_operator_configures_targets(self) -> None:
        everything = policy(statement("Allow", ["*", "predastore:*"]))
        self.iam.put_user_policy(UserName="app", PolicyName="all", PolicyDocument=everything)
        administrator = self.iam.create_access_key(UserName="app")["AccessKey"]
        tenant = self.query("account", "create", "tenant")
        for key in administrator, key_of(tenant["access_key_id"], tenant["secret_access_key"]):
            self.assert_denied(self.admin(key), CONFIG_ROUTES)
        self.assertEqual(self.root.send("POST service?action=stop").outcome, "501 NotImplemented")

    def test_every_route_needs_its_permission(self) -> None:
        self.root.add_key("job", targetUser="app")
        self.root.sdk.policy_set("readwrite", user="app")
        bounded = self.user("bounded", statement("Allow", "*"))
        self.iam.put_user_permissions_boundary(
            UserName="bounded", PermissionsBoundary="arn:aws:iam::aws:policy/AmazonS3FullAccess"
        )
        self.root.add_user("locked")
        deny_all = minio.policy(minio.deny("*", "*") | {"Action": "*"})
        self.root.sdk.policy_add("deny-all", policy=deny_all)
        self.root.sdk.policy_set("consoleAdmin,deny-all", user="locked")
        self.assertEqual(self.root.add_key("limited", policy=EVERYTHING), "ok")
        session = self.client("sts").get_session_token()["Credentials"]
        routes = CLUSTER_ROUTES + USER_AND_KEY_ROUTES + OTHER_ROUTES
        for key in (key_of("app"), bounded, key_of("locked"), key_of("limited"), session):
            self.assert_denied(self.admin(key), routes + ROUTES_WITH_THE_TARGET_IN_THE_BODY)

        other = self.admin(self.user("other", statement("Allow", "iam:*", f"{ARN}:user/other")))
        self.assert_denied(other, (*routes, "GET info-service-account?accessKey=none"))
        self.assertEqual(other.attach("app", "consoleAdmin"), DENIED)
        self.assertEqual(other.add_key("new", targetUser="app"), DENIED)
        self.assertEqual(other.send("PUT add-canned-policy?name=p", EVERYTHING).outcome, DENIED)
        self.assertEqual(other.send("PUT update-group-members", {"group": "g"}).outcome, DENIED)
        self.assertEqual(other.add_key("own"), "ok")

    def test_a_request_is_denied_before_its_body_arrives(self) -> None:
        app = self.admin(key_of("app"))
        routes = CLUSTER_ROUTES + CONFIG_ROUTES + USER_AND_KEY_ROUTES + OTHER_ROUTES
        for route in routes + ROUTES_WITH_THE_TARGET_IN_THE_BODY:
            self.assertEqual(app.send(route, {}, withholds_body=True).outcome, DENIED, route)

    def test_each_step_is_decided_with_the_condition_keys_of_iam(self) -> None:
        self.root.sdk.policy_add("rw", policy=EVERYTHING)
        self.root.sdk.group_add("team", ["app"])
        own_policies = {"ArnLike": {"iam:PolicyARN": f"{ARN}:policy/*"}}
        with_boundary = {"Null": {"iam:PermissionsBoundary": "false"}}
        key = self.user(
            "helpdesk",
            statement("Allow", "iam:AttachUserPolicy", Condition=own_policies),
            statement("Allow", "iam:CreateUser", Condition=with_boundary),
            statement("Allow", ["iam:CreateAccessKey", "iam:DeleteUser"]),
        )
        helpdesk = self.admin(key)
        self.assertEqual(helpdesk.add_user("new"), DENIED)
        self.assertEqual(helpdesk.add_user("app", "replaced-secret"), DENIED)
        self.assertEqual(helpdesk.send("DELETE remove-user?accessKey=app").outcome, DENIED)
        for name in ("AdministratorAccess", "consoleAdmin"):
            self.assertEqual(helpdesk.attach("app", "rw", name), DENIED)
        self.assertNotIn("policyName", self.root.sdk.user_info("app"))
        self.assertEqual(helpdesk.attach("app", "rw"), "ok")

    def test_creating_policies_does_not_allow_defining_the_built_in_ones(self) -> None:
        author = self.user("author", statement("Allow", ["iam:CreatePolicy", "iam:TagPolicy"]))
        route = "PUT add-canned-policy?name=readonly"
        self.assertEqual(self.admin(author).send(route, EVERYTHING).outcome, DENIED)
        self.client("iam", author).create_policy(
            PolicyName="readonly",
            PolicyDocument=policy(statement("Allow", "*")),
            Tags=[{"Key": "minio-name", "Value": "readonly"}],
        )
        self.assertEqual(self.root.attach("app", "readonly"), INVALID)
        self.root.sdk.policy_remove("readonly")
        administration = minio.policy({"Effect": "Allow", "Action": ["admin:*"]}, minio.ALL)
        exported = {"readwrite": EVERYTHING, "consoleAdmin": administration}
        self.cli("import", "iam", minio.write_export(self.base / "iam.zip", policies=exported))
        self.assertEqual(self.root.attach("app", "readonly", *exported), "ok")

    def test_keys_and_sessions_cannot_escape_their_limits(self) -> None:
        (self.base / "iam.json").write_text(policy(statement("Allow", "iam:*")))
        limited = self.admin(self.cli_key("key", "create", "--root", "--policy", "iam.json"))
        self.assertEqual(limited.add_key("child"), "ok")
        self.assertEqual(limited.add_user("new"), "ok")
        limited.sdk.policy_set("readwrite", user="new")
        self.assertEqual(limited.add_key("wider", policy=EVERYTHING), DENIED)
        self.assertEqual(limited.add_user("app", "known-secret"), DENIED)
        for document in ({}, EVERYTHING):
            child = self.admin(key_of("child"))
            self.assertEqual(child.edit_key("child", newPolicy=document), DENIED)
        for name in ("child", "new"):
            self.assertEqual(outcome(self.client("s3", key_of(name)).list_buckets), DENIED)

        self.assertEqual(self.root.add_key("brief", expiration="2100-01-01T00:00:00Z"), "ok")
        brief = self.admin(key_of("brief"))
        self.assertEqual(brief.edit_key("brief", newExpiration=NEVER), DENIED)
        self.assertEqual(brief.edit_key("child", newSecretKey="known-secret"), DENIED)
        self.assertIn('"2100-01-01T00:00:00Z"', brief.sdk.add_service_account())

        role = self.role("keys", {"AWS": ACCOUNT}, statement("Allow", "iam:CreateAccessKey"))
        user = self.user("operator", statement("Allow", "sts:AssumeRole"))
        session = self.assume(user, role)
        self.assertEqual(self.admin(session).add_key("job", targetUser="app"), "ok")
        expiry = session["Expiration"].strftime("%Y-%m-%dT%H:%M:%SZ")
        self.assertIn(expiry, self.root.sdk.get_service_account("job"))
        narrowed = self.assume(user, role, Policy=policy(statement("Allow", "*")))
        self.assertEqual(self.admin(narrowed).add_key("other", targetUser="app"), DENIED)

    def test_the_keys_of_root_are_protected(self) -> None:
        self.root.sdk.policy_set("consoleAdmin", user="app")
        self.root.add_key("job")
        app, name = self.admin(key_of("app")), ROOT["AccessKeyId"]
        self.assertEqual((app.add_user("new"), app.send("GET info").outcome), ("ok", "ok"))
        self.assertEqual(app.add_key("mine", targetUser=name), DENIED)
        self.assertEqual(app.edit_key("job", newSecretKey="known-secret"), DENIED)
        for admin in (app, self.root, self.admin(key_of("job"))):
            self.assertEqual(admin.add_user(name), DENIED)
            self.assertEqual(admin.edit_key(name, newStatus="off"), DENIED)
            self.assertEqual(admin.add_key(name), "400 XMinioIAMServiceAccountNotAllowed")
            self.assert_denied(admin, (f"DELETE delete-service-account?accessKey={name}",))
        self.assertEqual(self.user_names(), ["app", "new"])

    def test_a_tenant_manages_only_its_own_account(self) -> None:
        self.root.add_key("job", targetUser="app")
        key = self.cli_key("account", "create", "tenant")
        tenant = self.admin(key)
        self.assert_denied(tenant, CLUSTER_ROUTES)
        for route in USER_AND_KEY_ROUTES:
            self.assertRegex(tenant.send(route).outcome, "^404 XMinio", route)
        for taken in ("app", "job", ROOT["AccessKeyId"]):
            self.assertEqual(tenant.add_user(taken, "known-secret"), INVALID)
            self.assertEqual(tenant.add_key("new", targetUser=taken), "404 XMinioAdminNoSuchUser")
        tenant.add_user("theirs")
        tenant.sdk.policy_set("consoleAdmin", user="theirs")
        self.assertEqual(list(json.loads(tenant.sdk.user_list())), ["theirs"])
        s3 = self.client("s3", key_of("theirs"))
        self.assertEqual(outcome(s3.list_objects_v2, Bucket="data"), DENIED)

        s3.create_bucket(Bucket="minio")
        s3.put_object(Bucket="minio", Key="admin/v3/groups", Body=b"object")
        body = s3.get_object(Bucket="minio", Key="admin/v3/groups")["Body"]
        self.assertEqual(body.read(), b"object")
        self.assertEqual(self.root.sdk.group_list(), "[]")

        self.stop()
        variables = ROOT_KEY | {"PREDASTORE_ROOT_ACCESS_KEY": "theirs"}
        done = self.execute([harness.BINARY, "server", "data"], variables)
        self.assertIn("cannot use theirs as the root key", done.stderr)

    def test_bad_input_changes_nothing(self) -> None:
        route, secret = "PUT add-user?accessKey=new", ROOT["SecretAccessKey"]
        fields = {"secretKey": "new-secret"}
        body = encrypt(fields, secret)
        for damaged, message in (
            (b"", "cannot decrypt"),
            (body[:-1], "cannot decrypt"),
            (body[:32] + b"\3" + body[33:], "cannot decrypt"),
            (encrypt(fields, "another secret"), "cannot decrypt"),
            (bytes(128 * 1024 + 1), "128 KiB"),
            (encrypt([], secret), "JSON object"),
            (encrypt({"secretKey": "short"}, secret), "8 to 256"),
            (encrypt(fields | {"policy": "consoleAdmin"}, secret), "policy is not supported"),
        ):
            self.assertRegex(" ".join(self.root.send(route, damaged)), f"^400 .*{message}")
        self.assertEqual(self.root.add_user("App"), "409 EntityAlreadyExists")
        self.assertEqual(self.user_names(), ["app"])
        self.assertEqual(self.root.send(route, encrypt(fields, secret, CHACHA)).outcome, "ok")

        self.root.sdk.policy_add("rw", policy=EVERYTHING)
        for document, message in (
            (minio.POLICIES["claims"], "statement 2: the resource"),
            (minio.policy(minio.ALL, {"Effect": "Deny", "Action": "admin:*"}), "action admin"),
            (minio.policy(minio.ALL, minio.deny("DeleteObjects", "*")), "s3:DeleteObjects"),
            ({"Statement": []}, "no statement"),
        ):
            self.assertIn(message, self.root.send("PUT add-canned-policy?name=rw", document).text)
            rejected = self.root.add_key("job", policy=document)
            self.assertEqual(rejected, "400 XMinioMalformedIAMPolicy")
        self.assertEqual(json.loads(self.root.sdk.policy_info("rw")), EVERYTHING)
        self.assertEqual(self.root.add_key("job", expiration="1969-01-01T00:00:00Z"), INVALID)
        self.assertEqual(len(self.iam.list_access_keys()["AccessKeyMetadata"]), 1)

        members = {"group": "team", "members": ["app", "none"]}
        for line, document, expected in (
            ("PUT update-group-members", members, "404 XMinioAdminNoSuchUser"),
            ("GET group?group=team", b"", "404 XMinioAdminNoSuchGroup"),
            ("GET info-canned-policy?name=none", b"", "404 XMinioAdminNoSuchPolicy"),
            ("PUT set-bucket-quota?bucket=data", {"quota": -1}, INVALID),
            ("PUT set-bucket-quota?bucket=data", {"rate": 5}, INVALID),
            ("PUT set-bucket-quota?bucket=none", {"quota": 1}, "404 NoSuchBucket"),
        ):
            self.assertEqual(self.root.send(line, document).outcome, expected)
        newer = self.root.send("GET info", version="v4")
        self.assertEqual(newer.outcome, "426 XMinioAdminVersionMismatch")

    def test_requests_are_authenticated_limited_and_audited(self) -> None:
        wrong = self.admin(key_of("app", "wrong-secret"))
        self.assertEqual(wrong.send("GET groups").outcome, "403 SignatureDoesNotMatch")
        unsigned = self.root.send("PUT update-group-members", {"group": "g"}, signs_body=False)
        self.assertEqual(unsigned.outcome, "400 InvalidRequest")
        target = {"Bucket": "minio", "Key": "admin/v3/groups"}
        url = urllib.parse.urlsplit(self.s3.generate_presigned_url("get_object", target))
        self.assertIn("NoSuchBucket", fetch(url.netloc, f"{url.path}?{url.query}")[1])
        self.assertIn(fetch(url.netloc, url.path)[0], (403, 404))
        app = self.admin(key_of("app"))
        self.assertEqual(app.add_user("new"), DENIED)
        self.cli("user", "set", "app", "--requests-per-second", 1)
        self.assertIn("503 SlowDown", (app.send("GET groups").outcome for _ in range(200)))

        def added() -> list[str]:
            lines = self.read_log("audit").split("\n")[:-1]
            return [line for line in lines if "MinioAddUser" in line]

        self.wait_for("the audit lines are written", lambda: len(added()) == 2)
        allowed, denied = sorted(map(json.loads, added()), key=lambda line: line["status"])
        self.assertEqual(allowed["parameters"], {"accessKey": "app", "status": "enabled"})
        self.assertEqual(
            [(check["action"], check["resource"]) for check in allowed["checks"]],
            [("iam:CreateUser", f"{ARN}:user/app"), ("iam:CreateAccessKey", f"{ARN}:user/app")],
        )
        self.assertEqual((denied["api"], denied["decision"]), ("minio-admin", "denied"))
        self.expect_not_logged("app-secret", "audit")
        self.expect_not_logged("app-secret")


if __name__ == "__main__":
    harness.main()
