#!/usr/bin/env python3
"""Commands that write configuration and key files are killed before each step, and repeated."""

import itertools
import os
import pathlib
import re
import shutil
import signal
import subprocess
import time
import tomllib
import unittest

from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

import harness
from declared_server import ROOT_KEY, DeclaredServerTest, fetch, kill, s3_client
from harness import BINARY

SERVICE_USER = 54321
LEFTOVER = re.compile(r"\.predastore|joining")
# A step in the directory `a` itself, without the data below it.
IN_HOME = r"/a(/[^/]*)?$"


@unittest.skipIf(os.geteuid() != 0, "namespaces need root")
class KilledSetup(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        self.library = self.base / "kill.so"
        source = pathlib.Path(__file__).with_name("kill_at_step.c")
        subprocess.run(["cc", "-shared", "-fPIC", source, "-o", self.library], check=True)
        self.disks = self.base / "disks"
        self.disks.mkdir()
        self.home = self.disks / "a"
        self.config = self.home / "predastore.toml"
        self.variables = {}
        self.was_killed = False

    def each_step(self, pattern="/disks", minimum=4, copy="-a"):
        """Yields the variables for each kill, with the disks restored, until a command survives."""
        snapshot = self.base / "snapshot"
        subprocess.run(["cp", copy, self.disks, snapshot], check=True)
        for step in itertools.count(1):
            self.was_killed = False
            yield {"LD_PRELOAD": self.library, "KILL_PATTERN": pattern, "KILL_STEP": step}
            if not self.was_killed:
                break
            shutil.rmtree(self.disks)
            subprocess.run(["cp", copy, snapshot, self.disks], check=True)
        shutil.rmtree(snapshot)
        self.assertGreater(step, minimum)
        harness.log(f"repeated after each of {step - 1} kills")

    def note_kill(self, code, output):
        self.assertEqual(code, -signal.SIGKILL, output)
        harness.log(re.search("killed before .*", output)[0])
        self.was_killed = True

    def cli(self, *words):
        done = self.execute([BINARY, *words], self.variables)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def interrupt(self, killer, *words):
        done = self.execute([BINARY, *words], self.variables | killer)
        if done.returncode != 0:
            self.note_kill(done.returncode, done.stderr)
        return done.stdout

    def repeat(self, first_output, result, *words):
        """A command may reject a repetition only if it has already reported its result."""
        done = self.execute([BINARY, *words], self.variables)
        output = done.stdout if done.returncode == 0 else first_output
        self.assertIn(result, output, done.stderr)
        return output

    def serve(self, *servers, killer=None, files=()):
        """Takes lists of arguments. Restarts killed servers until all are ready."""

        def start(i, variables):
            return self.spawn([BINARY, "server", *servers[i]], self.variables | variables, f"s{i}")

        running = [start(i, killer or {}) for i in range(len(servers))]
        deadline = time.monotonic() + 120
        while not all(map(os.path.exists, files)) or any(
            fetch(f"127.0.0.{i + 1}:9000", "/-/ready")[0] != 200 for i in range(len(servers))
        ):
            for i, process in enumerate(running):
                if process.poll() is not None:
                    self.note_kill(process.returncode, (self.base / f"s{i}.log").read_text())
                    running[i] = start(i, {})
            if time.monotonic() > deadline:
                self.fail([path.read_text() for path in self.base.glob("*.log")])
            time.sleep(0.02)
        return running

    def expect_start(self, *servers, **options):
        for process in self.serve(*servers, **options):
            kill(process)

    def expect_keys(self, directory, stems=("ca", "node", "operator"), issuer=None):
        """The keys are private and match certificates of one CA."""
        authority = x509.load_pem_x509_certificate(((issuer or directory) / "ca.pem").read_bytes())
        for stem in stems:
            certificate = x509.load_pem_x509_certificate((directory / f"{stem}.pem").read_bytes())
            path = directory / f"{stem}.key"
            pem = path.read_text()
            if pem.startswith("predastore-encrypted"):
                pem = self.cli("cert", "decrypt", path)
            key = serialization.load_pem_private_key(pem.encode(), None).public_key()
            self.assertEqual(key.public_numbers(), certificate.public_key().public_numbers(), stem)
            self.assertEqual(path.stat().st_mode & 0o777, 0o600, stem)
            scheme = ec.ECDSA(certificate.signature_hash_algorithm)
            authority.public_key().verify(
                certificate.signature, certificate.tbs_certificate_bytes, scheme
            )

    def expect_no_leftovers(self, directory, pattern=LEFTOVER):
        self.assertEqual([name for name in os.listdir(directory) if re.search(pattern, name)], [])

    def give_to_service(self, directory):
        directory.mkdir()
        os.chown(directory, SERVICE_USER, SERVICE_USER)

    def expect_service_files(self):
        self.expect_no_leftovers(self.home)
        for path in self.home.iterdir():
            owner = 0 if path.name in ("ca.key", "operator.key") else SERVICE_USER
            self.assertEqual(path.stat().st_uid, owner, path)

    def s3(self):
        key = tomllib.loads((self.home / "root_key.toml").read_text())
        return s3_client("127.0.0.1:9000", key["access_key_id"], key["secret_access_key"])

    def test_first_start_on_one_drive(self):
        for killer in self.each_step(IN_HOME, 30):
            self.expect_start([self.home], killer=killer, files=[f"{self.config}.members"])
            self.expect_keys(self.home)
            self.expect_no_leftovers(self.home, r"begun|(key|pem|toml)\.predastore")

    def test_first_start_on_three_drives(self):
        drives = [self.disks / name for name in "abc"]
        maps = [drive / "drives.map" for drive in drives[1:]]
        # The files of `a` are written as with one drive, and those of `c` like those of `b`.
        pattern = r"^rename .*/(predastore\.toml|drives?\.[a-z]*|b/metadata/node/.*)$"
        for killer in self.each_step(pattern, 15):
            self.expect_start(drives, killer=killer, files=maps)
            for drive in drives[1:]:
                self.expect_keys(drive / "metadata/node", issuer=self.home)
                self.assertEqual(
                    (drive / "metadata/node/predastore.toml").read_text(), self.config.read_text()
                )

    def test_a_leftover_mark_does_not_replace_the_keys_of_a_used_node(self):
        self.expect_start([self.home])
        key = (self.home / "ca.key").read_text()
        (self.home / ".predastore-begun").touch()
        self.config.unlink()
        self.assertNotEqual(self.execute([BINARY, "server", self.home], {}).returncode, 0)
        self.assertEqual((self.home / "ca.key").read_text(), key)

    def test_first_start_of_two_peers(self):
        self.variables = ROOT_KEY | {
            "PREDASTORE_PEERS": "127.0.0.1,127.0.0.2",
            "PREDASTORE_CLUSTER_SECRET": "a" * 32,
        }
        peers = [self.home, "--host", "127.0.0.1"], [self.disks / "b", "--host", "127.0.0.2"]
        for killer in self.each_step(r"^(rename|unlink) .*(begun|\.pem|\.toml)$"):
            self.expect_start(*peers, killer=killer)
            for directory, *_ in peers:
                self.expect_keys(directory, issuer=self.home)
                self.expect_no_leftovers(directory, "begun")

    def test_cluster_init(self):
        self.give_to_service(self.home)
        pool = self.disks / "b"
        words = "cluster", "init", "--host", "127.0.0.1", "--dir", self.home, f"--pool=hdd={pool}"
        for killer in self.each_step(minimum=30):
            output = self.repeat(self.interrupt(killer, *words), "created a new cluster", *words)
            key = tomllib.loads((self.home / "root_key.toml").read_text())
            self.assertIn(key["secret_access_key"], output)
            self.expect_keys(self.home)
            self.expect_service_files()
            self.assertEqual(pool.stat().st_uid, SERVICE_USER)
        self.expect_start(["--config", self.config])

    def test_cluster_init_warns_of_a_drive_that_it_creates(self):
        mounted, mistyped = self.disks / "mounted", self.disks / "mistyped"
        mounted.mkdir()
        words = "cluster", "init", "--host", "127.0.0.1", "--dir", self.home
        pools = f"--pool=hdd={mounted}", f"--pool=hdd={mistyped}"
        done = self.execute([BINARY, *words, *pools], {})
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("mistyped did not exist and was created", done.stderr)
        self.assertNotIn("mounted did not exist", done.stderr)

    def test_cluster_init_resumes_only_with_the_same_options(self):
        words = "cluster", "init", "--dir", self.home, "--host"
        self.interrupt(next(self.each_step("^unlink .*begun")), *words, "127.0.0.1")
        self.assertIn("existing node", self.execute([BINARY, *words, "127.0.0.2"], {}).stderr)
        self.cli(*words, "127.0.0.1")

    def test_a_start_names_an_unfinished_cluster_init(self):
        words = "cluster", "init", "--dir", self.home, "--host", "127.0.0.1"
        self.interrupt(next(self.each_step(r"^rename .*/predastore\.toml$")), *words)
        self.assertTrue(self.was_killed)
        started = self.execute([BINARY, "server", "--config", self.config], {})
        self.assertIn("Repeat `predastore cluster init`", started.stderr)

    def test_concurrent_commands_create_one_consistent_node(self):
        command = [BINARY, "cluster", "init", "--dir", self.home, "--host"]
        processes = [self.spawn([*command, f"127.0.0.{i}"], {}) for i in range(1, 7)]
        self.assertEqual([process.wait() for process in processes].count(0), 1)
        self.expect_keys(self.home)
        node = tomllib.loads(self.config.read_text())["node"]["id"]
        self.assertIn(node, self.cli("cert", "show", self.home / "node.pem"))

    def test_a_repeated_cert_init_keeps_files_of_another_ca(self):
        words = "cert", "init", "--ca", self.home
        self.interrupt(next(self.each_step(r"^rename .*ca\.key$")), *words)
        self.cli("cert", "init", "--ca", "other")
        shutil.copy(self.base / "other/operator.key", self.home)
        self.assertIn("operator.key: File exists", self.execute([BINARY, *words], {}).stderr)

    def create_token(self, number):
        """Returns the command that joins the cluster in `first`."""
        token = self.base / f"n{number}.token"
        options = "--host", f"127.0.0.{number}", "--out", token, "--config", "first/predastore.toml"
        self.cli("node", "token", f"n{number}", *options)
        return "node", "join", "--token", token, "--dir", self.home

    def test_join(self):
        self.serve(["first"])
        self.give_to_service(self.home)
        for killer in self.each_step(minimum=20):
            words = self.create_token(killer["KILL_STEP"] + 1)
            self.repeat(self.interrupt(killer, *words), "has joined", *words)
            self.expect_keys(self.home, ["node"], self.base / "first")
            self.expect_service_files()
        revoked = self.cli("cert", "revoke", "--config", "first/predastore.toml")
        self.assertEqual(revoked.count(" join"), killer["KILL_STEP"])

    def test_a_join_resumes_after_the_cluster_was_unreachable(self):
        [server] = self.serve(["first"])
        words = self.create_token(2)
        self.interrupt(next(self.each_step(r"^rename .*/predastore\.toml$")), *words)
        self.assertTrue(self.was_killed)
        kill(server)
        self.assertIn("The token stays valid", self.execute([BINARY, *words], {}).stderr)
        self.serve(["first"])
        self.cli(*words)
        self.assertIn("already contains a node", self.execute([BINARY, *words], {}).stderr)
        self.spawn([BINARY, "server", "--config", self.config], {})
        self.wait_for("n2 serves", lambda: fetch("127.0.0.2:9000", "/-/ready")[0] == 200)

    def adopt_after_loss_of(self, *names):
        drive = self.disks / "b"
        [server] = self.serve([self.home, drive], files=[drive / "drives.map"])
        s3 = self.s3()
        s3.create_bucket(Bucket="files")
        s3.put_object(Bucket="files", Key="key", Body=b"data" * 50_000)
        server.terminate()
        server.wait()
        config = self.config.read_text()
        for name in names:
            (self.home / name).unlink()
        previous = {path.read_text() for path in self.home.glob("*.key")}
        words = "node", "adopt", self.home, drive
        # An adoption changes no file in place, so hard links suffice as a snapshot.
        for killer in self.each_step(minimum=20, copy="-al"):
            self.interrupt(killer, *words)
            self.cli(*words)
            self.expect_keys(self.home)
            self.expect_no_leftovers(self.home)
            self.assertEqual(self.config.read_text(), config)
            self.assertLessEqual(previous, {path.read_text() for path in self.home.glob("*.key*")})
        self.serve([self.home, drive])
        self.assertEqual(s3.get_object(Bucket="files", Key="key")["Body"].read(), b"data" * 50_000)

    def test_adoption(self):
        self.adopt_after_loss_of("predastore.toml", "root_key.toml", "ca.key", "node.key")

    def test_adoption_without_hard_links_or_rename_flags(self):
        self.variables = {"LD_PRELOAD": self.library, "BASIC_FILE_SYSTEM": 1}
        self.adopt_after_loss_of("node.key")

    def create_ca_command(self, directory):
        cluster = tomllib.loads(self.config.read_text())["cluster"]["id"]
        return "cert", "init", "--ca", directory, "--cluster-id", cluster

    def test_ca_rotation(self):
        self.give_to_service(self.home)
        self.cli("cluster", "init", "--host", "127.0.0.1", "--dir", self.home)
        new = self.disks / "ca"
        for killer in self.each_step():
            self.interrupt(killer, *self.create_ca_command(new))
            if not (new / "ca.key").exists():
                self.cli(*self.create_ca_command(new))
            self.expect_keys(new, ["ca", "operator"])
            self.expect_no_leftovers(new)
        old_ca, new_ca = (self.home / "ca.pem").read_text(), (new / "ca.pem").read_text()
        steps = {"trust": old_ca + new_ca, "switch": new_ca + old_ca, "finish": new_ca}
        for step, trusted in steps.items():
            words = "cert", "rotate", step, "--ca", new, "--config", self.config, "--skip", "n1"
            for killer in self.each_step():
                self.interrupt(killer, *words)
                self.cli(*words)
                self.assertEqual((self.home / "ca.pem").read_text(), trusted)
                self.expect_keys(self.home)
                self.expect_service_files()
        self.expect_start(["--config", self.config])

    def test_a_switch_resumes_on_a_node_that_stopped_between_key_and_certificate(self):
        self.expect_start([self.home])
        self.assertIn("cert rotate trust --ca ca", self.cli(*self.create_ca_command("ca")))
        words = "cert", "rotate", "--ca", "ca", "--config", self.config
        self.cli(*words, "trust")
        self.interrupt(next(self.each_step(r"^rename .*node\.pem$")), *words, "switch", "--skip=n1")
        self.assertTrue(self.was_killed)
        started = self.execute([BINARY, "server", self.home], {})
        self.assertRegex(started.stderr, r"node\.pem with its key.*cert rotate switch")
        self.cli(*words, "switch")
        self.serve([self.home])
        self.cli(*words, "finish")

    def test_a_command_names_the_certificate_of_a_wrong_key(self):
        self.cli("cluster", "init", "--host", "127.0.0.1", "--dir", self.home)
        commands = {
            "operator": ("key", "ls", "--config", self.config),
            "ca": ("cert", "operator", "anna", "--ca", self.home),
        }
        for stem, words in commands.items():
            shutil.copy(self.home / "node.key", self.home / f"{stem}.key")
            error = self.execute([BINARY, *words], {}).stderr
            self.assertRegex(error, rf"{stem}\.pem with its key.*cert rotate switch")

    def test_rotation_of_the_cluster_secret(self):
        secret = "PREDASTORE_CLUSTER_SECRET"
        self.variables = ROOT_KEY | {"PREDASTORE_PEERS": "127.0.0.1", secret: "a" * 32}
        server = [self.home, "--host", "127.0.0.1"]
        self.expect_start(server)
        old_ca = (self.home / "ca.pem").read_text()
        self.variables |= {secret: "b" * 32, f"{secret}_PREVIOUS": "a" * 32}
        for killer in self.each_step(r"^rename .*\.(key|pem)$"):
            self.expect_start(server, killer=killer)
            self.expect_keys(self.home)
            self.assertFalse((self.home / "ca.pem").read_text().startswith(old_ca))

    def test_a_mounted_file_stays_intact(self):
        self.cli("cert", "init", "--ca", self.home)
        path = self.home / "operator.pem"
        before = path.read_text()
        mounted = "unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$0"; exec "$@"', path
        done = self.execute([*mounted, BINARY, "cert", "renew", path, "--ca", self.home], {})
        self.assertIn("Mount its directory instead", done.stderr)
        self.assertEqual(path.read_text(), before)
        self.expect_no_leftovers(self.home)


if __name__ == "__main__":
    harness.main()
