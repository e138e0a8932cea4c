"""Runs a command, and ends every process that it leaves behind.

  supervisor.py NICENESS COMMAND...

Test servers detach from their test. As their subreaper, this process adopts them, so that they
count towards the job's CPU time and cannot outlive it. SIGTERM stops the command.
If TEST_STALLS holds a seed, stalls.py runs beside the command.
"""
import contextlib
import ctypes
import os
import pathlib
import signal
import subprocess
import sys
import time

PR_SET_PDEATHSIG, PR_SET_CHILD_SUBREAPER = 1, 36
STALLS = str(pathlib.Path(__file__).with_name("stalls.py"))
GRACE_SECONDS = 3  # lets ninja delete incomplete files


def lower_priority(niceness: int) -> None:
    # With autogrouping, the kernel divides CPU time equally between sessions, and `nice` only
    # orders the processes within one.
    with contextlib.suppress(OSError):
        pathlib.Path("/proc/self/autogroup").write_text(str(niceness))
    os.nice(niceness)


def children() -> list[int]:
    found = []
    for path in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError, IndexError):
            if int(path.read_bytes().rpartition(b")")[2].split()[1]) == os.getpid():
                found.append(int(path.parent.name))
    return found


def end_descendants(signal_number: int, seconds: float) -> None:
    """The children of a process that ends are adopted, and signalled in the next round."""
    end = time.monotonic() + seconds
    with contextlib.suppress(ChildProcessError):
        while time.monotonic() < end:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                for pid in children():
                    with contextlib.suppress(OSError):
                        os.kill(pid, signal_number)
                time.sleep(0.05)


def main(niceness: int, command: list[str]) -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    libc = ctypes.CDLL(None)
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1)
    libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    if niceness:
        lower_priority(niceness)
    try:
        child = subprocess.Popen(command)
        if seed := os.environ.get("TEST_STALLS"):
            os.posix_spawn(sys.executable, [sys.executable, STALLS, seed], os.environ)
        while (ended := os.wait())[0] != child.pid:
            pass
        code = child.returncode = os.waitstatus_to_exitcode(ended[1])
        return code if code >= 0 else 128 - code
    except KeyboardInterrupt:
        return 128 + signal.SIGTERM
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        end_descendants(signal.SIGTERM, GRACE_SECONDS)
        end_descendants(signal.SIGKILL, 30)


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), sys.argv[2:]))
