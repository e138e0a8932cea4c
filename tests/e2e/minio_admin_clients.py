"""Clients of MinIO's admin API: mc, minio-py, and single requests with any body."""

import hashlib
import http.client
import json
import os
import pathlib
import subprocess
import sys
import sysconfig
from typing import Any, NamedTuple

import urllib3
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from cryptography.hazmat.primitives.ciphers.aead import AESGCM, ChaCha20Poly1305

import harness
import minio_server
from one_server import Key

sys.path.append(sysconfig.get_path("purelib", "venv", {"base": harness.ROOT / "build/venv-debian"}))
from argon2.low_level import Type, hash_secret_raw
from minio import MinioAdmin
from minio.credentials import StaticProvider

CHACHA, PBKDF2 = 1, 2


def key_of(name: str, secret: str = "") -> Key:
    return {"AccessKeyId": name, "SecretAccessKey": secret or f"{name}-secret"}


def encrypt(document: object, password: str, suite: int = PBKDF2) -> bytes:
    """One fragment. PBKDF2 costs far less than the Argon2id of the real clients."""
    salt, nonce = os.urandom(32), os.urandom(8)
    cipher = (
        AESGCM(hashlib.pbkdf2_hmac("sha256", password.encode(), salt, 8192))
        if suite == PBKDF2
        else ChaCha20Poly1305(hash_secret_raw(password.encode(), salt, 1, 65536, 4, 32, Type.ID))
    )
    associated = b"\x80" + cipher.encrypt(nonce + bytes(4), b"", None)
    fragment = cipher.encrypt(nonce + b"\1\0\0\0", json.dumps(document).encode(), associated)
    return salt + bytes([suite]) + nonce + fragment


class Reply(NamedTuple):
    outcome: str  # "ok", or the status and the error code
    text: str


class AdminClient:
    def __init__(self, port: int, key: Key, region: str = "") -> None:
        self.address, self.region = f"127.0.0.1:{port}", region
        self.credentials = (key["AccessKeyId"], key["SecretAccessKey"], key.get("SessionToken"))
        self.sdk = MinioAdmin(
            endpoint=self.address,
            credentials=StaticProvider(*self.credentials),
            region=region,
            secure=False,
            http_client=urllib3.PoolManager(timeout=120, retries=False),
        )

    def mc(self, directory: pathlib.Path, line: str) -> subprocess.CompletedProcess[str]:
        """The server's alias is `s`."""
        name, secret, _ = self.credentials
        return subprocess.run(
            [minio_server.install() / "mc", "--config-dir", directory / "mc", *line.split()],
            env={"HOME": str(directory), "MC_HOST_s": f"http://{name}:{secret}@{self.address}"},
            cwd=directory,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            encoding="utf-8",
            timeout=120,
            check=False,
        )

    def send(
        self,
        line: str,
        body: object = b"",
        version: str = "v3",
        signs_body: bool = True,
        withholds_body: bool = False,
    ) -> Reply:
        """`line` is the method and the route. Other bodies than bytes are sent as JSON."""
        method, route = line.split()
        data = body if isinstance(body, bytes) else json.dumps(body).encode()
        path = f"/minio/admin/{version}/{route}"
        request = AWSRequest(method, f"http://{self.address}{path}", data=data)
        request.context["client_config"] = Config(s3={"payload_signing_enabled": signs_body})
        S3SigV4Auth(Credentials(*self.credentials), "s3", self.region).add_auth(request)
        connection = http.client.HTTPConnection(self.address, timeout=120)
        headers = {**request.headers, "Content-Length": str(len(data))}
        connection.request(method, path, None if withholds_body else data, headers)
        response = connection.getresponse()
        text = response.read().decode(errors="replace")
        connection.close()
        if response.status < 300:
            return Reply("ok", text)
        return Reply(f"{response.status} {json.loads(text)['Code']}", text)

    def send_encrypted(self, line: str, **fields: Any) -> str:
        return self.send(line, encrypt(fields, self.credentials[1])).outcome

    def add_user(self, name: str, secret: str = "") -> str:
        secret = secret or f"{name}-secret"
        return self.send_encrypted(f"PUT add-user?accessKey={name}", secretKey=secret)

    def add_key(self, name: str, **fields: Any) -> str:
        fields |= {"accessKey": name, "secretKey": f"{name}-secret"}
        return self.send_encrypted("PUT add-service-account", **fields)

    def edit_key(self, name: str, **fields: Any) -> str:
        return self.send_encrypted(f"POST update-service-account?accessKey={name}", **fields)

    def attach(self, user: str, *policies: str) -> str:
        return self.send_encrypted("POST idp/builtin/policy/attach", user=user, policies=policies)
