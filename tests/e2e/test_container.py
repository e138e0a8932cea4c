#!/usr/bin/env python3
"""Builds the Dockerfile, and runs the Compose examples with Docker Compose on podman."""
import functools
import os
import shutil
import subprocess
import unittest

import yaml

import containers
import harness
import outcomes
from containers import output, podman
from test_other_packages import mirror

BASE = "docker.io/library/debian:bookworm-slim"
# Builds on the host's network, which reaches the package mirror, and never contacts a registry.
# The host's compiler cache saves time where the compilers and sources are identical.
ENGINE = """#!/bin/sh
command=$1
shift
case $command in
  build) exec nsenter --net={network} podman build --pull-never --isolation=chroot \\
           --volume={cache}:/root/.cache/ccache "$@" ;;
  run) exec podman run {cgroup} "$@" ;;
  *) exec podman "$command" "$@" ;;
esac
"""
HOST_NETWORK = f"/proc/{os.getpid()}/fd/{os.open('/proc/self/ns/net', os.O_RDONLY)}"


@unittest.skipUnless(containers.IS_SOAK, containers.SOAK_ONLY)
class Dockerfile(unittest.TestCase):
    """The base image is a minimal Debian 12 from debootstrap."""

    @classmethod
    def setUpClass(cls):
        base = containers.set_up_podman(cls)
        root, cls.clone, engine = base / "debian", base / "clone", base / "engine"
        with outcomes.setup("create the base image"):
            output("nsenter", f"--net={HOST_NETWORK}", "debootstrap", "--variant=minbase",
                   "bookworm", root, mirror())
            # npm must trust what this host trusts, such as the CA of a proxy.
            shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / "host-ca.pem")
            # The official image has no package lists either.
            output("tar", "-C", root, "-cf", base / "debian.tar", "--exclude=*.deb",
                   "--exclude=./var/lib/apt/lists/*", ".")
            # ccache hashes LANG, so the host's entries match only if it is the same.
            language = [f"--change=ENV=LANG={os.environ['LANG']}"] if "LANG" in os.environ else []
            podman("import", "--change=ENV=PATH=/usr/sbin:/usr/bin", *language,
                   "--change=ENV=NODE_EXTRA_CA_CERTS=/host-ca.pem", base / "debian.tar", BASE)
        output("git", "clone", "--quiet", harness.ROOT, cls.clone)
        engine.write_text(ENGINE.format(network=HOST_NETWORK,
                                        cache=output("ccache", "--get-config", "cache_dir"),
                                        cgroup=" ".join(containers.CGROUP_OPTIONS)))
        engine.chmod(0o755)
        cls.environment = {**os.environ, "PREDASTORE_ENGINE": str(engine)}
        harness.enter_ethernet()

    def test_quickstart_builds_the_image_and_runs_a_cluster(self):
        printed = output(self.clone / "scripts/quickstart", "--once", env=self.environment)
        self.assertIn("HEALTHY", printed)
        self.assertEqual(podman("ps", "--all", "--quiet"), "")

    def test_the_test_script_starts_in_the_toolchain_image(self):
        printed = output(self.clone / "scripts/test", "--help", env=self.environment)
        self.assertIn("usage: scripts/test", printed)


@unittest.skipUnless(containers.IS_SOAK, containers.SOAK_ONLY)
class Compose(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.program = next(containers.conda_prefix("compose").rglob("docker-compose"))
        harness.enter_ethernet()
        base = containers.set_up_podman(cls)
        podman("tag", containers.load_image(base), "predastore")
        socket = base / "podman.sock"
        service = subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{socket}"])
        cls.addClassCleanup(service.wait)
        cls.addClassCleanup(service.terminate)
        harness.wait_for("podman listens", socket.exists, 60)
        cls.environment = {"DOCKER_HOST": f"unix://{socket}", "HOME": str(base),
                           "PREDASTORE_CLUSTER_SECRET": "0123456789abcdef" * 2,
                           "PREDASTORE_ROOT_SECRET_KEY": "test-secret"}

    def project(self, name):
        example = harness.ROOT / "packaging/compose" / name
        services = yaml.safe_load(example.read_text())["services"]
        override = {"services": {service: {"cgroup_parent": "."} for service in services}}
        compose = functools.partial(output, self.program, "--file", example, "--file", "-",
                                    input=yaml.dump(override), env=self.environment)
        self.addCleanup(compose, "down", "--volumes")
        return compose

    def up(self, compose, access_key, count):
        compose("up", "--detach")
        addresses = [f"127.0.0.1:{9000 + index}" for index in range(count)]
        for address in addresses:
            containers.wait_until_ready(address)
        # Without systemd, podman does not schedule health checks.
        for name in podman("ps", "--quiet").split():
            podman("healthcheck", "run", name)
        return [containers.s3_client(address, access_key, "test-secret") for address in addresses]

    def test_one_node_keeps_its_objects_in_a_new_container(self):
        compose, ledger = self.project("single.yaml"), harness.Ledger()
        s3, = self.up(compose, "test", 1)
        ledger.put(s3, "uploads", "a", harness.Pattern(1, harness.MIB))
        compose("down")
        s3, = self.up(compose, "test", 1)
        self.assertEqual(ledger.verify(s3), 1)

    def test_three_nodes_survive_the_loss_of_one(self):
        compose, ledger = self.project("cluster.yaml"), harness.Ledger()
        first, second, third = self.up(compose, "admin", 3)
        ledger.put(first, "uploads", "a", harness.Pattern(1, harness.MIB))
        compose("stop", "node1")
        ledger.put(second, "uploads", "b", harness.Pattern(2, harness.MIB))
        self.assertEqual(ledger.verify(third), 2)
        compose("down")
        for s3 in self.up(compose, "admin", 3):
            self.assertEqual(ledger.verify(s3), 2)


if __name__ == "__main__":
    outcomes.main()
