#!/usr/bin/env python3
"""How the console is enabled and reached: its port, HTTPS, nginx and single sign-on."""

import os
import pathlib
import re
import socket
import ssl
import subprocess
import tomllib
import unittest
import urllib.parse
import urllib.request

import harness
import outcomes
import test_single_sign_on as sso
from console_client import Browser, Response, fetch
from console_proxy import Proxy, is_listening
from declared_server import ACCESS_KEY, ROOT_KEY, SECRET_KEY, DeclaredServerTest, kill, s3_client
from iam_clients import allow, client


class ConsolePort(DeclaredServerTest):
    def serve(
        self, *words: str, variables: dict[str, str] | None = None, name: str = "server"
    ) -> subprocess.Popen[bytes]:
        process = self.spawn(
            [harness.BINARY, "server", name, *words], ROOT_KEY | (variables or {}), name
        )
        self.expect_log('"event":"serve"', name)
        return process

    def test_new_servers_on_one_host_print_separate_consoles(self) -> None:
        for name, s3_port, port in (("first", "9000", 7979), ("second", "9100", 8079)):
            self.serve("--s3-port", s3_port, name=name)
            self.expect_log(f"console: http://127.0.0.1:{port}\n", name)
            Browser(f"http://127.0.0.1:{port}/").sign_in(ACCESS_KEY, SECRET_KEY)

    def test_only_the_console_flag_changes_an_existing_configuration(self) -> None:
        kill(self.serve())
        config = self.base / "server/predastore.toml"
        earlier = re.sub(r"(?m)^console = .*\n", "", config.read_text())
        config.write_text(earlier)
        for words, variables, is_on in [
            ((), {}, False),
            (("--console-address", ":7979"), {}, True),
            ((), {"MINIO_CONSOLE_ADDRESS": ":7979", "MINIO_BROWSER": "off"}, False),
        ]:
            server = self.serve(*words, variables=variables)
            self.assertEqual((is_listening(7979), config.read_text()), (is_on, earlier))
            kill(server)
        self.serve("--console", "127.0.0.1:8000")
        self.assertEqual(tomllib.loads(config.read_text())["listen"]["console"], "127.0.0.1:8000")
        self.assertTrue(is_listening(8000))

    def test_a_port_in_use_is_reported_and_s3_still_starts(self) -> None:
        with socket.create_server(("127.0.0.1", 7979)):
            self.serve()
        self.assertRegex(
            self.expect_log("failed to start the console"),
            r"failed to start the console.*--console.*port 7979: Address already in use",
        )
        self.assertEqual(s3_client("127.0.0.1:9000").list_buckets()["Buckets"], [])

    def test_allow_http_permits_sign_in_on_a_private_address(self) -> None:
        self.serve("--listen", ":9000", variables={"PREDASTORE_CONSOLE_ALLOW_HTTP": "true"})
        headers = {"Host": "192.168.1.5:7979", "Origin": "http://192.168.1.5:7979"}
        browser = Browser("http://127.0.0.2:7979/", headers=headers).sign_in(ACCESS_KEY, SECRET_KEY)
        self.assertEqual(
            (browser.s3("GET").status, browser.user["s3_url"]), (200, "http://192.168.1.5:9000")
        )

    def test_nginx_serves_the_console_below_a_path_and_links_name_the_public_endpoint(self) -> None:
        self.serve(
            variables={
                "PREDASTORE_S3_URL": "http://s3.example.com:80",
                "PREDASTORE_BUCKETS": "files",
            }
        )
        browser = Browser(Proxy(self, "http://127.0.0.1:7979/").url).sign_in(ACCESS_KEY, SECRET_KEY)
        self.assertEqual(browser.request("GET", "").status, 200)
        data = harness.Pattern(1, 2 * harness.MIB).bytes()
        self.assertEqual(browser.s3("PUT", data, bucket="files", key="a//b").status, 200)
        link = browser.request(
            "POST", "share", {"bucket": "files", "key": "a//b", "seconds": 2 * 86400}
        ).json()["url"]
        self.assertRegex(link, r"^http://s3\.example\.com/files/a//b\?.*X-Amz-Expires=172800&")
        self.assertEqual(
            fetch(
                link.replace("s3.example.com", "127.0.0.1:9000"), headers={"Host": "s3.example.com"}
            ).body,
            data,
        )


@unittest.skipUnless(sso.HAS_NODE, "node and npm are not installed")
class HttpsAndSingleSignOn(harness.ClusterTest):
    @classmethod
    def setUpClass(cls) -> None:
        harness.enter_ethernet()
        with outcomes.setup("start the identity provider"):
            cls.provider = sso.Provider(cls.addClassCleanup)
        os.environ["SSL_CERT_FILE"] = str(cls.provider.certificate)
        secret = pathlib.Path(cls.provider.certificate).with_name("secret")
        secret.write_text("s3cret +/%\n")
        cls.cluster_options = {
            "nodes": 1,
            "rs": "1+0",
            "tls": True,
            "settings": (
                f'[console]\noidc_issuer = "{cls.provider.issuer}"\noidc_client_id = "console"\n'
                f'oidc_client_secret_file = "{secret}"\n'
                'oidc_name = "Example"\noidc_scopes = "openid groups"\n'
            ),
        }
        super().setUpClass()
        os.environ["AWS_CA_BUNDLE"] = str(cls.cluster.s3_ca)
        iam, name = client(cls.cluster, "iam"), cls.provider.name
        provider = iam.create_open_id_connect_provider(
            Url=cls.provider.issuer, ClientIDList=["console"], ThumbprintList=[]
        )["OpenIDConnectProviderArn"]
        for role, group in (("staff", "staff"), ("auditors", "group-299")):
            iam.create_role(
                RoleName=role,
                AssumeRolePolicyDocument=allow(
                    "sts:AssumeRoleWithWebIdentity",
                    Principal={"Federated": provider},
                    Condition={"ForAnyValue:StringEquals": {f"{name}:groups": group}},
                ),
            )
            iam.put_role_policy(
                RoleName=role,
                PolicyName="home",
                PolicyDocument=allow("s3:*", Resource=f"arn:aws:s3:::home/${{{name}:sub}}/*"),
            )
        cls.s3.create_bucket(Bucket="home")

    def browser(self) -> Browser:
        """Its origin is the redirect URI that the provider knows, as if behind a proxy."""
        return Browser(
            f"https://127.0.0.1:{self.cluster.s3_port - harness.CONSOLE_BELOW}/",
            headers={"Host": "127.0.0.1", "Origin": "https://127.0.0.1"},
            tls=ssl.create_default_context(cafile=self.cluster.s3_ca),
        )

    def authorize(self, browser: Browser, user: str, **options: str) -> dict[str, str]:
        """Signs in at the provider, and returns the code and the state."""
        started = browser.request(
            "POST",
            "session/oidc/start",
            {"provider": "default", "redirect_uri": sso.CALLBACK, **options},
        )
        self.assertEqual(started.status, 200, started.body)
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPCookieProcessor(),
            sso.StopAtCallback(),
            urllib.request.HTTPSHandler(
                context=ssl.create_default_context(cafile=self.provider.certificate)
            ),
        )
        page = opener.open(started.json()["url"], timeout=60)
        for form in ({"prompt": "login", "login": user, "password": "any"}, {"prompt": "consent"}):
            page = opener.open(page.url, urllib.parse.urlencode(form).encode(), timeout=60)
        fields = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(page.headers["Location"]).query))
        return {name: fields[name] for name in ("code", "state")}

    def sign_in(self, browser: Browser, user: str, **options: str) -> Response:
        return browser.request(
            "POST", "session/oidc/finish", self.authorize(browser, user, **options)
        )

    def test_a_user_gets_the_role_that_trusts_it_and_a_secure_cookie(self) -> None:
        browser = self.browser()
        self.assertEqual(
            browser.request("GET", "session").json()["providers"],
            [{"id": "default", "name": "Example"}],
        )
        response = self.sign_in(browser, "ann")
        self.assertRegex(response.headers["Set-Cookie"], "^__Host-.*; Secure$", response.body)
        self.assertRegex(browser.user["arn"], ":assumed-role/staff/ann$")
        self.assertEqual(browser.s3("PUT", b"mine", bucket="home", key="ann/x").status, 200)
        self.assertEqual(browser.s3("PUT", b"", bucket="home", key="bob/x").status, 403)
        self.assertEqual(browser.request("GET", "v1/status").status, 403)

        link = browser.request(
            "POST", "share", {"bucket": "home", "key": "ann/x", "seconds": 86400}
        ).json()
        self.assertEqual(fetch(link["url"], tls=browser.tls).body, b"mine")
        self.assertLessEqual(link["expires_ms"], browser.user["expires_ms"])
        (cookie,) = browser.cookies.values()
        self.assertNotIn(cookie.partition(".")[0], link["url"])

    def test_a_user_with_300_groups_selects_a_role_and_gets_a_small_cookie(self) -> None:
        browser = self.browser()
        self.assertEqual(self.sign_in(browser, "busy").json()["roles"], ["auditors", "staff"])
        self.assertEqual(browser.user, {})
        response = self.sign_in(browser, "busy", role="auditors")
        self.assertLess(len(response.headers["Set-Cookie"]), 4096)
        self.assertRegex(browser.user["arn"], ":assumed-role/auditors/busy$")

    def test_untrusted_users_and_codes_of_other_sign_ins_are_rejected(self) -> None:
        self.assertIn("no role trusts guest", self.sign_in(self.browser(), "guest").json()["error"])
        first, second = self.browser(), self.browser()
        theirs, own = self.authorize(first, "ann"), self.authorize(second, "bob")
        for fields in (theirs, own | {"code": theirs["code"]}):
            self.assertEqual(second.request("POST", "session/oidc/finish", fields).status, 401)
        elsewhere = {"provider": "default", "redirect_uri": "https://example.com/"}
        self.assertEqual(second.request("POST", "session/oidc/start", elsewhere).status, 400)


if __name__ == "__main__":
    if sso.HAS_NODE:
        sso.install()  # before the test leaves the host's network
    harness.main()
