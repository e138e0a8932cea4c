#!/usr/bin/env python3
"""A server reaches all kinds of external services through tinyproxy."""

import base64
import http.server
import json
import os
import ssl
import subprocess
import threading

import boto3
from botocore.config import Config

import harness
from containers import HAS_MICROMAMBA, conda_prefix, needs_micromamba
from declared_server import ACCESS_KEY, ROOT_KEY, SECRET_KEY, DeclaredServerTest, kill, s3_client
from iam_clients import outcome
from import_support import assert_same_bucket
from s3_store import Store
from vault_server import VaultServer

# Loopback addresses bypass the proxy. This one exists only in the test's network namespace.
HOST = "192.0.2.10"
PROXY, PASSWORD = f"{HOST}:3128", "proxypassword"
SERVER, REMOTE, WEB = "127.0.0.1:9000", f"{HOST}:9100", f"{HOST}:9443"
HINT = f"the proxy {PROXY} from https_proxy, unless no_proxy lists {HOST}"


class Recorder(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.server.text += f"{self.command} {self.path}\n{body.decode()}"
        # A bare line feed, a folded line and an invalid name must not fail the request.
        self.wfile.write(b"HTTP/1.0 200 OK\na: b\r\n c\r\nd e: f\r\ncontent-length: 2\r\n\r\n{}")

    do_POST = do_GET


class ThroughProxy(DeclaredServerTest):
    def setUp(self) -> None:
        super().setUp()
        if os.readlink("/proc/self/ns/net") == os.readlink(f"/proc/{os.getppid()}/ns/net"):
            self.skipTest("needs a network namespace")
        subprocess.run(["ip", "address", "replace", f"{HOST}/32", "dev", "lo"], check=True)
        request = (
            "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 "
            f"-subj /CN=remote -addext subjectAltName=IP:{HOST} -keyout tls.key -out tls.pem"
        )
        self.execute(request.split(), {}).check_returncode()
        (self.base / "proxy.conf").write_text(
            f"Listen {HOST}\nPort 3128\nTimeout 600\nMaxClients 100\nLogLevel Info\n"
            f"BasicAuth node {PASSWORD}\n"
        )
        self.proxy = self.spawn(["tinyproxy", "-d", "-c", "proxy.conf"], {}, "proxy")
        self.expect_log("Accepting connections", "proxy")
        self.variables = ROOT_KEY | {
            "PREDASTORE_DIR": "data",
            "PREDASTORE_LISTEN": SERVER,
            "SSL_CERT_FILE": "tls.pem",
            "http_proxy": f"http://node:{PASSWORD}@{PROXY}",
            "https_proxy": f"http://node:{PASSWORD}@{PROXY}",
        }

    def serve(self, variables: dict, name: str = "server") -> subprocess.Popen:
        server = self.spawn([harness.BINARY, "server"], variables, name)
        health = self.execute([harness.BINARY, "health", "--wait", "60"], variables)
        self.assertEqual(health.returncode, 0, self.log_tail(name))
        return server

    def serve_remote(self, scheme: str) -> Store:
        variables = ROOT_KEY | {"PREDASTORE_DIR": "remote", "PREDASTORE_LISTEN": REMOTE}
        store = Store(f"{scheme}://{REMOTE}", ACCESS_KEY, SECRET_KEY)
        if scheme == "https":
            variables["PREDASTORE_TLS_CERTIFICATE_FILE"] = self.base / "tls.pem"
            variables["PREDASTORE_TLS_KEY_FILE"] = self.base / "tls.key"
            store = store.replace(ca_file=str(self.base / "tls.pem"))
        self.serve(variables, "remote")
        store.create_bucket("photos")
        for key, size in (("empty", 0), ("a/../b c+ü", 100), ("large", 3 * harness.MIB + 1)):
            store.put("photos", key, os.urandom(size))
        return store

    def run_admin(self, *words: str) -> subprocess.CompletedProcess[str]:
        variables = {
            "PREDASTORE_DIR": "data",
            "PREDASTORE_SOURCE_ACCESS_KEY": ACCESS_KEY,
            "PREDASTORE_SOURCE_SECRET_KEY": SECRET_KEY,
        }
        done = self.execute([harness.BINARY, *words], variables)
        self.assertNotIn(PASSWORD, done.stdout + done.stderr)
        self.expect_not_logged(PASSWORD)
        return done

    def command(self, *words: str, code: int = 0) -> str:
        done = self.run_admin(*words)
        printed = done.stdout + done.stderr
        self.assertEqual(done.returncode, code, printed)
        return printed

    def import_photos(self, source: Store, local_name: str) -> None:
        self.command("import", "start", source.endpoint, f"photos={local_name}", "--wait")
        copy = Store(f"http://{SERVER}", ACCESS_KEY, SECRET_KEY)
        assert_same_bucket(source, copy, "photos", local_name)

    def test_an_import_needs_the_proxy_unless_no_proxy_lists_the_source(self) -> None:
        source = self.serve_remote("https")
        server = self.serve(self.variables)
        self.import_photos(source, "proxied")
        self.expect_log(f"CONNECT {REMOTE}", "proxy")
        kill(self.proxy)
        self.assertIn(HINT, self.command("import", "plan", source.endpoint, code=1))
        kill(server)
        self.serve(self.variables | {"no_proxy": "example.org,192.0.2.0/24"})
        self.import_photos(source, "direct")

    def test_imports_and_backups_without_tls_use_http_proxy(self) -> None:
        remote = self.serve_remote("http")
        self.serve(self.variables)
        self.import_photos(remote, "proxied")
        self.expect_log(f"GET {remote.endpoint}/photos/large", "proxy")

        remote.create_bucket("backups")
        (self.base / "key.toml").write_text(
            f"access_key_id = '{ACCESS_KEY}'\nsecret_access_key = '{SECRET_KEY}'\n"
        )
        target = ("--endpoint", remote.endpoint, "--bucket", "backups")
        self.command("meta", "schedule", *target, "--key-file", "key.toml")
        self.expect_log("stored a backup")
        self.expect_log(f"PUT {remote.endpoint}/backups/metadata-", "proxy")

        # The proxy's own error page must not be mistaken for the source's.
        closed_port = self.command("import", "plan", f"http://{WEB}", code=1)
        self.assertIn(f"HTTP 500 (the node uses the proxy {PROXY} from http_proxy", closed_port)
        self.assertIn("use http://", self.command("import", "plan", f"https://{REMOTE}", code=1))

    def test_errors_explain_a_wrong_proxy_url(self) -> None:
        for start, advice in (
            ("http://", "password in the URL of the proxy"),
            ("http://node:wrong@", "password in the URL of the proxy"),
            (f"htp://node:{PASSWORD}@", "its URL is invalid"),
            (f"http://node:{PASSWORD}#@", "its URL is invalid"),
        ):
            server = self.serve(self.variables | {"http_proxy": start + PROXY})
            self.assertIn(advice, self.command("import", "plan", f"http://{REMOTE}", code=1))
            kill(server)

    @needs_micromamba
    def test_vault_needs_the_proxy_unless_no_proxy_lists_it(self) -> None:
        vault = VaultServer(conda_prefix("vault") / "bin/vault", HOST)
        self.addCleanup(vault.close)
        vault.set_up()
        vault.write_token(self.base / "token")
        self.variables |= {
            "PREDASTORE_BUCKETS": "uploads",
            "PREDASTORE_ENCRYPTION": "on",
            "PREDASTORE_VAULT_ADDRESS": vault.address,
            "PREDASTORE_VAULT_TOKEN_FILE": "token",
            "PREDASTORE_VAULT_CA_FILE": vault.ca_file,
        }
        server = self.serve(self.variables)
        put = s3_client(SERVER).put_object(Bucket="uploads", Key="key", Body=b"content")
        self.assertEqual(put["ServerSideEncryption"], "AES256")
        self.expect_log(vault.address.replace("https://", "CONNECT "), "proxy")
        kill(self.proxy)
        self.wait_for_status_text(HINT)
        kill(server)
        self.serve(self.variables | {"no_proxy": HOST})
        stored = s3_client(SERVER).get_object(Bucket="uploads", Key="key")
        self.assertEqual(stored["Body"].read(), b"content")

    def test_the_webhook_and_identity_providers_use_the_proxy(self) -> None:
        web = http.server.HTTPServer((HOST, 9443), Recorder)
        web.text = ""
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.base / "tls.pem", self.base / "tls.key")
        web.socket = tls.wrap_socket(web.socket, server_side=True)
        threading.Thread(target=web.serve_forever, daemon=True).start()
        self.addCleanup(web.server_close)
        self.addCleanup(web.shutdown)
        server = self.serve(self.variables | {"PREDASTORE_AUDIT_WEBHOOK": f"https://{WEB}/audit"})

        session = boto3.Session(ACCESS_KEY, SECRET_KEY, region_name="us-east-1")
        config = Config(retries={"total_max_attempts": 1}, proxies={})
        iam, sts = (
            session.client(name, endpoint_url=f"http://{SERVER}", config=config)
            for name in ("iam", "sts")
        )
        iam.create_open_id_connect_provider(
            Url=f"https://{WEB}", ClientIDList=["app"], ThumbprintList=["0" * 40]
        )
        parts = ({"alg": "RS256"}, {"iss": f"https://{WEB}", "aud": "app", "sub": "a"}, {})
        token = b".".join(base64.urlsafe_b64encode(json.dumps(part).encode()) for part in parts)
        outcome(
            sts.assume_role_with_web_identity,
            RoleArn=f"arn:aws:iam::{sts.get_caller_identity()['Account']}:role/app",
            RoleSessionName="test",
            WebIdentityToken=token.decode().replace("=", ""),
        )
        self.expect_log("is not a discovery document")
        self.wait_for("the sign-in is audited", lambda: "AssumeRoleWithWebIdentity" in web.text)
        server.terminate()
        self.assertEqual(server.wait(60), 0)
        requests = web.text.count("POST /audit\n") + web.text.count("GET /.well-known/")
        self.expect_log(f"CONNECT {WEB}", "proxy", count=requests)


if __name__ == "__main__":
    if HAS_MICROMAMBA:
        conda_prefix("vault")
    harness.main()
