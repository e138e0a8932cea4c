#!/usr/bin/env python3
"""Two stored sites: the second is a standby of the first, and a destination of its replication.
The first also has a change feed and a webhook. From 3e47e8f2 on, each has a snapshot from before
the second round of changes.

As a program, stores new ones using the build in PREDASTORE_BUILD:  golden_sites.py ARCHIVE
"""

import base64
import contextlib
import hashlib
import shutil
import sys
from unittest import mock

import disks
import golden
import harness
from feed_clients import changes
from lost_metadata import wait_for_recovery_point
from notification_lab import Receiver, add_target, put_rules, rule
from replication_pair import Pair
from s3_store import Store
from standby_lab import Site, Standby, now_ms
from test_site_rollback import RestorableSite

ROOT = golden.MACHINE_ROOT
PORTS = {"first": golden.S3_PORT, "second": golden.S3_PORT + 40}
PLAIN, VERSIONED, PUSHED = "plain", "versioned", "pushed"
INLINE, SHARDED = 100, 140_000
ENCRYPTED = {"x-amz-server-side-encryption": "AES256"}
WATCHED, SKIPPING, ONCE_SKIPPING = "watched", "skipping", "once-skipping"
FORKED = "forked"
WEBHOOK_PORT, WEBHOOK_TOKEN = golden.S3_PORT + 80, "Bearer golden"
SECRET = b"k" * 32
SSE_C = {
    "x-amz-server-side-encryption-customer-algorithm": "AES256",
    "x-amz-server-side-encryption-customer-key": base64.b64encode(SECRET).decode(),
    "x-amz-server-side-encryption-customer-key-md5": base64.b64encode(
        hashlib.md5(SECRET).digest()
    ).decode(),
}
EXPIRE_NONCURRENT = (
    "<LifecycleConfiguration><Rule><ID>old</ID><Filter/><Status>Enabled</Status>"
    f"<NoncurrentVersionExpiration><NoncurrentDays>{golden.CENTURY_DAYS}</NoncurrentDays>"
    "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>"
)


def enter_root() -> None:
    """The sites store absolute paths and their ports, so they need private namespaces."""
    harness.enter_ethernet()
    disks.mount_tmpfs(ROOT.parent)
    ROOT.mkdir()


class NewSite(RestorableSite):
    certificate_days = golden.CENTURY_DAYS  # The other site stores the certificate.

    def __init__(self, name: str) -> None:
        (ROOT / name).mkdir()
        with (
            mock.patch.object(harness, "free_s3_port", return_value=PORTS[name]),
            mock.patch.object(harness, "enter_ethernet"),
            mock.patch("tempfile.mkdtemp", return_value=ROOT / name),
        ):
            super().__init__()


class StoredSite(RestorableSite):
    """Starts a site that is unpacked in ROOT."""

    def __init__(self, name: str, from_drives: bool = False) -> None:
        self.nodes, self.tls, self.s3_port = 1, True, PORTS[name]
        self.base = ROOT / name
        self.dir = self.base / "cluster"
        golden.extend_certificates(self.base, self.ca_dir)
        if from_drives:
            shutil.rmtree(self.dir / "n1/data/meta")
            self.run("meta", "restore", "--from-drives", "--config", self.config(1), "--yes")
        self.start_all()
        self.env = self.read_env()


class Webhook(Receiver):
    """Listens on the port of the stored target."""

    def start(self) -> None:
        self.port, self.url = WEBHOOK_PORT, f"http://127.0.0.1:{WEBHOOK_PORT}/events"
        super().start()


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


def skip_versions(source: Store, standby: Standby) -> dict[str, str]:
    """The standby cannot copy SSE-C versions. Returns the version ids in SKIPPING. In
    ONCE_SKIPPING the skipped version is deleted, so that only `has_ever_skipped` records it."""
    ids = {
        bucket: {
            "older": source.put(bucket, "key", b"older"),
            "skipped": source.put(bucket, "key", b"secret", SSE_C),
        }
        for bucket in (SKIPPING, ONCE_SKIPPING)
    }
    standby.wait("both versions are skipped", lambda status: status["skipped"] == 2)
    source.delete(ONCE_SKIPPING, "key", ids[ONCE_SKIPPING]["skipped"])
    standby.wait("one version is skipped", lambda status: status["skipped"] == 1)
    return ids[SKIPPING]


def create_bucket_with_feed(site: Site, bucket: str) -> None:
    site.store().create_bucket(bucket)
    site.query("bucket", "set", bucket, "--keep-changes", f"{golden.CENTURY_DAYS}d")


def queue_events(site: Site) -> dict[str, object]:
    """One event is delivered, and three are pending. Returns a token from before those three."""
    store = site.store()
    create_bucket_with_feed(site, WATCHED)
    token_file, secret_file = ROOT / "token", ROOT / "secret"
    token_file.write_text(WEBHOOK_TOKEN)
    secret_file.write_bytes(b"whsec_" + base64.b64encode(SECRET))
    with Webhook() as webhook:
        options = ("--token-file", token_file, "--signing-secret-file", secret_file)
        arn = add_target(site.query, "webhook", webhook.url, *options)
        put_rules(store.boto3(), WATCHED, rule(arn, suffix=".jpg"))
        store.put(WATCHED, "delivered.jpg", b"data")
        webhook.wait_for_records(1)
        harness.wait_for(
            "the delivery is recorded",
            lambda: site.status()[1].get("notifications", {}).get("pending") == 0,
            60,
        )
    token = changes(store, WATCHED)["token"]
    for key in ("kept.jpg", "unmatched.txt", "deleted.jpg"):
        store.put(WATCHED, key, b"data")
    store.delete(WATCHED, "deleted.jpg")
    return {"token": token, "changes": changes(store, WATCHED, token=token)["changes"]}


def take_snapshots(first: NewSite, second: NewSite) -> dict[str, str]:
    """Returns feed tokens from before and after the snapshot of the first site."""

    def token_after(key: str) -> str:
        first.store().put(FORKED, key, b"data")
        return str(changes(first.store(), FORKED)["token"])

    create_bucket_with_feed(first, FORKED)
    common = token_after("common")
    first.take_snapshot()
    second.take_snapshot()
    return {"common": common, "undone": token_after("undone")}


def store_sites(archive: str) -> None:
    enter_root()
    with (
        contextlib.closing(NewSite("first")) as first,
        contextlib.closing(NewSite("second")) as second,
    ):
        source = first.store()
        source.create_bucket(PLAIN)
        for bucket in (VERSIONED, SKIPPING, ONCE_SKIPPING):
            source.create_bucket(bucket, "Enabled")
            source.configure(bucket, "lifecycle", EXPIRE_NONCURRENT)
        pair = Pair(first, second.store(), PUSHED, versioning="Enabled")
        pair.start()
        standby = Standby(second, first.create_key("--standby"))
        standby.run("start", PLAIN, VERSIONED, SKIPPING, ONCE_SKIPPING)
        manifest = {"skipping": skip_versions(source, standby), "feed": queue_events(first)}
        rounds = {}
        for name in ("one", "two"):
            write_round(source, name)
            rounds[name] = {"complete_until_ms": standby.catch_up(), "contents": contents(source)}
            if name == "one":
                manifest["tokens"] = take_snapshots(first, second)
        pair.assert_equal()
        retained = standby.query("deleted", PLAIN)["versions"]
        second.stop()
        first.stop()  # The standby's position is then in a branch that has ended.
        first.start_all()
        wait_for_recovery_point(first.expect_status)
        started_ms = now_ms()
        write_round(source, "three")
        rounds["three"] = {"started_ms": started_ms, "contents": contents(source)}
        wait_for_recovery_point(lambda: first.status()[1])
        first.stop()
        assert max(golden.checkpoint_times_ms(first.dir)) < started_ms, golden.CHECKPOINT_TOO_NEW
        manifest |= {"rounds": rounds, "retained": retained, "root_key": first.env}
        golden.pack(archive, ROOT, PORTS, manifest)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    store_sites(sys.argv[1])
