"""Runs the commands of the pipeline, and records the result and duration of each stage."""
import collections
import contextlib
import dataclasses
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from typing import IO

Command = Sequence[str | os.PathLike[str]]

# With autogrouping, the kernel divides CPU time equally between sessions, and `nice` only orders
# the processes within one. So the session of a background command gets a low priority as well.
LOW_PRIORITY = ["sh", "-c", '(echo 19 >/proc/self/autogroup) 2>/dev/null; exec nice -n 19 "$@"',
                "sh"]
# Log viewers show only the end of a long log, so the summary repeats the end of a failed stage.
REPEATED_LINES = 40


@dataclasses.dataclass
class Stage:
    name: str
    passed: bool = False
    seconds: float = 0
    cpu_seconds: float = 0  # excludes servers that detach from their test
    last_lines: collections.deque[str] = dataclasses.field(
        default_factory=lambda: collections.deque(maxlen=REPEATED_LINES))

    def copy_output(self, source: IO[str], target: IO[str]) -> None:
        for line in source:
            self.last_lines.append(line)
            print(line, end="", file=target, flush=True)


class Stages:
    def __init__(self) -> None:
        self.stages: list[Stage] = []
        self.start = time.monotonic()
        self.background_sessions: set[int] = set()

    @property
    def passed(self) -> bool:
        return all(stage.passed for stage in self.stages)

    def run(self, name: str, *commands: Command, background_log: IO[str] | None = None) -> Stage:
        """Runs the commands in order, until one fails."""
        stage = Stage(name)
        self.stages.append(stage)
        print(f"== {name}", file=background_log or sys.stdout, flush=True)
        start = time.monotonic()
        stage.passed = all(self.execute(stage, command, background_log) for command in commands)
        stage.seconds = time.monotonic() - start
        return stage

    def execute(self, stage: Stage, command: Command, background_log: IO[str] | None) -> bool:
        process = subprocess.Popen([*LOW_PRIORITY, *command] if background_log else command,
                                   start_new_session=bool(background_log), stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True, errors="replace")
        if background_log:
            self.background_sessions.add(process.pid)
        stage.last_lines.clear()
        reader = threading.Thread(target=stage.copy_output, daemon=True,
                                  args=[process.stdout, background_log or sys.stdout])
        reader.start()
        _, status, usage = os.wait4(process.pid, 0)
        reader.join(timeout=10)  # a service that the command started may keep the pipe open
        process.returncode = os.waitstatus_to_exitcode(status)
        self.background_sessions.discard(process.pid)
        stage.cpu_seconds += usage.ru_utime + usage.ru_stime
        return process.returncode == 0

    @contextlib.contextmanager
    def in_background(self, stages: Mapping[str, Sequence[Command]]) -> Iterator[None]:
        """Runs stages at the lowest priority during the block, and waits for them at its end."""
        interrupted = threading.Event()

        def run_all(log: IO[str]) -> None:
            for name, commands in stages.items():
                if not interrupted.is_set():
                    self.run(name, *commands, background_log=log)

        with tempfile.TemporaryFile("a+", errors="replace") as log:
            thread = threading.Thread(target=run_all, args=[log], daemon=True)
            thread.start()
            try:
                yield
                thread.join()
            finally:
                interrupted.set()
                for session in list(self.background_sessions):
                    os.killpg(session, signal.SIGTERM)
            log.seek(0)
            print(log.read(), flush=True)

    def print_failures(self) -> None:
        for stage in self.stages:
            if not stage.passed:
                print(f"\n== end of the failed stage: {stage.name}", "".join(stage.last_lines),
                      sep="\n", end="")

    def print_times(self) -> None:
        print(f"\n{'stage':<44}{'elapsed':>8}{'CPU':>8}")
        total = Stage("total", self.passed, time.monotonic() - self.start,
                      sum(stage.cpu_seconds for stage in self.stages))
        for stage in [*self.stages, total]:
            print(f"{stage.name:<44}{minutes(stage.seconds):>8}{minutes(stage.cpu_seconds):>8}  "
                  f"{'ok' if stage.passed else 'FAILED'}")


def minutes(seconds: float) -> str:
    return "{}:{:02}".format(*divmod(round(seconds), 60))
