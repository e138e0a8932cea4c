#!/usr/bin/env python3
"""Unpacks the installations in tests/golden.

As a program, stores a new one using the build in PREDASTORE_BUILD:

  golden.py created|grown ARCHIVE    one machine with three drives
  golden.py recovered ARCHIVE        the same after `meta recover`, with a backup and a journal
  golden.py pooled ARCHIVE           one machine with two pools and key shares; requires 0.6.0
  golden.py cluster ARCHIVE          four nodes in three zones, with two drives each
  golden.py three ARCHIVE            three nodes, and an earlier state of the drives of n2
  golden.py join ARCHIVE             one node and an unused join token; requires datefudge
"""
import contextlib
import datetime
import json
import pathlib
import shutil
import subprocess
import sys
import tarfile
import time
import tomllib
import unittest.mock
import uuid

import disks
import harness
from iam_clients import allow, client
from import_support import Importer
from joined_cluster import address_options
from lost_metadata import wait_for_recovery_point
from observe import ELECTION_ERROR, EXIT_UNREACHABLE, only_a_drive_may_fail
from operator_lab.machine import Machine
from pool_fixtures import wait_for_pools
from s3_store import Store

DIRECTORY = harness.ROOT / "tests" / "golden"
LOWEST_SERVED_LEVEL, NEWEST_LEVEL = 23, 24  # as in src/common/model/feature_level.h
S3_PORT = 21700  # Recorded in the stored metadata.
MACHINE_ROOT = pathlib.Path("/run/predastore-golden")  # Drive paths are stored as absolute paths.
BUCKET = "golden"
VERSIONED_BUCKET, IMPORTED_BUCKET, USER = "versioned", "imported", "reader"
ZONES = {"n1": "a", "n2": "b", "n3": "c", "n4": "c"}
THREE_ZONES = {"n1": "a", "n2": "b", "n3": "c"}
CHECKPOINT_TOO_NEW = "a checkpoint has changes that only the journal should have; run this again"
POOL_BUCKET, DOMAIN = "on-hdd", "s3.golden.test"
CENTURY_DAYS = 36_500
RETAIN_UNTIL = datetime.datetime(2099, 1, 1, tzinfo=datetime.UTC)
# No stored object matches, so the age of the archive does not matter.
LIFECYCLE_RULES = [{"ID": "expire", "Status": "Enabled", "Filter": {"Prefix": "tmp/"},
                    "Expiration": {"Days": 7},
                    "NoncurrentVersionExpiration": {"NoncurrentDays": 3}}]


def pack(archive, root, names, manifest):
    (root / "manifest.json").write_text(json.dumps(manifest))
    excluded = [f"--exclude={name}" for name in ("reserve", "server.log", "server.pid")]
    subprocess.run(["tar", "-cJf", archive, *excluded, "-C", root, *names, "manifest.json"],
                   check=True)


def unpack(name, target):
    """Extracts an archive and returns its manifest."""
    with tarfile.open(DIRECTORY / name) as files:
        files.extractall(target)
    return json.loads((target / "manifest.json").read_text())


def objects_of(ledger):
    """The form of a ledger in a manifest."""
    return {"\n".join(name): entry for name, entry in ledger.objects.items()}


def ledger_of(objects):
    ledger = harness.Ledger()
    for name, entry in objects.items():
        ledger.note(*name.split("\n"), *entry)
    return ledger


def set_upgrade(cluster, *words):
    """Runs `cluster set --upgrade WORDS`, and repeats it only during an election."""
    def has_result(done):
        return done.returncode != EXIT_UNREACHABLE and not ELECTION_ERROR.search(done.stderr)

    return harness.wait_for("a leader responds", until=has_result,
                            poll=lambda: cluster.run_admin("cluster", "set", "--upgrade", *words))


def upgrade_now(cluster, *options):
    done = set_upgrade(cluster, "now", *options)
    assert done.returncode == 0, done
    cluster.wait_for_status(feature_level=NEWEST_LEVEL, partial=True)


def release_hold(cluster):
    """For running nodes whose archive stores `--upgrade hold` below the lowest served level."""
    cluster.wait_for_status_text("--upgrade hold", partial=True)
    upgrade_now(cluster)


def checkpoint_times_ms(root):
    """From the file names that docs/internals/formats/journal.md describes."""
    return {int(file.name.split("-")[8]) for file in harness.find_files(root, "psj1-e-*")}


def extend_certificates(root, ca_dir, days=365):
    """Makes the stored certificates valid for `days` from now. Uses openssl rather than
    `cert renew`, so that keys and extensions stay as the old release wrote them."""
    extended = {}
    for file in [*root.rglob("node.pem"), *root.rglob("operator.pem")]:
        stored = file.read_bytes()
        if stored not in extended:
            x509 = ["openssl", "x509", "-copy_extensions", "copyall"]
            request = subprocess.check_output(
                [*x509, "-x509toreq", "-key", file.with_suffix(".key")], input=stored)
            extended[stored] = subprocess.check_output(
                [*x509, "-req", "-days", str(days), "-set_serial", str(uuid.uuid4().int >> 1),
                 "-CA", ca_dir / "ca.pem", "-CAkey", ca_dir / "ca.key"], input=request)
        file.write_bytes(extended[stored])


class GoldenMachine(Machine, harness.Observer):
    """`server DIR...` at the paths of the archives, in a private mount namespace."""
    tls = False
    boto3 = harness.Cluster.boto3
    run = harness.Cluster.run

    def __init__(self, drives):
        harness.enter_ethernet()
        disks.mount_tmpfs(MACHINE_ROOT.parent)
        MACHINE_ROOT.mkdir()
        super().__init__(MACHINE_ROOT, "n1", S3_PORT, None, lambda: disks.Disk(MACHINE_ROOT))
        for _ in range(drives):
            self.add_disk()

    @property
    def env(self):
        moved = self.root / "root_key.toml"
        file = moved if moved.exists() else self.config.with_name(moved.name)
        key = tomllib.loads(file.read_text())
        return {"AWS_ACCESS_KEY_ID": key["access_key_id"], "AWS_DEFAULT_REGION": "us-east-1",
                "AWS_SECRET_ACCESS_KEY": key["secret_access_key"]}

    def endpoint(self, _number=1):
        return f"http://127.0.0.1:{S3_PORT}"

    def run_admin(self, *words):
        self.check_alive()
        return self.run(*words, "--config", self.config, check=False)

    def read_log(self, _node=None):
        return self.log_file.read_text()

    def create_for_a_century(self):
        """For archives whose keys are encrypted: a test cannot extend their certificates."""
        self.start()
        self.wait_healthy()
        self.stop()
        extend_certificates(self.root / "mnt", self.points[0], CENTURY_DAYS)

    def close(self):
        self.kill()
        disks.unmount(MACHINE_ROOT.parent)


def store_machine(archive, is_grown):
    with contextlib.closing(GoldenMachine(1 if is_grown else 3)) as machine:
        machine.start()
        machine.wait_healthy()
        while len(machine.points) < 3:
            machine.run("drive", "add", machine.add_disk(), "--config", machine.config)
        machine.wait_for_status(None if is_grown else only_a_drive_may_fail, state="healthy",
                                rs="2+1")
        s3, ledger = machine.boto3(), harness.Ledger()
        s3.create_bucket(Bucket=BUCKET)
        for size in (0, 1, 5000, 9000, 20_000, 65_536, 65_537, 66_000, 67_000, 68_000):
            ledger.put(s3, BUCKET, f"size-{size}", harness.Pattern("golden", size))
        ledger.delete(s3, BUCKET, "size-9000")
        machine.stop()
        pack(archive, machine.root, ["mnt"], {"objects": objects_of(ledger)})


def store_recovered_machine(archive):
    """Also stores two earlier states of the metadata directory: `replaced` from before the
    recovery, and `outdated` from after it."""
    with contextlib.closing(GoldenMachine(3)) as machine:
        def run(*words):
            machine.run(*words, "--config", machine.config)

        def start():
            machine.start()
            machine.wait_for_status(only_a_drive_may_fail, state="healthy")

        def stop_and_copy(name):
            machine.stop()
            shutil.copytree(machine.points[0] / "data/meta", machine.root / name)

        def put(prefix):
            for size in (100, 9000):
                ledger.put(s3, BUCKET, f"{prefix}-{size}", harness.Pattern(prefix, size))

        start()
        run("cluster", "set", "--encryption", "on")  # also encrypts the journal
        s3, ledger = machine.boto3(), harness.Ledger()
        s3.create_bucket(Bucket=BUCKET)
        put("early")
        stop_and_copy("replaced")
        run("meta", "recover", "--yes")
        start()
        stop_and_copy("outdated")
        start()
        run("meta", "backup", machine.root / "backup")
        manifest = {"backup": objects_of(ledger)}
        wait_for_recovery_point(machine.wait_healthy)
        checkpoints = checkpoint_times_ms(machine.root / "mnt")
        put("late")
        ledger.delete(s3, BUCKET, "early-100")
        wait_for_recovery_point(machine.wait_healthy)
        machine.stop()
        assert checkpoint_times_ms(machine.root / "mnt") <= checkpoints, CHECKPOINT_TOO_NEW
        pack(archive, machine.root, ["mnt", "replaced", "outdated", "backup"],
             manifest | {"objects": objects_of(ledger)})


def scrub_findings(report):
    """Of the last pass of each drive; None for a drive without a completed pass."""
    scrubs = {each["place"]: each.get("scrub", {}) for each in report["drives"]}
    return {place: None if scrub.get("suspect") else scrub.get("last_pass", {}).get("findings")
            for place, scrub in scrubs.items()}


def damage_and_scrub(machine, data):
    """Damages the shard that contains the data, and returns the findings of a scrub."""
    [path] = [path for path in harness.find_files(machine.root / "mnt", "*.shard")
              if data in path.read_bytes()]
    with path.open("r+b") as file:
        file.seek(path.read_bytes().index(data))
        file.write(bytes(len(data)))
    machine.run("scrub", "start", "--config", machine.config)
    machine.wait_for_repair(1)
    return scrub_findings(machine.wait_for_report(
        "scrub status", lambda report: set(scrub_findings(report).values()) == {0, 1}))


def store_pooled_machine(archive):
    with contextlib.closing(GoldenMachine(3)) as machine:
        def run(*words):
            machine.run(*words, "--config", machine.config)

        def put(bucket, key, **extra):
            ledger.put(s3, bucket, key, harness.Pattern(key, 9000), **extra)

        machine.create_for_a_century()
        machine.configure("\n[upkeep]\nscrub_period_hours = 0\n")  # keeps the stored pass
        machine.start()
        machine.wait_healthy()
        for _ in range(3):
            run("drive", "add", machine.add_disk(), "--pool", "hdd")
        wait_for_pools(machine, default=3, hdd=3)
        machine.wait_for_jobs()
        run("cluster", "set", "--upgrade", "hold", "--inline-max", 4096)
        run("cluster", "set", "--domains", DOMAIN)
        run("class", "set", "STANDARD_IA", "--pool", "hdd", "--rs", "2+1")
        run("pool", "set", "default", "--overflow", "hdd")
        s3, ledger = machine.boto3(), harness.Ledger()
        s3.create_bucket(Bucket=BUCKET)
        s3.create_bucket(Bucket=POOL_BUCKET)
        run("bucket", "set", POOL_BUCKET, "--pool", "hdd")
        put(BUCKET, "plain")
        put(BUCKET, "encrypted", ServerSideEncryption="AES256")
        put(BUCKET, "by-class", StorageClass="STANDARD_IA")
        put(POOL_BUCKET, "by-bucket")
        damaged = harness.Pattern("plain", 100).bytes()[50:]
        manifest = {"objects": objects_of(ledger), "user": create_user(machine),
                    "findings": damage_and_scrub(machine, damaged), "scrubbed": time.time(),
                    "ca_key": harness.sha256_of_file(machine.points[0] / "ca.key")}
        shutil.move(machine.points[0] / "root_key.toml", machine.root)
        harness.wait_for("the key files are encrypted", lambda: not plaintext_key_files(machine))
        wait_for_recovery_point(machine.wait_healthy)
        machine.stop()
        pack(archive, machine.root, ["mnt", "root_key.toml"], manifest)


def plaintext_key_files(machine):
    """`drive.key` has another format."""
    return [path for name in ("*.key", "keyring", "secrets.seal")
            for path in harness.find_files(machine.root / "mnt", name)
            if path.name != "drive.key"
            and not path.read_bytes().startswith(b"predastore-encrypted 1\n")]


def list_versions(s3):
    """[key, version id, is latest, SHA-256 and size] of every version; None for delete markers."""
    listed = s3.list_object_versions(Bucket=VERSIONED_BUCKET)

    def digest(entry):
        found = s3.get_object(Bucket=VERSIONED_BUCKET, Key=entry["Key"],
                              VersionId=entry["VersionId"])
        return list(harness.sha256_of_stream(found["Body"]))

    return [[entry["Key"], entry["VersionId"], entry["IsLatest"],
             digest(entry) if "Size" in entry else None]
            for entry in listed["Versions"] + listed["DeleteMarkers"]]


def put_objects(s3, ledger):
    """Returns the id and the part's ETag of an upload that stays open."""
    def upload_part(key, body, **extra):
        upload = {"Bucket": BUCKET, "Key": key}
        upload["UploadId"] = s3.create_multipart_upload(**upload, **extra)["UploadId"]
        return upload, s3.upload_part(**upload, PartNumber=2, Body=body.bytes())["ETag"]

    for size in (0, 1000, 9000, 140_000):
        ledger.put(s3, BUCKET, f"size-{size}", harness.Pattern("golden", size))
    # Ciphertext does not compress, so these are small, and the upload has only a last part.
    for size in (100, 5000):
        ledger.put(s3, BUCKET, f"encrypted-{size}", harness.Pattern("golden", size),
                   ServerSideEncryption="AES256")
    body = harness.Pattern("golden", 6000)
    upload, etag = upload_part("encrypted-multipart", body, ServerSideEncryption="AES256")
    s3.complete_multipart_upload(**upload,
                                 MultipartUpload={"Parts": [{"PartNumber": 2, "ETag": etag}]})
    ledger.note(BUCKET, "encrypted-multipart", body.sha256(), body.size)
    upload, etag = upload_part("open", body)
    return upload["UploadId"], etag


def put_versions(s3, ledger):
    s3.create_bucket(Bucket=VERSIONED_BUCKET, ObjectLockEnabledForBucket=True)
    s3.put_bucket_lifecycle_configuration(Bucket=VERSIONED_BUCKET,
                                          LifecycleConfiguration={"Rules": LIFECYCLE_RULES})
    for key in ("replaced", "deleted"):
        for size in (500, 9000):
            ledger.put(s3, VERSIONED_BUCKET, key, harness.Pattern("golden", size))
    ledger.delete(s3, VERSIONED_BUCKET, "deleted")
    ledger.put(s3, VERSIONED_BUCKET, "locked", harness.Pattern("golden", 9000))
    s3.put_object_retention(Bucket=VERSIONED_BUCKET, Key="locked",
                            Retention={"Mode": "COMPLIANCE", "RetainUntilDate": RETAIN_UNTIL})
    return list_versions(s3)


def create_user(cluster):
    """Returns the access key of a user who may only read objects."""
    iam = client(cluster, "iam")
    iam.create_user(UserName=USER)
    policy = iam.create_policy(PolicyName="read-objects", PolicyDocument=allow("s3:GetObject"))
    iam.attach_user_policy(UserName=USER, PolicyArn=policy["Policy"]["Arn"])
    key = iam.create_access_key(UserName=USER)["AccessKey"]
    return {name: key[name] for name in ("AccessKeyId", "SecretAccessKey")}


def import_bucket(cluster, ledger):
    with contextlib.closing(harness.Cluster(nodes=1, rs="1+0")) as source:
        source.boto3().create_bucket(Bucket=IMPORTED_BUCKET)
        ledger.put(source.boto3(), IMPORTED_BUCKET, "key", harness.Pattern("golden", 9000))
        importer = Importer(cluster, Store.of(source))
        importer.run("start", IMPORTED_BUCKET)
        importer.run("finish", IMPORTED_BUCKET)
        return importer.status(IMPORTED_BUCKET)["phase"]


def put_during_outages(cluster, ledger):
    """Stores a chunk with a substitute in zone c, and one that awaits conversion."""
    def is_down(number):
        done = cluster.run("node", "ls", "--output", "json", "--dir", cluster.dir, check=False)
        return any(node["name"] == f"n{number}" and not node["up"]
                   for node in json.loads(done.stdout or "{}").get("nodes", []))

    s3 = cluster.boto3()
    for number, key, counter in ((2, "substituted", "misplaced_chunks"),
                                 (4, "narrowed", "conversion_pending")):
        cluster.kill(number)
        harness.wait_for(f"n{number} is down", lambda number=number: is_down(number), 60)
        ledger.put(s3, BUCKET, key, harness.Pattern("golden", 9000))
        harness.wait_for(f"{counter} is 1",
                         lambda counter=counter: cluster.status()[1][counter] == 1, 60)


def create_cluster(**options):
    with unittest.mock.patch.object(harness, "free_s3_port", return_value=S3_PORT):
        return contextlib.closing(harness.Cluster(name="cluster", **options))


def fill_cluster(cluster, zones, ledger):
    """Stops the cluster, and returns its manifest without the objects."""
    cluster.query("cluster", "set", "--upgrade", "hold", "--inline-max", 4096)
    cluster.query("class", "set", "STANDARD_IA", "--rs", "1+2")
    for node, zone in zones.items():
        staged = cluster.query("ring", "assign", node, "--zone", zone)["staged"]
    cluster.query("ring", "apply", "--sum", staged["sum"])
    cluster.wait_for_jobs()
    cluster.wait_healthy()
    s3 = cluster.boto3()
    s3.create_bucket(Bucket=BUCKET)
    manifest = {"open": put_objects(s3, ledger), "versions": put_versions(s3, ledger),
                "user": create_user(cluster), "import": import_bucket(cluster, ledger)}
    cluster.stop()  # seals the shard files, which enters them into the file tables
    return manifest


def store_cluster(archive):
    with create_cluster(drives=2) as cluster:
        cluster.demo("add", timeout=180)  # n4 does not vote, so two nodes can be down
        cluster.nodes += 1
        ledger = harness.Ledger()
        manifest = fill_cluster(cluster, ZONES, ledger)
        cluster.start_all()
        cluster.wait_healthy()
        put_during_outages(cluster, ledger)
        cluster.stop()
        pack(archive, cluster.base, ["cluster"], manifest | {"objects": objects_of(ledger)})


def store_three_nodes(archive):
    """`outdated` has the drives of n2 without the object `late`. They are copied within their last
    run, so that only the value of its mark reveals the difference."""
    with create_cluster(drives=2) as cluster:
        ledger = harness.Ledger()
        manifest = fill_cluster(cluster, THREE_ZONES, ledger)
        cluster.start_all()
        cluster.wait_healthy()  # Each node has now confirmed its new shards.
        cluster.pause(2)
        subprocess.run(["cp", "-a", cluster.dir / "n2/data/drives", cluster.base / "outdated"],
                       check=True)
        cluster.resume(2)
        cluster.wait_healthy()
        ledger.put(cluster.boto3(), BUCKET, "late", harness.Pattern("golden", 9000))
        cluster.wait_healthy()
        cluster.stop()
        pack(archive, cluster.base, ["cluster", "outdated"],
             manifest | {"objects": objects_of(ledger)})


def store_join_token(archive):
    """A token is valid for at most a year, so `node token` runs with its clock a century ahead."""
    with create_cluster(nodes=1, rs="1+0") as cluster:
        ledger = harness.Ledger()
        cluster.boto3().create_bucket(Bucket=BUCKET)
        ledger.put(cluster.boto3(), BUCKET, "key", harness.Pattern("golden", 100))
        cluster.stop()
        extend_certificates(cluster.dir, cluster.dir, CENTURY_DAYS + 1)
        cluster.start_all()
        subprocess.run(["datefudge", f"+{CENTURY_DAYS} days", harness.BINARY, "node", "token", "n2",
                        *map(str, address_options(S3_PORT + 1)), "--out", cluster.base / "token",
                        "--dir", cluster.dir], check=True, timeout=60)
        cluster.stop()
        pack(archive, cluster.base, ["cluster", "token"], {"objects": objects_of(ledger)})


GENERATORS = {
    "created": lambda archive: store_machine(archive, is_grown=False),
    "grown": lambda archive: store_machine(archive, is_grown=True),
    "recovered": store_recovered_machine,
    "pooled": store_pooled_machine,
    "cluster": store_cluster,
    "three": store_three_nodes,
    "join": store_join_token,
}

if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in GENERATORS:
        sys.exit(__doc__)
    GENERATORS[sys.argv[1]](sys.argv[2])
