#!/usr/bin/env python3
"""Cluster selection, the debug bundle and the getting-started commands, with local servers."""
import json
import os
import pathlib
import platform
import re
import shutil
import subprocess
import tarfile
import tempfile
import tomllib
import unittest

import harness


class LocalTest(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.env = {name: value for name, value in os.environ.items()
                    if not name.startswith(("PREDASTORE_", "MINIO_"))}
        self.env["PREDASTORE_THREADS"] = os.environ["PREDASTORE_THREADS"]

    def command(self, *words, codes=(0,), cwd=None, **variables):
        done = subprocess.run([harness.BINARY.resolve(), *map(str, words)], cwd=cwd or self.base,
                              env=self.env | variables, capture_output=True, text=True, timeout=180)
        self.assertIn(done.returncode, codes, done.stdout + done.stderr)
        return done

    def start_server(self, name):
        """Returns the process and its S3 port. The output goes to NAME.out."""
        port = harness.free_s3_port(1)
        with (self.base / f"{name}.out").open("ab") as output:
            process = subprocess.Popen(
                [harness.BINARY.resolve(), "server", "--s3-port", str(port), f"./{name}"],
                cwd=self.base, env=self.env, stdout=output, stderr=output)
        self.addCleanup(self.kill, process)
        self.command("health", "--wait", 120, f"127.0.0.1:{port}")
        return process, port

    def start_demo(self, name, nodes):
        port = harness.free_s3_port(nodes)
        self.command("demo", "--nodes", nodes, "--s3-port", port, "--dir", name, "--detach")
        self.addCleanup(self.command, "demo", "stop", "--dir", name)
        return port

    def kill(self, process):
        process.kill()
        process.wait()


class Selection(LocalTest):
    def selected_port(self, *words, **options):
        done = self.command("status", "--output", "json", *words, codes=(0, 10, 11), **options)
        return min(int(node["s3_address"].split(":")[1])
                   for node in json.loads(done.stdout)["nodes"])

    def test_commands_find_the_only_running_server(self):
        self.assertIn("no running server", self.command("status", codes=(4,)).stderr)
        _, port = self.start_server("s3")
        self.assertEqual(self.selected_port(), port)
        self.assertEqual(self.selected_port(cwd="/"), port)
        self.assertEqual(self.selected_port("--dir", "s3"), port)
        for words in ("key ls", "node ls", "drive ls", "bucket show", "job ls", "health"):
            self.assertEqual(self.command(*words.split()).stderr,
                             f"predastore: using --config {self.base}/s3/predastore.toml\n")
            self.assertEqual(self.command(*words.split(), "--dir", "s3").stderr, "")
        self.command("status", "--dir", "missing", codes=(4,))
        self.command("bench", "stat", "--dir", "s3", "--size", 1, "--objects", 1,
                     "--concurrency", 1, "--requests", 1, "--warm-up", 0)

    def test_several_clusters_need_an_explicit_choice(self):
        server, server_port = self.start_server("s3")
        demo_port = self.start_demo("demo", 2)
        error = self.command("key", "ls", codes=(4,)).stderr
        self.assertIn(f"--config {self.base}/s3/predastore.toml", error)
        self.assertIn(f"--dir {self.base}/demo", error)
        self.assertEqual(self.selected_port(PREDASTORE_DIR="s3"), server_port)
        self.assertEqual(self.selected_port(PREDASTORE_DEMO_DIR="demo"), demo_port)
        self.assertEqual(self.selected_port("--dir", "s3", PREDASTORE_DEMO_DIR="demo"), server_port)
        default = self.base / "predastore-demo"
        default.symlink_to("demo")
        self.assertEqual(self.selected_port(), demo_port)
        self.assertIn("--node", self.command("drive", "ls", codes=(4,)).stderr)
        default.unlink()
        self.kill(server)
        self.assertEqual(self.selected_port(), demo_port)


class Bundle(LocalTest):
    def collect(self, secrets, *words):
        path = self.base / self.command("debug", "bundle", *words).stdout.strip()
        self.assertEqual(path.stat().st_mode & 0o777, 0o600)
        for secret in secrets:
            self.assertFalse(secret.encode() in path.read_bytes(), secret)
        with tarfile.open(path) as archive:
            files = {each.name.partition("/")[2]: archive.extractfile(each).read().decode()
                     for each in archive}
        path.unlink()
        return files

    def plant_secrets(self):
        home = self.base / "s3"
        root = tomllib.loads((home / "root_key.toml").read_text())["secret_access_key"]
        created = self.command("key", "create", "--dir", home).stdout
        keys = [(home / name).read_text() for name in ("ca.key", "node.key", "operator.key")]
        self.env["PREDASTORE_CLUSTER_SECRET"] = "planted-in-the-environment"
        (home / "notes.txt").write_text("planted-in-another-file")
        (home / "server.log").symlink_to("notes.txt")
        with (home / "predastore.toml").open("a") as config:
            config.write("# planted-in-a-comment\n")
        with (self.base / "s3.out").open("a") as log:
            print(root, created, *keys, "planted-in-the-environment", "predastore-join-2.planted",
                  "GET /b/k?X-Amz-Security-Token=planted", "Authorization: AWS id:planted",
                  "https://user:planted@example.org", "harmless line", sep="\n", file=log)
        return ["planted", root, re.search(r"secret_access_key +(\S+)", created)[1],
                *(key.splitlines()[1] for key in keys)]

    def test_a_bundle_has_no_secrets_whether_the_server_is_up_or_down(self):
        server, _ = self.start_server("s3")
        secrets = self.plant_secrets()
        log = f"logs/{self.base.name}_s3.out"
        files = self.collect(secrets, "--dir", "s3")
        self.assertNotIn("not collected", files["manifest.txt"])
        self.assertEqual(json.loads(files["status.json"])["nodes_up"], 1)
        self.assertIn("feature_level", json.loads(files["cluster/cluster.json"]))
        self.assertIn("predastore_build_info", files["nodes/n1-metrics.txt"])
        self.assertEqual(tomllib.loads(files["config/n1.toml"])["node"]["name"], "n1")
        self.assertIn("harmless line", files[log])

        self.kill(server)
        files = self.collect(secrets, "--dir", "s3", "--log-file", "s3.out")
        self.assertIn("UNAVAILABLE", files["status.txt"])
        self.assertIn("not collected: status and metrics: n1", files["manifest.txt"])
        self.assertIn("config/n1.toml", files)

        with (self.base / "s3" / "predastore.toml").open("a") as config:
            config.write('unknown = "planted"\n')
        files = self.collect(secrets, "--dir", "s3", "--log-file", "s3.out")
        self.assertIn("is invalid", files["manifest.txt"])
        self.assertIn("harmless line", files[log])
        self.command("debug", "bundle", "--dir", "s3", "--out", "s3.out", codes=(1,))

    def test_a_demo_bundle_has_all_nodes_and_the_end_of_a_long_log(self):
        self.start_demo("demo", 3)
        self.command("demo", "kill", 3, "--dir", "demo")
        (self.base / "demo/n3/server.log.1").write_text("token=" + "x" * (9 << 20) + "\nlast\n")
        files = self.collect([], "--dir", "demo")
        self.assertLessEqual({"nodes/n1-metrics.txt", "nodes/n2-metrics.txt", "config/n3.toml",
                              "logs/n3_server.log"}, files.keys())
        self.assertEqual(files["logs/n3_server.log.1"], "last\n")


class GettingStarted(LocalTest):
    def shell(self, *words, env):
        done = subprocess.run(words, cwd=self.base, env=env, capture_output=True, text=True,
                              timeout=300)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_quickstart_runs_with_the_program_under_test(self):
        for name, target in (("scripts/quickstart", harness.ROOT / "scripts/quickstart"),
                             ("tools/platform.sh", harness.ROOT / "tools/platform.sh"),
                             ("scripts/install_dependencies", shutil.which("true")),
                             ("scripts/build", shutil.which("true")),
                             ("build/release/predastore", harness.BINARY.resolve())):
            (self.base / name).parent.mkdir(parents=True, exist_ok=True)
            (self.base / name).symlink_to(target)
        port = str(harness.free_s3_port(3))
        is_debian_12 = platform.freedesktop_os_release().get("VERSION_ID") == "12"
        for pinned, warns in (("ngtcp2", is_debian_12), ("rocksdb", False)):
            (self.base / "build/release/libraries.json").write_text(json.dumps([{"name": pinned}]))
            output = self.shell("./scripts/quickstart", "--once", "--s3-port", port, env=self.env)
            self.assertIn("check passed", output)
            self.assertIn("stopped 3 nodes", output)
            self.assertEqual("uses Debian 12's RocksDB 7.8" in output, warns, output)


if __name__ == "__main__":
    harness.main()
