"""Has a real MinIO write the drives for the tests of imports from directories."""

import base64
import hashlib
import json
import shutil
import zlib

import import_dataset
from harness import KIB, MIB
from import_dataset import CONTENT_HEADERS, ODD_KEYS, data
from s3_store import sha256_header

SECRET = "secret-of-the-test"
# Whether each key may read and write the bucket `plain`.
RIGHTS = {
    "writer": (True, True),
    "inheriting": (True, True),
    "restricted": (True, False),
    "member": (True, False),
    "of-root": (True, True),
    "disabled": (False, False),
    "removed": (False, False),
}
READ = {"Effect": "Allow", "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::plain/*"]}


def fill(minio):
    """Leaves a copy of the first drive in `outdated`, which lacks the last changes."""
    store = minio.store
    _fill_buckets(store)
    _configure(minio)
    for key in ("replaced", "removed", "tagged"):
        store.put("plain", f"late/{key}", data(key, 600 * KIB))
    removed = store.put("versioned", "late", b"removed")
    minio.kill()
    shutil.copytree(minio.drives[0], minio.dir / "outdated")
    # A bucket that only this drive has. One that MinIO deletes just after its start can reappear.
    (minio.dir / "outdated/removed").mkdir()
    minio.start()
    store.delete("plain", "late/removed")
    store.delete("versioned", "late", removed)
    store.delete("versioned", "history")
    for key in ("replaced", "new"):
        store.put("plain", f"late/{key}", data("late", 600 * KIB))
    minio.mc("tag", "set", "minio/plain/late/tagged", "late=yes")
    minio.mc("admin", "user", "rm", "minio", "removed")


def _fill_buckets(store):
    store.create_bucket("plain")
    for key in (*ODD_KEYS, "nested/xl.meta/key"):
        store.put("plain", key, b"" if key.endswith("/") else key.encode())
    for size in (0, 1, 4 * KIB, MIB, 2 * MIB + 1):
        store.put("plain", f"sizes/{size}", data(size, size))
    body = data("attributes", 100 * KIB)
    crc32 = base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode()
    store.put("plain", "headers", body, CONTENT_HEADERS | {"x-amz-tagging": "a=b%20c&empty="})
    store.put("plain", "crc32", body, {"x-amz-checksum-crc32": crc32})
    store.put("plain", "sha256", body, sha256_header(body))
    store.create_bucket("versioned")
    store.put("versioned", "history", b"null")
    store.set_versioning("versioned", "Enabled")
    for number in range(3):
        store.delete("versioned", "history")
        store.put("versioned", "history", data(number, number * 200 * KIB))
        time = {"x-minio-source-mtime": "2020-01-02T03:04:05Z"}
        store.put("versioned", "same-time", str(number).encode(), time)
    store.put_parts("versioned", "gaps", {2: data(2, 5 * MIB + 5), 10_000: b"last"})
    store.put_parts("versioned", "checksum", {1: body}, {"x-amz-checksum-algorithm": "SHA256"})
    import_dataset.fill_suspended(store)
    import_dataset.fill_locked(store)


def _configure(minio):
    (minio.dir / "read.json").write_text(json.dumps({"Version": "2012-10-17", "Statement": [READ]}))
    key = f"admin user svcacct add --secret-key={SECRET} minio"
    users = ("writer", "member", "disabled", "removed")
    for command in (
        "anonymous set download minio/suspended",
        "tag set minio/plain team=storage",
        "ilm rule add --expire-days=3650 minio/plain",
        "admin policy create minio readers read.json",
        *(f"admin user add minio {user} {SECRET}" for user in users),
        "admin group add minio staff member disabled removed",
        "admin policy attach minio readers --group=staff",
        "admin policy attach minio readwrite --user=writer",
        "admin user disable minio disabled",
        f"{key} writer --access-key=inheriting",
        f"{key} writer --access-key=restricted --policy=read.json",
        f"{key} {minio.store.access_key} --access-key=of-root",
    ):
        minio.mc(*command.split())


def damage(drive):
    """Changes a byte of every shard file, and in turn the metadata or the data in each xl.meta."""
    for number, path in enumerate(sorted([*drive.rglob("part.*"), *drive.rglob("xl.meta")])):
        if path.is_file() and (content := bytearray(path.read_bytes())):
            content[-1 if number % 2 else 30] ^= 1
            path.write_bytes(content)


def snapshot(drives):
    """Whatever a write to these drives would change."""
    return {
        path: (path.lstat().st_ctime_ns, path.is_file() and hashlib.md5(path.read_bytes()).digest())
        for drive in drives
        for path in drive.rglob("*")
    }
