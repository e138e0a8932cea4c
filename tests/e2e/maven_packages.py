"""The Java libraries of tests, from Maven Central."""

import fcntl
import pathlib
import shutil
import subprocess

HERE = pathlib.Path(__file__).resolve().parent


def install(name: str, pom: str) -> pathlib.Path:
    """Returns a directory with the dependencies of a project file.

    It may download, so call it with network access.
    """
    project = HERE.parents[1] / "build/maven" / name
    project.mkdir(parents=True, exist_ok=True)
    marker, libraries = project / "installed", project / "target/dependency"
    with (project / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not marker.exists() or marker.read_text() != pom:
            marker.unlink(missing_ok=True)
            shutil.rmtree(libraries, ignore_errors=True)  # Old versions would stay in use.
            (project / "pom.xml").write_text(pom)
            command = ["mvn", "--quiet", "--batch-mode", "dependency:copy-dependencies"]
            subprocess.run(command, cwd=project, check=True, timeout=1200)
            marker.write_text(pom)
    return libraries


def install_hadoop() -> pathlib.Path:
    return install("hadoop", (HERE / "java/pom.xml").read_text())
