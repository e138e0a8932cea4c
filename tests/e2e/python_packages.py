"""Virtual environments for the large packages that only one test or benchmark needs."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def install(name: str, *packages: str, debian: bool = False) -> pathlib.Path:
    """Returns the directory of the programs. It may download, so call it with network access.

    `debian` selects Debian's Python instead of the version that the project targets.
    """
    prefix = ROOT / "build/python" / name
    options = ["--debian"] if debian else []
    command = [ROOT / "tools/python_env", *options, prefix, "--no-compile", *packages]
    subprocess.run(command, check=True)
    return prefix / "bin"
