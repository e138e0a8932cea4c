#!/usr/bin/env python3
"""`predastore server DIR`: an S3 server in one command. What it does with each thing that it may find in DIR, how long it takes to the
first request, and how much memory."""
import contextlib
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import unittest

import harness
from harness import BINARY, KIB, MIB, Ledger, Pattern
from observe import Observer
from outcomes import timing

SENTENCE = "nothing may fail: 1+0 has no redundancy"


class DirectoryTest(Observer, unittest.TestCase):
    tls = False
    boto3 = harness.Cluster.boto3

    def setUp(self):
        harness.enter_ethernet()
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.addCleanup(shutil.rmtree, self.base, ignore_errors=True)
        self.port = harness.free_s3_port(1)
        self.directory = self.base / "s3"
        self.directories = []  # if there are several
        self.env = {}

    def endpoint(self, number=1):
        return f"http://127.0.0.1:{self.port}"

    def run_admin(self, *words):
        return harness.ConfigObserver(self.directory / "predastore.toml").run_admin(*words)

    def read_log(self, node=None):
        return (self.base / "log").read_text()

    def refuse(self, *words, env=None):
        """What it says when it ends at once."""
        done = subprocess.run([BINARY, "server", *map(str, words)], capture_output=True, text=True, timeout=60,
                              env={**os.environ, **(env or {})})
        self.assertNotEqual(done.returncode, 0, done)
        self.assertNotIn("failed to start", done.stderr)
        return done.stderr

    def serve(self, *words):
        log = open(self.base / "log", "ab")
        self.addCleanup(log.close)
        process = subprocess.Popen([BINARY, "server", *map(str, self.directories or [self.directory]), *map(str, words)], stdout=subprocess.PIPE, stderr=log, text=True)
        self.addCleanup(self.end, process)
        return process

    def end(self, process):
        if process.poll() is None:
            process.send_signal(signal.SIGTERM)
        return process.communicate(timeout=60)[0]

    def read_keys(self, process):
        for line in process.stdout:
            if "export " in line:
                self.env = dict(word.split("=", 1) for word in line.split()[1:])
                return
        self.fail(f"no keys: {self.log_tail()}")

    def first_answer(self):
        def answers():
            try:
                return self.boto3().list_buckets()
            except Exception:
                self.assertIsNone(self.process.poll(), self.log_tail())
                return None
        return harness.wait_for("the first request", answers, 60)


class ServerDirectory(DirectoryTest):
    def test_one_command_makes_a_server_that_keeps_its_data(self):
        begun = time.monotonic()
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        client = self.boto3()  # reads its own files for longer than the server needs
        while True:
            try:
                client.list_buckets()
                break
            except Exception:
                self.assertIsNone(self.process.poll(), (self.base / "log").read_text())
                with timing():
                    self.assertLess(time.monotonic() - begun, 60)
                time.sleep(0.01)
        took = time.monotonic() - begun
        memory = harness.peak_private_bytes(self.process.pid)
        harness.log(f"first request after {took:.2f} s, {memory / MIB:.0f} MiB of memory")
        self.assertLess(memory, 50 * MIB)
        client.create_bucket(Bucket="first")
        client.put_object(Bucket="first", Key="large", Body=Pattern(1, 10 * MIB).bytes())
        self.assertEqual(client.get_object(Bucket="first", Key="large")["Body"].read(), Pattern(1, 10 * MIB).bytes())
        for secret in ("ca.key", "node.key", "operator.key", "root_key.toml"):
            self.assertEqual((self.directory / secret).stat().st_mode & 0o777, 0o600, secret)
        self.end(self.process)
        self.assertEqual(self.process.returncode, 0)

        # Again: the same cluster, and nobody is shown its keys. What was lost of its certificates is made again.
        (self.directory / "node.pem").unlink()
        self.process = self.serve()
        self.first_answer()
        self.assertEqual(self.boto3().get_object(Bucket="first", Key="large")["ContentLength"], 10 * MIB)
        self.wait_healthy()
        self.assertIn(SENTENCE, self.status_text("healthy"))
        self.expect_log(SENTENCE, count=2)
        said = self.end(self.process)
        self.assertNotIn(self.env["AWS_SECRET_ACCESS_KEY"], said)
        self.assertEqual(self.expect_log(SENTENCE).count(SENTENCE), 2)

        # On other ports from now on.
        self.port = harness.free_s3_port(1) + 1
        self.process = self.serve("--s3-port", self.port)
        self.first_answer()
        self.end(self.process)
        self.process = self.serve()
        self.first_answer()

    def test_what_is_not_a_nodes_is_left_alone(self):
        self.directory.mkdir()
        (self.directory / "letter").write_text("dear")
        self.assertIn("has other files", self.refuse(self.directory))
        self.assertEqual([path.name for path in self.directory.iterdir()], ["letter"])
        (self.directory / "letter").unlink()
        other = self.base / "other"
        other.mkdir()
        (other / "letter").write_text("dear")
        self.assertIn("has other files", self.refuse(self.directory, other))
        self.assertIn("specified twice", self.refuse(self.directory, f"{self.directory}/"))
        self.assertIn("overlap", self.refuse(self.directory, self.directory / "below"))
        self.assertEqual(list(self.directory.iterdir()), [])
        self.assertEqual([path.name for path in other.iterdir()], ["letter"])

    def serve_until(self, scheme, ledger):
        """With all directories; until everything that is stored has this scheme."""
        self.process = self.serve("--s3-port", self.port)
        if not self.env:
            self.read_keys(self.process)
        self.first_answer()
        self.wait_for_status(state="healthy", rs=scheme, drive_failures_left=0 if scheme == "1+0" else 1, seconds=240)
        ledger.verify(self.boto3(), f"with {scheme}")

    def test_each_further_directory_is_a_drive_and_the_scheme_follows(self):
        ledger = Ledger()
        self.directories = [self.directory]
        for number, scheme in enumerate(["1+0", "1+1", "2+1"], 1):
            self.serve_until(scheme, ledger)
            if number == 1:
                with open(self.directory / "predastore.toml", "a", encoding="utf-8") as config:
                    config.write("\n# What is deleted counts for some minutes of these epochs; here for some seconds.\n[epochs]\nwrite_epoch_seconds = 1\n")
            bucket = f"bucket-{number}"
            self.boto3().create_bucket(Bucket=bucket)
            for index in range(8):
                ledger.put(self.boto3(), bucket, f"k{index}", Pattern(f"{number} {index}", [10 * KIB, 300 * KIB, 9 * MIB][index % 3]))
            self.end(self.process)
            self.directories.append(self.base / f"drive{number}")
        # Any drive but the first may be gone now.
        lost = self.directories[2]
        self.directories = self.directories[:3]
        shutil.rmtree(lost)
        self.process = self.serve()
        self.first_answer()
        ledger.verify(self.boto3(), "without a drive")
        self.end(self.process)
        self.directories = [self.directories[1], self.directories[0]]  # the order does not matter, nor does what is left out
        self.process = self.serve()
        self.first_answer()
        self.wait_for_status(drive_failures_left=1, seconds=240)
        self.assertIn("is a drive of a node whose configuration was not found", self.refuse(self.directories[0]))

    def test_three_directories_are_three_drives(self):
        ledger = Ledger()
        self.directories = [self.directory, self.base / "b", self.base / "c"]
        self.serve_until("2+1", ledger)
        self.boto3().create_bucket(Bucket="first")
        ledger.put(self.boto3(), "first", "large", Pattern(1, 9 * MIB))
        drives = self.expect_status()["nodes"][0]["drives"]
        self.assertEqual([drive["state"] for drive in drives], ["ok"] * 3)
        self.expect_not_logged(SENTENCE)

    def test_a_verb_is_no_directory_unless_it_is_written_as_a_path(self):
        self.enterContext(contextlib.chdir(self.base))
        self.assertIn("`predastore demo stop`", self.refuse("stop"))
        self.assertIn("`predastore status`", self.refuse("s3", "status"))
        self.assertEqual(os.listdir(), [])
        for name in ("./stop", "stop"):  # a node that exists keeps starting
            self.directories = [name]
            self.process = self.serve("--s3-port", self.port)
            if not self.env:
                self.read_keys(self.process)
            self.first_answer()
            self.end(self.process)

    def test_a_first_start_that_cannot_listen_creates_and_prints_nothing(self):
        other = self.port + 1
        with socket.create_server(("127.0.0.1", self.port)), \
                socket.create_server(("127.0.0.2", other - 1200)):
            servers = [self.serve("--s3-port", self.port),
                       self.serve("--s3-port", other, "--host", "127.0.0.2")]
            for server in servers:
                self.assertEqual((server.wait(60), server.stdout.read()), (1, ""))
        for address in (f"127.0.0.1:{self.port}", f"127.0.0.2:{other - 1200}"):
            self.expect_log(f"cannot listen on {address}: Address already in use")
        self.assertFalse(self.directory.exists())

    def test_an_invalid_address_names_its_option(self):
        for option in ("--listen", "--address"):
            self.assertRegex(self.refuse(self.directory, option, "9000"),
                             rf'^predastore: {option}: invalid address "9000"')

    def test_the_first_commands_after_a_start(self):
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.assertNotIn("failed its last run", self.wait_for_status_text("HEALTHY"))
        words = shlex.split(self.run_admin("env").stdout)
        self.assertEqual(words, ["export", *(f"{name}={value}" for name, value in self.env.items())])
        grants = [f"--read=bucket{number}" for number in range(9)]
        self.assertEqual(self.run_admin("key", "create", *grants, "--write=inbox").returncode, 0)
        self.assertIn("read bucket0, bucket1, bucket2 and 6 more; write inbox",
                      self.run_admin("key", "ls").stdout)

    @unittest.skipIf(os.geteuid() != 0, "another user needs root")
    def test_env_shows_the_secret_only_to_the_owner(self):
        self.process = self.serve("--s3-port", self.port)
        self.read_keys(self.process)
        self.end(self.process)
        self.assertIn(self.env["AWS_SECRET_ACCESS_KEY"], self.run_admin("env").stdout)
        for directory in (self.base, self.directory):
            directory.chmod(0o755)
        program = shutil.copy(BINARY, self.base)  # the build directory may be private
        done = subprocess.run([program, "env", "--dir", self.directory], user="nobody",
                              group="nogroup", extra_groups=[], capture_output=True, text=True,
                              timeout=60)
        self.assertEqual((done.returncode, done.stdout), (4, ""), done.stderr)
        self.assertIn("Only root and the file's owner", done.stderr)

    def test_a_directory_or_a_configuration(self):
        self.assertIn("exclude each other", self.refuse(self.directory, "--config", "x.toml"))
        self.assertIn("exclude each other", self.refuse(self.directory, env={"PREDASTORE_CONFIG": "x.toml"}))
        self.assertIn("a DIR, or --config", self.refuse())
        self.assertIn("require DIR", self.refuse("--config", "x.toml", "--host", "10.0.0.1"))
        self.assertFalse(self.directory.exists())

    @unittest.skipIf(os.geteuid() != 0, "a file over /etc/fstab needs root")
    def test_a_mount_point_without_its_drive_is_refused(self):
        drive = self.base / "drive"
        drive.mkdir()
        fstab = self.base / "fstab"
        fstab.write_text(f"LABEL=none {drive} ext4 defaults 0 2\n")
        script = f"mount --bind {fstab} /etc/fstab && exec {BINARY} server {drive}/data"
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script], capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 1, done)
        self.assertRegex(done.stderr, rf"{re.escape(str(drive))} is a mount point.*nothing is mounted")
        self.assertEqual(list(drive.iterdir()), [])


if __name__ == "__main__":
    harness.main()
