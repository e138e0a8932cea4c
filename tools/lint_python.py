#!/usr/bin/env python3
"""Runs ruff on Python files, and mypy on those outside tests/.

The files in tools/python_exempt.txt predate this check and are skipped. scripts/test installs both
programs into build/venv.
"""
import subprocess
import sys

from exemptions import ROOT, exempt_files, project_files

PROGRAMS = ROOT / "build" / "venv" / "bin"


def is_python(name: str) -> bool:
    with (ROOT / name).open("rb") as file:
        first_line = file.readline(80)
    return name.endswith(".py") or (first_line.startswith(b"#!") and b"python" in first_line)


def passes(program: str, options: list[str], files: list[str]) -> bool:
    command = [str(PROGRAMS / program), *options, *files]
    return not files or subprocess.run(command, cwd=ROOT, check=False).returncode == 0


def main() -> int:
    if not PROGRAMS.is_dir():
        sys.exit(f"lint_python: {PROGRAMS} not found. Run scripts/install_dependencies --test.")
    files = sorted(filter(is_python, project_files() - exempt_files("python_exempt.txt")))
    sources = [name for name in files if not name.startswith("tests/")]
    return 0 if all([passes("ruff", ["check"], files), passes("mypy", [], sources)]) else 1


if __name__ == "__main__":
    sys.exit(main())
