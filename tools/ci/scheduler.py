"""Runs jobs concurrently, after the steps that they need.

Jobs start in the given order while their load fits the cores. Steps, and jobs with a lane, run at
the lowest priority, one at a time in each lane. They use the CPU time that waiting tests leave.
"""
import math
import time

from ci.journal import Journal
from ci.launcher import Launcher, Process
from ci.manifest import Job, Manifest
from ci.verdict import Result

OUT_OF_TIME = "out of time"
# A job starts only if it would meet the deadline on a machine that is this much slower.
SLOWDOWN_EXPECTED = 1.25
# A job has failed, and probably hangs, after the longer of these two times.
TIMEOUT_SECONDS_MIN, TIMEOUT_FACTOR = 1200, 4


class Scheduler:
    def __init__(self, manifest: Manifest, launcher: Launcher, journal: Journal,
                 cores: int) -> None:
        self.manifest, self.launcher, self.journal, self.cores = manifest, launcher, journal, cores
        self.running: dict[str, Process] = {}

    def run(self, jobs: list[Job], deadline: float = math.inf, may_retry: bool = True) -> None:
        """Records a result for every job. `deadline` is a value of time.monotonic()."""
        self.run_once(jobs, deadline)
        # Retries ignore the deadline: a failure must not go unreported for lack of time.
        for job in jobs:
            if may_retry and self.journal.results[job.name].is_retryable:
                self.journal.retried.append(job.name)
                self.run_once([job], math.inf)

    def run_once(self, jobs: list[Job], deadline: float) -> None:
        pending = list(jobs)
        try:
            while pending or self.running:
                pending = [job for job in pending if self.can_still_run(job, deadline)]
                self.start_steps(pending)
                pending = self.start_jobs(pending)
                self.stop_overdue(deadline)
                self.collect()
        except BaseException:
            for process in self.running.values():
                process.stop(Result("not run", "interrupted"))
            while self.running:
                self.collect()
            raise

    def status_of(self, step: Job) -> str:
        result = self.journal.results.get(step.name)
        return result.status if result else "not run"

    def can_still_run(self, job: Job, deadline: float) -> bool:
        failed = [step for step in self.manifest.steps_of(job) if self.status_of(step) == "failed"]
        if failed:
            self.journal.record(job, Result("not run", f"{failed[0].name} failed"))
        elif time.monotonic() + job.seconds * SLOWDOWN_EXPECTED > deadline:
            self.journal.record(job, Result("not run", OUT_OF_TIME))
        else:
            return True
        return False

    def is_ready(self, job: Job) -> bool:
        return (all(self.status_of(self.manifest.steps[name]) == "passed" for name in job.needs)
                and not (job.lane and any(each.job.lane == job.lane
                                          for each in self.running.values())))

    def start_steps(self, pending: list[Job]) -> None:
        for job in pending:
            for step in self.manifest.steps_of(job):
                if self.status_of(step) == "not run" and self.is_ready(step):
                    self.running[step.name] = self.launcher.start(step)

    def start_jobs(self, pending: list[Job]) -> list[Job]:
        """Returns the jobs that still wait. Small jobs do not overtake one that waits for cores."""
        free = self.cores - sum(each.job.load(self.cores) for each in self.running.values())
        waiting = []
        for job in pending:
            if not self.is_ready(job):
                waiting.append(job)
            elif job.load(self.cores) > free:
                free = 0
                waiting.append(job)
            else:
                free -= job.load(self.cores)
                self.running[job.name] = self.launcher.start(job)
        return waiting

    def stop_overdue(self, deadline: float) -> None:
        now = time.monotonic()
        for process in self.running.values():
            job = process.job
            timeout = max(TIMEOUT_SECONDS_MIN, TIMEOUT_FACTOR * job.seconds)
            if not job.lane and now > process.start + timeout:
                process.stop(Result("failed", f"timed out after {timeout:.0f} s"))
            elif now > deadline:
                process.stop(Result("not run", "stopped at the deadline"))

    def collect(self) -> None:
        time.sleep(0.1)
        for name, process in list(self.running.items()):
            if result := process.poll():
                del self.running[name]
                result.start = process.start - self.journal.start
                self.journal.record(process.job, result)
