"""Machines with the package's layout and HTTPS, on which the manual's commands run as root."""
import os
import re
import shutil
import unittest

import installed
import manual
from package_machines import SERVICE_USER, PackageMachines

HTTPS = '[s3]\ntls_certificate = "s3.pem"\ntls_key = "s3.key"\n'
NUMBERS = range(1, 6)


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
        if actions & {"stop", "restart"}:
            self.machines.stop(self.number)
        output = super().run(manual.Step(service.sub("", step.commands), step.shown), codes)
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
