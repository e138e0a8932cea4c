#!/usr/bin/env python3
"""What `import plan` predicts about quotas, master keys and long histories, and what follows."""

import harness
from harness import KIB
from import_pair import ImportPairTest
from import_support import assert_same_bucket
from source_proxy import Forward, Reply, Request

KEY_VERSIONS_MAX = 100_000
PAGE_ENTRIES = 1000


def append_long_history(request: Request, forward: Forward) -> Reply | None:
    """Lists the real keys, and then one delete marker too many for the key `zzz`."""
    if not request.is_listing:
        return None
    is_truncated = "<IsTruncated>true</IsTruncated><NextKeyMarker>zzz</NextKeyMarker>"
    start, first = "<ListVersionsResult>", 0
    if request.query.get("key-marker") != "zzz":
        start = forward().body.decode().removesuffix("</ListVersionsResult>")
        start = start.replace("<IsTruncated>false</IsTruncated>", "")
    else:
        first = int(request.query.get("version-id-marker", KEY_VERSIONS_MAX)) + 1
    end = min(first + PAGE_ENTRIES, KEY_VERSIONS_MAX + 1)
    entries = "".join(
        f"<DeleteMarker><Key>zzz</Key><VersionId>{number}</VersionId>"
        "<LastModified>2020-01-01T00:00:00.000Z</LastModified></DeleteMarker>"
        for number in range(first, end)
    )
    ending = is_truncated if end <= KEY_VERSIONS_MAX else "<IsTruncated>false</IsTruncated>"
    return Reply(200, f"{start}{entries}{ending}</ListVersionsResult>".encode())


class Limits(ImportPairTest):
    def test_an_import_stops_at_the_local_quota_and_continues_when_it_is_raised(self) -> None:
        self.source.create_bucket("large")
        for number in range(4):
            self.source.put("large", f"k{number}", bytes(100 * KIB))
        self.copy.create_bucket("large")
        self.cluster.query("bucket", "set", "large", "--quota", "250KiB")
        self.assertIn("bucket set large --quota", self.importer.run("plan", "large", code=1).stderr)

        self.importer.run("start", "large")
        harness.wait_for(
            "the import reports the quota",
            lambda: "quota" in self.importer.status("large")["error"],
            120,
        )
        self.assertIn("quota", self.importer.run("finish", "large", "--force", code=1).stderr)
        self.assertEqual(self.copy.request("PUT", "large", "new").code, "InvalidBucketState")

        self.cluster.query("bucket", "set", "large", "--quota", "1MiB")
        self.importer.run("finish", "large")
        assert_same_bucket(self.source, self.copy, "large")

    def test_the_default_master_key_replaces_one_that_does_not_exist_here(self) -> None:
        for name in ("shared", "foreign"):
            self.source_cluster.query("kms", "key", "create", name)
        self.cluster.query("kms", "key", "create", "shared")
        self.source.create_bucket("sealed")
        key_header = "x-amz-server-side-encryption-aws-kms-key-id"
        for name in ("shared", "foreign"):
            headers = {"x-amz-server-side-encryption": "aws:kms", key_header: name}
            self.source.put("sealed", name, b"secret", headers)

        (finding,) = self.importer.query("plan", "sealed")["findings"]
        self.assertEqual((finding["kind"], finding["key"]), ("loss", "foreign"))
        self.assertIn("the default key is used", finding["detail"])

        self.importer.run("start", "sealed", "--wait")
        for key, master_key in (("shared", "shared"), ("foreign", "default")):
            response = self.copy.call("GET", "sealed", key)
            self.assertEqual(response.body, b"secret")
            self.assertRegex(response.headers[key_header], f"{master_key}$")
        self.importer.run("cancel", "sealed")

    def test_a_key_with_too_many_versions_is_skipped_and_reported(self) -> None:
        proxy = self.use_proxy()
        self.source.create_bucket("history", versioning="Enabled")
        self.source.put("history", "key", b"data")
        with proxy.applying(append_long_history):
            plan = self.importer.query("plan", "history")
            self.assertEqual(plan["total"]["skipped"], KEY_VERSIONS_MAX + 1)
            self.importer.run("start", "history")
            finished = self.importer.query("finish", "history", "--force", code=1)
        for (found,) in (plan["findings"], finished["differences"]):
            self.assertEqual((found["kind"], found["key"]), ("skipped", "zzz"))
            self.assertIn(str(KEY_VERSIONS_MAX), found["detail"])
        assert_same_bucket(self.source, self.copy, "history")


if __name__ == "__main__":
    harness.main()
