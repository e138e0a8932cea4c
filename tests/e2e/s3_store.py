"""The address and credentials of an S3 service, and a small client for it.

boto3 separates versions from delete markers, which loses their order, and needs milliseconds of CPU
time for each request. Tests that compare whole buckets use this client instead.
"""

import base64
import contextlib
import dataclasses
import hashlib
import http.client
import re
import ssl
import threading
import urllib.parse
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple
from xml.etree import ElementTree

import sigv4

Fields = Mapping[str, str]


class Response(NamedTuple):
    status: int
    headers: dict[str, str]  # with names in lower case
    body: bytes

    @property
    def code(self) -> str:
        """The S3 error code; empty if the request succeeded or the response has no body."""
        found = re.search(rb"<Code>(.*?)</Code>", self.body) if self.status >= 300 else None
        return found[1].decode() if found else ""

    @property
    def version_id(self) -> str:
        return self.headers.get("x-amz-version-id", "null")

    def xml(self) -> ElementTree.Element:
        root = ElementTree.fromstring(self.body)
        for element in root.iter():
            element.tag = element.tag.rpartition("}")[2]
        return root


class Version(NamedTuple):
    """An entry of ListObjectVersions."""

    key: str
    version_id: str
    is_delete_marker: bool
    is_latest: bool
    last_modified: str
    etag: str
    size: int


@dataclasses.dataclass(frozen=True)
class Store:
    endpoint: str
    access_key: str
    secret_key: str
    region: str = "us-east-1"
    ca_file: str = ""  # for HTTPS
    _thread: threading.local = dataclasses.field(
        default_factory=threading.local, init=False, repr=False, compare=False
    )

    @classmethod
    def of(cls, cluster: Any, number: int = 1) -> "Store":
        """Node `number` of a harness.Cluster, with the root key."""
        names = ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_DEFAULT_REGION")
        return cls(cluster.endpoint(number), *(cluster.env[name] for name in names))

    def replace(self, **fields: str) -> "Store":
        return dataclasses.replace(self, **fields)

    @property
    def env(self) -> dict[str, str]:
        return {
            "AWS_ACCESS_KEY_ID": self.access_key,
            "AWS_SECRET_ACCESS_KEY": self.secret_key,
            "AWS_DEFAULT_REGION": self.region,
        }

    def boto3(self) -> Any:
        import boto3
        from botocore.config import Config

        return boto3.client(
            "s3",
            endpoint_url=self.endpoint,
            aws_access_key_id=self.access_key,
            aws_secret_access_key=self.secret_key,
            region_name=self.region,
            verify=self.ca_file or None,
            config=Config(
                retries={"max_attempts": 1, "mode": "standard"},
                read_timeout=120,
                signature_version="s3v4",
            ),
        )

    def request(
        self,
        method: str,
        bucket: str,
        key: str = "",
        query: Fields | None = None,
        headers: Fields | None = None,
        body: bytes = b"",
    ) -> Response:
        """Returns the response, whatever its status. Each thread has one connection."""
        host = urllib.parse.urlsplit(self.endpoint).netloc
        path = sigv4.escape(f"/{bucket}/{key}" if key else f"/{bucket}")
        parameters = urllib.parse.urlencode(
            sorted((query or {}).items()), quote_via=urllib.parse.quote
        )
        fields = dict(headers or {})
        if body:
            fields["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        signed, _, _ = sigv4.Signer(self.env).sign(
            method, path, host, "UNSIGNED-PAYLOAD", fields.items(), parameters
        )
        target = f"{path}?{parameters}" if parameters else path
        if connection := getattr(self._thread, "connection", None):
            # The server may have closed the idle connection.
            with contextlib.suppress(ConnectionError, ssl.SSLEOFError):
                return _exchange(connection, method, target, dict(signed), body)
        if self.ca_file:
            tls = ssl.create_default_context(cafile=self.ca_file)
            self._thread.connection = http.client.HTTPSConnection(host, timeout=120, context=tls)
        else:
            self._thread.connection = http.client.HTTPConnection(host, timeout=120)
        return _exchange(self._thread.connection, method, target, dict(signed), body)

    def call(self, method: str, bucket: str, key: str = "", **options: Any) -> Response:
        """A request that must succeed."""
        response = self.request(method, bucket, key, **options)
        if response.status >= 300:
            raise AssertionError(
                f"{method} {self.endpoint}/{bucket}/{key} {options.get('query', '')}: "
                f"{response.status} {response.body[:500]!r}"
            )
        return response

    def create_bucket(self, bucket: str, versioning: str = "", has_lock: bool = False) -> None:
        lock = {"x-amz-bucket-object-lock-enabled": "true"}
        self.call("PUT", bucket, headers=lock if has_lock else {})
        if versioning:
            self.set_versioning(bucket, versioning)

    def configure(self, bucket: str, subresource: str, document: str) -> None:
        self.call("PUT", bucket, query={subresource: ""}, body=document.encode())

    def set_versioning(self, bucket: str, status: str) -> None:
        self.configure(
            bucket,
            "versioning",
            f"<VersioningConfiguration><Status>{status}</Status></VersioningConfiguration>",
        )

    def put(self, bucket: str, key: str, body: bytes, headers: Fields | None = None) -> str:
        """Returns the version id."""
        return self.call("PUT", bucket, key, headers=headers, body=body).version_id

    def put_parts(
        self, bucket: str, key: str, parts: Mapping[int, bytes], headers: Fields | None = None
    ) -> str:
        """Uploads `parts` under their numbers, and returns the version id. The only supported
        x-amz-checksum-algorithm is SHA256."""
        has_checksums = "x-amz-checksum-algorithm" in (headers or {})
        created = self.call("POST", bucket, key, query={"uploads": ""}, headers=headers)
        upload = {"uploadId": created.xml().findtext("UploadId", "")}
        document = ""
        for number, body in parts.items():
            checksum = sha256_header(body) if has_checksums else {}
            query = upload | {"partNumber": str(number)}
            stored = self.call("PUT", bucket, key, query=query, headers=checksum, body=body)
            document += (
                f"<Part><PartNumber>{number}</PartNumber><ETag>{stored.headers['etag']}</ETag>"
                + "".join(f"<ChecksumSHA256>{text}</ChecksumSHA256>" for text in checksum.values())
                + "</Part>"
            )
        body = f"<CompleteMultipartUpload>{document}</CompleteMultipartUpload>".encode()
        return self.call("POST", bucket, key, query=upload, body=body).version_id

    def delete(self, bucket: str, key: str, version_id: str = "") -> str:
        """Returns the version id of the delete marker, if one was created."""
        query = {"versionId": version_id} if version_id else {}
        return self.call("DELETE", bucket, key, query=query).version_id

    def buckets(self) -> list[str]:
        return [name.text or "" for name in self.call("GET", "").xml().iter("Name")]

    def versions(self, bucket: str) -> list[Version]:
        """All versions and delete markers, in the order of the listing."""
        return list(self._list_versions(bucket))

    def _list_versions(self, bucket: str) -> Iterator[Version]:
        query = {"versions": "", "encoding-type": "url"}
        while True:
            page = self.call("GET", bucket, query=query).xml()
            for entry in page:
                if entry.tag in ("Version", "DeleteMarker"):
                    yield Version(
                        urllib.parse.unquote_plus(entry.findtext("Key", "")),
                        entry.findtext("VersionId", ""),
                        entry.tag == "DeleteMarker",
                        entry.findtext("IsLatest") == "true",
                        entry.findtext("LastModified", ""),
                        entry.findtext("ETag", ""),
                        int(entry.findtext("Size", "0")),
                    )
            if page.findtext("IsTruncated") != "true":
                return
            query["key-marker"] = urllib.parse.unquote_plus(page.findtext("NextKeyMarker", ""))
            query["version-id-marker"] = page.findtext("NextVersionIdMarker", "")


def sha256_header(body: bytes) -> dict[str, str]:
    return {"x-amz-checksum-sha256": base64.b64encode(hashlib.sha256(body).digest()).decode()}


def _exchange(
    connection: http.client.HTTPConnection, method: str, target: str, headers: Fields, body: bytes
) -> Response:
    try:
        connection.request(method, target, body, headers)
        response = connection.getresponse()
        fields = {name.lower(): value for name, value in response.getheaders()}
        return Response(response.status, fields, response.read())
    except Exception:
        connection.close()  # The next request reconnects.
        raise
