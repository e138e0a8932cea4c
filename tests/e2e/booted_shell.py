"""The root shell of a machine with a real systemd, for the commands of the manual."""

import re
import unittest

import booted
import harness
import installed
import manual
from hosts import ip
from test_documents import HTTPS, configure_https


def create_network(test: unittest.TestCase) -> None:
    ip("link", "add", "switch", "up", "address", "02:00:00:00:00:01", "type", "bridge")
    test.addCleanup(ip, "link", "delete", "switch")
    ip("address", "add", "10.0.0.254/24", "dev", "switch")


class BootedShell(manual.Reader):
    """Machine N has the address 10.0.0.N. Call create_network() first."""

    tls = True
    boto3 = harness.Cluster.boto3

    def __init__(self, test: unittest.TestCase, number: int = 1) -> None:
        self.root = installed.make_roots(type(test), ["machine"])[1]["machine"]
        self.machine, self.address = booted.Machine(test, self.root), f"10.0.0.{number}"
        super().__init__(self.root / "srv/operator", {})
        self.env["PATH"] = "/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin"
        self.env["HOME"] = "/srv/operator"
        self.config = self.root / "etc/predastore/predastore.toml"
        self.s3_ca = self.directory / "s3.pem"
        cable, peer = f"cable{self.machine.pid}", ("eth0", "netns", self.machine.pid)
        ip("link", "add", cable, "up", "master", "switch", "type", "veth", "peer", "name", *peer)
        self.run(f"ip link set eth0 up; ip address add {self.address}/24 dev eth0")

    def command_line(self, script: str) -> list[str]:
        enter = ["nsenter", f"--target={self.machine.pid}", *booted.NAMESPACES, *booted.RESTRICTED]
        return [*enter, *map("=".join, self.env.items()), *super().command_line(f"cd\n{script}")]

    def endpoint(self, number: int = 1) -> str:
        return f"https://{self.address}:9000"

    def create_cluster(self) -> None:
        _, init, check = manual.steps("guides/one_server.md", "Install the server")
        self.env.update(re.findall(r"(AWS_\w+)=(\S+)", self.run(init.commands)))
        self.wait(check.commands)

    def enable_https(self) -> None:
        create, install, *activate = manual.steps(HTTPS, "Enable HTTPS")
        self.run(create.commands.replace("10.0.0.1", self.address))
        self.run(install)
        configure_https(self.config)
        for step in activate:
            self.run(step)
        self.env |= {"AWS_ENDPOINT_URL": self.endpoint(), "AWS_CA_BUNDLE": "s3.pem"}
