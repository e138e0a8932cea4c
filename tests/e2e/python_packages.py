"""Virtual environments for the large packages that only a few tests or benchmarks need."""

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


def install_delta() -> pathlib.Path:
    """Returns a Python that has delta-rs and pyarrow."""
    return install("delta", "deltalake==1.8.0", "pyarrow==27.0.0") / "python"


def install_duckdb() -> pathlib.Path:
    """Returns a Python that has DuckDB and the S3 file system of fsspec."""
    return install("duckdb", "duckdb==2.0.1", "s3fs==2027.1.0") / "python"
