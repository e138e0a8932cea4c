"""A private podman for one test class, with its store in memory."""
import functools
import json
import os
import pathlib
import resource
import shutil
import ssl
import subprocess
import unittest
import urllib.request

import boto3
from botocore.config import Config

import harness
import installed
import outcomes

SOAK_ONLY = "too slow for CI; scripts/soak runs it"
IS_SOAK = bool(os.environ.get("PREDASTORE_SOAK"))
HAS_MICROMAMBA = bool(shutil.which("micromamba"))
needs_micromamba = unittest.skipUnless(HAS_MICROMAMBA, "needs micromamba")
# The output of scripts/release, to test in place of a new build.
RELEASE = os.environ.get("PREDASTORE_RELEASE")
SCRIPTS = harness.ROOT / "scripts"
# A relative path keeps containers within the resource limits of the test.
CGROUP_OPTIONS = ("--cgroups=no-conmon", "--cgroup-parent=.")
SETTINGS = """
[containers]
cgroups = "no-conmon"
# podman's defaults exceed the limits of some hosts.
default_ulimits = ["nofile={files}:{files}", "nproc=8192:8192"]
default_sysctls = []
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
# crun does not support hosts that use both cgroup versions.
runtime = "runc"
tmp_dir = "{base}/tmp"
[network]
network_backend = "netavark"
network_config_dir = "{base}/networks"
"""
STORAGE = '[storage]\ndriver = "overlay"\ngraphroot = "{base}/store"\nrunroot = "{base}/run"\n'


def output(*words, **options):
    """Runs a command that must succeed, and returns its standard output."""
    done = subprocess.run([*map(str, words)], capture_output=True, text=True, timeout=3600,
                          check=False, **options)
    if done.returncode != 0:
        raise AssertionError(f"exit code {done.returncode} from {done.args}:\n"
                             f"{done.stdout[-2000:]}{done.stderr[-4000:]}")
    return done.stdout.strip()


podman = functools.partial(output, "podman")


@functools.cache
def conda_prefix(name):
    """May download, so call it before the test enters its network namespace."""
    with outcomes.setup(f"install the conda packages for {name}"):
        return pathlib.Path(output(harness.ROOT / "tools/conda_prefix", name))


def set_up_podman(test_class):
    """Points podman at an empty store, and returns a scratch directory."""
    base, _ = installed.make_roots(test_class, [])
    (base / "containers.conf").write_text(SETTINGS.format(
        base=base, files=resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    (base / "storage.conf").write_text(STORAGE.format(base=base))
    os.environ.update(CONTAINERS_CONF=str(base / "containers.conf"),
                      CONTAINERS_STORAGE_CONF=str(base / "storage.conf"),
                      DISABLE_HC_SYSTEMD="true")  # no timers in the host's systemd
    test_class.addClassCleanup(podman, "rm", "--all", "--force", "--time", 0)
    return base


def load_image(directory, is_for_minio=False):
    """Loads the image in `directory`, or a new build if there is none, and returns its name."""
    directory = pathlib.Path(RELEASE or directory)
    pattern, kind = ("*-minio-*", "minio-image") if is_for_minio else ("*-image-*", "image")
    archive = next(directory.glob(pattern), None) or output(
        SCRIPTS / "package", "--build", harness.BUILD.resolve(), "--out", directory, "--fast", kind)
    return podman("load", "--quiet", "--input", archive).split()[-1]


def status(container):
    """Returns the JSON of `predastore status`, also if the cluster is unhealthy."""
    command = ["podman", "exec", container, "predastore", "status", "--output=json"]
    done = subprocess.run(command, capture_output=True, timeout=120, check=False)
    return json.loads(done.stdout or "{}")


def http_get(url, timeout=10):
    """Returns the body of a successful response, or None. Like a kubelet, it trusts any CA."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                         urllib.request.HTTPSHandler(context=tls))
    try:
        with opener.open(url, timeout=timeout) as response:
            return response.read()
    except OSError:
        return None


def wait_until_ready(address, scheme="http"):
    harness.wait_for(f"{address} is ready",
                     lambda: http_get(f"{scheme}://{address}/-/ready") is not None, 180)


def create_certificate(directory, *addresses):
    """Writes s3.pem and s3.key for the image's user, and returns the path of the first."""
    directory.mkdir()
    names = ",".join(f"IP:{address}" for address in addresses)
    output("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", 365,
           "-subj", "/CN=s3", "-addext", f"subjectAltName={names}",
           "-keyout", "s3.key", "-out", "s3.pem", cwd=directory)
    shutil.chown(directory / "s3.key", 10001)
    return str(directory / "s3.pem")


@functools.cache
def s3_client(address, access_key, secret_key, ca_file=None):
    scheme = "https" if ca_file else "http"
    config = Config(retries={"max_attempts": 2, "mode": "standard"}, connect_timeout=5)
    return boto3.Session(access_key, secret_key, region_name="us-east-1").client(
        "s3", endpoint_url=f"{scheme}://{address}", verify=ca_file, config=config)
