"""Selects jobs when a run cannot have all: by changed paths, in rotation, or in parts."""
import dataclasses
import fnmatch
import pathlib
import subprocess

from ci.manifest import Job, UsageError

# A clone does not know which commits are new, so it considers the length of a large submission.
RECENT_COMMITS = 50
# The part of the time that changed jobs cannot take from the rotation.
ROTATION_SECONDS = 300


@dataclasses.dataclass
class History:
    commit_count: int
    changes: list[list[str]]  # the paths of the working tree and of each commit, newest first


def git(root: pathlib.Path, *words: str) -> str:
    done = subprocess.run(["git", "-c", "core.quotePath=false", *words], cwd=root, check=False,
                          capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise UsageError(f"git {words[0]} failed: {done.stderr.strip()}")
    return done.stdout.strip()


def load_history(root: pathlib.Path, since: str | None) -> History:
    commits = [f"{since}..HEAD"] if since else [f"--max-count={RECENT_COMMITS}"]
    log = git(root, "log", "--format=%x00", "--name-only", "--no-renames", *commits, "--")
    uncommitted = "\n".join([git(root, "diff", "--name-only", "--no-renames", "HEAD"),
                             git(root, "ls-files", "--others", "--exclude-standard")])
    return History(int(git(root, "rev-list", "--count", "HEAD")),
                   [each.splitlines() for each in [uncommitted, *log.split("\0")]])


def change_age(job: Job, history: History) -> int | None:
    """The position in `history.changes` of the newest change that affects the job."""
    patterns = [each for path in job.paths for each in (path, f"{path}/*")]
    return next((age for age, paths in enumerate(history.changes)
                 if any(fnmatch.filter(paths, pattern) for pattern in patterns)), None)


def order_jobs(jobs: list[Job], history: History, seconds: float, cores: int) -> list[Job]:
    """`seconds` is the available time. Changed jobs that exceed it join the rotation."""
    offset = history.commit_count % max(len(jobs), 1)
    rotated = jobs[offset:] + jobs[:offset]
    ages = {job.name: age for job in jobs if (age := change_age(job, history)) is not None}
    first, left = [], seconds - ROTATION_SECONDS
    for job in sorted((job for job in rotated if job.name in ages), key=lambda job: ages[job.name]):
        cost = max(job.cpu, job.seconds * job.load(cores)) / cores
        if cost <= left:
            first.append(job)
            left -= cost
    return first + [job for job in rotated if job not in first]


def part_of(jobs: list[Job], number: int, count: int) -> list[Job]:
    """The parts take about equally long. Jobs of one kind are adjacent, because they share a
    build."""
    total, before, selected = sum(job.seconds for job in jobs), 0.0, []
    for job in sorted(jobs, key=lambda job: job.name):
        if int(count * before / total) == number - 1:
            selected.append(job)
        before += job.seconds
    if not selected:
        raise UsageError(f"part {number} of {count} has no jobs. Use fewer parts")
    return selected
