#!/usr/bin/env python3
"""Single sign-on for people: unusual claims, the lifetime of keys, and MinIO's variables."""

import datetime
import hashlib
import pathlib
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from unittest import mock

import harness
import minio_identities as minio
from console_client import Browser, Response, fetch, query
from iam_clients import outcome
from minio_admin_clients import AdminClient
from one_server import DENIED, ROOT, Key, OneServerTest, policy, statement
from scripted_provider import ScriptedProvider, share, xml_fields

DAY = 86400
CLIENT_SECRET = "Zq7-client-secret-of-the-test"


class PeopleTest(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.provider = self.enterContext(ScriptedProvider())
        self.addCleanup(self.provider.shutdown)
        self.addresses = iter(range(1, 255))

    def start(self, *words: object, **variables: object) -> None:
        super().start(*words, PREDASTORE_TRUSTED_PROXIES="127.0.0.1", **variables)

    def browser(self) -> Browser:
        """Each claims another address, because failed sign-ins are throttled."""
        url = f"http://127.0.0.1:{self.port - harness.CONSOLE_BELOW}/"
        return Browser(url, headers={"X-Forwarded-For": f"192.0.2.{next(self.addresses)}"})

    def sign_in(self, user_info: Any = (), **claims: Any) -> Browser:
        browser = self.browser()
        response = self.provider.sign_in(browser, user_info, **claims)
        self.assertTrue(browser.user, response)
        return browser

    def expect_rejection(self, text: str, user_info: Any = (), **claims: Any) -> None:
        response = self.provider.sign_in(self.browser(), user_info, **claims)
        self.assertIn(text, response.json().get("error", ""), response)

    def write(self, key: Key) -> str:
        return outcome(self.client("s3", key).put_object, Bucket="data", Key="a", Body=b"text")


class People(PeopleTest):
    def setUp(self) -> None:
        super().setUp()
        self.start()
        secret = self.base / "secret"
        secret.write_text(CLIENT_SECRET)
        self.cli("sso", "set", self.provider.url, "--client-id=app", "--client-secret-file", secret)
        self.cli("group", "create", "writers", "--sso-group", "staff", "--read-write", "data")
        self.ann = self.sign_in({"groups": ["staff"]})
        self.key = xml_fields(self.ann.iam("CreateAccessKey"))
        self.assertEqual(self.write(self.key), "ok")

    def groups(self) -> list[str]:
        return sorted(
            each["GroupName"] for each in self.iam.list_groups_for_user(UserName="ann")["Groups"]
        )

    def test_each_sign_in_replaces_the_mapped_groups_unless_its_claims_are_in_doubt(self) -> None:
        self.cli("group", "create", "readers", "--sso-group", "cn=a,dc=b", "--read", "data")
        self.cli("group", "create", "manual")
        self.cli("group", "add-user", "manual", "ann")
        self.expect_rejection("another subject", {"sub": "bob", "groups": []})
        self.expect_rejection("failed to reach", 500)
        self.expect_rejection("failed to reach", {"groups": [], "padding": "x" * harness.MIB})
        self.expect_rejection("overage claim", _claim_names={"groups": "src1"})
        self.expect_rejection("audience", {"azp": "app"}, aud="other", groups=[])
        self.expect_rejection("expired", exp=1, groups=[])
        self.assertEqual((self.groups(), self.write(self.key)), (["manual", "writers"], "ok"))

        self.sign_in({"groups": ["staff"]}, groups="cn=a,dc=b")
        self.assertEqual((self.groups(), self.write(self.key)), (["manual", "readers"], DENIED))
        many = [f"{number:036}" for number in range(1000)]
        self.sign_in(groups=[*many, "staff", "cn=a,dc=b"])
        self.assertEqual(self.groups(), ["manual", "readers", "writers"])
        self.expect_rejection("and 980 more", groups=many)
        self.assertEqual(self.groups(), ["manual"])
        self.assertEqual(self.ann.s3("GET", bucket="data").status, 401)
        self.expect_rejection('no value of the claim "groups"')

        # Ann can end her suspension herself, so a revocation must still name her keys.
        helpdesk = self.client("iam", self.user("helpdesk", statement("Allow", "iam:*")))
        derived = helpdesk.create_access_key(UserName="ann")["AccessKey"]["AccessKeyId"]
        self.assertIn(derived, self.cli("user", "disable", "helpdesk").stderr)

    def test_a_user_belongs_to_its_subject_and_never_to_a_name(self) -> None:
        staff = {"groups": ["staff"]}
        self.assertEqual(self.sign_in(staff, preferred_username="new").user["name"], "ann")
        self.assertEqual(self.sign_in(staff, sub="2", preferred_username="a b").user["name"], "a-b")
        self.user("app")
        AdminClient(self.port, ROOT).add_user("a-b")
        self.assertEqual(self.iam.list_access_keys(UserName="a-b")["AccessKeyMetadata"], [])
        for name in ("ANN", "a/b", "app", "root"):
            self.expect_rejection("belongs to another", staff, sub="3", preferred_username=name)
        self.expect_rejection("The provider sent: guests", sub="guest", groups=["guests"])
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda _: self.sign_in(staff, sub="bob"), range(4)))
        names = [user["UserName"] for user in self.iam.list_users()["Users"]]
        self.assertEqual(names, ["a-b", "ann", "app", "bob"])
        self.assertIn("can sign in again", self.cli("user", "rm", "bob").stderr)
        for subject in "张伟", "李娜", "José", "Josè":
            self.assertRegex(self.sign_in(staff, sub=subject).user["name"], "-[0-9a-f]{8}$")

        self.assertEqual(self.ann.iam("CreateAccessKey", UserName="app").status, 403)
        self.assertEqual(outcome(self.client("iam", self.key).create_access_key), DENIED)
        self.ann.iam("DeleteAccessKey", AccessKeyId=self.key["AccessKeyId"])
        self.assertEqual(self.write(self.key), "403 InvalidAccessKeyId")

    def test_a_disabled_user_and_a_removed_provider_end_all_access(self) -> None:
        link = share(self.ann, "data", "a")
        self.assertEqual(fetch(link).body, b"text")
        self.cli("user", "disable", "ann")
        self.expect_rejection("is disabled", groups="staff")
        self.assertEqual(self.write(self.key), "403 InvalidAccessKeyId")
        self.cli("user", "enable", "ann")
        self.assertEqual((self.write(self.key), fetch(link).status), ("ok", 400))
        self.assertEqual(self.ann.s3("GET", bucket="data").status, 401)

        link = share(self.sign_in(groups="staff"), "data", "a")
        self.assertNotIn(CLIENT_SECRET, self.cli("sso", "show", "--json").stdout)
        self.assertEqual(self.cli("sso", "rm", check=False).returncode, 2)
        self.cli("sso", "rm", "--yes")
        self.assertIn("already off", self.cli("sso", "rm", "--yes", check=False).stderr)
        self.assertEqual((self.write(self.key), fetch(link).status), (DENIED, 403))
        self.stop()
        for text, exit_code in (self.provider.url, 0), (CLIENT_SECRET, 1):
            self.assertEqual(subprocess.call(["grep", "-rqF", text, self.base / "data"]), exit_code)

    def test_a_provider_that_is_down_stops_only_sign_ins(self) -> None:
        wrong = self.cli("sso", "set", self.provider.url + "/x", "--client-id=app", check=False)
        self.assertIn(f"Use exactly that URL: {self.provider.url}", wrong.stderr)
        self.cli("sso", "set", f"{self.provider.url}/.well-known/openid-configuration")
        file = self.base / "apply.toml"
        file.write_text(f'[sso]\nclient_id = "app"\nurl = "{self.provider.url}/typo"')
        self.assertIn("people have signed in", self.cli("apply", file, check=False).stderr)
        file.write_text(f'[sso]\nclient_id = "app"\nurl = "{self.provider.url}"\nclaim = "x"')
        self.assertIn("suspend the keys", self.cli("apply", file, "--dry-run").stdout)
        self.provider.is_down = True
        self.start()
        self.assertEqual(self.write(self.key), "ok")
        self.assertEqual(
            self.browser().request("GET", "session").json()["providers"][0]["id"], "sso"
        )
        self.expect_rejection("failed to reach", groups="staff")
        self.wait_for_status(lambda status: "identity_provider" in str(status["problems"]))
        self.cli("sso", "set", "--scopes", "email,groups")
        self.provider.is_down = False
        self.sign_in(groups="staff")
        self.assertEqual(self.provider.request["scope"], "openid email groups")

    def test_keys_and_links_outlast_the_session_but_not_30_days(self) -> None:
        link, library = share(self.ann, "data", "a"), self.base / "clock.so"
        source = pathlib.Path(__file__).with_name("shifted_clock.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source], check=True)
        signer = mock.Mock(wraps=datetime, timezone=datetime.timezone)
        for module in {"botocore.auth", "botocore.crt.auth"} & sys.modules.keys():
            self.enterContext(mock.patch(f"{module}.datetime", signer))

        def move_to(day: int) -> None:
            days = self.base / f"days{day}"
            days.write_bytes(bytes(day))
            self.start(LD_PRELOAD=library, SHIFTED_CLOCK=days)
            signer.datetime.utcnow.return_value = datetime.datetime.fromtimestamp(
                time.time() + day * DAY, datetime.UTC
            )

        move_to(6)
        self.sign_in(sub="bob", groups="staff", exp=time.time() + 7 * DAY)  # rotates token keys
        self.assertEqual((self.write(self.key), fetch(link).body), ("ok", b"text"))
        self.assertEqual(self.ann.s3("GET", bucket="data").status, 401)
        move_to(31)
        with self.assertRaisesRegex(Exception, "AccessDenied.*must sign in"):
            self.client("s3", self.key).get_object(Bucket="data", Key="a")
        self.assertRegex(self.cli("key", "ls").stdout, self.key["AccessKeyId"] + " +suspended")
        self.sign_in(groups="staff", exp=time.time() + 32 * DAY)
        self.assertRegex(self.cli("key", "ls").stdout, self.key["AccessKeyId"] + " +enabled")
        self.assertEqual(self.write(self.key), "ok")


class MinioVariables(PeopleTest):
    def start_with(self, suffix: str = "", **values: str) -> None:
        # The document's address need not be the issuer's.
        url = f"{self.provider.url}/internal/.well-known/openid-configuration"
        values |= {"CONFIG_URL": url, "CLIENT_ID": "app", "CLIENT_SECRET": CLIENT_SECRET}
        self.start(**{f"MINIO_IDENTITY_OPENID_{key}{suffix}": values[key] for key in values})
        # A slow node serves before it has stored them.
        self.wait_for("the variables are stored", lambda: not self.problems(code="sso_variables"))

    def exchange(self, claims: dict[str, Any], **more: str) -> Response:
        token = self.provider.token({"iat": int(time.time())} | claims)
        form = query(Action="AssumeRoleWithWebIdentity", WebIdentityToken=token, **more)
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        return fetch(f"{self.endpoint()}/", "POST", form.encode(), headers)

    def test_the_claim_names_policies_and_sts_needs_no_role(self) -> None:
        self.start_with(SCOPES="openid,minio")
        old = {"policy": "diagnostics, readwrite,", "iat": int(time.time()) - 100}
        session = xml_fields(self.exchange(old))
        self.assertEqual(self.exchange({}).status, 403)
        for wrong in ({"aud": "other"}, {"iss": "https://other.test"}):
            self.assertEqual(self.exchange(old | wrong).status, 400)
        self.assertEqual(self.exchange({"sub": "bob", "policy": "AdministratorAccess"}).status, 403)
        self.assertEqual(self.write(session), "ok")
        self.assertEqual(outcome(self.client("sts", session).get_session_token), DENIED)
        limited = xml_fields(self.exchange(old, Policy=policy(statement("Allow", "iam:*"))))
        self.assertEqual(self.write(limited), DENIED)
        self.assertEqual(outcome(self.client("iam", limited).create_access_key), DENIED)

        browser = self.sign_in(policy=["readonly"])
        self.assertEqual(self.provider.request["redirect_uri"], f"{browser.url}oauth_callback")
        self.assertEqual(self.provider.request["scope"], "openid minio")
        self.assertEqual(self.exchange(old).status, 403)
        self.assertEqual(self.write(session), DENIED)

    def test_neither_a_tag_nor_a_later_policy_changes_what_a_claim_grants(self) -> None:
        self.start_with()
        tags = [{"Key": "minio-name", "Value": "readonly"}]
        substitute = "readonly-" + hashlib.sha256(b"readonly").hexdigest()[:8]
        for name, effect, claim in (
            (substitute, "Allow", "readonly"),
            ("frozen", "Deny", "readwrite,frozen"),
        ):
            document = policy(statement(effect, "s3:PutObject"))
            self.iam.create_policy(PolicyName=name, PolicyDocument=document, Tags=tags)
            self.assertEqual(self.write(xml_fields(self.exchange({"policy": claim}))), DENIED)

    def test_a_missing_policy_rejects_a_sign_in_unless_a_group_stands_in(self) -> None:
        self.start_with()
        key = xml_fields(self.sign_in(policy="readwrite").iam("CreateAccessKey"))
        self.assertEqual(self.exchange({"sub": "bob", "policy": "readwrite,frozen"}).status, 403)
        self.expect_rejection("might deny access: frozen.", policy="readwrite,frozen")
        self.assertEqual(self.write(key), DENIED)
        self.cli("group", "create", "staff", "--sso-group", "staff")
        self.sign_in(policy="readwrite,staff")
        self.expect_rejection("might deny access: ReadOnly.", policy="ReadOnly,staff")
        self.cli("group", "create", "others", "--sso-group", "*")
        self.expect_rejection("no policy grants", policy="frozen")
        name = self.sign_in(policy="readwrite,frozen").user["name"]
        self.assertEqual(self.write(key), "ok")
        self.assertEqual(self.query("user", "show", name)["groups"], ["others"])

    def test_a_renamed_policy_still_denies_and_an_altered_name_is_unique(self) -> None:
        self.start_with(ROLE_POLICY="readwrite,deny:data")
        self.expect_rejection("does not exist")
        denial = minio.policy(statement("Deny", ["s3:PutObject"], ["arn:aws:s3:::*"]))
        export = minio.write_export(self.base / "iam.zip", policies={"deny:data": denial})
        self.cli("import", "iam", export)
        self.assertEqual(self.write(xml_fields(self.exchange({}))), DENIED)
        for name, expected in ("a b", "^a-b-[0-9a-f]{8}$"), ("a-b", "^a-b$"):
            self.assertRegex(self.sign_in(sub=name, preferred_username=name).user["name"], expected)

    def test_a_role_policy_replaces_the_claim(self) -> None:
        self.start_with("_PRIMARY", ROLE_POLICY="readwrite")
        session = xml_fields(self.exchange({}, RoleArn="arn:minio:iam:::role/any"))
        self.assertEqual(self.write(session), "ok")
        self.start_with("_PRIMARY", ROLE_POLICY="readonly")
        self.assertEqual(self.write(session), DENIED)
        self.assertEqual(self.write(xml_fields(self.exchange({"policy": "readwrite"}))), DENIED)
        self.start()
        self.wait_for_status(lambda status: "sso_variables" in str(status["problems"]))


if __name__ == "__main__":
    harness.main()
