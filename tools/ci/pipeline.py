"""Build Predastore and run its checks and tests. Without options, run everything that CI runs.

Missing Debian packages are installed first. The end-to-end tests need root.
"""
import argparse
import os
import pathlib
import re
import signal
import subprocess
import sys
import tomllib

from ci.stages import Command, Stages
from ci.suite import Suite

RELEASE, ASAN, TSAN = (pathlib.Path("build", name) for name in ("release", "asan-clang", "tsan"))
TREE_OPTIONS = {
    RELEASE: [],
    ASAN: ["-DPREDASTORE_SANITIZE=ON", "-DCMAKE_CXX_COMPILER=clang++-19"],
    TSAN: ["-DPREDASTORE_SANITIZE_THREADS=ON"],
}
CORES = len(os.sched_getaffinity(0))
# End-to-end tests mostly wait, so more of them run than there are cores.
E2E_JOBS = min(CORES + 1, 8)

SLOW_TESTS = pathlib.Path("tests/slow_tests.toml")
THREADED_TESTS = "LoopThreads.*:Env*:Processors*:Buffer*:ServerLoopsTest.*"
# --quick omits simulated clusters and the runs in a second time zone.
NOT_QUICK = "^unit_(node|sim|.*_west)$"
SMOKE_TESTS = "^e2e_(each_operation|server_directory)$"
# Runs tsc, ESLint and Prettier.
CHECK_CONSOLE: Command = ["npm", "--prefix", "console", "--silent", "run", "check"]


def build(tree: pathlib.Path, *targets: str) -> list[Command]:
    """Configures every time, because the unity groups depend on the contents of the sources."""
    is_new = not (tree / "CMakeCache.txt").exists()
    options = ["-G", "Ninja", "-DPREDASTORE_UNITY=ON", *TREE_OPTIONS[tree]] if is_new else []
    # Transparent huge pages for the heap make the compilers faster.
    return [["cmake", "--log-level=WARNING", "-S", ".", "-B", tree, *options],
            ["env", "GLIBC_TUNABLES=glibc.malloc.hugetlb=1",
             "ninja", "-C", tree, "--quiet", f"-j{CORES}", "-k0", *targets]]


def tool(name: str) -> Command:
    return [sys.executable, "-B", f"tools/{name}.py"]


def check_style(stages: Stages) -> None:
    checks = ("check_format", "tidy", "check_layers", "check_docs", "lint_python")
    stages.run("style", *map(tool, checks), CHECK_CONSOLE)


def slow_tests() -> dict[str, list[str]]:
    return tomllib.loads(SLOW_TESTS.read_text())


def run_sanitized_tests(suite: Suite, *selection: str) -> None:
    slow = ":".join(pattern for patterns in slow_tests().values() for pattern in patterns)
    suite.run("unit tests and fuzzers (ASan, UBSan)", ASAN, [f"-j{CORES}", *selection],
              environment=[f"GTEST_FILTER=-{slow}"])


def run_quick(stages: Stages, suite: Suite) -> None:
    check_style(stages)
    if stages.run("sanitizer build", *build(ASAN, "unit_tests")).passed:
        run_sanitized_tests(suite, "-E", NOT_QUICK)
    suite.run("smoke tests", RELEASE, [f"-j{CORES}", "-R", SMOKE_TESTS], may_retry=True)


def run_full(stages: Stages, suite: Suite, *, with_e2e: bool, all_release_tests: bool) -> None:
    check_style(stages)
    folders = "|".join(slow_tests())
    targets = ["unit_tests"] if all_release_tests else [f"test_{each}" for each in slow_tests()]
    with stages.in_background({
        "sanitizer build (background)": build(ASAN, "unit_tests"),
        "release test build (background)": build(RELEASE, *targets)[1:],
        "ThreadSanitizer build (background)": build(TSAN, "test_env", "test_http"),
        "clang-tidy (background)": [tool("lint")],
    }):
        if with_e2e:
            suite.run("end-to-end tests", RELEASE, [f"-j{E2E_JOBS}", "-L", "e2e"], may_retry=True)
    # Some unit tests use real clocks, so none of them runs at a low priority.
    run_sanitized_tests(suite)
    selection = ["-LE", "e2e"] if all_release_tests else ["-R", f"^(unit_({folders})|check_.*)$"]
    suite.run("unit tests (release)", RELEASE, [f"-j{CORES}", *selection])
    suite.run("unit tests (ThreadSanitizer)", TSAN, ["-R", "^unit_(env|http)$"],
              environment=[f"GTEST_FILTER={THREADED_TESTS}"])


def run_repeatedly(suite: Suite, count: int, name: str) -> None:
    """Runs one end-to-end file while every core is busy. Nothing is retried."""
    test = "e2e_" + re.sub(r"^(e2e|test)_", "", pathlib.Path(name).stem)
    spin = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
    load = [subprocess.Popen(spin) for _ in range(CORES)]
    try:
        for number in range(1, count + 1):
            suite.run(f"{test} {number}/{count}", RELEASE, ["-R", f"^{re.escape(test)}$"])
    finally:
        for process in load:
            process.kill()
            process.wait()


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="scripts/test", description=__doc__)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--quick", action="store_true",
                      help="run the style checks, the fast unit tests and two end-to-end files")
    mode.add_argument("--units", action="store_true", help="omit the end-to-end tests")
    mode.add_argument("--all", action="store_true",
                      help="also run every unit test in the release build")
    mode.add_argument("--repeat", nargs=2, metavar=("N", "NAME"),
                      help="run tests/e2e/test_NAME.py N times under CPU load")
    options = parser.parse_args()
    if options.repeat and not re.fullmatch(r"[1-9][0-9]*", options.repeat[0]):
        parser.error(f"--repeat: N must be a positive integer, not {options.repeat[0]!r}")
    return options


def main() -> int:
    options = parse_options()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    stages = Stages()
    suite = Suite(stages, pathlib.Path("tests/allowed_skips.toml"))
    if (stages.run("dependencies", ["scripts/install_dependencies", "--test"]).passed
            and stages.run("release build", *build(RELEASE, "predastore")).passed):
        if options.repeat:
            run_repeatedly(suite, int(options.repeat[0]), options.repeat[1])
        elif options.quick:
            run_quick(stages, suite)
        else:
            run_full(stages, suite, with_e2e=not options.units, all_release_tests=options.all)
    return suite.finish()


if __name__ == "__main__":
    sys.exit(main())
