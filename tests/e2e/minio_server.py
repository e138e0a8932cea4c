"""A real MinIO on loopback, and its client mc, from conda-forge."""

import pathlib
import shutil
import subprocess
import tempfile
import unittest

import harness
import outcomes
from containers import conda_prefix, http_get, output
from s3_store import Store

needs_minio = unittest.skipUnless(shutil.which("micromamba"), "needs micromamba")

KMS_KEY = "minio-key"


def install() -> pathlib.Path:
    """Returns the directory of the programs. It may download, so call it before harness.main()."""
    return conda_prefix("minio") / "bin"


def main() -> None:
    """harness.main() for a file whose tests need MinIO."""
    if shutil.which("micromamba"):
        install()
    harness.main()


class MinioServer:
    """One process with one drive. `store` has the root key, and mc knows the server as `minio`."""

    def __init__(self) -> None:
        self._programs = install()
        harness.enter_ethernet()
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="predastore-minio-"))
        self._address = f"127.0.0.1:{harness.free_s3_port(1)}"
        self.store = Store(f"http://{self._address}", "minio-root", "minio-root-secret")
        self._process: subprocess.Popen[bytes] | None = None
        try:
            self.start()
        except BaseException:
            self.close()
            raise

    def start(self) -> None:
        with (self.dir / "minio.log").open("a") as log:
            self._process = subprocess.Popen(
                ["setpriv", "--pdeathsig=KILL", self._programs / "minio", "server", "--quiet"]
                + ["--address", self._address, self.dir / "data"],
                stdout=log,
                stderr=log,
                env={
                    "HOME": str(self.dir),
                    "PATH": "/usr/bin:/bin",
                    "MINIO_ROOT_USER": self.store.access_key,
                    "MINIO_ROOT_PASSWORD": self.store.secret_key,
                    "MINIO_KMS_SECRET_KEY": f"{KMS_KEY}:{'A' * 43}=",
                    "MINIO_BROWSER": "off",
                    "MINIO_UPDATE": "off",
                    "MINIO_CI_CD": "1",  # accepts a drive on the root file system
                },
            )
        health = f"{self.store.endpoint}/minio/health/cluster"
        with outcomes.setup("start MinIO"):
            harness.wait_for("MinIO is ready", lambda: http_get(health) is not None, 120)

    def mc(self, *words: object) -> str:
        """Runs a command in `dir`, such as mc("admin", "user", "ls", "minio"). It must succeed."""
        url = f"http://{self.store.access_key}:{self.store.secret_key}@{self._address}"
        env = {"HOME": str(self.dir), "PATH": "/usr/bin:/bin", "MC_HOST_minio": url}
        return output(self._programs / "mc", "--quiet", *words, env=env, cwd=self.dir)

    def export_iam(self) -> pathlib.Path:
        archive = self.dir / "iam.zip"
        archive.unlink(missing_ok=True)
        self.mc("admin", "cluster", "iam", "export", "minio", "--output", archive)
        return archive

    def kill(self) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()

    def close(self) -> None:
        self.kill()
        shutil.rmtree(self.dir, ignore_errors=True)
