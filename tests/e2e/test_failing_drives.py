#!/usr/bin/env python3
"""Real processes whose drives fail, then hang: what fails costs itself and no more.

The drives fail by a small library that is compiled here and preloaded into the servers (failing_drive.c). With PREDASTORE_SOAK,
the load lasts longer and the latency bounds are tight, on a machine that does nothing else.
"""
import collections
import datetime
import json
import os
import pathlib
import subprocess
import tempfile
import threading
import time

import harness
from harness import KIB, MIB, Ledger, Pattern
from joined_cluster import JoinedClusterTest
from outcomes import timing

HERE = pathlib.Path(__file__).resolve().parent
BUCKET = "drives"
IS_SOAK = bool(os.environ.get("PREDASTORE_SOAK"))
LEADS_WITHIN = 5 if IS_SOAK else 30  # seconds; a busy machine elects later
PAUSE_MAX = 1.0 if IS_SOAK else 10  # of what the other drives serve


class DrivesThatObey(JoinedClusterTest):
    """Three nodes with two drives each, which fail or hang when they are told to."""
    cluster_options = {"drives": 2}

    @classmethod
    def setUpClass(cls):
        cls.scratch = tempfile.TemporaryDirectory(prefix="predastore-soak-")
        base = pathlib.Path(cls.scratch.name)
        library, cls.orders = base / "failing_drive.so", base / "orders"
        subprocess.run(["cc", "-shared", "-fPIC", "-O1", HERE / "failing_drive.c", "-o", library, "-ldl"], check=True)
        os.environ.update(LD_PRELOAD=str(library), FAILING_DRIVES=str(cls.orders))
        super().setUpClass()

    @classmethod
    def tearDownClass(cls):
        cls.order()
        super().tearDownClass()
        del os.environ["LD_PRELOAD"], os.environ["FAILING_DRIVES"]
        cls.scratch.cleanup()

    def setUp(self):
        self.order()
        super().setUp()

    @classmethod
    def order(cls, *lines):
        fresh = cls.orders.with_suffix(".new")
        fresh.write_text("".join(line + "\n" for line in lines))
        fresh.rename(cls.orders)


class FailingDrives(DrivesThatObey):
    def drive(self, node, place):
        return next((drive for drive in self.cluster.node_status(node)["drives"] if drive["place"] == place), {})

    def serve(self, seconds, number, clients):
        """The clients write and read small objects at a node. The longest time in which none of them was served, and what failed.
        (A request that is writing to the drive when it hangs waits for some seconds, until its shard is given up.)"""
        failures, served, end = collections.Counter(), [time.monotonic()], time.monotonic() + seconds

        def work(worker):
            client, index = clients[worker], 0
            while time.monotonic() < end:
                index += 1
                try:
                    key, body = f"{number}-{worker}-{index % 50}", Pattern(index, 40 * KIB).bytes()
                    client.put_object(Bucket=BUCKET, Key=key, Body=body)
                    assert client.get_object(Bucket=BUCKET, Key=key)["Body"].read() == body
                    served.append(time.monotonic())
                except Exception as error:  # noqa: BLE001: whatever a client gets to see
                    failures[str(error)[:120]] += 1
        threads = [threading.Thread(target=work, args=(worker,)) for worker in range(len(clients))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        served.sort()
        return max(later - earlier for earlier, later in zip(served, served[1:])), failures

    def check_trouble(self, kind, node):
        self.s3.create_bucket(Bucket=BUCKET)
        ledger, pids = Ledger(), self.cluster.pids()
        for index in range(40):
            ledger.put(self.s3, BUCKET, f"k{index}", Pattern(index, [20 * KIB, 300 * KIB, 3 * MIB][index % 3]))
        # Creating the clients is slow, and must not count as a pause.
        clients = {number: [self.cluster.boto3(number) for _ in range(8)] for number in (1, 2, 3)}
        self.cluster.wait_healthy()
        self.order(f"{kind} {self.cluster.dir}/n{node}/data/drives/1/")
        answers = {}

        def serve(number):
            answers[number] = self.serve(40 if IS_SOAK else 4, number, clients[number])
        threads = [threading.Thread(target=serve, args=(number,)) for number in (1, 2, 3)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        for number, (pause, failures) in answers.items():
            harness.log(f"{kind} at n{node}: served by n{number} with pauses up to {pause:.2f} s; failures {dict(failures)}")
        harness.wait_for("the drive is named", lambda: self.drive(node, "drives/1").get("state") == "failed", 60)
        ledger.verify(self.cluster.boto3(node), f"with a drive that {kind}s")
        harness.wait_for("the drive is given up", lambda: self.drive(node, "drives/1").get("given_up"), 120)
        self.cluster.wait_healthy(300)
        self.assertEqual(self.cluster.pids(), pids, "a process ended")
        self.assertTrue(all(self.cluster.is_running(number) for number in pids))
        for gone in pids:
            if gone != node:
                self.cluster.kill(gone)
                ledger.verify(self.cluster.boto3(node), f"without n{gone} and the drive")
                self.cluster.start(gone)
                self.cluster.wait_healthy()
        for _, failures in answers.values():
            self.assertFalse(failures)
        with timing():
            self.assertLess(max(pause for pause, _ in answers.values()), PAUSE_MAX)

    def test_a_drive_fails(self):
        self.check_trouble("eio", 2)

    def test_a_drive_hangs(self):
        self.check_trouble("hang", 3)


class LeaderWithoutDisk(DrivesThatObey):
    """The drive with the leader's metadata fails, then hangs: another node leads, though the old leader answers on the network."""

    def elected(self, without, since):
        """When another node than `without` began to lead after `since`, by the servers' logs; in seconds after it."""
        found = []
        for number in (1, 2, 3):
            for line in self.cluster.read_log(number).splitlines():
                if number == without or '"role":"leader"' not in line:
                    continue
                at = datetime.datetime.fromisoformat(json.loads(line)["time"].replace("Z", "+00:00")).timestamp()
                if at > since:
                    found.append(at - since)
        return min(found, default=None)

    def check_leader(self, kind):
        number = self.cluster.leader()
        client = self.cluster.boto3(number % 3 + 1)
        begun = time.time()
        self.order(f"{kind} {self.cluster.dir}/n{number}/data/meta/")

        def writes():
            try:
                return client.put_object(Bucket=BUCKET, Key="after", Body=b"x")
            except Exception:  # noqa: BLE001: whatever a client gets to see
                return None
        harness.wait_for("writes go on", writes, 30)
        written = time.time() - begun
        taken = harness.wait_for("another node leads", lambda: self.elected(number, begun), 30)
        harness.log(f"{kind} of the leader's metadata: another leads after {taken:.2f} s, written again after {written:.2f} s")
        self.order()
        return taken

    def test_a_want_of_memory_ends_nothing_for_good(self):
        """Every call to the leader's files fails with ENOMEM for some seconds. Then it goes on, without a restart."""
        self.s3.create_bucket(Bucket="memory")
        number, pids = self.cluster.leader(), self.cluster.pids()
        self.order(f"nomem {self.cluster.dir}/n{number}/data/")
        other = self.cluster.boto3(number % 3 + 1)

        def writes(key):
            try:
                return other.put_object(Bucket="memory", Key=key, Body=Pattern(key, 300 * KIB).bytes())
            except Exception:  # noqa: BLE001: whatever a client gets to see
                return None
        for index in range(3):
            harness.wait_for("writes go on", lambda: writes(f"k{index}"), 60)
        self.order()
        status = self.cluster.wait_healthy()
        self.assertEqual(self.cluster.pids(), pids)
        self.assertTrue(all(self.cluster.is_running(each) for each in pids))
        drives = [drive["state"] for node in status["nodes"] for drive in node["drives"]]
        self.assertEqual(set(drives), {"ok"})
        same = self.cluster.boto3(number)
        for index in range(3):
            body = same.get_object(Bucket="memory", Key=f"k{index}")["Body"].read()
            self.assertEqual(body, Pattern(f"k{index}", 300 * KIB).bytes())

    def test_another_node_leads(self):
        self.s3.create_bucket(Bucket=BUCKET)
        for kind in ("eio", "hang"):
            taken = self.check_leader(kind)
            with timing():
                self.assertLess(taken, LEADS_WITHIN)
            for number in (1, 2, 3):
                if not self.cluster.is_running(number):
                    self.cluster.start(number)
            self.cluster.stop()
            self.cluster.start_all()
            self.cluster.wait_healthy()


if __name__ == "__main__":
    harness.main()
