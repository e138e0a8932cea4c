"""Checks out and compiles a commit from 0.7.0 on, once, below build/upgrade_check."""
import platform
import shutil
import subprocess
import sys

import harness

LAST_RELEASE = "3e47e8f2"  # 0.7.0


def checkout(commit):
    directory = harness.ROOT / "build" / "upgrade_check" / commit
    if not (directory / "CMakeLists.txt").exists():
        subprocess.run(["git", "worktree", "prune"], cwd=harness.ROOT, check=True)
        subprocess.run(["git", "worktree", "add", "--detach", directory, commit], cwd=harness.ROOT,
                       check=True)
    return directory


def configure(source, tree):
    """Each commit pins its libraries, and selects its own compiler: gcc for 0.7.0."""
    triplet = subprocess.check_output(["gcc", "-print-multiarch"], text=True).strip()
    subprocess.run([sys.executable, "-B", source / "tools/install_libraries.py", triplet],
                   check=True, stdout=sys.stderr)
    subprocess.run(["env", "-u", "CXX", "cmake", "-S", source, "-B", tree, "-G", "Ninja",
                    "-DPREDASTORE_UNITY=ON", "-DPREDASTORE_TESTS=OFF"],
                   check=True, stdout=subprocess.DEVNULL)


def build(commit):
    """Returns the path of the commit's binary."""
    source = checkout(commit)
    tree = source / "build" / "release"
    if not (tree / "predastore").exists():
        harness.log(f"building {commit} in {source}")
        configure(source, tree)
        # With the tests' locale, ccache would miss the results of an ordinary build.
        subprocess.run(["env", "-u", "LC_ALL", "cmake", "--build", tree, "--target", "predastore"],
                       check=True, stdout=sys.stderr)
    return tree / "predastore"


def package(commit, directory):
    """Returns the path of the commit's Debian package, which is portable like a release if
    possible: the native build of 0.7.0 fails where a newer GCC has replaced libstdc++."""
    is_debian_12 = platform.freedesktop_os_release().get("VERSION_ID") == "12"
    options = [] if is_debian_12 and shutil.which("micromamba") else ["--native"]
    subprocess.run([checkout(commit) / "scripts/package", "--build", build(commit).parent,
                    "--out", directory, "--fast", *options], check=True, stdout=sys.stderr)
    return next(directory.glob("*.deb"))


if __name__ == "__main__":
    print(build(sys.argv[1]))
