"""The recorded times of the jobs. They decide the order, the load and the timeout of a job."""
import math
import pathlib
import re
from collections.abc import Container

PATH = "tests/times.txt"
HEADER = ("# JOB SECONDS CPU_SECONDS. `scripts/test --record` writes this file, and the runner "
          "plans with it.\n")
LINE = re.compile(r"(\S+) +([1-9][0-9]*) +([0-9]+)")
UNKNOWN = (60, 30)

Times = dict[str, tuple[int, int]]


def load(root: pathlib.Path) -> Times:
    path, times = root / PATH, {}
    lines = path.read_text(encoding="utf-8-sig").splitlines() if path.exists() else []
    for number, line in enumerate(lines, 1):
        if found := LINE.fullmatch(line.strip()):
            times[found[1]] = int(found[2]), int(found[3])
        elif line.strip() and not line.startswith("#"):
            raise ValueError(f"{PATH}:{number}: expected JOB SECONDS CPU_SECONDS. Delete the line")
    return times


def record(root: pathlib.Path, measured: dict[str, tuple[float, float]],
           jobs: Container[str]) -> None:
    """Keeps the times of the other `jobs`, and drops those of jobs that were removed."""
    times = load(root) | {name: (math.ceil(seconds), math.ceil(cpu))
                          for name, (seconds, cpu) in measured.items()}
    lines = [f"{name} {seconds} {cpu}\n" for name, (seconds, cpu) in times.items() if name in jobs]
    (root / PATH).write_text(HEADER + "".join(sorted(lines)))
