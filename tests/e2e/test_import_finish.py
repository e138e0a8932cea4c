#!/usr/bin/env python3
"""What `import finish` finds, repairs and reports."""

import concurrent.futures
import subprocess

import manual
import minio_server
from import_dataset import retention
from import_fixture import ImportTest, kinds_and_keys
from import_support import describe
from source_proxy import Gate, flip_last_bit, rewrite


class Comparison(ImportTest):
    def test_writes_during_the_comparison_are_listed_and_keep_the_bucket_closed(self) -> None:
        bucket = self.create_source("busy")
        self.importer.run("start", bucket, "--wait")
        gate = Gate(lambda request: request.method == "HEAD" and request.key == "k3")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            with self.proxy.applying(gate):
                finish = pool.submit(self.finish, bucket, code=1)
                gate.wait()
                self.source.put(bucket, "added", b"new")
                self.source.put(bucket, "k1", b"replaced")
                self.source.delete(bucket, "k5")
            self.assertEqual(set(finish.result()), {("changed", k) for k in ("added", "k1", "k5")})
        self.assert_closed(bucket)
        self.assertEqual(self.finish(bucket, "--accept-deletes", code=0), [])
        self.assert_imported(bucket)
        self.assert_open(bucket)

    def test_verify_bytes_finds_different_content_and_force_accepts_it(self) -> None:
        bucket = self.create_source("different", "Enabled", has_parts=True)
        damaged = ("k2", "parts")
        with self.proxy.applying(
            rewrite(lambda r: r.is_download and r.key in damaged, flip_last_bit)
        ):
            self.importer.run("start", bucket, "--no-etag-check", "--wait")
        expected = [("content", key) for key in damaged]
        self.assertEqual(self.finish(bucket, "--verify", "bytes", code=1), expected)
        self.assert_closed(bucket)
        stored = self.importer.query("differences", bucket)["differences"]
        self.assertEqual(kinds_and_keys(stored), expected)
        self.assertIn("61439", stored[0]["detail"], "the offset of the last byte")

        self.assertEqual(self.finish(bucket, "--verify", "bytes", "--force", code=1), expected)
        self.assertEqual(self.importer.status(bucket)["phase"], "finished")
        self.assert_open(bucket)

    def test_tags_and_locks_that_changed_after_the_copy_are_updated(self) -> None:
        bucket = "relabelled"
        self.source.create_bucket(bucket, has_lock=True)
        hold = {"x-amz-object-lock-legal-hold": "ON"}
        ids = {
            key: {"Bucket": bucket, "Key": key, "VersionId": self.source.put(bucket, key, b"1", h)}
            for key, h in {
                "tagged": {},
                "untagged": {"x-amz-tagging": "a=b"},
                "held": {},
                "released": hold,
                "removed": hold,
                "extended": retention("COMPLIANCE", days=1),
                "shortened": retention("GOVERNANCE", days=30),
            }.items()
        }
        self.source.put(bucket, "tagged", b"makes the tagged version noncurrent")
        self.importer.run("start", bucket, "--wait")

        s3 = self.source.boto3()
        s3.put_object_tagging(**ids["tagged"], Tagging={"TagSet": [{"Key": "a", "Value": "b"}]})
        s3.delete_object_tagging(**ids["untagged"])
        for key, status in {"held": "ON", "released": "OFF", "removed": "OFF"}.items():
            s3.put_object_legal_hold(**ids[key], LegalHold={"Status": status})
        s3.delete_object(**ids["removed"])
        for key, mode in {"extended": "COMPLIANCE", "shortened": "GOVERNANCE"}.items():
            until = retention(mode, days=10)["x-amz-object-lock-retain-until-date"]
            lock = {"Mode": mode, "RetainUntilDate": until}
            s3.put_object_retention(**ids[key], Retention=lock, BypassGovernanceRetention=True)

        self.assertEqual(self.finish(bucket, "--accept-deletes", code=0), [])
        self.assert_imported(bucket)

    @minio_server.needs_minio
    def test_leading_slashes_work_as_at_minio_and_the_plan_recommends_the_profile(self) -> None:
        self.source.create_bucket("slashes")
        self.source.put("slashes", "/a/b", b"data")
        self.assertIn("--minio-profile on", self.importer.run("plan", "slashes").stdout)
        self.importer.run("start", "slashes")
        self.assertEqual(self.finish("slashes", code=0), [])
        self.assertEqual(self.keys("slashes"), ["a/b"])
        self.assertEqual(self.copy.call("GET", "slashes", "/a/b").body, b"data")

    @minio_server.needs_minio
    def test_keys_that_minio_does_not_list_are_imported_from_a_file(self) -> None:
        bucket = "unlisted"
        self.source.create_bucket(bucket)
        self.source.put(bucket, "a", b"an object")
        self.source.put(bucket, "a/b", b"below an object")
        self.assertEqual([version.key for version in self.source.versions(bucket)], ["a"])
        self.assertIn("--keys", " ".join(self.importer.query("plan", bucket)["notes"]))

        keys = self.cluster.base / "keys.txt"
        keys.write_text(f"{bucket}/a/mistyped\n")
        self.importer.run("start", bucket, "--keys", keys)
        self.assertEqual(self.finish(bucket, code=1), [("skipped", "a/mistyped")])

        search, = manual.blocks("guides/migrating_from_minio.md", "Find unlisted keys")
        search = search.replace("/mnt/drive1", str(self.minio.dir / "data"))
        subprocess.run(["sh", "-c", search], cwd=self.cluster.base, check=True)
        self.assertEqual(keys.read_text(), f"{bucket}/a/b\n")
        self.importer.run("start", bucket, "--keys", keys, "--wait")
        self.assertEqual(self.finish(bucket, "--verify", "bytes", code=0), [])
        self.assertEqual(self.keys(bucket), ["a", "a/b"])
        for version in self.copy.versions(bucket):
            expected, found = (describe(s, bucket, version) for s in (self.source, self.copy))
            self.assertLessEqual(expected.items(), found.items())


if __name__ == "__main__":
    minio_server.main()
