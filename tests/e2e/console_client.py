"""An HTTP client that sends what a browser on the console's page would send."""

import dataclasses
import http.client
import json
import ssl
import urllib.parse
from typing import Any


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


def query(**parameters: str) -> str:
    return urllib.parse.urlencode(parameters, quote_via=urllib.parse.quote)


def fetch(
    url: str,
    method: str = "GET",
    body: bytes | None = None,
    headers: dict[str, str] | None = None,
    tls: ssl.SSLContext | None = None,
) -> Response:
    parts = urllib.parse.urlsplit(url)
    if parts.scheme == "https":
        connection: http.client.HTTPConnection = http.client.HTTPSConnection(
            parts.netloc, timeout=90, context=tls
        )
    else:
        connection = http.client.HTTPConnection(parts.netloc, timeout=90)
    try:
        connection.request(
            method, url.removeprefix(f"{parts.scheme}://{parts.netloc}"), body, headers or {}
        )
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read())
    finally:
        connection.close()


@dataclasses.dataclass
class Browser:
    url: str  # of the page, with the final slash
    cookies: dict[str, str] = dataclasses.field(default_factory=dict)
    user: dict[str, Any] = dataclasses.field(default_factory=dict)
    headers: dict[str, str] = dataclasses.field(default_factory=dict)
    tls: ssl.SSLContext | None = None

    def at(self, url: str) -> "Browser":
        """The same session at another node."""
        return dataclasses.replace(self, url=url, cookies=dict(self.cookies))

    def headers_for(self, method: str) -> dict[str, str]:
        headers = {"Referer": self.url, "Cookie": "; ".join(map("=".join, self.cookies.items()))}
        if method not in ("GET", "HEAD"):
            headers["Origin"] = "{}://{}".format(*urllib.parse.urlsplit(self.url))
            headers["X-Predastore-Csrf"] = self.user.get("csrf_token", "")
        return headers | self.headers

    def request(
        self, method: str, path: str, body: Any = None, headers: dict[str, str | None] | None = None
    ) -> Response:
        """A header with the value None is omitted. A body other than bytes is sent as JSON."""
        if body is not None and not isinstance(body, bytes):
            body = json.dumps(body).encode()
        merged = self.headers_for(method) | (headers or {})
        response = fetch(
            self.url + path,
            method,
            body,
            {name: value for name, value in merged.items() if value},
            self.tls,
        )
        for header in response.headers.get_all("Set-Cookie", []):
            name, _, value = header.partition(";")[0].partition("=")
            self.cookies[name] = value
            if not value:
                del self.cookies[name]
        if path.startswith("session") and response.status == 200:
            self.user = response.json().get("user", self.user)
        return response

    def try_sign_in(self, key: str, secret: str) -> Response:
        return self.request("POST", "session", {"access_key_id": key, "secret_access_key": secret})

    def sign_in(self, key: str, secret: str) -> "Browser":
        response = self.try_sign_in(key, secret)
        assert response.status == 200, response
        return self

    def s3(
        self,
        method: str,
        body: bytes | None = None,
        headers: dict[str, str | None] | None = None,
        **parameters: str,
    ) -> Response:
        return self.request(method, "s3?" + query(**parameters), body, headers)

    def iam(self, action: str, **parameters: str) -> Response:
        return self.s3(
            "POST",
            query(Action=action, **parameters).encode(),
            {"Content-Type": "application/x-www-form-urlencoded"},
        )
