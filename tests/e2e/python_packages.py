"""Virtual environments for the large packages that only one test or benchmark needs."""

import fcntl
import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[2]


def install(name: str, *packages: str) -> pathlib.Path:
    """Returns the directory of the programs. It may download, so call it with network access."""
    prefix = ROOT / "build/python" / name
    prefix.parent.mkdir(parents=True, exist_ok=True)
    marker = prefix / "installed"
    with prefix.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not marker.exists() or marker.read_text() != " ".join(packages):
            subprocess.run(["/usr/bin/python3", "-m", "venv", "--clear", prefix], check=True)
            options = ["--quiet", "--no-compile", "--disable-pip-version-check"]
            subprocess.run([prefix / "bin/pip", "install", *options, *packages], check=True)
            marker.write_text(" ".join(packages))
    return prefix / "bin"
