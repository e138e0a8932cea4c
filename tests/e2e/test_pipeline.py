#!/usr/bin/env python3
"""The test pipeline itself: lost data, skipped tests and lint errors each fail the run."""
import contextlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import textwrap
import unittest

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
from ci.stages import Stages  # noqa: E402
from ci.suite import Suite  # noqa: E402

SAMPLE = """
import pathlib, sys, unittest
sys.path.insert(0, {directory!r})
import harness, outcomes
with open("attempts", "a") as attempts:
    is_first_attempt = attempts.tell() == 0
    attempts.write("x")
class Sample(unittest.TestCase):
    def test_sample(self):
{body}
harness.main()
"""


class PipelineTest(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.stages = Stages()

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path


class Verdicts(PipelineTest):
    def run_sample(self, body, allowlist=""):
        """Runs one test as CI does. Returns the exit code and the number of attempts."""
        body = textwrap.indent(textwrap.dedent(body), " " * 8)
        self.write("sample.py", SAMPLE.format(directory=str(harness.ROOT / "tests/e2e"), body=body))
        self.write("CTestTestfile.cmake", f"""
            add_test(e2e_sample "{sys.executable}" -B sample.py)
            set_tests_properties(e2e_sample PROPERTIES SKIP_RETURN_CODE 77
              ENVIRONMENT "PREDASTORE_TEST_REPORT={self.root}/reports/e2e_sample.json")""")
        suite = Suite(self.stages, self.write("allowed.toml", allowlist))
        suite.run("sample", self.root, ["--quiet"], may_retry=True)
        return suite.finish(), len((self.root / "attempts").read_text())

    def test_lost_shards_fail_the_run_even_inside_a_timing_block(self):
        self.assertEqual(self.run_sample("""
            cluster = harness.Cluster()
            self.addCleanup(cluster.close)
            s3, ledger = cluster.boto3(), harness.Ledger()
            s3.create_bucket(Bucket="bucket")
            ledger.put(s3, "bucket", "key", harness.Pattern(1, harness.MIB))
            for file in cluster.dir.rglob("*.shard"):
                file.write_bytes(b"")
            with outcomes.timing():
                ledger.verify(s3)
        """), (1, 1))
        self.assertIn("DataLoss: bucket/key cannot be read",
                      (self.root / "Testing/Temporary/LastTest.log").read_text())

    def test_an_unclassified_failure_is_not_retried(self):
        self.assertEqual(self.run_sample("assert not is_first_attempt"), (1, 1))

    def test_a_timing_failure_is_retried_and_named(self):
        self.assertEqual(self.run_sample("with outcomes.timing(): assert not is_first_attempt"),
                         (0, 2))
        self.assertIn("retry of e2e_sample", self.output.getvalue())

    def test_a_setup_failure_is_retried_only_once(self):
        self.assertEqual(self.run_sample("with outcomes.setup('download'): raise OSError"), (1, 2))

    def test_a_timing_failure_does_not_cover_another_failure(self):
        self.assertEqual(self.run_sample("""
            with self.subTest():
                assert not is_first_attempt
            with outcomes.timing():
                assert not is_first_attempt
        """), (1, 1))

    def test_a_file_that_exits_without_a_report_fails_the_run(self):
        self.assertEqual(self.run_sample("import os; os._exit(0)"), (1, 1))

    def test_a_skipped_file_fails_the_run(self):
        self.assertEqual(self.run_sample("self.skipTest('no client')"), (1, 1))
        self.assertIn("(no client): NOT ALLOWED", self.output.getvalue())

    def test_an_allowed_skip_is_reported_as_skipped(self):
        allowlist = '[[skip]]\ntests = ["e2e_sample:Sample.*"]\nreason = "too slow"'
        self.assertEqual(self.run_sample("self.skipTest('later')", allowlist), (0, 1))
        self.assertIn("0 passed, 0 failed, 1 skipped", self.output.getvalue())


class Lint(PipelineTest):
    """Runs the real checks in a small repository."""

    def setUp(self):
        super().setUp()
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        shutil.copytree(harness.ROOT / "tools", self.root / "tools")
        for name in (".clang-tidy", "pyproject.toml"):
            shutil.copy(harness.ROOT / name, self.root)
        for path in self.root.glob("tools/*_exempt.txt"):
            path.write_text("")
        self.write(".gitignore", "/build\n/tools\n")
        self.write("build/release/compile_commands.json",
                   json.dumps([{"command": "c++ -std=c++20 -Isrc -o /predastore_base.dir/a.o"}]))
        (self.root / "build/venv").symlink_to(harness.ROOT / "build/venv")

    def passes(self, tool):
        stages = Stages()
        log, script = self.root / "build/log", self.root / "tools" / tool
        stages.run(tool, ["sh", "-c", '"$@" >"$0" 2>&1', log, sys.executable, script])
        self.findings = log.read_text()
        return Suite(stages, self.write("build/allowed.toml", "")).finish() == 0

    def test_a_compiler_warning_fails_the_run_unless_the_file_is_exempt(self):
        self.write("src/base/a.cc", "int one() { return 1; }\n")
        self.write("src/base/b.cc", "int two() { return 2; }\n")
        self.assertTrue(self.passes("lint.py"), self.findings)
        self.write("src/base/b.cc", "int two() { int unused; return 2; }\n")
        self.assertFalse(self.passes("lint.py"))
        self.assertIn("clang-diagnostic-unused-variable", self.findings)
        self.write("tools/warnings_exempt.txt", "src/base/b.cc\n")
        self.assertTrue(self.passes("lint.py"), self.findings)

    def test_a_ruff_finding_fails_the_run_unless_the_file_is_exempt(self):
        self.write("tests/test_new.py", "import os\n")
        self.assertFalse(self.passes("lint_python.py"))
        self.assertIn("imported but unused", self.findings)
        self.write("tools/python_exempt.txt", "tests/test_new.py\n")
        self.assertTrue(self.passes("lint_python.py"), self.findings)

    def test_scripts_need_type_annotations_and_tests_do_not(self):
        untyped = "#!/usr/bin/env python3\ndef same(value):\n    return value\n"
        self.write("tests/test_new.py", untyped)
        self.assertTrue(self.passes("lint_python.py"), self.findings)
        self.write("scripts/new", untyped)
        self.assertFalse(self.passes("lint_python.py"))
        self.assertIn("no-untyped-def", self.findings)


class Background(PipelineTest):
    def test_a_background_stage_has_the_lowest_priority_and_can_fail_the_run(self):
        command = ["sh", "-c", "nice; cat /proc/self/autogroup; exit 1"]
        with self.stages.in_background({"sample": [command]}):
            pass
        self.assertFalse(self.stages.passed)
        self.assertIn("\n19\n", self.output.getvalue())
        if os.path.exists("/proc/self/autogroup"):
            self.assertIn("nice 19", self.output.getvalue())

    def test_the_summary_repeats_the_end_of_a_failed_stage(self):
        with self.stages.in_background({"lint": [["sh", "-c", "seq 1000; echo finding; exit 1"]]}):
            self.stages.run("tests", ["echo", "later output"])
        Suite(self.stages, self.write("allowed.toml", "")).finish()
        summary = self.output.getvalue().split("end of the failed stage: lint")[1]
        self.assertIn("1000\nfinding\n", summary)
        self.assertNotIn("\n900\n", summary)
        self.assertNotIn("later output", summary)


if __name__ == "__main__":
    harness.main()
