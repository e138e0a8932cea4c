"""Runs tests through ctest, and decides which results fail the run and which may be retried.

ctest knows only exit codes. Each test program also writes BUILD/reports/NAME.json with its skipped
cases: GoogleTest in its own format, end-to-end tests through tests/e2e/outcomes.py.
"""
import dataclasses
import fnmatch
import json
import pathlib
import shutil
import tomllib
from collections.abc import Sequence
from xml.etree import ElementTree

from ci.stages import Stages


@dataclasses.dataclass
class Result:
    name: str
    status: str  # "passed", "skipped" or "failed"
    is_retryable: bool = False
    skips: dict[str, str] = dataclasses.field(default_factory=dict)  # reason by test case


def read_result(case: ElementTree.Element, reports: pathlib.Path) -> Result:
    name = case.attrib["name"]
    result = Result(name, "passed" if case.get("status") == "run" else "failed")
    path = reports / f"{name}.json"
    if not path.exists():
        if name.startswith(("e2e_", "unit_")):
            print(f"{name} wrote no report: it crashed, timed out or bypassed outcomes.main()")
            result.status = "failed"
        return result
    report = json.loads(path.read_text(errors="replace"))
    if "testsuites" in report:
        tests = [test for suite in report["testsuites"] for test in suite["testsuite"]]
        result.skips = {f"{test['classname']}.{test['name']}": test["result"].lower()
                        for test in tests if test.get("result") in ("SKIPPED", "SUPPRESSED")}
        executed = len(tests) - len(result.skips)
    else:
        result.skips, executed = report["skipped"], report["executed"]
        result.is_retryable = report["retryable"]
    if case.find("skipped[@message='SKIP_RETURN_CODE=77']") is not None or (
            result.status == "passed" and executed == 0):
        result.status = "skipped" if result.skips else "failed"
    return result


class Suite:
    def __init__(self, stages: Stages, allowlist: pathlib.Path) -> None:
        self.stages = stages
        self.allowlist = allowlist
        self.allowed = tomllib.loads(allowlist.read_text()).get("skip", [])
        self.results: list[Result] = []
        self.deferred: list[tuple[pathlib.Path, str]] = []

    def run(self, name: str, build: pathlib.Path, options: Sequence[str], *,
            environment: Sequence[str] = (), may_retry: bool = False) -> None:
        """Runs the tests that the ctest `options` select, as one stage."""
        reports = build.resolve() / "reports"
        shutil.rmtree(reports, ignore_errors=True)
        reports.mkdir(parents=True)
        junit = reports / "ctest.xml"
        stage = self.stages.run(name, ["env", *environment, "ctest", "--test-dir", build,
                                       "--output-on-failure", "--output-junit", junit, *options])
        cases = ElementTree.parse(junit).findall("testcase") if junit.exists() else []
        stage.passed = bool(cases)
        for result in (read_result(case, reports) for case in cases):
            if may_retry and result.status == "failed" and result.is_retryable:
                self.deferred.append((build, result.name))
                continue
            if not all(self.justification(result, case) for case in result.skips):
                result.status = "failed"
            stage.passed &= result.status != "failed"
            self.results.append(result)

    def retry_deferred(self) -> None:
        """Repeats the tests that reported only setup or timing failures: once, one at a time."""
        for build, name in self.deferred:
            self.run(f"retry of {name}", build, ["-R", f"^{name}$"])
        self.deferred = []

    def justification(self, result: Result, case: str) -> str | None:
        for entry in self.allowed:
            if (any(fnmatch.fnmatchcase(f"{result.name}:{case}", each) for each in entry["tests"])
                    and fnmatch.fnmatchcase(result.skips[case], entry.get("message", "*"))):
                return str(entry["reason"])
        return None

    def finish(self) -> int:
        """Runs the remaining retries, prints the summary and returns the exit code of the run."""
        self.retry_deferred()
        for result in self.results:
            for case, message in result.skips.items():
                reason = self.justification(result, case) or f"NOT ALLOWED by {self.allowlist}"
                print(f"skipped {result.name}:{case} ({message}): {reason}")
        self.stages.print_failures()
        self.stages.print_times()
        for result in self.results:
            if result.status == "failed":
                print(f"FAILED {result.name}")
        statuses = [result.status for result in self.results]
        print(", ".join(f"{statuses.count(s)} {s}" for s in ("passed", "failed", "skipped")))
        return 0 if self.stages.passed else 1
