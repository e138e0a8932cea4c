"""Runs a command as containers run it: as process 1 of its own, on a read-only root with one directory to write to, without
io_uring, as a user without a name or a home, with umask 000 and a bound of memory.

    popen(directory, command) -> (the process, what could not be had here, one line each)

What must be had is asked for with can_isolate() first.
"""
import contextlib
import ctypes
import os
import pathlib
import re
import struct
import subprocess
import sys

USER = 54321
MEMORY_MAX = 512 << 20
CGROUPS = pathlib.Path("/sys/fs/cgroup")
ISOLATE = ["unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]


def can_isolate():
    """None, or why not."""
    if os.geteuid() != 0:
        return "namespaces need root here"
    done = subprocess.run([*ISOLATE, "true"], capture_output=True, text=True)
    return None if done.returncode == 0 else f"no namespaces here: {done.stderr.strip()}"


def refuse_io_uring():
    """As Docker's filter does: io_uring_setup, _enter and _register answer EPERM. For the process and its children."""
    load, jump_if_equal, answer = 0x20, 0x15, 0x06
    allow, refuse = 0x7FFF0000, 0x00050001
    program = [(load, 0, 0, 0), (jump_if_equal, 3, 0, 425), (jump_if_equal, 2, 0, 426), (jump_if_equal, 1, 0, 427),
               (answer, 0, 0, allow), (answer, 0, 0, refuse)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("=HBBI", *line) for line in program))
    description = struct.pack("@HxxxxxxP", len(program), ctypes.addressof(code))
    libc = ctypes.CDLL(None, use_errno=True)
    no_new_privileges, seccomp, filter_mode = 38, 22, 2
    if libc.prctl(no_new_privileges, 1, 0, 0, 0) != 0 or libc.prctl(seccomp, filter_mode, description, 0, 0) != 0:
        raise OSError(ctypes.get_errno(), "seccomp")


@contextlib.contextmanager
def memory_group(name):
    """A control group with a bound of memory; None where there can be none."""
    v1 = (CGROUPS / "memory" / "memory.limit_in_bytes").exists()
    group = (CGROUPS / "memory" if v1 else CGROUPS) / name
    try:
        group.mkdir()
        (group / ("memory.limit_in_bytes" if v1 else "memory.max")).write_text(str(MEMORY_MAX))
    except OSError:
        with contextlib.suppress(OSError):
            group.rmdir()
        yield None
        return
    try:
        yield group
    finally:
        with contextlib.suppress(OSError):
            group.rmdir()


def memory_bytes(pid):
    """The memory of a process and its descendants, with shared pages counted once. It needs no control group."""
    process = pathlib.Path(f"/proc/{pid}")
    own = int(re.search(r"^Pss:\s+(\d+) kB", (process / "smaps_rollup").read_text(), re.M)[1]) << 10
    return own + sum(map(memory_bytes, (process / f"task/{pid}/children").read_text().split()))


def popen(directory, command, group=None, environment=None, **options):
    """`directory` alone can be written to; it is given to the user."""
    for path in [pathlib.Path(directory), *pathlib.Path(directory).rglob("*")]:
        os.chown(path, USER, USER, follow_symlinks=False)
    inner = [sys.executable, "-B", __file__, str(directory), str(group or ""), *map(str, command)]
    kept = {name: os.environ[name] for name in ("PATH", "PREDASTORE_THREADS")}
    return subprocess.Popen([*ISOLATE, *inner], env=kept | (environment or {}), **options)


def become(directory, group, *command):
    """In the namespaces, as process 1."""
    def mount(*words):
        subprocess.run(["mount", *words], check=True)
    if group:
        (pathlib.Path(group) / "cgroup.procs").write_text("0")
    mount("--bind", directory, directory)
    mount("-o", "remount,bind,ro", "/")
    os.chdir(directory)
    os.umask(0)
    os.setgroups([])
    os.setgid(USER)
    os.setuid(USER)
    refuse_io_uring()
    os.execv(command[0], command)


if __name__ == "__main__":
    become(*sys.argv[1:])
