"""Records the results of a run as they arrive, so that an interrupted run can resume."""
import dataclasses
import json
import math
import pathlib
import textwrap
import time

from ci.manifest import Job
from ci.verdict import Result


def minutes(seconds: float) -> str:
    return "{}:{:02}".format(*divmod(round(seconds), 60))


def describe(job: Job, result: Result) -> str:
    recorded = f" (recorded {job.seconds}, {job.cpu})" if job.tier else ""
    times = f"{math.ceil(result.seconds):>5} s, CPU {math.ceil(result.cpu):>4} s{recorded}"
    status = result.status.upper() if result.status == "failed" else result.status
    return f"{status:<8}{job.name:<36}{times if result.seconds else ''}  {result.reason}".rstrip()


def latest_seed(directory: pathlib.Path) -> int | None:
    paths = sorted(directory.glob("seed-*.json"), key=lambda path: path.stat().st_mtime_ns)
    return int(paths[-1].stem.removeprefix("seed-")) if paths else None


class Journal:
    """Each seed has its own file, so a new run does not discard an unfinished one."""

    def __init__(self, directory: pathlib.Path, seed: int, commit: str) -> None:
        self.path = directory / f"seed-{seed}.json"
        self.seed, self.commit = seed, commit
        self.start = time.monotonic()
        self.results: dict[str, Result] = {}
        self.inherited: set[str] = set()  # results of earlier runs with this seed
        self.retried: list[str] = []

    def load(self, jobs: dict[str, Job]) -> None:
        """Adopts the recorded results of jobs. Steps always run again."""
        recorded = json.loads(self.path.read_text()) if self.path.exists() else {}
        self.results = {name: Result(**fields) for name, fields in recorded.items() if name in jobs}
        self.inherited = set(self.results)

    def not_passed(self, jobs: list[Job]) -> list[Job]:
        passed = {name for name, each in self.results.items() if each.status == "passed"}
        return [job for job in jobs if job.name not in passed]

    def record(self, job: Job, result: Result) -> None:
        earlier = self.results.get(job.name)
        if result.status == "not run" and earlier and earlier.status == "failed":
            return  # only another attempt replaces a failure
        result.commit = self.commit
        self.results[job.name] = result
        self.inherited.discard(job.name)
        self.save()
        if result.seconds and (job.tier or result.seconds > 30 or result.status != "passed"):
            self.print(describe(job, result))

    def announce(self, step: Job) -> None:
        """Names the first step of each kind, which may take minutes."""
        if not any(name.partition("/")[0] == step.kind for name in self.results):
            self.print(f"started {step.name:<36}{textwrap.shorten(step.command, 60)}")

    def print(self, line: str) -> None:
        print(f"[{minutes(time.monotonic() - self.start):>6}] {line}")

    def save(self) -> None:
        results = {name: dataclasses.asdict(result) for name, result in self.results.items()}
        new = self.path.with_suffix(".new")
        new.write_text(json.dumps(results, indent=1))
        new.replace(self.path)
