#!/usr/bin/env python3
"""Runs "Recover the metadata" of the container guide in podman, with the minimal image."""

import shutil
import unittest

import containers
import harness
import hosts
import installed
import manual
from containers import output, podman
from lost_metadata import wait_for_recovery_point

PROCEDURE = manual.blocks("guides/containers.md", "Recover the metadata")
CONFINED = (*containers.CGROUP_OPTIONS, "--network=host", "--read-only", "--read-only-tmpfs=false")
SPARE_HOST = 4  # the temporary container does not have the server's address


@unittest.skipIf(installed.why_not(), installed.why_not())
@unittest.skipUnless(installed.can_build_portable(), "needs micromamba and Debian 12")
class RecoverInContainer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        podman("tag", containers.load_image(containers.set_up_podman(cls)), "predastore")
        cls.network = hosts.Network(SPARE_HOST)
        cls.addClassCleanup(cls.network.close)

    def setUp(self):
        try:
            self.run_on(SPARE_HOST, "--rm", "predastore", "version")
        except AssertionError as error:
            if "cgroup" not in str(error).split("\n", 1)[1]:
                raise
            self.skipTest(f"cannot create a cgroup: {error}")
        self.addCleanup(podman, "rm", "--all", "--force", "--volumes", "--time", 0)

    def podman_on(self, host, *words):
        return output(*self.network.command(host, "podman", *words))

    def run_on(self, host, *words):
        return self.podman_on(host, "run", "--pull=never", *CONFINED, *words)

    def test_one_node(self):
        self.check_recovery({1: "s3"})

    def test_three_nodes(self):
        self.check_recovery(
            {1: "s3", 2: "second", 3: "third"},
            "--env=PREDASTORE_PEERS=10.77.0.{1...3}",
            "--env=PREDASTORE_CLUSTER_SECRET=" + "0123456789abcdef" * 2,
        )

    def check_recovery(self, names, *variables):
        addresses, ledger = self.network.addresses, harness.Ledger()
        variables += (
            "--env=PREDASTORE_ROOT_ACCESS_KEY=key",
            "--env=PREDASTORE_ROOT_SECRET_KEY=test-secret",
            "--env=PREDASTORE_BUCKETS=first",
            "--env=PREDASTORE_ENCRYPTION=on",
        )
        for host, name in names.items():
            own = (f"--name={name}", f"--env=PREDASTORE_HOST={addresses[host]}")
            self.run_on(host, "--detach", *own, *variables, "predastore")
        for host in names:
            containers.wait_until_ready(f"{addresses[host]}:9000")
        s3 = containers.s3_client(f"{addresses[1]}:9000", "key", "test-secret")
        for size in (100, harness.MIB):
            ledger.put(s3, "first", str(size), harness.Pattern(size, size))
        wait_for_recovery_point(lambda: containers.status("s3"))
        with self.assertRaisesRegex(AssertionError, "in use|running"):
            self.run_on(SPARE_HOST, "--rm", "--volumes-from=s3", "predastore", "recover", "--yes")

        podman("stop", "--time", 0, *names.values())
        for host, name in names.items():
            volume = podman("inspect", "--format={{(index .Mounts 0).Source}}", name)
            shutil.rmtree(f"{volume}/data/meta")
            if host != 1:
                self.podman_on(host, "start", name)
                url = f"http://{addresses[host]}:9000/-/live"
                harness.wait_for(url, lambda url=url: containers.http_get(url) is not None, 120)

        for line in PROCEDURE:
            _, command, *words = line.split()
            if command == "run":
                printed = self.run_on(SPARE_HOST, *variables, *words)
                self.assertRegex(printed, "newest source +the journal")
            else:
                self.podman_on(1, command, *words)
        for host in names:
            containers.wait_until_ready(f"{addresses[host]}:9000")
        self.assertEqual(ledger.verify(s3), 2)


if __name__ == "__main__":
    harness.main()
