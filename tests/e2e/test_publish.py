#!/usr/bin/env python3
"""The GitHub workflows, and scripts/publish against a registry on the loopback interface."""
import hashlib
import json
import os
import pathlib
import shutil
import socket
import ssl
import subprocess
import tempfile
import unittest
import urllib.request

import yaml

import containers
import harness
import outcomes
from containers import SCRIPTS, output

REGISTRY = "127.0.0.1:5000"
ARCHITECTURES = ("amd64", "arm64")
WORKFLOWS = sorted((harness.ROOT / ".github/workflows").iterdir())
MANIFEST_TYPES = ("application/vnd.docker.distribution.manifest.list.v2+json,"
                  "application/vnd.docker.distribution.manifest.v2+json,"
                  "application/vnd.oci.image.manifest.v1+json")


@containers.needs_micromamba
class Publish(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.base = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.version = output(harness.BINARY, "version").split()[1]
        tools = [f"{containers.conda_prefix(name)}/bin" for name in ("helm", "actionlint")]
        # Installing the package would start its service.
        with outcomes.setup("download the registry"):
            output("sh", "-ec", "apt-get -qq download docker-registry; dpkg-deb -x *.deb .",
                   cwd=cls.base)
        os.environ.update(PATH=":".join([*tools, os.environ["PATH"], f"{cls.base}/usr/bin"]),
                          PREDASTORE_IMAGE=f"{REGISTRY}/Owner/Store",
                          SSL_CERT_FILE=str(cls.base / "registry.pem"))
        harness.enter_ethernet()

    def publish(self, *words, **variables):
        return output(SCRIPTS / "publish", *words, env=os.environ | variables)

    def start_registry(self):
        output("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=registry",
               "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "registry.key",
               "-out", "registry.pem", cwd=self.base)
        tls = {"certificate": "registry.pem", "key": "registry.key"}
        (self.base / "registry.yml").write_text(yaml.dump({
            "version": 0.1, "storage": {"inmemory": {}}, "http": {"addr": REGISTRY, "tls": tls}}))
        registry = self.enterContext(subprocess.Popen(
            ["usr/bin/docker-registry", "serve", "registry.yml"], cwd=self.base,
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(registry.kill)

        def listens():
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", 5000)) == 0

        harness.wait_for("the registry listens", listens, 120)

    def fetch(self, path):
        opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context()))
        opener.addheaders = [("Accept", MANIFEST_TYPES)]
        with opener.open(f"https://{REGISTRY}/v2/{path}", timeout=60) as response:
            return response.read()

    def make_release(self, architecture):
        """The chart is real. The images hold one file, because no arm64 program is at hand."""
        out, context = self.base / architecture, self.base / "context"
        context.mkdir(exist_ok=True)
        output(SCRIPTS / "package", "--build", harness.BUILD.resolve(), "--out", out, "chart")
        for kind in ("image", "minio"):
            (context / "Dockerfile").write_text(
                f'FROM scratch\nCOPY Dockerfile /\nHEALTHCHECK CMD ["{kind}"]\n')
            archive = out / f"predastore-{self.version}-{kind}-{architecture}.tar"
            output("buildah", "--root", self.base / "store", "--runroot", self.base / "run",
                   "--storage-driver=vfs", "build", "--format=docker", "--isolation=chroot",
                   "--arch", architecture, f"--tag=docker-archive:{archive}:localhost/p", context)
        (out / f"predastore-{self.version}-{architecture}.whl").touch()
        (out / f"predastore-{self.version}-sources-{architecture}.tar").touch()
        output("sh", "-c", "sha256sum predastore* >SHA256SUMS", cwd=out)
        return out

    def test_the_workflows_are_valid_and_run_only_scripts_of_the_project(self):
        output("actionlint", *WORKFLOWS, cwd=harness.ROOT)
        commands = [step["run"] for file in WORKFLOWS
                    for job in yaml.safe_load(file.read_text())["jobs"].values()
                    for step in job.get("steps", []) if "run" in step]
        self.assertIn(".ci/run", commands)
        for command in commands:
            self.assertNotRegex(command, r"[\n;|&]|\$\{\{")
            self.assertTrue(shutil.which(harness.ROOT / command.split()[0]), command)

    def test_the_actions_of_third_parties_are_pinned(self):
        for file in WORKFLOWS:
            self.assertNotRegex(file.read_text(), r"uses: (?!actions/|\./|\S+@[0-9a-f]{40} )")

    def test_a_release_needs_the_right_tag_and_a_maintainer(self):
        self.publish("check", f"v{self.version}", PREDASTORE_MAINTAINER="Test <a@b.invalid>")
        with self.assertRaisesRegex(AssertionError, "the tag is v0.0.1, but"):
            self.publish("check", "v0.0.1")
        with self.assertRaisesRegex(AssertionError, "need a maintainer"):
            self.publish("check", f"v{self.version}", PREDASTORE_MAINTAINER="")
        self.assertNotRegex(self.publish("notes"), r"\.md[)#]|\n## ")

    def test_a_released_version_is_not_replaced(self):
        def check(reply):
            (self.base / "gh").write_text(f"#!/bin/sh\n{reply}\n")
            (self.base / "gh").chmod(0o755)
            self.publish("unreleased", PATH=f"{self.base}:{os.environ['PATH']}")

        check("echo v0.0.1")
        self.assertRaisesRegex(AssertionError, "already released", check, f"echo v{self.version}")
        self.assertRaisesRegex(AssertionError, "HTTP 502", check, "echo HTTP 502 >&2; exit 1")

    def test_a_damaged_file_is_not_published(self):
        damaged = self.base / "damaged"
        damaged.mkdir()
        output("sh", "-c", "echo a >predastore; sha256sum pre* >SHA256SUMS; echo b >predastore",
               cwd=damaged)
        for words in (("collect", damaged / "out"), ("wheels", damaged / "out"), ("registry",)):
            with self.assertRaisesRegex(AssertionError, "does not match its SHA256SUMS"):
                self.publish(*words, damaged)
        output("sh", "-c", "sha256sum pre* >SHA256SUMS", cwd=damaged)
        with self.assertRaisesRegex(AssertionError, "lacks the sources"):
            self.publish("collect", damaged / "out", damaged)
        self.assertFalse((damaged / "out").exists())

    def test_the_registry_gets_the_chart_and_both_images_for_both_architectures(self):
        self.start_registry()
        files = self.base / "all"
        self.publish("collect", files, *map(self.make_release, ARCHITECTURES))
        self.publish("wheels", self.base / "wheels", files)
        self.assertEqual([path.suffix for path in (self.base / "wheels").iterdir()], [".whl"] * 2)
        with self.assertRaisesRegex(AssertionError, "the chart does not use the image"):
            self.publish("registry", files, PREDASTORE_IMAGE=f"{REGISTRY}/owner/other")
        self.assertEqual(len(self.publish("rehearse", files).splitlines()), 3)
        self.assertEqual(json.loads(self.fetch("_catalog")), {"repositories": []})
        pushed = self.publish("registry", files).splitlines()
        self.assertEqual(len(pushed), 3)
        for digest, name in map(str.split, pushed):
            manifest = self.fetch(name.removeprefix(f"{REGISTRY}/").replace(":", "/manifests/"))
            self.assertEqual(hashlib.sha256(manifest).hexdigest(), digest)

        def read(path):
            return json.loads(self.fetch(f"owner/store/{path}"))

        for kind, tag in (("image", self.version), ("minio", f"{self.version}-minio")):
            entries = read(f"manifests/{tag}")["manifests"]
            self.assertCountEqual([each["platform"]["architecture"] for each in entries],
                                  ARCHITECTURES)
            config = read(f"manifests/{entries[0]['digest']}")["config"]["digest"]
            self.assertEqual(read(f"blobs/{config}")["config"]["Healthcheck"]["Test"][1], kind)
        values = output("helm", "show", "values", f"oci://{REGISTRY}/owner/charts/predastore")
        self.assertIn(f"repository: {REGISTRY}/owner/store\n", values)


if __name__ == "__main__":
    outcomes.main()
