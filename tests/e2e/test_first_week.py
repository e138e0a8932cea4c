#!/usr/bin/env python3
"""Commands either accept a new user's mistakes and repetitions, or say what to do instead."""

import json
import os
import shlex
import shutil
import subprocess

import harness
from iam_clients import outcome
from one_server import DENIED, OneServerTest


class CommandTest(OneServerTest):
    def output(self, line, code=0, **variables):
        variables = {"PREDASTORE_DIR": self.config.parent} | variables
        done = self.execute([harness.BINARY, *shlex.split(line)], variables)
        self.assertEqual(done.returncode, code, f"{line}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr


class WithoutServer(CommandTest):
    def test_usage_errors_are_sentences(self):
        for line, message in (
            ("bucket set data --versioning", "--versioning needs one of these values: on, off\n"),
            ("bucket set data --quota", "--quota needs a value\n"),
            ("lifecycle create data r --prefix a --prefix b", "--prefix can be given only once\n"),
            ("bucket rm data --quota 1G", "not expected: --quota 1G\n"),
            ("bucket lifecycle add", "Did you mean `predastore lifecycle create`?"),
            ("replication set data", "either BUCKET and RULE"),
            ("replication set data all --rate 1MiB", "applies to all buckets"),
            ("cluster init --host 127.0.0.1 --s3-port 7800 --dir data", "cannot share port 7800"),
        ):
            self.assertIn(message, self.output(line, 2))

    def test_the_help_names_the_kind_of_each_value(self):
        text = self.output("help bucket lifecycle create")
        for term in "--config FILE", "--larger-than SIZE", "--prefix PREFIX", "--enabled on|off":
            self.assertIn(term, text)
        self.assertNotIn("TEXT", text)

    def test_cluster_init_quotes_its_directory_and_recognizes_its_cluster(self):
        init, home = "cluster init --host 127.0.0.1 --dir 'my store'", self.base / "my store"
        self.assertIn(f"server --config '{home}/predastore.toml'\n", self.output(init))
        (self.base / "disk/shards").mkdir(parents=True)
        for more in "", " --pool hdd=disk":
            self.assertRegex(self.output(init + more, 1), "already exists.*--dir '.*/my store'")

    def test_config_check_finds_the_file_and_explains_https(self):
        self.output("cluster init --host 127.0.0.1 --dir data")
        self.assertEqual(self.output("config check"), f"{self.config}: good\n")
        original = self.config.read_text()
        self.config.write_text(original + 'tls_key = "s3.key"\n')
        self.assertIn("it belongs in [s3]", self.output("config check", 3))
        for host, is_rejected in ("127.0.0.1", False), ("::1", True):
            self.output(f"cert issue --ca data --host s3.test --host {host} --out data/{host}")
            keys = f'[s3]\ntls_certificate = "{host}.pem"\ntls_key = "{host}.key"\n'
            self.config.write_text(original.replace("[s3]\n", keys))
            text = self.output("config check")
            self.assertIn(f"certificate: s3.test, {host}\n", text)
            self.assertEqual("as 127.0.0.1 will reject" in text, is_rejected)
            self.assertIn(host, json.loads(self.output("config check --json"))["certificate_names"])


class OneNode(CommandTest):
    def test_a_limited_key_lists_its_buckets(self):
        self.start()
        self.output("bucket create other --public --quota 1G")
        for grant in "--read-write data", "--read data/folder/", "--write data":
            s3 = self.client("s3", self.cli_key("key", "create", *grant.split()))
            self.assertEqual([each["Name"] for each in s3.list_buckets()["Buckets"]], ["data"])
        self.output("cluster set --list-own-buckets off")
        self.wait_for("the listing is denied", lambda: outcome(s3.list_buckets) == DENIED)

    def test_one_group_manages_and_explains_the_rules(self):
        self.start()
        self.output("bucket set data --versioning on")
        created = self.output("lifecycle create data old --prefix a/ --expire-days 9")
        self.assertIn("--noncurrent-expire-days", created)
        for pool in "hdd", "HDD":
            done = self.run_admin("lifecycle", "set", "data", "old", "--transition", f"{pool}:3")
            self.assertRegex(done.stderr, "STANDARD_IA.*class set CLASS --pool")
        for prefix in "", "bucket ":
            self.assertIn("expire-days 9", self.output(prefix + "lifecycle ls data"))
            self.assertIn("Nothing was changed", self.output(prefix + "lifecycle dry-run data"))
            self.assertEqual(json.loads(self.output(prefix + "replication ls data --json")), {})
        self.output("replication set --rate 1MiB")

    def test_commands_report_what_they_replace(self):
        self.start()
        publish = "bucket set data --public-folder "
        self.assertNotIn("note:", self.output(publish + "images"))
        self.assertIn("removed images/ from", self.output(publish + "docs"))
        self.assertIn("omits the bucket's name", self.output(publish + "data/docs"))
        self.assertIn("is one folder", self.output(publish + "images/,docs/"))
        self.assertIn("discarded", self.output("ring revert"))

    def test_default_origins_need_the_minio_profile(self):
        self.start()
        command = "cluster set --default-cors-origins https://app.example.com"
        self.assertIn("no effect", self.output(command))
        for more in " --minio-profile on", "":
            self.assertNotIn("no effect", self.output(command + more))

    def test_a_second_server_reports_the_first_or_succeeds_it(self):
        self.start()
        text = self.output("server data", 1)
        self.assertIn("node n1 is already running", text)
        self.assertNotIn("http://", text)
        self.spawn([harness.BINARY, "server", "--config", self.config], {}, "second")
        self.expect_log("already running", "second")
        self.stop()
        self.wait_for_probe(1, "health")


class Tokens(CommandTest):
    def test_an_unused_token_is_no_machine(self):
        self.start()
        token = "node token n3 --host 127.0.0.3 --out n3.token"
        taken = self.output(f"node token n2 --host 127.0.0.1 --s3-port {self.port}")
        self.assertIn("running node n1 already uses", taken)
        self.assertNotIn("warning", self.output("node token n2 --host 127.0.0.2"))
        self.output(token)
        self.wait_for_warning("node n3 is not up")
        self.s3.put_object(Bucket="data", Key="stamps-the-log")
        self.wait_for("the clock is trusted", lambda: "clock" not in self.warnings())
        self.assertIn("node n2 was removed", self.output("node rm n2"))

        shutil.copy(self.base / "n3.token", self.base / "old.token")
        self.assertIn("revoked the unused token", self.output(token))
        join = [harness.BINARY, "node", "join", "--token", "old.token", "--dir", "n3"]
        rejected = self.execute(join, {})
        self.assertNotEqual(rejected.returncode, 0)
        self.assertIn("the token was replaced", rejected.stderr)
        self.assertIn("has joined", self.output("node join --token n3.token --dir n3"))
        self.output("config check --dir n3")

        self.assertIn("node of that name", self.output(token, 1))
        self.assertIn("not been drained", self.output("node rm n3", 1))
        self.spawn([harness.BINARY, "server", "--config", "n3/predastore.toml"], {}, "n3")
        self.wait_for_status(nodes_up=2, state="healthy")

    def test_an_unusual_node_name_gets_a_warning_and_quotes(self):
        self.start()
        for line in (
            "cluster init --node-name 'n 1' --host 127.0.0.5 --dir other",
            "node token 'n2;id' --host 127.0.0.2",
            "node add 'n3;id' --host 127.0.0.3 --ca data --out n3",
        ):
            text = self.output(line)
            self.assertIn("quotes around this node name", text)
        self.assertIn("ring assign 'n3;id'", text)
        self.assertIn("ring assign 'n3;id'", self.output("node activate 'n3;id'"))

    def test_the_token_of_another_machine_needs_a_confirmation(self):
        subprocess.run("ip address add 10.9.0.1/32 dev lo".split(), check=True)
        self.start("--host", "10.9.0.1", "--listen", f":{self.port}")
        keyboard, terminal = (self.enterContext(open(end, "wb", 0)) for end in os.openpty())

        def join(name, *flags):
            command = [harness.BINARY, "node", "join", "--token", "token", "--dir", name, *flags]
            return subprocess.call(command, cwd=self.base, stdin=terminal, stderr=terminal)

        self.output("node token n2 --host 10.9.0.2 --out token")
        keyboard.write(b"n\n")
        self.assertEqual(join("wrong"), 1)
        self.assertFalse((self.base / "wrong").exists())
        self.assertEqual(join("n2", "--yes"), 0)
        self.output("node token n3 --host 10.9.0.3 --out token")
        script = "node join --token token --dir n3"
        self.assertRegex(self.output(script, 1), "(?s)for another machine.*Reset a machine.*--yes")
        self.assertFalse((self.base / "n3").exists())
        self.assertIn("has joined", self.output(f"{script} --yes"))
        self.output("node token n4 --host 10.9.0.4 --out token")
        self.assertIn("Reset a machine", self.output(script, 1))
        joined = self.output("node join --token token --dir n4 --yes")
        self.assertIn("first three running nodes", joined)

    def test_the_ca_key_alone_is_enough_to_add_a_node(self):
        self.output(f"cluster init --host 127.0.0.1 --s3-port {self.port} --dir data")
        (self.base / "ca").mkdir()
        shutil.copy(self.base / "data/ca.pem", self.base / "ca")
        shutil.move(self.base / "data/ca.key", self.base / "ca")
        self.spawn([harness.BINARY, "server", "--config", self.config], {})
        self.wait_for_probe(1, "health")
        for name in "operator.pem", "operator.key":
            (self.base / "data" / name).unlink()
        token = "node token n2 --host 127.0.0.2 --ca ca"
        advice = "cert operator NAME --ca DIR"
        self.wait_for("the advice", lambda: advice in self.run_admin(*token.split()).stderr)
        self.assertIn("machine that has the key", self.output("cert operator ann --ca data", 4))
        self.output("cert operator ann --ca ca")
        self.assertIn("is registered", self.output(token, PREDASTORE_OPERATOR="ann.pem"))
        add = "node add n3 --host 127.0.0.3 --ca ca --out n3"
        self.assertIn("root_key.toml", self.output(add, PREDASTORE_OPERATOR="ann.pem"))


if __name__ == "__main__":
    harness.main()
