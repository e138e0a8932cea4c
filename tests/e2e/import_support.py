"""Runs the import commands, and compares the buckets of two stores."""

import hashlib
import json
import os
import subprocess
from typing import Any

import harness
import outcomes
from s3_store import Store, Version, sha256_header

TIMEOUT = 180

# With the prefixes below, the headers of a version that an import must keep.
KEPT_HEADERS = (
    "cache-control",
    "content-disposition",
    "content-encoding",
    "content-language",
    "content-length",
    "content-type",
    "etag",
    "expires",
    "last-modified",
    "x-amz-server-side-encryption",
)
KEPT_PREFIXES = ("x-amz-meta-", "x-amz-object-lock-", "x-amz-checksum-crc", "x-amz-checksum-sha")


class Importer:
    """The `import` commands of a cluster. `plan` and `start` read from `source`."""

    def __init__(self, cluster: harness.Cluster, source: Store) -> None:
        self.cluster = cluster
        self.source = source

    def run(
        self, command: str, *words: object, code: int | None = 0
    ) -> subprocess.CompletedProcess[str]:
        """Checks the exit code unless `code` is None, and that the secret key is not printed."""
        arguments = [harness.BINARY, "import", command]
        env = dict(os.environ)
        if command in ("plan", "start"):
            arguments += [self.source.endpoint, "--region", self.source.region]
            if self.source.ca_file:
                arguments += ["--source-ca", self.source.ca_file]
            env["PREDASTORE_SOURCE_ACCESS_KEY"] = self.source.access_key
            env["PREDASTORE_SOURCE_SECRET_KEY"] = self.source.secret_key
        arguments += [*map(str, words), "--dir", self.cluster.dir]
        done = subprocess.run(arguments, env=env, capture_output=True, text=True, timeout=600)
        printed = done.stdout + done.stderr
        if code not in (None, done.returncode) or self.source.secret_key in printed:
            raise AssertionError(f"import {command} {words}: exit {done.returncode}\n{printed}")
        return done

    def query(self, command: str, *words: object, code: int | None = 0) -> Any:
        done = self.run(command, *words, "--json", code=code)
        if not done.stdout:
            raise AssertionError(f"import {command} {words} printed no JSON:\n{done.stderr}")
        return json.loads(done.stdout)

    def status(self, bucket: str) -> dict[str, Any]:
        return self.query("status", bucket, code=None)["imports"][0]


def describe(store: Store, bucket: str, version: Version) -> dict[str, Any]:
    """The bytes, headers, lock, checksum and tags of a version."""
    query = {"versionId": version.version_id}
    checksums = {"x-amz-checksum-mode": "ENABLED"}
    response = store.call("GET", bucket, version.key, query=query, headers=checksums)
    found: dict[str, Any] = {
        name: value
        for name, value in response.headers.items()
        if name in KEPT_HEADERS or name.startswith(KEPT_PREFIXES)
    }
    found["sha256"] = hashlib.sha256(response.body).hexdigest()
    if response.headers.get("x-amz-tagging-count", "0") != "0":
        tags = store.call("GET", bucket, version.key, query=query | {"tagging": ""}).xml()
        found["tags"] = {tag.findtext("Key"): tag.findtext("Value") for tag in tags.iter("Tag")}
    return found


def part_sizes(store: Store, bucket: str, key: str) -> dict[int, int]:
    headers = {"x-amz-object-attributes": "ObjectParts"}
    parts = store.call("GET", bucket, key, query={"attributes": ""}, headers=headers).xml()
    return {int(p.findtext("PartNumber")): int(p.findtext("Size")) for p in parts.iter("Part")}


def assert_same_listing(source: Store, copy: Store, bucket: str, local_name: str = "") -> None:
    expected, found = source.versions(bucket), copy.versions(local_name or bucket)
    if expected != found:
        missing, extra = set(expected) - set(found), set(found) - set(expected)
        moved = next(
            (pair for pair in zip(expected, found, strict=False) if pair[0] != pair[1]), ""
        )
        raise outcomes.DataLoss(
            f"the listings of {bucket} differ: {len(missing)} entries are missing "
            f"{sorted(missing)[:3]}, {len(extra)} are extra {sorted(extra)[:3]}; first: {moved}"
        )


def assert_same_bucket(source: Store, copy: Store, bucket: str, local_name: str = "") -> None:
    """Compares ListObjectVersions, and describe() of every version."""
    assert_same_listing(source, copy, bucket, local_name)
    for version in source.versions(bucket):
        if version.is_delete_marker:
            continue
        expected = describe(source, bucket, version)
        found = describe(copy, local_name or bucket, version)
        if not any(name.startswith("x-amz-checksum-") for name in expected):
            found.pop("x-amz-checksum-crc64nvme", None)  # Predastore's default
            # MinIO 2023 stores the checksum of an upload with one part, but does not return it.
            for name, value in sha256_header(bytes.fromhex(expected["sha256"])).items():
                if found.get(name) == f"{value}-1":
                    del found[name]
        if expected != found:
            raise outcomes.DataLoss(f"{bucket}: {version} differs:\n{expected}\n{found}")
