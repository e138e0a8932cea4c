#!/usr/bin/env python3
"""`predastore import` copies bucket settings from another Predastore and from a real MinIO."""

import json
import urllib.error
import urllib.request
from typing import Any

import harness
import minio_server
from import_support import Importer
from minio_server import KMS_KEY, MinioServer, needs_minio
from s3_store import Store

ONE_NODE = {"nodes": 1, "rs": "1+0"}


def xml(root: str, content: str) -> str:
    return f"<{root}>{content}</{root}>"


def tagging(value: str) -> str:
    return xml("Tagging", f"<TagSet><Tag><Key>team</Key><Value>{value}</Value></Tag></TagSet>")


def cors(origin: str) -> str:
    rule = f"<AllowedOrigin>{origin}</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"
    return xml("CORSConfiguration", xml("CORSRule", rule))


def policy(*statements: dict[str, Any]) -> str:
    return json.dumps({"Version": "2012-10-17", "Statement": statements}, indent=2)


def reading(effect: str, path: str, principal: object = "*") -> dict[str, Any]:
    resource = f"arn:aws:s3:::{path}"
    return {
        "Effect": effect,
        "Principal": principal,
        "Action": "s3:GetObject",
        "Resource": resource,
    }


def setting(store: Store, bucket: str, name: str) -> str:
    """The document, or the error code."""
    response = store.request("GET", bucket, query={name: ""})
    return response.code or response.body.decode()


def anonymous_status(store: Store, path: str) -> int:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"{store.endpoint}/{path}", timeout=120) as response:
            return int(response.status)
    except urllib.error.HTTPError as error:
        with error:
            return error.code


class SettingsTest(harness.ClusterTest):
    cluster_options = ONE_NODE
    source: Store

    def setUp(self) -> None:
        self.copy = Store.of(self.cluster)
        self.importer = Importer(self.cluster, self.source)

    def differences(self, bucket: str) -> list[tuple[str, str]]:
        """Finishes an import that has differences, and returns their settings and details."""
        self.importer.run("finish", bucket, "--force", code=1)
        found = self.importer.query("differences", bucket, code=None)["differences"]
        self.assertEqual({each["kind"] for each in found}, {"setting"}, found)
        return sorted((each["key"], each["detail"]) for each in found)

    def assert_anonymous(self, expected: dict[str, int]) -> None:
        """Waits, because the gateway caches the access settings of a bucket."""
        for path, status in expected.items():
            harness.wait_for(
                f"an anonymous GET of {path} returns {status}",
                lambda path=path, status=status: anonymous_status(self.copy, path) == status,
                60,
            )


class FromPredastore(SettingsTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        source = harness.Cluster(**ONE_NODE)
        cls.addClassCleanup(lambda: source.close(failed=cls.failed))
        cls.source = Store.of(source)

    def test_every_setting_reads_back_as_at_the_source(self) -> None:
        retention = xml("DefaultRetention", "<Mode>GOVERNANCE</Mode><Days>3</Days>")
        encryption = xml("ApplyServerSideEncryptionByDefault", xml("SSEAlgorithm", "AES256"))
        expiration = "<Prefix>a/</Prefix><Status>Enabled</Status>" + xml(
            "Expiration", "<Days>9</Days>"
        )
        documents = {
            "publicAccessBlock": xml(
                "PublicAccessBlockConfiguration", xml("BlockPublicAcls", "false")
            ),
            "ownershipControls": xml(
                "OwnershipControls", xml("Rule", xml("ObjectOwnership", "BucketOwnerPreferred"))
            ),
            "policy": policy(reading("Allow", "full/*"), reading("Deny", "full/secret")),
            "cors": cors("https://example.com"),
            "tagging": tagging("storage"),
            "website": xml("WebsiteConfiguration", xml("IndexDocument", xml("Suffix", "a.html"))),
            "accelerate": xml("AccelerateConfiguration", xml("Status", "Enabled")),
            "encryption": xml("ServerSideEncryptionConfiguration", xml("Rule", encryption)),
            "object-lock": xml(
                "ObjectLockConfiguration",
                xml("ObjectLockEnabled", "Enabled") + xml("Rule", retention),
            ),
            "lifecycle": xml("LifecycleConfiguration", xml("Rule", expiration)),
        }
        self.source.create_bucket("full", has_lock=True)
        self.source.create_bucket("plain", versioning="Suspended")
        for key in ("page", "secret"):
            self.source.put("full", key, b"text")
        for name, document in documents.items():
            self.source.configure("full", name, document)
        self.source.call("PUT", "full", query={"acl": ""}, headers={"x-amz-acl": "public-read"})

        self.importer.run("start", "full", "plain", "--wait")
        self.assertEqual(setting(self.copy, "full", "lifecycle"), "NoSuchLifecycleConfiguration")
        self.assertNotIn("DefaultRetention", setting(self.copy, "full", "object-lock"))
        self.importer.run("finish", "full", "plain")

        for bucket in ("full", "plain"):
            for name in (*documents, "versioning", "requestPayment"):
                with self.subTest(bucket=bucket, setting=name):
                    expected = setting(self.source, bucket, name)
                    self.assertEqual(setting(self.copy, bucket, name), expected)
        self.assert_anonymous({"full": 200, "full/page": 200, "full/secret": 403, "plain": 403})
        self.assertNotIn("x-amz-object-lock-mode", self.copy.call("HEAD", "full", "page").headers)

    def test_changes_are_followed_and_local_values_are_kept(self) -> None:
        self.source.create_bucket("old")
        self.source.put("old", "page", b"text")
        self.source.configure("old", "cors", cors("https://source.example"))
        self.source.configure("old", "tagging", tagging("removed"))
        self.importer.run("start", "old=new", "--wait")
        self.assertIn("removed", setting(self.copy, "new", "tagging"))

        self.copy.configure("new", "cors", cors("https://operator.example"))
        self.source.call("DELETE", "old", query={"tagging": ""})
        self.source.call("DELETE", "old", query={"publicAccessBlock": ""})
        self.source.set_versioning("old", "Enabled")
        partner = reading("Allow", "old/private", {"AWS": "111122223333"})
        self.source.configure("old", "policy", policy(reading("Allow", "old/page"), partner))

        self.assertEqual([name for name, _ in self.differences("new")], ["cors", "policy"])
        self.assertIn("operator.example", setting(self.copy, "new", "cors"))
        self.assertEqual(setting(self.copy, "new", "tagging"), "NoSuchTagSet")
        self.assertIn("Enabled", setting(self.copy, "new", "versioning"))
        self.assert_anonymous({"new/page": 200})
        self.assertNotIn("111122223333", setting(self.copy, "new", "policy"))


@needs_minio
class FromMinio(SettingsTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.minio = MinioServer()
        cls.addClassCleanup(cls.minio.close)
        cls.source = cls.minio.store

    def mc(self, command: str) -> None:
        self.minio.mc(*command.split())

    def test_common_settings_are_imported_without_a_difference(self) -> None:
        self.source.create_bucket("site", has_lock=True)
        self.source.create_bucket("vault")
        for key in ("public/page", "private"):
            self.source.put("site", key, b"text")
        self.source.configure("site", "tagging", tagging("web"))
        self.mc("anonymous set download minio/site/public/")
        self.mc("retention set --default governance 30d minio/site")
        self.mc(f"encrypt set sse-kms {KMS_KEY} minio/vault")
        self.mc("quota set minio/site --size 1GiB")
        self.mc("ilm rule add minio/site --prefix a/ --expire-days 3 --noncurrent-expire-newer 4")

        self.assertIn(KMS_KEY, self.importer.run("plan", "vault").stdout)
        self.importer.run("start", "site=web", "vault")
        self.importer.run("finish", "web", "vault")

        paths = ("/public/page", "/private", "?prefix=public/", "")
        statuses = {f"web{path}": anonymous_status(self.source, f"site{path}") for path in paths}
        self.assertEqual(list(statuses.values()), [200, 403, 200, 403])
        self.assert_anonymous(statuses)
        self.assertNotIn("false", setting(self.copy, "vault", "publicAccessBlock"))
        self.assertIn("<Value>web</Value>", setting(self.copy, "web", "tagging"))
        (rule,) = self.s3.get_bucket_lifecycle_configuration(Bucket="web")["Rules"]
        self.assertEqual((rule["Filter"], rule["Expiration"]), ({"Prefix": "a/"}, {"Days": 3}))
        self.assertEqual(
            rule["NoncurrentVersionExpiration"], {"NoncurrentDays": 1, "NewerNoncurrentVersions": 4}
        )
        shown = self.cluster.run("bucket", "show", "--output", "json", "--dir", self.cluster.dir)
        self.assertIn(str(1 << 30), shown.stdout)
        for bucket, header, expected in (
            ("vault", "x-amz-server-side-encryption", "aws:kms"),
            ("web", "x-amz-object-lock-mode", "GOVERNANCE"),
        ):
            self.copy.put(bucket, "new", b"text")
            self.assertEqual(self.copy.call("HEAD", bucket, "new").headers[header], expected)

    def test_extensions_are_reported_by_plan_and_finish(self) -> None:
        self.source.create_bucket("extended")
        self.source.put("extended", "page", b"text")
        self.mc("anonymous set download minio/extended")
        self.mc(f"encrypt set sse-kms {KMS_KEY} minio/extended")
        self.mc("version enable minio/extended --excluded-prefixes tmp/")
        self.mc("ilm rule add minio/extended --expire-days 3 --expire-all-object-versions")
        self.mc("ilm rule add minio/extended --noncurrent-expire-newer 400")

        plan = self.importer.run("plan", "extended").stdout
        self.importer.run("start", "extended")
        found = self.differences("extended")
        names = [name for name, _ in found]
        self.assertEqual(names, ["encryption", "lifecycle", "lifecycle", "versioning"])
        self.assert_anonymous({"extended/page": 200})
        for _, detail in found:
            self.assertIn(detail, plan)
        (rule,) = self.s3.get_bucket_lifecycle_configuration(Bucket="extended")["Rules"]
        self.assertEqual(rule["Expiration"], {"Days": 3})

    def test_plan_warns_of_a_bucket_above_its_own_quota(self) -> None:
        self.source.create_bucket("overfull")
        self.source.put("overfull", "page", bytes(3000))
        for quota, is_exceeded in (("1KiB", True), ("4KiB", False)):
            self.mc(f"quota set minio/overfull --size {quota}")
            plan = self.importer.run("plan", "overfull").stdout
            self.assertEqual("will reject writes" in plan, is_exceeded, plan)

    def test_a_setting_that_becomes_unreadable_is_reported_and_kept(self) -> None:
        self.source.create_bucket("guarded")
        self.source.put("guarded", "page", b"text")
        self.mc("anonymous set download minio/guarded")
        self.importer.run("start", "guarded", "--wait")

        everything = "arn:aws:s3:::*"
        (self.minio.dir / "reader.json").write_text(
            policy(
                {"Effect": "Allow", "Action": ["s3:*"], "Resource": [everything]},
                {"Effect": "Deny", "Action": ["s3:GetBucketPolicy"], "Resource": [everything]},
            )
        )
        self.mc("admin user add minio reader reader-secret")
        self.mc("admin policy create minio reader reader.json")
        self.mc("admin policy attach minio reader --user reader")
        reader = self.source.replace(access_key="reader", secret_key="reader-secret")
        Importer(self.cluster, reader).run("start", "guarded")

        found = dict(self.differences("guarded"))
        self.assertIn("s3:GetBucketPolicy", found["policy"])
        self.assertIn("admin:GetBucketQuota", found["quota"])
        self.assert_anonymous({"guarded/page": 200})


if __name__ == "__main__":
    minio_server.main()
