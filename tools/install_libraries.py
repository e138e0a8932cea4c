#!/usr/bin/python3
"""Installs pinned static builds of the libraries that are too old in Debian, once per machine.

scripts/install_dependencies runs it. See docs/internals/building.md.
"""
import argparse
import dataclasses
import fcntl
import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path("/opt/predastore-libraries")
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"


@dataclasses.dataclass(frozen=True)
class Library:
    name: str
    version: str
    spdx: str
    source: str
    sha256: str
    pool_file: str = ""  # the same file in Debian's archive
    revision: int = 1  # raise it when the recipe changes
    purl: str = ""
    pinned: bool = True

    def prefix(self, triplet: str) -> Path:
        return ROOT / triplet / f"{self.name}-{self.version}-{self.revision}"


BOOST = Library(
    "boost", "1.83.0", "BSL-1.0",
    "https://deb.debian.org/debian/pool/main/b/boost1.83/boost1.83_1.83.0.orig.tar.xz",
    "404df4b4072fc7f2d4483d4fc2d61ff6f554dd80c9a812652684d5952e881c91",
    "pool/main/b/boost1.83/boost1.83_1.83.0.orig.tar.xz")
NGTCP2 = Library(
    "ngtcp2", "1.25.0", "MIT",
    "https://github.com/ngtcp2/ngtcp2/releases/download/v1.25.0/ngtcp2-1.25.0.tar.xz",
    "2a34d2484ba17847a5d11965704e9dd0fac4c6d8efc75ffe1ec7de66d8c6b6fb",
    "pool/main/n/ngtcp2/ngtcp2_1.25.0.orig.tar.xz")
# For machines that reach only a Debian mirror, while Debian has not packaged the version above.
NGTCP2_OF_DEBIAN = dataclasses.replace(
    NGTCP2, version="1.24.0", pinned=False,
    source="https://github.com/ngtcp2/ngtcp2/releases/download/v1.24.0/ngtcp2-1.24.0.tar.xz",
    sha256="7fa5ec2be0f0cbed8bc4ec89c0787dfa9d8ce678f1ed9477c52f30eb1a591207",
    pool_file="pool/main/n/ngtcp2/ngtcp2_1.24.0.orig.tar.xz")
# The checksum is that of conda-forge's package for x86-64. Elsewhere, only the version is pinned.
ROCKSDB = Library(
    "rocksdb", "9.11.2", "Apache-2.0",
    "https://github.com/facebook/rocksdb/archive/refs/tags/v9.11.2.tar.gz",
    "335819ba4c6e8d3db2f491533c616ae845c7ca58dfd7fc77721325e9a9bb1377")
ROCKSDB_BUILD = "*_0_default"

BOOST_CONFIG = """\
get_filename_component(boost_root "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
foreach(part json url)
  if(NOT TARGET Boost::${part})
    add_library(Boost::${part} STATIC IMPORTED)
    set_target_properties(Boost::${part} PROPERTIES
      IMPORTED_LOCATION "${boost_root}/lib/libboost_${part}.a"
      INTERFACE_INCLUDE_DIRECTORIES "${boost_root}/include")
  endif()
endforeach()
"""
BOOST_VERSION_CONFIG = f"""\
set(PACKAGE_VERSION {BOOST.version})
if(NOT PACKAGE_FIND_VERSION VERSION_GREATER PACKAGE_VERSION)
  set(PACKAGE_VERSION_COMPATIBLE TRUE)
endif()
"""

# Given the triplet and a work directory, it fills `out` there, and returns what it has used.
Recipe = Callable[[str, Path], Library]


class InstallError(Exception):
    pass


def notice(text: str) -> None:
    print(f"install_libraries: {text}", file=sys.stderr)


def run(*command: str | Path, cwd: Path | None = None) -> str:
    try:
        done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False,
                              env=os.environ | {"LC_ALL": "C"})
    except FileNotFoundError:
        raise InstallError(f"{command[0]} is not on PATH") from None
    if done.returncode != 0:
        raise InstallError(f"{command[0]} failed:\n{(done.stdout + done.stderr)[-3000:].strip()}")
    return done.stdout.strip()


def run_as_owner(*command: str | Path) -> None:
    is_writable = os.access(ROOT if ROOT.exists() else ROOT.parent, os.W_OK)
    run(*([] if is_writable else ["sudo"]), *command)


def debian_mirror() -> str:
    """Reads apt's configuration only: a container may have no package lists."""
    targets = run("apt-get", "indextargets", "--no-release-info", "--format",
                  "$(SITE) $(RELEASE) $(COMPONENT)", "Created-By: Packages")
    sites: list[str] = re.findall(r"(?m)^(\S+) (?:bookworm|trixie|(?:old)*stable) main$", targets)
    # Other vendors use the same suite names, but have no suite of updates.
    return next((site for site in sites if re.search(rf"{re.escape(site)} \w+-updates ", targets)),
                sites[0] if sites else "https://deb.debian.org/debian")


def download(library: Library, file: Path) -> None:
    """apt's downloader uses the machine's proxy settings, and verifies the checksum."""
    errors = []
    for url in (f"{debian_mirror()}/{library.pool_file}", library.source):
        try:
            run("/usr/lib/apt/apt-helper", "download-file", url, file, f"SHA256:{library.sha256}")
            return
        except InstallError as error:
            errors.append(str(error))
    raise InstallError("\n".join(errors))


def find_in_testing(library: Library, work: Path) -> Library:
    """Reads the signed source index of Debian testing, without changing apt's own state."""
    mirror = debian_mirror()
    (work / "lists/partial").mkdir(parents=True)
    (work / "testing.list").write_text(f"deb-src [signed-by={KEYRING}] {mirror} testing main\n")
    options = [f"-oDir::Etc::SourceList={work}/testing.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}"]
    run("apt-get", *options, "--error-on=any", "update")
    records = run("apt-cache", *options, "--only-source", "showsrc", library.name)
    files = re.findall(r"(?m)^ (\w{64}) \d+ (\S+_(\d\S*)\.orig\.tar\.\w+)$", records)
    if not files:
        raise InstallError(f"Debian testing has no source of {library.name}")
    sha256, name, version = max(files, key=lambda file: [*map(int, re.findall(r"\d+", file[2]))])
    pool_file = str(Path(library.pool_file).with_name(name))
    return dataclasses.replace(library, version=version, source=f"{mirror}/{pool_file}",
                               sha256=sha256, pool_file=pool_file, pinned=False)


def download_pinned_or_current(library: Library, file: Path, *substitutes: Library) -> Library:
    """Debian's archive has only one version, and some machines reach no other server."""
    errors = []
    for used in (library, *substitutes):
        try:
            download(used, file)
            break
        except InstallError as error:
            errors.append(f"failed to download {used.name} {used.version}: {error}")
    else:
        notice("\n".join(errors))
        used = find_in_testing(library, file.parent)
        download(used, file)
    if errors:
        for cause in re.findall(r"(?m)^E: (Failed to fetch .*)", errors[0]):
            notice(cause)
        notice(f"failed to download {library.source}, so builds use Debian's {used.name} "
               f"{used.version}. scripts/release rejects it. To retry, delete the directory above")
    return used


def compiler_flags(work: Path) -> list[str]:
    return ["-O2", "-fPIC", "-D_FORTIFY_SOURCE=2", "-fstack-protector-strong",
            "-fstack-clash-protection", "-fno-omit-frame-pointer", f"-ffile-prefix-map={work}/="]


def build_boost(triplet: str, work: Path) -> Library:
    out = work / "out"
    download(BOOST, work / "source")
    run("tar", "--extract", "--file=source", "--no-same-owner", "--no-same-permissions",
        r"--transform=s,^boost/libs/\(numeric/\)\?[^/]*/include,out/include,", "--wildcards",
        "boost/libs/*/include/boost", "boost/libs/url/src", "boost/libs/json/src",
        "boost/LICENSE_1_0.txt", cwd=work)
    shutil.copyfile(work / "boost/LICENSE_1_0.txt", out / "LICENSE")
    # clang rejects this header's out-of-range enum constants. Debian selects the same branch.
    header = out / "include/boost/mpl/aux_/integral_wrapper.hpp"
    header.write_text(header.read_text().replace("BOOST_WORKAROUND(__EDG_VERSION__, <= 243)", "1"))
    config = out / "lib/cmake/Boost"
    config.mkdir(parents=True)
    (config / "BoostConfig.cmake").write_text(BOOST_CONFIG)
    (config / "BoostConfigVersion.cmake").write_text(BOOST_VERSION_CONFIG)

    def compile_part(part: str) -> None:
        sources = sorted((work / "boost/libs" / part / "src").rglob("*.cpp"))
        (work / f"{part}.cc").write_text("".join(f'#include "{file}"\n' for file in sources))
        run(f"{triplet}-g++", "-std=c++20", *compiler_flags(work), "-DNDEBUG", "-DBOOST_URL_SOURCE",
            f"-I{out}/include", "-c", f"{part}.cc", cwd=work)
        run(f"{triplet}-ar", "rcs", out / f"lib/libboost_{part}.a", work / f"{part}.o")

    with ThreadPoolExecutor() as pool:
        list(pool.map(compile_part, ("json", "url")))
    return BOOST


def build_ngtcp2(triplet: str, work: Path) -> Library:
    used = download_pinned_or_current(NGTCP2, work / "source", NGTCP2_OF_DEBIAN)
    run("tar", "--extract", "--file=source", "--no-same-owner", "--strip-components=1", cwd=work)
    run("cmake", "-S", work, "-B", work / "build", "-GNinja", "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_SYSTEM_NAME=Linux", f"-DCMAKE_C_COMPILER={triplet}-gcc",
        f"-DCMAKE_C_FLAGS={' '.join(compiler_flags(work))}", "-DCMAKE_INSTALL_LIBDIR=lib",
        f"-DCMAKE_INSTALL_PREFIX={NGTCP2.prefix(triplet)}", "-DENABLE_LIB_ONLY=ON",
        "-DENABLE_SHARED_LIB=OFF", "-DENABLE_GNUTLS=ON", "-DENABLE_OPENSSL=OFF",
        "-DBUILD_TESTING=OFF")
    run("cmake", "--build", work / "build")
    run("cmake", "--install", work / "build", "--prefix", work / "out")
    shutil.copyfile(work / "COPYING", work / "out/LICENSE")
    return used


def unpack_rocksdb(triplet: str, work: Path) -> Library:
    processor = triplet.split("-")[0]
    conda, out = work / "conda", work / "out"
    run("micromamba", "create", "--yes", "--no-deps", "--override-channels",
        "--channel=conda-forge", f"--platform=linux-{processor.removeprefix('x86_')}",
        "--prefix", conda, f"rocksdb={ROCKSDB.version}={ROCKSDB_BUILD}")
    record = json.loads(next(conda.glob("conda-meta/rocksdb-*.json")).read_text())
    if processor == "x86_64" and record["sha256"] != ROCKSDB.sha256:
        raise InstallError(f"{record['fn']} does not have the pinned checksum")
    shutil.copytree(conda / "include", out / "include")
    (out / "lib").mkdir()
    archive = shutil.copyfile(conda / "lib/librocksdb.a", out / "lib/librocksdb.a")
    shutil.copyfile("/usr/share/common-licenses/Apache-2.0", out / "LICENSE")
    # conda-forge has a newer compiler, so check that Debian's libraries provide every symbol.
    run(f"{triplet}-g++", "-shared", "-Wl,--no-undefined,--require-defined=rocksdb_open", archive,
        "-lbz2", "-llz4", "-lsnappy", "-luring", "-lz", "-lzstd", "-o", work / "probe.so")
    purl = f"pkg:conda/rocksdb@{ROCKSDB.version}?build={record['build']}&channel=conda-forge"
    return dataclasses.replace(ROCKSDB, sha256=record["sha256"], purl=purl)


def install(library: Library, triplet: str, recipe: Recipe) -> None:
    """The prefix appears complete or not at all. Only the final copy needs privileges."""
    prefix = library.prefix(triplet)
    if prefix.exists():
        return
    run_as_owner("mkdir", "--parents", prefix.parent)
    lock = os.open(prefix.parent, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if prefix.exists():
            return
        notice(f"installing {prefix}")
        with tempfile.TemporaryDirectory() as work:
            used = recipe(triplet, Path(work))
            manifest = dataclasses.asdict(used) | {
                "prefix": str(prefix), "licence": str(prefix / "LICENSE"),
                "purl": used.purl or f"pkg:generic/{used.name}@{used.version}"}
            Path(work, "out/manifest.json").write_text(json.dumps(manifest))
            staged = f"{prefix}.partial"
            run_as_owner("rm", "--recursive", "--force", staged)
            run_as_owner("cp", "--recursive", "--no-preserve=mode", f"{work}/out", staged)
            run("sync", "--file-system", staged)
            run_as_owner("mv", "--no-target-directory", staged, prefix)
    finally:
        os.close(lock)


def install_all(triplet: str) -> None:
    if platform.freedesktop_os_release().get("VERSION_ID") == "12":
        install(BOOST, triplet, build_boost)
    install(NGTCP2, triplet, build_ngtcp2)
    if shutil.which("micromamba"):
        try:
            install(ROCKSDB, triplet, unpack_rocksdb)
        except InstallError as error:
            notice(f"builds use Debian's RocksDB, which scripts/release rejects, because {error}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("triplet", help="for example x86_64-linux-gnu")
    parser.add_argument("--prefix-of", metavar="NAME",
                        help="only print the directory of this library, if it is installed")
    options = parser.parse_args()
    if options.prefix_of:
        for library in (BOOST, NGTCP2, ROCKSDB):
            if library.name == options.prefix_of and library.prefix(options.triplet).exists():
                print(library.prefix(options.triplet))
        return
    os.umask(0o022)
    try:
        install_all(options.triplet)
    except InstallError as error:
        sys.exit(f"install_libraries: {error}\nThis step needs a Debian mirror, and root or sudo "
                 f"to write to {ROOT}. Run scripts/install_dependencies again when it has both.")


if __name__ == "__main__":
    main()
