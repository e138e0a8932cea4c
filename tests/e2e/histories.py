"""Clients that record their S3 requests in the format of tests/porcupine. None is ever retried.

All clients work on the same two keys, and move to new keys when that history is full. The checker's
search is exponential in the number of open requests, and a write with an unknown outcome stays open
forever, so few such writes also fill a history.
"""

import contextlib
import dataclasses
import hashlib
import http.client
import itertools
import random
import threading
import time
from xml.etree import ElementTree

from harness import KIB
from sigv4 import Signer

PLAIN, VERSIONED = "plain", "versioned"
KEYS = ("a", "b")
OPERATIONS_MAX, UNKNOWN_MAX = 100, 2
READS = {"get": 5, "get_tag": 3, "list": 2}  # with their weights
WRITES = {
    "put": 5,
    "multipart": 3,
    "copy": 2,
    "self_copy": 3,
    "rename": 3,
    "put_tag": 2,
    "delete": 3,
}
CONDITIONS = {
    "put": ("if_match", "if_absent"),
    "multipart": ("if_match", "if_absent"),
    "delete": ("if_match",),
    "rename": ("if_absent",),
}
NO_EFFECT = "no effect"  # Not recorded, so the checker rejects a history that shows an effect.
OUTCOMES = {
    "NoSuchKey": "missing",
    "MethodNotAllowed": "missing",  # tags of a delete marker
    "PreconditionFailed": "rejected",
    "InternalError": "unknown",
    "ServiceUnavailable": NO_EFFECT,
    "SlowDown": NO_EFFECT,
    "RequestTimeout": NO_EFFECT,
}


class Unsuccessful(Exception):
    """Its argument is the outcome."""


@dataclasses.dataclass
class History:
    bucket: str
    prefix: str
    operations: list = dataclasses.field(default_factory=list)
    etags: dict = dataclasses.field(default_factory=dict)  # recent ones, for If-Match

    def unknown_count(self):
        return sum(each["outcome"] == "unknown" for each in self.operations)


class Recorder:
    def __init__(self):
        self.histories = [History(PLAIN, "0")]
        self._lock = threading.Lock()

    def current(self):
        with self._lock:
            last, count = self.histories[-1], len(self.histories)
            if len(last.operations) >= OPERATIONS_MAX or last.unknown_count() >= UNKNOWN_MAX:
                self.histories.append(History(VERSIONED if count % 3 == 1 else PLAIN, str(count)))
            return self.histories[-1]

    def operations(self):
        return [each for history in self.histories for each in history.operations]


def md5(data):
    return hashlib.md5(data).hexdigest()


def text_of(document, name):
    return ElementTree.fromstring(document).findtext(f".//{{*}}{name}", "").strip('"')


class Client:
    """Sends one request at a time to one node."""

    def __init__(self, cluster, node, number, seed):
        self.node, self.number = node, number
        self.has_sent = False
        self._address = cluster.endpoint(node).removeprefix("http://")
        self._signer = Signer(cluster.env)
        self._random = random.Random(f"{seed}/{number}")
        self._names = (f"{number}.{count}" for count in itertools.count())
        self._history, self._operation = None, {}

    def work(self, recorder, stopping, kinds):
        while not stopping.wait(self._random.random() * 0.04):
            history, weights = recorder.current(), dict(kinds)
            if history.bucket == VERSIONED:
                weights.pop("rename", None)
            [kind] = self._random.choices(list(weights), weights.values())
            if not self.perform(history, kind, self._random.choice(KEYS)):
                stopping.wait(0.1)

    def perform(self, history, kind, key):
        """Returns whether the operation was recorded."""
        operation = {"kind": kind, "key": key, "client": self.number, "outcome": "ok"}
        self._history, self._operation = history, operation
        try:
            getattr(self, f"_{kind}")()
        except Unsuccessful as error:
            operation["outcome"] = outcome = error.args[0]
            if outcome == NO_EFFECT or (outcome == "unknown" and kind in READS):
                return False
        operation["end"] = time.monotonic_ns()
        if operation["outcome"] == "ok" and "etag" in operation.get("object", {}):
            history.etags[key] = operation["object"]["etag"]
        history.operations.append(operation)
        return True

    def _send(self, method, query="", headers=(), body=b"", path=None):
        """Returns the headers and the body. An operation takes effect during its last request."""
        path = path or f"/{self._history.bucket}/{self._history.prefix}/{self._operation['key']}"
        digest = hashlib.sha256(body).hexdigest()
        signed, _, _ = self._signer.sign(method, path, self._address, digest, headers, query)
        outcome = NO_EFFECT
        with contextlib.closing(http.client.HTTPConnection(self._address, timeout=30)) as link:
            try:
                link.connect()
                outcome, self._operation["begin"] = "unknown", time.monotonic_ns()
                link.request(method, f"{path}?{query}".rstrip("?"), body, dict(signed))
                self.has_sent = True
                response = link.getresponse()
                content = response.read()
            except (OSError, http.client.HTTPException):
                raise Unsuccessful(outcome) from None
        # A slow copy or completion reports its error after the status 200.
        if response.status >= 300 or b"<Error>" in content:
            code = text_of(content, "Code")
            assert code in OUTCOMES, f"unexpected response to {self._operation}: {content}"
            raise Unsuccessful(OUTCOMES[code])
        return response.headers, content

    def _draw_condition(self):
        operation = self._operation
        condition = self._random.choice([None, *CONDITIONS[operation["kind"]]])
        if condition == "if_match":
            operation[condition] = self._history.etags.get(operation["key"], md5(b""))
            return [("if-match", f'"{operation[condition]}"')]
        if condition == "if_absent":
            operation[condition] = True
            return [("if-none-match", "*")]
        return []

    def _draw_object(self):
        """Returns headers and data. The data is inline or in shards, and may repeat an ETag."""
        name = next(self._names)
        text = "repeated" if self._random.random() < 0.3 else name
        data = text.encode().ljust(self._random.choice([0, 70 * KIB]))
        self._operation["object"] = {
            "md5": md5(data),
            "etag": md5(data),
            "label": name,
            "tag": name,
        }
        return [("x-amz-meta-label", name), ("x-amz-tagging", f"t={name}")], data

    def _use_other_key(self):
        [self._operation["source"]] = set(KEYS) - {self._operation["key"]}
        return self._operation["source"]

    def _put(self):
        headers, data = self._draw_object()
        self._send("PUT", headers=headers + self._draw_condition(), body=data)

    def _multipart(self):
        headers, data = self._draw_object()
        self._operation["object"]["etag"] = md5(bytes.fromhex(md5(data))) + "-1"
        try:
            upload = "uploadId=" + text_of(self._send("POST", "uploads=", headers)[1], "UploadId")
            self._send("PUT", f"partNumber=1&{upload}", body=data)
        except Unsuccessful:
            raise Unsuccessful(NO_EFFECT) from None
        part = f"<Part><PartNumber>1</PartNumber><ETag>{md5(data)}</ETag></Part>"
        document = f"<CompleteMultipartUpload>{part}</CompleteMultipartUpload>"
        self._send("POST", upload, self._draw_condition(), document.encode())

    def _copy_from(self, key, *headers):
        source = f"{self._history.bucket}/{self._history.prefix}/{key}"
        _, result = self._send("PUT", headers=[("x-amz-copy-source", source), *headers])
        self._operation.setdefault("object", {})["etag"] = text_of(result, "ETag")

    def _copy(self):
        self._copy_from(self._use_other_key())

    def _self_copy(self):
        label = next(self._names)
        self._operation["object"] = {"label": label}
        headers = [("x-amz-metadata-directive", "REPLACE"), ("x-amz-meta-label", label)]
        self._copy_from(self._operation["key"], *headers)

    def _rename(self):
        source = ("x-amz-rename-source", f"/{self._history.prefix}/{self._use_other_key()}")
        self._send("PUT", "renameObject=", [source, *self._draw_condition()])

    def _put_tag(self):
        value = next(self._names)
        self._operation["object"] = {"tag": value}
        tag = f"<Tag><Key>t</Key><Value>{value}</Value></Tag>"
        self._send("PUT", "tagging=", body=f"<Tagging><TagSet>{tag}</TagSet></Tagging>".encode())

    def _delete(self):
        self._send("DELETE", headers=self._draw_condition())

    def _get(self):
        headers, data = self._send("GET")
        etag, label = headers["etag"].strip('"'), headers["x-amz-meta-label"]
        self._operation["object"] = {"md5": md5(data), "etag": etag, "label": label}

    def _get_tag(self):
        self._operation["object"] = {"tag": text_of(self._send("GET", "tagging=")[1], "Value")}

    def _list(self):
        query = f"list-type=2&prefix={self._history.prefix}%2F"
        _, page = self._send("GET", query, path=f"/{self._history.bucket}")
        listed = self._operation["listed"] = dict.fromkeys(KEYS, "")
        for entry in ElementTree.fromstring(page).iterfind("{*}Contents"):
            key = entry.findtext("{*}Key").removeprefix(f"{self._history.prefix}/")
            listed[key] = entry.findtext("{*}ETag").strip('"')
