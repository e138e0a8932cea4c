#!/usr/bin/env python3
"""Unpacks the installations in tests/golden.

As a program, stores a new one of one machine with three drives, using the build in
PREDASTORE_BUILD:  golden.py created|grown ARCHIVE
"""
import contextlib
import json
import pathlib
import subprocess
import sys
import tarfile
import tomllib
import uuid

import disks
import harness
from operator_lab.machine import Machine

DIRECTORY = harness.ROOT / "tests" / "golden"
S3_PORT = 21700  # Recorded in the stored metadata.
MACHINE_ROOT = pathlib.Path("/run/predastore-golden")  # Drive paths are stored as absolute paths.
BUCKET = "golden"


def unpack(name, target):
    """Extracts an archive and returns its manifest."""
    with tarfile.open(DIRECTORY / name) as files:
        files.extractall(target)
    return json.loads((target / "manifest.json").read_text())


def extend_certificates(root, ca_dir):
    """Makes the stored certificates valid for a year from now. Uses openssl rather than
    `cert renew`, so that keys and extensions stay as the old release wrote them."""
    extended = {}
    for file in [*root.rglob("node.pem"), *root.rglob("operator.pem")]:
        stored = file.read_bytes()
        if stored not in extended:
            x509 = ["openssl", "x509", "-copy_extensions", "copyall"]
            request = subprocess.check_output(
                [*x509, "-x509toreq", "-key", file.with_suffix(".key")], input=stored)
            extended[stored] = subprocess.check_output(
                [*x509, "-req", "-days", "365", "-set_serial", str(uuid.uuid4().int >> 1),
                 "-CA", ca_dir / "ca.pem", "-CAkey", ca_dir / "ca.key"], input=request)
        file.write_bytes(extended[stored])


class GoldenMachine(Machine):
    """`server DIR...` at the paths of the archives, in a private mount namespace."""
    tls = False
    boto3 = harness.Cluster.boto3
    run = harness.Cluster.run

    def __init__(self, drives):
        harness.enter_ethernet()
        disks.mount_tmpfs(MACHINE_ROOT.parent)
        MACHINE_ROOT.mkdir()
        super().__init__(MACHINE_ROOT, "n1", S3_PORT, home=None)
        for _ in range(drives):
            self.add_disk()

    @property
    def env(self):
        key = tomllib.loads(self.config.with_name("root_key.toml").read_text())
        return {"AWS_ACCESS_KEY_ID": key["access_key_id"], "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_SECRET_ACCESS_KEY": key["secret_access_key"]}

    def endpoint(self, _number):
        return f"http://127.0.0.1:{S3_PORT}"

    def wait_healthy(self, **expected):
        """Waits until `status` is healthy and has the expected fields, and returns it."""
        status = {}

        def matches():
            self.check_alive()
            done = self.run("status", "--output", "json", "--config", self.config, check=False)
            status.update(json.loads(done.stdout))
            return done.returncode == 0 and expected.items() <= status.items()

        try:
            harness.wait_for(f"healthy with {expected}", matches, 180)
        except AssertionError as error:
            error.add_note(f"status: {status}")
            raise
        return status

    def close(self):
        self.kill()
        disks.unmount(MACHINE_ROOT.parent)


def store_machine(archive, is_grown):
    with contextlib.closing(GoldenMachine(1 if is_grown else 3)) as machine:
        machine.start()
        machine.wait_healthy()
        while len(machine.points) < 3:
            machine.run("drive", "add", machine.add_disk(), "--config", machine.config)
        machine.wait_healthy(rs="2+1", **({} if is_grown else {"may_fail": "any 1 drive; no node"}))
        s3, ledger = machine.boto3(), harness.Ledger()
        s3.create_bucket(Bucket=BUCKET)
        for size in (0, 1, 5000, 9000, 20_000, 65_536, 65_537, 66_000, 67_000, 68_000):
            ledger.put(s3, BUCKET, f"size-{size}", harness.Pattern("golden", size))
        ledger.delete(s3, BUCKET, "size-9000")
        machine.stop()
        objects = {"\n".join(name): entry for name, entry in ledger.objects.items()}
        (machine.root / "manifest.json").write_text(json.dumps({"objects": objects}))
        subprocess.run(["tar", "-cJf", archive, "-C", machine.root, "mnt", "manifest.json"],
                       check=True)


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in ("created", "grown"):
        sys.exit(__doc__)
    store_machine(sys.argv[2], is_grown=sys.argv[1] == "grown")
