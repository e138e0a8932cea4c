#!/usr/bin/env python3
"""Hosts as people have them: containers, time zones, mount points, names to listen at, copied machines, and being told to stop."""
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess
import time
import unittest

import harness
import sandbox
from harness import ADMIN_BELOW, BINARY, CLUSTER_BELOW
from outcomes import timing

# An orderly end usually takes 2 s, and containers are given 10: this is for a busy machine.
ENDS_WITHIN = 8


def server(config, *words, **options):
    return subprocess.Popen([str(BINARY), "server", "--config", str(config), *words], stderr=subprocess.PIPE, text=True, **options)


def stop(process):
    """How long it took, its exit code and what it said."""
    begun = time.monotonic()
    process.send_signal(signal.SIGTERM)
    try:
        said = process.communicate(timeout=30)[1]
    except subprocess.TimeoutExpired:
        process.kill()
        process.communicate()
        raise AssertionError("SIGTERM did not end it within 30 s") from None
    return time.monotonic() - begun, process.returncode, said


class Container(unittest.TestCase):
    def setUp(self):
        reason = sandbox.can_isolate()
        if reason:
            self.skipTest(reason)
        self.base = pathlib.Path(harness.tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.addCleanup(shutil.rmtree, self.base, ignore_errors=True)
        self.base.chmod(0o755)
        self.binary = self.base / "predastore"  # the build may lie where only its owner gets to
        shutil.copy(BINARY, self.binary)
        self.binary.chmod(0o755)
        self.data = self.base / "data"
        self.data.mkdir()

    def run_here(self, *words, zone):
        return subprocess.run([str(self.binary), *map(str, words)], capture_output=True, text=True, timeout=60,
                              env={"PATH": os.environ["PATH"], "TZ": zone})

    def test_the_demo_runs_and_ends_as_process_1_of_a_container_in_india(self):
        port = harness.free_s3_port(3)
        demo = self.data / "demo"
        with sandbox.memory_group(f"predastore-test-{os.getpid()}") as group:
            process = sandbox.popen(self.data, [self.binary, "demo", "--dir", demo, "--s3-port", port], group,
                                    {"TZ": "Asia/Kolkata"}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
            try:
                for line in process.stdout:
                    if "Ctrl-C stops" in line:
                        break
                else:
                    self.fail(f"the demo ended with {process.wait()}: {self.logs(demo)}")
                # The clients in another zone than the servers, and in the same one.
                for zone in ("America/New_York", "Asia/Kolkata"):
                    checked = self.run_here("demo", "check", "--dir", demo, zone=zone)
                    self.assertEqual(checked.returncode, 0, f"{zone}: {checked}")
                for secret in ("ca.key", "root_key.toml", "n1/node.key"):
                    self.assertEqual((demo / secret).stat().st_mode & 0o777, 0o600, secret)
                self.assertLess(sandbox.memory_bytes(process.pid), sandbox.MEMORY_MAX)
            finally:
                # The process is `unshare`; process 1 in there is its child.
                children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children").read_text().split()
                for child in children:
                    os.kill(int(child), signal.SIGTERM)
                try:
                    process.communicate(timeout=60)
                finally:
                    process.kill()
            self.assertEqual(process.returncode, 0, self.logs(demo))

    def logs(self, demo):
        return "\n".join(path.read_text() for path in sorted(demo.glob("n*/server.log")))

    def test_sigterm_is_heard_while_a_server_starts_as_process_1(self):
        demo = self.data / "demo"
        port = harness.free_s3_port(3)
        try:
            made = self.run_here("demo", "--dir", demo, "--s3-port", port, "--detach", zone="UTC")
            self.assertEqual(made.returncode, 0, made)
        finally:
            self.run_here("demo", "stop", "--dir", demo, zone="UTC")
        for wait in (0.05, 0.2, 1):  # alone: it never gets to serve
            process = sandbox.popen(self.data, [self.binary, "server", "--config", demo / "n1" / "predastore.toml"], None,
                                    stderr=subprocess.PIPE, text=True)
            child = harness.wait_for("process 1 is the server", lambda: self.server_in(process.pid), 30)
            time.sleep(wait)
            begun = time.monotonic()
            os.kill(child, signal.SIGTERM)
            try:
                said = process.communicate(timeout=30)[1]
            except subprocess.TimeoutExpired:
                process.kill()
                process.communicate()
                self.fail(f"SIGTERM {wait} s after the start was lost")
            with timing():
                self.assertLess(time.monotonic() - begun, ENDS_WITHIN, said)
            self.assertEqual(process.returncode, 0, said)

    def server_in(self, pid):
        for child in pathlib.Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
            words = harness.read_process_file(f"/proc/{child}/cmdline").split("\0")
            # From its own first line on it hears signals; exec itself no program can guard.
            if words[:2] == [str(self.binary), "server"] and self.handles_sigterm(child):
                return int(child)
        return None

    def handles_sigterm(self, pid):
        caught = re.search(r"^SigCgt:\s+(\w+)", pathlib.Path(f"/proc/{pid}/status").read_text(), re.M).group(1)
        return int(caught, 16) >> (signal.SIGTERM - 1) & 1


class Hosts(harness.ClusterTest):
    def config(self, number=1):
        return self.cluster.dir / f"n{number}" / "predastore.toml"

    def test_nodes_that_stop_together_do_not_time_out(self):
        self.addCleanup(self.cluster.start_all)
        self.cluster.stop()
        for number in (1, 2, 3):
            with timing():
                self.cluster.expect_not_logged("shutdown timed out", number)

    def test_a_node_without_a_majority_ends_in_time(self):
        self.cluster.stop()
        try:
            process = server(self.config())
            harness.wait_for("it takes part", lambda: '"serve"' in process.stderr.readline(), 60)
            time.sleep(1)  # what it tries without a majority is under way
            took, code, said = stop(process)
            self.assertEqual(code, 0, said)
            with timing():
                self.assertLess(took, ENDS_WITHIN, said)
        finally:
            self.cluster.start_all()

    def test_a_start_that_fails_says_so_and_ends_in_time(self):
        self.cluster.stop()
        try:
            with socket.create_server(("127.0.0.1", self.cluster.s3_port)):
                begun = time.monotonic()
                process = server(self.config())
                said = process.communicate(timeout=60)[1]
                self.assertEqual(process.returncode, 1, said)
                self.assertIn("in use", said)
                with timing():
                    self.assertLess(time.monotonic() - begun, ENDS_WITHIN, said)
        finally:
            self.cluster.start_all()

    def test_a_name_is_listened_at(self):
        self.cluster.demo("kill", 1)
        text = self.config().read_text()
        named = text.replace(f's3 = "127.0.0.1:{self.cluster.s3_port}"', f's3 = "localhost:{self.cluster.s3_port}"', 1)
        self.assertNotEqual(named, text)
        self.config().write_text(named)
        try:
            self.cluster.run("config", "check", self.config())
            self.cluster.start(1)
            self.assertIn("Buckets", self.cluster.boto3(1).list_buckets())
        finally:
            self.cluster.kill(1)
            self.config().write_text(text)
            self.cluster.start(1)

    def test_a_cluster_runs_where_there_is_no_ipv4(self):
        reason = sandbox.can_isolate() or (None if pathlib.Path("/proc/net/if_inet6").exists() else "no IPv6 here")
        if reason:
            self.skipTest(reason)
        self.cluster.stop()
        texts = {number: self.config(number).read_text() for number in (1, 2, 3)}
        script = ('ip link set lo up && ip address del 127.0.0.1/8 dev lo && "$1" demo --dir "$2" --detach && "$1" demo check --dir "$2"; '
                  'code=$?; "$1" demo stop --dir "$2"; exit $code')
        try:
            for number, text in texts.items():
                self.config(number).write_text(text.replace("127.0.0.1", "[::1]"))
            done = subprocess.run(["unshare", "--net", "sh", "-c", script, "sh", str(BINARY), str(self.cluster.dir)], capture_output=True,
                                  text=True, timeout=180)
            self.assertEqual(done.returncode, 0, done)
        finally:
            for number, text in texts.items():
                self.config(number).write_text(text)
            self.cluster.start_all()

    def copy(self):
        """A machine with everything of node 1, which listens elsewhere."""
        home = self.cluster.base / "copy"
        shutil.copytree(self.cluster.dir / "n1", home / "n1")
        for name in ("ca.pem", "root_key.toml"):
            shutil.copy(self.cluster.dir / name, home)
        config = home / "n1" / "predastore.toml"
        listen, rest = config.read_text().split("[storage]", 1)
        for below in (0, CLUSTER_BELOW, ADMIN_BELOW, harness.CONSOLE_BELOW):
            port = self.cluster.s3_port - below
            listen = listen.replace(f":{port}\"", f":{port + 9}\"")
        config.write_text(listen + "[storage]" + rest)
        return config

    def test_a_copied_machine_is_refused_and_a_moved_one_is_not(self):
        self.cluster.stop()
        config = self.copy()
        self.addCleanup(shutil.rmtree, config.parent.parent)
        self.cluster.start_all()
        self.cluster.wait_healthy()
        copy = server(config)
        said = copy.communicate(timeout=60)[1]
        self.assertEqual(copy.returncode, 1, said)
        self.assertIn("another process with the identity of this node", said)
        self.assertNotIn('"serve"', said)
        self.assertTrue(all(self.cluster.is_running(number) for number in (1, 2, 3)))
        with timing():  # the original node must not be disturbed
            status = self.cluster.expect_status(state="healthy", partial=True)
        self.assertRegex(json.dumps(status["warnings"]), "identity of node n1 was rejected")
        self.cluster.expect_log("rejected another process with the identity of this node", 1)
        # A restart is no copy, and is not kept waiting as one.
        self.cluster.kill(1)
        self.cluster.start(1)
        # Nor is the copy one when the first machine is gone.
        self.cluster.kill(1)
        moved = server(config)
        try:
            harness.wait_for("it serves", lambda: '"serve"' in moved.stderr.readline(), 60)
        finally:
            stop(moved)
            self.cluster.start(1)


class Join(harness.ClusterTest):
    def test_a_node_joins_into_a_mount_point(self):
        reason = sandbox.can_isolate()
        if reason:
            self.skipTest(reason)
        port = self.cluster.s3_port + 3
        token = self.cluster.base / "token"
        self.cluster.run("node", "token", "n4", "--ca", self.cluster.dir, "--host", "127.0.0.1", "--s3-port", port, "--cluster-port",
                         port - CLUSTER_BELOW, "--admin-port", port - ADMIN_BELOW, "--dir", self.cluster.dir, "--out", token)
        disk = self.cluster.base / "disk"
        disk.mkdir()
        script = ('mount -t tmpfs tmpfs "$1" && mkdir "$1/lost+found" && "$2" node join --token "$3" --data "$1" && '
                  '"$2" config check "$1/predastore.toml" && ls "$1"')
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, "sh", str(disk), str(BINARY), str(token)], capture_output=True,
                              text=True, timeout=60)
        self.assertEqual(done.returncode, 0, done)
        self.assertEqual(done.stdout.split("\n")[-6:-1], ["ca.pem", "lost+found", "node.key", "node.pem", "predastore.toml"])


if __name__ == "__main__":
    harness.main()
