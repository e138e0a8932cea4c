"""Runs jobs concurrently, after the steps that they need.

Jobs start in the given order while their load fits the cores. Background work runs at a low
priority, and uses the CPU time that waiting tests leave: one step or job in each lane, and one job
in virtual time for each core.

A deadline decides only which jobs start. Stopping a job at the deadline would hide a hang, or a
failure that the job has not reported yet.
"""
import math
import time

from ci.journal import Journal
from ci.launcher import Launcher, Process
from ci.manifest import MANDATORY_TIERS, Job, Manifest
from ci.verdict import Result

# A job starts only if it would meet the deadline on a machine that is this much slower.
SLOWDOWN_EXPECTED = 1.5
# A job has failed, and probably hangs, after the longer of these two times.
TIMEOUT_SECONDS_MIN, TIMEOUT_FACTOR = 1200, 4
# Basic jobs share the ports of the host, and must fit into 4 GiB.
BASIC_JOBS_MAX = 4
# Planning examines every waiting job, which at each poll would take a tenth of a slow core.
PLAN_SECONDS = 2


class Scheduler:
    def __init__(self, manifest: Manifest, launcher: Launcher, journal: Journal,
                 cores: int) -> None:
        self.manifest, self.launcher, self.journal, self.cores = manifest, launcher, journal, cores
        self.running: dict[str, Process] = {}
        self.last_contended = 0.0  # when a running process last outranked the jobs in virtual time

    def run(self, jobs: list[Job], deadline: float = math.inf, may_retry: bool = True) -> None:
        """Records a result for every job. `deadline` is a value of time.monotonic()."""
        self.run_once(jobs, deadline)
        # Retries ignore the deadline: a failure must not go unreported for lack of time.
        for job in jobs:
            if (may_retry and self.journal.results[job.name].is_retryable
                    and job.tier != "basic" and job.name not in self.journal.inherited):
                self.journal.retried.append(job.name)
                self.launcher.keep_first_attempt(job.name)
                self.run_once([job], math.inf)

    def run_once(self, jobs: list[Job], deadline: float) -> None:
        pending = list(jobs)
        try:
            while pending or self.running:
                pending = [job for job in pending if self.can_still_run(job, deadline)]
                self.start_steps(pending)
                pending = self.start_jobs(pending)
                self.stop_overdue(pending)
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
            self.journal.record(job, Result("not run", "out of time"))
        else:
            return True
        return False

    def is_ready(self, job: Job) -> bool:
        tiers = [process.job.tier for process in self.running.values()]
        if job.tier == "basic" and tiers.count("basic") >= BASIC_JOBS_MAX:
            return False
        if job.virtual_time and self.cores <= sum(each.job.virtual_time
                                                  for each in self.running.values()):
            return False
        return (all(self.status_of(self.manifest.steps[name]) == "passed" for name in job.needs)
                and not (job.lane and any(each.job.lane == job.lane
                                          for each in self.running.values())))

    def start_steps(self, pending: list[Job]) -> None:
        for job in pending:
            for step in self.manifest.steps_of(job):
                if self.status_of(step) == "not run" and self.is_ready(step):
                    self.journal.announce(step)
                    self.running[step.name] = self.launcher.start(step)

    def load(self) -> float:
        return sum(process.job.load(self.cores) for process in self.running.values())

    def start_jobs(self, pending: list[Job]) -> list[Job]:
        """Returns the jobs that still wait. Small jobs do not overtake one that waits for cores."""
        free = max(self.cores - self.load(), 0)
        waiting, for_steps = [], self.cores // 2
        for job in pending:
            if not self.is_ready(job):
                waiting.append(job)
                # Later jobs must not starve its steps. All required jobs run, in whichever order.
                if job.tier not in MANDATORY_TIERS:
                    free, for_steps = max(free - for_steps, 0), 0
            elif job.load(self.cores) > free and self.load() > 0:
                free = 0
                waiting.append(job)
            else:
                free = max(free - job.load(self.cores), 0)
                self.running[job.name] = self.launcher.start(job)
        return waiting

    def stop_overdue(self, pending: list[Job]) -> None:
        needed = {step.name for job in pending for step in self.manifest.steps_of(job)}
        now = time.monotonic()
        if not all(process.job.virtual_time for process in self.running.values()):
            self.last_contended = now
        for process in self.running.values():
            job = process.job
            timeout = max(TIMEOUT_SECONDS_MIN, TIMEOUT_FACTOR * job.seconds)
            start = max(process.start, self.last_contended) if job.virtual_time else process.start
            if not job.lane and now > start + timeout:
                process.stop(Result("failed", f"timed out after {timeout:.0f} s"))
            elif job.lane == "compiler" and job.name not in needed and not job.tier:
                process.stop(Result("not run", "no job needs it any more"))

    def collect(self) -> None:
        """Returns when a process has ended, or when it is time to check the deadlines again."""
        end, count = time.monotonic() + PLAN_SECONDS, len(self.running)
        while 0 < count == len(self.running) and time.monotonic() < end:
            time.sleep(0.1)
            for name, process in list(self.running.items()):
                if result := process.poll():
                    del self.running[name]
                    result.start = process.start - self.journal.start
                    self.journal.record(process.job, result)
