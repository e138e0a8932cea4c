#!/usr/bin/env python3
"""Follows the README and the tutorial on a machine that has only the package, and enables HTTPS for
a server in a directory. test_setups.py follows the pages that set up the service."""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import harness
import manual
from installed import make_package, make_roots, why_not

FIRST_OBJECT = "guides/first_object.md"
INSTALL = "guides/install.md"
HTTPS = "guides/https.md"
ENV = {name: value for name, value in os.environ.items()
       if name == "PREDASTORE_THREADS" or not name.startswith(("PREDASTORE_", "MINIO_", "AWS_", "LC_"))}
needs_aws = unittest.skipIf(shutil.which("aws") is None, "aws is missing")


def configure_https(config: pathlib.Path) -> None:
    settings, = manual.blocks(HTTPS, "Enable HTTPS", "toml")
    config.write_text(config.read_text().replace("[s3]\n", f"[s3]\n{settings}"))


def check_limited_client(reader: manual.Reader) -> None:
    create, export, check = manual.steps(HTTPS, "Connect a client")
    key = dict(re.findall(r"(?m)^(access_key_id|secret_access_key) +(\S+)", reader.run(create)))
    reader.values |= {"KEY_ID": key["access_key_id"], "SECRET": key["secret_access_key"]}
    reader.run(manual.Step(export.commands + check.commands, check.shown))
    other = 'aws --endpoint-url "$AWS_ENDPOINT_URL" s3 mb s3://other'
    reader.run(manual.Step(export.commands + other, "(AccessDenied)"), codes=(1,))


class Machine(manual.Reader):
    def __init__(self, root: pathlib.Path) -> None:
        self.root = root
        super().__init__(root / "root", ENV)

    def command_line(self, script: str) -> list[str]:
        return ["chroot", str(self.root), "env", "HOME=/root", "PATH=/usr/bin:/bin:/usr/sbin:/sbin",
                "sh", "-e", "-c", f"cd /root; {script}"]


@needs_aws
@unittest.skipIf(why_not(), why_not())
class Documents(unittest.TestCase):
    def test_the_readme_and_the_tutorial_store_an_object(self) -> None:
        base, roots = make_roots(type(self), ["machine"])
        machine = Machine(roots["machine"])
        shutil.copy(make_package(base / "out"), machine.directory)
        machine.env["DEBIAN_FRONTEND"] = "noninteractive"
        machine.follow(INSTALL, "Install the program")

        server, *client, status = manual.steps(FIRST_OBJECT)
        self.assertEqual(manual.blocks("../README.md", "Store an object"),
                         [server.commands, "".join(step.commands for step in client)])
        process = subprocess.Popen(machine.command_line(f"exec >out 2>log {server.commands}"),
                                   env=machine.env)
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.terminate)
        output = machine.wait(manual.Step("cat out", server.shown))
        machine.env.update(re.findall(r"(AWS_\w+)=(\S+)", output))
        machine.run("predastore health --wait 60")
        for step in client:
            machine.run(step)
        machine.wait(status)


@needs_aws
class Https(unittest.TestCase):
    def setUp(self) -> None:
        base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = harness.free_s3_port(1)
        self.reader = manual.Reader(base, ENV | {"PREDASTORE_DIR": str(base / "s3")},
                                    {"10.0.0.1:9000": f"localhost:{self.port}"})

    def start(self, scheme: str) -> subprocess.Popen[bytes]:
        reader = self.reader
        command = f"exec {manual.blocks(FIRST_OBJECT)[0].strip()} --s3-port {self.port} >>log 2>&1"
        server = subprocess.Popen(["sh", "-c", command], cwd=reader.directory, env=reader.env)
        self.addCleanup(server.wait)
        self.addCleanup(server.kill)
        url = f"{scheme}://127.0.0.1:{self.port}"
        reader.run(f"predastore health --wait 120 --ca-file s3.pem {url}")
        return server

    def test_a_server_in_a_directory_serves_a_limited_key_over_https(self) -> None:
        self.reader.run(manual.steps(HTTPS, "Enable HTTPS")[0])
        server = self.start("http")
        server.terminate()
        server.wait(60)
        self.reader.run("cp s3.pem s3.key s3")
        configure_https(self.reader.directory / "s3/predastore.toml")
        self.start("https")
        check_limited_client(self.reader)


if __name__ == "__main__":
    harness.main()
