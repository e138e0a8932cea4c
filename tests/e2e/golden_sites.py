#!/usr/bin/env python3
"""Two stored sites: the second is a standby of the first, and a destination of its replication.

As a program, stores new ones using the build in PREDASTORE_BUILD:  golden_sites.py ARCHIVE
"""

import contextlib
import hashlib
import json
import subprocess
import sys
from unittest import mock

import disks
import golden
import harness
from replication_pair import Pair
from s3_store import Store
from standby_lab import Site, Standby, now_ms

ROOT = golden.MACHINE_ROOT
PORTS = {"first": golden.S3_PORT, "second": golden.S3_PORT + 40}
PLAIN, VERSIONED, PUSHED = "plain", "versioned", "pushed"
INLINE, SHARDED = 100, 140_000
ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}


def enter_root() -> None:
    """The sites store absolute paths and their ports, so they need private namespaces."""
    harness.enter_ethernet()
    disks.mount_tmpfs(ROOT.parent)
    ROOT.mkdir()


class NewSite(Site):
    certificate_days = 36_500  # The other site stores the certificate.

    def __init__(self, name: str) -> None:
        (ROOT / name).mkdir()
        with (
            mock.patch.object(harness, "free_s3_port", return_value=PORTS[name]),
            mock.patch.object(harness, "enter_ethernet"),
            mock.patch("tempfile.mkdtemp", return_value=ROOT / name),
        ):
            super().__init__()


class StoredSite(Site):
    """Starts a site that is unpacked in ROOT."""

    def __init__(self, name: str) -> None:
        self.nodes, self.tls, self.s3_port = 1, True, PORTS[name]
        self.base = ROOT / name
        self.dir = self.base / "cluster"
        golden.extend_certificates(self.dir, self.ca_dir)
        self.start_all()
        self.env = self.read_env()


def contents(store: Store) -> list[list[object]]:
    """Every version of the followed buckets as listed, with the SHA-256 of its data."""

    def digest(bucket: str, key: str, version_id: str) -> str:
        body = store.call("GET", bucket, key, query={"versionId": version_id}).body
        return hashlib.sha256(body).hexdigest()

    return [
        [bucket, *each, "" if each.is_delete_marker else digest(bucket, each.key, each.version_id)]
        for bucket in (PLAIN, VERSIONED)
        for each in store.versions(bucket)
    ]


def write_round(store: Store, name: str) -> None:
    """In each bucket, replaces two objects and adds `name`. Round "two" also deletes "one"."""
    for bucket in (PLAIN, VERSIONED, PUSHED):
        store.put(bucket, "inline", name.encode().ljust(INLINE), ENCRYPTED)
        store.put(bucket, "sharded", name.encode().ljust(SHARDED))
        store.put(bucket, name, name.encode())
        if name == "two":
            store.delete(bucket, "one")


def store_sites(archive: str) -> None:
    enter_root()
    with (
        contextlib.closing(NewSite("first")) as first,
        contextlib.closing(NewSite("second")) as second,
    ):
        source = first.store()
        source.create_bucket(PLAIN)
        source.create_bucket(VERSIONED, "Enabled")
        pair = Pair(first, second.store(), PUSHED, versioning="Enabled")
        pair.start()
        standby = Standby(second, first.create_key("--standby"))
        standby.run("start", PLAIN, VERSIONED)
        rounds = {}
        for name in ("one", "two"):
            write_round(source, name)
            rounds[name] = {"complete_until_ms": standby.catch_up(), "contents": contents(source)}
        pair.assert_equal()
        retained = standby.query("deleted", PLAIN)["versions"]
        second.stop()
        started_ms = now_ms()
        write_round(source, "three")
        rounds["three"] = {"started_ms": started_ms, "contents": contents(source)}
        first.stop()
        manifest = {"rounds": rounds, "retained": retained, "root_key": first.env}
        (ROOT / "manifest.json").write_text(json.dumps(manifest))
        excluded = [f"--exclude={name}" for name in ("reserve", "server.log", "server.pid")]
        command = ["tar", "-cJf", archive, *excluded, "-C", str(ROOT), *PORTS, "manifest.json"]
        subprocess.run(command, check=True)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    store_sites(sys.argv[1])
