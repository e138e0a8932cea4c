#!/usr/bin/env python3
"""The arguments, output and controls of `predastore import`, with a Predastore as the source."""

import json
import os
import ssl
import subprocess
import unittest
from typing import Any

import harness
import openapi
from import_support import Importer
from joined_cluster import JoinedCluster, JoinedClusterTest
from s3_store import Store
from source_proxy import Gate, SourceProxy, error_reply, respond

ONE_NODE = {"nodes": 1, "rs": "1+0", "threads": 1}
DENIED = error_reply(403, "AccessDenied")


def run_import(*words: object, stdin: str = "") -> subprocess.CompletedProcess[str]:
    """Without credentials in the environment."""
    env = {name: text for name, text in os.environ.items() if "PREDASTORE_SOURCE" not in name}
    arguments = [harness.BINARY, "import", *map(str, words)]
    return subprocess.run(
        arguments, env=env, input=stdin, capture_output=True, text=True, timeout=120
    )


class Usage(unittest.TestCase):
    def test_mistakes_exit_with_2_before_any_request(self) -> None:
        url = "http://127.0.0.1:9"
        key = ("--access-key", "id", "--secret-key-file", "-")
        for words, message in [
            (("plan",), "URL is required"),
            (("plan", "127.0.0.1:9", *key), "must be http(s)://HOST[:PORT]"),
            (("plan", f"{url}/photos", *key), "without a path"),
            (("plan", "http://id:hunter2@127.0.0.1:9", *key), "without a path or credentials"),
            (("plan", url), "PREDASTORE_SOURCE_ACCESS_KEY"),
            (("plan", url, "--access-key", "id"), "PREDASTORE_SOURCE_SECRET_KEY"),
            (("plan", url, *key, "--source-ca", "/nonexistent"), "cannot read /nonexistent"),
            (("start", url, "photos/2024", *key), "entire buckets"),
            (("start", url, "one=new", "two=new", *key), "both be imported as new"),
            (("start", url, *key, "--rate", "fast"), "not a valid rate"),
            (("start", url, *key, "--keys", "-"), "standard input"),
            (("limit", "--requests", "0"), "--requests"),
            (("finish", "--verify", "all"), "--verify"),
            (("differences", "one", "two"), "two"),
            (("cancel",), "BUCKET is required"),
        ]:
            with self.subTest(words):
                done = run_import(*words, stdin="hunter2\n")
                self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
                self.assertIn(message, done.stderr)
                self.assertNotIn("hunter2", done.stderr)


class Commands(JoinedClusterTest):
    cluster_options = ONE_NODE
    source: Store

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        source = JoinedCluster(**ONE_NODE)
        cls.addClassCleanup(lambda: source.close(failed=cls.failed))
        cls.source = Store.of(source)

    def setUp(self) -> None:
        self.copy = Store.of(self.cluster)
        self.proxy = SourceProxy(self.source, self.cluster)
        self.addCleanup(self.proxy.close)
        self.importer = Importer(self.cluster, self.proxy.store)
        self.addCleanup(self.cancel_all)

    def cancel_all(self) -> None:
        imports = self.importer.query("status")["imports"]
        if active := [each["bucket"] for each in imports if each["active"]]:
            self.importer.run("cancel", *active)

    def fill(self, *buckets: str) -> None:
        for bucket in buckets:
            self.source.create_bucket(bucket)
            self.source.put(bucket, "key", b"data")

    def admin(self) -> openapi.Client:
        tls = ssl.create_default_context(cafile=self.cluster.ca_dir / "ca.pem")
        tls.load_cert_chain(*(self.cluster.ca_dir / f"operator.{end}" for end in ("pem", "key")))
        tls.check_hostname = False
        return openapi.Client(self.cluster.s3_port - harness.ADMIN_BELOW, tls)

    def import_problems(self) -> list[dict[str, Any]]:
        status = self.cluster.query("status")
        self.assertEqual(status["state"], "healthy")
        return [each for each in status["problems"] if each["code"] == "import"]

    def test_plan_counts_and_lists_every_version_once(self) -> None:
        self.source.create_bucket("planned", versioning="Enabled")
        for _ in range(3):
            self.source.put("planned", "a", b"12345")
        # More findings than fit into one response.
        denied = [f"denied/{number:03}\x1b" + "x" * 900 for number in range(300)]
        for key in denied:
            self.source.put("planned", key, b"1")
        # The first page of the listing ends among these.
        for _ in range(710):
            self.source.delete("planned", "gone")
        self.source.put("planned", "z", b"1")
        counts = {"objects": 302, "versions": 304, "delete_markers": 710, "bytes": 316}
        with self.proxy.applying(respond(lambda each: each.key.startswith("denied/"), DENIED)):
            plan = self.importer.query("plan", "planned")
            self.assertEqual([each["key"] for each in plan["findings"]], denied)
            self.assertEqual(plan["total"], plan["total"] | counts | {"failed": 300})
            self.assertTrue(plan["fits"] and plan["can_start"])
            quick = self.importer.query("plan", "planned", "--quick")
        self.assertEqual(quick["total"], plan["total"] | {"failed": 0})
        self.assertIn("--quick read only the listings", " ".join(quick["notes"]))

    def test_one_bad_bucket_keeps_all_from_starting(self) -> None:
        self.fill("good", "ruled", "uploading")
        self.copy.create_bucket("ruled")
        rule = "<Prefix/><Status>Enabled</Status><Expiration><Days>1</Days></Expiration>"
        document = f"<LifecycleConfiguration><Rule>{rule}</Rule></LifecycleConfiguration>"
        self.copy.configure("ruled", "lifecycle", document)
        self.copy.create_bucket("uploading")
        self.copy.call("POST", "uploading", "key", query={"uploads": ""})
        for command in ("plan", "start"):
            errors = self.importer.run(
                command, "good", "ruled", "uploading", "good=Good_1", code=1
            ).stderr
            self.assertIn("bucket ruled has lifecycle rules", errors)
            self.assertIn("bucket uploading has incomplete multipart uploads", errors)
            self.assertIn('"Good_1" is not a valid bucket name', errors)
        self.assertNotIn("good", self.copy.buckets())
        done = Importer(self.cluster, self.copy).run("start", "ruled=again", code=1)
        self.assertIn("is node n1 of this cluster", done.stderr)

    def test_a_renamed_bucket_finishes_and_its_result_can_be_repeated(self) -> None:
        self.fill("old-name")
        source = self.proxy.store
        credentials = ("--access-key", source.access_key, "--secret-key-file", "-")
        started = run_import(
            *("start", source.endpoint, "old-name=new-name", *credentials),
            *("--dir", self.cluster.dir),
            stdin=source.secret_key + "\n",
        )
        self.assertEqual(started.returncode, 0, started.stderr)
        self.assertIn("not been compared", self.importer.run("differences", "new-name").stdout)
        self.assertIn("no import", self.importer.run("finish", "old-name", code=4).stderr)
        for _ in range(2):
            finished = self.importer.run("finish", "new-name").stdout
            self.assertIn("new-name: finished: 1 version compared, no differences", finished)
        self.assertEqual(self.copy.versions("new-name"), self.source.versions("old-name"))
        self.assertIn("already finished", self.importer.run("cancel", "new-name", code=1).stderr)
        again = self.importer.run("start", "old-name=new-name", code=1)
        self.assertIn("already holds objects", again.stderr)

    def test_a_paused_or_cancelled_job_is_reported_until_it_is_resumed(self) -> None:
        self.assertIn("no bucket is being imported", self.importer.run("pause", code=1).stderr)
        self.fill("halted")
        self.importer.run("start", "halted", "--wait")
        self.assertEqual(self.import_problems(), [])
        for _ in range(2):
            self.assertEqual(self.importer.query("pause")["state"], "paused")
        for words in (["finish"], ["status", "--wait"]):
            self.assertIn("import resume", self.importer.run(*words, code=1).stderr)
        self.assertEqual([each["severity"] for each in self.import_problems()], ["warning"])
        self.assertIn("predastore_import_suspended 1", self.admin().ask("GET", "/metrics")[1])

        job = self.cluster.query("job", "ls")["jobs"][-1]
        self.assertEqual((job["kind"], job["state"]), ("import", "paused"))
        self.cluster.query("job", "cancel", job["id"])
        self.assertEqual(self.importer.query("status")["state"], "stopped")
        self.assertEqual(self.importer.query("resume")["state"], "running")
        self.assertEqual(self.import_problems(), [])
        self.importer.run("finish")

    def test_cancel_opens_the_bucket_and_ends_a_paused_job(self) -> None:
        self.fill("given-up")
        self.importer.run("start", "given-up", "--wait")
        self.importer.run("pause")
        self.importer.run("cancel", "given-up", "unknown", code=4)
        self.assertEqual(self.copy.request("PUT", "given-up", "new").code, "InvalidBucketState")
        for _ in range(2):
            cancelled = self.importer.query("cancel", "given-up")
            self.assertEqual([each["phase"] for each in cancelled["imports"]], ["cancelled"])
        harness.wait_for(
            "the bucket accepts writes",
            lambda: self.copy.request("PUT", "given-up", "new").status == 200,
            60,
        )
        self.assertEqual([each.key for each in self.copy.versions("given-up")], ["key", "new"])
        self.assertIn("was cancelled", self.importer.run("finish", "given-up", code=1).stderr)
        harness.wait_for(
            "the job ends",
            lambda: self.cluster.query("job", "ls")["jobs"][-1]["state"] == "done",
            60,
        )

    def test_limit_changes_only_what_is_named(self) -> None:
        for words, rate, requests in [
            ([], 0, 16),
            (["--rate", "10MiB"], 10 << 20, 16),
            (["--requests", 4], 10 << 20, 4),
            (["--rate", 0, "--requests", 16], 0, 16),
        ]:
            limits = self.importer.query("limit", *words)["limits"]
            self.assertEqual(limits, {"bytes_per_second": rate, "requests_per_node": requests})

    def test_finish_outlasts_a_restart_and_prints_keys_as_text(self) -> None:
        self.fill("restarted")
        self.importer.run("start", "restarted", "--wait")
        gate = Gate(lambda each: each.method == "HEAD" and each.key == "key")
        command = [harness.BINARY, "import", "finish", "--dir", self.cluster.dir]
        with self.proxy.applying(respond(lambda each: "\x1b" in each.key, DENIED)):
            self.source.put("restarted", "red\x1b[31m\n", b"data")
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as finish:
                self.addCleanup(finish.kill)
                with self.proxy.applying(gate):
                    gate.wait()
                    self.cluster.kill(1)
                self.cluster.start(1)
                printed = finish.communicate(timeout=180)[0]
        self.assertEqual(finish.returncode, 1)
        self.assertIn("restarted/red\\x1b[31m\\x0a: ", printed)
        self.assertNotIn("\x1b", printed)
        listed = self.importer.query("differences", "restarted")["differences"]
        self.assertEqual([each["key"] for each in listed], ["red\x1b[31m\n"])

        document = openapi.load()
        document["paths"] = {
            path: methods for path, methods in document["paths"].items() if "/import" in path
        }
        names = {"bucket": "restarted", "page": "0"}
        self.assertEqual(openapi.check_answers(self.admin(), document, names), [])
        responses = json.dumps(self.admin().ask("GET", "/v1/imports"))
        self.assertNotIn(self.source.secret_key, responses + self.cluster.log_file(1).read_text())


if __name__ == "__main__":
    harness.main()
