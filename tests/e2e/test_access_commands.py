#!/usr/bin/env python3
"""The access commands and `apply`, checked against the responses of a single server."""
import json

import boto3

import harness
from declared_server import (
    ACCESS_KEY,
    ROOT_KEY,
    SECRET_KEY,
    DeclaredServerTest,
    fetch,
    kill,
    s3_client,
)
from harness import BINARY
from iam_clients import allow, outcome
from joined_cluster import JoinedCluster

DENIED = "403 AccessDenied"
APP_SECRET = "secret-of-the-app"
MANIFEST = """
[buckets.uploads]
[groups.staff]
read = ["photos"]
[users.app]
read_write = ["uploads"]
groups = ["staff"]
[keys.app-key]
user = "app"
secret_env = "APP_SECRET"
"""


class AccessCommands(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        self.address = f"127.0.0.1:{harness.free_s3_port(1)}"
        self.variables = ROOT_KEY | {
            "PREDASTORE_DIR": self.base / "data", "PREDASTORE_LISTEN": self.address,
            "PREDASTORE_BUCKETS": "photos,logs", "APP_SECRET": APP_SECRET}
        self.root = s3_client(self.address)

    def serve(self, **variables):
        server = self.spawn([BINARY, "server"], self.variables | variables)
        self.wait_for("the server is ready", lambda: fetch(self.address, "/-/health")[0] == 200)
        for bucket in ("photos", "logs"):
            self.root.put_object(Bucket=bucket, Key="a/1", Body=b"data")
        return server

    def cli(self, words, *more, code=0):
        done = self.execute([BINARY, *words.split(), *more, "--dir", "data"], self.variables)
        self.assertEqual(done.returncode, code, done)
        return done.stdout or done.stderr

    def json(self, words):
        return json.loads(self.cli(words + " --output json"))

    def client_of(self, words):
        key = self.json(words)
        return s3_client(self.address, key["access_key_id"], key["secret_access_key"])

    def aws(self, service, key=ACCESS_KEY, secret=SECRET_KEY, token=None):
        return boto3.client(service, endpoint_url=f"http://{self.address}", region_name="us-east-1",
                            aws_access_key_id=key, aws_secret_access_key=secret,
                            aws_session_token=token)

    def rights(self, s3, bucket):
        """The first letters of those of list, get and put that are allowed."""
        results = {"l": outcome(s3.list_objects_v2, Bucket=bucket, Prefix="a/"),
                   "g": outcome(s3.get_object, Bucket=bucket, Key="a/1"),
                   "p": outcome(s3.put_object, Bucket=bucket, Key="a/2")}
        self.assertLessEqual(set(results.values()), {"ok", DENIED})
        return "".join(letter for letter, result in results.items() if result == "ok")

    def write_as_windows(self, name, text):
        (self.base / name).write_text(text + "\n", encoding="utf-8-sig", newline="\r\n")

    def test_one_command_creates_a_limited_key(self):
        self.serve()
        for options, expected in (("", ["lgp", "lgp"]), ("--read-write photos", ["lgp", ""]),
                                  ("--read * --expires 1d", ["lg", "lg"]),
                                  ("--read photos/a --read logs/b --write logs", ["lg", "p"])):
            s3 = self.client_of("key create " + options)
            self.assertEqual([self.rights(s3, "photos"), self.rights(s3, "logs")], expected)
        expiring = self.client_of("key create --expires 1s")
        self.wait_for("the key expires",
                      lambda: outcome(expiring.list_buckets) == "403 InvalidAccessKeyId")
        self.write_as_windows("secret", APP_SECRET)
        self.cli("key import old --secret-file secret --read logs")
        self.assertEqual(self.rights(s3_client(self.address, "old", APP_SECRET), "logs"), "lg")
        self.assertIn("already exists", self.cli("key import old --secret-env APP_SECRET", code=1))

        keys = self.cli("key ls")
        self.assertNotIn(APP_SECRET, keys)
        self.expect_not_logged(APP_SECRET)
        for option in ("--user", "--read", "--policy", "--expires"):
            self.cli("key create", option, "", code=2)
        self.cli("key create --policy /dev/null", code=2)
        self.cli("key create --read {}", code=2)
        self.cli("key create --user missing", code=4)
        self.assertEqual(self.cli("key ls"), keys)

    def test_commands_point_out_ineffective_permissions(self):
        self.serve()
        self.cli("key import old --secret-env APP_SECRET --read logs")
        self.assertRegex(self.cli("user show key-old"), r"(?s)key old is limited to:.*:::logs")
        self.cli("key import narrow --secret-env APP_SECRET --user key-old --read logs/web")
        self.cli("policy attach AmazonS3FullAccess --user key-old")
        notes = self.cli("user set key-old --read photos --output json")
        self.assertIn("policy AmazonS3FullAccess still applies", notes)
        self.assertIn("key narrow is still limited", notes)
        self.assertNotIn("key old", notes)
        self.assertIn("logs/KEY", self.cli("policy explain s3:GetObject logs --key old", code=2))

        store = "policy set keep p.json --output json"
        (self.base / "p.json").write_text(allow("s3:DeleteObjects"))
        self.assertIn("unknown action s3:deleteobjects", self.cli(store))
        (self.base / "p.json").write_text(allow("s3:DeleteObjects", Effect="Deny"))
        self.assertIn("the Deny can never match", self.cli(store, code=2))
        (self.base / "p.json").write_text(allow("s3:DeleteObject", Effect="Deny"))
        self.assertNotIn("unknown action", self.cli(store))

        (self.base / "p.json").write_text(
            allow("s3:DeleteObject", Resource="arn:aws:s3:::logs"))
        (self.base / "a.toml").write_text('[users.app]\npolicy_file = "p.json"')
        for words, note in (
                ("apply a.toml", "[users.app]: line 1: s3:deleteobject applies to objects"),
                ("key create --read logs --write fotos/a", "bucket fotos does not exist"),
                ("group create staff --read fotos", "bucket fotos does not exist")):
            done = self.execute([BINARY, *words.split()], self.variables)
            self.assertEqual(done.returncode, 0, done)
            self.assertIn(note, done.stderr)
            self.assertNotIn("bucket logs", done.stderr)

    def test_one_command_makes_a_bucket_public_or_private(self):
        self.serve()
        self.assertEqual(fetch(self.address, "/photos/a/1")[0], 403)
        self.assertIn("is public", self.cli("bucket set photos --public"))
        self.assertEqual(fetch(self.address, "/photos/a/1"), (200, "data"))
        self.assertEqual(fetch(self.address, "/photos")[0], 403)
        block = self.root.get_public_access_block(Bucket="photos")
        self.assertTrue(block["PublicAccessBlockConfiguration"]["BlockPublicAcls"])
        self.assertIn("PredastorePublicRead",
                      self.cli("policy explain s3:GetObject photos/a/1 --anonymous"))
        self.cli("bucket set photos --private")
        self.assertEqual(fetch(self.address, "/photos/a/1")[0], 403)
        self.cli("bucket set missing --public", code=4)

        self.cli("cluster set --new-buckets open")
        self.root.create_bucket(Bucket="open")
        self.root.put_object(Bucket="open", Key="k", ACL="public-read")
        self.assertIn("ACL", self.cli("policy explain s3:GetObject open/k --anonymous"))
        self.cli("bucket set open --private")
        self.assertEqual(fetch(self.address, "/open/k")[0], 403)

    def test_users_get_permissions_from_groups_and_policies(self):
        self.serve()
        self.cli("group create staff --read photos")
        self.cli("user create alice --group staff --write photos --bytes-per-second 1GiB")
        s3 = self.client_of("key create --user alice")
        self.assertEqual(self.rights(s3, "photos"), "lgp")
        self.assertEqual(self.json("user show alice")["bytes_per_second"], 1 << 30)
        self.cli("cluster set --minio-clients on")
        self.assertEqual([each["Name"] for each in s3.list_buckets()["Buckets"]], ["photos"])

        self.write_as_windows("p.json", allow(
            "s3:PutObject", Effect="Deny", Sid="Office",
            Condition={"NotIpAddress": {"aws:SourceIp": "192.0.2.0/24"}}))
        self.cli("policy set office p.json")
        self.cli("policy attach office --group staff")
        self.assertEqual(self.rights(s3, "photos"), "lg")
        explain = "policy explain s3:PutObject photos/a/2 --user alice"
        self.assertRegex(self.cli(explain, code=1), r'Sid "Office".*"office"\n.*aws:sourceip')
        self.assertIn("user/alice", self.cli(explain + " --context aws:SourceIp=192.0.2.1"))

        self.cli("policy rm office", code=1)
        self.cli("group rm staff", code=1)
        self.cli("group remove-user staff alice")
        self.assertEqual(self.rights(s3, "photos"), "p")
        self.cli("user set alice --clear-permissions")
        self.assertEqual(self.rights(s3, "photos"), "")
        for command in ("group rm staff", "policy rm office", "user rm alice"):
            self.cli(command)
        self.assertEqual(outcome(s3.list_buckets), "403 InvalidAccessKeyId")

    def test_accounts_are_separate(self):
        self.serve()
        tenant = self.client_of("account create tenant")
        tenant.create_bucket(Bucket="theirs")
        self.assertEqual([self.rights(tenant, "logs"), self.rights(self.root, "theirs")], ["", ""])
        self.assertIn(tenant.list_buckets()["Owner"]["ID"], self.cli("account ls"))
        self.assertIn("theirs", self.cli("account rm tenant", code=1))
        self.client_of("key create --root --account tenant").delete_bucket(Bucket="theirs")
        self.cli("account rm tenant")
        self.assertEqual(outcome(tenant.list_buckets), "403 InvalidAccessKeyId")

    def test_revoking_a_role_ends_its_sessions(self):
        self.serve()
        trust = allow("sts:AssumeRole", Principal={"AWS": "000000000000"})
        role = self.aws("iam").create_role(RoleName="ci", AssumeRolePolicyDocument=trust)["Role"]
        self.cli("policy attach AmazonS3ReadOnlyAccess --role ci")
        self.cli("user create admin --attach AdministratorAccess")
        self.cli("key import admin --user admin --secret-env APP_SECRET")
        session = self.aws("sts", "admin", APP_SECRET).assume_role(
            RoleArn=role["Arn"], RoleSessionName="test")["Credentials"]
        s3 = self.aws("s3", session["AccessKeyId"], session["SecretAccessKey"],
                      session["SessionToken"])
        self.assertEqual(self.rights(s3, "logs"), "lg")
        self.cli("role revoke ci")
        self.assertEqual(self.rights(s3, "logs"), "")

    def test_a_file_is_applied_at_startup_and_by_command(self):
        self.write_as_windows("a.toml", MANIFEST + "enabeld = true")
        rejected = self.execute([BINARY, "server", "--apply", "a.toml"], self.variables)
        self.assertEqual(rejected.returncode, 2)
        self.assertIn("a.toml:11:", rejected.stderr)
        self.assertFalse((self.base / "data").exists())

        self.write_as_windows("a.toml", MANIFEST)
        server = self.serve(PREDASTORE_APPLY="a.toml", PREDASTORE_BUCKETS="photos:public,logs")
        s3 = s3_client(self.address, "app-key", APP_SECRET)
        s3.put_object(Bucket="uploads", Key="k")
        s3.delete_object(Bucket="uploads", Key="k", VersionId="null")
        self.assertEqual(fetch(self.address, "/photos/a/1")[0], 200)
        self.assertEqual(self.cli("apply a.toml"), "no changes\n")
        self.write_as_windows("b.toml", MANIFEST.replace("photos", "logs"))
        change = "group staff\n  permissions: read photos -> read logs\n"
        self.assertEqual(self.cli("apply b.toml --dry-run"), "would update " + change)
        self.assertEqual(self.rights(s3, "logs"), "")
        self.assertEqual(self.cli("apply b.toml"), "updated " + change)
        self.assertEqual(self.rights(s3, "logs"), "lg")
        self.expect_not_logged(APP_SECRET)

        kill(server)
        self.write_as_windows("a.toml", MANIFEST.replace('"staff"', '"missing"'))
        rejected = self.execute([BINARY, "server", "new", "--apply", "a.toml"], self.variables)
        self.assertEqual(rejected.returncode, 1, rejected.stderr)
        self.assertRegex(rejected.stderr, "user app: .*group missing")
        self.serve(PREDASTORE_APPLY="a.toml")  # a cluster with data still starts
        self.expect_log("group missing")


class FirstNodeDown(harness.ClusterTest):
    """The first node's configuration lists no other node, but its machine has the operator key."""

    cluster_class = JoinedCluster

    def test_a_key_can_be_disabled_from_the_first_machine(self):
        config = self.cluster.dir / "n1/predastore.toml"
        key = self.cluster.query("key", "create")["access_key_id"]
        self.cluster.kill(1)
        disable = ("key", "disable", key, "--config", config)
        harness.wait_for("another node accepts the command",
                         lambda: self.cluster.run(*disable, check=False).returncode == 0, 60)
        listed = self.cluster.run("key", "ls", "--output", "json", "--config", config).stdout
        disabled = [each for each in json.loads(listed)["keys"] if not each["enabled"]]
        self.assertEqual([each["access_key_id"] for each in disabled], [key])


if __name__ == "__main__":
    harness.main()
