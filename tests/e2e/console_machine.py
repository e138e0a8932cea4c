"""A single machine, started as `predastore server DIR...`, for tests of its console."""
import pathlib
import shutil
import subprocess
import tempfile

import harness
from console_browser import console_url
from declared_server import environment, fetch

ROOT_KEY = "console-root", 'pass "word" 123'


class Machine:
    """Has the members of harness.Cluster that ClusterTest and the clients use."""

    boto3 = harness.Cluster.boto3
    client_env = harness.Cluster.client_env
    endpoint = harness.Cluster.endpoint
    run = harness.Cluster.run
    tls = False

    def __init__(self):
        harness.enter_ethernet()
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.drives = [self.base / f"disk{number}" for number in (1, 2, 3)]
        self.dir = self.drives[0]
        self.s3_port = harness.free_s3_port(1)
        self.env = {"AWS_ACCESS_KEY_ID": ROOT_KEY[0], "AWS_SECRET_ACCESS_KEY": ROOT_KEY[1],
                    "AWS_DEFAULT_REGION": "us-east-1"}
        self.start()

    def config(self, _number=1):
        return self.dir / "predastore.toml"

    def start(self, **variables):
        command = [harness.BINARY, "server", *self.drives, "--s3-port", str(self.s3_port)]
        variables.update(PREDASTORE_ROOT_ACCESS_KEY=ROOT_KEY[0],
                         PREDASTORE_ROOT_SECRET_KEY=ROOT_KEY[1])
        with (self.base / "server.log").open("a") as log:
            self.process = subprocess.Popen(command, env=environment(variables), stdout=log,
                                            stderr=log)
        try:
            harness.wait_for("the server is ready", self.is_ready, 120)
        except BaseException:
            self.close(failed=True)
            raise

    def is_ready(self):
        assert self.process.poll() is None, "the server exited"
        if fetch(f"127.0.0.1:{self.s3_port}", "/minio/health/ready")[0] != 200:
            return False
        return fetch(console_url(self.config()).split("/")[2], "/session")[0] == 200

    def stop(self):
        self.process.terminate()
        self.process.wait(120)

    def restart(self, settings, **variables):
        """Appends `settings` to the configuration file."""
        self.stop()
        self.config().write_text(f"{self.config().read_text()}\n{settings}\n")
        self.start(**variables)

    def close(self, failed=False):
        self.process.kill()
        self.process.wait()
        if failed:
            harness.log((self.base / "server.log").read_text()[-4000:])
        shutil.rmtree(self.base)
