#!/usr/bin/env python3
"""Setups in the style of Compose files, pods and CI jobs for MinIO, on the -minio image.

Only the image name is specific to Predastore. The clients are the real mc and minio-py.
"""
import io
import json
import subprocess
import sys
import sysconfig
import unittest

import urllib3

import containers
import harness
import installed
import minio_server
import outcomes
from containers import http_get, output, podman
from observe import Observer

sys.path.append(sysconfig.get_path("purelib", "venv", {"base": harness.ROOT / "build/venv-debian"}))
with outcomes.setup("import minio-py (scripts/install_dependencies --test)"):
    import minio

KEY = ("root-user", "root-password")
DEFAULT_KEY = ("minioadmin", "minioadmin")
ROOT = (f"--env=MINIO_ROOT_USER={KEY[0]}", f"--env=MINIO_ROOT_PASSWORD={KEY[1]}")
RUN = ("run", "--network=host", "--http-proxy=false", *containers.CGROUP_OPTIONS)
URL = "http://127.0.0.1:9000"
MC_READY = "mc ready local"
CURL = "curl -f http://localhost:9000/minio/health/live"
DATA = bytes(range(256)) * 400


def sdk(key=KEY, port=9000, ca_file=None, **options):
    """Never retries, so a server that reports ready too early fails the test."""
    http = urllib3.PoolManager(retries=False, timeout=120, ca_certs=ca_file)
    return minio.Minio(f"127.0.0.1:{port}", access_key=key[0], secret_key=key[1],
                       secure=bool(ca_file), http_client=http, **options)


def bucket_names(client):
    return [bucket.name for bucket in client.list_buckets()]


@minio_server.needs_minio
@unittest.skipIf(installed.why_not(), installed.why_not())
class Setups(Observer, unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.base = containers.set_up_podman(cls)
        cls.image = containers.load_image(cls.base, is_for_minio=True)
        try:
            podman(*RUN, "--rm", cls.image, "--version")
        except AssertionError as error:
            message = str(error).split("\n", 1)[1]  # without the command line
            if "cgroup" not in message:
                raise
            raise unittest.SkipTest(f"cannot create a cgroup: {message}") from error

    def tearDown(self):
        podman("rm", "--all", "--force", "--volumes", "--time=0")

    def start(self, *arguments, health=None):
        """Returns when the health check, or else that of the image, passes for the first time."""
        check = [f"--health-cmd={health}"] if health else []
        podman(*RUN, "--detach", "--name=s3", "--health-start-period=0s", *check, *arguments)
        harness.wait_for("the container is healthy", self.is_healthy, 180)

    def is_healthy(self):
        done = subprocess.run(["podman", "healthcheck", "run", "s3"], capture_output=True,
                              timeout=180, check=False)
        if done.returncode > 1:
            self.fail(f"{done.stderr}\n{self.log_tail()}")
        return done.returncode == 0

    def remove(self):
        podman("stop", "--time=60", "s3")
        self.assertEqual(podman("inspect", "--format={{.State.ExitCode}}", "s3"), "0")
        podman("rm", "s3")

    def read_log(self, node=None):
        return installed.run("podman", "logs", "s3")

    def run_mc(self, script, key=KEY):
        """An initialization container with the real mc, which knows the server as `store`."""
        return podman(*RUN, "--rm", f"--volume={minio_server.install()}/mc:/usr/local/bin/mc:ro",
                      "--env=MC_CONFIG_DIR=/tmp/mc", "--entrypoint=/bin/sh", self.image, "-ec",
                      f"mc alias set store {URL} {key[0]} {key[1]} >/dev/null\n{script}")

    def assert_stores(self, client, bucket, key="file"):
        client.put_object(bucket, key, io.BytesIO(DATA), len(DATA))
        self.assertEqual(client.get_object(bucket, key).read(), DATA)

    def test_a_service_on_another_port_is_checked_with_mc_ready(self):
        self.start(*ROOT, self.image, "server", "/export", "--address", ":9100",
                   "--console-address", ":9101", health=MC_READY)
        client = sdk(port=9100, region="eu-central-1")
        client.make_bucket("media", location="eu-central-1")
        self.assert_stores(client, "media", "/avatars/1.png")
        self.assertEqual(http_get(client.presigned_get_object("media", "avatars/1.png")), DATA)
        self.assertIsNotNone(http_get("http://127.0.0.1:9101/session"))
        self.expect_log("started with the MinIO profile")
        self.assertRaisesRegex(minio.S3Error, "InvalidAccessKeyId",
                               sdk(DEFAULT_KEY, 9100).list_buckets)

    def test_an_init_container_publishes_a_bucket_after_a_curl_check(self):
        self.start(*ROOT, self.image, "server", "/data", health=CURL)
        self.run_mc("""
            mc mb --ignore-existing store/public store/private
            mc anonymous set download store/public""")
        for bucket in ("public", "private"):
            self.assert_stores(sdk(), bucket)
        self.assertEqual(http_get(f"{URL}/public/file"), DATA)
        self.assertIsNone(http_get(f"{URL}/private/file"))
        podman("exec", "s3", "wget", "-q", "--spider", f"{URL}/minio/health/live")

    def test_an_old_service_names_the_program_and_is_checked_with_bash(self):
        self.start(f"--env=MINIO_ACCESS_KEY={KEY[0]}", f"--env=MINIO_SECRET_KEY={KEY[1]}",
                   self.image, "minio", "--quiet", "server", "/data/minio",
                   health="timeout 5s bash -c ':> /dev/tcp/127.0.0.1/9000' || exit 1")
        containers.wait_until_ready("127.0.0.1:9000")  # a slow start opens the port early
        listed = self.run_mc("mc mb store/logs; mc cp /etc/passwd store/logs; mc ls store/logs")
        self.assertIn("STANDARD passwd", listed)

    def test_a_shell_entrypoint_creates_buckets_with_mkdir_at_each_start(self):
        def start(names):
            self.start(*ROOT, "--volume=buckets:/data", "--entrypoint=sh", self.image, "-c",
                       f"mkdir -p /data/{names} && /usr/bin/minio server /data", health=MC_READY)

        start("{data,uploads}")
        self.assertEqual(bucket_names(sdk()), ["data", "uploads"])
        self.assert_stores(sdk(), "uploads", "/file")
        self.remove()
        start("{data,reports,uploads}")
        self.assertEqual(bucket_names(sdk()), ["data", "reports", "uploads"])
        self.assertEqual(sdk().get_object("uploads", "file").read(), DATA)

    def test_four_root_owned_mounts_are_served_through_the_entrypoint_script(self):
        mounts = []
        for number in range(1, 5):
            (self.base / f"disk{number}").mkdir(mode=0o700)
            mounts.append(f"--volume={self.base}/disk{number}:/mnt/disk{number}")
        self.start(*ROOT, *mounts, "--entrypoint=/bin/bash", self.image, "-c",
                   "mkdir -p /mnt/disk{1..4}/backups; "
                   "/usr/bin/docker-entrypoint.sh minio server '/mnt/disk{1...4}'", health=CURL)
        self.assertEqual(bucket_names(sdk()), ["backups"])
        self.assert_stores(sdk(), "backups")
        self.assertIn("/mnt/disk4", podman("exec", "s3", "predastore", "drive", "ls"))

    def test_a_ci_service_uses_the_default_key_until_it_sets_one(self):
        self.start("--volume=ci:/data", self.image)
        self.run_mc("mc mb store/cache; mc anonymous set public store/cache", DEFAULT_KEY)
        self.assert_stores(sdk(DEFAULT_KEY), "cache")
        self.assertRegex(self.expect_log("default key"), '"warn".*default key')
        self.remove()
        self.start(*ROOT, "--volume=ci:/data", self.image)
        self.assertEqual(sdk().get_object("cache", "file").read(), DATA)
        self.assertRaisesRegex(minio.S3Error, "InvalidAccessKeyId", sdk(DEFAULT_KEY).list_buckets)

    def test_an_init_container_creates_users_with_mc_admin(self):
        self.start(*ROOT, self.image, "server", "/data", health=MC_READY)
        policy = {"Version": "2012-10-17", "Statement": [{
            "Effect": "Allow", "Action": ["s3:*"],
            "Resource": ["arn:aws:s3:::shop", "arn:aws:s3:::shop/*"]}]}
        self.run_mc(f"""
            mc mb store/shop store/payroll
            echo '{json.dumps(policy)}' > /tmp/shop.json
            mc admin policy create store shop /tmp/shop.json
            mc admin user add store shop shop-password
            mc admin policy attach store shop --user shop
            mc admin user svcacct add store shop --access-key worker --secret-key worker-password
            mc admin info store""")
        for key in (("shop", "shop-password"), ("worker", "worker-password")):
            self.assert_stores(sdk(key), "shop")
            with self.assertRaisesRegex(minio.S3Error, "AccessDenied"):
                self.assert_stores(sdk(key), "payroll")

    def test_a_bitnami_service_keeps_its_objects_in_its_volume(self):
        setup = (*ROOT, "--env=MINIO_API_PORT_NUMBER=9100", "--user=1001",
                 "--volume=bitnami:/bitnami/minio/data", self.image)
        self.start(*setup)
        podman("exec", "s3", "mc", "mb", "local/uploads")
        self.assert_stores(sdk(port=9100), "uploads")
        self.remove()
        self.start(*setup)
        self.assertEqual(sdk(port=9100).get_object("uploads", "file").read(), DATA)
        self.assertIn("uploads", podman("exec", "s3", "predastore", "bucket", "show", "uploads"))

    def test_mounted_certificates_turn_on_https(self):
        certs = self.base / "certs"
        certs.mkdir()
        request = "openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256"
        output(*f"{request} -subj /CN=ca -keyout ca.key -out ca.crt".split(), cwd=certs)
        output(*f"{request} -subj /CN=s3 -addext subjectAltName=IP:127.0.0.1 -CA ca.crt "
               "-CAkey ca.key -keyout private.key -out public.crt".split(), cwd=certs)
        for path, flags in (("/root/.minio/certs", []),
                            ("/data/certs", ["--certs-dir", "/data/certs"])):
            self.start(*ROOT, f"--volume={certs}:{path}:ro", self.image, "server", *flags, "/data",
                       health="mc ready local --insecure")
            self.assertEqual(bucket_names(sdk(ca_file=str(certs / "ca.crt"))), [])
            podman("exec", "s3", "mc", "ls", "--insecure", "local")
            with self.assertRaisesRegex(AssertionError, "certificate"):
                podman("exec", "s3", "mc", "ls", "local")
            self.remove()

    def test_a_confined_pod_reads_its_key_from_a_secret(self):
        (self.base / "password").write_text(KEY[1] + "\n")
        (self.base / "password").chmod(0o444)
        self.start(ROOT[0], "--env=MINIO_ROOT_PASSWORD_FILE=password", "--user=1000:1000",
                   f"--volume={self.base}/password:/run/secrets/password:ro", "--read-only",
                   "--cap-drop=all", "--volume=claim:/export", "--entrypoint=minio", self.image,
                   "server", "/export", "-S", "/etc/minio/certs/", "--address", ":9000",
                   health="curl -sI http://localhost:9000/minio/health/ready | grep -q ' 200 '")
        sdk().make_bucket("charts")
        self.assert_stores(sdk(), "charts")

    def test_a_web_application_sets_a_master_key_and_allowed_origins(self):
        secret = "A" * 43 + "="
        self.start(*ROOT, f"--env=MINIO_KMS_SECRET_KEY=app-key:{secret}",
                   "--env=MINIO_API_CORS_ALLOW_ORIGIN=https://app.test,https://admin.test",
                   "--env=MINIO_KMS_AUTO_ENCRYPTION=on",
                   "--env=MINIO_SCANNER_SPEED=slow", self.image, "server", "/data",
                   health=CURL)
        self.run_mc("mc mb store/files store/other; mc encrypt set sse-kms app-key store/files")
        self.assert_stores(sdk(), "other")
        self.assertIn("x-amz-server-side-encryption", sdk().stat_object("other", "file").metadata)
        self.assert_stores(sdk(), "files")
        headers = sdk().stat_object("files", "file").metadata
        self.assertIn("app-key", headers["x-amz-server-side-encryption-aws-kms-key-id"])
        for origin, allowed in (("https://admin.test",) * 2, ("https://other.test", None)):
            response = urllib3.PoolManager().request("OPTIONS", f"{URL}/files/file", headers={
                "Origin": origin, "Access-Control-Request-Method": "PUT"})
            self.assertEqual(response.headers.get("Access-Control-Allow-Origin"), allowed)
        self.expect_log('"ignored MinIO variables","names":"MINIO_SCANNER_SPEED"')
        self.expect_not_logged(secret)

    def test_volumes_that_cannot_be_served_are_left_unchanged(self):
        old = minio_server.MinioServer()
        self.addCleanup(old.close)
        old.mc("mb", "minio/photos")
        old.mc("cp", __file__, "minio/photos/compressed.csv")
        old.kill()
        (old.dir / "empty").mkdir()
        listing = ("find", old.dir, "-printf", "%p %s %m %U %T@\n")
        before = output(*listing)
        for volume, message in (("data:/data", "without losses.*predastore import"),
                                ("empty:/data/photos", "no bucket for a mount point")):
            with self.assertRaisesRegex(AssertionError, f"(?s)exit code 1 .*{message}"):
                podman(*RUN, "--timeout=120", *ROOT, f"--volume={old.dir}/{volume}", self.image,
                       "server", "/data")
        self.assertEqual(output(*listing), before)


if __name__ == "__main__":
    minio_server.main()
