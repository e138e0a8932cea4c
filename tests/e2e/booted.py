"""Boots systemd as process 1 in a throw-away root (installed.make_roots).

The machine has private mount, PID, network, IPC, UTS and cgroup namespaces. It runs none of the
host's units, and has no access to kernel settings, the clock, modules or real devices.
"""
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import harness
import outcomes
from installed import run
from observe import Observer

SYSTEMD = "/lib/systemd/systemd"
NAMESPACES = ["--mount", "--pid", "--net", "--ipc", "--uts", "--cgroup"]
RESTRICTED = [
    "setpriv", "--bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog,-audit_control",
    "env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND=noninteractive",
    "container=test",
]
ENTER_ROOT = """
cd "$0"
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs dev
for name in null zero full random urandom tty; do cp -a /dev/$name dev/; done
mkdir dev/pts dev/shm host
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . host
umount --lazy /host
mount --make-rshared /
exec "$@"
"""


def create_cgroup():
    """A child of this process's cgroup v2. Skips the test if the machine does not allow one."""
    mounts = [line.split() for line in pathlib.Path("/proc/mounts").read_text().splitlines()]
    points = [fields[1] for fields in mounts if fields[2] == "cgroup2"]
    if not points:
        raise unittest.SkipTest("cannot boot systemd: cgroup v2 is not mounted")
    own = pathlib.Path("/proc/self/cgroup").read_text().split("0::")[1].splitlines()[0]
    try:
        return pathlib.Path(tempfile.mkdtemp(prefix="predastore-", dir=points[0] + own))
    except OSError as error:
        raise unittest.SkipTest(f"cannot boot systemd: {error}") from error


def remove_cgroup(cgroup):
    events = cgroup / "cgroup.events"
    harness.wait_for("the cgroup is empty", lambda: "populated 0" in events.read_text(), 60)
    for directory, _, _ in os.walk(cgroup, topdown=False):
        os.rmdir(directory)


def replace_units(root):
    """Hides the host's units and generators. Only the journal and empty targets remain."""
    for name in ("etc/systemd", "lib/systemd/system", "lib/systemd/system-generators"):
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", root / name)
    (root / "etc/systemd/system").mkdir()
    units = root / "lib/systemd/system"
    for name in ("systemd-journald.service", "systemd-journald.socket"):
        shutil.copy(f"/lib/systemd/system/{name}", units)
    for name in ("sysinit", "basic", "multi-user"):
        (units / f"{name}.target").write_text("[Unit]\nWants=systemd-journald.service\n")
    (root / "usr/sbin/policy-rc.d").unlink(missing_ok=True)


class Machine(Observer):
    """Runs until the end of `test`."""

    def __init__(self, test, root):
        if not os.path.exists(SYSTEMD):
            raise unittest.SkipTest("cannot boot systemd: it is not installed")
        probe = subprocess.run(["unshare", *NAMESPACES, "--fork", "--mount-proc", "true"],
                               capture_output=True, text=True, check=False)
        if probe.returncode != 0:
            raise unittest.SkipTest(f"cannot boot systemd: {probe.stderr.strip()}")
        cgroup = create_cgroup()
        test.addCleanup(remove_cgroup, cgroup)
        replace_units(root)
        self.pid = None
        self.process = subprocess.Popen(
            ["sh", "-ec", 'echo 0 > "$0"; exec "$@"', cgroup / "cgroup.procs",
             "setpriv", "--pdeathsig=KILL", "unshare", *NAMESPACES, "--kill-child",
             "sh", "-ec", ENTER_ROOT, root, *RESTRICTED, SYSTEMD, "--unit=multi-user.target"],
            stdin=subprocess.DEVNULL, start_new_session=True)
        test.addCleanup(self.power_off)
        with outcomes.setup("boot systemd"):
            harness.wait_for("systemd listens", (root / "run/systemd/private").exists, 60)
            self.pid = int(run("pgrep", "--parent", self.process.pid))
            self.run("systemctl", "start", "multi-user.target")

    def run(self, *words):
        return run("nsenter", "--target", self.pid, *NAMESPACES, *RESTRICTED, *words)

    def run_admin(self, *words):
        command = ["nsenter", "--target", self.pid, *NAMESPACES, *RESTRICTED, "predastore", *words]
        return subprocess.run([*map(str, command)], capture_output=True, text=True, timeout=120,
                              check=False)

    def power_off(self):
        self.process.kill()
        self.process.wait()
