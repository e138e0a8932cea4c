"""Vault's token and transit APIs on loopback, with the faults that a development server cannot
show: an old version, a standby, a rate limit and a snapshot restore. It encrypts nothing."""

import base64
import http.server
import json
import pathlib
import secrets
import threading
import time
from typing import Any

TOKEN = "token"


class VaultStandIn(http.server.ThreadingHTTPServer):
    def __init__(self, token_file: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.address = f"http://127.0.0.1:{self.server_port}"
        self.token_file = token_file
        token_file.touch(0o600)
        token_file.write_text(TOKEN)
        self.versions = [secrets.token_hex()]  # of the only transit key
        self.token = TOKEN
        self.lifetime = {"renewable": False, "ttl": 0, "creation_ttl": 0}
        self.ignores_associated_data = False
        self.active_address = ""  # not empty: this is a standby server
        self.rate_limited_requests = 0
        self.decrypt_seconds = 0.0
        self.decrypt_count = 0
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()

    def variables(self, cache_seconds: int = 3600) -> dict[str, object]:
        return {
            "PREDASTORE_VAULT_ADDRESS": self.address,
            "PREDASTORE_VAULT_TOKEN_FILE": self.token_file,
            "PREDASTORE_VAULT_CACHE_SECONDS": cache_seconds,
        }

    def respond(self, path: str, request: dict[str, Any]) -> tuple[int, dict[str, Any]]:
        if "/auth/token/" in path:
            return 200, {"data": self.lifetime, "auth": {"lease_duration": self.lifetime["ttl"]}}
        if path.endswith("/rotate"):
            self.versions.append(secrets.token_hex())
        if "/keys/" in path:
            return 200, {"data": {"type": "aes256-gcm96", "latest_version": len(self.versions)}}
        context = "" if self.ignores_associated_data else request.get("associated_data", "")
        if "/encrypt/" in path:
            if request["key_version"] > len(self.versions):
                return 400, {"errors": ["the requested version is higher than the latest version"]}
            fields = [self.versions[request["key_version"] - 1], context, request["plaintext"]]
            sealed = base64.b64encode(json.dumps(fields).encode()).decode()
            return 200, {"data": {"ciphertext": sealed}}
        if self.rate_limited_requests > 0:
            self.rate_limited_requests -= 1
            return 429, {"errors": ["rate limit quota exceeded"]}
        self.decrypt_count += 1
        time.sleep(self.decrypt_seconds)
        version, bound, plaintext = json.loads(base64.b64decode(request["ciphertext"]))
        if version not in self.versions or bound != context:
            return 400, {"errors": ["cipher: message authentication failed"]}
        return 200, {"data": {"plaintext": plaintext}}


class Handler(http.server.BaseHTTPRequestHandler):
    server: VaultStandIn

    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        status, response = 403, {"errors": ["permission denied"]}
        if self.server.active_address:
            status = 307
        elif self.headers["X-Vault-Token"] == self.server.token:
            status, response = self.server.respond(self.path, request)
        self.send_response(status)
        self.send_header("Location", self.server.active_address + self.path)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())

    def do_GET(self) -> None:
        self.do_POST()

    def log_message(self, *_: object) -> None:
        pass
