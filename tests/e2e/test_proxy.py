#!/usr/bin/env python3
"""The load balancers with the configurations in packaging/proxy, while a node is killed under load."""
import concurrent.futures
import pathlib
import re
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest

import botocore.exceptions

import harness

EXAMPLES = {"haproxy": "haproxy.cfg", "nginx": "nginx.conf", "caddyfile": "Caddyfile"}
COMMANDS = {
    "haproxy": ["haproxy", "-db", "-f", "{file}"],
    "nginx": ["nginx", "-c", "{file}", "-e", "{base}/error.log", "-g", "daemon off; pid {base}/nginx.pid;"],
    "caddyfile": ["caddy", "run", "--adapter", "caddyfile", "--config", "{file}"],
}
CUT_RESPONSE = botocore.exceptions.ResponseStreamingError, botocore.exceptions.IncompleteReadError


def free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


class Proxies(harness.ClusterTest):
    def configuration(self, kind, port):
        """The example, with the addresses of this cluster."""
        text = (harness.ROOT / "packaging/proxy" / EXAMPLES[kind]).read_text()
        text, count = re.subn(r"10\.0\.0\.(\d):9000", lambda m: f"127.0.0.1:{self.cluster.s3_port + int(m[1]) - 1}", text)
        self.assertEqual(count, 3)
        text, count = re.subn(r"^(  bind :|    listen |:)80\b", rf"\g<1>{port}", text, flags=re.M)
        self.assertEqual(count, 1)
        return text

    def run_behind(self, kind, killed):
        program = shutil.which(COMMANDS[kind][0], path="/usr/sbin:/usr/bin:/sbin:/bin")
        if not program:
            self.skipTest(f"{COMMANDS[kind][0]} is not installed (scripts/install_dependencies --test)")
        port, base = free_port(), pathlib.Path(tempfile.mkdtemp(prefix="predastore-proxy-"))
        self.addCleanup(shutil.rmtree, base, ignore_errors=True)
        (base / "config").write_text(self.configuration(kind, port))
        words = [word.format(file=base / "config", base=base) for word in COMMANDS[kind]]
        with open(base / "log", "wb") as out:
            proxy = subprocess.Popen([program, *words[1:]], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                                     env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(base)})
        try:
            self.load(f"http://127.0.0.1:{port}", kind, killed)
        except BaseException:
            harness.log((base / "log").read_text(errors="replace")[-3000:])
            raise
        finally:
            proxy.terminate()
            proxy.wait(30)

    def load(self, endpoint, bucket, killed):
        client = self.cluster.boto3(endpoint_url=endpoint, config={"retries": {"max_attempts": 4, "mode": "standard"}})

        def is_there():
            try:
                return client.list_buckets()
            except Exception:
                return None
        harness.wait_for("the proxy answers", is_there, 30)
        client.create_bucket(Bucket=bucket)
        client.put_object(Bucket=bucket, Key="a/b c//ü", Body=b"x", Metadata={"with_underscore": "stays"})
        metadata = client.head_object(Bucket=bucket, Key="a/b c//ü")["Metadata"]
        self.assertEqual({name.lower(): value for name, value in metadata.items()}, {"with_underscore": "stays"})
        ledger, is_over, counts = harness.Ledger(), threading.Event(), []
        is_dying, is_dead = threading.Event(), threading.Event()

        def write_and_read(key, pattern):
            was_dead = is_dead.is_set()
            ledger.put(client, bucket, key, pattern)
            try:
                self.assertEqual(client.get_object(Bucket=bucket, Key=key)["Body"].read(), pattern.bytes())
            except CUT_RESPONSE:
                # Neither the proxy nor the SDK can repeat a response that has started. The ledger reads it again.
                if was_dead or not is_dying.is_set():
                    raise

        def work(number):
            done = 0
            while not is_over.is_set():
                pattern = harness.Pattern(number * 1000 + done, harness.MIB if done % 8 == 0 else 20_000)
                write_and_read(f"{number}/{done}", pattern)
                done += 1
            counts.append(done)

        def wait_for_writes(count):
            goal = len(ledger.objects) + count
            harness.wait_for(f"{count} writes", lambda: len(ledger.objects) >= goal or any(each.done() for each in work_done), 120)
        try:
            with concurrent.futures.ThreadPoolExecutor(4) as workers:
                work_done = [workers.submit(work, number) for number in range(4)]
                try:
                    wait_for_writes(20)
                    is_dying.set()
                    self.cluster.kill(killed)
                    is_dead.set()
                    time.sleep(3)  # covers the proxy's health checks
                    wait_for_writes(20)
                finally:
                    is_over.set()
        finally:
            # The next case needs all nodes, even if this one failed. With one parity shard, so may an object that was
            # acknowledged just before the kill.
            if not self.cluster.is_running(killed):
                self.cluster.start(killed)
            self.cluster.wait_healthy()
        for each in work_done:
            each.result()  # no other request failed, with the retries that every SDK makes
        self.assertGreater(min(counts), 0)
        ledger.verify(client, f"through {bucket}")

    def test_haproxy(self):
        self.run_behind("haproxy", 2)

    def test_nginx(self):
        self.run_behind("nginx", 3)

    def test_caddy(self):
        self.run_behind("caddyfile", 1)


if __name__ == "__main__":
    harness.main()
