#!/usr/bin/env python3
"""Runs clang-tidy and clang's own warnings on the C++ files that are newer than these checks.

The files in tools/lint_exempt.txt are not checked. Those in tools/warnings_exempt.txt are exempt
from clang's warnings only. Compiler flags come from a configured build tree. Units that passed are
recorded in $XDG_CACHE_HOME/predastore, and no clone checks them again until an input changes.

  tools/lint.py [--build DIR] [--changed | FILE...]     by default all of src/ and bench/

--changed checks the files that differ from the commit in tools/lint_base.txt.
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
    c++98-compat c++98-compat-pedantic c++20-compat pre-c++20-compat-pedantic
    pre-c++23-compat-pedantic padded
    exit-time-destructors global-constructors weak-vtables switch-default switch-enum
    covered-switch-default ctad-maybe-unsupported unsafe-buffer-usage
    unsafe-buffer-usage-in-container missing-prototypes shadow-uncaptured-local
    shadow-field-in-constructor disabled-macro-expansion zero-as-null-pointer-constant float-equal
    unknown-warning-option unused-member-function missing-designated-field-initializers
    documentation documentation-unknown-command header-hygiene unused-macros nrvo
""".split()
FINDING = re.compile(r"^(\S+?):\d+:\d+: (?:error|warning): .*\[([\w.+#-]+)[^]]*\]$", re.M)
COMPILE_ERROR = "clang-diagnostic-error"

UnitWithFlags = tuple[Unit, list[str]]


def flags_by_target(build: pathlib.Path) -> dict[str, list[str]]:
    """The flags of one file of each target: a unity build has no command for each source file."""
    found: dict[str, list[str]] = {}
    for entry in json.loads((build / "compile_commands.json").read_text()):
        if target := re.search(r" -o \S*/(\w+)\.dir/", entry["command"]):
            words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
            found.setdefault(target[1], [w for w in words if re.match(r"-(D|I|std=|isystem)", w)])
    return found


class Linter:
    def __init__(self, build: pathlib.Path) -> None:
        self.files = (project_files("src/*.cc", "src/*.h", "bench/*.cc")
                      - exempt_files("lint_exempt.txt"))
        self.files_with_warnings = self.files - exempt_files("warnings_exempt.txt")
        self.flags = flags_by_target(build)
        self.build = build.absolute()
        self.tools = tool_versions()
        cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache")
        self.passed = cache / "predastore" / "lint-passed"
        self.passed.mkdir(parents=True, exist_ok=True)

    def units(self, names: list[str]) -> list[UnitWithFlags]:
        """Groups files by folder. Each fuzzer and benchmark is a program, so it stays alone."""
        groups: dict[tuple[str, str], list[pathlib.Path]] = {}
        for name in names:
            folder = pathlib.Path(name).parts[:3][-1]  # src/GROUP/FOLDER
            candidates = (f"test_{folder}", f"predastore_{folder}", *self.flags)
            target = next(target for target in candidates if target in self.flags)
            is_program = re.search(r"^bench/|(_fuzz|_bench|/main)\.cc$", name)
            kind = name if is_program else "test" if re.search(r"_test\.|/testing/", name) else ""
            groups.setdefault((target, kind), []).append(ROOT / name)
        return [(unit, self.flags[target]) for (target, _), paths in groups.items()
                for unit in units_of(ROOT / "src", paths)]

    def all_units(self) -> list[UnitWithFlags]:
        """An exempt source file is added if only such files include a header that is not exempt."""
        units = self.units(sorted(name for name in self.files if name.endswith(".cc")))
        reached = {path for unit, _ in units for path in inputs_of(unit)}
        if others := {name for name in self.files if ROOT / name not in reached}:
            exempt = sorted(project_files("src/*.cc") - self.files)
            units += units_covering(others, [self.units([name])[0] for name in exempt])
        return units

    def marker(self, unit: Unit, flags: list[str]) -> pathlib.Path:
        """Its name covers everything that affects the findings, and no path of this clone."""
        inputs = inputs_of(unit)
        if any(b'.pb.h"' in path.read_bytes() for path in inputs):
            inputs += sorted(unit.src.rglob("*.proto"))
        relative_flags = repr(flags).replace(str(self.build), "BUILD").replace(str(ROOT), "ROOT")
        digest = hashlib.sha256(f"{self.tools}{relative_flags}{unit.text()}".encode())
        for path in [*inputs, ROOT / ".clang-tidy", ROOT / "tools" / "lint.py"]:
            name = str(path.relative_to(ROOT))
            checks = name in self.files, name in self.files_with_warnings
            digest.update(f"{name} {checks}".encode())
            digest.update(hashlib.sha256(path.read_bytes()).digest())
        return self.passed / digest.hexdigest()

    def check(self, unit: Unit, flags: list[str]) -> list[str]:
        marker = self.marker(unit, flags)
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
        if not findings and marker == self.marker(unit, flags):  # no input was edited meanwhile
            marker.touch()
        return findings

    def applies(self, check: str, path: str) -> bool:
        files = self.files_with_warnings if check.startswith("clang-diagnostic-") else self.files
        return check == COMPILE_ERROR or os.path.relpath(ROOT / path, ROOT) in files


def git_lines(*words: str) -> set[str]:
    done = subprocess.run(["git", *words], cwd=ROOT, capture_output=True, text=True, check=True)
    return set(done.stdout.splitlines())


def changed_files() -> set[str] | None:
    """Includes files that have lost an exemption. None means that any file may have findings.

    A clone cannot know which of its commits are new, so the base is recorded in the tree."""
    base = (ROOT / "tools" / "lint_base.txt").read_text().split()[-1]
    try:
        changed = git_lines("diff", "--name-only", "-M100%", "--diff-filter=r", base, "--")
        changed |= git_lines("ls-files", "--others", "--exclude-standard")
        for name in ("lint_exempt.txt", "warnings_exempt.txt"):
            changed |= git_lines("show", f"{base}:tools/{name}") - exempt_files(name)
    except subprocess.CalledProcessError:
        print(f"lint: this clone lacks the base commit {base}, so all files are checked")
        return None
    return None if ".clang-tidy" in changed else changed


def units_covering(names: set[str], units: list[UnitWithFlags]) -> list[UnitWithFlags]:
    """The units of these source files, and one that includes each of these headers."""
    pending = {ROOT / name for name in names}
    selected = []
    for unit, flags in sorted(units, key=lambda job: pending.isdisjoint(
            source.path for source in job[0].sources)):
        if not pending.isdisjoint(inputs := inputs_of(unit)):
            selected.append((unit, flags))
            pending.difference_update(inputs)
    return selected


def inputs_of(unit: Unit) -> list[pathlib.Path]:
    return [*(source.path for source in unit.sources), *project_headers(unit.src, unit.includes())]


def tool_versions() -> str:
    """The versions of clang-tidy and of the packages that provide system headers."""
    command = ["dpkg-query", "--show", TIDY, "lib*-dev"]
    lines = subprocess.run(command, capture_output=True, text=True, check=False).stdout.splitlines()
    # A package that is only mentioned by another one has no version.
    return "\n".join(line for line in lines if len(line.split()) == 2)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build" / "release")
    parser.add_argument("--changed", action="store_true")
    parser.add_argument("files", nargs="*")
    options = parser.parse_args()
    if shutil.which(TIDY) is None:
        sys.exit(f"lint: {TIDY} not found. Run scripts/install_dependencies --test.")
    linter = Linter(options.build)
    units = linter.units(options.files) if options.files else linter.all_units()
    if options.changed and (changed := changed_files()) is not None:
        total, units = len(units), units_covering(changed & linter.files, units)
        if len(units) > total / 4:
            print(f"lint: {len(units)} of {total} units have changed. See tools/lint_base.txt")
    unchecked = [job for job in units if not linter.marker(*job).exists()]
    with concurrent.futures.ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = pool.map(lambda job: linter.check(*job), unchecked)
        findings = sorted({finding for result in results for finding in result})
    print(*findings, sep="\n")
    print(f"lint: {sum(len(unit.sources) for unit, _ in units)} files in {len(units)} units "
          f"({len(units) - len(unchecked)} cached), {len(findings)} findings")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
