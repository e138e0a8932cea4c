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
  run) case "$*" in
         *scripts/build) exec nsenter --net={network} podman run {cgroup} --network=host \\
                           --volume={cache}:/src/build/ccache "$@" ;;
         *scripts/test) exec podman run {cgroup} --network=none \\
                          --volume={cache}:/src/build/ccache "$@" ;;
         *) exec podman run {cgroup} "$@" ;;
       esac ;;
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
            podman("import", "--change=ENV=PATH=/usr/sbin:/usr/bin",
                   "--change=ENV=NODE_EXTRA_CA_CERTS=/host-ca.pem", base / "debian.tar", BASE)
        output("git", "clone", "--quiet", harness.ROOT, cls.clone)
        engine.write_text(ENGINE.format(network=HOST_NETWORK,
                                        cache=output("ccache", "--get-config", "cache_dir"),
                                        cgroup=" ".join(containers.CGROUP_OPTIONS)))
        engine.chmod(0o755)
        cls.environment = {**os.environ, "PREDASTORE_ENGINE": str(engine)}
        harness.enter_ethernet()

    def test_the_image_builds_and_runs(self):
        engine = self.environment["PREDASTORE_ENGINE"]
        output(engine, "build", "--tag", "predastore", self.clone)
        commit = output("git", "-C", self.clone, "rev-parse", "HEAD")[:10]
        self.assertIn(commit, output(engine, "run", "--rm", "predastore", "version"))

    def test_quickstart_leaves_a_program_on_linux(self):
        self.check_quickstart(self.environment)

    def test_quickstart_leaves_a_wrapper_on_other_kernels(self):
        home = self.clone.parent / "home"
        home.mkdir()
        (home / "uname").write_text("#!/bin/sh\necho Darwin\n")
        (home / "uname").chmod(0o755)
        self.check_quickstart(self.environment | {"HOME": str(home),
                                                  "PATH": f"{home}:{os.environ['PATH']}"})

    def test_the_basic_tier_passes_without_privileges(self):
        output(self.clone / "scripts/quickstart", "--once", env=self.environment)  # needs npm
        self.assertIn(" 0 failed", output(self.clone / "scripts/test", env=self.environment))

    def check_quickstart(self, environment):
        """Continues with the README's next section."""
        printed = output(self.clone / "scripts/quickstart", "--once", env=environment)
        self.assertIn("HEALTHY", printed)
        program = self.clone / "build/release/predastore"
        options = {"cwd": self.clone, "env": environment, "stdin": subprocess.DEVNULL}
        with subprocess.Popen([program, "server", "./s3"], stdout=subprocess.PIPE, text=True,
                              **options) as server:
            try:
                line = next(line for line in server.stdout if "export " in line)
                keys = dict(word.split("=", 1) for word in line.split() if "=" in word)
                containers.wait_until_ready("127.0.0.1:9000")
                s3 = containers.s3_client("127.0.0.1:9000", keys["AWS_ACCESS_KEY_ID"],
                                          keys["AWS_SECRET_ACCESS_KEY"])
                s3.create_bucket(Bucket="first")
                ledger = harness.Ledger()
                ledger.put(s3, "first", "a", harness.Pattern(1, harness.MIB))
                ledger.verify(s3)
                self.assertIn("1 of 1 nodes up", output(program, "status", "--wait=60", **options))
            finally:
                server.terminate()
        self.assertTrue(harness.find_files(self.clone / "s3", "*.shard"))
        shutil.rmtree(self.clone / "s3")
        self.assertEqual(podman("ps", "--all", "--quiet"), "")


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
