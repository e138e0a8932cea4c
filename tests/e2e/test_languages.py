#!/usr/bin/env python3
"""The scripts require the target versions of the languages, and keep environments current."""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
import zipfile

import harness
import outcomes

FILES = (".python-version", ".node-version", "scripts/install_dependencies", "tools/default_python",
         "tools/python_env", "tests/porcupine/go.mod")


class Languages(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in FILES:
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(harness.ROOT / name, self.root / name)

    def run_script(self, script, *words):
        environment = os.environ | {"PATH": f"{self.root}:{os.environ['PATH']}",
                                    "PIP_NO_INDEX": "1"}
        return subprocess.run([self.root / script, *words], env=environment, text=True,
                              capture_output=True, timeout=600)

    def test_the_installer_names_every_outdated_language(self):
        (self.root / ".python-version").write_text("3.99\n")
        for name, command in (("go", "echo go version go1.19.8 linux/amd64"),
                              ("node", "echo v18.19.0"), ("javac", "echo javac 17.0.2"),
                              ("mvn", "exit 127")):
            (self.root / name).write_text(f"#!/bin/sh\n{command}\n")
            (self.root / name).chmod(0o755)
        done = self.run_script("scripts/install_dependencies", "--soak")
        self.assertEqual(done.returncode, 1)
        for expected in ("Python 3.99 ", "Go .* has 1.19.8", "Node.js .* has 18.19.0",
                         "JDK .* has 17.0.2", "Maven .* has none"):
            self.assertRegex(done.stderr, f"{expected}.* Install it from https://")

    def test_an_environment_is_recreated_only_for_another_interpreter(self):
        wheel = self.root / "sample-1-py3-none-any.whl"
        with zipfile.ZipFile(wheel, "w") as archive:
            for name, text in (("METADATA", "Metadata-Version: 2.1\nName: sample\nVersion: 1\n"),
                               ("WHEEL", "Wheel-Version: 1.0\n"), ("RECORD", "")):
                archive.writestr(f"sample-1.dist-info/{name}", text)

        def install(*options):
            done = self.run_script("tools/python_env", *options, "env", wheel)
            self.assertEqual(done.returncode, 0, done.stderr)
            (installed,) = self.root.glob("env/lib/*/site-packages/sample-1.dist-info")
            return installed

        old = install("--debian")
        new = install()
        self.assertNotEqual(new, old)
        (new / "untouched").touch()
        self.assertTrue((install() / "untouched").exists())

    def test_another_directory_is_not_cleared(self):
        done = self.run_script("tools/python_env", "scripts", "sample")
        self.assertIn("scripts is not a virtual environment", done.stderr)
        self.assertTrue((self.root / "scripts/install_dependencies").exists())


if __name__ == "__main__":
    outcomes.main()
