"""An OpenID Connect provider whose responses a test dictates, for input that no real one sends."""

import json
import re
import time
import urllib.parse
from typing import Any

import test_web_identity
from console_client import Browser, Response


class ScriptedProvider(test_web_identity.Provider):
    """Has the client `app`. The nonce serves as the code and as the access token."""

    def __init__(self) -> None:
        super().__init__()
        self.RequestHandlerClass = Handler
        self.scripts: dict[str, tuple[str, Any]] = {}
        self.is_down = False
        self.request: dict[str, str] = {}  # the last one for authorization

    def sign_in(self, browser: Browser, user_info: Any = (), **claims: Any) -> Response:
        """`claims` go into the ID token. `user_info` has further claims, or is an HTTP status."""
        start = {"provider": "sso", "redirect_uri": browser.url}
        started = browser.request("POST", "session/oidc/start", start)
        if started.status != 200:
            return started
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(started.json()["url"]).query))
        self.request = query
        claims = {"sub": "ann", "nonce": query["nonce"], "iat": int(time.time())} | claims
        if not isinstance(user_info, int):
            user_info = {"sub": claims["sub"]} | dict(user_info)
        self.scripts[query["nonce"]] = self.token(claims), user_info
        finish = {"code": query["nonce"], "state": query["state"]}
        return browser.request("POST", "session/oidc/finish", finish)

    def handle_error(self, *_: object) -> None:
        """A node closes the connection of an oversized response."""


class Handler(test_web_identity.Handler):
    server: ScriptedProvider

    def do_GET(self) -> None:
        if self.server.is_down:
            self.respond(503)
        elif self.path == "/keys":
            super().do_GET()
        elif self.path == "/userinfo":
            self.respond(self.server.scripts[self.headers["Authorization"].split()[1]][1])
        else:
            url = self.server.url
            names = ("authorization", "token", "userinfo")
            endpoints = {f"{name}_endpoint": f"{url}/{name}" for name in names}
            self.respond({"issuer": url, "jwks_uri": f"{url}/keys"} | endpoints)

    def do_POST(self) -> None:
        form = self.rfile.read(int(self.headers["Content-Length"])).decode()
        (code,) = urllib.parse.parse_qs(form)["code"]
        self.respond({"id_token": self.server.scripts[code][0], "access_token": code})

    def respond(self, document: Any) -> None:
        self.send_response(document if isinstance(document, int) else 200)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())


def xml_fields(response: Response) -> dict[str, str]:
    assert response.status == 200, response
    return dict(re.findall(r"<(\w+)>([^<]+)", response.body.decode()))


def share(browser: Browser, bucket: str, key: str) -> str:
    """A link for seven days."""
    body = {"bucket": bucket, "key": key, "seconds": 7 * 86400}
    return str(browser.request("POST", "share", body).json()["url"])
