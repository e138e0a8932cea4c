"""Prints the outcome of a run. Log viewers show only the end of a log, so failures come last."""
import collections
import textwrap
import time

from ci.journal import Journal, describe, minutes
from ci.launcher import Launcher
from ci.manifest import Job, Manifest
from ci.verdict import Result

LOG_LINES = 100


def print_summary(manifest: Manifest, jobs: list[Job], journal: Journal, launcher: Launcher,
                  list_all: bool) -> bool:
    """`jobs` are all that the run is answerable for. Returns whether nothing failed."""
    steps = [(step, journal.results[name]) for name, step in manifest.steps.items()
             if name in journal.results]
    checks = [(job, journal.results.get(job.name, Result("not run", "not started")))
              for job in jobs]
    if list_all:
        print("", *(describe(job, result) for job, result in checks), sep="\n")
    for job, result in checks:
        reasons = collections.Counter(skip.rpartition("): ")[2] for skip in result.skips)
        counts = [f"{count} of its cases: {reason}" for reason, count in reasons.items()]
        for skip in counts if job.tier == "basic" else result.skips:
            print(f"skipped {job.name}: {skip}")
    print_not_run(checks)
    if journal.retried:
        print(f"\nretried after a setup or timing failure: {' '.join(journal.retried)}")
    for name in journal.retried:
        print(f"log of the first attempt: {launcher.first_log_of(name)}")
    if older := {result.commit for _, result in checks if result.seconds} - {journal.commit}:
        print(f"\nsome results are from other commits: {' '.join(sorted(older))}")
    failed = [(job, result) for job, result in steps + checks if result.status == "failed"]
    for job, _ in failed:
        log = launcher.log_of(job.name)
        text = log.read_text(errors="replace") if log.exists() else ""
        lines = without_passed_tests(text.splitlines())
        print(f"\n== end of {log}", *(line[:500] for line in lines[-LOG_LINES:]), sep="\n")
    print_stages([(job, result) for job, result in steps + checks
                  if result.seconds and job.name not in journal.inherited], journal)
    for job, result in failed:
        print(f"FAILED {job.name}: {result.reason}")
    count = collections.Counter(result.status for _, result in checks)
    if count["not run"]:
        print(f"not run: {count['not run']} of {len(checks)} jobs, named above")
    print(f"{count['passed']} passed, {len(failed)} failed, {count['skipped']} skipped")
    return not failed


def without_passed_tests(lines: list[str]) -> list[str]:
    """GoogleTest's output for passed tests would push a failure out of the repeated lines."""
    kept: list[str] = []
    start = 0
    for line in lines:
        if "[ RUN      ]" in line:
            start = len(kept)
        if "[       OK ]" in line:
            del kept[start:]
        elif "[----------]" not in line and not line.endswith(": "):
            kept.append(line)
    return kept


def print_not_run(checks: list[tuple[Job, Result]]) -> None:
    names = collections.defaultdict(list)
    for job, result in checks:
        if result.status == "not run":
            names[result.reason].append(job.name)
    for reason, group in names.items():
        print(f"\nnot run ({reason}):")
        print(textwrap.fill(" ".join(group), 100, initial_indent="  ", subsequent_indent="  "))


def print_stages(finished: list[tuple[Job, Result]], journal: Journal) -> None:
    """A stage is one kind of step, or one kind of job in one tier. Stages overlap."""
    stages = collections.defaultdict(list)
    for job, result in sorted(finished, key=lambda pair: pair[1].start):
        stages[f"{job.tier or 'step'} {job.kind}"].append(result)
    print(f"\n{'stage':<30}{'jobs':>5}{'start':>8}{'end':>8}{'CPU':>8}")
    for name, results in stages.items():
        end = max(result.start + result.seconds for result in results)
        print(f"{name:<30}{len(results):>5}{minutes(results[0].start):>8}{minutes(end):>8}"
              f"{minutes(sum(result.cpu for result in results)):>8}")
    print(f"{'total':<30}{len(finished):>5}{'':>8}{minutes(time.monotonic() - journal.start):>8}"
          f"{minutes(sum(result.cpu for _, result in finished)):>8}")
