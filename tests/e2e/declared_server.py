"""Support for tests of servers that are configured through environment variables."""
import http.client
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import boto3
from botocore.config import Config

import harness
from observe import Observer

ACCESS_KEY, SECRET_KEY = "dev", 'pass "word" \\ 123'
ROOT_KEY = {"PREDASTORE_ROOT_ACCESS_KEY": ACCESS_KEY, "PREDASTORE_ROOT_SECRET_KEY": SECRET_KEY}


def fetch(address, path):
    """The status and body of an unsigned GET; the status is None without a response."""
    connection = http.client.HTTPConnection(address, timeout=10)
    try:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException):
        return None, ""
    finally:
        connection.close()


def s3_client(address, key=ACCESS_KEY, secret=SECRET_KEY, region="us-east-1"):
    return boto3.client("s3", endpoint_url=f"http://{address}", aws_access_key_id=key,
                        aws_secret_access_key=secret, region_name=region,
                        config=Config(retries={"total_max_attempts": 1}, proxies={}))


def environment(variables):
    """Without HOME, as in a container."""
    kept = {name: value for name, value in os.environ.items()
            if name in ("PATH", "PREDASTORE_THREADS") or name.endswith("SAN_OPTIONS")}
    return kept | {name: str(value) for name, value in variables.items()}


def kill(process):
    process.kill()
    process.wait()


class DeclaredServerTest(Observer, unittest.TestCase):
    def setUp(self):
        harness.enter_ethernet()
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.addCleanup(shutil.rmtree, self.base)

    def spawn(self, command, variables, name="server"):
        with (self.base / f"{name}.log").open("w") as log:
            process = subprocess.Popen(command, env=environment(variables), cwd=self.base,
                                       stdout=log, stderr=log)
        self.addCleanup(kill, process)
        return process

    def execute(self, command, variables):
        return subprocess.run(command, env=environment(variables), cwd=self.base, text=True,
                              capture_output=True, timeout=120, check=False)

    def read_log(self, node=None):
        """`node` is the name that was passed to spawn()."""
        return (self.base / f"{node or 'server'}.log").read_text(errors="replace")

    def wait_for(self, what, condition):
        try:
            harness.wait_for(what, condition, 120)
        except AssertionError:
            for path in sorted(self.base.glob("*.log")):
                harness.log(f"{path.name}:\n{path.read_text()[-3000:]}")
            raise
        harness.log(what)
