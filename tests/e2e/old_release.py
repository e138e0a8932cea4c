"""Checks out and compiles an earlier commit, once, below build/upgrade_check."""
import subprocess
import sys

import harness


def checkout(commit):
    directory = harness.ROOT / "build" / "upgrade_check" / commit
    if not (directory / "CMakeLists.txt").exists():
        subprocess.run(["git", "worktree", "prune"], cwd=harness.ROOT, check=True)
        subprocess.run(["git", "worktree", "add", "--detach", directory, commit], cwd=harness.ROOT,
                       check=True)
    return directory


def build(commit):
    """Returns the path of the commit's binary."""
    source = checkout(commit)
    tree = source / "build" / "release"
    if not (tree / "predastore").exists():
        harness.log(f"building {commit} in {source}")
        subprocess.run(["cmake", "-S", source, "-B", tree, "-G", "Ninja", "-DPREDASTORE_UNITY=ON",
                        "-DPREDASTORE_TESTS=OFF"], check=True, stdout=subprocess.DEVNULL)
        # With the tests' locale, ccache would miss the results of an ordinary build.
        subprocess.run(["env", "-u", "LC_ALL", "cmake", "--build", tree, "--target", "predastore"],
                       check=True, stdout=subprocess.DEVNULL)
    return tree / "predastore"


if __name__ == "__main__":
    print(build(sys.argv[1]))
