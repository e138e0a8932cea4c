#!/usr/bin/env python3
"""The configuration of the build: compilers, libraries, memory, units, link order and the cache."""
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest.mock

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
import compile_jobs  # noqa: E402
import plan_units  # noqa: E402
import unity_groups  # noqa: E402

SMALL_PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(PREDASTORE_UNITY ON)
set(PREDASTORE_JOBS 1)
include(cmake/build_speed.cmake)
foreach(library predastore_options predastore_libraries predastore_message_headers)
  add_library(${library} INTERFACE IMPORTED)
endforeach()
add_subdirectory(src)
"""
SMALL_PROGRAM = """
add_executable(small small.cc)
predastore_precompile(small precompiled_small O0 <precompiled/small.h>)
"""


class InDirectory(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, files):
        for name, text in files.items():
            (self.base / name).parent.mkdir(parents=True, exist_ok=True)
            (self.base / name).write_text(f"{text}\n")
            os.utime(self.base / name, (1e9, 1e9))  # ccache does not store results of new files


class Build(InDirectory):
    def jobs_with(self, files):
        self.write(files)
        with (unittest.mock.patch("os.sched_getaffinity", return_value=range(16)),
              unittest.mock.patch("os.sysconf", return_value=1 << 20)):
            return compile_jobs.job_count(self.base)

    def test_the_memory_limit_of_a_parent_cgroup_limits_the_compilers(self):
        self.assertEqual(self.jobs_with({"proc/self/cgroup": "0::/a/b",
                                         "sys/fs/cgroup/a/b/memory.max": "max"}), 16)
        self.assertEqual(self.jobs_with({"sys/fs/cgroup/a/memory.max": 8 * harness.GIB}), 3)

    def test_a_small_container_with_cgroup_v1_gets_one_compiler(self):
        self.assertEqual(self.jobs_with({
            "proc/self/cgroup": "3:cpu,cpuacct:/docker/a\n2:memory:/docker/a",
            "sys/fs/cgroup/memory/memory.limit_in_bytes": 2 * harness.GIB}), 1)

    def test_one_message_names_all_missing_libraries(self):
        done = subprocess.run(
            ["cmake", "-S", harness.ROOT, "-B", self.base, "-DCMAKE_IGNORE_PATH=/usr/include"],
            env=os.environ | {"PKG_CONFIG_LIBDIR": str(self.base)}, capture_output=True, text=True)
        self.assertEqual(done.stderr.count("CMake Error"), 1, done.stderr)
        for package in ("libisal-dev", "libcli11-dev", "libsnappy-dev"):
            self.assertIn(f"(Debian: {package})", done.stderr)

    @unittest.skipUnless(shutil.which("g++-12"), "needs gcc 12")
    def test_gcc_12_is_rejected(self):
        done = subprocess.run(["cmake", "-S", harness.ROOT, "-B", self.base],
                              env=os.environ | {"CXX": "g++-12"}, capture_output=True, text=True)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("needs clang 19 or gcc 13", done.stderr)

    def test_only_the_sources_of_the_release_tag_show_no_commit(self):
        base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        clone = base / "clone"
        (clone / "cmake").mkdir(parents=True)
        for name in (".gitattributes", "cmake/commit.cmake"):
            (clone / name).write_text((harness.ROOT / name).read_text())
        (clone / "CMakeLists.txt").write_text(
            "cmake_minimum_required(VERSION 3.25)\nproject(p VERSION 1.2.3 LANGUAGES NONE)\n"
            'include(cmake/commit.cmake)\nfile(WRITE ${CMAKE_BINARY_DIR}/name "${commit_suffix}")')

        def shell(script):
            return subprocess.check_output(["sh", "-ec", script], cwd=clone, text=True).strip()

        def suffix(source):
            return shell(f"rm -rf ../out; cmake -S {source} -B ../out >/dev/null; cat ../out/name")

        def check(expected):
            shell("git archive --prefix=archive/ HEAD | tar -xC ..")
            self.assertEqual([suffix("../archive"), suffix(".")], [expected] * 2)

        self.assertEqual(suffix("."), "+unknown")
        commit = "git -c user.name=test -c user.email= commit -q --allow-empty -m test"
        shell(f"git init -q; git add .; {commit}; git tag v1.2.3")
        check("")
        later = "+" + shell(f"{commit}; git rev-parse HEAD")[:10]
        self.assertEqual(shell("cmake --build ../out >/dev/null; cat ../out/name"), later)
        check(later)

    def test_optimized_copies_of_inline_functions_are_linked_first(self):
        for program in ("predastore", "test_repair", "checked_test_repair"):
            commands = subprocess.check_output(
                ["ninja", "-C", harness.BUILD, "-t", "commands", program], text=True)
            level_of = {name: level for level, name in re.findall(
                r"(?m)^.* -O(\w) .* -o (\S+\.o) ", commands) if not name.endswith("/main.cc.o")}
            link = commands.splitlines()[-1]
            self.assertRegex("".join(level_of.get(word, "") for word in link.split()),
                             r"^2+1+0*$", program)
            for library in ("librocksdb", "libprotobuf"):
                self.assertLess(link.index(library), link.index("libpredastore_O0.a"), program)

    def test_the_released_program_has_no_unoptimized_file(self):
        subprocess.check_output(["cmake", "--preset", "optimized", "-B", self.base, "-G", "Ninja"],
                                cwd=harness.ROOT)
        commands = subprocess.check_output(
            ["ninja", "-C", self.base, "-t", "commands", "predastore"], text=True)
        self.assertEqual(set(re.findall(r"(?m)^.* -O(\w) .* -c ", commands)), {"s", "1", "2"})


class Cache(InDirectory):
    """scripts/compile, on clones of a program that returns a constant of a precompiled header."""

    def clone(self, name, value):
        for path in ("CMakePresets.json", "scripts/compile", "cmake/build_speed.cmake",
                     "cmake/precompiled/checksum.sh"):
            (self.base / name / path).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(harness.ROOT / path, self.base / name / path)
        self.write({f"{name}/CMakeLists.txt": SMALL_PROJECT,
                    f"{name}/src/CMakeLists.txt": SMALL_PROGRAM,
                    f"{name}/src/small.cc": "int main() { return kValue; }"})
        self.set_value(name, value)

    def set_value(self, name, value):
        self.write({f"{name}/cmake/precompiled/small.h": f"constexpr int kValue = {value};"})

    def shell(self, *words, **variables):
        environment = os.environ | {"CCACHE_DIR": str(self.base / "cache")} | variables
        return subprocess.check_output(words, env=environment, text=True)

    def build(self, name, **variables):
        """Returns the program's exit code, and the number of cache hits so far."""
        tree = self.base / name / "build/release"
        self.shell(self.base / name / "scripts/compile", "release",
                   **{"CXX": "clang++-19"} | variables)
        for path in tree.glob("src/CMakeFiles/*/cmake_pch.hxx"):
            os.utime(path, (1e9, 1e9))
        self.shell(self.base / name / "scripts/compile", "release", "small",
                   **{"CXX": "clang++-19"} | variables)
        hits = re.search(r"(?m)^direct_cache_hit\t(\d+)", self.shell("ccache", "--print-stats"))
        return subprocess.call([tree / "src/small"]), int(hits[1])

    def test_clones_share_an_object_only_if_their_headers_are_equal(self):
        for name, value in (("first", 1), ("same", 1), ("other", 2)):
            self.clone(name, value)
        self.assertEqual(self.build("first"), (1, 0))
        shutil.rmtree(self.base / "first")
        self.assertEqual(self.build("same"), (1, 1))
        self.assertEqual(self.build("other"), (2, 1))

    def test_a_header_that_is_replaced_with_an_old_time_is_precompiled_again(self):
        self.clone("a", 1)
        self.build("a")
        self.set_value("a", 22)
        self.assertEqual(self.build("a")[0], 22)

    def test_a_tree_of_another_compiler_is_configured_again(self):
        self.clone("a", 1)
        self.shell(self.base / "a/scripts/compile", "release", CXX="g++")
        self.assertEqual(self.build("a")[0], 1)
        self.assertIn("clang++-19", self.shell("ninja", "-C", self.base / "a/build/release",
                                               "-t", "commands", "small"))


class Units(InDirectory):
    NAMES = ("a/b/c.cc", "a/b/d/e.cc", "a/bb/f.cc", "g/h.cc")

    def test_the_last_matching_pattern_sets_the_level(self):
        table = "O2 a/b  # g\r\n\nO1 {g,a/{b/d}}\n"
        self.assertEqual(list(plan_units.read_levels(table, self.NAMES).values()),
                         ["O2", "O1", "O0", "O1"])

    def test_a_pattern_without_a_file_is_an_error(self):
        with self.assertRaisesRegex(SystemExit, "a/gone matches no source file"):
            plan_units.read_levels("O1 a/{b,gone}", self.NAMES)
        with self.assertRaisesRegex(SystemExit, "unknown level O3"):
            plan_units.read_levels("O3 a", self.NAMES)

    def test_equal_names_separate_files_only_in_related_namespaces(self):
        def count(*namespaces):
            files = {f"group/f{index}.cc": f"namespace {name} {{\nint x;\n}}  // namespace {name}"
                     for index, name in enumerate(namespaces)}
            self.write(files)
            return len(unity_groups.units_of(self.base, [self.base / name for name in files]))

        self.assertEqual(count("predastore::s3", "predastore::s3client"), 1)
        self.assertEqual(count("predastore::s3", "predastore::s3::origin"), 2)
        self.assertEqual(count("predastore", "predastore::s3"), 2)

    def test_a_header_of_another_file_does_not_displace_a_local_function(self):
        def text(name, body):
            return f"namespace predastore::{name} {{\n{body}\n}}  // namespace predastore::{name}"

        self.write({"group/f.h": text("admin", "int f(int);"),
                    "group/a.cc": '#include "f.h"\n' + text("cli", ""),
                    "group/b.cc": text("admin", "namespace {\nint f(long);\n}  // namespace")})
        unit, = unity_groups.units_of(self.base, sorted(self.base.glob("group/*.cc")))
        self.assertIn("#define f f_unity1", unit.text())

    def test_a_clone_behind_a_symbolic_link_compiles_the_version_alone(self):
        (self.base / "link").symlink_to(harness.ROOT)
        subprocess.check_output(["cmake", "-S", self.base / "link", "-B", self.base / "tree"])
        self.assertRegex((self.base / "tree/compile_commands.json").read_text(),
                         r"-DPREDASTORE_VERSION=.* -c \S+/build_name.cc")

    def test_an_edited_file_compiles_alone_and_changes_only_its_unit(self):
        def plan(*words):
            subprocess.check_call([harness.ROOT / "tools/plan_units.py", self.base, *words])
            return {path.name: path.read_text() for path in self.base.glob("*.cc")}

        edited = "src/metadata/meta/state/records.cc"
        before, after = plan(), plan("--alone", edited)
        self.assertIn(edited, (self.base / "lists.cmake").read_text())
        changed, = (name for name in before if before[name] != after[name])
        self.assertNotIn("meta/state/records.cc", after[changed])


if __name__ == "__main__":
    harness.main()
