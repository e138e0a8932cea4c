#!/usr/bin/env python3
"""Checks .clang-format over all of src/ and bench/. With --fix, formats the files that differ from the main branch.

Uses clang-format-19, which scripts/install_dependencies installs."""
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parent.parent
SOURCES = ["--", "src/*.h", "src/*.cc", "bench/*.cc"]


def git(*words):
    return subprocess.run(["git", *words, *SOURCES], cwd=ROOT, capture_output=True, text=True, check=True).stdout.split()


def changed_files():
    try:
        return git("diff", "--name-only", "--diff-filter=d", "main") + git("ls-files", "--others", "--exclude-standard")
    except subprocess.CalledProcessError:  # a clone without that branch
        return git("ls-files")


mode, files = (["-i"], changed_files()) if "--fix" in sys.argv[1:] else (["--dry-run", "-Werror"], git("ls-files"))
sys.exit(subprocess.run(["clang-format-19", *mode, *files], cwd=ROOT).returncode if files else 0)
