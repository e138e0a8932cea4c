#!/usr/bin/env python3
"""Add the shared libraries, their licences and an SBOM to a tree, and print the glibc it needs.

Libraries are found by reading ELF headers, so the program may be for another architecture.
"""
import argparse
import dataclasses
import gzip
import json
import platform
import re
import shutil
import subprocess
import sys
import tomllib
from pathlib import Path
from urllib.parse import quote

PORTABLE_GLIBC = (2, 34)
GLIBC_LIBRARY = re.compile(r"(ld-linux.*|lib(c|dl|m|pthread|resolv|rt))\.so\.\d+")
RUNTIME_PACKAGES = {"libstdc++.so.6": "libstdcxx", "libgcc_s.so.1": "libgcc"}
OPENSSL_LIBRARIES = ("libcrypto.so.3", "libssl.so.3")
KAFKA_LIBRARIES = ("librdkafka.so.1", "libsasl2.so.3")
# Header-only or statically linked.
COMPILED_IN = ("libcli11-dev", "libjemalloc-dev", "libprotobuf-dev", "libtomlplusplus-dev")
# The same, unless the build used this library of tools/install_libraries.py.
UNLESS_PINNED = {"libboost1.83-dev": "boost", "libboost-url1.83-dev": "boost",
                 "librocksdb-dev": "rocksdb"}
SPDX_TABLE = tomllib.loads((Path(__file__).parent / "licences/spdx.toml").read_text())
SPDX = {name: expression for expression, names in SPDX_TABLE.items() for name in names}
# The npm packages in the console's bundle, and their files in licences/.
CONSOLE_PACKAGES = {"preact": "preact", "uplot": "uplot", "@fontsource-variable/inter": "inter"}
COMMON_LICENCES = Path("/usr/share/common-licenses")
CA_BUNDLE = "etc/ssl/certs/ca-certificates.crt"
NOTICE = """\
Predastore includes the components below. Each has a file with its licence in this directory.
The texts that those files cite from /usr/share/common-licenses are in common/.

A published release has the file predastore-VERSION-sources-ARCHITECTURE.tar for the components
under the GPL, the LGPL and the MPL. If you redistribute this build, those licences require you to
provide or offer their sources. The sources of every Debian version are also at
https://snapshot.debian.org, and those of GCC at https://ftp.gnu.org/gnu/gcc. Libraries under the
LGPL are linked dynamically: you may replace them in lib/predastore.

"""


@dataclasses.dataclass(frozen=True, order=True)
class Component:
    name: str
    version: str
    source: str
    licence: Path
    package_url: str
    spdx: str  # empty if it is unknown, which audit.py rejects


def output(*command: str | Path) -> str:
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def find_libraries(programs: list[Path], system: Path, replaced: dict[str, Path]) -> list[Path]:
    """Returns the direct and indirect dependencies, from `replaced` or else from `system`."""
    found: dict[str, Path] = {}
    pending = list(programs)
    while pending:
        user = pending.pop()
        for name in re.findall(r"\(NEEDED\).*\[(.+)\]", output("readelf", "--dynamic", user)):
            if name in found:
                continue
            found[name] = replaced.get(name, system / name)
            if not found[name].exists():
                sys.exit(f"bundle: {user.name} needs {found[name]}, which is not installed")
            pending.append(found[name])
    return list(found.values())


def required_glibc(file: Path) -> tuple[int, int]:
    versions = re.findall(r"Name: GLIBC_(\d+)\.(\d+)", output("readelf", "--version-info", file))
    return max(((int(major), int(minor)) for major, minor in versions), default=(2, 0))


def owning_packages(libraries: list[Path]) -> list[str]:
    # dpkg records each file under either /lib or /usr/lib, so half of these lookups fail.
    paths = [str(library.resolve()) for library in libraries]
    command = ["dpkg-query", "--search", *paths, *(path.removeprefix("/usr") for path in paths)]
    found = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    owners = {f"/usr{path}": name for name, path in re.findall(r"(?m)^(\S+): (?:/usr)?(.+)", found)}
    if unknown := set(paths) - set(owners):
        sys.exit(f"bundle: cannot find the licence of {min(unknown)}: no Debian package owns it")
    return list(owners.values())


def debian_runtime(library: Path, program: Path) -> Path:
    """A newer GCC can redirect the link libstdc++.so.6 to a file whose licence is unknown."""
    package = output("dpkg-query", "--search", library).partition(": ")[0]
    listed = output("dpkg-query", "--listfiles", package)
    file = Path(re.findall(r"(?m)^/.*/libstdc\+\+\.so\.6\.[\d.]+$", listed)[0])
    needed, provided = ({*re.findall(r"Name: ((?:GLIBCXX|CXXABI)_[\d.]+)",
                                     output("readelf", "--version-info", each))}
                        for each in (program, file))
    if missing := needed - provided:
        sys.exit(f"bundle: {program.name} needs {min(missing)}, which Debian's {file} lacks. "
                 "Build it with clang 19.")
    return file


def debian_components(packages: list[str]) -> set[Component]:
    rows = output("dpkg-query", "--show", "--showformat",
                  "${Package}\t${Version}\t${source:Package}\t${source:Version}\n", *packages)
    release = platform.freedesktop_os_release()["VERSION_ID"]
    # Debian's advisories name the source package.
    return {Component(name, version, f"Debian {source} {source_version}",
                      Path("/usr/share/doc", name, "copyright"),
                      f"pkg:deb/debian/{quote(name)}@{quote(version)}"
                      f"?distro=debian-{release}&upstream={quote(source)}", SPDX.get(source, ""))
            for name, version, source, source_version in map(str.split, rows.splitlines())}


def conda_component(prefix: Path, name: str, project: str, licence: Path) -> Component:
    record = json.loads(next(prefix.glob(f"conda-meta/{name}-[0-9]*.json")).read_text())
    return Component(name, record["version"], f"{project}, conda-forge build {record['build']}",
                     licence, f"pkg:conda/{name}@{record['version']}?build={record['build']}"
                     "&channel=conda-forge", record["license"])


def compiled_components(manifest: Path) -> set[Component]:
    pinned = json.loads(manifest.read_text())
    names = {each["name"] for each in pinned}
    packages = [package for package, name in UNLESS_PINNED.items() if name not in names]
    return debian_components([*COMPILED_IN, *packages]) | {
        Component(each["name"], each["version"], each["source"], Path(each["licence"]),
                  each["purl"], each["spdx"]) for each in pinned}


def conda_libraries(runtime: Path | None, openssl: Path | None,
                    rdkafka: Path | None) -> tuple[dict[str, Path], set[Component]]:
    """Returns the libraries that replace those of the system, and their components."""
    libraries: dict[str, Path] = {}
    components: set[Component] = set()
    if runtime:
        licence = runtime / "share/licenses/gcc-libs/RUNTIME.LIBRARY.EXCEPTION"
        for library, package in RUNTIME_PACKAGES.items():
            libraries[library] = runtime / "lib" / library
            components.add(conda_component(runtime, package, "GCC", licence))
    if openssl:
        libraries |= {library: openssl / "lib" / library for library in OPENSSL_LIBRARIES}
        # On another host, any user might be able to create the path of the build directory.
        if b'OPENSSLDIR: "/usr/lib/ssl"' not in libraries["libcrypto.so.3"].read_bytes():
            sys.exit(f"bundle: the OpenSSL in {openssl} does not use /usr/lib/ssl. Delete that "
                     "directory, and run `tools/conda_prefix openssl`.")
        licence = COMMON_LICENCES / "Apache-2.0"
        components.add(conda_component(openssl, "openssl", "OpenSSL", licence))
    if rdkafka:
        libraries |= {library: rdkafka / "lib" / library for library in KAFKA_LIBRARIES}
        licence = rdkafka / "share/doc/librdkafka/LICENSES.txt"
        components.add(conda_component(rdkafka, "librdkafka", "librdkafka", licence))
        licence = Path("/usr/share/doc/libsasl2-2/copyright")  # of the same upstream version
        components.add(conda_component(rdkafka, "cyrus-sasl", "Cyrus SASL", licence))
    return libraries, components


def console_components() -> set[Component]:
    here = Path(__file__).parent
    versions = json.loads((here.parent / "console/package.json").read_text())["dependencies"]
    return {Component(name, versions[package], f"npm package {package}", here / "licences" / name,
                      f"pkg:npm/{quote(package)}@{versions[package]}", SPDX[name])
            for package, name in CONSOLE_PACKAGES.items()}


def write_texts(directory: Path, sources: dict[str, Path]) -> None:
    """Copies each source under its name. Long texts are compressed, and repeated ones linked."""
    directory.mkdir(parents=True)
    written: dict[bytes, str] = {}
    for name, source in sorted(sources.items()):
        text = source.read_bytes()
        is_compressed = len(text) > 4096  # Debian's threshold for documentation
        file = directory / (f"{name}.gz" if is_compressed else name)
        if written.setdefault(text, file.name) != file.name:
            file.symlink_to(written[text])
        else:
            file.write_bytes(gzip.compress(text, mtime=0) if is_compressed else text)


def write_licences(directory: Path, components: set[Component]) -> None:
    write_texts(directory, {component.name: component.licence for component in components})
    write_texts(directory / "common", {file.name: file for file in COMMON_LICENCES.iterdir()})
    shutil.copyfile(Path(__file__).parent.parent / "LICENSE", directory / "predastore")
    table = "".join(f"{component.name:<28} {component.version:<32} {component.source}\n"
                    for component in sorted(components))
    (directory / "README").write_text(NOTICE + table)


def write_sbom(file: Path, version: str, components: set[Component]) -> None:
    program = {"type": "application", "name": "predastore", "version": version,
               "licenses": [{"license": {"id": "Apache-2.0"}}]}
    libraries = [{"type": "library", "name": each.name, "version": each.version,
                  "description": each.source, "purl": each.package_url,
                  "licenses": [{"expression": each.spdx}] if each.spdx else []}
                 for each in sorted(components)]
    sbom = {"bomFormat": "CycloneDX", "specVersion": "1.5", "version": 1,
            "metadata": {"component": program}, "components": libraries}
    file.write_text(json.dumps(sbom, indent=1) + "\n")


def add_system_files(root: Path, program: Path, glibc: list[Path]) -> None:
    """Adds what a host would provide: glibc, its loader and the CA certificates."""
    loader, = re.findall(r"interpreter: /(.+)\]", output("readelf", "--program-headers", program))
    for library in glibc:
        is_loader = library.name == Path(loader).name
        target = root / (loader if is_loader else library.relative_to("/"))
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(library, target)
    # The bundle of the build host may contain private CAs, so use Mozilla's list only.
    certificates = sorted(Path("/usr/share/ca-certificates/mozilla").iterdir())
    (root / CA_BUNDLE).parent.mkdir(parents=True)
    (root / CA_BUNDLE).write_text("\n".join(path.read_text() for path in certificates))


def add_tools(root: Path, system: Path, packages: list[str]) -> list[str]:
    """Adds the programs of Debian packages and their libraries. Returns all packages used."""
    listed = output("dpkg-query", "--listfiles", *packages)
    files = [Path(path) for path in re.findall(r"(?m)^(?:/usr)?/bin/.+", listed)]
    for file in files:
        shutil.copy(file, root / "usr/bin", follow_symlinks=False)
    programs = [file for file in files if file.read_bytes().startswith(b"\x7fELF")]
    libraries = find_libraries(programs, system, {})
    copied = []
    for library in libraries:
        target = root / library.relative_to("/")
        if (root / "usr/lib/predastore" / library.name).exists():
            target.symlink_to(f"../predastore/{library.name}")
        else:
            shutil.copy(library, target)
            copied.append(library)
    return [*packages, *owning_packages(copied)]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("tree", type=Path, help="the directory that contains bin/predastore")
    parser.add_argument("--version", required=True, help="the version of the program")
    parser.add_argument("--triplet", required=True, help="for example x86_64-linux-gnu")
    parser.add_argument("--rpath", required=True, help="the path of lib/predastore at run time")
    parser.add_argument("--libraries", type=Path, required=True, help="the build's libraries.json")
    kind = parser.add_mutually_exclusive_group()
    kind.add_argument("--runtime", type=Path,
                      help="take the C++ runtime from this conda prefix, and enforce glibc 2.34")
    kind.add_argument("--root", type=Path, help="add glibc and CA certificates to this image root")
    parser.add_argument("--openssl", type=Path, help="take OpenSSL from this conda prefix")
    parser.add_argument("--rdkafka", type=Path, help="take librdkafka from this conda prefix")
    parser.add_argument("--tools", nargs="+", metavar="PACKAGE",
                        help="with --root: add the programs of these Debian packages")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    program = options.tree / "bin/predastore"
    system = Path("/usr/lib", options.triplet)
    replaced, components = conda_libraries(options.runtime, options.openssl, options.rdkafka)
    found = find_libraries([program], system, replaced)
    glibc = [library for library in found if GLIBC_LIBRARY.fullmatch(library.name)]
    bundled = [library for library in found if library not in glibc]

    version, user = max((required_glibc(file), file) for file in [program, *bundled])
    if options.runtime and version > PORTABLE_GLIBC:
        sys.exit(f"bundle: {user.name} needs glibc {version[0]}.{version[1]}, which is too new for "
                 "a portable build. Build on Debian 12, or pass --native to scripts/package.")

    directory = options.tree / "lib/predastore"
    directory.mkdir(parents=True)
    sources = [debian_runtime(library, program) if library == system / "libstdc++.so.6" else library
               for library in bundled]
    for library, source in zip(bundled, sources, strict=True):
        shutil.copyfile(source, directory / library.name)
    output(f"{options.triplet}-strip", "--strip-unneeded", "--remove-section=.comment", program,
           *(directory / name for name in {*RUNTIME_PACKAGES, *replaced}))
    # Unlike RUNPATH, RPATH also applies to indirect dependencies.
    output("patchelf", "--force-rpath", "--set-rpath", options.rpath, program)

    packages = owning_packages([lib for lib in sources if lib.parent == system])
    if options.root:
        add_system_files(options.root, program, glibc)
        packages += ["libc6", "ca-certificates"]
        if options.tools:
            packages += add_tools(options.root, system, options.tools)
    components |= debian_components(packages) | console_components()
    components |= compiled_components(options.libraries)
    licences = options.tree / "share/doc/predastore/licences"
    write_licences(licences, components)
    write_sbom(licences / "sbom.cdx.json", options.version, components)
    print(*version, sep=".")


if __name__ == "__main__":
    main()
