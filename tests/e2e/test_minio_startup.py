#!/usr/bin/env python3
"""Which starts get the MinIO profile, the default key and buckets from directories."""
import json
import socket

from botocore.exceptions import ClientError

import disks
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

MINIO_KEY = {"MINIO_ROOT_USER": ACCESS_KEY, "MINIO_ROOT_PASSWORD": SECRET_KEY}
MASTER_KEY = {"MINIO_KMS_SECRET_KEY": f"app-key:{'A' * 43}="}
IMAGE = {"PREDASTORE_MINIO_DEFAULTS": "on"}


class MinioStartup(DeclaredServerTest):
    def setUp(self):
        super().setUp()
        self.port = harness.free_s3_port(1)
        self.address = f"127.0.0.1:{self.port}"
        self.local = {"PREDASTORE_DIR": "volume", "PREDASTORE_LISTEN": self.address}

    def serve(self, variables):
        process = self.spawn([BINARY, "minio", "server"], self.local | variables)
        self.wait_until_healthy(self.address)
        return process

    def wait_until_healthy(self, address):
        self.wait_for("healthy", lambda: fetch(address, "/minio/health/cluster")[0] == 200)

    def command(self, *words):
        done = self.execute([BINARY, *words], self.local)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def has_profile(self):
        return json.loads(self.command("cluster", "show", "--json"))["minio_profile"]

    def buckets(self):
        return [bucket["Name"] for bucket in s3_client(self.address).list_buckets()["Buckets"]]

    def assert_no_default_key(self):
        self.assertRaisesRegex(ClientError, "InvalidAccessKeyId",
                               s3_client(self.address, "minioadmin", "minioadmin").list_buckets)

    def test_an_interrupted_first_start_still_gets_the_profile_once(self):
        (self.base / "volume/uploads").mkdir(parents=True)
        # With its admin port taken, the node initializes the cluster and exits before it stores a
        # key. On 127.0.0.1, it would choose another port.
        self.local |= {"PREDASTORE_HOST": "127.0.0.2", "PREDASTORE_LISTEN": f":{self.port}"}
        with socket.create_server(("", self.port - 1200)):
            first = self.execute([BINARY, "server"], self.local | MINIO_KEY)
        self.assertEqual(first.returncode, 1, first.stderr)
        self.assertIn("Address already in use", first.stderr)
        self.assertIn("created a new cluster", first.stdout)
        self.assertNotIn("MinIO profile", first.stderr)
        self.assertTrue((self.base / "volume/predastore.toml").exists())
        second = self.serve(MINIO_KEY)
        self.assertEqual(self.buckets(), ["uploads"])
        self.assertTrue(self.has_profile())
        self.command("cluster", "set", "--minio-profile", "off")
        kill(second)
        self.serve(MINIO_KEY)
        self.assertFalse(self.has_profile())

    def test_an_existing_cluster_keeps_its_behaviour_and_its_keys(self):
        kill(self.serve(ROOT_KEY))
        server = self.serve(IMAGE)
        self.assert_no_default_key()
        self.assertEqual(self.buckets(), [])
        kill(server)
        (self.base / "volume/backups").mkdir()
        self.serve(MINIO_KEY | MASTER_KEY)
        self.assertFalse(self.has_profile())
        self.assertEqual(self.buckets(), [])
        self.assertNotIn("app-key", self.command("kms", "key", "ls"))
        self.expect_log('"setting":"MINIO_KMS_SECRET_KEY"')

    def test_start_options_and_a_later_directory(self):
        (self.base / "env").write_text("MINIO_ROOT_USER=ab/c+d\nMINIO_ROOT_PASSWORD=password\n")
        self.spawn([BINARY, "-C", "minio", "server", "--compat"], self.local | IMAGE | {
            "MINIO_CONFIG_ENV_FILE": "env", "MINIO_DEFAULT_BUCKETS": "assets:download;logs:none"})
        self.wait_until_healthy(self.address)
        client = s3_client(self.address, "ab/c+d", "password")
        for bucket, status in (("assets", 200), ("logs", 403)):
            client.put_object(Bucket=bucket, Key="file", Body=b"text")
            self.assertEqual(fetch(self.address, f"/{bucket}/file")[0], status)
        for count, name in enumerate(("first", "second"), 1):
            (self.base / "volume" / name).mkdir()
            self.expect_log("created a bucket for an empty directory", count=count)
            client.delete_bucket(Bucket=name)
        self.assertEqual(len(client.list_buckets()["Buckets"]), 2)
        (self.base / "mc").symlink_to(BINARY.resolve())
        done = self.execute(["./mc", "-C", "aliases", "mb", "local/made", "local/Bad_Name"],
                            self.local | IMAGE | {"MINIO_CONFIG_ENV_FILE": "env"})
        self.assertIn("local/made", done.stdout, done.stderr)
        self.assertIn("InvalidBucketName", done.stderr)

    def test_only_the_image_has_a_default_key(self):
        server = self.serve({})
        self.assert_no_default_key()
        kill(server)
        self.serve(IMAGE)
        self.assert_no_default_key()
        self.assertFalse(self.has_profile())

    def test_peers_get_the_profile_and_restart_while_a_node_is_down(self):
        def start(number):
            return self.spawn([BINARY, "server", f"peer{number}"], MINIO_KEY | MASTER_KEY | {
                "PREDASTORE_PEERS": "127.0.0.{1...3}", "PREDASTORE_HOST": f"127.0.0.{number}",
                "PREDASTORE_CLUSTER_SECRET": "0123456789abcdef" * 2}, f"peer{number}")

        self.address, self.local = "127.0.0.2:9000", {"PREDASTORE_DIR": "peer2"}
        for number in (1, 2, 3):
            (self.base / f"peer{number}/uploads").mkdir(parents=True)
        peers = [start(number) for number in (1, 2, 3)]
        for number in (1, 2, 3):
            self.wait_until_healthy(f"127.0.0.{number}:9000")
        self.assertTrue(self.has_profile())
        self.assertIn("app-key", self.command("kms", "key", "ls"))
        kill(peers[0])
        kill(peers[1])
        (self.base / "peer2/reports").mkdir()
        start(2)
        self.wait_until_healthy(self.address)
        self.assertEqual(self.buckets(), ["reports", "uploads"])

    def test_mc_waits_for_the_server_and_rejects_other_commands(self):
        mc = self.base / "mc"
        mc.symlink_to(BINARY.resolve())
        for words in (["ready", "other"], ["ready", "local", "--maintenance"],
                      ["admin", "config", "set", "local", "hunter22"]):
            done = self.execute([mc, *words], self.local)
            self.assertEqual(done.returncode, 1)
            self.assertRegex(done.stderr, "is not (supported|an alias)")
            self.assertNotIn("hunter22", done.stderr)
        ready = self.spawn([mc, "ready", "local"], self.local, "mc")
        self.expect_log("waiting", "mc")
        self.serve(MINIO_KEY | {"MINIO_KMS_SECRET_KEY": "hunter22"})
        self.assertEqual(ready.wait(120), 0)
        self.expect_log("MINIO_KMS_SECRET_KEY: must be NAME:KEY")
        self.expect_not_logged("hunter22")

    def test_a_fixture_starts_beside_other_files_and_used_ports(self):
        (self.base / "volume").mkdir()
        (self.base / "volume/.lock").write_text("1234")
        self.enterContext(socket.create_server(("127.0.0.1", self.port - 1200)))
        udp = self.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        udp.bind(("127.0.0.1", self.port - 1300))
        server = self.serve(MINIO_KEY)
        self.expect_log("They are not served")
        s3_client(self.address).create_bucket(Bucket="kept")
        kill(server)
        self.serve(MINIO_KEY)
        self.assertEqual(self.buckets(), ["kept"])
        self.assertTrue(self.has_profile())
        names = [path.name for path in (self.base / "volume").iterdir()]
        self.assertCountEqual(names, [".lock", ".predastore"])

    def test_a_volume_that_is_mounted_as_a_bucket_is_rejected(self):
        point = self.base / "volume/photos"
        disks.mount_tmpfs(point)
        self.addCleanup(disks.unmount, point)
        for message in ("no bucket for a mount point", 'such as "photos"'):
            done = self.execute([BINARY, "server"], self.local | MINIO_KEY)
            self.assertEqual(done.returncode, 1, done.stderr)
            self.assertIn(message, done.stderr)
            self.assertEqual(list(point.parent.iterdir()), [point])
            (point / "photo.png").touch()

    def test_unusable_setups_are_rejected_before_any_write(self):
        for path in ("plain/uploads", "filled/uploads", "upper/Uploads", "own/keyring", "certs",
                     "node/data/meta", "parent/disk1/.minio.sys"):
            (self.base / path).mkdir(parents=True)
        (self.base / "filled/uploads/photo.png").touch()
        (self.base / "certs/public.crt").touch()
        before = sorted(self.base.rglob("*"))
        for words, variables, message in (
                (["plain"], ROOT_KEY, 'such as "uploads"'),
                (["filled"], ROOT_KEY, 'such as "uploads"'),
                (["plain", "filled"], MINIO_KEY, "filled has other files"),
                (["upper", "new"], MINIO_KEY, 'such as "Uploads"'),
                (["node"], MINIO_KEY, 'such as "data"'),
                (["parent"], MINIO_KEY, 'such as "disk1"'),
                (["own"], MINIO_KEY, 'such as "keyring"'),
                (["-S", "certs"], MINIO_KEY, "certs/private.key"),
                ([], IMAGE | {"MINIO_CONFIG_ENV_FILE": "config.env"}, "no root key is set"),
                ([], IMAGE | {"PREDASTORE_ROOT_PASSWORD": "password"}, "no root key is set"),
                ([], IMAGE | {"MINIO_ROOT_PASSWORD": "password"}, "MINIO_ROOT_USER must be set")):
            with self.subTest(words):
                done = self.execute([BINARY, "server", *words], self.local | variables)
                self.assertNotEqual(done.returncode, 0)
                self.assertIn(message, done.stderr)
                self.assertEqual(sorted(self.base.rglob("*")), before)


if __name__ == "__main__":
    harness.main()
