#!/usr/bin/env python3
"""Records and verifies the profile of `scripts/build --profiled`.

  record   run the training load on the instrumented program in TREE
  load     add one run of the load, in the current network namespace
  verify   fail unless the compiler has used the profile
"""
import argparse
import os
import pathlib
import random
import socket
import subprocess
import sys
import tempfile

# Small requests dominate, because large ones spend their time in libraries and in the kernel.
LOADS = (
    "put --size 4KiB --concurrency 16 --duration 4s",
    "get --size 4KiB --concurrency 16 --duration 4s --objects 200",
    "mixed --size 4KiB:40,64KiB:40,1MiB:20 --duration 4s --objects 100 --payload signed",
    "put --size 32MiB --concurrency 2 --duration 3s",
    "get --size 32MiB --concurrency 2 --duration 3s --objects 4",
    "ranged --size 8MiB --duration 1s --objects 4",
    "multipart --size 16MiB --part-size 8MiB --concurrency 2 --duration 1s",
    "copy --size 1MiB --duration 1s --objects 8",
    "mixed --size 64KiB:80,4MiB:20 --duration 1s --objects 16 --sse AES256",
    "list --size 0 --duration 1s --objects 1000",
)
MTUS = (1500, 65536)  # QUIC divides its large packets only on the first path
BUSY_FOLDERS = ("http", "net", "s3")


def free_demo_port() -> int:
    """An S3 port for which all ports of three nodes are free, and below the ephemeral range."""
    for first in random.sample(range(12000, 30000), 100):
        try:
            for port in (first + node - offset for node in range(3) for offset in (0, 1200, 1300)):
                for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                    with socket.socket(type=kind) as probe:
                        probe.bind(("127.0.0.1", port))
        except OSError:
            continue
        return first
    sys.exit("build_profile: no ports are free on 127.0.0.1")


def load(tree: pathlib.Path) -> None:
    with tempfile.TemporaryDirectory(dir=tree) as work:
        def run(command: str, **variables: str) -> None:
            subprocess.run([tree / "predastore", *command.split(), "--dir", f"{work}/demo"],
                           check=True, timeout=600, stdout=subprocess.DEVNULL,
                           env={"PATH": os.environ["PATH"], **variables})

        run(f"demo --detach --s3-port {free_demo_port()}")
        try:
            for options in LOADS:
                run(f"bench {options} --warm-up 0s", GCOV_PREFIX=work)  # omits the client's profile
        finally:
            before = profile_times(tree)
            run("demo stop", GCOV_PREFIX=work)
    if profile_times(tree) == before:
        sys.exit(f"build_profile: the servers wrote no profile. {tree} needs "
                 "PREDASTORE_PROFILE=record, and they must exit normally.")


def profile_times(tree: pathlib.Path) -> dict[pathlib.Path, int]:
    return {path: path.stat().st_mtime_ns for path in (tree / "src").rglob("*.gcda")}


def record(tree: pathlib.Path) -> None:
    for path in profile_times(tree):
        path.unlink()
    unshare = ["unshare", "--net", *(["--map-root-user"] if os.geteuid() else [])]
    for mtu in MTUS:
        isolated = [*unshare, "sh", "-ec", f'ip link set lo up mtu {mtu}; exec "$@"', "sh"]
        if subprocess.run([*isolated, "true"], check=False).returncode != 0:
            print("No network namespace is available. Training on this host.", flush=True)
            load(tree)
            return
        print(f"Training with an MTU of {mtu}.", flush=True)
        subprocess.run([*isolated, sys.executable, __file__, "load", tree], check=True)


def verify(tree: pathlib.Path) -> None:
    """gcc places a function in .text.hot only if a profile shows that it runs often."""
    for folder in BUSY_FOLDERS:
        objects = (tree / f"src/CMakeFiles/predastore_{folder}.dir").rglob("*.o")
        if not any(b".text.hot" in path.read_bytes() for path in objects):
            sys.exit(f"build_profile: the folder {folder} was compiled without a profile. "
                     "See the compiler's warnings.")


def main() -> None:
    steps = {"record": record, "load": load, "verify": verify}
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("step", choices=steps)
    parser.add_argument("tree", metavar="TREE", type=pathlib.Path)
    options = parser.parse_args()
    try:
        steps[options.step](options.tree.resolve())
    except subprocess.SubprocessError as error:
        sys.exit(f"build_profile: {error}")


if __name__ == "__main__":
    main()
