#!/usr/bin/env python3
"""scripts/package_for makes the packages for Debian 13 on amd64 and arm64. apt installs each in an empty Debian, where a demo cluster
stores an object and reads it back. Both are compiled first, so this runs with PREDASTORE_SOAK=1 only."""
import ctypes
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import harness
import outcomes

RELEASE = "trixie"
EMULATOR = pathlib.Path("/usr/lib/binfmt.d/qemu-aarch64.conf")  # of Debian's qemu-user-static or qemu-user-binfmt
KNOWN = pathlib.Path("/proc/sys/fs/binfmt_misc")
DEVICES = ("null", "zero", "full", "random", "urandom", "tty", "console", "ptmx")
NEW_USERS_AND_MOUNTS = 0x10000000 | 0x00020000  # CLONE_NEWUSER, CLONE_NEWNS
CHECK = "predastore demo --dir /tmp/demo --detach && predastore demo check --dir /tmp/demo && grep -h 'file backend' /tmp/demo/*/server.log"


def why_not():
    if not os.environ.get("PREDASTORE_SOAK"):
        return "compiles twice: only with PREDASTORE_SOAK=1"
    if not shutil.which("debootstrap"):
        return "debootstrap is missing"
    return None if os.geteuid() == 0 else "needs root"


def run(*words, environment=None):
    done = subprocess.run([*map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False,
                          env={**os.environ, "LC_ALL": "C.UTF-8", "DEBIAN_FRONTEND": "noninteractive", **(environment or {})})
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout[-4000:]}")
    return done.stdout


def mirror():
    """Where this machine gets its own packages."""
    targets = run("apt-get", "indextargets", "--format", "$(SITE) $(RELEASE) $(COMPONENT)", "Created-By: Packages").splitlines()
    return next(line.split()[0] for line in targets if line.split()[1:] in (["bookworm", "main"], ["trixie", "main"]))


def compiler_cache(release):
    """Shared by the tests that compile in a new Debian. Its headers differ from the host's, so a
    common cache with the host would only evict the host's results."""
    cache = pathlib.Path(run("ccache", "--get-config", "cache_dir").strip(), release)
    cache.mkdir(parents=True, exist_ok=True)
    return cache


def run_programs_of_arm64():
    """Registers qemu-user with the kernel, in a new user namespace that this process enters. The rest of the machine does not see it."""
    # Only a process outside the new namespace can map all user ids into it.
    mapper = subprocess.Popen(["sh", "-ec", "read -r _; echo 0 0 4294967295 | tee /proc/$PPID/uid_map >/proc/$PPID/gid_map"],
                              stdin=subprocess.PIPE, text=True)
    refused = ctypes.CDLL(None, use_errno=True).unshare(NEW_USERS_AND_MOUNTS) != 0
    mapper.communicate("" if refused else "now\n")
    if refused:
        raise unittest.SkipTest(f"no user namespaces here: {os.strerror(ctypes.get_errno())}")
    if subprocess.run(["mount", "-t", "binfmt_misc", "none", KNOWN], check=False).returncode != 0:
        raise unittest.SkipTest("this kernel has no binfmt_misc for a user namespace (Linux 6.7)")
    (KNOWN / "register").write_text(EMULATOR.read_text())


@unittest.skipIf(why_not(), why_not())
class OtherPackages(unittest.TestCase):
    def setUp(self):
        base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-packages-", dir="/var/tmp"))
        self.addCleanup(shutil.rmtree, base, ignore_errors=True)
        self.root = base / "root"

    def package(self, architecture):
        made = run(harness.ROOT / "scripts" / "package_for", RELEASE, architecture, "--out", self.root.parent,
                   environment={"CCACHE_DIR": str(compiler_cache(RELEASE))})
        return pathlib.Path(made.splitlines()[-1])

    def inside(self, script, *before):
        """Runs a shell script in the new Debian. Processes that it leaves end with it."""
        return run(*before, "unshare", "--mount", "--pid", "--fork", "--kill-child", "--root", self.root, "--mount-proc",
                   "sh", "-ec", script, environment={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": "/root", "container": "lxc"})

    def install_and_use(self, package):
        shutil.copy(package, self.root / "tmp" / "predastore.deb")
        (self.root / "etc/apt/sources.list").write_text(f"deb {mirror()} {RELEASE} main\n")
        self.inside("apt-get -qq update && apt-get -qq -y --no-install-recommends install /tmp/predastore.deb")
        alone = ("unshare", "--net", "sh", "-ec", 'ip link set lo up mtu 1500; exec "$@"', "sh")
        said = self.inside(f'runuser -u predastore -- sh -ec "{CHECK}"', *alone)
        harness.log(said.strip())

    def test_1_amd64(self):
        package = self.package("amd64")
        run("debootstrap", "--variant=minbase", RELEASE, self.root, mirror())
        self.install_and_use(package)

    def test_2_arm64(self):
        if not EMULATOR.exists():
            self.skipTest("qemu-user-static is missing")
        package = self.package("arm64")
        run("debootstrap", "--foreign", "--arch=arm64", "--variant=minbase", RELEASE, self.root, mirror())
        run("cp", "-a", *(f"/dev/{name}" for name in DEVICES), self.root / "dev")  # mknod fails in a user namespace
        (self.root / "proc").unlink()  # debootstrap left a link to /proc of this machine
        (self.root / "proc").mkdir()
        run_programs_of_arm64()
        self.inside("/debootstrap/debootstrap --second-stage")
        self.install_and_use(package)


if __name__ == "__main__":
    outcomes.main()
