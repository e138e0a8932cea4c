#!/usr/bin/env python3
"""Divides src/ into translation units, and writes their lists for cmake/units.cmake.

The product's files are combined across folders, for each level of cmake/optimization.txt. The
simulator, and the tests of each folder, have separate units.
"""
import argparse
import collections
import fnmatch
import math
import pathlib
import re
import sys
from collections.abc import Iterator

from check_layers import ROOT, SRC, read_folders
from unity_groups import units_of

TABLE = "cmake/optimization.txt"
LEVELS = ("O0", "O1", "O2")
# A larger unit shares more work, but needs more memory, and takes longer after a change.
UNIT_LINES_MAX = 27000
BRACES = re.compile(r"\{([^{}]*)\}")
PROGRAM = re.compile(r"(_fuzz|_bench|/main)\.cc$")
TEST = re.compile(r"_test\.cc$|/testing/[^/]*$")


def expand(pattern: str) -> set[str]:
    """Expands braces, as a shell does."""
    if not (found := BRACES.search(pattern)):
        return {pattern}
    return {each for choice in found[1].split(",")
            for each in expand(pattern[:found.start()] + choice + pattern[found.end():])}


def read_levels(table: str, names: list[str]) -> dict[str, str]:
    """A pattern without a match is an error, so that a renamed file cannot lose its level."""
    levels = dict.fromkeys(names, "O0")
    for line in table.splitlines():
        if not (words := line.partition("#")[0].split()):
            continue
        if words[0] not in LEVELS:
            sys.exit(f"{TABLE}: unknown level {words[0]}. Use one of {', '.join(LEVELS)}")
        for pattern in sorted(each for word in words[1:] for each in expand(word)):
            matches = fnmatch.filter(names, pattern) + fnmatch.filter(names, f"{pattern}/*")
            if not matches:
                sys.exit(f"{TABLE}: {pattern} matches no source file below src/. Update the table")
            levels.update(dict.fromkeys(matches, words[0]))
    return levels


def files_by_list() -> dict[str, list[list[pathlib.Path]]]:
    """For each list, the files of each folder, in the order of the layers."""
    names = sorted(str(path.relative_to(SRC)) for path in SRC.rglob("[!.]*.cc"))
    names = [name for name in names if not PROGRAM.search(name)]
    levels = read_levels((ROOT / TABLE).read_text(encoding="utf-8-sig"),
                         [name for name in names if not TEST.search(name)])
    lists = collections.defaultdict(list)
    for folder, declared in read_folders().items():
        files = collections.defaultdict(list)
        for name in fnmatch.filter(names, f"{declared.group}/{folder}/*"):
            key = f"test_{folder}" if name not in levels else "sim" if folder == "sim" else ""
            files[key or levels[name]].append(SRC / name)
        for key, paths in files.items():
            lists[key].append(paths)
    return lists


def batches(folders: list[list[pathlib.Path]]) -> Iterator[list[pathlib.Path]]:
    """Keeps folders whole, so that an edit rarely moves files to another unit."""
    batch: list[pathlib.Path] = []
    total = 0
    for paths in folders:
        lines = sum(path.read_bytes().count(b"\n") for path in paths)
        if batch and total + lines > UNIT_LINES_MAX:
            yield batch
            batch, total = [], 0
        batch += paths
        total += lines
    yield batch


def write_units(prefix: pathlib.Path, folders: list[list[pathlib.Path]],
                alone: set[pathlib.Path]) -> list[pathlib.Path]:
    """Returns the files to compile, largest first, so that no core idles at the end."""
    units = {}
    for batch in batches(folders):
        # The name of the first folder stays the same when another batch changes.
        name = f"{prefix}_{batch[0].relative_to(SRC).parts[1]}"
        combined = units_of(SRC, [path for path in batch if path not in alone], math.inf)
        for number, unit in enumerate(combined, 1):
            lines = sum(source.lines for source in unit.sources)
            units[unit.write(pathlib.Path(f"{name}_{number}.cc"))] = lines
        units.update({path: 0 for path in batch if path in alone})
    return sorted(units, key=lambda path: -units[path])


def cmake_path(path: pathlib.Path) -> str:
    """CMake identifies a file by its spelling, and keeps the symbolic links in its directories."""
    if path.is_relative_to(SRC):
        return f'"${{CMAKE_SOURCE_DIR}}/{path.relative_to(ROOT)}"'
    return f'"${{CMAKE_CURRENT_LIST_DIR}}/{path.name}"'


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("directory", type=pathlib.Path, help="receives the units and lists.cmake")
    parser.add_argument("--alone", type=pathlib.Path, nargs="*", default=[], metavar="FILE",
                        help="combine these files with no others")
    parser.add_argument("--no-unity", action="store_true", help="combine no files")
    options = parser.parse_args()
    names = SRC.rglob("*.cc") if options.no_unity else options.alone
    alone = {(ROOT / name).resolve() for name in names}
    lists = files_by_list()
    lines = [f"set(unit_lists {' '.join(f'units_{name}' for name in lists)})\n"]
    for name, folders in lists.items():
        units = write_units(options.directory / name, folders, alone)
        lines.append(f"set(units_{name} {' '.join(map(cmake_path, units))})\n")
    options.directory.mkdir(parents=True, exist_ok=True)
    (options.directory / "lists.cmake").write_text("".join(lines))


if __name__ == "__main__":
    main()
