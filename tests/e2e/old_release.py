"""Checks out and compiles an earlier commit, once, below build/upgrade_check."""
import os
import subprocess
import sys

import harness

sys.path.insert(0, str(harness.ROOT / "tools"))
import install_libraries  # noqa: E402


def checkout(commit):
    directory = harness.ROOT / "build" / "upgrade_check" / commit
    if not (directory / "CMakeLists.txt").exists():
        subprocess.run(["git", "worktree", "prune"], cwd=harness.ROOT, check=True)
        subprocess.run(["git", "worktree", "add", "--detach", directory, commit], cwd=harness.ROOT,
                       check=True)
    return directory


def library_prefixes(triplet):
    """Releases before 0.7.0 use Debian's libraries. Pinned ones replace those that it lacks."""
    missing = []
    if not os.path.exists(f"/usr/lib/{triplet}/libboost_url.a"):
        missing.append(install_libraries.BOOST)
    if subprocess.call(["pkg-config", "--atleast-version=1.1", "libngtcp2_crypto_gnutls"]):
        missing.append(install_libraries.NGTCP2)
    return [str(library.prefix(triplet)) for library in missing]


def prepare_libraries(source):
    """Returns the CMake options that select the commit's libraries."""
    triplet = subprocess.check_output(["gcc", "-print-multiarch"], text=True).strip()
    installer = source / "tools" / "install_libraries.py"
    if installer.exists():
        # From 0.7.0 on, a commit pins its libraries, and its CMake files find them.
        subprocess.run([sys.executable, "-B", installer, triplet], check=True, stdout=sys.stderr)
        return []
    prefixes = library_prefixes(triplet)
    # Not every target of an old commit declares the libraries whose headers it includes.
    flags = " ".join(f"-isystem {prefix}/include" for prefix in prefixes)
    # 0.1.0 uses CMake's FindBoost, which expects these variables. The old order of the ngtcp2
    # libraries is wrong for archives, which mold accepts.
    return ["-DBoost_json_FOUND=ON", "-DBoost_url_FOUND=ON", "--no-warn-unused-cli",
            "-DCMAKE_EXE_LINKER_FLAGS=-fuse-ld=mold", f"-DCMAKE_PREFIX_PATH={';'.join(prefixes)}",
            f"-DCMAKE_CXX_FLAGS={flags}"]


def configure(source, tree):
    """Each commit selects its own compiler: gcc up to 0.7.0."""
    subprocess.run(["env", "-u", "CXX", "cmake", "-S", source, "-B", tree, "-G", "Ninja",
                    "-DPREDASTORE_UNITY=ON", "-DPREDASTORE_TESTS=OFF",
                    *prepare_libraries(source)], check=True, stdout=subprocess.DEVNULL)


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


if __name__ == "__main__":
    print(build(sys.argv[1]))
