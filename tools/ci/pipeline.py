"""The command lines of scripts/test and scripts/soak."""
import argparse
import contextlib
import dataclasses
import fcntl
import math
import os
import pathlib
import re
import secrets
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Iterator

from ci import manifest as manifests
from ci import privileges, selection, times
from ci.journal import Journal, latest_seed, minutes
from ci.launcher import Launcher
from ci.manifest import Job, Manifest, ManifestError, UsageError
from ci.scheduler import Scheduler
from ci.summary import print_summary

SHORT_JOB_SECONDS = 15
CORES = len(os.sched_getaffinity(0))
FIXED_SEED = 1
ALL_MINUTES = 60
EXIT_FAILED, EXIT_USAGE, EXIT_INCOMPLETE, EXIT_INTERRUPTED = 1, 2, 3, 130
DESCRIPTIONS = {
    "test": "Build Predastore and run the basic tests, which need no privileges.",
    "soak": "Run all jobs of tests/jobs.toml, with new seeds. Exit with 3 if jobs remain.",
}


def positive(text: str) -> float:
    if not re.fullmatch(r"[0-9]{1,12}(\.[0-9]+)?", text) or float(text) == 0:
        raise argparse.ArgumentTypeError(f"must be a positive number, not {text!r}")
    return float(text)


def natural(text: str) -> int:
    if not re.fullmatch(r"[1-9][0-9]{0,11}", text):
        raise argparse.ArgumentTypeError(f"must be a positive integer, not {text!r}")
    return int(text)


def part(text: str) -> tuple[int, int]:
    found = re.fullmatch(r"([1-9][0-9]{0,2})/([1-9][0-9]{0,2})", text)
    if not found or int(found[1]) > int(found[2]):
        raise argparse.ArgumentTypeError(f"must be K/N with K from 1 to N, as in 2/6, not {text!r}")
    return int(found[1]), int(found[2])


def parse_options(program: str, arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog=f"scripts/{program}", description=DESCRIPTIONS[program],
        epilog=f"Missing packages are installed first. Logs are written to build/jobs/{program}. "
               "Jobs outside the basic tier may need root. See docs/internals/testing.md.")
    parser.add_argument("jobs", nargs="*", metavar="JOB",
                        help="run only these: a job (e2e/heal), a pattern ('*/raft'), a kind "
                             "(unit), a tier (extended), a file (tests/e2e/test_heal.py), or "
                             "`seeded`")
    parser.add_argument("--list", action="store_true", help="list all or the given jobs")
    parser.add_argument("--seed", type=natural, metavar="N",
                        help="set the first seed of simulations, fuzzers and stalls")
    parser.add_argument("--stalls", action="store_true",
                        help="suspend servers for two seconds at seeded times, to expose races")
    parser.add_argument("--since", metavar="COMMIT",
                        help="run only the jobs whose paths changed since COMMIT, or within "
                             "hours, as in 25h. With --all, this applies to the extended jobs, and "
                             f"the default is the commit in {selection.BASE}")
    parser.add_argument("--record", action="store_true",
                        help=f"write the times of the passed jobs to {times.PATH}")
    if program == "soak":
        parser.add_argument("--resume", action="store_true",
                            help="omit the jobs that passed with this seed (default: the last one)")
        parser.add_argument("--minutes", type=positive, metavar="N",
                            help="start only jobs that are expected to end within N minutes")
        parser.add_argument("--part", type=part, metavar="K/N",
                            help="divide the jobs among N machines, and run those of machine K")
        return parser.parse_intermixed_args(arguments)
    mode = parser.add_mutually_exclusive_group()
    mode.add_argument("--all", action="store_true",
                      help="run what CI runs, as root: all basic and required jobs, then the "
                           f"extended jobs whose paths changed, until minute {ALL_MINUTES}")
    mode.add_argument("--quick", action="store_true",
                      help="run the basic tests and the style checks")
    mode.add_argument("--repeat", type=natural, metavar="N",
                      help="run each JOB once, then N times while all cores are busy")
    parser.add_argument("--minutes", type=positive, metavar="N",
                        help="like --all, with extended jobs until minute N at most")
    options = parser.parse_intermixed_args(arguments)
    if options.all:
        options.minutes = options.minutes or ALL_MINUTES
    if options.minutes and options.quick:
        parser.error("--minutes cannot be combined with --quick")
    if options.repeat and not options.jobs:
        parser.error("--repeat needs a job, for example: --repeat 10 e2e/heal")
    if options.jobs and (options.minutes or options.quick):
        parser.error("--all, --minutes and --quick select their own jobs")
    if options.since and not (options.jobs or options.minutes):
        parser.error("--since needs --all or a job, for example: --since main extended")
    return options


def longest_first(jobs: list[Job]) -> list[Job]:
    return sorted(jobs, key=lambda job: -job.seconds)


@contextlib.contextmanager
def busy_cores() -> Iterator[None]:
    spin = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
    # Separate sessions compete with the tests as equals, also with autogrouping.
    load = [subprocess.Popen(spin, start_new_session=True) for _ in range(CORES)]
    try:
        yield
    finally:
        for process in load:
            process.kill()
            process.wait()


def log_directory(manifest: Manifest, program: str) -> pathlib.Path:
    return manifest.root / "build" / "jobs" / program


def soak_seed(directory: pathlib.Path, options: argparse.Namespace) -> int:
    seed: int | None = options.seed or (latest_seed(directory) if options.resume else None)
    if options.resume and not (directory / f"seed-{seed}.json").exists():
        raise UsageError("there is no such run to resume. Start one without --resume")
    return seed or 1 + secrets.randbelow(1 << 31)


class Run:
    """One invocation of a script. `jobs` are those that its summary accounts for."""

    def __init__(self, program: str, manifest: Manifest, options: argparse.Namespace) -> None:
        self.manifest, self.options = manifest, options
        self.jobs = manifest.select(options.jobs)
        directory = log_directory(manifest, program)
        directory.mkdir(parents=True, exist_ok=True)
        # The builds of a second run would replace programs that the first one is testing.
        self.lock = (directory.parent / "lock").open("w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            raise UsageError("scripts/test or scripts/soak is already running in this checkout. "
                             "Wait for it, or use another worktree") from None
        seed = soak_seed(directory, options) if program == "soak" else options.seed or FIXED_SEED
        commit = "unknown"  # in a source archive
        with contextlib.suppress(UsageError):
            commit = selection.git(manifest.root, "describe", "--always", "--dirty", "--exclude=*")
        self.journal = Journal(directory, seed, commit)
        stalled = manifests.TIERS if options.stalls else ("basic",) if program == "soak" else ()
        self.launcher = Launcher(manifest.root, directory, seed, stalled)
        self.scheduler = Scheduler(manifest, self.launcher, self.journal, CORES)
        self.deadline = self.journal.start + 60 * (options.minutes or math.inf)
        print(f"{program}: commit {commit}, seed {self.journal.seed}, logs in {directory}")

    def install_on_terminal(self) -> None:
        """Steps have no terminal, on which sudo could ask for a password."""
        steps = {step.name: step for job in self.jobs for step in self.manifest.steps_of(job)}
        for step in steps.values():
            if step.lane == "installer":
                self.launcher.run_on_terminal(step)

    def test(self) -> None:
        if self.options.repeat:
            self.repeat()
        elif self.options.minutes:
            self.run_tiers()
        elif all(job.tier == "basic" for job in self.jobs):
            self.scheduler.run(longest_first(self.manifest.with_common_steps(self.jobs)))
        else:
            self.scheduler.run(longest_first(self.jobs))

    def run_tiers(self) -> None:
        extended = self.manifest.tier("extended")
        changed = selection.changed_jobs(self.manifest.root, extended, self.options.since)
        print(f"The paths of {len(changed)} of {len(extended)} extended jobs have changed.")
        jobs = self.manifest.tier(*manifests.MANDATORY_TIERS)
        self.jobs = jobs + changed
        # These programs are built last, and each alone would occupy only one core.
        short = [job for job in jobs if job.kind == "unit" and job.seconds <= SHORT_JOB_SECONDS]
        others = [job for job in jobs if job not in short]
        self.scheduler.run(longest_first(others) + self.manifest.with_common_steps(short))
        print(f"The required tier ended after {minutes(time.monotonic() - self.journal.start)}.")
        self.scheduler.run(changed, self.deadline)

    def repeat(self) -> None:
        # The load would starve the builds, so a first round without load precedes it.
        first = self.jobs
        self.jobs = first + [dataclasses.replace(job, name=f"{job.name}#{number}", lane="",
                                                 virtual_time=False)
                             for number in range(1, self.options.repeat + 1) for job in first]
        self.scheduler.run(first, may_retry=False)
        with busy_cores():
            for job in self.jobs[len(first):]:
                self.scheduler.run([job], may_retry=False)

    def soak(self) -> None:
        self.journal.load(self.manifest.jobs)
        if not self.options.resume:
            for job in self.jobs:
                self.journal.results.pop(job.name, None)
        jobs = longest_first(self.unfinished())
        self.journal.save()
        self.scheduler.run(sorted(jobs, key=lambda job: manifests.TIERS.index(job.tier)),
                           self.deadline)

    def record_times(self) -> None:
        # The wall time of a job in virtual time depends on what ran beside it.
        yielding = {job.name for job in self.jobs if job.virtual_time}
        measured = {name: (result.cpu if name in yielding else result.seconds, result.cpu)
                    for name, result in self.journal.results.items() if result.status == "passed"}
        times.record(self.manifest.root, measured, self.manifest.jobs)

    def unfinished(self) -> list[Job]:
        return self.journal.not_passed(self.jobs)


def list_jobs(program: str, manifest: Manifest, options: argparse.Namespace) -> None:
    jobs = manifest.select(options.jobs)
    if program == "soak" and options.resume:
        directory = log_directory(manifest, program)
        journal = Journal(directory, soak_seed(directory, options), commit="")
        journal.load(manifest.jobs)
        jobs = journal.not_passed(jobs)
    signal.signal(signal.SIGPIPE, signal.SIG_DFL)
    print(f"{'job':<36}{'tier':<10}{'seconds':>8}{'cpu':>8}")
    for job in jobs:
        print(f"{job.name:<36}{job.tier:<10}{job.seconds:>8}{job.cpu:>8}")


def narrow_selection(program: str, manifest: Manifest, options: argparse.Namespace) -> bool:
    """Applies --since and --part to the selected jobs. Returns whether any remain."""
    if options.since and (program == "soak" or options.jobs):
        jobs = selection.changed_jobs(manifest.root, manifest.select(options.jobs), options.since)
        options.jobs = [job.name for job in jobs]
        if not jobs:
            return False
    if program == "soak" and options.part:
        jobs = selection.part_of(manifest.select(options.jobs), *options.part)
        options.jobs = [job.name for job in jobs]
    return True


def execute(program: str, options: argparse.Namespace) -> int:
    manifest = Manifest(pathlib.Path.cwd())
    if problems := list(manifest.problems()):
        raise ManifestError(f"\n{program}: {manifests.PATH}: ".join(problems))
    if program == "test" and options.quick:
        options.jobs = manifest.settings["quick"]
    patterns = list(options.jobs)
    if not narrow_selection(program, manifest, options):
        print(f"{program}: no path of these jobs has changed since {options.since}")
        return 0
    if options.list:
        list_jobs(program, manifest, options)
        return 0
    is_default = program == "test" and not options.jobs and not options.minutes
    if is_default:
        options.jobs = ["basic"]
    elif not patterns or {"required", "extended", "soak", "seeded"} & set(patterns):
        privileges.require_privileges()
    run, is_interrupted = Run(program, manifest, options), False
    try:
        if os.geteuid() != 0:
            run.install_on_terminal()
        run.soak() if program == "soak" else run.test()
    except KeyboardInterrupt:
        is_interrupted = True
    passed = print_summary(manifest, run.jobs, run.journal, run.launcher, program == "soak")
    if options.record:
        run.record_times()
    if is_default:
        print(f"As root, scripts/test --all adds {len(manifest.tier('required'))} required jobs, "
              "and the extended jobs whose paths changed.")
    if program == "soak" and run.unfinished():
        patterns += ["--since", options.since] if options.since else []
        patterns += ["--part", "{}/{}".format(*options.part)] if options.part else []
        words = shlex.join(["--resume", "--seed", str(run.journal.seed), *patterns])
        print(f"To run the jobs that have not passed: scripts/soak {words}")
        if passed and not is_interrupted:
            return EXIT_INCOMPLETE
    return EXIT_INTERRUPTED if is_interrupted else 0 if passed else EXIT_FAILED


def main(program: str, *arguments: str) -> int:
    options = parse_options(program, list(arguments))
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.default_int_handler)
    try:
        return execute(program, options)
    except ManifestError as error:
        print(f"{program}: {manifests.PATH}: {error}", file=sys.stderr)
    except UsageError as error:
        print(f"{program}: {error}", file=sys.stderr)
    except PermissionError as error:
        print(f"{program}: cannot write {error.filename}. If root has built this checkout, run "
              "`sudo chown -R $USER build`", file=sys.stderr)
    return EXIT_USAGE


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
