"""Clients for `GET /BUCKET?changes` and MinIO's `GET /BUCKET?events`."""

import contextlib
import http.client
import json
import urllib.parse
from collections.abc import Iterator
from typing import Any

import sigv4
from s3_store import Response, Store


def request_changes(store: Store, bucket: str, **query: str) -> Response:
    fields = {name.replace("_", "-"): value for name, value in query.items()}
    return store.request("GET", bucket, query={"changes": "", **fields})


def changes(store: Store, bucket: str, **query: str) -> Any:
    response = request_changes(store, bucket, **query)
    assert response.status == 200, response
    return json.loads(response.body)


def keys_of(page: Any) -> list[str]:
    return [change["key"] for change in page["changes"]]


@contextlib.contextmanager
def listen(store: Store, bucket: str, **query: str) -> Iterator[Iterator[Any]]:
    """The lines of a stream, which includes every object that is created from now on."""
    host = urllib.parse.urlsplit(store.endpoint).netloc
    fields = sorted({"events": "s3:ObjectCreated:*", "ping": "3600", **query}.items())
    text = urllib.parse.urlencode(fields, quote_via=urllib.parse.quote)
    headers, _, _ = sigv4.Signer(store.env).sign(
        "GET", f"/{bucket}", host, "UNSIGNED-PAYLOAD", (), text
    )
    with contextlib.closing(http.client.HTTPConnection(host, timeout=120)) as connection:
        connection.request("GET", f"/{bucket}?{text}", headers=dict(headers))
        response = connection.getresponse()
        assert response.status == 200, response.read()
        yield map(json.loads, response)


def next_message(lines: Iterator[Any]) -> Any:
    """The next record, or the error that ends the stream."""
    line = next(each for each in lines if any(each.values()))
    return line.get("Err") or line["Records"][0]
