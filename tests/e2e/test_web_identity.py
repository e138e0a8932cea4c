#!/usr/bin/env python3
"""The token formats of Keycloak and Entra ID, from a provider on loopback that signs any claims."""

import base64
import http.server
import json
import threading
import time
from typing import Any

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa

import harness
from iam_clients import outcome
from one_server import DENIED, OneServerTest, policy, statement

TAGS = "https://aws.amazon.com/tags"


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.name = f"127.0.0.1:{self.server_port}"
        self.url = f"http://{self.name}"
        self.key = rsa.generate_private_key(65537, 2048)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def token(self, claims: dict[str, Any]) -> str:
        standard = {"iss": self.url, "sub": "ann", "aud": "app", "exp": int(time.time()) + 600}
        parts = ({"alg": "RS256", "kid": "one"}, standard | claims)
        text = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        signature = self.key.sign(text.encode(), padding.PKCS1v15(), hashes.SHA256())
        return f"{text}.{base64url(signature)}"


class Handler(http.server.BaseHTTPRequestHandler):
    server: Provider

    def do_GET(self) -> None:
        modulus = base64url(self.server.key.public_key().public_numbers().n.to_bytes(256, "big"))
        kind = "application/json"
        document: Any = {"issuer": self.server.url, "jwks_uri": f"{self.server.url}/keys"}
        if self.path == "/keys":
            kind = "application/jwk-set+json"  # as Kubernetes
            document = {"keys": [{"kty": "RSA", "kid": "one", "e": "AQAB", "n": modulus}]}
        self.send_response(200 if kind in self.headers["Accept"] else 406)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())

    def log_message(self, *_: object) -> None:
        pass


class WebIdentity(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start(PREDASTORE_AUDIT_LOG=self.base / "audit.jsonl")
        self.provider = Provider()
        self.addCleanup(self.provider.server_close)
        self.addCleanup(self.provider.shutdown)
        arn = self.iam.create_open_id_connect_provider(
            Url=self.provider.url, ClientIDList=["app"], ThumbprintList=[]
        )["OpenIDConnectProviderArn"]
        self.principal = {"Federated": arn}
        self.staff = self.role("staff", self.principal, statement("Allow", "s3:*"))

    def sign_in(self, claims: dict[str, Any]) -> Any:
        return self.client("sts").assume_role_with_web_identity(
            RoleArn=self.staff, RoleSessionName="web", WebIdentityToken=self.provider.token(claims)
        )["Credentials"]

    def put(self, claims: dict[str, Any], key: str = "key") -> str:
        s3 = self.client("s3", self.sign_in(claims))
        return outcome(s3.put_object, Bucket="data", Key=key)

    def has(self, claim: str, value: str) -> dict[str, Any]:
        return {"ForAnyValue:StringEquals": {f"{self.provider.name}:{claim}": value}}

    def test_a_trust_policy_tests_nested_claims(self) -> None:
        allow = statement("Allow", "sts:*", None, Principal=self.principal)
        deny = allow | {"Effect": "Deny", "Condition": self.has("realm_access.roles", "guest")}
        self.iam.update_assume_role_policy(RoleName="staff", PolicyDocument=policy(allow, deny))
        self.assertEqual(self.put({"realm_access": {"roles": ["staff"]}}), "ok")
        guest = {"realm_access": {"roles": ["staff", "guest"]}}
        self.assertEqual(outcome(self.sign_in, claims=guest), DENIED)

    def test_a_bucket_policy_denies_by_a_claim_also_if_the_session_omits_it(self) -> None:
        guests = self.has("groups", "guests")
        deny = statement("Deny", "s3:*", "arn:aws:s3:::data/*", Principal="*", Condition=guests)
        self.s3.put_bucket_policy(Bucket="data", Policy=policy(deny))
        many = [f"group-{number}" for number in range(300)]
        self.assertEqual(self.put({"groups": ["staff"]}), "ok")
        self.assertEqual(self.put({"groups": ["staff"], "other": many}), "ok")
        self.assertEqual(self.put({"groups": ["guests"]}), DENIED)
        self.assertEqual(self.put({"groups": [*many, "guests"]}), DENIED)
        second = self.role("second", {"AWS": self.staff}, statement("Allow", "s3:*"))
        for groups, result in ((["staff"], "ok"), (["guests"], DENIED), (many, DENIED)):
            s3 = self.client("s3", self.assume(self.sign_in({"groups": groups}), second))
            self.assertEqual(outcome(s3.put_object, Bucket="data", Key="key"), result)

    def test_session_tags_can_be_nested_or_flattened(self) -> None:
        own = statement("Allow", "s3:*", "arn:aws:s3:::data/${aws:PrincipalTag/team}/*")
        self.iam.put_role_policy(RoleName="staff", PolicyName="p", PolicyDocument=policy(own))
        for claims in (
            {TAGS: {"principal_tags": {"team": ["red"]}}},
            {f"{TAGS}/principal_tags/team": "red", f"{TAGS}/transitive_tag_keys": ["team"]},
        ):
            self.assertEqual(self.put(claims, "red/notes"), "ok")
            self.assertEqual(self.put(claims, "blue/notes"), DENIED)

    def test_the_audit_log_names_the_subject_of_a_chained_session(self) -> None:
        second = self.role("second", {"AWS": self.staff}, statement("Allow", "s3:*"))
        self.client("s3", self.assume(self.sign_in({}), second)).list_buckets()
        file = self.base / "audit.jsonl"
        self.wait_for("the line is written", lambda: '"ListBuckets"' in file.read_text())
        # Another event loop can add the line of an earlier request afterwards.
        (line,) = (
            json.loads(each) for each in file.read_text().splitlines() if '"ListBuckets"' in each
        )
        self.assertEqual(line["source_principal"], self.principal["Federated"] + ":ann")
        self.assertNotIn(self.provider.token({}).split(".")[0], file.read_text())


if __name__ == "__main__":
    harness.main()
