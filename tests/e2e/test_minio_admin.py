#!/usr/bin/env python3
"""`mc admin` and minio-py's MinioAdmin, on one server and on a cluster without its leader."""

import json
from typing import Any

import harness
import iam_clients
import minio_server
from iam_clients import outcome
from minio_admin_clients import AdminClient, key_of
from minio_identities import allow, policy
from one_server import DENIED, ROOT, OneServerTest

UNKNOWN_KEY = "403 InvalidAccessKeyId"
READ_WRITE = policy(allow("*", "data/*"))
READ = policy(allow("GetObject", "data/*"))


class Clients(OneServerTest):
    def setUp(self) -> None:
        super().setUp()
        self.start()
        # The secret of ROOT does not fit into the URL of an alias.
        self.admin = AdminClient(self.port, self.cli_key("key", "create", "--root"))
        (self.base / "rw.json").write_text(json.dumps(READ_WRITE))
        (self.base / "read.json").write_text(json.dumps(READ))

    def mc(self, line: str) -> str:
        done = self.admin.mc(self.base, line)
        self.assertEqual(done.returncode, 0, f"{line}: {done.stdout}")
        return done.stdout

    def mc_json(self, line: str) -> Any:
        return json.loads(self.mc(f"--json {line}"))

    def write(self, name: str, secret: str = "") -> str:
        s3 = self.client("s3", key_of(name, secret))
        return outcome(s3.put_object, Bucket="data", Key="k", Body=b"12345")

    @minio_server.needs_minio
    def test_mc_manages_users_groups_and_policies(self) -> None:
        self.mc("admin user add s app app-secret")
        self.mc("admin policy create s rw rw.json")
        self.mc("admin group add s team app")
        self.assertEqual(self.write("app"), DENIED)
        for _ in range(2):
            self.mc("admin policy attach s rw --group team")
        self.assertEqual(self.write("app"), "ok")
        user = self.mc_json("admin user ls s")
        self.assertEqual(user["memberOf"], [{"name": "team", "policies": ["rw"]}])
        self.assertEqual(self.mc_json("admin policy info s rw")["policyInfo"]["Policy"], READ_WRITE)
        self.assertCountEqual(
            self.mc("admin policy ls s").split(),
            ["consoleAdmin", "readonly", "readwrite", "rw", "writeonly"],
        )
        found = self.mc_json("admin policy entities s --user none --user app --policy rw")["result"]
        self.assertEqual(found["policyMappings"][0]["groups"], ["team"])
        self.assertEqual(found["userMappings"][0]["memberOfMappings"][0]["policies"], ["rw"])

        self.mc("admin group disable s team")
        self.assertEqual(self.write("app"), DENIED)
        self.assertEqual(self.mc_json("admin group info s team")["groupStatus"], "disabled")
        self.mc("admin group enable s team")
        self.assertEqual(self.write("app"), "ok")
        for line, message in (
            ("admin policy rm s rw", "is in use"),
            ("admin group rm s team", "is not empty"),
            ("admin config get s region", "does not implement"),
        ):
            self.assertIn(message, self.admin.mc(self.base, line).stdout)

        self.mc("admin user rm s app")
        self.mc("admin group rm s team")
        self.mc("admin policy rm s rw")
        self.assertEqual(self.write("app"), UNKNOWN_KEY)
        self.assertEqual(self.iam.list_groups()["Groups"], [])
        self.assertEqual(self.iam.list_policies(Scope="Local")["Policies"], [])

    @minio_server.needs_minio
    def test_mc_manages_keys_and_quotas(self) -> None:
        self.admin.add_user("app")
        self.admin.sdk.policy_set("readwrite", user="app")
        self.mc("admin user svcacct add s app --access-key job --secret-key job-secret --name n")
        self.assertEqual(self.write("job"), "ok")
        self.assertTrue(self.mc_json("admin user svcacct info s job")["impliedPolicy"])
        self.mc("admin accesskey edit s job --policy read.json --expiry-duration 2h")
        self.assertEqual(self.write("job"), DENIED)
        key = self.mc_json("admin accesskey info s job")
        self.assertEqual((key["parentUser"], key["name"], key["policy"]), ("app", "n", READ))
        self.assertRegex(self.mc("admin accesskey ls s"), r"job, expires: \d hours? from now")
        self.mc("admin accesskey rm s job")
        self.assertEqual(self.write("job"), UNKNOWN_KEY)

        self.mc("quota set s/data --size 1GiB")
        self.assertEqual(self.query("bucket", "show", "data")["quota_bytes"], 2**30)
        self.assertIn("1.0 GiB", self.mc("quota info s/data"))
        self.assertIn("5 B Used, 1 Bucket, 1 Object", self.mc("admin info s"))

    def test_minio_py(self) -> None:
        sdk = AdminClient(self.port, ROOT, region="us-east-1").sdk
        sdk.user_add("app", "app-secret")
        for number in range(7):  # IAM keeps five versions
            document = policy(allow("*", f"data/* other{number}/*"))
            sdk.policy_add("rw", policy=document)
        self.assertEqual(sdk.policy_info("rw"), json.dumps(document))
        sdk.policy_set("writeonly", user="app")
        sdk.policy_set("rw,readonly", user="app")
        self.assertEqual(json.loads(sdk.user_info("app"))["policyName"], "readonly,rw")
        self.assertEqual(self.write("app"), "ok")
        detached = json.loads(sdk.detach_policy(["rw", "writeonly"], user="app"))
        self.assertEqual(detached["policiesDetached"], ["rw"])
        self.assertEqual(self.write("app"), DENIED)
        sdk.policy_remove("rw")
        self.assertNotIn("rw", json.loads(sdk.policy_list()))
        sdk.group_add("team", ["app"])
        sdk.group_remove("team", ["app"])
        self.assertEqual(json.loads(sdk.group_info("team"))["members"], [])
        self.assertEqual(json.loads(sdk.group_list()), ["team"])

        two_fragments = READ_WRITE | {"Id": "x" * 20_000}
        key = json.loads(sdk.add_service_account(policy=two_fragments))["credentials"]
        self.assertEqual(self.write(key["accessKey"], key["secretKey"]), "ok")
        shown = json.loads(sdk.get_service_account(key["accessKey"]))
        self.assertEqual(json.loads(shown["policy"]), two_fragments)
        (listed,) = json.loads(sdk.list_service_account(ROOT["AccessKeyId"]))["accounts"]
        self.assertEqual(listed["accessKey"], key["accessKey"])

        for size in (1000, 0):
            sdk.bucket_quota_set("data", size)
            self.assertEqual(json.loads(sdk.bucket_quota_get("data"))["quota"], size)
        self.assertEqual(json.loads(sdk.get_data_usage_info())["objectsTotalSize"], 5)

    def test_enabling_a_user_restores_only_the_keys_that_were_disabled_with_it(self) -> None:
        self.admin.add_user("app")
        self.admin.sdk.policy_set("readwrite", user="app")
        names = ("app", "job", "old", "leaked")
        for name in names[1:]:
            self.assertEqual(self.admin.add_key(name, targetUser="app"), "ok")
        self.admin.edit_key("old", newStatus="off")
        self.admin.sdk.user_disable("app")
        self.assertNotEqual(self.admin.edit_key("job", newStatus="on"), "ok")
        self.assertEqual([self.write(name) for name in names], [UNKNOWN_KEY] * 4)
        self.assertEqual(json.loads(self.admin.sdk.user_info("app"))["status"], "disabled")
        self.cli("key", "disable", "leaked")
        self.admin.sdk.user_enable("app")
        self.assertEqual([self.write(name) for name in names], ["ok"] * 2 + [UNKNOWN_KEY] * 2)
        self.admin.add_user("app", "new-secret")
        self.assertEqual(self.write("app"), "403 SignatureDoesNotMatch")
        self.assertEqual(self.write("app", "new-secret"), "ok")


@minio_server.needs_minio
class LeaderDown(harness.ClusterTest):
    cluster_options = {"settings": "[server]\nthreads = 4\n"}  # no client uses the home loop

    def test_changes_reach_the_other_node_and_info_shows_the_failure(self) -> None:
        cluster, bucket = self.cluster, self.bucket("data")
        leader = int(cluster.wait_healthy()["leader"].removeprefix("n"))
        first, second = {1, 2, 3} - {leader}
        root = key_of(cluster.env["AWS_ACCESS_KEY_ID"], cluster.env["AWS_SECRET_ACCESS_KEY"])
        admin = AdminClient(cluster.s3_port + first - 1, root)
        cluster.kill(leader)
        harness.wait_for("the user is added", lambda: admin.add_user("app") == "ok", 120)
        done = admin.mc(cluster.base, "admin policy attach s readwrite --user app")
        self.assertEqual(done.returncode, 0, done.stdout)
        s3 = iam_clients.client(cluster, "s3", key_of("app"), second)
        harness.wait_for(
            "the user has access", lambda: outcome(s3.list_objects_v2, Bucket=bucket) == "ok", 120
        )
        summary = "1 node offline, 2 drives online, 1 drive offline, EC:1"
        harness.wait_for(
            summary, lambda: summary in admin.mc(cluster.base, "admin info s").stdout, 60
        )


if __name__ == "__main__":
    minio_server.main()
