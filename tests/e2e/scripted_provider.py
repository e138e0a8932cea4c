"""An OpenID Connect provider whose responses a test dictates, for input that no real one sends.

It rejects every request that the specifications or a known provider reject.
"""

import base64
import hashlib
import json
import re
import time
import urllib.parse
from typing import Any

import test_web_identity
from console_client import Browser, Response

Fields = dict[str, str]


class ScriptedProvider(test_web_identity.Provider):
    """Has the client `app`, which is public without a secret. The nonce serves as the code and as
    the access token. A test can move the issuer by giving `url` a path."""

    def __init__(self, secret: str = "") -> None:
        super().__init__()
        self.RequestHandlerClass = Handler
        self.secret = secret
        self.takes_secret_in_form = False  # A client is registered for one method.
        self.scripts: dict[str, tuple[str, Any]] = {}
        self.unused_codes: dict[str, Fields] = {}  # with their authorization requests
        self.is_down = False
        self.request: Fields = {}  # the last one for authorization
        self.user_info_count = 0

    def sign_in(self, browser: Browser, user_info: Any = (), **claims: Any) -> Response:
        """`claims` go into the ID token. `user_info` has further claims, or is an HTTP status."""
        start = {"provider": "sso", "redirect_uri": browser.url}
        started = browser.request("POST", "session/oidc/start", start)
        if started.status != 200:
            return started
        query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(started.json()["url"]).query))
        required = {"response_type": "code", "client_id": "app", "code_challenge_method": "S256"}
        assert required.items() <= query.items() and "openid" in query["scope"].split(), query
        self.request = self.unused_codes[query["nonce"]] = query
        claims = {"sub": "ann", "nonce": query["nonce"], "iat": int(time.time())} | claims
        if not isinstance(user_info, int):
            user_info = {"sub": claims["sub"]} | dict(user_info)
        self.scripts[query["nonce"]] = self.token(claims), user_info
        finish = {"code": query["nonce"], "state": query["state"]}
        return browser.request("POST", "session/oidc/finish", finish)

    def check_token_request(self, form: Fields, authorization: str) -> tuple[str, str] | None:
        """Returns an OAuth error and its description."""
        if authorization and form.keys() & {"client_id", "client_secret"}:  # as Okta
            return "invalid_request", "The request has two kinds of client credentials"
        client = [form.get("client_id", ""), form.get("client_secret", "")]
        if authorization:
            pair = base64.b64decode(authorization.removeprefix("Basic ")).decode()
            client = [urllib.parse.unquote_plus(each) for each in pair.split(":")]
        if client != ["app", self.secret]:
            return "invalid_client", "The client id or secret is wrong"
        if bool(authorization) != (bool(self.secret) and not self.takes_secret_in_form):
            return "invalid_client", "The client is registered for another method"
        if form.get("grant_type") != "authorization_code":
            return "unsupported_grant_type", "Only the code flow is enabled"
        request = self.unused_codes.pop(form.get("code", ""), None)
        if not request or form.get("redirect_uri") != request["redirect_uri"]:
            return "invalid_grant", "The code is used, or belongs to another redirect URI"
        verifier = form.get("code_verifier", "")
        challenge = test_web_identity.base64url(hashlib.sha256(verifier.encode()).digest())
        if not re.fullmatch(r"[\w.~-]{43,128}", verifier) or challenge != request["code_challenge"]:
            return "invalid_grant", "PKCE verification failed"
        return None

    def handle_error(self, *_: object) -> None:
        """A node closes the connection of an oversized response."""


class Handler(test_web_identity.Handler):
    server: ScriptedProvider

    def do_GET(self) -> None:
        if self.server.is_down:
            self.respond(503)
        elif self.path.endswith("/keys"):
            self.path = "/keys"
            super().do_GET()
        elif self.path.endswith("/userinfo"):
            self.server.user_info_count += 1
            token = self.headers.get("Authorization", "").removeprefix("Bearer ")
            self.respond(self.server.scripts.get(token, ("", 401))[1])
        else:
            url = self.server.url
            names = ("authorization", "token", "userinfo")
            endpoints = {f"{name}_endpoint": f"{url}/{name}" for name in names}
            self.respond({"issuer": url, "jwks_uri": f"{url}/keys"} | endpoints)

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        pairs = urllib.parse.parse_qsl(body, keep_blank_values=True)
        form = dict(pairs)
        error: tuple[str, str] | None = ("invalid_request", "The body is not a valid form")
        is_form = self.headers["Content-Type"] == "application/x-www-form-urlencoded"
        if is_form and len(form) == len(pairs):
            error = self.server.check_token_request(form, self.headers.get("Authorization", ""))
        if error:
            status = 401 if error[0] == "invalid_client" else 400
            self.respond({"error": error[0], "error_description": error[1]}, status)
        else:
            code = form["code"]
            self.respond({"id_token": self.server.scripts[code][0], "access_token": code})

    def respond(self, document: Any, status: int = 200) -> None:
        self.send_response(document if isinstance(document, int) else status)
        self.end_headers()
        self.wfile.write(json.dumps(document).encode())


def xml_fields(response: Response) -> dict[str, str]:
    assert response.status == 200, response
    return dict(re.findall(r"<(\w+)>([^<]+)", response.body.decode()))


def share(browser: Browser, bucket: str, key: str) -> str:
    """A link for seven days."""
    body = {"bucket": bucket, "key": key, "seconds": 7 * 86400}
    return str(browser.request("POST", "share", body).json()["url"])
