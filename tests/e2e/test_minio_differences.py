#!/usr/bin/env python3
"""Sends the same requests to a real MinIO and to the MinIO profile. The responses must differ
exactly as docs/reference/minio.md and minio_minor_differences.md state."""

import base64
import collections
import contextlib
import hashlib
import http.client
import re
import string
import urllib.parse

from botocore import auth
from botocore.awsrequest import AWSRequest
from botocore.credentials import Credentials

import harness
import manual
import minio_server
from containers import output
from declared_server import DeclaredServerTest, fetch
from minio_requests import REQUESTS
from s3_store import Response

PAGE = "reference/minio.md"
MINOR = harness.ROOT / "tests/e2e/minio_minor_differences.md"
READER = ("reader", "reader-secret")
# HTTP framing, and headers that identify the server or the request.
IGNORED = re.compile(
    "date|server|connection|content-length|transfer-encoding|vary|x-amz-id-2|x-amzn?-request-?id"
)
# The manual must name each request in which one of these differs.
ESSENTIAL = ("etag", "content-type", "expires")
# Times and ids. Only their presence is compared.
VARIABLE = re.compile(
    "last-modified|x-amz-version-id|.*/(LastModified|CreationDate|Initiated|VersionId|UploadId"
    "|Location|NextContinuationToken|RequestId)|(Owner|Initiator|Credentials)/.*"
)


def signer(caller, root):
    keys = {
        "reader": READER,
        "sts": READER,
        "stranger": ("stranger", root[1]),
        "forger": (root[0], "wrong-secret"),
    }
    kinds = {"presigned": auth.S3SigV4QueryAuth, "curl": auth.SigV4Auth, "sts": auth.SigV4Auth}
    kind, service = kinds.get(caller, auth.S3SigV4Auth), "sts" if caller == "sts" else "s3"
    return kind(Credentials(*keys.get(caller, root)), service, "us-east-1")


def send(endpoint, root, request, ids):
    method, target = string.Template(request.line).substitute(ids).split()
    headers, body = dict(request.headers), request.body.encode()
    if body and request.caller == "root":
        headers.setdefault("content-md5", base64.b64encode(hashlib.md5(body).digest()).decode())
    covered = () if request.caller in ("presigned", "curl -T") else (headers, body)
    signed = AWSRequest(method, endpoint + target, *covered)
    if request.caller != "anonymous":
        signer(request.caller.split()[0], root).add_auth(signed)
    connection = http.client.HTTPConnection(endpoint.removeprefix("http://"), timeout=120)
    with contextlib.closing(connection):
        target = signed.url.removeprefix(endpoint)
        connection.request(method, target, body, headers | dict(signed.headers))
        response = connection.getresponse()
        fields = {name.lower(): value for name, value in response.getheaders()}
        return Response(response.status, fields, response.read())


def responses_of(endpoint, root):
    ids = {}
    for request in REQUESTS:
        response = send(endpoint, root, request, ids)
        if request.line.startswith("POST") and b"<UploadId>" in response.body:
            ids["upload"] = response.xml().findtext("UploadId")
        if not request.line.startswith("GET") and response.version_id != "null":
            ids["version"] = response.version_id
        yield response


def outcome_of(response):
    return f"{response.status} {response.code}".strip()


def fields_of(response):
    """Maps each header, and each PARENT/ELEMENT that has text, to its values."""
    pairs = [pair for pair in response.headers.items() if not IGNORED.fullmatch(pair[0])]
    if response.body.startswith(b"<"):
        pairs = [pair for pair in pairs if pair[0] != "content-type"]
        for parent in response.xml().iter():
            pairs += [(f"{parent.tag}/{child.tag}", child.text) for child in parent]
    else:
        pairs.append(("body", response.body))
    if b"<EncodingType>url<" in response.body:
        pairs = [(name, urllib.parse.unquote_plus(value or "")) for name, value in pairs]
    fields = collections.defaultdict(list)
    for name, value in pairs:
        if value:
            fields[name].append("*" if VARIABLE.fullmatch(name) else value)
    return fields


def differences_of(request, theirs, ours):
    """Yields each difference as the manual lists it, and an example."""
    if outcome_of(theirs) != outcome_of(ours):
        yield (request.name, outcome_of(theirs), outcome_of(ours)), ours.body[:300]
    elif theirs.status < 300 and "/minio/health/" not in request.line:
        first, second = fields_of(theirs), fields_of(ours)
        for name in first.keys() | second.keys():
            a, b = first[name], second[name]
            if a != b:
                kind = "Another value" if a and b else "Only MinIO" if a else "Only Predastore"
                place = f" in {request.name}" if name in ESSENTIAL else ""
                yield (name + place, kind), (request.name, a, b)


def listed_differences():
    for line in (manual.section(PAGE, "Rejected requests") + MINOR.read_text()).splitlines():
        cells = [cell.strip() for cell in line.split("|")[1:-1]]
        if len(cells) == 4 and cells[1][:3].isdigit():
            yield from ((name, cells[1], cells[2]) for name in cells[0].split("; "))
        elif len(cells) == 3 and cells[0].startswith("`"):
            yield from ((name.replace("`", ""), cells[1]) for name in cells[0].split("; "))


@minio_server.needs_minio
class MinioDifferences(DeclaredServerTest):
    def start_profile(self, root):
        address = f"127.0.0.1:{harness.free_s3_port(1)}"
        variables = {
            "PREDASTORE_MINIO_DEFAULTS": "on",
            "MINIO_ROOT_USER": root[0],
            "MINIO_ROOT_PASSWORD": root[1],
        }
        self.spawn([harness.BINARY, "minio", "server", "data", "--address", address], variables)
        self.wait_for("healthy", lambda: fetch(address, "/minio/health/cluster")[0] == 200)
        return "http://" + address

    def add_reader(self, endpoint, root):
        alias = endpoint.replace("//", f"//{':'.join(root)}@")
        env = {"HOME": str(self.base), "PATH": "/usr/bin:/bin", "MC_HOST_s": alias}
        mc = (minio_server.install() / "mc", "-C", self.base / "mc", "admin")
        output(*mc, "user", "add", "s", *READER, env=env)
        output(*mc, "policy", "attach", "s", "readonly", "--user", READER[0], env=env)

    def test_the_manual_lists_exactly_the_differences(self):
        self.assertEqual(len({request.name for request in REQUESTS}), len(REQUESTS))
        minio = minio_server.MinioServer()
        self.addCleanup(minio.close)
        root = (minio.store.access_key, minio.store.secret_key)
        endpoints = (minio.store.endpoint, self.start_profile(root))
        for endpoint in endpoints:
            self.add_reader(endpoint, root)
        found = collections.defaultdict(list)
        responses = [responses_of(endpoint, root) for endpoint in endpoints]
        for row in zip(REQUESTS, *responses, strict=True):
            for difference, example in differences_of(*row):
                found[difference].append(example)
        listed = set(listed_differences())
        faults = [f"not listed: {each} {found[each][:3]}" for each in found if each not in listed]
        faults += [f"listed, but not observed: {each}" for each in sorted(listed - found.keys())]
        if faults:
            self.fail("\n".join([f"fix the profile, or update {PAGE} or {MINOR.name}:", *faults]))


if __name__ == "__main__":
    minio_server.main()
