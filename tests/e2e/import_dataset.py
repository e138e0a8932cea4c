"""Fills the source of the acceptance tests with everything that an import must keep."""

import base64
import concurrent.futures
import datetime
import itertools
import random
import threading
import zlib

from containers import IS_SOAK
from harness import KIB, MIB, Pattern
from s3_store import Store, sha256_header

BUCKETS = ("plain", "versioned", "suspended", "locked")
LONG_HISTORY = 1020  # more versions of one key than a page of a listing holds
SMALL_OBJECTS = 20_000 if IS_SOAK else 100

ODD_KEYS = (
    " leading and trailing space ",
    "plus+and%2Bpercent%",
    "query?versionId=null&acl#fragment",
    '<xml>&amp;"quotes"\'</xml>',
    "line\nfeed\rreturn\ttab",
    "control\x01\x1f\x7f",
    "back\\slash;semicolon:colon,comma=equals@at$dollar~tilde*star",
    "caf\u00e9",
    "cafe\u0301",
    "日本語/ключ/😀",
    "\uffee sorts before the emoji in UTF-8, and after it in UTF-16",
    "😀",
    "null",
    "order-a",
    "order.a",
    "order/a",
    "order0",
    "directory/",
    "directory/file",
    "empty-directory/",
    "/".join(["long" * 50] * 4),
)
# MinIO rejects these.
PATH_LIKE_KEYS = ("a//b", "../up", "./here", "/leading", "k" * 1024, "order")

CONTENT_HEADERS = {
    "cache-control": "max-age=60, public",
    "content-disposition": 'attachment; filename="report 1.txt"',
    "content-encoding": "gzip",  # The body is not compressed, so the import must not decode it.
    "content-language": "de-CH",
    "content-type": "text/plain; charset=utf-8",
    "expires": "Tue, 01 Jan 2041 00:00:00 GMT",
    "x-amz-meta-mtime": "1500000000.123",
    "x-amz-meta-with-spaces": "a b, c=d",
    "x-amz-tagging": "team=storage&with%20space=a%2Bb%3Dc&empty=",
}
SSE_S3 = {"x-amz-server-side-encryption": "AES256"}
SSE_KMS = {"x-amz-server-side-encryption": "aws:kms"}

# (bucket, key): ({part number: size}, headers)
MULTIPART = {
    ("plain", "parts/uneven"): ({1: 5 * MIB + 1, 2: 6 * MIB + 17, 3: 5 * MIB, 4: 3}, {}),
    ("plain", "parts/single"): ({1: 100}, CONTENT_HEADERS),
    ("plain", "parts/encrypted"): ({1: 5 * MIB + 3, 2: 70 * KIB}, SSE_S3),
    ("plain", "parts/compressed.csv"): ({1: 5 * MIB + 7, 2: 10 * KIB}, {}),
    ("versioned", "parts/gaps"): ({2: 5 * MIB + 5, 7: 5 * MIB, 10_000: 9}, {}),
    ("versioned", "parts/checksum"): ({1: 5 * MIB, 2: 11}, {"x-amz-checksum-algorithm": "SHA256"}),
}
if IS_SOAK:
    MULTIPART["versioned", "parts/large"] = ({n: 16 * MIB + n for n in range(1, 33)}, {})


def data(name: object, size: int) -> bytes:
    return random.Random(str(name)).randbytes(size) if size < MIB else Pattern(name, size).bytes()


def retention(mode: str, days: int = 30) -> dict[str, str]:
    until = datetime.datetime.now(datetime.UTC) + datetime.timedelta(days=days)
    return {
        "x-amz-object-lock-mode": mode,
        "x-amz-object-lock-retain-until-date": until.strftime("%Y-%m-%dT%H:%M:%SZ"),
    }


def fill(source: Store, is_minio: bool) -> None:
    keys = ODD_KEYS if is_minio else ODD_KEYS + PATH_LIKE_KEYS
    _fill_plain(source, keys, is_minio)
    _fill_versioned(source, keys, is_minio)
    fill_suspended(source)
    fill_locked(source)
    for (bucket, key), (sizes, headers) in MULTIPART.items():
        parts = {number: data((key, number), size) for number, size in sizes.items()}
        source.put_parts(bucket, key, parts, headers)


def _fill_plain(source: Store, odd_keys: tuple[str, ...], is_minio: bool) -> None:
    source.create_bucket("plain")
    for key in odd_keys:
        source.put("plain", key, b"" if key.endswith("/") else key.encode())
    for size in (0, 1, 4 * KIB, 64 * KIB + 1, MIB + 1, 9 * MIB):
        source.put("plain", f"sizes/{size}", data(size, size))
    body = data("attributes", 100 * KIB)
    crc32 = base64.b64encode(zlib.crc32(body).to_bytes(4, "big")).decode()
    for key, headers in {
        "headers": CONTENT_HEADERS,
        "crc32": {"x-amz-checksum-crc32": crc32},
        "sha256": sha256_header(body),
        "sse-s3": SSE_S3,
        "sse-kms": SSE_KMS,
        # MinIO lists the object with this time. Predastore rejects the header.
        "old": {"x-minio-source-mtime": "2015-06-07T08:09:10.123456Z"} if is_minio else {},
    }.items():
        source.put("plain", f"attributes/{key}", body, headers)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        keys = [f"small/{number % 10}/{number}" for number in range(SMALL_OBJECTS)]
        list(pool.map(lambda key: source.put("plain", key, data(key, 4 * KIB)), keys))


def _fill_versioned(source: Store, odd_keys: tuple[str, ...], is_minio: bool) -> None:
    bucket = "versioned"
    source.create_bucket(bucket)
    for key in ("preexisting/only", "preexisting/oldest", "preexisting/deleted"):
        source.put(bucket, key, b"written before versioning was enabled")
    source.set_versioning(bucket, "Enabled")
    source.put(bucket, "preexisting/oldest", b"newer", CONTENT_HEADERS)
    source.delete(bucket, "preexisting/deleted")

    for key in odd_keys:
        for body in (b"first", b"second"):
            source.put(bucket, key, b"" if key.endswith("/") else body)
    first = source.put(bucket, "marker/only", b"removed")
    source.delete(bucket, "marker/only")
    source.delete(bucket, "marker/only", first)
    for number in range(3):
        source.put(bucket, "marker/between", b"", {"x-amz-tagging": f"number={number}"})
        source.delete(bucket, "marker/between")
    source.put(bucket, "marker/between", b"current", SSE_S3)

    # On MinIO these share a millisecond, and on Predastore at least some share a second.
    for number in range(8):
        time = {"x-minio-source-mtime": f"2020-01-02T03:04:05.006{number // 2}Z"}
        source.put(bucket, "same-time", str(number).encode(), time if is_minio else {})
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        bodies = [str(number).encode() for number in range(LONG_HISTORY)]
        list(pool.map(lambda body: source.put(bucket, "long-history", body), bodies))


def fill_suspended(source: Store) -> None:
    bucket = "suspended"
    source.create_bucket(bucket, "Enabled")
    keys = ("null-newest", "null-between", "null-marker", "no-null")
    for key in keys:
        source.put(bucket, key, b"first")
    source.set_versioning(bucket, "Suspended")
    for key in keys[:3]:
        source.put(bucket, key, b"null")
    source.delete(bucket, "null-marker")
    source.set_versioning(bucket, "Enabled")
    source.put(bucket, "null-between", b"newest")
    source.set_versioning(bucket, "Suspended")


def fill_locked(source: Store) -> None:
    bucket = "locked"
    source.create_bucket(bucket, has_lock=True)
    source.put(bucket, "unlocked", b"written before the default retention was set")
    source.put(bucket, "governance", b"g", retention("GOVERNANCE"))
    source.put(bucket, "compliance", b"c", retention("COMPLIANCE"))
    source.delete(bucket, "compliance")
    source.put(bucket, "legal-hold", b"h", {"x-amz-object-lock-legal-hold": "ON"})
    source.put_parts(bucket, "multipart", {1: b"m"}, retention("COMPLIANCE"))
    source.configure(
        bucket,
        "object-lock",
        "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>"
        "<DefaultRetention><Mode>GOVERNANCE</Mode><Days>7</Days></DefaultRetention>"
        "</Rule></ObjectLockConfiguration>",
    )
    source.put(bucket, "default", b"d")


class Writer:
    """Creates, overwrites and deletes objects and versions at the source, until the block ends."""

    def __init__(self, source: Store) -> None:
        self.operations = 0
        self._source = source
        self._random = random.Random(44)
        self._stop = threading.Event()
        self._pool = concurrent.futures.ThreadPoolExecutor(1)

    def __enter__(self) -> "Writer":
        self._result = self._pool.submit(self._run)
        return self

    def __exit__(self, *_: object) -> None:
        self._stop.set()
        self._result.result()
        self._pool.shutdown()

    def _run(self) -> None:
        versions: list[tuple[str, str]] = []
        for bucket in itertools.cycle(("plain", "versioned", "suspended")):
            # Keys at both ends of the listing change behind and ahead of the import.
            key = f"{self._random.choice('!~')}live/{self._random.randrange(4)}"
            choice = self._random.random()
            if choice < 0.2:
                created = self._source.delete(bucket, key)
            elif choice < 0.5 and bucket == "versioned" and versions:
                self._source.delete(bucket, *versions.pop(self._random.randrange(len(versions))))
                created = ""
            else:
                size = self._random.choice((0, 100, 70 * KIB))
                created = self._source.put(bucket, key, data(self.operations, size))
            if created and bucket == "versioned":
                versions.append((key, created))
            self.operations += 1
            if self._stop.wait(0.05):
                return
