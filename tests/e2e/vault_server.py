"""A real `vault server -dev` with TLS on loopback, from conda-forge."""

import contextlib
import json
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator
from typing import Any

import harness

ROOT_TOKEN = "root-token-of-the-test"
# The policy of docs/guides/encryption.md.
POLICY = """
path "transit/keys/predastore*"       { capabilities = ["read"] }
path "transit/keys/predastore/rotate" { capabilities = ["update"] }
path "transit/encrypt/predastore*"    { capabilities = ["update"] }
path "transit/decrypt/predastore*"    { capabilities = ["update"] }
"""


class VaultServer:
    def __init__(self, program: pathlib.Path, host: str = "127.0.0.1") -> None:
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="predastore-vault-"))
        self.ca_file = self.dir / "vault-ca.pem"
        listen = f"{host}:{harness.free_s3_port(2)}"
        self.address = f"https://{listen}"
        self._log = self.dir / "vault.log"
        with self._log.open("w") as log:
            self._process = subprocess.Popen(
                [
                    program,
                    "server",
                    "-dev",
                    "-dev-tls",
                    f"-dev-tls-cert-dir={self.dir}",
                    f"-dev-listen-address={listen}",
                    f"-dev-root-token-id={ROOT_TOKEN}",
                    "-dev-no-store-token",
                ],
                stdout=log,
                stderr=log,
                env={"HOME": str(self.dir)},
            )

    def wait_until_started(self) -> None:
        harness.wait_for("Vault has started", lambda: "Root Token:" in self._log.read_text(), 120)

    def set_up(self) -> None:
        self.wait_until_started()
        self.call("sys/mounts/transit", type="transit")
        self.call("transit/keys/predastore", type="aes256-gcm96")
        self.call("sys/policies/acl/predastore", policy=POLICY)

    def call(self, path: str, method: str = "POST", **fields: object) -> Any:
        request = urllib.request.Request(
            f"{self.address}/v1/{path}",
            json.dumps(fields).encode() if method == "POST" else None,
            {"X-Vault-Token": ROOT_TOKEN},
            method=method,
        )
        tls = ssl.create_default_context(cafile=self.ca_file)
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls)
        )
        with opener.open(request, timeout=60) as response:
            return json.loads(response.read() or "{}")

    def write_token(self, file: pathlib.Path, period: str = "1h") -> str:
        created = self.call("auth/token/create", policies=["predastore"], period=period)
        file.write_text(created["auth"]["client_token"] + "\n")
        return created["auth"]["client_token"]

    @contextlib.contextmanager
    def stopped(self) -> Iterator[None]:
        """Suspends the process, because a development server loses its keys when it exits."""
        self._process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    @contextlib.contextmanager
    def sealed(self) -> Iterator[None]:
        self.call("sys/seal")
        try:
            yield
        finally:
            self.call("sys/unseal", key=re.findall(r"Unseal Key: (\S+)", self._log.read_text())[0])

    def close(self) -> None:
        self._process.kill()
        self._process.wait()
        shutil.rmtree(self.dir)
