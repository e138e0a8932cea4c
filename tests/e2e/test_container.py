#!/usr/bin/env python3
"""The image of packaging/Containerfile is built with buildah and serves an object. Its base is a Debian that debootstrap makes, so it needs no
registry, but root and some minutes: with PREDASTORE_SOAK=1 only."""
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import unittest

import harness
import outcomes

TOOLS = ("buildah", "debootstrap", "dh")
BASE, IMAGE = "docker.io/library/debian:bookworm-slim", "localhost/predastore-test"
ENVIRONMENT = {**os.environ, "BUILDAH_ISOLATION": "chroot", "STORAGE_DRIVER": "vfs"}
SOURCES = "Types: deb\nURIs: {}\nSuites: bookworm\nComponents: main\nSigned-By: /usr/share/keyrings/debian-archive-keyring.gpg\n"


def why_not():
    if not os.environ.get("PREDASTORE_SOAK"):
        return "takes minutes: only with PREDASTORE_SOAK=1"
    missing = [tool for tool in TOOLS if shutil.which(tool) is None]
    return f"needs {', '.join(missing)}" if missing else None if os.geteuid() == 0 else "needs root"


class Served:
    """Has what harness.Cluster.boto3 needs."""
    tls = False
    boto3 = harness.Cluster.boto3

    def __init__(self, port, env):
        self.port, self.env = port, env

    def endpoint(self, _):
        return f"http://127.0.0.1:{self.port}"


def end(server):
    os.killpg(server.pid, signal.SIGTERM)
    server.wait()


def run(*words, **options):
    done = subprocess.run([str(word) for word in words], capture_output=True, text=True, env=ENVIRONMENT, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, words))}: exit {done.returncode}\n{done.stdout[-2000:]}{done.stderr[-2000:]}")
    return done.stdout.strip()


def mirror():
    """Where this machine gets its own packages."""
    targets = run("apt-get", "indextargets", "--format", "$(SITE) $(RELEASE) $(COMPONENT)", "Created-By: Packages").splitlines()
    return next(line.split()[0] for line in targets if line.split()[1:] == ["bookworm", "main"])


@unittest.skipIf(why_not(), why_not())
class Container(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-container-", dir="/var/tmp"))
        self.addCleanup(shutil.rmtree, self.base, ignore_errors=True)

    def make_base(self):
        root = self.base / "root"
        run("debootstrap", "--variant=minbase", "--include=ca-certificates", "bookworm", root, mirror())
        (root / "etc/apt/sources.list").write_text("")
        (root / "etc/apt/sources.list.d/debian.sources").write_text(SOURCES.format(mirror()))
        container = run("buildah", "from", "scratch")
        run("cp", "-a", f"{root}/.", run("buildah", "mount", container))  # devices stay devices
        run("buildah", "commit", "--rm", container, BASE)
        self.addCleanup(run, "buildah", "rmi", BASE)

    def test_the_image_is_built_and_serves(self):
        self.make_base()
        run(harness.ROOT / "scripts" / "package", "--out", self.base / "packed")
        run("buildah", "build", "--pull-never", "--tag", IMAGE, "--file", harness.ROOT / "packaging" / "Containerfile", self.base / "packed")
        self.addCleanup(run, "buildah", "rmi", IMAGE)
        container = run("buildah", "from", "--pull-never", IMAGE)
        self.addCleanup(run, "buildah", "rm", container)
        settings = run("buildah", "inspect", "--format", "{{range .OCIv1.Config.Entrypoint}}{{.}} {{end}}{{range .OCIv1.Config.Cmd}}{{.}} {{end}}",
                       container).split()
        port = harness.free_s3_port(1)
        log = self.base / "log"
        with open(log, "w") as out:
            server = subprocess.Popen(["buildah", "run", container, "--", *settings, "--s3-port", str(port)], stdout=out, stderr=out,
                                      env=ENVIRONMENT, start_new_session=True)
        self.addCleanup(end, server)
        found = harness.wait_for("its access key", lambda: re.search("export (.*)", log.read_text()), 60)
        client = Served(port, dict(word.split("=", 1) for word in found[1].split())).boto3()
        harness.wait_for("it serves", lambda: '"serve"' in log.read_text(), 60)
        client.create_bucket(Bucket="first")
        client.put_object(Bucket="first", Key="a", Body=b"hello")
        self.assertEqual(client.get_object(Bucket="first", Key="a")["Body"].read(), b"hello")


if __name__ == "__main__":
    outcomes.main()
