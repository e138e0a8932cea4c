"""Selects a share of the jobs: those whose paths changed, or one of several parts."""
import fnmatch
import pathlib
import re
import subprocess

from ci.manifest import Job, UsageError

# A clone does not know which of its commits are new, so the tree names one that CI has checked.
BASE = "tools/lint_base.txt"


def git(root: pathlib.Path, *words: str) -> str:
    done = subprocess.run(["git", "-c", "core.quotePath=false", *words], cwd=root, check=False,
                          capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise UsageError(f"git {words[0]} failed: {done.stderr.strip()}")
    return done.stdout.strip()


def changed_paths(root: pathlib.Path, since: str) -> list[str]:
    """`since` is a commit, or hours as in `25h`. Includes changes that are not committed."""
    if hours := re.fullmatch(r"([0-9]+)h", since):
        earlier = git(root, "rev-list", "-1", "--first-parent", f"--before={hours[1]} hours ago",
                      "HEAD")
        since = earlier or git(root, "hash-object", "-t", "tree", "/dev/null")
    return [*git(root, "diff", "--name-only", "--no-renames", since, "--").splitlines(),
            *git(root, "ls-files", "--others", "--exclude-standard").splitlines()]


def is_affected(patterns: list[str], paths: list[str]) -> bool:
    return any(fnmatch.filter(paths, each) for pattern in patterns
               for each in (pattern, f"{pattern}/*"))


def changed_jobs(root: pathlib.Path, jobs: list[Job], since: str | None) -> list[Job]:
    """A deadline omits the last jobs, so those whose own tests changed come first, then the
    shortest. Without `since`, the base is the commit in BASE."""
    try:
        paths = changed_paths(root, since or (root / BASE).read_text().split()[-1])
    except UsageError as error:
        if since:
            raise UsageError(f"--since needs a commit, or hours as in 25h: {error}") from None
        print(f"This clone lacks the commit in {BASE}, so all paths count as changed.")
        paths = [path for job in jobs for path in job.paths]
    return sorted((job for job in jobs if is_affected(job.paths, paths)),
                  key=lambda job: (not is_affected(job.files, paths), job.seconds))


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
