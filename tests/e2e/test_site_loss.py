#!/usr/bin/env python3
"""Two sites of three nodes in separate network namespaces. Under writes, both lose their leader,
and the link between them is cut. The source is then destroyed, and the standby is promoted."""

import collections
import concurrent.futures
import dataclasses
import hashlib
import http.client
import os
import random
import shutil
import subprocess
import threading
import unittest

import harness
import hosts
import outcomes
import sandbox
from harness import KIB, MIB, log, wait_for
from import_support import describe
from s3_store import Store
from standby_lab import TIMEOUT, Site, SiteTest, Standby, now_ms

WRITE_INTERVAL_SECONDS = 0.05
WRITES_MAX = 20_000


class RemoteSite(Site):
    """Its nodes and commands run on one host of the network, which reaches only its S3 ports."""

    def __init__(self, network: hosts.Network, host: int) -> None:
        self.network, self.host, self.address = network, host, network.addresses[host]
        super().__init__(nodes=3)

    def command(self, *words: object) -> list[str]:
        return self.network.command(self.host, *super().command(*words))

    def run(self, *words, timeout=60, check=True):
        done = subprocess.run(self.command(*words), capture_output=True, text=True, timeout=timeout)
        if check and done.returncode != 0:
            raise AssertionError(f"{words}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def kill_leader(self) -> int:
        number = self.leader()
        self.kill(number)
        return number

    def destroy(self) -> None:
        self.kill_all()
        for number in self.pids():
            shutil.rmtree(self.dir / f"n{number}/data")

    def _configure_next_node(self) -> None:
        super()._configure_next_node()
        config = self.config(self.nodes)
        listen = '[listen]\ns3 = "'
        config.write_text(config.read_text().replace(listen + "127.0.0.1", listen + self.address))


@dataclasses.dataclass
class Write:
    digest: str  # empty for a delete
    acknowledged_ms: int = 0  # 0 if the outcome is unknown
    version_id: str = ""

    def is_before(self, time_ms: int) -> bool:
        return 0 < self.acknowledged_ms < time_ms


class Workload:
    """Creates, overwrites and deletes keys through all nodes, and records every attempt."""

    def __init__(self, nodes: list[Store]) -> None:
        self.nodes = nodes
        self.history: dict[tuple[str, str], list[Write]] = collections.defaultdict(list)
        self.acknowledged = 0
        self.stopping = threading.Event()

    def run(self) -> None:
        choice = random.Random(1)
        for number in range(WRITES_MAX):
            if self.stopping.wait(WRITE_INTERVAL_SECONDS):
                return
            bucket = choice.choice(("plain", "versioned"))
            key = choice.choice(("hot", f"new/{number}", f"reused/{choice.randrange(10)}"))
            is_delete = key.startswith("reused") and choice.random() < 0.4
            body = b"" if is_delete else choice.randbytes(choice.choice((100, 4 * KIB, 200 * KIB)))
            write = Write("" if is_delete else hashlib.sha256(body).hexdigest())
            self.history[bucket, key].append(write)
            method = "DELETE" if is_delete else "PUT"
            try:
                response = choice.choice(self.nodes).request(method, bucket, key, body=body)
            except (OSError, http.client.HTTPException):
                continue
            if response.status < 300:
                write.acknowledged_ms, write.version_id = now_ms(), response.version_id
                self.acknowledged += 1

    def advance(self) -> None:
        goal = self.acknowledged + 30
        wait_for("the source accepts writes", lambda: self.acknowledged >= goal, TIMEOUT)

    def verify(self, copy: Store, time_ms: int, inexact: set[tuple[str, str]]) -> int:
        """Returns the number of writes before `time_ms`."""

        def digest(bucket: str, key: str, **query: str) -> str:
            response = copy.request("GET", bucket, key, query=query)
            assert response.status in (200, 404, 405), response
            return hashlib.sha256(response.body).hexdigest() if response.status == 200 else ""

        listed = {(each.key, each.version_id) for each in copy.versions("versioned")}
        count = 0
        for (bucket, key), writes in self.history.items():
            before = [write for write in writes if write.is_before(time_ms)]
            allowed = {write.digest for write in writes if not write.is_before(time_ms)}
            allowed.add(before[-1].digest if before else "")
            if digest(bucket, key) not in allowed and (bucket, key) not in inexact:
                raise outcomes.DataLoss(f"{bucket}/{key} is older than {time_ms}: {writes[-5:]}")
            for write in before if bucket == "versioned" else ():
                found = digest(bucket, key, versionId=write.version_id)
                if (key, write.version_id) not in listed or found != write.digest:
                    raise outcomes.DataLoss(f"{bucket}/{key} lacks {write} before {time_ms}")
            count += len(before)
        return count


@unittest.skipIf(sandbox.can_isolate(), sandbox.can_isolate())
@unittest.skipUnless(shutil.which("restic"), "restic is missing (scripts/install_dependencies)")
class SiteLoss(SiteTest):
    def setUp(self) -> None:
        self.network = hosts.Network(2)
        self.addCleanup(self.network.close)
        self.source = self.site(RemoteSite, network=self.network, host=1)
        self.copy = self.site(RemoteSite, network=self.network, host=2)
        self.standby = Standby(self.copy, self.source.create_key("--standby"))

    def restic(self, store: Store, *words: object) -> str:
        command = ["restic", "--no-cache", "--cacert", store.ca_file, *map(str, words)]
        env = store.env | {
            "PATH": os.environ["PATH"],
            "RESTIC_REPOSITORY": f"s3:{store.endpoint}/restic",
            "RESTIC_PASSWORD": "of a test",
        }
        done = subprocess.run(command, env=env, capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def fill_archive(self, store: Store) -> None:
        store.create_bucket("archive", has_lock=True)
        headers = {
            "x-amz-tagging": "year=2026",
            "x-amz-meta-author": "ann",
            "x-amz-object-lock-legal-hold": "ON",
        }
        store.put("archive", "held", b"held", headers)
        store.put("archive", "secret", b"secret", {"x-amz-server-side-encryption": "AES256"})
        store.put_parts("archive", "parts", {1: os.urandom(5 * MIB), 3: b"end"})

    def read_archive(self, store: Store) -> list[object]:
        return [(each, describe(store, "archive", each)) for each in store.versions("archive")]

    def catch_up(self) -> int:
        since = now_ms()
        self.standby.wait("the copy catches up", lambda s: s.get("complete_until_ms", 0) > since)
        return since

    def cut_link(self, workload: Workload) -> None:
        self.network.drop(1, 2)
        self.network.drop(2, 1)
        cut_ms = now_ms()
        workload.advance()
        self.assertLessEqual(self.standby.status()["complete_until_ms"], cut_ms)
        self.network.heal()

    def test_a_promoted_standby_has_everything_before_the_reported_time(self) -> None:
        root = self.source.store()
        root.create_bucket("plain")
        root.create_bucket("versioned", "Enabled")
        self.fill_archive(root)
        archive = self.read_archive(root)
        workload = Workload([self.source.store(number) for number in (1, 2, 3)])
        writing = self.enterContext(concurrent.futures.ThreadPoolExecutor(1)).submit(workload.run)
        self.addCleanup(workload.stopping.set)
        self.standby.run("start", "--wait")

        log("add a bucket and a key")
        root.create_bucket("restic")
        backups = self.source.create_key("--read-write", "restic")
        self.restic(backups, "init")
        self.restic(backups, "backup", harness.ROOT / "docs" / "guides")
        log("kill both leaders")
        for site in (self.source, self.copy):
            killed = site.kill_leader()
            workload.advance()
            site.start(killed)
        self.catch_up()
        drill = self.restic(self.copy.with_key_of(backups), "check", "--no-lock")
        self.assertIn("no errors were found", drill)
        log("cut the link")
        self.cut_link(workload)
        recovered_ms = self.catch_up()
        workload.advance()

        log("destroy the source, and promote without a node")
        self.source.destroy()
        destroyed_ms = now_ms()
        workload.stopping.set()
        writing.result()
        self.network.pull_cable(self.source.host)
        self.copy.wait_healthy()
        survivor = self.copy.kill_leader() % 3 + 1
        reported = self.standby.wait("a new leader", bool)["complete_until_ms"]
        promoted = self.standby.query("promote", "--yes")["complete_until_ms"]
        self.assertTrue(recovered_ms < reported <= promoted <= destroyed_ms, (reported, promoted))

        root, backups = (self.copy.with_key_of(key, survivor) for key in (root, backups))
        problems = self.standby.query("problems")["problems"]
        inexact = {(each["bucket"], each["key"]) for each in problems if each["kind"] == "inexact"}
        self.assertGreater(workload.verify(root, promoted, inexact), 90)
        self.assertEqual(self.read_archive(root), archive)
        self.assertIn("no errors were found", self.restic(backups, "check", "--read-data"))
        self.assertIn("guides", self.restic(backups, "snapshots"))
        root.put("plain", "after", b"the failover")
        self.assertEqual(backups.request("GET", "plain", "after").status, 403)


if __name__ == "__main__":
    harness.main()
