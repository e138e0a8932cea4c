"""Machines with the package's layout and HTTPS, on which the manual's commands run as root."""
import os
import re
import shutil
import subprocess
import tomllib
import unittest
from collections.abc import Sequence

import installed
import manual
from package_machines import SERVICE_USER, PackageMachines

HTTPS = '[s3]\ntls_certificate = "s3.pem"\ntls_key = "s3.key"\n'
NUMBERS = range(1, 14)


class Machines(PackageMachines):
    tls = True

    def __init__(self, test: type[unittest.TestCase]) -> None:
        super().__init__()
        self.base.rmdir()
        self.base, _ = installed.make_roots(test, [])
        test.addClassCleanup(lambda: self.kill(*self.servers))
        self.s3_ca = self.base / "s3.pem"
        names = ",".join(f"IP:127.0.0.{number}" for number in NUMBERS)
        installed.run("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 365,
                      "-subj", "/CN=predastore", "-addext", f"subjectAltName={names}",
                      "-keyout", "s3.key", "-out", "s3.pem", cwd=self.base)

    def endpoint(self, number: int = 1) -> str:
        return f"https://127.0.0.{number}:9000"


class DirectoryMachines(Machines):
    """Run `predastore server DIR...`. As in a container, commands have the server's variables."""

    def __init__(self, test: type[unittest.TestCase]) -> None:
        super().__init__(test)
        self.directories = ["/var/lib/predastore"]
        self.variables: dict[int, list[str]] = {}
        self.env = {"AWS_ACCESS_KEY_ID": "admin", "AWS_SECRET_ACCESS_KEY": "admin-secret",
                    "AWS_DEFAULT_REGION": "us-east-1"}

    def command(self, number: int, words: Sequence[object], user: int,
                program: str = "./predastore") -> list[str]:
        if words[0] == "server":
            words = ["server", *self.directories]
        return ["env", *self.variables.get(number, []), f"PREDASTORE_HOST=127.0.0.{number}",
                f"PREDASTORE_DIR={self.directories[0]}",
                "PREDASTORE_ROOT_ACCESS_KEY=admin", "PREDASTORE_ROOT_SECRET_KEY=admin-secret",
                "PREDASTORE_TLS_CERTIFICATE_FILE=/etc/predastore/s3.pem",
                "PREDASTORE_TLS_KEY_FILE=/etc/predastore/s3.key",
                *super().command(number, words, user, program)]

    def run_admin(self, *words: object) -> subprocess.CompletedProcess[str]:
        return self.run(1, *words, check=False)


class Shell(manual.Reader):
    """The root shell of a new machine. The test takes the place of systemd."""

    def __init__(self, machines: Machines, number: int) -> None:
        self.machines, self.number = machines, number
        home = machines.path(number)
        machines.erase(number, "etc", "mnt/backup", "layer/predastore")
        (home / "predastore").touch()
        (home / "layer/passwd").write_text(
            f"root:x:0:0::/:/bin/sh\npredastore:x:{SERVICE_USER}:{SERVICE_USER}::/:/bin/sh\n")
        (home / "layer/group").write_text(f"root:x:0:\npredastore:x:{SERVICE_USER}:\n")
        shutil.copy(machines.s3_ca, home)
        env = {"HOME": str(home), "AWS_ENDPOINT_URL": machines.endpoint(number),
               "AWS_CA_BUNDLE": str(machines.s3_ca)}
        super().__init__(home, env, {"10.0.0.": "127.0.0.", "node join": "node join --no-start"})
        self.env["PATH"] = f"{home}:{os.environ['PATH']}"
        self.mount_disk("lib")

    def command_line(self, script: str) -> list[str]:
        program, *words = super().command_line(script)
        return self.machines.command(self.number, words, 0, program)

    def run(self, step: manual.Step | str, codes: tuple[int, ...] = (0,)) -> str:
        step = manual.Step(step) if isinstance(step, str) else step
        service = re.compile(r"(?m)^systemctl (\w+)(?: --now)? predastore$")
        actions = set(service.findall(step.commands))
        if actions & {"stop", "restart"} and self.number in self.machines.servers:
            self.machines.stop(self.number)
        # A command that times out itself reports what it has waited for.
        commands = re.sub(r"--wait (10m|24h)", "--wait 4m", service.sub("", step.commands))
        try:
            output = super().run(manual.Step(commands, step.shown), codes)
        except AssertionError as error:
            if self.number in self.machines.servers:
                error.add_note(f"end of the log:\n{self.machines.log_tail(self.number)}")
            raise
        if actions & {"start", "restart", "enable"}:
            self.machines.spawn(self.number)
        return output

    def mount_disk(self, name: str) -> None:
        """A running server sees only the disks that were mounted before its start."""
        self.machines.erase(self.number, name)
        options = f"size=8g,mode=750,uid={SERVICE_USER},gid={SERVICE_USER}"
        installed.mount("-t", "tmpfs", "-o", options, "none", self.directory / name)

    def install_certificate(self) -> None:
        self.run("install -o predastore -m 600 ../s3.pem ../s3.key /etc/predastore")

    def serve(self) -> None:
        self.install_certificate()
        config = self.directory / "etc/predastore.toml"
        config.write_text(config.read_text().replace("[s3]\n", HTTPS) + "\n[server]\nthreads = 1\n")
        self.machines.spawn(self.number)
        self.wait_ready()

    def wait_ready(self) -> None:
        self.run("predastore health --ready --wait 120")

    def create_cluster(self) -> None:
        output = self.run(f"predastore cluster init --host 10.0.0.{self.number} --no-start")
        self.env = dict(re.findall(r"(AWS_\w+)=(\S+)", output)) | self.env
        self.serve()
        self.machines.env = self.env
        self.s3 = self.machines.boto3(self.number)

    def join(self, first: "Shell") -> None:
        first.run(f"predastore node token n{self.number} --host 10.0.0.{self.number} "
                  f"--out {self.directory}/token")
        self.run("predastore node join --token token")
        self.serve()


def replace_ca(first: Shell, others: Sequence[Shell], options: str = "") -> None:
    """Follows "Replace the CA", and copies only the files that it names."""
    def identifier(node: Shell, section: str) -> str:
        config = tomllib.loads((node.directory / "etc/predastore.toml").read_text())
        return config[section]["id"]

    create, issue, trust, switch, install, finish = (
        step.commands.strip() for step in manual.steps("guides/secrets.md", "Replace the CA"))
    first.run(create.replace(" ID", " " + identifier(first, "cluster")))
    for node in others:
        name = f"n{node.number}"
        first.run(issue.replace(" ID", " " + identifier(node, "node")).replace("n2", name)
                  .replace("10.0.0.2", f"10.0.0.{node.number}"))
        (node.directory / "new-ca").mkdir()
        for file in ("new-ca/ca.pem", f"{name}.pem", f"{name}.key"):
            shutil.copy(first.directory / file, node.directory / file)
    for own, other in ((trust, trust), (switch, install), (finish, finish)):
        first.wait(f"{own} {options}")
        for node in others:
            node.wait(f"{other.replace('n2', f'n{node.number}')} {options}")
