#!/usr/bin/env python3
"""A cluster begins with one machine and grows while clients work: `cluster init`, then `node token` and `node join` for each further
machine, and no file is edited. Machines are killed in between. Nothing is lost, and in the end any one of them may fail."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

import harness
from harness import BINARY, KIB, MIB, Ledger, Pattern
from observe import Observer, node_of

IS_SOAK = bool(os.environ.get("PREDASTORE_SOAK"))


def why_not():
    if os.geteuid() != 0:
        return "hosts with networks of their own need root here"
    done = subprocess.run(["unshare", "--net", "true"], capture_output=True, text=True)
    return None if done.returncode == 0 else f"no network namespaces here: {done.stderr.strip()}"


class Machines(Observer):
    """One node a host. Has what harness.Cluster.boto3 needs."""
    tls = False
    boto3 = harness.Cluster.boto3

    def __init__(self, network):
        self.network, self.servers, self.env = network, {}, {}
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-first-"))

    def directory(self, i):
        return self.base / f"n{i}"

    def on(self, i, *words, check=True, timeout=120):
        done = subprocess.run(self.network.command(i, BINARY, *words), capture_output=True, text=True, timeout=timeout)
        if check and done.returncode != 0:
            raise AssertionError(f"n{i}: predastore {' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout}{done.stderr}")
        return done

    def run_admin(self, *words):
        return self.on(1, *words, "--config", self.directory(1) / "predastore.toml", check=False)

    def should_respond(self, name):
        return name in [f"n{i}" for i, server in self.servers.items() if server.poll() is None]

    def start(self, i):
        with open(self.base / f"n{i}.log", "ab") as out:
            command = self.network.command(i, BINARY, "server", "--config", self.directory(i) / "predastore.toml")
            self.servers[i] = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=out, stderr=out)

    def kill(self, i):
        self.servers[i].kill()
        self.servers[i].wait()

    def endpoint(self, i=1):
        return f"http://{self.network.addresses[i]}:9000"

    def begin(self):
        said = self.on(1, "cluster", "init", "--host", self.network.addresses[1], "--dir", self.directory(1)).stdout
        self.check_console_hint(1, said)
        self.env = dict(word.split("=", 1) for word in re.search("export (.*)", said)[1].split())
        # What is deleted counts for some minutes of these epochs; here for some seconds.
        with open(self.directory(1) / "predastore.toml", "a", encoding="utf-8") as config:
            config.write("[epochs]\nwrite_epoch_seconds = 1\n")
        self.start(1)
        self.wait_for_status(lambda status: status["state"] != "unavailable")

    def join(self, i):
        token = self.on(1, "node", "token", f"n{i}", "--host", self.network.addresses[i], "--config", self.directory(1) / "predastore.toml")
        (self.base / "token").write_text(token.stdout)
        said = self.on(i, "node", "join", "--token", self.base / "token", "--data", self.directory(i)).stdout
        self.check_console_hint(i, said)
        self.start(i)
        return said

    def check_console_hint(self, i, output):
        """The printed URL is plain HTTP on a private address, where sign-in is rejected."""
        host = self.network.addresses[i]
        tunnel = f"ssh -L 7979:{host}:7979 {host}"
        for text in f"console: http://{host}:7979\n", tunnel, "allow_http":
            assert text in output, output

    def close(self, failed):
        for server in self.servers.values():
            if server.poll() is None:
                server.send_signal(signal.SIGTERM)
        for server in self.servers.values():
            try:
                server.wait(30)
            except subprocess.TimeoutExpired:
                server.kill()
                server.wait()
        if failed or os.environ.get("PREDASTORE_KEEP"):
            kept = harness.KEPT_LOGS / f"first-nodes-{self.base.name}"
            kept.mkdir(parents=True, exist_ok=True)
            for log in self.base.glob("*.log"):
                shutil.copy(log, kept)
            harness.log(f"logs of the servers: {kept}")
        shutil.rmtree(self.base, ignore_errors=True)


class Client(threading.Thread):
    """Writes, reads and deletes until it is told to stop. What was acknowledged is in the ledger; errors are tried again."""

    def __init__(self, machines, bucket, number, ledger):
        super().__init__(daemon=True)
        self.machines, self.bucket, self.number, self.ledger = machines, bucket, number, ledger
        self.is_over, self.done, self.wrong = threading.Event(), 0, None

    def run(self):
        client = self.machines.boto3(1)
        while not self.is_over.is_set():
            seed = self.number * 1_000_000 + self.done
            key, size = f"{self.number}/{self.done:05}", [3 * KIB, 50 * KIB, 300 * KIB, 2 * MIB][self.done % 4]
            try:
                self.ledger.put(client, self.bucket, key, Pattern(seed, size))
                self.done += 1
                if self.done % 5 == 0:
                    self.look_back(client)
            except AssertionError as error:
                self.wrong = error
                return
            except Exception:  # the node is down, or has no majority: what was not acknowledged is written again
                time.sleep(0.2)
            self.is_over.wait(0.05)

    def look_back(self, client):
        key = f"{self.number}/{self.done // 2:05}"
        answer = client.get_object(Bucket=self.bucket, Key=key)
        found = harness.sha256_of_stream(answer["Body"])
        if found != self.ledger.objects[self.bucket, key]:
            raise AssertionError(f"{key} reads back other bytes")

    def finish(self):
        self.is_over.set()
        self.join(120)
        if self.wrong:
            raise self.wrong


@unittest.skipIf(why_not(), why_not())
class FirstNodes(unittest.TestCase):
    def setUp(self):
        import hosts
        network = hosts.Network(5 if IS_SOAK else 3)
        self.addCleanup(network.close)
        self.machines = Machines(network)
        self.addCleanup(lambda: self.machines.close(sys.exc_info()[0] is not None or bool(self._outcome and not self._outcome.success)))

    def rs_of(self, bucket):
        return self.machines.report(f"bucket show {bucket}")["rs"]

    def test_a_cluster_grows_from_one_machine_while_clients_work(self):
        machines, ledger = self.machines, Ledger()
        machines.begin()
        client = machines.boto3(1)
        client.create_bucket(Bucket="grows")
        client.create_bucket(Bucket="stays")
        self.assertEqual(self.rs_of("grows"), "1+0")
        machines.on(1, "bucket", "set", "stays", "--rs", "1+0", "--config", machines.directory(1) / "predastore.toml")
        ledger.put(client, "grows", "first", Pattern(1, 33 * MIB + 7))
        ledger.put(client, "stays", "first", Pattern(2, 2 * MIB))
        workers = [Client(machines, "grows", number, ledger) for number in (1, 2)]
        for worker in workers:
            worker.start()

        self.assertIn("automatically", machines.join(2))
        harness.wait_for("the scheme follows", lambda: self.rs_of("grows") == "1+1", 300)
        machines.kill(1)  # while objects follow; it has the only vote
        machines.start(1)
        machines.wait_for_status(lambda status: status["state"] != "unavailable")
        machines.join(3)
        harness.wait_for("the scheme follows", lambda: self.rs_of("grows") == "2+1", 300)
        machines.kill(2)
        machines.start(2)

        machines.wait_for_status(self.is_over, seconds=600)
        for worker in workers:
            worker.finish()
            self.assertGreater(worker.done, 10)
        self.assertEqual(self.rs_of("stays"), "1+0")  # somebody chose it
        client.delete_object(Bucket="stays", Key="first")
        client.delete_bucket(Bucket="stays")
        del ledger.objects["stays", "first"]
        self.lose_metadata(1, ledger)
        self.take_each_away(3, ledger)
        if IS_SOAK:
            self.grow_to_five(ledger)

    def is_over(self, status):
        nodes, jobs = self.machines.report("node ls")["nodes"], self.machines.jobs()
        return status["state"] == "healthy" and all(job["state"] == "done" for job in jobs) and sum(bool(node.get("voter")) for node in nodes) == 3

    def lose_metadata(self, number, ledger):
        """The configuration of the first node names nobody else, and what it knew of the others is gone: they have to find it."""
        self.machines.kill(number)
        shutil.rmtree(self.machines.directory(number) / "data" / "meta")
        self.machines.start(number)
        self.machines.wait_for_status(self.is_over, seconds=300)
        harness.log(f"{ledger.verify(self.machines.boto3(number), 'with new metadata')} objects with new metadata")

    def take_each_away(self, count, ledger):
        machines = self.machines
        machines.wait_for_status(state="healthy", failures_left=1, seconds=600)
        for gone in range(1, count + 1):
            machines.kill(gone)
            harness.log(f"{ledger.verify(machines.boto3(gone % count + 1), f'without n{gone}')} objects without n{gone}")
            machines.start(gone)
            machines.wait_healthy(300)

    def grow_to_five(self, ledger):
        machines, config = self.machines, self.machines.directory(1) / "predastore.toml"
        for i in (4, 5):
            machines.join(i)
            machines.wait_for_report("node ls", lambda listing, i=i: node_of(listing, i).get("up"))
            staged = machines.report(f"ring assign n{i}")  # Staging is idempotent.
            machines.on(1, "ring", "apply", "--sum", staged["staged"]["sum"], "--config", config)
        machines.wait_for_jobs(seconds=600)
        machines.wait_healthy(600)
        self.take_each_away(5, ledger)


if __name__ == "__main__":
    harness.main()
