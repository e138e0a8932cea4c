#!/usr/bin/env python3
"""Porcupine judges what the clients of three nodes see during kills, pauses, partitions and a
change of voters. `scripts/test e2e/porcupine` also builds the checker in tests/porcupine."""

import collections
import concurrent.futures
import contextlib
import functools
import itertools
import json
import os
import random
import shutil
import subprocess
import threading
import time

import harness
import outcomes
from harness import log, wait_for
from histories import CONDITIONS, KEYS, PLAIN, READS, VERSIONED, WRITES, Client, Recorder
from joined_cluster import JoinedClusterTest

CHECKER = harness.ROOT / "build" / "porcupine"
SEED = int(os.environ.get("TEST_SEED", "1"))
INHERITED_NETWORK = os.readlink("/proc/self/ns/net")
NODES = (1, 2, 3)
WRITES_PER_PHASE = 12  # through each available node
# Each of these occurs at least CASE_COUNT_MIN times.
CASES = {(kind, "", "ok") for kind in READS | WRITES} | {
    (kind, condition, outcome)
    for kind, conditions in CONDITIONS.items()
    for condition in conditions
    for outcome in ("ok", "rejected")
}
CASE_COUNT_MIN = 3


def case_of(operation):
    condition = next((name for name in ("if_match", "if_absent") if name in operation), "")
    return operation["kind"], condition, operation["outcome"]


def udp_ports(pid):
    sockets = subprocess.check_output(["ss", "-Huanp"], text=True).splitlines()
    return {line.split()[3].rpartition(":")[2] for line in sockets if f"pid={pid}," in line}


def alterations(operations):
    """Yields the name and the result of changes that no order can explain."""
    read = next((each for each in operations if case_of(each) == ("get", "", "ok")), None)
    if read is None or any(each["outcome"] == "unknown" for each in operations):
        return
    label, end = read["object"]["label"], max(each["end"] for each in operations)
    write = next(
        each
        for each in operations
        if each["kind"] in WRITES and each.get("object", {}).get("label") == label
    )

    def at(operation, moment):
        return operation | {"begin": moment, "end": moment}

    yield "unwritten_value", [each for each in operations if each is not write]
    yield "read_before_write", [*operations, at(read, write["begin"] - 1)]
    delete = read | {"kind": "delete"}
    yield "read_after_delete", [*operations, at(delete, end + 1), at(read, end + 2)]


class Consistency(JoinedClusterTest):
    def setUp(self):
        self.assertTrue(CHECKER.exists(), "build the checker with `scripts/test check/go`")
        if os.readlink("/proc/self/ns/net") == INHERITED_NETWORK:
            raise outcomes.SetupFailure("partitions require a private network namespace")
        self.bucket(PLAIN)
        enabled = {"Status": "Enabled"}
        self.s3.put_bucket_versioning(
            Bucket=self.bucket(VERSIONED), VersioningConfiguration=enabled
        )
        self.recorder = Recorder()
        self.clients = [Client(self.cluster, node, i, SEED) for i, node in enumerate(NODES * 3)]

    @contextlib.contextmanager
    def load(self):
        """One client of each node only reads, so that blocked writes cannot hide stale reads."""
        stopping = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(len(self.clients)) as pool:
            self.workers = [
                pool.submit(
                    each.work,
                    self.recorder,
                    stopping,
                    READS if each.number < len(NODES) else READS | WRITES,
                )
                for each in self.clients
            ]
            try:
                yield
            finally:
                stopping.set()
        self.raise_client_errors()

    def raise_client_errors(self):
        for worker in self.workers:
            if worker.done():
                worker.result()

    def wait_for_writes(self, unavailable=None):
        """The unavailable node must acknowledge none, which shows that its fault is in effect."""
        start = time.monotonic_ns()

        def count_by_node():
            self.raise_client_errors()
            return collections.Counter(
                self.clients[each["client"]].node
                for each in self.recorder.operations()
                if each["begin"] > start and each["kind"] in WRITES and each["outcome"] == "ok"
            )

        def is_enough(counts):
            return all(counts[node] >= WRITES_PER_PHASE for node in NODES if node != unavailable)

        counts = wait_for("the nodes acknowledge writes", count_by_node, until=is_enough)
        self.assertNotIn(unavailable, counts)

    @contextlib.contextmanager
    def pending_reads(self, node):
        """Sends reads of keys whose writes the node has missed, before its fault ends."""
        history = next(each for each in self.recorder.histories[::-1] if len(each.operations) > 9)
        readers = [Client(self.cluster, node, len(self.clients) + i, SEED) for i in range(2)]
        with concurrent.futures.ThreadPoolExecutor(len(readers)) as pool:
            reads = [
                pool.submit(reader.perform, history, kind, KEYS[0])
                for reader, kind in zip(readers, ("get", "list"), strict=True)
            ]
            wait_for("the reads are sent", lambda: all(each.has_sent for each in readers))
            yield
        for read in reads:
            read.result()

    def kill(self, node):
        self.cluster.kill(node)
        self.wait_for_writes(unavailable=node)
        self.cluster.start(node)

    def kill_all(self, _node):
        self.cluster.kill_all()
        self.cluster.start_all()

    def pause(self, node):
        self.cluster.pause(node)
        self.wait_for_writes(unavailable=node)
        with self.pending_reads(node):
            self.cluster.resume(node)

    def partition(self, node):
        """Its clients still reach the node."""
        ports = ", ".join(udp_ports(self.cluster.pid(node)))
        rules = "".join(f"udp {side} {{ {ports} }} drop; " for side in ("sport", "dport"))
        chain = f"chain in {{ type filter hook input priority 0; {rules}}}"
        subprocess.run(["nft", f"table inet partition {{ {chain}; }}"], check=True)
        self.wait_for_writes(unavailable=node)
        self.cluster.wait_for_probe(node, "live")
        with self.pending_reads(node):
            subprocess.run(["nft", "delete table inet partition"], check=True)

    def change_voters(self, node):
        def voters_after(command):
            self.cluster.run_admin("meta", command, f"n{node}")  # An election can interrupt it.
            members = self.cluster.report("meta ls")["members"]
            return [each["name"] for each in members if each["votes"]]

        wait_for("the demotion", lambda: f"n{node}" not in voters_after("demote"))
        self.wait_for_writes()
        wait_for("the promotion", lambda: len(voters_after("promote")) == len(NODES))

    def inject_faults(self):
        generator = random.Random(SEED)
        faults = list(itertools.product((self.kill, self.pause, self.partition), (True, False)))
        faults += [(self.change_voters, True), (self.kill_all, True)]
        generator.shuffle(faults)
        for fault, hits_leader in faults:
            self.wait_for_writes()
            leader = self.cluster.leader()
            node = generator.choice([each for each in NODES if (each == leader) == hits_leader])
            log(f"{fault.__name__}: n{node}, while n{leader} leads")
            fault(node)
        self.wait_for_writes()

    def rare_cases(self):
        counts = collections.Counter(map(case_of, self.recorder.operations()))
        return [case for case in CASES if counts[case] < CASE_COUNT_MIN]

    def read_final_state(self):
        """Reveals a write that a later fault has undone. Every result is recorded."""
        reads = itertools.product(self.recorder.histories, READS, KEYS)
        for client, read in zip(itertools.cycle(self.clients), reads):
            wait_for("a final read gets a result", functools.partial(client.perform, *read))

    def expect_verdict(self, expected, histories):
        files = [self.cluster.base / f"history-{name}.json" for name in histories]
        for file, operations in zip(files, histories.values(), strict=True):
            file.write_text(json.dumps(operations).replace('{"kind"', '\n{"kind"'))
        done = subprocess.run([CHECKER, *files], capture_output=True, text=True, check=False)
        self.assertEqual(done.stderr, "")
        verdicts = zip(files, done.stdout.splitlines(), strict=True)
        wrong = {file: line for file, line in verdicts if line.split()[0] != expected}
        if wrong:
            kept = harness.KEPT_LOGS / f"histories-{self.cluster.base.name}"
            kept.mkdir(parents=True)
            for file in wrong:
                for each in file.parent.glob(f"{file.name}*"):
                    shutil.copy(each, kept)
            log(wrong[min(wrong)], min(wrong).read_text())
            self.fail(f"{len(wrong)} of {len(files)} histories are not {expected}; see {kept}")
        self.assertEqual(done.returncode == 0, expected == "Ok")

    def test_recorded_histories_pass_and_altered_ones_fail(self):
        with self.load():
            self.inject_faults()
            wait_for("all cases have occurred", self.rare_cases, until=lambda rare: not rare)
        self.read_final_state()
        histories = {each.prefix: each.operations for each in self.recorder.histories}
        counts = collections.Counter(each["outcome"] for each in self.recorder.operations())
        log(f"seed {SEED}: {len(histories)} histories with {dict(counts)}")
        self.expect_verdict("Ok", histories)

        altered = dict(itertools.chain.from_iterable(map(alterations, histories.values())))
        self.assertEqual(len(altered), 3)
        self.expect_verdict("Illegal", altered)


if __name__ == "__main__":
    harness.main()
