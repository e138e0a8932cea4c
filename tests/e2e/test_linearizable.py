#!/usr/bin/env python3
"""Conditional writes, reads and list-after-write of many clients through all nodes, while nodes are killed and paused: what they saw
happened in one order. And how long writes stall when the leader is killed."""
import collections
import hashlib
import math
import random
import threading
import time
import unittest

import harness
from harness import KIB, log
from joined_cluster import JoinedClusterTest
from linearizability import EMPTY, Operation, contradiction

BUCKET = "data"
WORKERS = 6
KEYS = 12
SECONDS = 75


def put(begin, end, value):
    return Operation("put", begin, end, value, result=True)


class Checker(unittest.TestCase):
    """The checker itself: else its silence would say nothing."""

    def test_what_overlaps_may_have_happened_in_any_order(self):
        self.assertIsNone(contradiction([put(0, 10, "a"), put(1, 9, "b"), Operation("read", 11, 12, result="a")]))
        self.assertIsNone(contradiction([put(0, 10, "a"), Operation("read", 1, 2, result=EMPTY), Operation("read", 3, 4, result="a")]))

    def test_a_stale_read_is_found(self):
        self.assertIsNotNone(contradiction([put(0, 1, "a"), put(2, 3, "b"), Operation("read", 4, 5, result="a")]))
        self.assertIsNotNone(contradiction([put(0, 1, "a"), Operation("read", 2, 3, result=EMPTY)]))

    def test_reads_that_go_back_in_time_are_found(self):
        self.assertIsNotNone(contradiction([put(0, 1, "a"), put(2, 9, "b"), Operation("read", 3, 4, result="b"),
                                            Operation("read", 5, 6, result="a")]))

    def test_two_that_both_created_are_found(self):
        self.assertIsNotNone(contradiction([Operation("create", 0, 5, "a", result=True), Operation("create", 1, 6, "b", result=True)]))

    def test_a_swap_of_what_was_not_there_is_found(self):
        swap = Operation("swap", 2, 3, "b", expected="x", result=True)
        self.assertIsNotNone(contradiction([put(0, 1, "a"), swap]))
        refused = Operation("swap", 2, 3, "b", expected="a", result=False)
        self.assertIsNotNone(contradiction([put(0, 1, "a"), refused]))

    def test_a_write_without_an_answer_may_happen_late_once_or_never(self):
        lost = Operation("put", 0, math.inf, "a")
        self.assertIsNone(contradiction([lost, put(1, 2, "b"), Operation("read", 3, 4, result="b")]))
        self.assertIsNone(contradiction([lost, put(1, 2, "b"), Operation("read", 3, 4, result="a")]))
        self.assertIsNotNone(contradiction([lost, put(1, 2, "b"), Operation("read", 3, 4, result="a"), put(5, 6, "c"),
                                            Operation("read", 7, 8, result="a")]))


class Clients:
    """Workers that go on until they are stopped, and what each of them saw."""

    def __init__(self, cluster, seed):
        self.cluster, self.seed = cluster, seed
        self.history = collections.defaultdict(list)  # by key
        self.lock = threading.Lock()
        self.etags = {}     # etag: value
        self.held = {}      # key: a value that was there a moment ago, to compare with
        self.next_value = 0
        self.counts = collections.Counter()
        self.stopping = threading.Event()
        self.threads = [threading.Thread(target=self.work, args=(number,), daemon=True) for number in range(WORKERS)]
        self.problems = []

    def start(self):
        for thread in self.threads:
            thread.start()

    def stop(self):
        self.stopping.set()
        for thread in self.threads:
            thread.join(180)
        assert not any(thread.is_alive() for thread in self.threads), "a client hangs"

    def new_value(self, key):
        """A value and its bytes; those of every second key are too long to lie in the metadata."""
        with self.lock:
            self.next_value += 1
            value = f"v{self.next_value}"
        body = value.encode() if int(key[1:]) % 2 else value.encode().ljust(70 * KIB, b".")
        with self.lock:
            self.etags[f'"{hashlib.md5(body).hexdigest()}"'] = value
        return value, body

    def etag_of(self, value):
        with self.lock:
            return next((etag for etag, held in self.etags.items() if held == value), None)

    def note(self, key, operation):
        with self.lock:
            self.history[key].append(operation)
            self.counts[operation.kind if operation.is_known else "unknown"] += 1
            if operation.kind == "read" or operation.is_known and operation.result and operation.kind != "delete":
                self.held[key] = operation.result if operation.kind == "read" else operation.value

    def work(self, number):
        try:
            generator = random.Random(self.seed * 100 + number)
            clients = [self.cluster.boto3(node, config={"retries": {"total_max_attempts": 1}, "read_timeout": 20, "connect_timeout": 3})
                       for node in range(1, self.cluster.nodes + 1)]
            while not self.stopping.is_set():
                self.one(generator, generator.choice(clients))
                time.sleep(generator.random() * 0.03)
        except Exception as error:  # a worker that ends early is a failure of the test
            self.problems.append(repr(error))
            raise

    def one(self, generator, client):
        key = f"k{generator.randrange(KEYS)}"
        kind = generator.choices(["put", "create", "swap", "delete", "read", "list"], [3, 3, 4, 2, 6, 2])[0]
        if kind == "read":
            return self.read(client, key)
        if kind == "list":
            return self.list(client)
        return self.write(client, key, kind)

    def read(self, client, key):
        import botocore.exceptions
        begin = time.monotonic()
        try:
            answer = client.get_object(Bucket=BUCKET, Key=key)
            body = answer["Body"].read()
            found = body.rstrip(b".").decode()
            with self.lock:
                if self.etags.get(answer["ETag"]) != found:
                    self.problems.append(f"{key}: the bytes of {found} under the etag of another")
        except botocore.exceptions.ClientError as error:
            if error.response["ResponseMetadata"]["HTTPStatusCode"] != 404:
                return
            found = EMPTY
        except Exception:  # no answer is no information
            return
        self.note(key, Operation("read", begin, time.monotonic(), result=found))

    def list(self, client):
        begin = time.monotonic()
        try:
            page = client.list_objects_v2(Bucket=BUCKET)
        except Exception:
            return
        end = time.monotonic()
        with self.lock:
            found = {item["Key"]: self.etags.get(item["ETag"], "an etag of nobody") for item in page.get("Contents", [])}
        for key in (f"k{i}" for i in range(KEYS)):
            self.note(key, Operation("read", begin, end, result=found.get(key, EMPTY)))
        with self.lock:
            self.counts["list"] += 1

    def write(self, client, key, kind):
        import botocore.exceptions
        value, body, expected, extra = None, b"", None, {}
        if kind == "swap":
            with self.lock:
                expected = self.held.get(key)
            if expected is None:
                kind = "create"
        if kind != "delete":
            value, body = self.new_value(key)
        if kind == "create":
            extra = {"If-None-Match": "*"}
        if kind == "swap":
            extra = {"If-Match": self.etag_of(expected)}
        operation = Operation(kind, time.monotonic(), value=value, expected=expected)
        try:
            if kind == "delete":
                client.delete_object(Bucket=BUCKET, Key=key)
            else:
                self.put_with_headers(client, key, body, extra)
            operation.result = True
        except botocore.exceptions.ClientError as error:
            status = error.response["ResponseMetadata"]["HTTPStatusCode"]
            if status == 412 or status == 404 and kind == "swap":
                operation.result = False
            elif status in (409, 503):
                return  # nothing was done
            else:
                return self.note(key, operation)
        except botocore.exceptions.EndpointConnectionError:
            return  # never sent; each write with an unknown outcome enlarges the checker's search
        except Exception:
            return self.note(key, operation)
        operation.end = time.monotonic()
        self.note(key, operation)

    @staticmethod
    def put_with_headers(client, key, body, headers):
        """Debian 12's boto3 does not know the conditions of PutObject."""
        def add(request, **_):
            for name, text in headers.items():
                request.headers[name] = text
        if not headers:
            return client.put_object(Bucket=BUCKET, Key=key, Body=body)
        name = f"conditions-{threading.get_ident()}"
        client.meta.events.register("before-sign.s3.PutObject", add, unique_id=name)
        try:
            return client.put_object(Bucket=BUCKET, Key=key, Body=body)
        finally:
            client.meta.events.unregister("before-sign.s3.PutObject", unique_id=name)


def leader_of(cluster):
    """The number of the node that leads, or None. Does not wait, so that faults can overlap."""
    name = cluster.expect_status(partial=True).get("leader")
    return int(name[1:]) if name and name[1:].isdigit() else None


class UnderFaults(JoinedClusterTest):
    def test_what_clients_see_is_linearizable(self):
        self.s3.create_bucket(Bucket=BUCKET)
        seed = random.randrange(10**6)
        log(f"seed {seed}")
        generator = random.Random(seed)
        clients = Clients(self.cluster, seed)
        clients.start()
        end, faults = time.monotonic() + SECONDS, collections.Counter()
        while time.monotonic() < end:
            time.sleep(1 + generator.random() * 3)
            number = generator.randrange(1, 4)
            if generator.random() < 0.5:
                number = leader_of(self.cluster) or number
            kind = generator.choice(["kill", "pause", "blink"])
            faults[kind] += 1
            if kind == "kill":
                self.cluster.kill(number)
                time.sleep(generator.random() * 3)
                self.cluster.start(number)
            else:
                self.cluster.pause(number)
                time.sleep(0.3 if kind == "blink" else 2 + generator.random() * 5)
                self.cluster.resume(number)
        self.cluster.wait_healthy()
        time.sleep(2)
        clients.stop()
        log(f"faults: {dict(faults)}, operations: {dict(clients.counts)}")
        self.assertEqual(clients.problems, [])
        # What everybody agrees on in the end is part of the history as well.
        for number in range(1, 4):
            clients.list(self.cluster.boto3(number))
        for key, operations in sorted(clients.history.items()):
            found = contradiction(operations)
            self.assertIsNone(found, f"{key}, seed {seed}: no order explains\n" + "\n".join(map(repr, found or [])))
        self.assertGreater(sum(faults.values()), 4)
        for kind in ("put", "create", "swap", "delete", "read", "list"):
            self.assertGreater(clients.counts[kind], 10, clients.counts)


class Failover(JoinedClusterTest):
    def test_writes_go_on_soon_after_the_leader_was_killed(self):
        self.s3.create_bucket(Bucket=BUCKET)
        stalls = []
        for _ in range(3):
            leader = self.cluster.leader()
            client = self.cluster.boto3(leader % 3 + 1, config={"retries": {"total_max_attempts": 1}, "read_timeout": 30})
            stalls.append(self.longest_stall(client, leader))
            self.cluster.start(leader)
            self.cluster.wait_healthy()
        log("writes stalled after the leader was killed: " + ", ".join(f"{stall:.2f} s" for stall in stalls) +
            " (the goal is 2 s on an idle machine)")
        self.assertLess(min(stalls), 20)
        self.assertLess(max(stalls), 60)

    def longest_stall(self, client, leader):
        """Between two writes that succeed, around the kill."""
        killed, last, longest, number = False, time.monotonic(), 0.0, 0
        begun = last
        while time.monotonic() < begun + 90:
            try:
                client.put_object(Bucket=BUCKET, Key=f"f{number % 10}", Body=b"x")
                now = time.monotonic()
                longest, last = max(longest, now - last if killed else 0.0), now
                number += 1
            except Exception:
                time.sleep(0.02)
            if not killed and number >= 20:
                killed = True
                self.cluster.kill(leader)
                last = time.monotonic()
                number = 0
            if killed and number >= 50:
                return longest
        self.fail("writes did not go on")


if __name__ == "__main__":
    harness.main()
