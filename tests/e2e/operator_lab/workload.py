"""Writes, overwrites and deletes objects, and verifies everything that was acknowledged."""
import contextlib
import hashlib
import http.client
import random
import time

import outcomes
import sigv4
from operator_lab.background import BackgroundWriter

BUCKET = "/operator"
SIZES = [300, 12_000, 70_000, 70_000, 140_000]  # Inline, one data shard, and all data shards.
RETRY_SECONDS = 60  # Covers an election on a busy machine.


class Workload:
    def __init__(self, seed, credentials):
        self._random = random.Random(seed)
        self._signer = sigv4.Signer(credentials)
        self._objects = {}  # Contents by path; None for a deleted object.
        self._background = None
        self.expects_encryption = False

    def create_bucket(self, machine):
        self._change(machine, "PUT", BUCKET)

    def write(self, machine):
        paths = [f"{BUCKET}/{len(self._objects) + index}" for index in range(len(SIZES))]
        if self._objects:
            deleted, overwritten = self._random.sample(list(self._objects), 2)
            self._change(machine, "DELETE", deleted)
            self._objects[deleted] = None
            paths[-1] = overwritten
        for path, size in zip(paths, self._random.sample(SIZES, len(SIZES)), strict=True):
            body = self._random.randbytes(size)
            self._change(machine, "PUT", path, body)
            self._objects[path] = body

    def add_objects(self, machine, count, size):
        for _ in range(count):
            path, body = f"{BUCKET}/{len(self._objects)}", self._random.randbytes(size)
            self._change(machine, "PUT", path, body)
            self._objects[path] = body

    def start_background_writes(self, running):
        self._background = BackgroundWriter(f"{BUCKET}/background", self._send, running)

    def stop(self):
        if self._background:
            self._background.stop()

    def verify(self, machine):
        if self._background:
            self._background.verify(lambda path: self._request(machine, "GET", path))
        for path, expected in self._objects.items():
            status, body = self._request(machine, "GET", path)
            if (status == 404) if expected is None else (status, body) == (200, expected):
                continue
            wanted = "404" if expected is None else f"the {len(expected)} acknowledged bytes"
            found = f"{len(body)} other bytes" if status == 200 else f"{status} {body!r}"
            raise outcomes.DataLoss(f"GET {path} through {machine}: expected {wanted}, got {found}")

    def _change(self, machine, method, path, body=b""):
        status, response = self._request(machine, method, path, body)
        if status not in (200, 204):
            raise AssertionError(f"{method} {path} through {machine} failed: {status} {response!r}")

    def _request(self, machine, method, path, body=b""):
        """Retries what SDKs retry: connection failures and server errors."""
        deadline = time.monotonic() + RETRY_SECONDS
        while True:
            machine.check_alive()
            status, response = self._send(machine, method, path, body)
            if status not in (None, 500, 503) or time.monotonic() > deadline:
                return status, response
            time.sleep(0.2)

    def _send(self, machine, method, path, body):
        host = f"127.0.0.1:{machine.s3_port}"
        headers, _, _ = self._signer.sign(method, path, host, hashlib.sha256(body).hexdigest())
        try:
            with contextlib.closing(http.client.HTTPConnection(host, timeout=60)) as connection:
                connection.request(method, path, body, dict(headers))
                response = connection.getresponse()
                is_stored = method == "PUT" and response.status == 200
                if is_stored and self.expects_encryption:
                    assert response.getheader("x-amz-server-side-encryption") == "AES256", path
                return response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            return None, error
