"""Suspends one server of a job at a time, as an overloaded machine does, to expose races in tests.

  stalls.py SEED

The supervisor of the job starts and ends this program. Only the supervisor's descendants are
signalled, including detached servers, which it has adopted.
"""
import contextlib
import os
import pathlib
import random
import signal
import sys
import time

STALL_SECONDS = 2  # longer than an election timeout, and than `status` waits for a node
GAP_SECONDS = (1, 9)


def process_status(pid: int) -> dict[str, str]:
    lines = pathlib.Path(f"/proc/{pid}/status").read_text(errors="replace").splitlines()
    return {key: value.strip() for key, _, value in (line.partition(":") for line in lines)}


def is_running_server(pid: int, supervisor: int) -> bool:
    with contextlib.suppress(OSError):
        program, *arguments = pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
        if (os.path.basename(program) == b"predastore" and arguments[:1] == [b"server"]
                and process_status(pid)["State"][0] in "RSD"):
            while pid not in (0, supervisor):
                pid = int(process_status(pid)["PPid"])
            return pid == supervisor
    return False


def stall(pid: int) -> None:
    print(time.strftime("%H:%M:%S"), f"stalling server {pid} for {STALL_SECONDS} s", flush=True)
    os.kill(pid, signal.SIGSTOP)
    time.sleep(STALL_SECONDS)
    # If the test has paused the server meanwhile, its signal is pending, and the test resumes it.
    status = process_status(pid)
    is_stop_pending = int(status["ShdPnd"], 16) >> (signal.SIGSTOP - 1) & 1
    if not (is_stop_pending and status["State"][0] == "T"):
        os.kill(pid, signal.SIGCONT)


def main(seed: str) -> None:
    supervisor, draw = os.getppid(), random.Random(seed)
    while os.getppid() == supervisor:
        time.sleep(draw.uniform(*GAP_SECONDS))
        position = draw.random()
        pids = sorted(int(name) for name in os.listdir("/proc") if name.isdigit())
        if servers := [pid for pid in pids if is_running_server(pid, supervisor)]:
            with contextlib.suppress(OSError):
                stall(servers[int(position * len(servers))])


if __name__ == "__main__":
    main(sys.argv[1])
