#!/usr/bin/env python3
"""The arguments and output of `predastore import`, with a Predastore as the source."""

import os
import subprocess
import unittest

import harness
from import_pair import DENIED, ImportPairTest
from import_support import Importer
from source_proxy import respond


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
            (("finish", "--dry-run", "--force"), "excludes"),
            (("differences", "one", "two"), "two"),
            (("cancel",), "BUCKET is required"),
        ]:
            with self.subTest(words):
                done = run_import(*words, stdin="hunter2\n")
                self.assertEqual((done.returncode, done.stdout), (2, ""), done.stderr)
                self.assertIn(message, done.stderr)
                self.assertNotIn("hunter2", done.stderr)


class Commands(ImportPairTest):
    def test_plan_counts_and_lists_every_version_once(self) -> None:
        proxy = self.use_proxy()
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
        with proxy.applying(respond(lambda each: each.key.startswith("denied/"), DENIED)):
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
        source = self.source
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

    def test_keys_may_name_another_bucket_of_the_source_but_not_an_unknown_one(self) -> None:
        self.fill("with-keys", "for-later")
        keys = self.cluster.base / "keys.txt"
        keys.write_text("for-later/key\nmistyped/key\n")
        refused = self.importer.run("start", "with-keys", "--keys", keys, code=2)
        self.assertIn("bucket mistyped, which the source does not list", refused.stderr)
        self.assertNotIn("with-keys", self.copy.buckets())
        keys.write_text("for-later/key\n")
        started = self.importer.run("start", "with-keys", "--keys", keys)
        self.assertIn("ignoring the keys of for-later", started.stderr)
        self.importer.run("finish", "with-keys")
        self.assertIn("no bucket is", self.importer.run("finish", "--dry-run", code=4).stderr)

    def test_limit_changes_only_what_is_named(self) -> None:
        for words, rate, requests in [
            ([], 0, 16),
            (["--rate", "10MiB"], 10 << 20, 16),
            (["--requests", 4], 10 << 20, 4),
            (["--rate", 0, "--requests", 16], 0, 16),
        ]:
            limits = self.importer.query("limit", *words)["limits"]
            self.assertEqual(limits, {"bytes_per_second": rate, "requests_per_node": requests})


if __name__ == "__main__":
    harness.main()
