#!/usr/bin/env python3
"""Commands show each resource, and their errors name the cause."""

import json
import os
import subprocess
import sys

import disks
import harness
from declared_server import ACCESS_KEY, ROOT_KEY
from one_server import OneServerTest


class OneNode(OneServerTest):
    def text(self, line):
        return self.cli(*line.split()).stdout

    def assert_fails(self, line, code, message):
        done = self.run_admin(*line.split())
        self.assertEqual(done.returncode, code, done.stderr)
        self.assertIn(message, done.stderr)

    def test_each_resource_can_be_shown(self):
        self.start()
        key = self.query("key", "create", "--read", "data/logs")
        tenant = self.query("account", "create", "tenant")
        self.assertIn("read data/logs", self.text("key ls"))
        shown = self.text(f"key show {key['access_key_id']}")
        self.assertIn("s3:GetObject", shown)
        self.assertNotIn(key["secret_access_key"], shown)
        for account in "tenant", tenant["id"]:
            [listed] = self.query("key", "ls", "--account", account)["keys"]
            self.assertEqual(listed["access_key_id"], tenant["access_key_id"])
        self.assertRegex(self.text("node show n1"), "metadata +leader")
        self.assertRegex(self.text("cert ls"), r"CA +\w+ .*\noperator .*\nnode n1 +\w+ +20")
        for line in "key show", "node show", "target show", "key ls --account":
            self.assert_fails(f"{line} typo", 4, "typo")
        self.stop()
        with self.config.open("a") as file:
            file.write(f'[audit]\nwebhook = "{self.endpoint()}/hidden"\n')
        config = self.query("config", "show")
        self.assertEqual(config["settings"]["nodes[0].name"], "n1")
        self.assertEqual(config["defaults"]["log.level"], "info")
        self.assertNotIn("hidden", self.text("config show"))

    def test_create_adds_and_set_changes(self):
        self.start()
        self.assert_fails(f"target set app {self.endpoint()}", 4, "does not exist")
        for line in f"target create app {self.endpoint()}", "policy create app --read data":
            self.text(line)
            self.assert_fails(line, 1, "already exists")
        self.text("target set app --batch 5")
        self.assertEqual(self.query("target", "show", "app")["batch"], 5)
        self.text("heal set --rate 1MiB")
        self.wait_for_report("heal status", limit_bytes_per_second=1 << 20)

    def test_cluster_set_accepts_the_output_of_cluster_show(self):
        self.start()
        rows = [line.split() for line in self.text("cluster show").split("\n\n")[0].splitlines()]
        self.assertIn(["sweep", "on"], rows)
        for name, value, *is_read_only in rows:
            if not is_read_only:
                self.assertRegex(self.text(f"cluster set --{name} {value}"), f"{name} +{value}")

    def test_only_a_terminal_is_asked_about_the_last_root_key(self):
        self.start()
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for reply, code in (b"", 1), (b"n\n", 1), (b"y\n", 0):
            os.write(keyboard, reply)
            command = [harness.BINARY, "key", "rm", ACCESS_KEY, "--config", self.config]
            self.assertEqual(subprocess.call(command, stdin=terminal, stderr=terminal), code)
        keys = [self.query("key", "create", "--root")["access_key_id"] for _ in range(2)]
        warnings = ["last root key" in self.cli("key", "rm", key).stderr for key in keys]
        self.assertEqual(warnings, [False, True])

    def test_a_token_waits_for_the_new_address(self):
        subprocess.run("ip address add 10.9.0.1/24 dev lo".split(), check=True)
        self.start()
        self.start("--host", "10.9.0.1", "--listen", f":{self.port}")
        self.text("node token n2 --host 10.9.0.2")
        addresses = [node["cluster_address"] for node in self.query("node", "ls")["nodes"]]
        self.assertTrue(all(each.startswith("10.9.") for each in addresses), addresses)

    def test_health_finds_https_in_the_variables_of_the_server(self):
        for line in "cert init", "cert issue --host s3.test --out s3":
            self.execute([harness.BINARY, *line.split()], {}).check_returncode()
        tls = {"PREDASTORE_TLS_CERTIFICATE_FILE": "s3.pem", "PREDASTORE_TLS_KEY_FILE": "s3.key"}
        self.spawn([harness.BINARY, "server", "data", "--s3-port", str(self.port)], ROOT_KEY | tls)
        self.assertEqual(self.text("health --ready --wait 100"), "ok\n")

    def test_a_full_disk_is_named_and_keeps_no_partial_file(self):
        disks.mount_tmpfs(self.base / "data", "size=400m")
        self.addCleanup(disks.unmount, self.base / "data")
        self.start()
        self.stop()
        self.execute(["cp", "--sparse=never", "/dev/zero", "data/filler"], {})
        self.assert_fails("debug bundle --out data/bundle.tar", 1, "No space left")
        self.assertFalse((self.base / "data/bundle.tar").exists())
        error = self.execute([harness.BINARY, "server", "data"], ROOT_KEY).stderr
        self.assertRegex(error, "predastore: cannot open .*: the file system is full")

    def test_the_man_pages_have_every_option(self):
        script = harness.ROOT / "packaging/manual.py"
        subprocess.run([sys.executable, script, harness.BINARY, self.base], check=True)
        schema = json.loads(self.execute([harness.BINARY, "debug", "schema"], {}).stdout)
        commands = schema["program"]["commands"]
        while commands:
            command = commands.pop()
            commands += command["commands"]
            page = self.base / f"man1/predastore-{command['name'].split()[1]}.1"
            sections = page.read_text().replace("\\-", "-").split('.SS "')
            own = [each for each in sections if each.startswith(f"{command['name']} [")]
            for option in command["options"]:
                for text in option["name"], option["description"]:
                    self.assertIn(text, (own or sections)[0], command["name"])


class ThreeNodes(harness.ClusterTest):
    def test_a_transfer_to_a_stopped_node_names_only_that_node(self):
        follower = self.cluster.leader() % 3 + 1
        self.cluster.kill(follower)

        def is_explained():
            error = self.cluster.run_admin("meta", "transfer", f"n{follower}").stderr
            return f"predastore: cannot transfer leadership to node n{follower}: it is" in error

        harness.wait_for("the rejection", is_explained, 120)
        self.cluster.wait_for_report(f"node show n{follower}", state="down")


if __name__ == "__main__":
    harness.main()
