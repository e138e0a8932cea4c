#!/usr/bin/env python3
"""The configuration of the build: missing libraries, memory limits, link order and the cache."""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest.mock

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
import compile_jobs  # noqa: E402

SMALL_PROJECT = f"""
cmake_minimum_required(VERSION 3.25)
project(small CXX)
set(PREDASTORE_UNITY ON)
set(PREDASTORE_JOBS 1)
include("{harness.ROOT}/cmake/build_speed.cmake")
foreach(library predastore_options fmt::fmt Boost::json)
  add_library(${{library}} INTERFACE IMPORTED)
endforeach()
add_library(small OBJECT small.cc)
predastore_precompile(small hot small)
"""


class Build(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def write(self, files):
        for name, text in files.items():
            (self.base / name).parent.mkdir(parents=True, exist_ok=True)
            (self.base / name).write_text(f"{text}\n")
            os.utime(self.base / name, (1e9, 1e9))  # ccache does not store results of new files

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

    def test_a_precompiled_header_comes_from_the_cache_when_it_replaces_an_older_one(self):
        self.write({"CMakeLists.txt": SMALL_PROJECT, "small.cc": "",
                    "cmake/precompiled/small.h": "int f();"})
        tree = self.base / "build"
        environment = os.environ | {"CCACHE_DIR": str(self.base / "cache")}
        subprocess.check_output(["cmake", "-S", self.base, "-B", tree, "-G", "Ninja"])
        for path in tree.glob("CMakeFiles/*/cmake_pch.*"):
            os.utime(path, (1e9, 1e9))
        header = "CMakeFiles/precompiled_hot_small.dir/cmake_pch.hxx.gch"
        subprocess.check_output(["ninja", "-C", tree, header], env=environment)
        (tree / ".ninja_log").unlink()
        subprocess.check_output(["ninja", "-C", tree, header], env=environment)
        counters = subprocess.check_output(["ccache", "--print-stats"], env=environment, text=True)
        self.assertIn("direct_cache_hit\t1", counters.splitlines())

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
            levels = [level_of.get(word, "") for word in commands.splitlines()[-1].split()]
            self.assertRegex("".join(levels), r"^2+1+[^21]+$", program)


if __name__ == "__main__":
    harness.main()
