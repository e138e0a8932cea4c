#!/usr/bin/env python3
"""Runs the commands of the release workflow on the last commit, in a container like the runner's.

The container is a new Debian 12 with the workflow's options. Jobs that GitHub runs on Ubuntu itself
run in it as an ordinary user. No action runs: the test provides the checkout, micromamba, Python
and the artifacts. The files contain the program that is already built, and scripts/test is omitted.
With WORKFLOW_COMPILES=1, every command runs unchanged, which takes hours.
"""
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import yaml

import containers
import harness
import outcomes
from containers import output, podman
from test_other_packages import mirror

WORKFLOW = yaml.safe_load((harness.ROOT / ".github/workflows/release.yml").read_text())
COMPILES = bool(os.environ.get("WORKFLOW_COMPILES"))
IMAGE_PACKAGES = "ca-certificates,curl,git,netbase,procps,wget"  # of buildpack-deps:bookworm-scm
CA_VARIABLES = ("SSL_CERT_FILE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "PIP_CERT",
                "MAMBA_SSL_VERIFY")
RUNNER = "1001"


@unittest.skipUnless(containers.IS_SOAK, containers.SOAK_ONLY)
@containers.needs_micromamba
class Workflow(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        base = cls.enterClassContext(tempfile.TemporaryDirectory(dir="/var/tmp"))
        cls.root = root = pathlib.Path(base, "root")
        containers.set_up_podman(cls)
        with outcomes.setup("create the container's files"):
            output("debootstrap", "--variant=minbase", f"--include={IMAGE_PACKAGES}", "bookworm",
                   root, mirror())
        (root / "etc/apt/sources.list").write_text(output(
            "apt-get", "indextargets", "--format", "deb $(REPO_URI) bookworm-security main",
            "Created-By: Packages", "Label: Debian-Security", "Component: main")
            + f"\ndeb {mirror()} bookworm main\ndeb {mirror()} bookworm-updates main\n")
        # The host's mirror may be a snapshot, whose indexes have expired.
        (root / "etc/apt/apt.conf.d/mirror").write_text(
            output("apt-config", "dump", "Acquire::Check-Valid-Until") + "\n")
        # As in Debian's image, packages start no services and are not synced.
        (root / "usr/sbin/policy-rc.d").write_text("#!/bin/sh\nexit 101\n")
        (root / "usr/sbin/policy-rc.d").chmod(0o755)
        (root / "etc/dpkg/dpkg.cfg.d/speed").write_text("force-unsafe-io\n")
        shutil.copy("/etc/ssl/certs/ca-certificates.crt", root / "host-ca.pem")  # for a proxy
        shutil.copy(shutil.which("micromamba"), root / "usr/local/bin")
        output("git", "clone", "--quiet", "--no-hardlinks", harness.ROOT, root / "checkout")
        output("chown", "-R", RUNNER, root / "checkout")
        container = WORKFLOW["jobs"]["build"]["container"]
        cls.python = output(harness.ROOT / "tools/default_python").strip()
        prefix = output(cls.python, "-c", "import sys; print(sys.base_prefix)").strip()
        cls.python = pathlib.Path("/python", pathlib.Path(cls.python).relative_to(prefix))
        volumes = [*container["volumes"], f"{prefix}:/python:ro"]
        if not COMPILES:
            (root / "built").mkdir()
            output("cp", harness.BINARY, harness.BUILD / "libraries.json", root / "built")
            volumes.append("/opt/predastore-libraries:/opt/predastore-libraries:ro")
        podman("run", "--detach", "--name=runner", "--network=host", "--workdir=/checkout",
               *container["options"].split(), *containers.CGROUP_OPTIONS,
               *(f"--volume={volume}" for volume in volumes),
               *(f"--env={name}=/host-ca.pem" for name in CA_VARIABLES),
               "--rootfs", root, "sleep", "infinity")
        cls.context = {"github.repository": "Owner/Store", "github.server_url": "https://git.test",
                       "github.ref_name": "v" + output(harness.BINARY, "version").split()[1],
                       "vars.PREDASTORE_MAINTAINER": "Test <test@example.invalid>"}

    def shell(self, command, *options):
        harness.log(command)
        subprocess.run(["podman", "exec", *options, "runner", "sh", "-ec", command], check=True)

    def run_job(self, name):
        job = WORKFLOW["jobs"][name]
        for step in job["steps"]:
            if not (command := step.get("run")) or (command == "scripts/test" and not COMPILES):
                continue
            if command.split()[0] == "scripts/release" and not COMPILES:
                command += " --build /built"
            variables = {"GITHUB_REF_NAME": "${{ github.ref_name }}", **WORKFLOW["env"],
                         **job.get("env", {}), **step.get("env", {})}
            options = [re.sub(r"\$\{\{ (\S+) }}", lambda found: self.context[found[1]],
                              f"--env={variable}={value}") for variable, value in variables.items()]
            if any("setup-python" in each.get("uses", "") for each in job["steps"]):
                options += [f"--env=DEFAULT_PYTHON={self.python}",
                            "--env=LD_LIBRARY_PATH=/python/lib"]
            if "container" not in job:
                options += [f"--user={RUNNER}", "--env=HOME=/home/runner"]
            self.shell(command, *options)

    def test_a_tag_is_built_checked_and_pushed_to_a_local_registry(self):
        self.shell(f"useradd --create-home --uid {RUNNER} runner")
        self.run_job("check")
        self.run_job("build")
        build = self.root / "checkout/build"
        sources = output("tar", "-tf", *build.glob("dist/*-sources-*"))
        for name in ("bash", "coreutils", "glibc", "gnutls28"):
            self.assertRegex(sources, rf"/debian/{name}_.*\.orig\.tar")
        self.assertIn("/conda/libstdcxx/", sources)

        self.shell("apt-get -qq -y install uidmap; cp build/conda/helm/bin/helm /usr/local/bin; "
                   f"mv build/dist build/dist-here; chown {RUNNER} build")
        self.run_job("rehearse")
        self.run_job("site")
        index = (build / "site/search/search_index.json").read_text()
        self.assertIn("ghcr.io/owner/store:", index)
        self.assertNotIn("No download has been published", index)


if __name__ == "__main__":
    outcomes.main()
