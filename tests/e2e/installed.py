"""Machines on which the Debian package is installed: throw-away roots in a mount namespace of the test.

A root is an overlay over this machine's own. It has all libraries, and what is written there is in memory and gone with the test.
"""
import ctypes
import os
import pathlib
import platform
import shutil
import subprocess
import tempfile
import unittest

import harness

NEW_MOUNTS = 0x00020000  # CLONE_NEWNS


def why_not():
    if os.geteuid() != 0:
        return "a throw-away root needs root here"
    if not shutil.which("dh"):
        return "debhelper is missing (scripts/install_dependencies --package)"
    if subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode != 0:
        return "no mount namespaces here"
    return None


def run(*words, **options):
    done = subprocess.run([*map(str, words)], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900, check=False, **options)
    if done.returncode != 0:
        raise AssertionError(f"{words} ended with {done.returncode}:\n{done.stdout}")
    return done.stdout


def mount(*words):
    subprocess.run(["mount", *map(str, words)], check=True)


def make_roots(test, names):
    """(a directory in memory, {name: root}); gone when the tests of the class have ended."""
    if ctypes.CDLL(None, use_errno=True).unshare(NEW_MOUNTS) != 0:
        raise unittest.SkipTest(os.strerror(ctypes.get_errno()))
    mount("--make-rprivate", "/")
    base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-package-"))
    test.addClassCleanup(shutil.rmtree, base, ignore_errors=True)
    mount("-t", "tmpfs", "none", base)
    test.addClassCleanup(run, "umount", "--recursive", "--lazy", base)
    roots = {}
    for name in names:
        own = base / name
        roots[name] = own / "root"
        for part in ("root", "upper", "work"):
            (own / part).mkdir(parents=True)
        mount("-t", "overlay", "overlay", "-o", f"lowerdir=/,upperdir={own}/upper,workdir={own}/work", roots[name])
        # An empty /run: nothing there reaches a service manager of this machine.
        for part in ("run", "tmp"):
            mount("-t", "tmpfs", "none", roots[name] / part)
        mount("--rbind", "/dev", roots[name] / "dev")
        mount("-t", "proc", "none", roots[name] / "proc")
    return base, roots


def can_build_portable():
    return bool(shutil.which("micromamba")) and platform.freedesktop_os_release().get("VERSION_ID") == "12"


def make_package(directory):
    os.environ["DEBIAN_FRONTEND"] = "noninteractive"
    options = ["--fast"] if can_build_portable() else ["--fast", "--native"]
    run(harness.ROOT / "scripts" / "package", "--build", harness.BUILD.resolve(), "--out", directory, *options)
    return next(directory.glob("*.deb"))
