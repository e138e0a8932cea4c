#!/usr/bin/env python3
"""Reject outdated components of a release, and archive the sources that their licences require.

`libraries` needs only a configured build tree, and `components` needs the finished packages.
It reads Debian's current indexes into a temporary directory, so it needs no root.
"""
import argparse
import dataclasses
import json
import platform
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
KEYRING = "/usr/share/keyrings/debian-archive-keyring.gpg"
README = """\
These are the sources of the bundled components under the GPL, the LGPL and the MPL.

debian/  Debian's source packages. Unpack one with `dpkg-source --extract FILE.dsc`.
conda/   conda-forge's recipes and patches for the GCC runtime. They apply to the GCC release at
         https://ftp.gnu.org/gnu/gcc, whose address and checksum are in each recipe.
"""


@dataclasses.dataclass(frozen=True, order=True)
class Source:
    kind: str  # the type of the package URL
    name: str
    version: str
    spdx: str


def output(*command: str | Path, cwd: Path | None = None) -> str:
    done = subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"audit: {command[0]} failed:\n{(done.stdout + done.stderr)[-3000:]}")
    return done.stdout


def read_sources(sbom: Path) -> Iterator[Source]:
    for each in json.loads(sbom.read_text())["components"]:
        kind = each["purl"].removeprefix("pkg:").split("/")[0]
        name, version = each["name"], each["version"]
        if kind == "deb":
            _, name, version = each["description"].split()
        yield Source(kind, name, version, "".join(one["expression"] for one in each["licenses"]))


def system_sources_list() -> str:
    """The source suites of this Debian release, at the mirrors that apt has used."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    targets = output("apt-get", "indextargets", "--format", "$(REPO_URI) $(CODENAME)",
                     "Created-By: Packages", "Origin: Debian", "Component: main")
    suites = set(re.findall(rf"(?m)^\S+ {release}(?:-updates|-security)?$", targets))
    if not any(suite.endswith("-security") for suite in suites):
        sys.exit(f"audit: apt has no index of {release}-security. Add that suite to its sources "
                 "if it is missing, and run `apt-get update`.")
    return "".join(f"deb-src [signed-by={KEYRING}] {suite} main\n" for suite in sorted(suites))


def fetch_indexes(sources_list: str, work: Path) -> list[str]:
    """Returns the options with which apt uses them."""
    (work / "lists/partial").mkdir(parents=True)
    (work / "sources.list").write_text(sources_list)
    options = [f"-oDir::Etc::SourceList={work}/sources.list", "-oDir::Etc::SourceParts=-",
               f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}",
               "-oAcquire::GzipIndexes=false"]
    output("apt-get", *options, "--error-on=any", "update")
    return options


def is_newer(version: str, than: str) -> bool:
    command = ["dpkg", "--compare-versions", version, "gt", than]
    return subprocess.run(command, check=False).returncode == 0


def outdated_in_debian(sources: list[Source], apt: list[str]) -> Iterator[str]:
    records = output("apt-cache", *apt, "--only-source", "showsrc", *(s.name for s in sources))
    offered = re.findall(r"(?ms)^Package: (\S+)$.*?^Version: (\S+)$", records)
    for source in sources:
        versions = [version for name, version in offered if name == source.name]
        if newer := [version for version in versions if is_newer(version, source.version)]:
            yield (f"{source.name} {source.version} is outdated: Debian has {newer[-1]}. "
                   "Run scripts/release with --upgrade.")
        elif source.version not in versions:
            yield (f"{source.name} {source.version} is not part of this Debian release. "
                   "Build on a system without packages from other suites.")


def outdated_in_conda(sources: list[Source], work: Path) -> Iterator[str]:
    """Only a patch release counts: a new minor version needs a maintainer's decision."""
    for source in sources:
        series = ".".join(source.version.split(".")[:2])
        plan = output("micromamba", "create", "--dry-run", "--json", "--yes", "--no-deps",
                      "--override-channels", "--channel=conda-forge", "--prefix", work / "conda",
                      f"{source.name}={series}")
        newest, = (each["version"] for each in json.loads(plan)["actions"]["LINK"])
        if is_newer(newest, source.version):
            yield (f"{source.name} {source.version} is outdated: conda-forge has {newest}. "
                   "Update the pin in tools/conda_prefix or tools/install_libraries.py.")


def unpinned(manifest: Path) -> Iterator[str]:
    is_pinned = {"ngtcp2": False, "rocksdb": False}
    is_pinned |= {each["name"]: each["pinned"] for each in json.loads(manifest.read_text())}
    for name in (name for name in is_pinned if not is_pinned[name]):
        yield (f"the program lacks the {name} that tools/install_libraries.py pins. Check that "
               "version's availability, run scripts/install_dependencies, and build again.")


def outdated_ngtcp2(manifest: Path, sources_list: str, work: Path) -> Iterator[str]:
    """ngtcp2 has no stable series, so it is compared with Debian testing, on the same mirror."""
    release = platform.freedesktop_os_release()["VERSION_CODENAME"]
    apt = fetch_indexes(sources_list.replace(f" {release} main", " testing main"), work)
    records = output("apt-cache", *apt, "--only-source", "showsrc", "ngtcp2")
    offered = re.findall(r"(?m)^Version: (?:\d+:)?([\d.]+)", records)
    for each in json.loads(manifest.read_text()):
        if each["name"] != "ngtcp2":
            continue
        if newer := [version for version in offered if is_newer(version, each["version"])]:
            yield (f"ngtcp2 {each['version']} is outdated: Debian testing has {newer[-1]}. "
                   "Update the pin in tools/install_libraries.py.")


def conda_recipe(source: Source) -> Path:
    for record in ROOT.glob(f"build/conda/*/conda-meta/{source.name}-{source.version}-*.json"):
        recipe = Path(json.loads(record.read_text())["extracted_package_dir"], "info/recipe")
        if recipe.is_dir():
            return recipe
    sys.exit(f"audit: micromamba's cache has no recipe of {source.name}. Delete build/conda, and "
             "run scripts/release again.")


def write_archive(file: Path, sources: list[Source], apt: list[str], work: Path) -> None:
    tree = work / file.stem
    (tree / "debian").mkdir(parents=True)
    (tree / "README").write_text(README)
    for source in sources:
        if source.kind == "deb":
            output("apt-get", *apt, "--only-source", "--download-only", "source",
                   f"{source.name}={source.version}", cwd=tree / "debian")
        elif source.kind == "conda" and "GCC-exception" in source.spdx:
            # Section 6d of version 3 of the GPL allows directions to another server.
            shutil.copytree(conda_recipe(source), tree / "conda" / source.name)
        else:
            sys.exit(f"audit: {source.name} is under {source.spdx}. Add a way to fetch its sources "
                     "to packaging/audit.py.")
    output("tar", "--create", "--file", file, "--dereference", "--sort=name", "--owner=0",
           "--group=0", "--directory", work, tree.name)


def reject(problems: list[str]) -> None:
    if problems:
        sys.exit("\n".join(f"audit: {problem}" for problem in problems))


def audit_libraries(manifest: Path, is_tagged: bool, mirrors: str, work: Path) -> None:
    if not manifest.is_file():
        sys.exit(f"audit: {manifest} not found. Name a build tree of this version.")
    reject(list(unpinned(manifest)))
    outdated = list(outdated_ngtcp2(manifest, mirrors, work))
    if not is_tagged:
        reject(outdated)
    # ngtcp2 has a release every month, which can appear between a rehearsal and the tag.
    for problem in outdated:
        print(f"audit: warning: {problem} The tagged release continues.", file=sys.stderr)


def audit_components(sboms: list[Path], archive: Path, mirrors: str, work: Path) -> None:
    sources = sorted({source for sbom in sboms for source in read_sources(sbom)})
    apt = fetch_indexes(mirrors, work)
    reject([*(f"the licence of {each.name} is unknown. Add it to packaging/licences/spdx.toml."
              for each in sources if not each.spdx),
            *outdated_in_debian([each for each in sources if each.kind == "deb"], apt),
            *outdated_in_conda([each for each in sources if each.kind == "conda"], work)])
    copyleft = [each for each in sources if re.search("GPL|MPL", each.spdx)]
    write_archive(archive, copyleft, apt, work)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sources-list", type=Path, help="replaces the system's Debian mirrors")
    commands = parser.add_subparsers(dest="command", required=True)
    libraries = commands.add_parser("libraries", help="check the pinned libraries")
    libraries.add_argument("manifest", type=Path, help="the build's libraries.json")
    libraries.add_argument("--tagged", action="store_true", help="only warn of a newer ngtcp2")
    components = commands.add_parser("components", help="check the packages, and archive sources")
    components.add_argument("sboms", nargs="+", type=Path, metavar="SBOM")
    components.add_argument("--out", type=Path, required=True, help="the archive to create")
    options = parser.parse_args()
    mirrors = options.sources_list.read_text() if options.sources_list else system_sources_list()
    with tempfile.TemporaryDirectory() as work:
        if options.command == "libraries":
            audit_libraries(options.manifest, options.tagged, mirrors, Path(work))
        else:
            audit_components(options.sboms, options.out, mirrors, Path(work))


if __name__ == "__main__":
    main()
