"""A real Garage and a real SeaweedFS on loopback, from conda-forge."""

import json
import pathlib
import shutil
import subprocess
import tempfile

import harness
import outcomes
from containers import conda_prefix, output
from s3_store import Store

ACCESS_KEY, SECRET_KEY = "GK" + "a" * 24, "b" * 64  # in Garage's format


def install() -> pathlib.Path:
    """Returns the directory of the programs. It may download, so call it before harness.main()."""
    return conda_prefix("peers") / "bin"


class PeerServer:
    """One process, which runs inside a `with` block. `store` has a key that can create buckets."""

    def __init__(self) -> None:
        self._programs = install()
        self._dir = pathlib.Path(tempfile.mkdtemp(prefix="predastore-peer-"))
        self._env = {"HOME": str(self._dir), "PATH": "/usr/bin:/bin", "RUST_LOG": "error"}
        self._process: subprocess.Popen[bytes] | None = None
        self.port = harness.free_s3_port(8)
        self.store = Store(f"http://127.0.0.1:{self.port}", ACCESS_KEY, SECRET_KEY)

    def __enter__(self) -> "PeerServer":
        try:
            with outcomes.setup(f"start {type(self).__name__}"):
                self._start()
                harness.wait_for("the source is ready", self._is_ready, 180)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if self._process:
            self._process.kill()
            self._process.wait()
        shutil.rmtree(self._dir, ignore_errors=True)

    def _start(self) -> None:
        raise NotImplementedError

    def _spawn(self, program: str, *words: str) -> None:
        command = ["setpriv", "--pdeathsig=KILL", self._programs / program, *words]
        with (self._dir / "log").open("a") as log:
            self._process = subprocess.Popen(
                command, stdout=log, stderr=log, env=self._env, cwd=self._dir
            )

    def _is_ready(self) -> bool:
        try:
            self.store.request("PUT", "ready")
            return self.store.request("PUT", "ready", "key", body=b"data").status == 200
        except OSError:
            return False


class Garage(PeerServer):
    DOMAIN = "garage.test"  # for virtual-hosted requests

    def _start(self) -> None:
        self.store = self.store.replace(region="garage")
        (self._dir / "garage.toml").write_text(f"""
            metadata_dir = "{self._dir}/meta"
            data_dir = "{self._dir}/data"
            replication_factor = 1
            rpc_bind_addr = "127.0.0.1:{self.port + 1}"
            rpc_public_addr = "127.0.0.1:{self.port + 1}"
            rpc_secret = "{SECRET_KEY}"
            [s3_api]
            s3_region = "garage"
            api_bind_addr = "127.0.0.1:{self.port}"
            root_domain = ".{self.DOMAIN}"
        """)
        self._env["GARAGE_CONFIG_FILE"] = str(self._dir / "garage.toml")
        self._spawn("garage", "server")
        status = [self._programs / "garage", "status"]
        harness.wait_for(
            "Garage responds",
            lambda: subprocess.run(status, env=self._env, capture_output=True).returncode == 0,
            120,
        )
        self._run(f"layout assign -z zone -c 1G {self._run('node id -q')[:16]}")
        self._run("layout apply --version 1")
        self._run(f"key import --yes {ACCESS_KEY} {SECRET_KEY}")
        self._run(f"key allow --create-bucket {ACCESS_KEY}")

    def _run(self, command: str) -> str:
        return output(self._programs / "garage", *command.split(), env=self._env)


class SeaweedFs(PeerServer):
    def _start(self) -> None:
        credentials = [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}]
        identity = {"name": "root", "credentials": credentials, "actions": ["Admin"]}
        (self._dir / "s3.json").write_text(json.dumps({"identities": [identity]}))
        options = (
            f"-ip=127.0.0.1 -ip.bind=127.0.0.1 -dir={self._dir} -s3 -s3.config=s3.json"
            " -s3.port.iceberg=0 -volume.max=100 -master.volumeSizeLimitMB=64"
            " -volume.minFreeSpace=0"
        )
        for port, service in enumerate(("s3", "master", "volume", "filer"), self.port):
            options += f" -{service}.port={port} -{service}.port.grpc={port + 4}"
        self._spawn("weed", "server", *options.split())
