#!/usr/bin/env python3
"""Clusters that released builds have stored (tests/golden): real nodes of this build open them and read everything, before
and after the upgrade to the newest feature level."""
import fcntl
import json
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import sys
import tempfile
import unittest

import golden
import harness
from harness import wait_for
from iam_clients import client, outcome
from import_support import Importer
from lost_metadata import lose_metadata, restore_cluster, run_restore, wait_for_recovery_point
from s3_store import Store

IN_OWN_NETWORK = "PREDASTORE_OWN_NETWORK"


def enter_own_network():
    """The ports are fixed. Where the kernel allows it this test has loopback for itself; elsewhere they have to be free."""
    if os.environ.get(IN_OWN_NETWORK):
        interface_flags = struct.pack("16sH14x", b"lo", 1)  # IFF_UP
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
            fcntl.ioctl(any_socket, 0x8914, interface_flags)  # SIOCSIFFLAGS
        return
    command = ["unshare", "--net"] + ([] if os.geteuid() == 0 else ["--map-root-user"])
    if shutil.which("unshare") and subprocess.run([*command, "true"], capture_output=True).returncode == 0:
        os.environ[IN_OWN_NETWORK] = "1"
        os.execvp("unshare", [*command, sys.executable, "-B", *sys.argv])


class StoredCluster(harness.Cluster):
    def __init__(self, archive, certificates_expire, nodes, before_start=lambda cluster: None):
        self.nodes, self.tls, self.s3_port = nodes, False, golden.S3_PORT
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="predastore-e2e-"))
        self.dir = self.base / "cluster"
        self.manifest = golden.unpack(archive, self.base)
        if certificates_expire:
            golden.extend_certificates(self.dir, self.dir)
        before_start(self)
        self.start_all()
        self.env = self.read_env()


class GoldenCluster(unittest.TestCase):
    archive, stored_level, certificates_expire = "cluster_1a3e147.tar.xz", 1, False
    nodes = 3

    def setUp(self):
        self.cluster = StoredCluster(self.archive, self.certificates_expire, self.nodes)
        self.is_done = False
        self.addCleanup(lambda: self.cluster.close(failed=not self.is_done))

    def read_everything(self, when):
        for number in range(1, self.nodes + 1):
            s3 = self.cluster.boto3(number)
            for name, (sha256, size) in self.cluster.manifest["objects"].items():
                bucket, key = name.split("\n")
                found = harness.sha256_of_stream(s3.get_object(Bucket=bucket, Key=key)["Body"])
                self.assertEqual(found, (sha256, size), f"{bucket}/{key} through node {number}, {when}")
        listed = {f"{bucket['Name']}\n{entry['Key']}" for bucket in s3.list_buckets()["Buckets"]
                  for entry in s3.list_objects_v2(Bucket=bucket["Name"]).get("Contents", [])}
        self.assertLessEqual(set(self.cluster.manifest["objects"]), listed)

    def complete_the_upload(self):
        """One was under way when the cluster was stopped."""
        upload_id, etag = self.cluster.manifest["open"]
        s3 = self.cluster.boto3(1)
        found = [(bucket["Name"], upload["Key"]) for bucket in s3.list_buckets()["Buckets"]
                 for upload in s3.list_multipart_uploads(Bucket=bucket["Name"]).get("Uploads", [])
                 if upload["UploadId"] == upload_id]
        self.assertEqual(len(found), 1)
        bucket, key = found[0]
        parts = s3.list_parts(Bucket=bucket, Key=key, UploadId=upload_id)["Parts"]
        self.assertEqual([part["ETag"] for part in parts], [etag])
        s3.complete_multipart_upload(Bucket=bucket, Key=key, UploadId=upload_id, MultipartUpload={
            "Parts": [{"PartNumber": part["PartNumber"], "ETag": part["ETag"]} for part in parts]})
        whole = harness.sha256_of_stream(s3.get_object(Bucket=bucket, Key=key)["Body"])
        self.assertEqual(whole[1], sum(part["Size"] for part in parts))

    def check_use(self):
        """What was in the buckets before their use was counted is counted now."""
        def shown():
            answer = self.cluster.run("bucket", "show", "--output", "json", "--dir", self.cluster.dir)
            buckets = json.loads(answer.stdout)["buckets"]
            return all("objects" in bucket for bucket in buckets) and buckets

        pages = self.cluster.boto3(2).get_paginator("list_objects_v2")
        for bucket in wait_for("the buckets are counted", shown, 60):
            sizes = [entry["Size"] for page in pages.paginate(Bucket=bucket["name"]) for entry in page.get("Contents", [])]
            self.assertEqual((bucket["objects"], bucket["object_bytes"]), (len(sizes), sum(sizes)), bucket["name"])

    def level(self):
        return self.cluster.expect_status()["feature_level"]

    def check_that_the_replicas_are_equal(self):
        self.cluster.wait_healthy()
        self.cluster.repeat_until_logged(lambda: self.cluster.run_admin("scrub", "start", "--wait"),
                                         "completed a comparison")
        for text in ("differs from the majority", "found different metadata", "found damage in"):
            self.cluster.expect_not_logged(text)

    def check_that_an_import_plan_asks_for_a_master_key(self):
        """Only an upgraded cluster has none."""
        other = harness.Cluster(nodes=1, rs="1+0")
        self.addCleanup(other.close)
        source = Store.of(other)
        source.create_bucket("sealed")
        source.put("sealed", "key", b"data", {"x-amz-server-side-encryption": "AES256"})
        (finding,) = Importer(self.cluster, source).query("plan", "sealed")["findings"]
        self.assertEqual(finding["kind"], "failed")
        self.assertIn("kms init", finding["detail"])

    def test_this_build_opens_it_and_reads_everything(self):
        self.cluster.wait_healthy()
        self.assertEqual(self.level(), self.stored_level)
        self.read_everything("at its own level")
        iam = client(self.cluster, "iam")
        self.assertEqual(outcome(iam.list_users), "501 NotImplemented")
        refused = self.cluster.run("import", "status", "--dir", self.cluster.dir, check=False)
        self.assertIn("requires level 11", refused.stderr)
        self.cluster.run("cluster", "set", "--upgrade", "now", "--dir", self.cluster.dir)
        wait_for("the feature level rises", lambda: self.level() > self.stored_level, 60)
        self.assertEqual(outcome(iam.list_users), "403 AccessDenied")
        self.check_that_an_import_plan_asks_for_a_master_key()
        self.complete_the_upload()
        self.check_use()
        self.cluster.stop()
        self.cluster.start_all()
        self.read_everything("at the newest level, after a restart")
        self.check_that_the_replicas_are_equal()
        self.is_done = True


class SecondRelease(GoldenCluster):
    archive, stored_level, certificates_expire = "cluster_fc19f5f.tar.xz", 5, True


class FifthRelease(GoldenCluster):
    """Stored by `golden.py cluster`, while two nodes were down."""
    archive, stored_level, certificates_expire = "cluster_61c0a12.tar.xz", 11, True
    zones, nodes = golden.ZONES, len(golden.ZONES)

    def query(self, *words):
        done = self.cluster.run(*words, "--output", "json", "--dir", self.cluster.dir)
        return json.loads(done.stdout)

    def check_versions(self, s3):
        bucket, versions = golden.VERSIONED_BUCKET, self.cluster.manifest["versions"]
        self.assertEqual(golden.list_versions(s3), versions)
        self.assertEqual(outcome(s3.get_object, Bucket=bucket, Key="deleted"), "404 NoSuchKey")
        self.assertEqual(s3.get_object_retention(Bucket=bucket, Key="locked")["Retention"],
                         {"Mode": "COMPLIANCE", "RetainUntilDate": golden.RETAIN_UNTIL})
        (locked,) = [version for key, version, *_ in versions if key == "locked"]
        self.assertEqual(outcome(s3.delete_object, Bucket=bucket, Key="locked", VersionId=locked),
                         "403 AccessDenied")
        self.assertEqual(s3.get_bucket_lifecycle_configuration(Bucket=bucket)["Rules"],
                         golden.LIFECYCLE_RULES)

    def check_everything(self, when):
        self.read_everything(when)
        s3, manifest = self.cluster.boto3(2), self.cluster.manifest
        self.check_versions(s3)
        for key in ("encrypted-100", "encrypted-5000", "encrypted-multipart"):
            head = s3.head_object(Bucket=golden.BUCKET, Key=key)
            self.assertEqual(head["ServerSideEncryption"], "AES256")
        user = client(self.cluster, "s3", manifest["user"])
        self.assertEqual([outcome(call, Bucket=golden.BUCKET, Key="size-0")
                          for call in (user.get_object, user.delete_object)],
                         ["ok", "403 AccessDenied"])
        (imported,) = self.query("import", "status")["imports"]
        self.assertEqual(imported["phase"], manifest["import"])
        nodes = self.cluster.wait_healthy()["nodes"]
        self.assertEqual({node["name"]: node["zone"] for node in nodes}, self.zones)

    def newest_level(self):
        new = harness.Cluster(nodes=1, rs="1+0")
        try:
            return new.expect_status()["feature_level"]
        finally:
            new.close()

    def test_this_build_opens_it_and_reads_everything(self):
        self.assertEqual(self.level(), self.stored_level)
        self.check_everything("at its own level")
        newest = self.newest_level()
        self.query("cluster", "set", "--upgrade", "now")
        wait_for("the feature level rises", lambda: self.level() == newest, 60)
        self.complete_the_upload()
        self.cluster.stop()
        self.cluster.start_all()
        self.check_everything("at the newest level, after a restart")
        # With four nodes, one object was stored on n1 and n3 only, so this needs the repaired shard.
        self.cluster.kill(1)
        ledger = golden.ledger_of(self.cluster.manifest["objects"])
        ledger.verify(self.cluster.boto3(self.nodes), "without n1")
        self.cluster.start(1)
        self.cluster.wait_healthy()
        ledger.put(self.cluster.boto3(2), golden.BUCKET, "upgraded", harness.Pattern(57, 100_000))
        wait_for_recovery_point(self.cluster.expect_status)
        lose_metadata(self.cluster)
        shutil.rmtree(self.cluster.dir / "n3/data/drives/0")
        restore_cluster(self.cluster)
        self.check_everything("after a restore from the drives")
        ledger.verify(self.cluster.boto3(self.nodes), "after a restore from the drives")
        self.is_done = True


class Level18(FifthRelease):
    """The outage left a conversion row and a misplacement row."""
    archive, stored_level = "cluster_130ee9f.tar.xz", 18

    def placement(self, key):
        """The scheme and the zones of the object's only chunk, or None during an election."""
        done = self.cluster.run("bucket", "placement", golden.BUCKET, key, "--output", "json",
                                "--dir", self.cluster.dir, check=False)
        if done.returncode != 0:
            return None
        (chunk,) = json.loads(done.stdout)["chunks"]
        return chunk["rs"], sorted(shard["zone"] for shard in chunk["shards"])

    def test_this_build_opens_it_and_reads_everything(self):
        self.assertEqual(self.level(), self.stored_level)
        for key in ("narrowed", "substituted"):
            wait_for(f"the {key} chunk has a shard in each zone",
                     lambda key=key: self.placement(key) == ("2+1", ["a", "b", "c"]), 180)
        done = {"state": "healthy", "conversion_pending": 0, "misplaced_chunks": 0}
        wait_for("both rows are removed",
                 lambda: done.items() <= self.cluster.expect_status().items(), 180)
        self.check_everything("after the conversion")
        self.complete_the_upload()
        self.cluster.boto3().put_object(Bucket=golden.BUCKET, Key="cold", Body=bytes(9000),
                                        StorageClass="STANDARD_IA")
        scheme, _ = wait_for("the placement is shown", lambda: self.placement("cold"), 60)
        self.assertEqual(scheme, "1+2")
        self.is_done = True


class Level23(FifthRelease):
    """Stored by `golden.py three`, with RocksDB 9.11."""
    archive, stored_level = "cluster_3e47e8f2.tar.xz", 23
    zones, nodes = golden.THREE_ZONES, len(golden.THREE_ZONES)

    def check_everything(self, when):
        super().check_everything(when)
        self.check_use()
        self.check_that_the_replicas_are_equal()


class DriveMarks(unittest.TestCase):
    def start(self, **options):
        cluster = StoredCluster(Level23.archive, certificates_expire=True, nodes=3, **options)
        self.addCleanup(cluster.close)
        return cluster

    def test_the_marks_and_the_checked_counts_spare_every_node_the_full_check(self):
        for node in self.start().wait_healthy()["nodes"]:
            upkeep = node["upkeep"]
            self.assertEqual((upkeep["reconciles"], upkeep["reconciled_chunks"]), (0, 0), node)

    def test_the_confirmed_count_reveals_a_lost_checked_count(self):
        cluster = self.start(
            before_start=lambda cluster: (cluster.dir / "n2/data/shards.checked").unlink())
        cluster.expect_log("the data directory was reverted or replaced", 2)

    def test_the_marks_reveal_a_rolled_back_drive(self):
        def roll_back(cluster):
            shutil.rmtree(cluster.dir / "n2/data/drives")
            (cluster.base / "outdated").rename(cluster.dir / "n2/data/drives")

        cluster = self.start(before_start=roll_back)
        cluster.expect_log("detected a rolled-back drive", 2)
        cluster.wait_for_repair(1)
        cluster.wait_healthy()
        cluster.kill(1)
        golden.ledger_of(cluster.manifest["objects"]).verify(cluster.boto3(3), "without n1")


class Membership(unittest.TestCase):
    def test_a_node_joins_with_a_stored_token(self):
        cluster = StoredCluster("join_130ee9f.tar.xz", certificates_expire=True, nodes=1)
        self.addCleanup(cluster.close)
        cluster.run("node", "join", "--token", cluster.base / "token", "--data", cluster.dir / "n2")
        cluster.nodes += 1
        cluster.start_all()
        ledger = golden.ledger_of(cluster.manifest["objects"])
        ledger.verify(cluster.boto3(2), "through the new node")

    def test_the_members_file_names_a_node_that_the_configuration_lacks(self):
        base = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        golden.unpack(FifthRelease.archive, base)
        node = base / "cluster/n1"
        golden.extend_certificates(node, node.parent)
        shutil.rmtree(node / "data/meta")
        config = node / "predastore.toml"
        self.assertNotIn('"n4"', config.read_text())
        self.assertRegex(run_restore(config, "--dry-run").stdout, "failed to reach .*n4")


if __name__ == "__main__":
    enter_own_network()
    harness.main()
