#!/usr/bin/env python3
"""Prints how many compilers can run concurrently, given the cores and the memory limit."""
import os
import pathlib
from collections.abc import Iterator

# The peak of the largest unit, with a margin.
COMPILER_BYTES = 2500 << 20


def cgroup_limits(root: pathlib.Path) -> Iterator[int]:
    """The memory limits of this process's cgroup and of its ancestors, in cgroup v1 or v2."""
    membership = root / "proc/self/cgroup"
    for line in membership.read_text().splitlines() if membership.exists() else []:
        _, controllers, path = line.split(":", 2)
        name = "memory.limit_in_bytes" if controllers else "memory.max"
        group = pathlib.PurePath(path.lstrip("/"))
        for ancestor in (group, *group.parents):
            file = root / "sys/fs/cgroup" / controllers / ancestor / name
            if os.access(file, os.R_OK) and (limit := file.read_text().strip()).isdigit():
                yield int(limit)


def job_count(root: pathlib.Path = pathlib.Path("/")) -> int:
    physical = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    memory = min([physical, *cgroup_limits(root)])
    return max(1, min(len(os.sched_getaffinity(0)), memory // COMPILER_BYTES))


if __name__ == "__main__":
    print(job_count())
