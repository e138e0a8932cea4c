#!/usr/bin/env python3
"""Follows the README and the guides from the first object to a cluster with HTTPS, on machines that
have only the package. systemctl.py takes the place of systemd."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import harness
import hosts
import manual
from installed import make_package, make_roots, run, why_not

NAMES = ("n1", "n2", "n3")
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
    def __init__(self, name: str) -> None:
        self.name, self.root = name, Documents.roots[name]
        super().__init__(self.root / "root", ENV)

    def command_line(self, script: str) -> list[str]:
        return Documents.command(self.name, script)


@needs_aws
@unittest.skipIf(why_not(), why_not())
class Documents(unittest.TestCase):
    tls = False
    boto3 = harness.Cluster.boto3

    @classmethod
    def setUpClass(cls):
        cls.network = hosts.Network(len(NAMES))
        cls.addClassCleanup(cls.network.close)
        hosts.ip("address", "add", "10.0.0.254/24", "dev", "switch")
        for number in range(1, len(NAMES) + 1):  # those of the pages
            cls.network.change_address(number, f"10.0.0.{number}")
        cls.base, cls.roots = make_roots(cls, NAMES)
        cls.package = make_package(cls.base / "out")
        cls.addClassCleanup(cls.end_all)
        os.environ.pop("LC_ALL", None)  # the locales of the build are not in these roots
        install = manual.blocks(INSTALL, "Install the program")[0]
        for name in NAMES:
            home = cls.roots[name] / "root"
            shutil.copy(cls.package, home)
            # As the page has it on the first one; the others save what triggers cost.
            cls.on(name, install if name == "n1" else f"dpkg --no-triggers --install {cls.package.name}")
            systemctl = cls.roots[name] / "usr" / "local" / "bin" / "systemctl"
            shutil.copy(harness.ROOT / "tests" / "e2e" / "systemctl.py", systemctl)
            systemctl.chmod(0o755)
            (cls.roots[name] / "run" / "systemd" / "system").mkdir(parents=True)

    @classmethod
    def end_all(cls):
        """Whatever has one of the roots as its own."""
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if any(os.readlink(process / "root") == str(root) for root in cls.roots.values()):
                    os.kill(int(process.name), signal.SIGKILL)
            except OSError:
                continue

    @classmethod
    def command(cls, name, text):
        shell = ["chroot", str(cls.roots[name]), "env", "HOME=/root", "PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin", "sh", "-e", "-c",
                 f"cd /root; {text}"]
        return cls.network.command(NAMES.index(name) + 1, *shell)

    @classmethod
    def on(cls, name, text):
        return run(*cls.command(name, text))

    def endpoint(self, number=1):
        return f"http://10.0.0.{number}:9000"

    def keys_in(self, text):
        return dict(word.split("=", 1) for word in re.search("export (.*)", text)[1].split())

    def test_1_the_readme_and_the_tutorial_store_an_object(self):
        server, *client, status = manual.steps(FIRST_OBJECT)
        self.assertEqual(manual.blocks("../README.md", "Store an object"),
                         [server.commands, "".join(step.commands for step in client)])
        machine = Machine("n1")
        process = subprocess.Popen(machine.command_line(f"exec >out 2>log {server.commands}"))
        self.addCleanup(process.wait, 60)
        self.addCleanup(process.terminate)
        machine.env |= self.keys_in(machine.wait(manual.Step("cat out", server.shown)))
        machine.run("predastore health --wait 60")
        for step in client:
            machine.run(step)
        machine.wait(status)

    def test_2_three_machines_become_a_production_cluster(self):
        machines = first, second, _ = [Machine(name) for name in NAMES]
        self.install_cluster(machines)
        self.enable_https(machines)
        check_limited_client(first)
        first.follow(HTTPS, "Client addresses")

        issue, use = manual.steps("guides/production.md", "Checklist")
        first.run(issue)
        for name in ("anna.pem", "anna.key"):
            shutil.move(first.directory / name, second.directory)
        self.assertIn(self.env["AWS_ACCESS_KEY_ID"], second.run(use))

        switch, check = manual.steps("guides/hardware.md", "Shard data over TCP")
        first.run(switch)
        first.wait(check)

    def install_cluster(self, machines):
        first, *others = machines
        init, check_one = manual.steps(INSTALL, "One machine")
        tokens, *joins, check_three = manual.steps(INSTALL, "Three machines")
        commands = "".join(step.commands for step in (init, tokens, *joins))
        self.assertEqual(len(commands.splitlines()), 5, "the README promises five commands")
        self.env = self.keys_in(first.run(init))
        first.wait(check_one)
        self.boto3(1).create_bucket(Bucket="first")
        first.run(tokens)
        for machine, join in zip(others, joins, strict=True):
            shutil.copy(first.directory / f"{machine.name}.token", machine.directory)
            machine.run(join)
        first.wait("predastore bucket show first --output json | grep -F '\"2+1\"'")
        for number in (1, 2, 3):
            self.boto3(number).put_object(Bucket="first", Key=f"k{number}", Body=b"x" * 300_000)
        others[0].wait("predastore status | grep '3 of 3 nodes up'")
        others[0].wait(check_three)
        owners = first.run("stat -c %U /etc/predastore/node.key /etc/predastore/ca.key")
        self.assertEqual(owners, "predastore\nroot\n")

    def enable_https(self, machines):
        create, install, *activate = manual.steps(HTTPS, "Enable HTTPS")
        first = machines[0]
        first.run(create)
        for number, machine in enumerate(machines, 1):
            for name in ("s3.pem", "s3.key"):
                (machine.directory / name).write_bytes((first.directory / name).read_bytes())
            machine.run(install)
            configure_https(machine.root / "etc/predastore/predastore.toml")
            output = "".join(machine.run(step) for step in activate)
            self.assertIn(": localhost, 127.0.0.1, 10.0.0.1, 10.0.0.2, 10.0.0.3\n", output)
            first.wait(f"curl -fsS --noproxy '*' --cacert s3.pem https://10.0.0.{number}:9000/-/live")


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
