#!/usr/bin/env python3
"""Pausing, cancelling, rehearsing and finishing imports, with a Predastore as the source."""

import ssl
import subprocess
from typing import Any

import harness
import openapi
from import_pair import DENIED, ImportPairTest
from source_proxy import Gate, respond

EXPIRATION = (
    "<LifecycleConfiguration><Rule><Prefix/><Status>Enabled</Status>"
    "<Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>"
)


class Controls(ImportPairTest):
    def tearDown(self) -> None:
        imports = self.importer.query("status")["imports"]
        if active := [each["bucket"] for each in imports if each["active"]]:
            self.importer.run("cancel", *active)

    def admin(self) -> openapi.Client:
        tls = ssl.create_default_context(cafile=self.cluster.ca_dir / "ca.pem")
        tls.load_cert_chain(*(self.cluster.ca_dir / f"operator.{end}" for end in ("pem", "key")))
        tls.check_hostname = False
        return openapi.Client(self.cluster.s3_port - harness.ADMIN_BELOW, tls)

    def import_problems(self) -> list[dict[str, Any]]:
        status = self.cluster.expect_status(state="healthy")
        return [each for each in status["problems"] if each["code"] == "import"]

    def test_a_paused_or_cancelled_job_is_reported_until_it_is_resumed(self) -> None:
        self.assertIn("no bucket is being imported", self.importer.run("pause", code=1).stderr)
        self.fill("halted")
        self.importer.run("start", "halted", "--wait")
        self.assertEqual(self.import_problems(), [])
        for _ in range(2):
            self.assertEqual(self.importer.query("pause")["state"], "paused")
        self.fill("halted-too")
        for bucket in ("halted", "halted-too"):
            self.assertIn("All imports are paused", self.importer.run("start", bucket).stdout)
        for words in (["finish"], ["status", "--wait"]):
            self.assertIn("import resume", self.importer.run(*words, code=1).stderr)
        self.assertEqual([each["severity"] for each in self.import_problems()], ["warning"])
        self.assertIn("predastore_import_suspended 1", self.admin().ask("GET", "/metrics")[1])

        job = self.cluster.jobs("import")[-1]
        self.assertEqual(job["state"], "paused")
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
            lambda: self.cluster.jobs("import")[-1]["state"] == "done",
            60,
        )

    def test_a_dry_run_opens_nothing_and_a_listing_cutover_reads_no_version(self) -> None:
        proxy = self.use_proxy()
        self.fill("rehearsed")
        self.source.configure("rehearsed", "lifecycle", EXPIRATION)
        self.importer.run("start", "rehearsed")
        printed = self.importer.run("finish", "--dry-run", "--verify", "bytes").stdout
        self.assertIn("still importing: 1 version compared, no differences", printed)
        self.assertEqual(self.copy.request("PUT", "rehearsed", "new").code, "InvalidBucketState")
        self.assertEqual(self.copy.request("GET", "rehearsed", query={"lifecycle": ""}).status, 404)

        proxy.requests.clear()
        with proxy.applying(respond(lambda each: each.key == "late", DENIED)):
            self.source.put("rehearsed", "late", b"data")
            found = self.importer.query("finish", "--verify", "listing", code=1)["differences"]
        self.assertEqual([(each["kind"], each["key"]) for each in found], [("failed", "late")])
        self.importer.run("finish", "--verify", "listing")
        self.assertEqual({each.key for each in proxy.requests}, {"", "late"})
        self.assertEqual(self.copy.versions("rehearsed"), self.source.versions("rehearsed"))
        self.copy.call("GET", "rehearsed", query={"lifecycle": ""})

    def test_finish_outlasts_a_restart_and_prints_keys_as_text(self) -> None:
        proxy = self.use_proxy()
        self.fill("restarted")
        self.importer.run("start", "restarted", "--wait")
        gate = Gate(lambda each: each.method == "HEAD" and each.key == "key")
        command = [harness.BINARY, "import", "finish", "--dir", self.cluster.dir]
        with proxy.applying(respond(lambda each: "\x1b" in each.key, DENIED)):
            self.source.put("restarted", "red\x1b[31m\n", b"data")
            with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as finish:
                self.addCleanup(finish.kill)
                with proxy.applying(gate):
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
        responses = self.admin().ask("GET", "/v1/imports")[1]
        self.assertNotIn(self.source.secret_key, responses)
        self.cluster.expect_not_logged(self.source.secret_key)


if __name__ == "__main__":
    harness.main()
