#!/usr/bin/env python3
"""The linters find what they should, in a small repository."""
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import harness


class LinterTest(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.create_clone("first")

    def create_clone(self, name):
        self.root = self.base / name
        subprocess.run(["git", "init", "--quiet", self.root], check=True)
        shutil.copytree(harness.ROOT / "tools", self.root / "tools")
        for name in (".clang-tidy", "pyproject.toml"):
            shutil.copy(harness.ROOT / name, self.root)
        for path in self.root.glob("tools/*_exempt.txt"):
            path.write_text("")
        self.write(".gitignore", "/build\n/tools\n")
        command = (f"c++ -std=c++23 -I{self.root}/src/common -include /pch.dir/a"
                   " -o /predastore_base.dir/a")
        entries = [{"command": "c++ -o /pch.dir/a"}, {"command": command}]
        self.write("build/release/compile_commands.json", json.dumps(entries))
        (self.root / "build/venv").symlink_to(harness.ROOT / "build/venv")

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def git(self, *words):
        identity = ["-c", "user.name=test", "-c", "user.email=test@example.com"]
        return subprocess.check_output(["git", *identity, *words], cwd=self.root, text=True)

    def commit(self):
        self.git("add", "--force", "src", ".clang-tidy", "tools/*_exempt.txt")
        self.git("commit", "--allow-empty", "--no-gpg-sign", "--message=change")

    def passes(self, tool, *options):
        done = subprocess.run([sys.executable, self.root / "tools" / tool, *options],
                              text=True, check=False,
                              env={**os.environ, "XDG_CACHE_HOME": str(self.base / "cache")},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.findings = done.stdout
        return done.returncode == 0


class ClangTidy(LinterTest):
    def test_a_compiler_warning_fails_unless_the_file_is_exempt(self):
        self.write("src/common/base/a.cc", "int one() { return 1; }\n")
        self.write("src/common/base/b.cc", "int two() { return 2; }\n")
        self.assertTrue(self.passes("lint.py"), self.findings)
        self.write("src/common/base/b.cc", "int two() { int unused; return 2; }\n")
        for _ in range(2):  # a failure is not cached
            self.assertFalse(self.passes("lint.py"))
            self.assertIn("clang-diagnostic-unused-variable", self.findings)
        self.write("tools/warnings_exempt.txt", "src/common/base/b.cc\n")
        self.assertTrue(self.passes("lint.py"), self.findings)
        self.write("tools/warnings_exempt.txt", "")
        self.assertFalse(self.passes("lint.py"))

    def test_another_clone_reuses_a_result_until_a_header_changes(self):
        for clone, cached in (("second", 0), ("third", 1)):
            self.create_clone(clone)
            self.write("src/common/base/a.h", "inline int one() { return 1; }\n")
            self.write("src/common/base/a.cc",
                       '#include "base/a.h"\nint two() { return 2 * one(); }\n')
            self.assertTrue(self.passes("lint.py"), self.findings)
            self.assertIn(f"1 units ({cached} cached)", self.findings)
        self.write("src/common/base/a.h", "inline int one() { int unused; return 1; }\n")
        self.assertFalse(self.passes("lint.py"))
        self.assertIn("a.h:1:", self.findings)


class ChangedFiles(LinterTest):
    FINDING = "inline int one() { int unused; return 1; }\n"

    def setUp(self):
        super().setUp()
        self.write("src/common/base/a.h", "")
        self.write("src/common/base/a.cc", '#include "base/a.h"\n')
        self.write("src/common/base/old.h", "")
        self.write("src/common/base/old.cc",
                   '#include "base/old.h"\nint two() { int x; return 2; }\n')
        self.write("src/common/base/unchanged_test.cc", self.FINDING)
        self.write("tools/lint_exempt.txt", "src/common/base/old.cc\n")
        self.commit()
        self.write("tools/lint_base.txt", self.git("rev-parse", "HEAD"))
        self.assertTrue(self.passes("lint.py", "--changed"), self.findings)

    def expect_finding(self, name):
        self.assertFalse(self.passes("lint.py", "--changed"), self.findings)
        self.assertIn(f"{name}:", self.findings)

    def test_a_header_is_checked_after_any_number_of_later_commits(self):
        self.write("src/common/base/a.h", self.FINDING)
        for _ in range(60):
            self.commit()
        self.expect_finding("a.h")

    def test_a_header_is_checked_if_only_an_exempt_file_includes_it(self):
        self.write("src/common/base/old.h", self.FINDING)
        self.expect_finding("old.h")

    def test_an_untracked_file_is_checked(self):
        self.write("src/common/base/new.cc", self.FINDING)
        self.expect_finding("new.cc")

    def test_a_file_that_loses_its_exemption_is_checked(self):
        self.write("tools/lint_exempt.txt", "")
        self.expect_finding("old.cc")

    def test_all_files_are_checked_without_the_base_commit(self):
        self.write("tools/lint_base.txt", "1" * 40)
        self.expect_finding("unchanged_test.cc")


class Python(LinterTest):
    def test_a_ruff_finding_fails_unless_the_file_is_exempt(self):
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


class Layers(LinterTest):
    PAGE = "docs/internals/architecture.md"

    def setUp(self):
        super().setUp()
        self.write(self.PAGE, "<!-- generated by tools/check_layers.py -->\n<!-- end -->\n")
        for name in ("low/README.md", "high/README.md", "low/a/a.h", "low/b/b.h", "high/c/c.h"):
            self.write(f"src/{name}", "")
        self.declare("")
        self.assertTrue(self.passes("check_layers.py", "--fix"), self.findings)

    def declare(self, uses_of_b):
        self.write("src/CMakeLists.txt", "predastore_group(low)\npredastore_folder(a)\n"
                   f"predastore_folder(b USES\n    {uses_of_b}\n    LINKS Boost::json)\n"
                   "predastore_group(high)\npredastore_folder(c USES b)\n")

    def expect_finding(self, text):
        self.assertFalse(self.passes("check_layers.py"))
        self.assertIn(text, self.findings)

    def test_an_include_needs_a_declaration_from_which_the_table_follows(self):
        self.write("src/low/b/b.h", '#include "a/a.h"\n')
        self.expect_finding("needs a in the USES of b")
        self.declare("a")
        self.expect_finding("the layer table is stale")
        self.passes("check_layers.py", "--fix")
        self.assertTrue(self.passes("check_layers.py"), self.findings)
        self.assertIn("| `b` | `a` |", (self.root / self.PAGE).read_text())

    def test_neither_a_declaration_nor_a_test_reaches_a_higher_group(self):
        self.write("src/low/b/b_test.cc", '#include "c/c.h"\n')
        self.expect_finding("belongs to high, which is above low")
        self.declare("c")
        self.expect_finding("b uses c, which is not declared before it")


if __name__ == "__main__":
    harness.main()
