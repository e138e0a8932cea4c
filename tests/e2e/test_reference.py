#!/usr/bin/env python3
"""The generated references match the code, and the limits of the manual are enforced."""
import pathlib
import re
import runpy
import shutil
import subprocess
import sys
import tempfile
import types
import unittest

import harness

TOOL = harness.ROOT / "tools" / "generate_reference.py"
generator = types.SimpleNamespace(**runpy.run_path(str(TOOL)))
docs = types.SimpleNamespace(**runpy.run_path(str(TOOL.with_name("check_docs.py"))))


def generate(*options):
    return subprocess.run([sys.executable, TOOL, "--binary", harness.BINARY, *options],
                          capture_output=True, text=True, timeout=120)


class Reference(unittest.TestCase):
    def test_the_pages_are_current(self):
        done = generate("--check")
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_a_stale_page_is_reported_and_regenerated(self):
        pages = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        names = ("command_line.md", "configuration.md", "metrics.md")
        for name in names:
            page = shutil.copy(harness.ROOT / "docs" / "reference" / name, pages / name)
            page.write_bytes(page.read_bytes().replace(b"<!-- end", b"outdated\n<!-- end"))
        (pages / "commands").mkdir()
        for name in ("bucket.md", "gone.md"):
            (pages / "commands" / name).write_text("outdated\n")
        done = generate("--pages", pages, "--check")
        self.assertEqual(done.returncode, 1)
        for name in (*names, "commands/bucket.md", "commands/gone.md", "commands/key.md"):
            self.assertIn(f"{name} is stale. Run tools/generate_reference.py", done.stderr)
        self.assertEqual(generate("--pages", pages).returncode, 0)
        self.assertEqual(generate("--pages", pages, "--check").returncode, 0)
        self.assertFalse((pages / "commands/gone.md").exists())
        self.assertRegex((pages / "commands/bucket.md").read_text(),
                         r"(?s)## bucket set\n.*- `--versioning on\|off`: Keep.*"
                         r"\npredastore bucket set photos --versioning on\n")

    def test_every_health_code_and_alert_is_listed(self):
        page = (harness.ROOT / "docs/reference/health.md").read_text()
        first_cells = " ".join(re.findall(r"(?m)^\| ([^|]+)", page))
        source = "".join(path.read_text()
                         for path in harness.find_files(harness.ROOT / "src", "*.cc")
                         if not path.stem.endswith("_test"))
        codes = re.findall(r'(?:Advice k\w+|unavailable|damaged|failed|lost)\{\s*"(\w+)",', source)
        rules = (harness.ROOT / "packaging/monitoring/alerts.yml").read_text()
        alerts = re.findall(r"alert: Predastore(\w+)", rules)
        self.assertEqual(set(re.findall(r"\w+", first_cells)), {"Codes", "Alert", *codes, *alerts})

    def test_a_key_needs_a_description(self):
        with self.assertRaisesRegex(generator.Undocumented,
                                    "s3.new to src/program/config/keys.toml"):
            list(generator.key_entries({"s3.new": {}}, {}))

    def test_an_option_needs_a_description(self):
        command = {"name": "predastore new", "description": "Run", "commands": [],
                   "options": [{"name": "--flag", "description": ""}]}
        with self.assertRaisesRegex(generator.Undocumented, "description to --flag"):
            list(generator.command_blocks(command))

    def test_a_metric_needs_a_description(self):
        for source in ('page.gauge("predastore_new", "", 1);', 'other("predastore_new");'):
            with self.assertRaisesRegex(generator.Undocumented, "metric predastore_new"):
                list(generator.metric_entries(source))


class Limits(unittest.TestCase):
    def test_a_table_cell_has_at_most_30_words(self):
        checker, words = docs.Checker(None), "word " * 30
        checker.cells("page", f"| {words}| {words}|\n| {words}\\| more |\n{words * 2}\n")
        self.assertEqual(checker.problems, ["page:2: a table cell has 31 words; the limit is 30"])

    def test_a_procedure_needs_a_test_that_names_its_page_and_title(self):
        tests = {"tests/a.py": 'manual.steps("guides/nodes.md", "Add")',
                 "tests/b.py": 'manual.steps("guides/drives.md", "Remove")'}
        checker = docs.Checker(types.SimpleNamespace(text=tests))
        step = "1. Run\n    ```sh\n    a\n    ```\n"
        page = f"## Add\n{step}## Remove\n{step}{step}## Example\n```sh\na\n```\n"
        checker.procedures("docs/guides/nodes.md", page)
        self.assertEqual(checker.problems,
                         ['docs/guides/nodes.md:8: no test names the procedure "Remove"'])

    def test_commands_are_checked_in_steps_but_not_in_their_output(self):
        step = "1. Run\n\n    ```sh\n    a\n    ```\n    ```text\n    b\n    ```\n    See `c`.\n"
        self.assertEqual(list(docs.code_of(step)), [(4, "a", True), (9, "c", False)])


if __name__ == "__main__":
    harness.main()
