"""Decides whether a job passed, from its exit code and the reports of its test programs.

GoogleTest writes reports in its own format, and end-to-end tests through tests/e2e/outcomes.py.
"""
import dataclasses
import fnmatch
import json
import os
import pathlib
from typing import Any

from ci.manifest import Job, load_toml

ALLOWED_SKIPS = "tests/allowed_skips.toml"
EXIT_SKIPPED = 77  # as in tests/e2e/outcomes.py


@dataclasses.dataclass
class Result:
    status: str  # "passed", "skipped", "failed" or "not run"
    reason: str = ""
    is_retryable: bool = False
    skips: list[str] = dataclasses.field(default_factory=list)  # one line for each test case
    start: float = 0  # seconds since the start of the run
    seconds: float = 0
    cpu: float = 0
    commit: str = ""


@dataclasses.dataclass
class Report:
    executed: int
    skipped: dict[str, str]  # message by test case
    retryable: bool = False
    lost_data: bool = False


def read_report(path: pathlib.Path) -> Report:
    document = json.loads(path.read_text(errors="replace"))
    if "testsuites" not in document:
        return Report(**document)
    tests = [test for suite in document["testsuites"] for test in suite["testsuite"]]
    skipped = {f"{test['classname']}.{test['name']}": test["result"].lower()
               for test in tests if test.get("result") in ("SKIPPED", "SUPPRESSED")}
    return Report(len(tests) - len(skipped), skipped)


class Judge:
    def __init__(self, root: pathlib.Path) -> None:
        self.allowed: list[dict[str, Any]] = load_toml(root, ALLOWED_SKIPS).get("skip", [])
        if os.environ.get("PREDASTORE_STRICT_SKIPS"):
            self.allowed = [entry for entry in self.allowed if not entry.get("blocks_release")]

    def judge(self, job: Job, exit_code: int, directory: pathlib.Path) -> Result:
        # A test that kills servers may not notice that one of them had already crashed.
        if any(directory.glob("sanitizer.*")):
            return Result("failed", "a sanitizer reported an error")
        try:
            reports = [read_report(path) for path in sorted(directory.glob("*.json"))]
        except ValueError:
            return Result("failed", "its report is damaged")
        # scripts/race_check ignores other failures.
        if any(report.lost_data for report in reports):
            return Result("failed", "a test lost data")
        skips = []
        for case, message in sorted({each for one in reports for each in one.skipped.items()}):
            if any(fnmatch.fnmatchcase(case, pattern) for pattern in job.leaves):
                continue
            if (justification := self.justification(job, case, message)) is None:
                return Result("failed", f"{case} was skipped ({message}), which {ALLOWED_SKIPS} "
                                        "does not allow")
            skips.append(f"{case} ({message}): {justification}")
        if exit_code != 0 and not (exit_code == EXIT_SKIPPED and reports):
            return Result("failed", f"exit code {exit_code}",
                          is_retryable=bool(reports) and all(each.retryable for each in reports))
        if job.reports and not any(report.executed for report in reports):
            return Result("skipped", skips=skips) if skips else Result(
                "failed", "no test was reported. An end-to-end file must end with harness.main()")
        return Result("passed", skips=skips)

    def justification(self, job: Job, case: str, message: str) -> str | None:
        name = job.name.partition("#")[0]  # without the round of --repeat
        for entry in self.allowed:
            if (any(fnmatch.fnmatchcase(f"{name}:{case}", each) for each in entry["tests"])
                    and fnmatch.fnmatchcase(message, entry.get("message", "*"))):
                return str(entry["reason"])
        return None
