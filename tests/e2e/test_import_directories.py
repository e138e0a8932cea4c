#!/usr/bin/env python3
"""Imports from the drives of two MinIO releases, and from plain trees."""

import shutil

import harness
import minio_server
import minio_volumes
from import_dataset import BUCKETS, SSE_S3
from import_pair import ONE_NODE
from import_support import TIMEOUT, assert_same_bucket
from joined_cluster import JoinedClusterTest
from minio_server import MinioServer, needs_minio
from s3_store import Store


class DirectoryTest(JoinedClusterTest):
    def setUp(self):
        self.copy = Store.of(self.cluster)

    def run_import(self, *words, code=0):
        words = ("import", *words, "--dir", self.cluster.dir)
        done = self.cluster.run(*words, timeout=TIMEOUT, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def start_minio(self, **options):
        minio = MinioServer(**options)
        self.addCleanup(minio.close)
        return minio

    def make_tree(self, name, keys):
        """A tree with the one bucket `name`, whose files contain their keys."""
        root = self.cluster.base / name
        for key in keys:
            (root / name / key).parent.mkdir(parents=True, exist_ok=True)
            (root / name / key).write_text(key)
        return root

    def keys(self, bucket):
        return [version.key for version in self.copy.versions(bucket)]


@needs_minio
class Release2025(DirectoryTest):
    cluster_options = ONE_NODE
    release = "minio"

    def test_a_missing_an_outdated_and_a_damaged_drive_lose_nothing(self):
        minio = self.start_minio(drives=6, release=self.release, is_plain=True)
        minio_volumes.fill(minio)
        minio.kill()
        damaged = shutil.copytree(minio.drives[1], minio.dir / "damaged")
        minio_volumes.damage(damaged)
        drives = [minio.dir / "outdated", damaged, *minio.drives[3:]]
        before = minio_volumes.snapshot(drives)

        self.cluster.run("cluster", "set", "--minio-profile=on", "--dir", self.cluster.dir)
        self.assertIn("too few drives", self.run_import("start", *drives[:2], code=1))
        self.assertIn("5 of its 6 drives", self.run_import("plan", *drives))
        self.assertEqual(self.copy.buckets(), [])
        self.run_import("iam", *drives, "--root-user", minio.store.access_key)
        self.run_import("start", *drives)
        self.run_import("finish", "--verify=bytes")
        self.assertEqual(minio_volumes.snapshot(drives), before)

        minio.start()
        self.assertEqual(self.copy.buckets(), sorted(BUCKETS))
        for bucket in BUCKETS:
            assert_same_bucket(minio.store, self.copy, bucket)
        for bucket, setting, text in (
            ("plain", "tagging", b"storage"),
            ("plain", "lifecycle", b"<Days>3650<"),
            ("locked", "object-lock", b"<Days>7<"),
            ("suspended", "versioning", b"Suspended"),
            ("suspended", "policy", b"s3:GetObject"),
        ):
            self.assertIn(text, self.copy.call("GET", bucket, query={setting: ""}).body)
        for key, rights in minio_volumes.RIGHTS.items():
            client = self.copy.replace(access_key=key, secret_key=minio_volumes.SECRET)
            found = [client.request(method, "plain", "sizes/0").status for method in ("GET", "PUT")]
            self.assertEqual(found, [200 if right else 403 for right in rights], key)


class Release2023(Release2025):
    release = "minio_2023"


class InCluster(DirectoryTest):
    @needs_minio
    def test_obstacles_in_any_pool_stop_the_start(self):
        minio = self.start_minio(drives=2, pools=2)
        minio.store.create_bucket("pools")
        keys = [f"k{number}" for number in range(10)]
        for key in (*keys, "table.csv"):
            minio.store.put("pools", key, b"x" * 100_000)
        minio.store.put("pools", "secret", b"x", SSE_S3)
        minio.mc("admin", "user", "add", "minio", "alice", minio_volumes.SECRET)
        minio.kill()
        self.assertIn("1 of 2 server pools", self.run_import("plan", *minio.drives[:2], code=1))
        self.assertIn("is a MinIO drive", self.run_import("plan", minio.dir, code=1))
        self.assertIn("is encrypted", self.run_import("iam", minio.dir / "data{1...4}", code=1))
        printed = self.run_import("start", minio.dir / "data{1...4}", code=1)
        self.assertRegex(printed, "secret.*is encrypted.*import start URL")
        self.assertNotIn("table.csv", printed)
        self.assertNotIn("pools", self.copy.buckets())
        self.run_import("start", *minio.drives, "--accept-losses")
        self.run_import("finish", "pools", code=1)
        self.run_import("finish", "pools", "--force", code=1)
        self.assertEqual(self.keys("pools"), [*keys, "table.csv"])
        self.assertEqual(self.copy.call("GET", "pools", "table.csv").body, b"x" * 100_000)

    def test_the_import_waits_for_its_node_and_for_a_missing_mount(self):
        def wait_for_error(text):
            def has_error():
                return text in self.cluster.run_admin("import", "status", "tree").stdout

            harness.wait_for(f"the import reports '{text}'", has_error, TIMEOUT)

        # Long keys fill several pages.
        keys = sorted(f"{'d' * 250}/{number % 3}/{number:0200}.Html" for number in range(500))
        root = self.make_tree("tree", keys)
        self.run_import("start", root, "--node=n3")
        self.cluster.kill(3)
        wait_for_error("n3 has the directories")
        hidden = (root / "tree").rename(root / ".hidden")
        self.cluster.start(3)
        wait_for_error("has no bucket")
        hidden.rename(root / "tree")
        self.run_import("finish", "tree", "--verify=bytes")
        self.assertEqual(self.keys("tree"), keys)
        response = self.copy.call("GET", "tree", keys[0])
        self.assertEqual(response.body.decode(), keys[0])
        self.assertEqual(response.headers["content-type"], "text/html")
        block = self.copy.call("GET", "tree", query={"publicAccessBlock": ""}).xml()
        self.assertEqual(block.findtext("BlockPublicPolicy"), "true")

    def test_links_the_files_of_nodes_and_too_much_data_are_rejected(self):
        root = self.make_tree("guarded", ["large"])
        (root / "guarded/link").symlink_to(self.cluster.config(1))
        with (root / "guarded/large").open("w") as sparse:
            sparse.truncate(3 * shutil.disk_usage(root).total)
        printed = self.run_import("start", root, code=1)
        self.assertIn("symbolic links are not followed", printed)
        self.assertIn("does not fit", printed)
        self.assertIn("one parent directory", self.run_import("plan", root, "guarded/", code=1))
        for node in ("n1", "n2"):
            words = ("start", self.cluster.dir, f"{node}=guarded", "--accept-losses")
            self.assertIn("belongs to a node", self.run_import(*words, code=1))
        self.assertNotIn("guarded", self.copy.buckets())


if __name__ == "__main__":
    minio_server.main("minio_2023")
