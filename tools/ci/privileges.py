"""Checks the privileges that the required tier needs, and withholds them from the basic tier."""
import ctypes
import os
import pathlib
import subprocess
import tempfile

from ci.manifest import UsageError

NOBODY = 65534
SYS_IO_URING_SETUP, IO_URING_PARAMETER_BYTES = 425, 120
IN_ETHERNET = ("unshare", "--net", "sh", "-c", 'ip link set lo up mtu 1500 && exec "$@"', "sh")
WITHOUT_CAPABILITIES = ("setpriv", "--bounding-set=-all", "--inh-caps=-all")
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups")


def succeeds(*command: str) -> bool:
    try:
        return subprocess.run(command, capture_output=True, check=False).returncode == 0
    except OSError:
        return False


def has_io_uring() -> bool:
    parameters = ctypes.create_string_buffer(IO_URING_PARAMETER_BYTES)
    descriptor: int = ctypes.CDLL(None).syscall(SYS_IO_URING_SETUP, 1, parameters)
    if descriptor >= 0:
        os.close(descriptor)
    return descriptor >= 0


def missing_privileges() -> list[str]:
    if os.geteuid() != 0:
        return ["root"]
    probes = {
        "network namespaces": succeeds("unshare", "--net", "true"),
        "mounts": succeeds("unshare", "--mount", "mount", "-t", "tmpfs", "probe", "/tmp"),
        "loop devices": succeeds("/sbin/losetup", "--find"),
        "FUSE": succeeds("sh", "-c", ": </dev/fuse"),
        "io_uring": has_io_uring(),
    }
    return [name for name, is_available in probes.items() if not is_available]


def require_privileges() -> None:
    if missing := missing_privileges():
        raise UsageError(f"the complete suite needs {', '.join(missing)}. Run it as root, on a "
                         "host or in a privileged container. `scripts/test` without options needs "
                         "no privileges")


def without_privileges(command: list[str], directory: pathlib.Path) -> list[str]:
    """Wraps a command so that it runs as an ordinary user, who can write to `directory`.

    The command cannot create a private network itself, so it gets one. If `nobody` cannot reach the
    files, as below /root, the command keeps its user id and loses only the capabilities."""
    if os.geteuid() != 0:
        return command
    can_work = ("test", "-r", str(directory), "-a", "-r", __file__,
                "-a", "-w", tempfile.gettempdir())
    if succeeds(*AS_NOBODY, *can_work) and succeeds("chown", str(NOBODY), str(directory)):
        command = [*AS_NOBODY, *command]
    elif succeeds(*WITHOUT_CAPABILITIES, *can_work):
        command = [*WITHOUT_CAPABILITIES, *command]
    return [*IN_ETHERNET, *command] if succeeds(*IN_ETHERNET, "true") else command
