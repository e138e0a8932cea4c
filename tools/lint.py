#!/usr/bin/env python3
"""Runs clang-tidy and clang's own warnings on the C++ files that are newer than these checks.

The files in tools/lint_exempt.txt are not checked. Those in tools/warnings_exempt.txt are exempt
from clang's warnings only. Compiler flags come from a configured build tree, which also records
the units that passed, so that they are checked again only when an input changes.

  tools/lint.py [--build DIR] [FILE...]     without files: all of src/ and bench/
"""
import argparse
import concurrent.futures
import hashlib
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile

from exemptions import ROOT, exempt_files, project_files
from unity_groups import Unit, project_headers, units_of

# Earlier releases also search the system headers, which makes them slower.
TIDY = "clang-tidy-22"
# Warnings about other compilers, other standards or style, and those that combining files causes.
DISABLED_WARNINGS = """
    c++98-compat c++98-compat-pedantic c++20-compat pre-c++20-compat-pedantic padded
    exit-time-destructors global-constructors weak-vtables switch-default switch-enum
    covered-switch-default ctad-maybe-unsupported unsafe-buffer-usage
    unsafe-buffer-usage-in-container missing-prototypes shadow-uncaptured-local
    shadow-field-in-constructor disabled-macro-expansion zero-as-null-pointer-constant float-equal
    unknown-warning-option unused-member-function missing-designated-field-initializers
    documentation documentation-unknown-command header-hygiene unused-macros nrvo
""".split()
FINDING = re.compile(r"^(\S+?):\d+:\d+: (?:error|warning): .*\[([\w.+#-]+)[^]]*\]$", re.M)
COMPILE_ERROR = "clang-diagnostic-error"


def flags_by_target(build: pathlib.Path) -> dict[str, list[str]]:
    """The flags of one file of each target: a unity build has no command for each source file."""
    found: dict[str, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if target := re.search(r"/(\w+)\.dir/", entry["command"]):
            words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
            found.setdefault(target[1], [w for w in words if re.match(r"-(D|I|std=|isystem)", w)])
    return found


class Linter:
    def __init__(self, build: pathlib.Path) -> None:
        self.files = (project_files("src/*.cc", "src/*.h", "bench/*.cc")
                      - exempt_files("lint_exempt.txt"))
        self.files_with_warnings = self.files - exempt_files("warnings_exempt.txt")
        self.flags = flags_by_target(build)
        self.passed = build / "lint-passed"
        self.passed.mkdir(exist_ok=True)

    def units(self, names: list[str]) -> list[tuple[Unit, list[str]]]:
        """Groups files by folder. Each fuzzer and benchmark is a program, so it stays alone."""
        groups: dict[tuple[str, str], list[pathlib.Path]] = {}
        for name in names:
            folder = pathlib.Path(name).parts[1]
            candidates = (f"test_{folder}", f"predastore_{folder}", *self.flags)
            target = next(target for target in candidates if target in self.flags)
            is_program = re.search(r"^bench/|(_fuzz|_bench|/main)\.cc$", name)
            kind = name if is_program else "test" if re.search(r"_test\.|/testing/", name) else ""
            groups.setdefault((target, kind), []).append(ROOT / name)
        return [(unit, self.flags[target]) for (target, _), paths in groups.items()
                for unit in units_of(ROOT / "src", paths)]

    def check(self, unit: Unit, flags: list[str]) -> list[str]:
        marker = self.passed / fingerprint(unit, flags)
        if marker.exists():
            return []
        with tempfile.TemporaryDirectory() as directory:
            done = subprocess.run(
                [TIDY, "--quiet", f"--config-file={ROOT / '.clang-tidy'}",
                 f"--header-filter={'|'.join(map(re.escape, self.files))}",
                 unit.write(pathlib.Path(directory, "unit.cc")), "--", *flags, "-Weverything",
                 *(f"-Wno-{name}" for name in DISABLED_WARNINGS),
                 f'-DPREDASTORE_SOURCE_DIR="{ROOT}"', '-DPREDASTORE_VERSION=""',
                 '-DPREDASTORE_COMMIT=""'],
                cwd=ROOT, capture_output=True, text=True, check=False)
        reported = list(FINDING.finditer(done.stdout))
        if done.returncode not in (0, 1) or (done.returncode == 1 and not reported):
            return [f"{TIDY} failed on {unit.sources[0].path}:\n{done.stdout}{done.stderr}"]
        findings = [match[0] for match in reported if self.applies(match[2], match[1])]
        if not findings:
            marker.touch()
        return findings

    def applies(self, check: str, path: str) -> bool:
        files = self.files_with_warnings if check.startswith("clang-diagnostic-") else self.files
        return check == COMPILE_ERROR or os.path.relpath(ROOT / path, ROOT) in files


def fingerprint(unit: Unit, flags: list[str]) -> str:
    inputs = [*(source.path for source in unit.sources),
              *project_headers(unit.src, unit.includes()), *sorted(unit.src.rglob("*.proto")),
              *sorted(ROOT.glob("tools/*_exempt.txt")), ROOT / ".clang-tidy",
              pathlib.Path(__file__)]
    digest = hashlib.sha256(repr(flags).encode())
    for path in inputs:
        digest.update(bytes(path) + path.read_bytes())
    return digest.hexdigest()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    parser.add_argument("files", nargs="*")
    options = parser.parse_args()
    if shutil.which(TIDY) is None:
        sys.exit(f"lint: {TIDY} not found. Run scripts/install_dependencies --test.")
    linter = Linter(options.build)
    sources = options.files or sorted(name for name in linter.files if name.endswith(".cc"))
    units = linter.units(sources)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda job: linter.check(*job), units)
        findings = sorted({finding for result in results for finding in result})
    print(*findings, sep="\n")
    print(f"lint: {len(sources)} files in {len(units)} units, {len(findings)} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
