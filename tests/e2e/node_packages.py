"""The npm packages of the scripts in js/."""

import fcntl
import pathlib
import shutil
import subprocess

import harness


def install(name: str, script: str, *packages: str) -> pathlib.Path:
    """Returns a copy of the script next to its packages. Tests may call this concurrently.

    It may download, so call it with network access.
    """
    target = harness.ROOT / "build/node" / name
    target.mkdir(parents=True, exist_ok=True)
    source, copy = pathlib.Path(__file__).parent / "js" / script, target / script
    marker = target / "installed"
    with (target / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not marker.exists() or marker.read_text() != " ".join(packages):
            (target / "package.json").write_text('{"private": true}\n')
            options = ["--no-audit", "--no-fund", "--ignore-scripts", "--loglevel=error"]
            command = ["npm", "install", *options, *packages]
            subprocess.run(command, cwd=target, check=True, timeout=600)
            marker.write_text(" ".join(packages))
        if not copy.exists() or copy.read_bytes() != source.read_bytes():
            shutil.copy(source, copy)
    return copy


def install_sdk() -> pathlib.Path:
    """Returns js/client.mjs next to the AWS SDK."""
    names = ("client-s3", "lib-storage", "s3-request-presigner")
    return install("e2e-node", "client.mjs", *(f"@aws-sdk/{name}@3.1204.0" for name in names))
