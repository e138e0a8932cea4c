#!/usr/bin/env python3
"""AssumeRoleWithWebIdentity with ID tokens from npm's oidc-provider, which runs over HTTPS."""
import json
import os
import pathlib
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.parse
import urllib.request

import harness
import node_packages
import outcomes
from iam_clients import allow, client, outcome

PACKAGE = "oidc-provider@9.17.0"
CALLBACK = "https://127.0.0.1/callback"  # never requested


def install():
    return node_packages.install("e2e-oidc", "oidc_provider.mjs", PACKAGE)


class StopAtCallback(urllib.request.HTTPErrorProcessor):
    def https_response(self, request, response):
        if response.headers.get("Location", "").startswith(CALLBACK):
            return response
        return super().https_response(request, response)


class Provider:
    def __init__(self, add_cleanup, host="127.0.0.1"):
        directory = pathlib.Path(tempfile.mkdtemp(prefix="predastore-oidc-"))
        add_cleanup(shutil.rmtree, directory)
        self.certificate, key, issuer = (directory / name for name in ("cert", "key", "issuer"))
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=provider", "-addext",
                        f"subjectAltName=IP:{host}", "-keyout", key, "-out", self.certificate],
                       check=True, capture_output=True)
        process = subprocess.Popen(["node", install(), self.certificate, key, issuer, host],
                                   stdout=subprocess.DEVNULL)
        add_cleanup(process.wait)
        add_cleanup(process.kill)
        self.issuer = harness.wait_for("the provider listens",
                                       lambda: issuer.exists() and issuer.read_text(), 120)
        self.name = self.issuer.removeprefix("https://")

    def id_token(self, user, client_id="RS256"):
        """Runs the authorization code flow as a browser would."""
        browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(), StopAtCallback(),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate)))

        def post(url, **fields):
            return browser.open(url, urllib.parse.urlencode(fields).encode(), timeout=60)

        application = {"client_id": client_id, "redirect_uri": CALLBACK}
        request = {"response_type": "code", "scope": "openid groups", **application}
        page = browser.open(f"{self.issuer}/auth?{urllib.parse.urlencode(request)}", timeout=60)
        page = post(page.url, prompt="login", login=user, password="any")
        callback = urllib.parse.urlsplit(post(page.url, prompt="consent").headers["Location"])
        return json.load(post(f"{self.issuer}/token", grant_type="authorization_code",
                              code=urllib.parse.parse_qs(callback.query)["code"][0],
                              client_secret="secret", **application))["id_token"]


HAS_NODE = shutil.which("node") and shutil.which("npm")


@unittest.skipUnless(HAS_NODE, "node and npm are not installed")
class SingleSignOn(harness.ClusterTest):
    cluster_options = {"nodes": 1, "rs": "1+0"}

    @classmethod
    def setUpClass(cls):
        os.environ["CLAIMS_IN_TOKEN"] = "1"
        with outcomes.setup("start the identity provider"):
            cls.provider = Provider(cls.addClassCleanup)
        os.environ["SSL_CERT_FILE"] = str(cls.provider.certificate)
        super().setUpClass()
        cls.iam, cls.sts = client(cls.cluster, "iam"), client(cls.cluster, "sts")
        name = cls.provider.name
        cls.role = cls.iam.create_role(RoleName="staff", AssumeRolePolicyDocument=allow(
            "sts:AssumeRoleWithWebIdentity", Principal={"Federated": cls.register(cls.provider)},
            Condition={"ForAnyValue:StringEquals": {f"{name}:groups": "staff"}}))["Role"]["Arn"]
        cls.iam.put_role_policy(RoleName="staff", PolicyName="home", PolicyDocument=allow(
            "s3:*", Resource=f"arn:aws:s3:::home/${{{name}:sub}}/*"))
        cls.s3.create_bucket(Bucket="home")

    @classmethod
    def register(cls, provider):
        return cls.iam.create_open_id_connect_provider(
            Url=provider.issuer, ClientIDList=["RS256", "PS256", "ES256", "EdDSA"],
            ThumbprintList=[])["OpenIDConnectProviderArn"]

    def assume(self, token):
        return self.sts.assume_role_with_web_identity(RoleArn=self.role, RoleSessionName="web",
                                                      WebIdentityToken=token)

    def test_each_algorithm_works_although_the_provider_also_has_an_ed25519_key(self):
        for algorithm in ("RS256", "PS256", "ES256"):
            session = self.assume(self.provider.id_token("ann", algorithm))
            self.assertEqual(session["SubjectFromWebIdentityToken"], "ann")
            s3 = client(self.cluster, "s3", session["Credentials"])
            self.assertEqual(outcome(s3.put_object, Bucket="home", Key="ann/x"), "ok")
            self.assertEqual(outcome(s3.put_object, Bucket="home", Key="bob/x"), "403 AccessDenied")

    def test_other_groups_and_altered_tokens_are_rejected(self):
        guest = self.provider.id_token("guest")
        self.assertEqual(outcome(self.assume, token=guest), "403 AccessDenied")
        altered = self.provider.id_token("ann").rpartition(".")[0] + "." + guest.rpartition(".")[2]
        for token in (altered, self.provider.id_token("ann", "EdDSA")):
            self.assertEqual(outcome(self.assume, token=token), "400 InvalidIdentityToken")
        self.cluster.expect_not_logged(guest, 1)

    def test_a_provider_with_an_untrusted_certificate_is_rejected(self):
        provider = Provider(self.addCleanup)
        self.register(provider)
        self.assertEqual(outcome(self.assume, token=provider.id_token("ann")),
                         "400 IDPCommunicationError")


if __name__ == "__main__":
    if HAS_NODE:
        install()  # before the test leaves the host's network
    harness.main()
