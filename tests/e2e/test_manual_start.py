#!/usr/bin/env python3
"""Follows the migration guide from a real MinIO to a cluster with HTTPS.

test_setups.py follows the guides for the installation."""
import boto3

import harness
import manual
import minio_server

PAGE = "guides/migrating_from_minio.md"
BODY = b"purr" * 100_000
SECRET = "application-secret"


@minio_server.needs_minio
class Migration(harness.ClusterTest):
    cluster_options = {"tls": True}

    def start_source(self, name: str, **options: object) -> minio_server.MinioServer:
        """The source has a bucket and a user with this name."""
        minio = minio_server.MinioServer(is_plain=True, **options)
        self.addCleanup(minio.close)
        minio.store.create_bucket(name)
        minio.store.put(name, "cat", BODY)
        minio.mc("admin", "user", "add", "minio", name, SECRET)
        minio.mc("admin", "policy", "attach", "minio", "readwrite", "--user", name)
        return minio

    def assert_migrated(self, name: str) -> None:
        client = boto3.client("s3", "us-east-1", endpoint_url=self.cluster.endpoint(1),
                              verify=str(self.cluster.s3_ca),
                              aws_access_key_id=name, aws_secret_access_key=SECRET)
        self.assertEqual(client.get_object(Bucket=name, Key="cat")["Body"].read(), BODY)
        client.put_object(Bucket=name, Key="new", Body=b"new")

    def test_a_running_server(self) -> None:
        source = self.start_source("photos", has_tls=True).store
        reader = manual.Reader.of_cluster(self.cluster, {
            "https://minio.example.com:9000": f"{source.endpoint} --source-ca {source.ca_file}"})
        (reader.programs / "mc").symlink_to(minio_server.install() / "mc")
        alias = source.endpoint.replace("//", f"//{source.access_key}:{source.secret_key}@")
        reader.env |= {"MC_HOST_old": alias, "SSL_CERT_FILE": source.ca_file,
                       "MC_CONFIG_DIR": str(reader.directory / "mc")}

        create_key, *steps = manual.steps(PAGE, "Import from a running server")
        reader.run(create_key.commands + "env | grep ^PREDASTORE_SOURCE_ > exported")
        reader.env.update(line.split("=", 1) for line in reader.run("cat exported").split())
        for step in steps:
            reader.run(step)
        reader.follow(PAGE, "Cut over")
        self.assert_migrated("photos")
        self.assertNotIn("importer", reader.run("predastore key ls"))

    def test_the_drives_of_a_stopped_server(self) -> None:
        minio = self.start_source("videos", drives=4)
        minio.kill()
        reader = manual.Reader.of_cluster(self.cluster, {"/mnt/minio": minio.dir / "data"})
        reader.follow(PAGE, "Import directories")
        self.assert_migrated("videos")


if __name__ == "__main__":
    minio_server.main()
