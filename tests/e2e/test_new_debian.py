#!/usr/bin/env python3
"""Runs both commands of the README on a new Debian 12 and 13, without backports or micromamba."""
import os
import pathlib
import shutil
import sys
import tempfile
import unittest

import harness
import outcomes
from test_other_packages import mirror, run, why_not

sys.path.insert(0, str(harness.ROOT / "tools"))
import install_libraries  # noqa: E402

# The mounts and all processes end with the command. The root must be a mount point for the tests'
# own namespaces.
ENTER = """mount --bind "$0" "$0"
mount --bind "$(ccache --get-config cache_dir)" "$0/ccache"
mount --rbind /dev "$0/dev"
mount --rbind /sys "$0/sys"
mount -t proc proc "$0/proc"
exec chroot "$0" env -i -C /src PATH=/usr/sbin:/usr/bin HOME=/root CCACHE_DIR=/ccache \\
  NODE_EXTRA_CA_CERTS=/host-ca.pem sh -ec "$1"
"""


@unittest.skipIf(why_not(), why_not())
class NewDebian(unittest.TestCase):
    def create(self, release):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.root.chmod(0o755)
        with outcomes.setup(f"create a Debian {release}"):
            run("debootstrap", "--variant=minbase", release, self.root, mirror())
        # npm must trust what this host trusts, such as the CA of a proxy.
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", self.root / "host-ca.pem")
        shutil.copy("/etc/hosts", self.root / "etc")
        (self.root / "ccache").mkdir()
        os.makedirs(run("ccache", "--get-config", "cache_dir").strip(), exist_ok=True)
        run("git", "clone", "--quiet", harness.ROOT, self.root / "src")

    def inside(self, script, *options):
        return run("unshare", "--mount", "--pid", "--fork", "--kill-child", *options,
                   "sh", "-ec", ENTER, self.root, script)

    def follow_readme(self):
        # Only these first steps of the quickstart get the host's network.
        self.inside("scripts/install_dependencies --basic; scripts/build")
        self.assertNotIn("backports", self.inside("apt-cache policy"))
        for command, expected in (("quickstart --once", "check passed"), ("test", " 0 failed")):
            self.assertIn(expected, self.inside(f"ip link set lo up; ./scripts/{command}", "--net"))

    def test_debian_12(self):
        self.create("bookworm")
        # With the host's RocksDB, its compiler cache applies. The other case uses Debian's RocksDB.
        rocksdb = install_libraries.ROCKSDB.prefix(run("gcc", "-print-multiarch").strip())
        if rocksdb.exists():
            shutil.copytree(rocksdb, self.root / rocksdb.relative_to("/"))
        self.follow_readme()

    def test_debian_13(self):
        self.create("trixie")
        self.follow_readme()


if __name__ == "__main__":
    outcomes.main()
